import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom } from "../../core/base/random.ts";
import { decodeTextFile } from "../../core/config/file-text.ts";
import { formatOffsets } from "./offsets-file.ts";
import { parseAllOffsets, parseOffsets } from "./offsets-reader.ts";

const PLAIN = "orders,0,1200\norders,1,7\n";

test("saved offsets are read as tools, shells and spreadsheets write them", () => {
  for (const text of [
    PLAIN,
    '\ufeffsep=;\r# saved\r"orders" ; 0 ; 1200\rorders;1;7',
    'note\ttopic\tpartition\toffset\n"two\nlines"\torders\t0\t1200\n\t"orders"\t1\t7',
    decodeTextFile(Buffer.from(`\ufeff${PLAIN}`, "utf16le")),
    '[{"topic":"orders","partition":0,"offset":1200},\n{"offset":7,"partition":1,"topic":"orders"}]',
    "orders 0 1200\r\norders  1  7",
    'Saved on Monday\n\nOffset;Topic;Partition;Note\n"1200";orders;0;a, b\n;;;\n7;orders;1;',
    'billing,orders,0,1200\n"a,b",orders,0,3\nbilling,orders,1,7',
  ])
    assert.equal(formatOffsets(parseOffsets(text, "billing", "file")), PLAIN, text);
});

test("an ambiguous or incomplete file is rejected with its line", () => {
  for (const [text, problem] of [
    ["orders;0;1.000", /offset in line 1 is "1.000"/],
    ["orders,1,7\norders,0,1,200", /line 2 has 4 fields/],
    ["orders,0", /offset in line 1 is ""/],
    [`${PLAIN}orders,0,5`, /line 3 has a second offset for orders-0/],
    ["a,orders,0,1\nb,orders,0,2", /no offsets for group billing/],
    ["audit,orders,0,9", /no offsets for group billing, only for "audit"/],
    ["audit,orders,0,9\n,orders,1,9", /only some lines name their group/],
    ['orders,0,1\n"orders,1,2\norders,2,3', /quotation mark in or after line 2/],
    ["orders;0;1,200", /offset in line 1 is "1,200"/],
    ["topic,partition,offset,Offset\norders,0,1,2", /line 1 has two columns for the offset/],
    ['[{"topic":"orders","partition":0}]', /offset in line 1 is ""/],
    ['[{"topic":"orders"', /not valid JSON/],
    ["", /no offsets/],
  ] as const)
    assert.throws(() => parseOffsets(text, "billing", "file"), problem);
});

test("exported names never begin as formulas, and read back unchanged", () => {
  const random = new SeededRandom(1);
  const name = (letters: string) =>
    Array.from({ length: random.between(1, 6) }, () => random.pick([...letters])).join("");
  for (let round = 0; round < 300; round++) {
    const offsets = [0, 1].map((partition) => ({
      group: name("=+-@'\" \t\r\n,;|#1aü"),
      topic: name("-._1a"),
      partition,
      offset: round,
    }));
    const text = formatOffsets(offsets);
    assert.doesNotMatch(text, /^"?\s*[=+\-@]/);
    for (const each of [text, JSON.stringify(offsets)]) assert.deepEqual(parseAllOffsets(each, "file"), offsets, each);
  }
  assert.equal(formatOffsets([{ topic: "-a", partition: 0, offset: 1 }]), "'-a,0,1\n");
});

test("the lines of other groups are left out with a note", () => {
  const notes: string[] = [];
  parseOffsets("Billing,orders,0,1\nbilling,orders,1,2", "billing", "file", (text) => notes.push(text));
  assert.deepEqual(notes, ['Left out the offsets of other groups: "Billing".']);
});

test("the group's column may have any of its usual names", () => {
  for (const name of ["group_id", "groupId", "group.id", "Consumer Group"]) {
    const text = `${name},topic,partition,offset\nbilling,orders,0,7\naudit,orders,1,19\n`;
    assert.deepEqual(
      parseOffsets(text, "billing", "the file").map(({ offset }) => offset),
      [7],
    );
  }
});

test("a note names the columns that are not used", () => {
  const notes: string[] = [];
  parseOffsets("topic,partition,offset,New offset\norders,0,1,2", "billing", "file", (text) => notes.push(text));
  assert.deepEqual(notes, ['Ignored the columns "new offset".']);
});
