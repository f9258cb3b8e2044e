import assert from "node:assert/strict";
import { createServer, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { after, before, test } from "node:test";
import { toMessages } from "../../console/server/records/records.ts";
import { createCodec } from "../../schemas/codec.ts";
import { splitSchemaId } from "../../schemas/schema-id.ts";
import { toShownDecimal } from "../../schemas/shown-value.ts";
import { recordPorts } from "../client/record-ports.ts";
import { SchemaRegistry } from "./schema-registry.ts";

const ORDER = JSON.stringify({
  type: "record",
  name: "Order",
  namespace: "com.acme",
  fields: [
    { name: "id", type: "long" },
    { name: "note", type: ["null", "string"] },
    { name: "lines", type: { type: "array", items: "com.acme.Line" } },
    { name: "total", type: { type: "bytes", logicalType: "decimal", precision: 9, scale: 2 } },
    { name: "next", type: ["null", "Order"] },
  ],
});
const LINE = JSON.stringify({
  type: "record",
  name: "com.acme.Line",
  fields: [
    { name: "sku", type: "string" },
    { name: "price", type: "float" },
    { name: "state", type: { type: "enum", name: "State", symbols: ["NEW", "SENT"] } },
  ],
});
/**
 * An Avro order: id 2^53 + 1, no note, one block with one line, total −12.34, and no next order.
 */
const ORDER_BYTES = [
  ...[0x82, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x20, 0x00],
  ...[0x02, 0x04, 0x61, 0x62, 0xcd, 0xcc, 0xcc, 0x3d, 0x02, 0x00],
  ...[0x04, 0xfb, 0x2e, 0x00],
];
const ORDER_VALUE = {
  id: "9007199254740993",
  note: null,
  lines: [{ sku: "ab", price: 0.1, state: "SENT" }],
  total: "-12.34",
  next: null,
};

const PROTO = `syntax = "proto3"; package acme; // as people write it
import "common/money.proto"; option java_package = "com.acme";
message Other { reserved 2, 4 to 6; }
message Order {
  message Line { string sku = 1 [deprecated = true]; sint32 count = 2; }
  enum State { option allow_alias = true; NEW = 0; SENT = 1; ALSO_SENT = 1; }
  int64 id = 1; repeated Line lines = 2; map<string, acme.common.Money> by = 3; State state = 4;
  repeated int32 packed = 5; oneof how { string text = 6; bytes raw = 7; } optional bool sure = 8;
  google.protobuf.Timestamp at = 9;
}`;
const MONEY = `syntax = "proto3"; package acme.common; message Money { double amount = 1; }`;
const PROTO_BYTES = [
  ...[0x08, 0xfb, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0x01],
  ...[0x12, 0x05, 0x0a, 0x01, 0x61, 0x10, 0x0d],
  ...[0x1a, 0x0e, 0x0a, 0x01, 0x6b, 0x12, 0x09, 0x09, 0, 0, 0, 0, 0, 0, 0xf8, 0x3f],
  ...[0x20, 0x01, 0x2a, 0x03, 0x01, 0xac, 0x02, 0x3a, 0x02, 0xff, 0x00],
  ...[0x4a, 0x06, 0x08, 0x80, 0xe2, 0xcf, 0xaa, 0x06, 0xf8, 0x01, 0x2a],
];
const PROTO_VALUE = {
  id: -5,
  lines: [{ sku: "a", count: -7 }],
  by: { k: { amount: 1.5 } },
  state: "SENT",
  packed: [1, 300],
  raw: "0xff00",
  at: "2023-11-14T22:13:20.000000000Z",
  31: 42,
};

const SUBJECT = "orders-value";

const PAYMENT = `syntax = "proto3"; package acme; import "google/type/money.proto"; import "confluent/type/decimal.proto";
import "google/type/dayofweek.proto"; import "google/type/datetime.proto";
message Payment { google.type.Money sum = 1; confluent.type.Decimal tax = 2; google.type.DayOfWeek day = 3;
  google.type.DateTime at = 4; }`;
/** A Protobuf payment of 12.50 EUR with tax −12.34, on a Monday, in a time zone. */
const PAYMENT_BYTES = [
  ...[0x0a, 0x0d, 0x0a, 0x03, 0x45, 0x55, 0x52, 0x10, 0x0c, 0x18, 0x80, 0xca, 0xb5, 0xee, 0x01],
  ...[0x12, 0x08, 0x0a, 0x02, 0xfb, 0x2e, 0x10, 0x09, 0x18, 0x02, 0x18, 0x01],
  ...[0x22, 0x08, 0x08, 0xe8, 0x0f, 0x4a, 0x03, 0x0a, 0x01, 0x5a],
];

const TOTAL = JSON.stringify({
  type: "object",
  properties: { total: { $ref: "amount.json" }, state: { enum: ["NEW", "SENT"] } },
  required: ["total"],
});

const ENCRYPTED = {
  id: 7,
  schema: '"string"',
  ruleSet: { encodingRules: [{ name: "seal", type: "ENCRYPT_PAYLOAD" }] },
};

let server: Server;
let url: URL;
const requests: string[] = [];
let concurrent = 0;
let concurrentMax = 0;

before(async () => {
  const answers: Record<string, object> = {
    "/schemas/ids/1": { schema: ORDER, references: [{ name: "com.acme.Line", subject: "line", version: 3 }] },
    "/subjects/line/versions/3": { schema: LINE },
    "/schemas/ids/2": {
      schemaType: "PROTOBUF",
      schema: PROTO,
      references: [{ name: "common/money.proto", subject: "money", version: 1 }],
    },
    "/subjects/money/versions/1": { schemaType: "PROTOBUF", schema: MONEY },
    "/schemas/ids/3": { schemaType: "JSON", schema: "{}" },
    [`/schemas/guids/${guidOf(1)}`]: {
      schema: ORDER,
      references: [{ name: "com.acme.Line", subject: "line", version: 3 }],
    },
    [`/schemas/guids/${guidOf(2)}`]: {
      schemaType: "PROTOBUF",
      schema: PROTO,
      references: [{ name: "common/money.proto", subject: "money", version: 1 }],
    },
    [`/schemas/guids/${guidOf(3)}`]: { schemaType: "JSON", schema: "{}" },
    // In this GUID's context, the subject "money" has a different schema than in the default
    // context.
    [`/schemas/guids/${guidOf(4)}`]: {
      schema: ORDER,
      references: [{ name: "com.acme.Line", subject: "money", version: 1 }],
    },
    [`/schemas/guids/${guidOf(4)}/ids`]: [{ context: ".shop", id: 6 }],
    [`/subjects/${encodeURIComponent(":.shop:money")}/versions/1`]: { schema: LINE },
    "/schemas/ids/7": ENCRYPTED,
    "/subjects/encrypted/versions/1": ENCRYPTED,
    "/schemas/ids/5": { schemaType: "PROTOBUF", schema: PAYMENT },
    // Schema 6 is in a context, which is part of its subject's name.
    [`/schemas/ids/6?subject=${SUBJECT}`]: {
      schema: ORDER,
      subject: `:.shop:${SUBJECT}`,
      references: [{ name: "com.acme.Line", subject: "gone", version: 1 }],
    },
    [`/subjects/${encodeURIComponent(":.shop:gone")}/versions/1?deleted=true`]: { schema: LINE },
    "/subjects/orders-value/versions/latest": {
      ...{ id: 1, schema: ORDER, references: [{ name: "com.acme.Line", subject: "line", version: 3 }] },
    },
    "/subjects/proto/versions/2": {
      ...{ id: 2, schemaType: "PROTOBUF", schema: PROTO },
      references: [{ name: "common/money.proto", subject: "money", version: 1 }],
    },
    "/subjects/payment/versions/latest": { id: 5, schemaType: "PROTOBUF", schema: PAYMENT },
    "/subjects/json/versions/1": {
      ...{ id: 3, schemaType: "JSON", schema: TOTAL },
      references: [{ name: "amount.json", subject: "amount", version: 1 }],
    },
    "/subjects/amount/versions/1": { schemaType: "JSON", schema: '{"type":"number","minimum":0}' },
    "/schemas/ids/4": { schema: '{"type":"record","name":"Bad","fields":[{"name":"x","type":"Nowhere"}]}' },
  };
  server = createServer((request, response) => {
    concurrentMax = Math.max(concurrentMax, ++concurrent);
    response.once("close", () => concurrent--);
    requests.push(`${request.url} ${request.headers.authorization ?? ""}`);
    const { url: path = "" } = request;
    const answer = answers[path] ?? answers[path.replace("?deleted=true", "")];
    response.writeHead(answer === undefined ? 404 : 200, { "Content-Type": "application/json" });
    response.end(JSON.stringify(answer ?? { error_code: 40403 }));
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  url = new URL(`http://reader:secret@127.0.0.1:${(server.address() as AddressInfo).port}`);
});
after(() => server.close());

function withSchemaId(id: number, bytes: readonly number[]): Uint8Array {
  return Uint8Array.from([0, 0, 0, id >> 8, id & 0xff, ...bytes]);
}

async function decode(registry: SchemaRegistry, bytes: Uint8Array) {
  return decodeWithHeaders(registry, bytes, []);
}

async function decodeWithHeaders(registry: SchemaRegistry, bytes: Uint8Array, headers: readonly RecordHeader[]) {
  const named = splitSchemaId("value", bytes, headers);
  assert.ok(named !== null);
  if (named.id !== null) await registry.load([{ id: named.id, subject: SUBJECT }]);
  const { value, ...about } = registry.decode(named, SUBJECT);
  return { ...about, value: JSON.parse(JSON.stringify(value)) as unknown };
}

interface RecordHeader {
  readonly key: Uint8Array;
  readonly value: Uint8Array | null;
}

function header(name: string, bytes: readonly number[] | null): RecordHeader {
  return { key: new TextEncoder().encode(name), value: bytes === null ? null : Uint8Array.from(bytes) };
}

test("Avro: a record whose schema references another schema is decoded", async () => {
  const registry = new SchemaRegistry(url);
  const expected = { id: 1, inHeader: false, type: "AVRO", name: "com.acme.Order", problem: null, value: ORDER_VALUE };
  assert.deepEqual(await decode(registry, withSchemaId(1, ORDER_BYTES)), expected);
  assert.ok(requests.every((each) => each.endsWith(" Basic cmVhZGVyOnNlY3JldA==")));
  const before = requests.length;
  await decode(registry, withSchemaId(1, ORDER_BYTES));
  assert.equal(requests.length, before, "a schema never changes, so it is requested once");
  assert.doesNotMatch(registry.shownUrl, /secret/);
});

test("Protobuf: the message that the indexes select is decoded with all its fields", async () => {
  const registry = new SchemaRegistry(url);
  const expected = { id: 2, inHeader: false, type: "PROTOBUF", name: "acme.Order", problem: null, value: PROTO_VALUE };
  assert.deepEqual(await decode(registry, withSchemaId(2, [0x02, 0x02, ...PROTO_BYTES])), expected);
  const line = await decode(registry, withSchemaId(2, [0x04, 0x02, 0x00, 0x0a, 0x01, 0x78]));
  assert.deepEqual([line.name, line.value], ["acme.Order.Line", { sku: "x", count: 0 }]);
  assert.equal((await decode(registry, withSchemaId(2, [0x00]))).name, "acme.Other");
});

test("Protobuf: Google's and Confluent's own types are built in, because no registry stores them", async () => {
  const { name, value, problem } = await decode(new SchemaRegistry(url), withSchemaId(5, [0x00, ...PAYMENT_BYTES]));
  assert.deepEqual([name, problem], ["acme.Payment", null]);
  const noTime = { month: 0, day: 0, hours: 0, minutes: 0, seconds: 0, nanos: 0 };
  assert.deepEqual(value, {
    sum: { currency_code: "EUR", units: 12, nanos: 500_000_000 },
    tax: "-12.34",
    day: "MONDAY",
    at: { year: 2024, ...noTime, time_zone: { id: "Z", version: "" } },
  });
});

test("a schema in a context is found by its subject, even if its references are deleted", async () => {
  const { value, problem } = await decode(new SchemaRegistry(url), withSchemaId(6, ORDER_BYTES));
  assert.deepEqual([problem, value], [null, ORDER_VALUE]);
});

test("decimals of any scale are shown", () => {
  const shown = (bytes: readonly number[], scale: number) => toShownDecimal(Uint8Array.from(bytes), scale);
  assert.deepEqual([shown([5], 2), shown([5], 0), shown([5], -2), shown([0], -2)], ["0.05", "5", "500", "0"]);
  assert.deepEqual([shown([0xff], 2 ** 31 - 1), shown([], 3)], ["-1e-2147483647", "0"]);
});

test("JSON Schema: a value is shown as JSON without its schema id prefix", async () => {
  const json = [...new TextEncoder().encode('{"a":1}')];
  assert.deepEqual((await decode(new SchemaRegistry(url), withSchemaId(3, json))).value, { a: 1 });
});

const VALUE_HEADER = "__value_schema_id";

/** Returns a GUID that ends with the digit `last`. */
function guidOf(last: number): string {
  return `89791762-2336-4186-9674-299b90a802e${last}`;
}

function guidBytes(last: number): number[] {
  return [1, ...Buffer.from(guidOf(last).replaceAll("-", ""), "hex")];
}

test("a value without a schema id prefix is decoded using the GUID in its header", async () => {
  const registry = new SchemaRegistry(url);
  const avro = await decodeWithHeaders(registry, Uint8Array.from(ORDER_BYTES), [header(VALUE_HEADER, guidBytes(1))]);
  const expected = { id: guidOf(1), inHeader: true, type: "AVRO", name: "com.acme.Order", problem: null };
  assert.deepEqual(avro, { ...expected, value: ORDER_VALUE });
  // In the header, the indexes of the Protobuf message follow the GUID.
  const proto = await decodeWithHeaders(registry, Uint8Array.from(PROTO_BYTES), [
    header(VALUE_HEADER, [...guidBytes(2), 0x02, 0x02]),
  ]);
  assert.deepEqual([proto.name, proto.value], ["acme.Order", PROTO_VALUE]);
  const json = new TextEncoder().encode('{"a":1}');
  assert.deepEqual((await decodeWithHeaders(registry, json, [header(VALUE_HEADER, guidBytes(3))])).value, { a: 1 });
  // The header may also contain the schema's id instead of its GUID.
  assert.deepEqual((await decodeWithHeaders(registry, json, [header(VALUE_HEADER, [0, 0, 0, 0, 3])])).value, { a: 1 });
});

test("the references of a GUID's schema are looked up in that schema's context", async () => {
  const headers = [header(VALUE_HEADER, guidBytes(4))];
  const { problem, value } = await decodeWithHeaders(new SchemaRegistry(url), Uint8Array.from(ORDER_BYTES), headers);
  assert.deepEqual([problem, value], [null, ORDER_VALUE]);
});

test("a value that begins with the byte 1 is decoded only if the registry has the GUID that follows", async () => {
  const others = Array.from({ length: 100 }, (_, index) => [1, index, ...new Uint8Array(20)]);
  const records = [[...guidBytes(1), ...ORDER_BYTES], ...others].map((bytes, offset) => {
    return { offset, timestamp: 0, exactTimestamp: null, key: null, value: Uint8Array.from(bytes), headers: [] };
  });
  const displayOptions = { ports: await recordPorts(), registry: new SchemaRegistry(url), shownBytes: 1000 };
  const before = requests.length;
  const [first, ...rest] = await toMessages(records, { topic: "orders", partition: 0 }, displayOptions);
  assert.equal(first.value?.decoded?.json, JSON.stringify(ORDER_VALUE));
  assert.ok(rest.every(({ value }) => value?.decoded === null));
  assert.ok(requests.length - before < 20, `${requests.length - before} requests`);
});

test("a schema with an encoding rule is reported as unsupported, so nothing is sent unencrypted", async () => {
  const registry = new SchemaRegistry(url);
  const reason = /its rule seal \(ENCRYPT_PAYLOAD\) transforms the data/;
  assert.match((await decode(registry, withSchemaId(7, [2, 0x61]))).problem ?? "", reason);
  await assert.rejects(registry.encode({ subject: "encrypted", version: 1 }, '"a"'), reason);
});

test("if several headers name a schema, the last one with a value applies", () => {
  const headers = [header(VALUE_HEADER, guidBytes(1)), header(VALUE_HEADER, guidBytes(3)), header(VALUE_HEADER, null)];
  assert.equal(splitSchemaId("value", new Uint8Array(2), headers)?.id, guidOf(3));
  assert.equal(splitSchemaId("key", new Uint8Array(2), headers), null);
  const key = [header("__key_schema_id", guidBytes(2))];
  assert.equal(splitSchemaId("key", new Uint8Array(2), key)?.id, guidOf(2));
  assert.equal(splitSchemaId("value", withSchemaId(7, []), key)?.id, 7);
  assert.equal(splitSchemaId("value", withSchemaId(7, []), [header(VALUE_HEADER, null)])?.id, 7);
});

test("an invalid header and an unknown schema are reported", async () => {
  const registry = new SchemaRegistry(url);
  const problem = async (bytes: Uint8Array, value: readonly number[]) =>
    (await decodeWithHeaders(registry, bytes, [header(VALUE_HEADER, value)])).problem ?? "";
  const names = /^The header __value_schema_id has no valid schema id: /;
  for (const bad of [[], [1], guidBytes(1).slice(0, -1), [2, ...guidBytes(1).slice(1)], [0, 0, 0, 0, 0], [0, 0, 1]])
    assert.match(await problem(withSchemaId(1, ORDER_BYTES), bad), names);
  assert.match(await problem(Uint8Array.of(1), guidBytes(9)), new RegExp(`has no schema ${guidOf(9)}`));
  assert.match(
    await problem(Uint8Array.of(1), guidBytes(1)),
    /does not match schema 89791762-.* \(AVRO\): it ends where/,
  );
  assert.match(await problem(Uint8Array.from(PROTO_BYTES), guidBytes(2)), /lacks the index of the message/);
});

test("data that cannot be decoded is reported with the reason", async () => {
  const registry = new SchemaRegistry(url);
  const problem = async (from: SchemaRegistry, bytes: Uint8Array) => (await decode(from, bytes)).problem ?? "";
  assert.match(await problem(registry, withSchemaId(77, [1])), /has no schema 77/);
  assert.match(await problem(registry, withSchemaId(4, [1])), /Schema 4 .* references Nowhere, which is missing/);
  assert.match(
    await problem(registry, withSchemaId(1, ORDER_BYTES.slice(0, -1))),
    /does not match schema 1 \(AVRO\): it ends where/,
  );
  assert.match(
    await problem(registry, withSchemaId(1, [...ORDER_BYTES, 1])),
    /data remains after the value \(1 byte\)/,
  );
  assert.match(await problem(registry, withSchemaId(2, [0x02, 0x0e])), /message 7 of the schema/);
  assert.match(
    await problem(registry, withSchemaId(2, [0x02, 0x02, 0x0d, 0, 0, 0, 0])),
    /field id \(int64\) .* wire type 5/,
  );
  assert.match(await problem(registry, withSchemaId(3, [0x7b])), /does not match schema 3 \(JSON\)/);
  const unreachable = new SchemaRegistry(new URL("http://127.0.0.1:9"));
  assert.match(
    await problem(unreachable, withSchemaId(1, ORDER_BYTES)),
    /at http:\/\/127\.0\.0\.1:9 is not responding/,
  );
});

test("malicious data is handled safely: too many elements, deep nesting, or a field named __proto__", () => {
  const many = createCodec("AVRO", '{"type":"array","items":"null"}');
  const count = [0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x01];
  assert.throws(() => many.decode(Uint8Array.from(count)), /elements/);
  const tree = createCodec("AVRO", '{"type":"record","name":"T","fields":[{"name":"t","type":["null","T"]}]}');
  assert.throws(() => tree.decode(new Uint8Array(1000).fill(2)), /nested more than/);
  const own = createCodec("AVRO", '{"type":"map","values":"int"}');
  const key = [...new TextEncoder().encode("__proto__")];
  const bytes = Uint8Array.from([2, key.length * 2, ...key, 2, 0]);
  assert.equal(JSON.stringify(own.decode(bytes).value), '{"__proto__":1}');
  const loop = createCodec("PROTOBUF", 'syntax = "proto3"; message M { M m = 1; }', []);
  const nested = Uint8Array.from([0, ...nest(100)]);
  assert.throws(() => loop.decode(nested), /nested more than/);
});

function nest(depth: number): number[] {
  let bytes: number[] = [];
  for (let i = 0; i < depth; i++) {
    const { length } = bytes;
    bytes = [0x0a, ...(length < 128 ? [length] : [(length & 0x7f) | 0x80, length >> 7]), ...bytes];
  }
  return bytes;
}

test("data that does not come from a schema registry serializer has no schema id", () => {
  assert.equal(splitSchemaId("value", new TextEncoder().encode("a text"), []), null);
  assert.equal(splitSchemaId("value", Uint8Array.from([0, 0, 0]), []), null);
  assert.equal(splitSchemaId("value", Uint8Array.from([0, 0, 0, 0, 0, 0, 0, 42]), []), null);
});

test("Protobuf: a map is recognized in a schema that was registered as a descriptor", () => {
  const text = `syntax = "proto3"; package acme; message Order { repeated .acme.Order.ByNameEntry by_name = 2;
    message ByNameEntry { string key = 1; int32 value = 2; } }`;
  const { value } = createCodec("PROTOBUF", text, []).decode(
    Uint8Array.from([0, 0x12, 0x05, 0x0a, 0x01, 0x61, 0x10, 0x07]),
  );
  assert.equal(JSON.stringify(value), '{"by_name":{"a":7}}');
});

test("Protobuf: a nested message declared after a map is found by both Java's and Python's index", () => {
  const text = 'syntax = "proto3"; message Order { message A {} map<string, int32> by = 1; message B {} }';
  const nameAt = (index: number) => createCodec("PROTOBUF", text, []).decode(Uint8Array.of(4, 0, index * 2)).name;
  assert.deepEqual([0, 1, 2].map(nameAt), ["Order.A", "Order.B", "Order.B"]);
  assert.throws(() => nameAt(3), /message 0.3 of the schema/);
});

test("Protobuf: a schema can be a base64 descriptor instead of a .proto file", () => {
  // The FileDescriptorProto of this file:
  // syntax = "proto3"; package acme; message Order { int32 id = 1; }
  const id = [0x0a, 2, 0x69, 0x64, 0x18, 1, 0x20, 1, 0x28, 5];
  const order = [0x0a, 5, ...Buffer.from("Order"), 0x12, id.length, ...id];
  const file = [0x12, 4, ...Buffer.from("acme"), 0x22, order.length, ...order, 0x62, 6, ...Buffer.from("proto3")];
  const { name, value } = createCodec("PROTOBUF", Buffer.from(file).toString("base64"), []).decode(
    Uint8Array.of(0, 8, 5),
  );
  assert.deepEqual([name, JSON.stringify(value)], ["acme.Order", '{"id":5}']);
});

test("Protobuf: a schema that consists of a public import decodes messages of the imported file", () => {
  const schema = createCodec("PROTOBUF", 'syntax = "proto3"; import public "money.proto";', [
    { name: "money.proto", text: MONEY },
  ]);
  assert.equal(schema.decode(Uint8Array.of(0)).name, "acme.common.Money");
});

test("requests for unknown schemas are throttled", async () => {
  const registry = new SchemaRegistry(url);
  const keys = Array.from({ length: 60 }, (_, index) => ({ id: 1000 + index, subject: SUBJECT }));
  const before = requests.length;
  await registry.load(keys);
  // Each schema is requested once with its subject and once without.
  assert.equal(requests.length - before, 120);
  assert.ok(concurrentMax <= 8, `${concurrentMax} requests at the same time`);
  await registry.load(keys);
  assert.equal(requests.length - before, 120);
});

test("a registry address with a query and a percent sign in its password is parsed correctly", () => {
  const registry = new SchemaRegistry(new URL("http://a:50%zz@127.0.0.1:9/base/?x=1#y"));
  assert.equal(registry.shownUrl, "http://127.0.0.1:9/base");
});

test("Avro: a value can be entered as it is shown, even if the schema references another one", async () => {
  const registry = new SchemaRegistry(url);
  const choice = { subject: SUBJECT, version: "latest" } as const;
  assert.deepEqual(await registry.encode(choice, JSON.stringify(ORDER_VALUE)), withSchemaId(1, ORDER_BYTES));
  // Long numbers need no quotes, and a union's value may name its type, as in Avro's own JSON.
  const typed = JSON.stringify(ORDER_VALUE)
    .replace('"9007199254740993"', "9007199254740993")
    .replace('"-12.34"', "-12.34");
  assert.deepEqual(await registry.encode(choice, typed), withSchemaId(1, ORDER_BYTES));
  const chosen = { ...ORDER_VALUE, note: { string: "hi" }, next: { "com.acme.Order": ORDER_VALUE } };
  const { value } = await decode(registry, await registry.encode(choice, JSON.stringify(chosen)));
  assert.deepEqual(value, { ...ORDER_VALUE, note: "hi", next: ORDER_VALUE });
});

test("Protobuf: a value of any message type can be entered as it is shown", async () => {
  const registry = new SchemaRegistry(url);
  const { 31: _, ...known } = PROTO_VALUE;
  const order = { subject: "proto", version: 2, message: "acme.Order" } as const;
  const bytes = await registry.encode(order, JSON.stringify(known));
  assert.deepEqual([...bytes.subarray(0, 7)], [0, 0, 0, 0, 2, 2, 2]);
  assert.deepEqual((await decode(registry, bytes)).value, known);
  const line = await registry.encode({ ...order, message: "acme.Order.Line" }, '{"sku":"x"}');
  assert.deepEqual(line, withSchemaId(2, [0x04, 0x02, 0x00, 0x0a, 0x01, 0x78]));
  assert.deepEqual(await registry.encode({ ...order, message: null }, "{}"), withSchemaId(2, [0x00]));
  const payment = {
    sum: { currency_code: "EUR", units: 12, nanos: 500_000_000 },
    tax: "-12.34",
    day: "MONDAY",
    at: null,
  };
  const paid = await registry.encode({ subject: "payment", version: "latest" }, JSON.stringify(payment));
  assert.deepEqual((await decode(registry, paid)).value, payment);
});

test("JSON Schema: a valid value is sent with its text unchanged", async () => {
  const registry = new SchemaRegistry(url);
  const text = '{ "total": 1.10, "id": 9007199254740993 }';
  const bytes = await registry.encode({ subject: "json", version: 1 }, text);
  assert.deepEqual(bytes, withSchemaId(3, [...new TextEncoder().encode(text)]));
});

test("a schema validation error names the field, the invalid value and the allowed values", async () => {
  const registry = new SchemaRegistry(url);
  const avro = { subject: SUBJECT, version: "latest" } as const;
  const proto = { subject: "proto", version: 2, message: "acme.Order" } as const;
  const json = { subject: "json", version: 1 } as const;
  const line = { sku: "a", price: 1, state: "LOST" };
  const cases = [
    [avro, { ...ORDER_VALUE, lines: [line] }, 'lines[0].state is "LOST"; expected one of NEW, SENT.'],
    [avro, { ...ORDER_VALUE, id: "x" }, 'id is "x"; expected a 64-bit integer.'],
    [avro, { ...ORDER_VALUE, note: 5 }, "note is 5; expected null or a string."],
    [
      avro,
      { ...ORDER_VALUE, total: 1.234 },
      "total is 1.234; expected a number with at most 9 digits, 2 of them after the decimal point.",
    ],
    [avro, { ...ORDER_VALUE, next: { note: "" } }, "next.id is missing; expected a 64-bit integer."],
    [avro, { ...ORDER_VALUE, more: 1 }, "Unknown field: more; the fields are id, note, lines, total, next."],
    [
      proto,
      { lines: [{ count: 2 ** 31 }] },
      "lines[0].count is 2147483648; expected a whole number from -2147483648 to 2147483647.",
    ],
    [proto, { state: "LOST" }, 'state is "LOST"; expected one of NEW, SENT, ALSO_SENT.'],
    [proto, { at: "now" }, 'at is "now"; expected a time like 2026-01-31T12:00:00Z.'],
    [proto, { raw: "ff" }, 'raw is "ff"; expected bytes like 0x00ff, or base64.'],
    [proto, { text: "a", raw: "0x00" }, "text and raw are both set; expected only one of them."],
    [json, { total: "x" }, 'total is "x". Instance type "string" is invalid. Expected "number".'],
    [json, { total: -1 }, "total is -1. -1 is less than 0."],
    [json, {}, 'The value is {}. Instance does not have required property "total".'],
  ] as const;
  for (const [choice, value, message] of cases)
    await assert.rejects(registry.encode(choice, JSON.stringify(value)), { message });
  await assert.rejects(registry.encode(avro, "{"), /Invalid JSON/);
  await assert.rejects(registry.encode({ subject: "gone", version: 1 }, "{}"), /gone/);
});
