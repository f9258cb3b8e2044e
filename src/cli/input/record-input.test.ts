import assert from "node:assert/strict";
import { test } from "node:test";
import type { RecordInput } from "../../core/protocol/records/builder.ts";
import { Failure } from "../../runtime/failure.ts";
import { ByteWriter } from "../../schemas/byte-writer.ts";
import { type Codec, createCodec } from "../../schemas/codec.ts";
import { JsonInput } from "../../schemas/json-input.ts";
import { inputOf } from "./input.test.support.ts";
import { type RecordInputOptions, recordsOf } from "./record-input.ts";

/** Returns the values before the first error, decoded if there is a schema, then the error and the notes. */
async function read(text: string | string[], codec: Codec | null, given: Partial<RecordInputOptions> = {}) {
  const [values, notes]: string[][] = [[], []];
  const options: RecordInputOptions = {
    form: "text",
    encoding: null,
    format: { key: null, keySeparator: null, keyFormat: "text", headers: [] },
    limits: { maxBytes: 100_000, limitName: "the limit" },
    separator: null,
    keyColumn: null,
    outline: codec?.outline(),
    onNote: (note) => notes.push(note),
    encode(record) {
      if (codec === null) return record as RecordInput;
      try {
        const given = record.value as Uint8Array | JsonInput;
        const out = new ByteWriter();
        codec.write(given instanceof JsonInput ? given : new JsonInput(Buffer.from(given).toString()), out, null);
        const { value } = codec.decode(out.take());
        return { value: Buffer.from(JSON.stringify(value)), key: null };
      } catch (error) {
        throw new Failure((error as Error).message);
      }
    },
    ...given,
  };
  let error = "";
  try {
    for await (const batch of recordsOf(inputOf(...[text].flat()), options))
      for (const { value } of batch) values.push(Buffer.from(value as Uint8Array).toString());
  } catch (problem) {
    assert.ok(problem instanceof Failure, String(problem));
    error = `${problem.message} ${problem.advice}`;
  }
  return { values, error, notes: notes.join("\n") };
}

function avro(fields: Record<string, unknown>): Codec {
  const list = Object.entries(fields).map(([name, type]) => ({ name, type }));
  return createCodec("AVRO", JSON.stringify({ type: "record", name: "R", fields: list }));
}
const json = (schema: object): Codec => createCodec("JSON", JSON.stringify(schema));
const csv = (text: string | string[], codec: Codec | null, given = {}) => read(text, codec, { form: "csv", ...given });
const ITEM = avro({ id: "int" });
const LAYOUTS = [
  '{"id":1}\n\n \n{"id":2}\n',
  '{\r\n  "id": 1\r\n}\r\n{\r\n  "id": 2\r\n}',
  '[{"id":1},{"id":2}]',
  '\ufeff[\n\t{ "id": 1\n},\n\t{"id":2}\n]\n',
];

test("JSON may be indented, in an array or between blank lines, with or without a schema", async () => {
  const readers = [
    [ITEM, "text"],
    [ITEM, "json"],
    [null, "json"],
    [null, "json-values"],
  ] as const;
  for (const text of LAYOUTS)
    for (const [codec, form] of readers) {
      const { values, error } = await read(text, codec, { form });
      assert.deepEqual([values, error], [['{"id":1}', '{"id":2}'], ""], `${form}: ${text}`);
    }
  assert.deepEqual((await read('{"value":1}', null, { form: "json-values" })).values, ['{"value":1}']);
});

const PRINTED = '{"topic":"orders","partition":0,"offset":7,"timestamp":1,"key":"k","value":"v","headers":[]}';

test("indented JSON, printed records and lines that end with CR are sent as lines only on request", async () => {
  for (const [text, problem, lines] of [
    ['{\n"id":1\n}\n', /^line 1: .*--input json-values, or --input text/, ["{", '"id":1', "}"]],
    [`${PRINTED}\n`, /^line 1: .*consume --json.*Use --input json/, [PRINTED]],
    ["a\rb\r", /^line 1: .*contains a CR.*--input text/, ["a\rb\r"]],
    ["a\rb\r\nc\r\n", /^line 1: .*contains a CR/, ["a\rb", "c"]],
  ] as const) {
    const { values, error } = await read(text, null);
    assert.deepEqual(values, []);
    assert.match(error, problem);
    assert.deepEqual((await read(text, null, { isFormChosen: true })).values, lines);
  }
  assert.deepEqual((await read("\x08\r\x01\n", null)).values, ["\x08\r\x01"], "binary data may contain a CR");
});

test("a binary file is named as such, however it arrives", async () => {
  for (const [codec, form] of [
    [ITEM, "text"],
    [null, "text"],
    [null, "csv"],
  ] as const)
    assert.match(
      (await read(["Ob", "j", "\x01\x02"], codec, { form })).error,
      /not text\. It is an Avro container file/,
    );
  assert.match((await read("PK\x03\x04", null, { form: "csv", isFormChosen: true })).error, /\.xlsx workbook/);
  assert.deepEqual((await read("PK\x03\x04", null, { isFormChosen: true })).values, ["PK\x03\x04"]);
  assert.deepEqual((await read("Obj", null)).values, ["Obj"]);
});

test("a key separator within a JSON key does not split the line", async () => {
  const format = { key: null, keySeparator: Buffer.from(":"), keyFormat: "text", headers: [] } as const;
  const lines = '{"a": {"b":"}:ü"}}:1\n{a:b}:2\n"c:d":3\n';
  assert.deepEqual((await read(lines, null, { format })).values, ["1", "b}:2", 'd":3']);
  assert.deepEqual((await read(lines, null, { format: { ...format, hasJsonKeys: true } })).values, ["1", "b}:2", "3"]);
  assert.match((await read('{"a":1}', null, { format })).error, /separator ":" is missing after the JSON key/);
});

test("a JSON record loses no field or timestamp unless an option accepts that", async () => {
  const records = (text: string, given = {}) => read(text, null, { form: "json", ...given });
  const reading = '{"value":1}\n{"value":4.5,"unit":"kg"}';
  assert.match(
    (await records(reading)).error,
    /^line 2: the field "unit" would be lost.*json-values.*--skip-field "unit"/,
  );
  assert.deepEqual((await records(reading, { skippedFields: ["unit"] })).values, ["1", "4.5"]);
  assert.match((await records('{"payload":"a","partition":0,"offset":0,"unit":1}')).error, /"unit" would be lost/);
  for (const timestamp of ["-1", "1797531652521813019", '"noon"', "1.5"]) {
    const text = `{"value":1,"timestamp":${timestamp}}`;
    assert.match((await records(text)).error, /^line 1: the timestamp would be lost.*--new-timestamps/);
    assert.deepEqual((await records(text, { hasNewTimestamps: true })).values, ["1"]);
  }
});

test("an array is one value if the schema takes it as such", async () => {
  const list = createCodec("AVRO", '{"type":"array","items":"int"}');
  assert.deepEqual((await read("[1,2]\n[\n3\n]\n", list)).values, ["[1,2]", "[3]"]);
  const untyped = json({ properties: { id: { type: "integer" } } });
  const { values, notes } = await read(LAYOUTS[2], untyped);
  assert.deepEqual(values, [LAYOUTS[2]]);
  assert.match(notes, /array in line 1 is one record/);
  assert.match((await read('\n[\n{"id":1},\n{"id":"x"}]', untyped)).error, /^line 4: id is "x"/);
});

test("invalid JSON is reported with its line in the file", async () => {
  assert.match(
    (await read('{"id":1}\n{\n  "id": 2,\n}\n', ITEM)).error,
    /^line 2: invalid JSON: .* at line 4, column 1/,
  );
  const { values, error } = await read("1.5\n1,5\n", createCodec("AVRO", '"double"'));
  assert.deepEqual(values, ["1.5"]);
  assert.match(error, /^line 2: invalid JSON/);
});

test("cells get the types of their fields in all formats, whatever the header's letter case", async () => {
  const table =
    'ID;Is Active;price;State;tags;age;code\n1;TRUE;"1.234,5";new;"[""a""]";;007\n2; no ;-0,25;SENT;[];31;\n';
  const state = { type: "enum", name: "State", symbols: ["NEW", "SENT"] };
  const tags = { type: "array", items: "string" };
  const properties = {
    id: { type: "integer" },
    is_active: { $ref: "#/definitions/flag" },
    price: { type: "number" },
    state: { enum: state.symbols },
    tags: { type: "array" },
    age: { type: ["integer", "null"] },
    code: { type: "string" },
  };
  for (const codec of [
    avro({ id: "int", is_active: "boolean", price: "double", state, tags, age: ["null", "int"], code: "string" }),
    json({ allOf: [{ type: "object", properties }], definitions: { flag: { type: "boolean" } } }),
    createCodec(
      "PROTOBUF",
      `syntax = "proto3"; enum State { NEW = 0; SENT = 1; } message M { int32 id = 1; optional bool is_active = 2;
       double price = 3; optional State state = 4; repeated string tags = 5; optional int32 age = 6; optional string code = 7; }`,
    ),
  ]) {
    const { values, error } = await csv(table, codec);
    assert.equal(error, "");
    assert.deepEqual(
      values.map((each) => ({ age: null, tags: [], ...JSON.parse(each) })),
      [
        { id: 1, is_active: true, price: 1234.5, state: "NEW", tags: ["a"], age: null, code: "007" },
        { id: 2, is_active: false, price: -0.25, state: "SENT", tags: [], age: 31, code: "" },
      ],
    );
    assert.match((await csv(table.replace(" no ", "maybe"), codec)).error, /^line 3: is_active is "maybe"/);
  }
});

test("a cell stays a string if its field takes strings", async () => {
  const { values } = await csv("a,b\n5,\n", avro({ a: ["int", "string"], b: ["null", "string"] }));
  assert.deepEqual(values, ['{"a":"5","b":""}']);
});

test("a column without a field is left out only on request", async () => {
  const codec = avro({ id: "int", name: ["null", "string"] });
  assert.match((await csv("id,name,remark\n1,a,b\n", codec)).error, /^line 1: .*--skip-column "remark"/);
  assert.match((await csv(",id,name\n0,1,a\n", codec)).error, /^line 2: column 1 .* no name.*--skip-column 1/);
  for (const each of [codec, null])
    assert.deepEqual(
      (await csv(",name\n0,a\n", each && avro({ name: "string" }), { skippedColumns: ["1"], headerLine: 1 })).values,
      ['{"name":"a"}'],
    );
  assert.match(
    (await csv("id,nmae\n1,a\n", codec)).error,
    /^line 1: .* column nmae, .* no column for name.*--skip-column/,
  );
  assert.deepEqual((await csv("id,x\n1,a\n", codec, { skippedColumns: ["x"] })).values, ['{"id":1,"name":null}']);
  assert.deepEqual((await csv("id,x\n1,a\n", null, { skippedColumns: ["id"] })).values, ['{"x":"a"}']);
  assert.match((await csv("Id,ID\n1,2\n", codec)).error, /Id and ID both stand for the field id/);
});

test("an open JSON Schema points out a misspelled column, and a table without a header", async () => {
  const open = json({ type: "object", properties: { id: { type: "string" }, price: { type: "number" } } });
  assert.match((await csv("id,pirce\na,1\n", open)).notes, /does not declare pirce, .* no column for price/);
  assert.match((await csv("a,one\nb,two\n", open)).error, /^line 1: .*none of the fields id, price.*--header-line/);
  assert.deepEqual((await csv("a,one\nb,two\n", open, { headerLine: 1 })).values, ['{"a":"b","one":"two"}']);
});

/** Asserts the values or the error for the cells of one column. */
async function assertCells(type: unknown, cells: string[], expected: unknown[] | RegExp, given = {}): Promise<void> {
  const { values, error } = await csv(`f;g\n${cells.map((cell) => `${cell};x\n`).join("")}`, avro({ f: type }), {
    skippedColumns: ["g"],
    ...given,
  });
  if (expected instanceof RegExp) assert.match(error, expected);
  else assert.deepEqual([values.map((each) => JSON.parse(each).f), error], [expected, ""]);
}

test("a number is read with the decimal mark that the table or the option reveals", async () => {
  await assertCells(
    "double",
    ["12,5", "1.234", "1,234", "1 234 567,8", "+,5", "−1E3"],
    [12.5, 1234, 1.234, 1234567.8, 0.5, -1000],
  );
  await assertCells("double", ["1,234.5", "1.234", "1,234"], [1234.5, 1.234, 1234]);
  await assertCells("double", ["1.234"], /^line 2: f is "1.234", which may be 1.234 or 1234.*--decimal-mark/);
  await assertCells("int", ["1.000"], [1000], { decimalMark: "," });
  await assertCells("double", ["1", "1,234"], /^line 3: f is "1,234", which may be 1234 or 1.234.*--decimal-mark/);
  await assertCells("int", ["1.000"], /^line 2: f is "1.000", which may be/);
  assert.match(
    (await csv('f,g\n1.234,x\n"12,5",x\n', avro({ f: "double", g: "string" }))).error,
    /^line 3: f is "12,5", but the earlier value "1.234"/,
  );
  await assertCells(
    "double",
    ["1,5", "2.375", "2.37"],
    /^line 4: .* earlier value "2.375" was read with a decimal comma/,
  );
  await assertCells("long", ["4,00638E+12"], /^line 2: f is "4,00638E\+12", which a spreadsheet has probably rounded/);
  await assertCells("double", ["4.00638E+12", "-   €"], [4.00638e12, 0]);
  await assertCells("double", ["1.5"], /decimal mark ","/, { decimalMark: "," });
  await assertCells("double", ["1,23,4"], /^line 2: f is "1,23,4"; expected a number/);
  await assertCells("double", ["$1,234.50", "($18.75)", "7-", "-inf"], [1234.5, -18.75, -7, "-Infinity"]);
  await assertCells("double", ["12,50 €", "$3"], /^line 3: f is "\$3", but earlier values are in €/);
  await assertCells("int", [""], /^line 2: f is ""; expected a 32-bit integer/);
});

test("dates and times are read as spreadsheets write them, unless they are ambiguous", async () => {
  const date = { type: "int", logicalType: "date" };
  const days = ["1970-02-01", "1.2.1970", "1970/2/1 0:00", "Feb 1, 1970", "01-Feb-1970", "1/13/1970", "2/1/1970"];
  await assertCells(date, days, [31, 31, 31, 31, 31, 12, 31]);
  await assertCells(date, ["2/1/1970"], /may be 1970-01-02 or 1970-02-01.*--date-order/);
  await assertCells(date, ["2/1/1970"], [1], { dateOrder: "dmy" });
  await assertCells(date, ["31.01.70", "1/31/70"], [30, 30]);
  assert.match((await csv("f,g\n31.01.26,x\n", avro({ f: date, g: "string" }))).notes, /read as a date in 2026/);
  await assertCells(date, ["26-01-31"], /expected a date/);
  await assertCells(
    date,
    ["1/13/1970", "2/1/1970", "13/1/1970"],
    /^line 4: .* "2\/1\/1970" was read in the other order/,
  );
  await assertCells(date, ["1970-01-01 09:00"], /expected a date/);
  await assertCells({ type: "int", logicalType: "time-millis" }, ["12:01 AM", "1:00:00 pm"], [60_000, 46_800_000]);
  const instant = { type: "long", logicalType: "timestamp-millis" };
  const berlin = { timeZone: "Europe/Berlin" };
  const noon = (month: number): number => Date.UTC(2026, month, 1, 12);
  await assertCells(
    instant,
    ["2026-01-01 13:00", "1.7.2026 14:00", "2026-01-01 14:00:00+02"],
    [noon(0), noon(6), noon(0)],
    berlin,
  );
  await assertCells(
    instant,
    ["2026-01-01 13:00"],
    /^line 2: f is "2026-01-01 13:00", which has no time zone.*--time-zone/,
  );
  await assertCells(instant, ["2026-10-25 02:30"], /occurs twice/, berlin);
  await assertCells(instant, ["2026-03-29 02:30"], /does not exist/, berlin);
});

test("a number in a date column is a spreadsheet's serial number only with --date-system", async () => {
  const date = { type: "int", logicalType: "date" };
  const instant = { type: "long", logicalType: "timestamp-millis" };
  const time = { type: "int", logicalType: "time-millis" };
  const sheet = { dateSystem: "1900", timeZone: "Europe/Berlin" };
  await assertCells(date, ["45292"], /^line 2: f is 45292, which is 2024-01-01 .* but 2094-01-02 .*--date-system 1900/);
  await assertCells(instant, ["25000"], /^line 2: f is 25000, .*--date-system/);
  await assertCells(instant, ["45292,5"], /^line 2: f is 45292,5, which is 2024-01-01T12:00:00 in a spreadsheet/);
  await assertCells(time, ["0.5"], /^line 2: f is 0.5, which is 12:00:00.000 in a spreadsheet/);
  await assertCells(date, ["20260131"], /^line 2: f is 20260131, which looks like a date/);
  await assertCells(date, ["45292", "25569", "1970-01-02"], [19_723, 0, 1], sheet);
  await assertCells(date, ["43830"], [19_723], { dateSystem: "1904" });
  await assertCells(date, ["45292", "20260131"], [45_292, 20_260_131], { dateSystem: "1970" });
  const morning = Date.UTC(2024, 0, 1, 8, 30);
  await assertCells(instant, ["45292.39583", "45292,3958362269"], [morning, morning + 250], sheet);
  await assertCells(time, ["0.395833", "0"], [34_200_000, 0], sheet);
  await assertCells(date, ["45292.5"], /which is 2024-01-01T12:00:00; expected a date/, sheet);
  for (const cell of ["60", "-1", "1704067200000"]) await assertCells(date, [cell], /not a date in the 1900/, sheet);
  await assertCells(instant, [String(morning)], [morning]);
  const { values, notes } = await csv("f\n19723\n", avro({ f: date }));
  assert.deepEqual(values, ['{"f":19723}']);
  assert.match(notes, /f is 19723, which is read as 2024-01-01. If it is 1953-12-30 in a spreadsheet/);
  const text = json({ properties: { f: { type: "string", format: "date" } } });
  assert.deepEqual((await csv("f\n45292\n", text, sheet)).values, ['{"f":"2024-01-01"}']);
});

test("the schema's fields identify the header below any titles, however the input arrives", async () => {
  const open = json({ type: "object", properties: { id: { type: "integer" }, name: { type: "string" } } });
  for (const codec of [avro({ id: "int", name: "string" }), open])
    for (const [text, headerLine] of [
      ["Report,January\nExported by,Anna\n\nid,name\n1,a\n", 4],
      ["Orders, all regions\nName;Anna;2026\nID;Name\n1;a\n", 3],
      ["Order,Customer\r\nid,name\r\n1,a\r\n", 2],
      ["Orders\nid, name\n1, a\n", undefined],
      [",,,\n,Orders,,2026\n,id,,name\n,1,,a\n", 3],
    ] as const)
      for (const input of [text, text.split(/(?<=\n)/)]) {
        // Rows with several cells may be data.
        if (headerLine !== undefined)
          assert.ok((await csv(input, codec)).error.endsWith(`--header-line ${headerLine}.`), text);
        const { values, error } = await csv(input, codec, { headerLine });
        assert.deepEqual([values, error], [['{"id":1,"name":"a"}'], ""], text);
      }
  assert.deepEqual((await csv("Ids, all\nid\n1\n", ITEM, { headerLine: 2 })).values, ['{"id":1}']);
  assert.match((await csv("id,name\n1,a\n", open, { headerLine: 9 })).error, /^--header-line 9: .*no header/);
  assert.match((await csv("id,name\n1,a\nid,name\n", open)).error, /^line 3: id is "id"/);
  const partial = avro({ id: "int", name: "string", city: ["null", "string"] });
  assert.match(
    (await csv("id,,name\n1,Köln,a\n", partial)).error,
    /^line 2: column 2 has the value "Köln", but no name/,
  );
});
