import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom } from "../core/base/random.ts";
import { indentedLines, indentJson, parseMembers, quoteLongNumbers } from "./json-text.ts";

test("indenting a value preserves its digits, key order and escapes", () => {
  const stored =
    '{"userId":1712238412889623552,"10":"b", "2":"a\\u00e9\\"",\n"price":1e400,"total":1.10,"none":{},"all":[ ],"in":[1,[2]]}';
  assert.equal(
    indentJson(stored),
    `{
  "userId": 1712238412889623552,
  "10": "b",
  "2": "a\\u00e9\\"",
  "price": 1e400,
  "total": 1.10,
  "none": {},
  "all": [],
  "in": [
    1,
    [
      2
    ]
  ]
}`,
  );
});

test("text that is not JSON is not indented", () => {
  for (const text of ["", "{", "{a:1}", "[1,]", "01", '"a\nb"']) assert.equal(indentJson(text), null, text);
});

test("object members and array items are returned unchanged, except for whitespace", () => {
  const object = '{ "2": 1.10, "a\\"b" :\n{ "x y":[ "}, " , 1E3 ], "z":{} }, "1":"", "2" : null }';
  assert.deepEqual(
    [...parseMembers(object)],
    [
      ["2", "null"],
      ['a"b', '{"x y":["}, ",1E3],"z":{}}'],
      ["1", '""'],
    ],
  );
  assert.deepEqual([...parseMembers(' [ 7, [ ], {"a" : 1},"b" ]').values()], ["7", "[]", '{"a":1}', '"b"']);
  assert.deepEqual([parseMembers("{ }").size, parseMembers("[]").size], [0, 0]);
  // A parser that matches strings with a regular expression would exhaust the stack here.
  const long = `"${"\\n".repeat(20_000_000)}"`;
  assert.ok(parseMembers(`[${long}]`).get("0") === long);
});

test("only numbers that JavaScript cannot represent become strings", () => {
  assert.equal(
    quoteLongNumbers('{"a":9007199254740991,"b":-9007199254740993,"c":1e400,"d":1.5e3,"e":"9007199254740993"}'),
    '{"a":9007199254740991,"b":"-9007199254740993","c":"1e400","d":1.5e3,"e":"9007199254740993"}',
  );
});

test("indenting random JSON preserves its meaning and is idempotent", () => {
  const random = new SeededRandom(1);
  const texts = ["", "a", '"', "\\", "\n", "{", "[1,2]", "é", "\u2028", "10"];
  const value = (depth: number): unknown => {
    const kind = random.below(depth > 4 ? 4 : 6);
    if (kind === 0) return null;
    if (kind === 1) return random.below(2) === 0;
    if (kind === 2) return (random.below(2_000_000) - 1_000_000) / (1 + random.below(1000));
    if (kind === 3) return texts[random.below(texts.length)];
    const items = Array.from({ length: random.below(4) }, () => value(depth + 1));
    if (kind === 4) return items;
    return Object.fromEntries(items.map((each, index) => [`${texts[random.below(texts.length)]}${index}`, each]));
  };
  for (let round = 0; round < 500; round++) {
    const made = value(0);
    const indented = indentJson(JSON.stringify(made));
    assert.equal(indented, JSON.stringify(made, null, 2));
    assert.deepEqual(JSON.parse(quoteLongNumbers(indented ?? "")), made);
  }
});

test("each line of indented JSON knows its parts and the line that closes it", () => {
  const lines = indentedLines(indentJson('{"a:":[1,"}, ",{}],"a:":null}') ?? "");
  assert.deepEqual(
    lines.map(({ name, value, kind, comma, closedAt }) => [name, value + comma, kind, closedAt]),
    [
      ["", "{", "bracket", 7],
      ['"a:"', "[", "bracket", 5],
      ["", "1,", "literal", null],
      ["", '"}, ",', "string", null],
      ["", "{}", "bracket", null],
      ["", "],", "bracket", null],
      ['"a:"', "null", "literal", null],
      ["", "}", "bracket", null],
    ],
  );
});
