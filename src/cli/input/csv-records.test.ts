import assert from "node:assert/strict";
import { test } from "node:test";
import { formatRow, markText, RECORD_COLUMNS } from "../../admin/spreadsheet-text.ts";
import { SeededRandom } from "../../core/base/random.ts";
import { type CsvFormat, recordsOfCsv } from "./csv-records.ts";
import { cut, inputOf } from "./input.test.support.ts";

type Given = Partial<Pick<CsvFormat, "separator" | "keyColumn" | "keyFormat" | "maxBytes">>;

/**
 * Returns the keys and rows before the first error, the error, and the notes that the user sees.
 */
async function read(chunks: string | readonly Uint8Array[], given: Given = {}) {
  const records: (readonly [key: string | null, row: unknown])[] = [];
  const notes: string[] = [];
  const format = {
    separator: null,
    keyColumn: null,
    keyFormat: "text",
    headers: [],
    maxBytes: 100_000,
    ...given,
  } as const;
  const input = typeof chunks === "string" ? inputOf(chunks) : inputOf(...chunks);
  let error = "";
  try {
    for await (const batch of recordsOfCsv(input, { ...format, onNote: (text) => notes.push(text) })) {
      for (const { key, value } of batch)
        records.push([key && Buffer.from(key).toString(), JSON.parse(Buffer.from(value as Uint8Array).toString())]);
    }
  } catch (problem) {
    error = (problem as Error).message;
  }
  return { records, rows: records.map(([, row]) => row), error, notes };
}

const ROWS = [
  { id: "007", name: "Müller; Anna", price: "1.234,50" },
  { id: "12345678901234567890", name: 'O\'Brien "Bob",\r\nsecond line', price: "" },
  { id: "3", name: " | \t", price: "03/02/2021" },
];

/** Writes the table as a spreadsheet would. If `everywhere` is true, all cells are quoted. */
function csvOf(separator: string, lineEnd: string, everywhere = false): string {
  const cell = (text: string) => (everywhere || /[",;\t|\r\n]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text);
  const lines = [Object.keys(ROWS[0]), ...ROWS.map((row) => Object.values(row))];
  return lines.map((cells) => cells.map(cell).join(separator) + lineEnd).join("");
}

test("rows become JSON objects with string values, regardless of the separator", async () => {
  const random = new SeededRandom(14);
  for (const separator of [",", ";", "\t", "|"]) {
    for (const lineEnd of ["\n", "\r\n", "\r"]) {
      for (const everywhere of [false, true]) {
        const text = csvOf(separator, lineEnd, everywhere);
        const { rows, error, notes } = await read(cut(new TextEncoder().encode(text), random));
        assert.deepEqual([rows, error], [ROWS, ""], text);
        const name = separator === "\t" ? "tabs" : `"${separator}"`;
        assert.deepEqual(notes, [`Columns from line 1, separated by ${name}: id, name, price.`]);
      }
    }
  }
});

test("fields keep the column order, and the key comes from the chosen column", async () => {
  const [batch] = [
    await recordsOfCsv(inputOf("2024,name,1\n5,x,y\n"), {
      separator: null,
      keyColumn: "NAME",
      keyFormat: "text",
      headers: [],
      maxBytes: 100,
      onNote: () => undefined,
    }).next(),
  ];
  const [{ key, value }] = batch.value ?? [];
  assert.deepEqual(
    [String(key && Buffer.from(key)), Buffer.from(value).toString()],
    ["x", '{"2024":"5","name":"x","1":"y"}'],
  );
  const numbers = await read("id;v\n7;x\nseven;y\n", { keyColumn: "id", keyFormat: "int" });
  assert.deepEqual(numbers.records, [["\0\0\0\x07", { id: "7", v: "x" }]]);
  assert.match(numbers.error, /line 3: key "seven": --key-format int requires a 32-bit integer/);
});

test("a title, blank lines, empty columns and empty rows are ignored", async () => {
  const table = "id;name\n1;a\n2;b\n";
  for (const text of [
    `Customers, export of 23/12/2026\n\n${table}`,
    `The "new" ones\n# Exported: 2026-12-23\n${table}`,
    `Customers;\n;\n${table}`,
    `sep=;\n${table}`,
    `sep=;\nCustomers\n${table}\n\n`,
    "id;name;\n1;a;\n;;\n   \n2;b;\n;;\n",
    'id; name\n1; a\n2; "b"',
  ]) {
    const { rows, error } = await read(text);
    assert.deepEqual(
      [rows, error],
      [
        [
          { id: "1", name: "a" },
          { id: "2", name: "b" },
        ],
        "",
      ],
      text,
    );
  }
  assert.deepEqual((await read("name\nAnna\n\nBob, Jr.\n", { separator: ";" })).rows, [
    { name: "Anna" },
    { name: "Bob, Jr." },
  ]);
  assert.deepEqual((await read(`name\n${"x\n".repeat(300)}`)).rows.length, 300);
  for (const text of ["", "\n\n", "id;name\n", "Customers, all\n\nid;name\n"])
    assert.deepEqual(await read(text).then(({ rows, error }) => [rows, error]), [[], ""], text);
});

test("semicolons are detected despite commas in prices, but an ambiguous separator is reported", async () => {
  assert.deepEqual((await read("item;price\nx;1,50\ny;2,50\n")).rows, [
    { item: "x", price: "1,50" },
    { item: "y", price: "2,50" },
  ]);
  const ambiguous = "last, first;city\nMüller, Anna;Köln\n";
  assert.match((await read(ambiguous)).error, /line 1 can be split at "," or at ";"/);
  assert.deepEqual((await read(ambiguous, { separator: ";" })).rows, [{ "last, first": "Müller, Anna", city: "Köln" }]);
});

test("any table is read back, even if cells with inner quotation marks are not quoted", async () => {
  const random = new SeededRandom(42);
  const pick = <T>(choices: readonly T[]): T => choices[random.below(choices.length)];
  const pieces = ['"', '"', "a", "ü", " ", ",", ";", "\t", "\n", "\r\n", "{", "5"];
  for (let round = 0; round < 200; round++) {
    const [separator, lineEnd] = [pick([",", ";", "\t", "|"]), pick(["\n", "\r\n", "\r"])];
    const text = (): string => Array.from({ length: random.below(5) }, () => pick(pieces)).join("");
    const rows = Array.from({ length: 1 + random.below(4) }, (_, at) => ({ id: String(at), a: text(), b: text() }));
    const cell = (value: string): string =>
      /^"|[\r\n]/.test(value) || value.includes(separator) || random.below(4) === 0
        ? `"${value.replaceAll('"', '""')}"`
        : value;
    const lines = [["id", "a", "b"], ...rows.map((row) => Object.values(row).map(cell))];
    const file = lines.map((cells) => cells.join(separator) + lineEnd).join("");
    const found = await read(cut(Buffer.from(file), random, 20));
    assert.deepEqual([found.rows, found.error], [rows, ""], JSON.stringify(file));
  }
});

test("an error includes its line number, and the preceding rows are still returned", async () => {
  const wrong: readonly (readonly [text: string, sent: number, error: RegExp, given?: Given])[] = [
    ['t\n\nid,name\n1,"a\nb"\n2,x,y\n', 1, /^line 6: this row has 3 cells, but the header in line 3 has 2: 2,x,y$/],
    ["id,name,city\n1,a,b\n2,x\n", 1, /^line 3: this row has 2 cells, but the header in line 1 has 3/],
    ["id,name\n1,a,b\n2,x\n", 0, /^line 2: this row has 3 cells/],
    ["id,name,id\n1,a,b\n", 0, /^line 1: two columns are named "id"/],
    ["id,,name\n1,a,b\n", 0, /^line 1: column 2 has no name/],
    ["id,name,\n1,a,\n2,b,c\n", 1, /^line 3: this row has 3 cells/],
    ["17,3.5\n18,4\n", 0, /^line 1: this line should be the header, but no name in it contains a letter/],
    ["id,name\n1,a\n", 0, /^line 1: --key city: no such column/, { keyColumn: "city" }],
    ["id,name\n1,a\n,b\n", 1, /^line 3: the key is missing, because column id is empty/, { keyColumn: "id" }],
    ["note\nlikes tea; not coffee\npays late; often\n", 0, /^line 2 is either a header below a title, or a value/],
    ["tags\nnew\nold\nred;blue\n", 0, /^line 4 is either a header below a title, or a value/],
    ['id,name\n1,a\n2,"b\n3,"c\n', 1, /^line 3: a closing quotation mark must be followed by/],
    ['id,name\n1,a\n2,"5" pipe"\n', 1, /^line 3: a closing quotation mark must be followed by/],
    ['id,name\n1,a\n2,"b\n3,c\n', 1, /^line 3: a quotation mark in this row is never closed/],
    [
      `id,name\n1,a\n2,"${"x\n".repeat(100)}`,
      1,
      /^line 3: the row that starts here has more than 50 bytes/,
      { maxBytes: 50 },
    ],
  ];
  for (const [text, sent, error, given] of wrong) {
    const found = await read(text, given);
    assert.match(found.error, error, text);
    assert.equal(found.rows.length, sent, text);
  }
});

test("a table that the console has copied has only text, and reads back unchanged", async () => {
  for (const text of ["=1+1", " @a", "+49", "-a", "007", "1e5", "3/4", "12345678901234567", "TRUE", "SEPT2", "'a"])
    assert.equal(markText(text), `'${text}`);
  for (const text of ["42", "order-7", "a=b", "{}"]) assert.equal(markText(text), text);
  const random = new SeededRandom(1);
  const text = () => Array.from({ length: random.below(6) }, () => random.pick([..."=+-@'\" \t\r\n,;#01aü"])).join("");
  const rows = Array.from({ length: 2000 }, () => ({
    partition: "0",
    offset: "1",
    time: "",
    key: text(),
    value: text(),
  }));
  const lines = [RECORD_COLUMNS, ...rows.map((row) => Object.values(row).map(markText))];
  assert.deepEqual((await read(lines.map((cells) => formatRow(cells, "\t")).join(""))).rows, rows);
  assert.deepEqual((await read("key,value\n'=a,'007\n")).rows, [{ key: "'=a", value: "'007" }]);
});
