import assert from "node:assert/strict";
import { test } from "node:test";
import { pathText } from "../admin/search/condition.ts";
import { excerpt, fieldText, parseColumns } from "./record-columns.ts";

function cells(text: string, columns: string): (string | null)[] {
  const value = { bytes: text.length, text, hex: null, cut: false, decoded: null };
  return parseColumns(columns).columns.map(({ path }) => fieldText({ key: null, value, headers: [] }, path));
}

test("a field of any name survives the address", () => {
  const pieces = ["", "a", ",", '"', "\\", "]", ".", " ", "é", "0", "'"];
  for (const name of pieces.flatMap((a) => pieces.map((b) => a + b)))
    assert.deepEqual(
      cells(JSON.stringify({ [name]: 1, last: 2 }), `${pathText("json", [name])},json.last`),
      ["1", "2"],
      name,
    );
  assert.deepEqual(parseColumns("total,json.a").invalid, ["total"]);
});

test("a column has exact numbers and every item of a list, and tells null from a missing field", () => {
  const text = '{"id":9007199254740993,"items":[{"sku":"a"},{"sku":"b"}],"note":null}';
  assert.deepEqual(cells(text, "json.id,json.items[*].sku,json.note,json.other"), [
    "9007199254740993",
    "a, b",
    "null",
    null,
  ]);
});

test("an excerpt finds what the search finds", () => {
  assert.deepEqual(excerpt("İİİİ costs (A+B)!", "(a+b)", 3), ["…ts ", "(A+B)", "!"]);
  assert.equal(excerpt('{"name":"Zo\\u00eb"}', '"name": "zoë"', 3)?.[1], '"name":"Zoë"');
});
