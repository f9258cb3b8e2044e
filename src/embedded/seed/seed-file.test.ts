import assert from "node:assert/strict";
import { test } from "node:test";
import { HoldfastError } from "../error.ts";
import { parseSeed } from "./seed-file.ts";

const withRecord = (record: string): string => `{"topics":[{"name":"a","partitions":2,"records":[${record}]}]}`;

test("a seed's JSON values keep their digits and the order of their fields", () => {
  const [{ value, key }] = parseSeed(
    withRecord('{ "key": {"base64": "AP8="}, "value": { "2": 9007199254740993, "1": 1.50, "1": 2 } }'),
  ).topics[0].records;
  assert.equal(String(value), '{"2":9007199254740993,"1":1.50,"1":2}');
  assert.deepEqual(key, Uint8Array.of(0, 255));
});

test("the error for an invalid seed names the place, but no password", () => {
  const invalid: readonly [string, RegExp][] = [
    ["", /ends too early at line 1, column 1/],
    ['{\r\n "users": {"shop": canary}}', /^invalid JSON at line 2, column 20\.$/],
    ['{"topics": ["a",]}', /^invalid JSON at line 1, column 17\.$/],
    ['[{"users":{"shop":"canary"}}]', /^it must be an object with topics, users, acls/],
    ['{"topic":[]}', /the field `topic`, but each field must be one of topics, users, acls/],
    ['{"topics":["a"],"t\\u006fpics":["b"]}', /^the field "topics" is given twice/],
    [
      '{"users":{"shop":"canary","shop":"canary"}}',
      /^the field "users.shop" is given twice, but may appear only once.$/,
    ],
    [withRecord('"a",{"value":1,"headers":{"h":1,"h":2}}'), /"topics\[0\].records\[1\].headers.h" is given twice/],
    [withRecord('{"value":{"base64":"","base64":""}}'), /value.base64" is given twice/],
    [
      `{"topics":[{"name":"a","configs":{"b":${"[".repeat(20_000)}${"]".repeat(20_000)}}}]}`,
      // Node 26 can convert any depth to JSON.
      /^topics\[0\].configs, for b, is (a value .* too deeply nested to show|\[+… .* …\]+), but must be a string/,
    ],
    ['{"topics":"a"}', /^topics is "a", but must be an array/],
    ['{"topics":["a","a:2"]}', /^topics\[1\] is "a", but must be a topic that appears only once/],
    ['{"topics":[{"name":"a","partitions":0}]}', /topics\[0\].partitions`? is 0, but must be a whole number/],
    [
      '{"users":{"shop":["canary"]}}',
      /^users, for shop, has the type array, but must be a password of at least one character.$/,
    ],
    ['{"acls":[{"user":"x","operation":"read","topic":"a"}]}', /^acls\[0\].user is "x", .* a name in `users`/],
    ['{"groups":["g"]}', /^groups\[0\] is "g", but must be an object with a `name` and `configs`/],
    ['{"groups":[{"name":"g","configs":{"a":null}}]}', /^groups\[0\].configs, for a, is null, but must be a string/],
    [
      '{"users":{"shop":{"password":"canary"}}}',
      /^users.shop must be a password, or an object with the name of a [^"]*$/,
    ],
    ['{"owns":[""]}', /^owns is \[""\], but must be an array of prefixes/],
    [
      '{"acls":[{"principal":"ann","operation":"read","topic":"a"}]}',
      /^acls\[0\].principal is "ann", but must be a type/,
    ],
    ['{"quotas":[{"limits":{}}]}', /^quotas\[0\] is .* with `user`, `clientId`, both of these, or `ip`/],
    ['{"quotas":[{"ip":"*","limits":{"a":0}}]}', /^quotas\[0\].limits.a is 0, but must be a number above 0/],
    [withRecord('{"id":1}'), /^topics\[0\].records\[0\] is \{"id":1\}, but must be .* with a `value`/],
    [withRecord('{"value":1,"partition":2}'), /partition is 2, but must be a partition number below 2/],
    [withRecord('{"value":1,"timestamp":-1}'), /timestamp is -1, but must be a time/],
    [withRecord('{"value":1,"kee":1}'), /has the field `kee`/],
    [withRecord('{"value":{"base64":"!"}}'), /records\[0\]: value contains invalid Base64/],
  ];
  for (const [text, message] of invalid) assert.throws(() => parseSeed(text), { message }, text);
});

test("a seed with any one token replaced is accepted or rejected with an explanation", () => {
  const record = { key: "k", value: { base64: "" }, headers: [{ key: "h", value: 1 }], partition: 0, timestamp: 1 };
  const text = JSON.stringify({
    topics: ["a:1", { name: "b", configs: { c: "d" }, records: ["v", record] }],
    users: { u: "p", v: { env: "V" } },
    acls: [
      { user: "u", operation: "read", topic: "a" },
      { principal: "User:w", host: "::1", operation: ["read"], group: "g" },
    ],
    quotas: [{ user: "u", limits: { a: 1 } }],
    owns: ["a"],
  });
  for (const { index, 0: token } of text.matchAll(/"[^"]*"|./g)) {
    for (const other of ["", "null", "-1", "1e999", "[]", "{}", '""', '"__proto__"', "[null,"]) {
      const changed = text.slice(0, index) + other + text.slice(index + token.length);
      try {
        parseSeed(changed);
      } catch (error) {
        assert.ok(error instanceof HoldfastError, `${changed}: ${error}`);
      }
    }
  }
});
