import assert from "node:assert/strict";
import { test } from "node:test";
import { type IgnoredInput, parseJsonRecord } from "./json-record.ts";

const nothingIgnored = (): IgnoredInput => ({ timestamps: 0, fields: new Set() });
const read = (text: string, ignored = nothingIgnored()) => parseJsonRecord(new TextEncoder().encode(text), ignored);
const text = (bytes: Uint8Array | null | undefined) => (bytes ? Buffer.from(bytes).toString("latin1") : bytes);
const headersOf = (json: string) =>
  read(`{"value":"x","headers":${json}}`).headers?.map(({ key, value }) => [text(key), text(value)]);

test("produce accepts the output of consume --json and of the console's export", () => {
  const found = read(
    '{"topic":"t","partition":1,"offset":3,"timestamp":7,"key":null,"value":{"base64":"/wA="},"headers":[{"key":"a","value":null}]}',
  );
  assert.deepEqual([found.key, text(found.value), found.timestamp], [null, "\xff\0", 7]);
  assert.deepEqual(
    found.headers?.map(({ key, value }) => [text(key), value]),
    [["a", null]],
  );
  const shown = (value: string) =>
    `{"partition":0,"key":{"text":"k","hex":null,"cut":false},"value":${value},"headers":[]}`;
  assert.equal(text(read(shown('{"text":null,"hex":"ff00","cut":false}')).value), "\xff\0");
  assert.equal(text(read(shown('{"bytes":1,"text":"v","hex":null,"cut":false,"decoded":null}')).value), "v");
  assert.throws(() => read(shown('{"text":"beg","hex":null,"cut":true}')), /value was truncated/);
});

test("produce accepts the output of kcat -J, but no other object with a payload", () => {
  const saved = (rest: string) => `{"topic":"t","partition":0,"offset":4,"tstype":"create","ts":7,"broker":1,${rest}}`;
  const ignored = nothingIgnored();
  const { key, value, timestamp, headers } = read(
    saved('"headers":["a","1","a",null],"key":"k","payload":"tea"'),
    ignored,
  );
  assert.deepEqual([text(key), text(value), timestamp, ignored], ["k", "tea", 7, nothingIgnored()]);
  assert.deepEqual(
    headers?.map((each) => [text(each.key), text(each.value)]),
    [
      ["a", "1"],
      ["a", null],
    ],
  );
  assert.equal(read(saved('"key":"k","payload":null')).value, null);
  assert.throws(() => read(saved('"headers":["a"],"payload":"x"')), /must alternate names and values/);
  assert.throws(() => read('{"schema":{},"payload":{"id":1}}'), /"value" is missing/);
});

test("non-string keys, values and headers become JSON text that preserves numbers exactly", () => {
  const typed = read(
    '{ "key": 12345678901234567890, "value": { "b" : 1.10, "2":[ 1E+2, "a  \\" b" ], "1": {} },\n "headers": {"n": 1.0, "o": {"x": [ ]}, "none": null, "t": "x"} }',
  );
  assert.equal(text(typed.key), "12345678901234567890");
  assert.equal(text(typed.value), '{"b":1.10,"2":[1E+2,"a  \\" b"],"1":{}}');
  assert.deepEqual(
    typed.headers?.map(({ key, value }) => [text(key), text(value)]),
    [
      ["n", "1.0"],
      ["o", '{"x":[]}'],
      ["none", null],
      ["t", "x"],
    ],
  );
  assert.deepEqual(headersOf('[{"key":"a","value":[1, 2.0]},{"key":"a","value":false}]'), [
    ["a", "[1,2.0]"],
    ["a", "false"],
  ]);
  assert.deepEqual(headersOf('{"b":"x","1":"y","b":"z"}'), [
    ["b", "x"],
    ["1", "y"],
    ["b", "z"],
  ]);
  assert.deepEqual([headersOf("{}"), headersOf("[]"), headersOf("null")], [[], [], []]);
  // A user's JSON object may have a field `text`, as values in the console's export do.
  assert.equal(text(read('{"value":{"text":"hello","user":"bob"}}').value), '{"text":"hello","user":"bob"}');
});

test("invalid timestamps and unknown fields are ignored, but reported", () => {
  const ignored = nothingIgnored();
  const { timestamp, value } = read('{"timestamp":1797531652521813019,"value":"x","unit":"kg"}', ignored);
  assert.deepEqual([timestamp, text(value)], [undefined, "x"]);
  assert.deepEqual(ignored, { timestamps: 1, fields: new Set(["unit"]) });
});

test("an invalid record is rejected with an explanation", () => {
  for (const [line, why] of [
    ["[]", /invalid record/],
    ["7", /invalid record/],
    ["{", /invalid JSON/],
    ['{"value":"x",}', /invalid JSON/],
    ['{"value":NaN}', /invalid JSON/],
    ['{"key":"x"}', /"value" is missing/],
    ['{"value":{"base64":"%"}}', /value contains invalid Base64/],
    ['{"value":"x","headers":7}', /"headers" must be an object or an array/],
    ['{"value":"x","headers":[{"value":"y"}]}', /a header has no key/],
    ['{"value":"x","headers":[{"key":"a","val":"y"}]}', /a header has the field "val"/],
    ['{"value":"x","value":"y"}', /"value" repeats/],
    ['{"value":"\\ud83e"}', /half of a surrogate pair/],
  ] as const)
    assert.throws(() => read(line), why, line);
});
