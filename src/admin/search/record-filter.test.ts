import assert from "node:assert/strict";
import { test } from "node:test";
import { gzipSync } from "node:zlib";
import { Matcher, parseFilter, type RecordFilter } from "./record-filter.ts";
import type { SearchedRecord } from "./record-view.ts";

const ORDER: SearchedRecord = {
  partition: 2,
  offset: 7,
  timestamp: 1000,
  key: Buffer.from("42"),
  value: Buffer.from(
    '{"id":9007199254740993,"total" : 12.50,"long":"77","city":"K\\u00f6ln","note":"Grüße","paid":true,' +
      '"tags":["new"],"items":[{"sku":"a"},{"sku":"b"}],"a b":null}',
  ),
  headers: [
    { key: Buffer.from("trace-id"), value: Buffer.from("a=b") },
    { key: Buffer.from("try"), value: Buffer.from("1") },
    { key: Buffer.from("try"), value: Buffer.from("10") },
    { key: Buffer.from("raw"), value: Uint8Array.of(0, 0, 0, 255) },
    { key: Buffer.from("flag"), value: null },
  ],
};

test("each condition accepts a record, and its near miss does not", () => {
  for (const pair of [
    ["json.id == 9007199254740993", "json.id == 9007199254740992"],
    ["json.id > 9007199254740992", "json.id > 9007199254740993"],
    ["json.total == 1.25e1", "json.total == 12.500000000000000001"],
    ["json.long == 77", 'json.long == "77.0"'],
    ["json.city == 'Köln'", "json.city == 'köln'"],
    ['timestamp == "1970-01-01T01:00:01+01:00"', 'timestamp > "1970-01-01T00:00:01Z"'],
    ["json.note.length == 5 && key.length == 2", "json.note.length > 5"],
    ["json.paid == true", "json.paid == 1"],
    ['json.items[*].sku == "b"', 'json.items[0].sku == "b"'],
    ['json.items[*].sku != "c"', 'json.items[*].sku != "b"'],
    ["json.items.length == 2", "json.constructor != null"],
    ['json.tags.includes("new")', 'json.tags.includes("ne")'],
    ['json.note.startsWith("Gr")', '!value.includes("Gr")'],
    ['json["a b"] == null && json.no.such == null', "json.no < 1"],
    ["key == 42 && headers.try > 9", "headers.try > 10"],
    ["offset == 7 || offset == 1 && partition == 1", "(offset == 7 || offset == 1) && partition == 1"],
  ])
    assert.deepEqual(
      pair.map((each) => new Matcher({ where: [each] }).matches(ORDER)),
      [true, false],
      pair.join(" / "),
    );
});

test("a record must match the text, key, headers and times of a filter", () => {
  const pairs: RecordFilter[][] = [
    [{ contains: "GRÜß" }, { contains: "gr.ß" }],
    [{ contains: '"total": 12.50,\n  "long"' }, { contains: '"total": 1..50' }],
    [{ contains: '"city": "KÖLN"' }, { contains: "koln" }],
    [{ contains: "k\\u00f6ln" }, { contains: "k\\u00f7ln" }],
    [{ contains: "00ff" }, { contains: "3432" }],
    [
      { key: "42", contains: "trace" },
      { key: "4", contains: "trace" },
    ],
    [{ header: ["flag", "trace-id=a=b", "raw=0x000000ff", "raw=255"] }, { header: ["flag", "other"] }],
    [{ since: 1000, until: 1001 }, { until: 1000 }],
  ];
  for (const pair of pairs)
    assert.deepEqual(
      pair.map((each) => new Matcher(each).matches(ORDER)),
      [true, false],
      JSON.stringify(pair),
    );
});

test("keys and values with a schema are matched as they are shown", () => {
  const matches = (filter: RecordFilter, key: string): boolean =>
    new Matcher(filter, () => ({ key, value: '{"n":5}' })).matches(ORDER);
  assert.ok(matches({ key: "ada", where: ["json.n == 5"], contains: '"n": 5' }, '"ada"'));
  assert.ok(matches({ key: '{"id":1}', where: ["key.id == 1"] }, '{"id":1}'));
  assert.ok(!matches({ key: "42" }, "43"));
});

test("tombstones and values that are not JSON have no fields", () => {
  for (const value of [null, Buffer.from('{"id":1'), Buffer.from("id 1"), Uint8Array.of(255)]) {
    assert.equal(new Matcher({ where: ["json.id == 1"] }).matches({ ...ORDER, value }), false);
    assert.equal(new Matcher({ where: ["value == null"] }).matches({ ...ORDER, value }), value === null);
    assert.equal(new Matcher({ where: ["json.items[*].sku == null"] }).matches({ ...ORDER, value }), false);
  }
});

test("a UUID in another letter case is not taken for a different one", () => {
  const id = "123e4567-e89b-12d3-a456-426614174000";
  const matcher = new Matcher({ where: [`json.id != "${id.toUpperCase()}"`] });
  assert.deepEqual(matcher.verdictOn({ ...ORDER, value: Buffer.from(JSON.stringify({ id })) }), {
    reason: `\`json.id\` is this UUID in another letter case. Write "${id}".`,
  });
});

test("an invalid filter is rejected with what was expected", () => {
  for (const [condition, message] of [
    ["total > 1", /expected one of json, key, .* at character 1, but found total/],
    ["json.a = 1", /expected one of ==, .* at character 8/],
    ["json.a == open", /a string in quotation marks/],
    ["(json.a == 1", /expected \) at the end/],
    ["headers.trace-id == 1", /needs brackets/],
    ['timestamp > "2026-01-31"', /Write timestamp > "2026-01-31T00:00Z"/],
    ["timestamp > 1785816252", /Write timestamp > 1785816252000/],
    ["json.at > 2026-01-31", /needs quotation marks/],
    ['json.at > "31.01.2026"', /not a valid time/],
    ['json.at > "2026-02-30"', /not a valid time/],
    ['json.total > "9,50"', /not a number/],
    ['json.total > "$100"', /not a number/],
    ["json.paid > false", /Write json.paid == false/],
    ['partition != "two"', /whole number/],
    ["(".repeat(10_000), /nested more than 50/],
  ] as const)
    assert.throws(() => new Matcher({ where: [condition] }), message);
  assert.throws(() => parseFilter({ since: "now" }), /filter.since is "now", but must be a time/);
  assert.throws(() => parseFilter({ text: "a" }), /Unknown filter: text/);
});

test("a filter that cannot tell selects the record neither way, and says why", () => {
  for (const [condition, reason, value] of [
    ['json.tags == "new"', "`json.tags[*]`"],
    ['json.items.sku == "a"', "`json.items[*].sku`"],
    ["json.Total > 1", "`json.total`"],
    ["headers.traceId == 1", '`headers["trace-id"]`'],
    ['json.id > "2000-01-01"', "days (10957)"],
    ['json.long == "77.0"', "without quotation marks"],
    ['json.state == "paid"', 'Write "PAID"', '{"state":"PAID"}'],
    ['headers.raw == "a"', "is binary"],
    ["json.n == 5", "`json.n.long`", '{"n":{"long":5}}'],
    ["json.by.last == 5", "`json.by.Card.last`", '\ufeff{"by":{"Card":{"last":5}}}'],
    ['json.at == "2026-01-31"', "whole day", '{"at":"2026-01-31T09:00:00Z"}'],
    ['value == "tea"', "--schema-registry", "\0\0\0\0\x01\x06tea"],
  ]) {
    for (const each of [condition, `!(${condition})`]) {
      const matcher = new Matcher({ where: [each] });
      assert.equal(matcher.matches(value ? { ...ORDER, value: Buffer.from(value) } : ORDER), false, each);
      assert.ok(matcher.notes()[0].includes(reason), matcher.notes()[0]);
    }
  }
});

test("a field that no record has is reported, unless the condition expects that", () => {
  const notes = ["json.sum != 1", "json.sum == null || json.sum != 1", "json.total != 1", "json.sum == null"].map(
    (each) => {
      const matcher = new Matcher({ where: [each] });
      assert.ok(matcher.matches(ORDER));
      return matcher.notes();
    },
  );
  const note = "None of the records has `json.sum`, so it counted as null.";
  assert.deepEqual(notes, [[note], [], [], [note]]);
});

test("a long search still finds other spellings, and does not select broken JSON", () => {
  for (const [condition, json, expected] of [
    ["json.n == 1250", "1.25e3", true],
    ['json.n == "ö"', '"\\u00f6"', true],
    ['json.n == "2026-01-31T12:00Z"', '"2026-01-31T13:00+01:00"', true],
    ["json.n != 5", "", false],
  ] as const) {
    const { matches } = new Matcher({ where: [condition] });
    for (let count = 0; count < 1100; count++) matches({ ...ORDER, value: Buffer.from("{}") });
    assert.equal(matches({ ...ORDER, value: Buffer.from(`{"n":${json}}`) }), expected, condition);
  }
});

test("text is found behind JSON's escapes, also in JSON within a string", () => {
  const once = '{"city":"\\u53f0\\u5317"}';
  for (const json of [once, JSON.stringify({ body: once }), JSON.stringify(JSON.stringify({ body: once }))])
    for (const city of ["台北", "台南"])
      for (const filter of [{ contains: city }, { where: [`value.includes("${city}")`] }])
        assert.equal(new Matcher(filter).matches({ ...ORDER, value: Buffer.from(json) }), city === "台北", json);
});

test("text is found in any case, also with Greek and Turkish capitals", () => {
  const record = { ...ORDER, value: Buffer.from("ΚΩΣΤΑΣ İstanbul") };
  for (const contains of ["ΚΩΣ", "κωστας", "istanbul"]) assert.ok(new Matcher({ contains }).matches(record), contains);
});

test("the filter cannot tell whether four printable bytes are the integer that they spell", () => {
  const verdict = (where: string) => new Matcher({ where: [where] }).verdictOn({ ...ORDER, key: Buffer.from("1111") });
  assert.deepEqual(["key == 1111", "key == 825307442"].map(verdict), [true, false]);
  assert.match(JSON.stringify(verdict("key != 825307441")), /is this integer, or else text/);
});

test("bytes, dates and whole keys with a schema are compared as what they are, or the filter cannot tell", () => {
  const record = { partition: 0, offset: 0, timestamp: 0, key: Buffer.from("k"), value: Buffer.from("v"), headers: [] };
  const decoded = {
    key: '{"shop":"a","id":"9007199254740993"}',
    value: `{"payload":"0x${Buffer.from("a refund").toString("hex")}","day":20454,"box.id":1}`,
    logicalValues: () => ({ day: "2026-01-01" }),
  };
  const answer = (filter: RecordFilter | string) => {
    const verdict = new Matcher(typeof filter === "string" ? { where: [filter] } : filter, () => decoded).verdictOn(
      record,
    );
    return typeof verdict === "boolean" ? verdict : verdict.reason;
  };
  for (const pair of [
    [{ contains: "REFUND" }, { contains: "refunds" }],
    ['value.includes("refund")', 'value.includes("order")'],
    ['json.payload == "0x6120726566756E64"', 'json.payload == "0x61"'],
    ['json.payload.includes("0x7265")', 'json.payload.includes("0x2656")'],
    ['json.payload.endsWith("0x6E64")', 'json.payload.startsWith("0x6e")'],
    ['json.day.startsWith("2026")', 'json.day.startsWith("2025")'],
    [{ key: '{ "id": 9007199254740993, "shop": "a" }' }, { key: '{"id":9007199254740992,"shop":"a"}' }],
  ])
    assert.deepEqual(pair.map(answer), [true, false], JSON.stringify(pair));
  for (const [condition, reason] of Object.entries({
    '!json.payload.includes("refund")': /has bytes/,
    "json.payload.length == 8": /belongs to bytes/,
    'key != "a"': /is an object. .*`key.shop`/,
    "json.box.id != 1": /Write `json\["box.id"\]`/,
  }))
    assert.match(String(answer(condition)), reason);
});

test("text is found in UTF-16, Latin-1 and either form of accents, and may hide in gzip", () => {
  const verdictOn = (value: Uint8Array, contains = "café") =>
    new Matcher({ contains }).verdictOn({ partition: 0, offset: 0, timestamp: 0, key: null, value, headers: [] });
  const text = "a Café";
  for (const value of [
    Buffer.from(`\ufeff${text}`, "utf16le"),
    Buffer.from(text, "latin1"),
    Buffer.from(text.normalize("NFD")),
  ])
    assert.deepEqual([verdictOn(value), verdictOn(value, "thé")], [true, false]);
  assert.deepEqual(verdictOn(gzipSync(text.repeat(9))), { reason: "The application has compressed it with gzip." });
});

test("a path that depends on how a union or a Struct is shown selects no record wrongly", () => {
  const record = { partition: 0, offset: 0, timestamp: 0, key: null, value: Buffer.from("v"), headers: [] };
  const answer = (condition: string, value: object) => {
    const verdict = new Matcher({ where: [condition] }, () => ({ value: JSON.stringify(value) })).verdictOn(record);
    return typeof verdict === "boolean" ? verdict : verdict.reason;
  };
  assert.match(String(answer("json.n.long > 100", { n: 5e9 })), /may be long\. Write `json.n`/);
  for (const n of [5e9, { long: 500 }]) assert.equal(answer("json.n.long > 100 || json.n > 100", { n }), true);
  assert.match(String(answer("json.event.Paid == null", { event: { total: 1 } })), /may be Paid/);
  assert.equal(answer("json.event.Paid == null", { event: { Sent: { total: 1 } } }), true);
  const meta = { fields: { src: { string_value: "web" } } };
  assert.match(String(answer("json.meta.src == null", { meta })), /Write `json.meta.fields.src`/);
});

test("a year or a compact date in quotation marks is not compared with the count that stores a date", () => {
  const decoded = { value: '{"day":20484,"text":"Sat, 31 Jan 2026"}', logicalValues: () => ({ day: "2026-01-31" }) };
  const answers = ['day >= "2027"', 'day >= "2026"', 'day < "20250101"', 'text >= "2026-02"', "day >= 2027"].map(
    (each) => {
      const verdict = new Matcher({ where: [`json.${each}`] }, () => decoded).verdictOn(ORDER);
      return typeof verdict === "boolean" ? verdict : "cannot tell";
    },
  );
  assert.deepEqual(answers, [false, true, "cannot tell", "cannot tell", true]);
});

test("letters in another encoding or Unicode form are neither equal nor unequal", () => {
  for (const [value, reason] of [
    [Buffer.from('{"city":"Köln"}', "latin1"), /not UTF-8/],
    [Buffer.from('{"city":"Köln"}'.normalize("NFD")), /another Unicode form/],
  ] as const) {
    for (const condition of ['json.city == "Köln"', 'json.city != "Köln"', 'json.city.startsWith("Kö")']) {
      const matcher = new Matcher({ where: [condition] });
      assert.equal(matcher.matches({ ...ORDER, value }), false);
      assert.match(matcher.notes().join(), reason, condition);
    }
    assert.equal(new Matcher({ contains: "Köln" }).matches({ ...ORDER, value }), true);
    assert.equal(new Matcher({ where: ['json.city != "Bonn"'] }).matches({ ...ORDER, value }), true);
  }
});

test("the length of a map is not taken for a missing field", () => {
  const matcher = new Matcher({ where: ["json.m.length != 0"] }, () => ({ value: '{"m":{}}' }));
  assert.equal(matcher.matches(ORDER), false);
  assert.match(matcher.notes().join(), /is a map or a record/);
});

test("an empty map lacks a key that looks like the name of a union's branch", () => {
  assert.equal(new Matcher({ where: ['json.m["a.b"] != 0'] }, () => ({ value: '{"m":{}}' })).matches(ORDER), true);
});
