import assert from "node:assert/strict";
import { test } from "node:test";
import { jsonMeaningChanges } from "./json/json-meanings.ts";
import { parseJsonSchema } from "./json/json-shapes.ts";
import { changedMeanings } from "./warnings.ts";

/** The old and the new form, and the end of the error at the level BACKWARD; null if the change is allowed. */
type Case<T> = readonly [old: T, current: T, problem: RegExp | null];

function problems(type: string, old: string, current: string, level = "BACKWARD"): string {
  const [previous, next] = [old, current].map((text) => ({ type, text, references: [] }));
  return changedMeanings(next, previous, level).join("\n");
}

function checkAll<T>(type: string, toText: (form: T) => string, cases: readonly Case<T>[]): void {
  for (const [old, current, problem] of cases) {
    const [before, after] = [old, current].map(toText);
    assert.match(problems(type, before, after), problem ?? /^$/, `${before} to ${after}`);
    for (const text of [before, after]) assert.equal(problems(type, text, text, "FULL"), "", text);
  }
}

const avro = (type: unknown): string => JSON.stringify({ type: "record", name: "R", fields: [{ name: "f", type }] });
const decimal = (precision: number, scale: number) => ({ type: "bytes", logicalType: "decimal", precision, scale });
const long = (logicalType: string) => ({ type: "long", logicalType });
const proto3 = (body: string): string => `syntax = "proto3"; message M { ${body} }`;

test("Avro: another scale, unit, zone or type of Kafka Connect is reported with an example", () => {
  const debezium = (name: string) => ({ type: "long", "connect.name": `io.debezium.time.${name}` });
  const fixed = (name: string, scale: number) => ({ ...decimal(9, scale), type: "fixed", size: 8, name });
  const list = (type: unknown) => ({ type: "array", items: ["null", type] });
  checkAll<unknown>("AVRO", avro, [
    [
      decimal(9, 2),
      ["null", decimal(9, 4)],
      /at f: decimal\(9, 2\) is read as decimal\(9, 4\), so 12.50 becomes 0.1250/,
    ],
    [decimal(12, 2), decimal(9, 2), /a number with 10 digits is rounded or fails/],
    [decimal(9, 2), "bytes", /12.50 becomes the stored value 1250/],
    ["string", decimal(9, 2), /a plain value is read as decimal/],
    [decimal(9, 2), { type: "bytes", logicalType: "big-decimal" }, /is read as big-decimal/],
    [
      list(long("timestamp-millis")),
      list(long("timestamp-micros")),
      /2026-01-31T09:30:00Z becomes 1970-01-21T11:37:31.8Z/,
    ],
    [long("timestamp-nanos"), long("timestamp-millis"), /becomes a date after the year 9999/],
    [long("timestamp-millis"), long("local-timestamp-millis"), /becomes 2026-01-31T09:30:00 in local time/],
    [{ type: "int", logicalType: "time-millis" }, long("time-micros"), /09:30:00 becomes 00:00:34.2\./],
    [{ type: "int", logicalType: "date" }, long("timestamp-millis"), /2026-01-31 becomes 1970-01-01T00:00:20.484Z/],
    [long("timestamp-millis"), "double", /becomes the stored value 1769851800000/],
    [long("epoch-seconds"), long("timestamp-millis"), /epoch-seconds is read as timestamp-millis/],
    [debezium("Timestamp"), debezium("MicroTimestamp"), /timestamp-millis is read as timestamp-micros/],
    ["int", { type: "int", "connect.type": "int8" }, /257 becomes 1/],
    [decimal(9, 2), ["null", decimal(12, 2)], null],
    ["long", long("timestamp-millis"), null],
    ["int", "long", null],
    [{ type: "string", logicalType: "uuid" }, "string", null],
    [debezium("Timestamp"), long("timestamp-millis"), null],
    [[fixed("a.Sum", 2), fixed("b.Sum", 4)], [fixed("b.Sum", 4), fixed("a.Sum", 2)], null],
  ]);
});

test("Protobuf: a lost sign, lost bits, a lost list and a moved or reused number are reported with an example", () => {
  const one = (type: string): string => `${type} a = 1;`;
  const state = (values: string): string => `E e = 1; enum E { NONE = 0; ${values} }`;
  const two = "enum E { X = 0; } enum F { Y = 0; }";
  checkAll("PROTOBUF", proto3, [
    [one("int32"), one("uint32"), /at M.a: int32 is read as uint32, so -1 becomes 4294967295/],
    [one("uint32"), one("int32"), /3000000000 becomes -1294967296/],
    [one("uint64"), one("uint32"), /5000000000 becomes 705032704/],
    [one("uint64"), one("int64"), /10000000000000000000 becomes -8446744073709551616/],
    [one("sint64"), one("sint32"), /3000000000 becomes 852516352/],
    [one("sfixed64"), one("fixed64"), /-1 becomes 18446744073709551615/],
    [one("int32"), one("bool"), /2 becomes true/],
    [one("map<int64, string>"), one("map<int32, string>"), /int64 is read as int32/],
    [one("map<string, int32>"), one("map<string, uint64>"), /int32 is read as uint64/],
    [one("repeated string"), one("string"), /\[a, b\] becomes b/],
    ["int32 net = 1; int32 tax = 2;", "int32 tax = 1; int32 net = 2;", /the value of net becomes the value of tax/],
    ["int32 a = 1;", "int32 a = 2;", /a moves from number 1 to 2, so the value of a is lost/],
    ["reserved 1 to 3;", "int32 a = 2;", /a takes the reserved number 2/],
    [state("PAID = 1;"), state("NEW = 1; PAID = 2;"), /at M.e: PAID moves from number 1 to 2, so PAID becomes NEW/],
    [`${one("E")} ${two}`, `${one("F")} ${two}`, /M.E is read as M.F, so X becomes Y/],
    [one("int32"), one("int64"), null],
    [one("uint32"), one("int64"), null],
    [one("bool"), one("uint32"), null],
    [one("string"), one("repeated bytes"), null],
    ["int32 a = 1;", "int32 renamed = 1; int32 b = 2;", null],
    ["int32 a = 1;", "reserved 1; string a = 2;", null],
    ["int32 a = 1;", "int32 old_a = 1 [deprecated = true]; string a = 2;", null],
    [state("PAID = 1; SENT = 2;"), state("SETTLED = 1; NEW = 3;"), null],
    [state(""), "uint32 e = 1;", null],
    [`${one("E")} enum E { X = 0; }`, `${one("F")} enum F { Y = 0; }`, null],
  ]);
});

test("Protobuf 2: another default, and a value that a closed enum loses, are reported", () => {
  const field = (rest: string): string => `optional int32 a = 1 ${rest};`;
  const state = (values: string): string => `optional E e = 1; enum E { ${values} }`;
  checkAll("PROTOBUF", (body: string) => `message M { ${body} }`, [
    [field(""), field("[default = 5]"), /an omitted 0 becomes 5/],
    [state("A = 1; B = 2;"), state("B = 2; A = 1;"), /an omitted A becomes B/],
    [state("A = 1; B = 2;"), state("A = 1;"), /B becomes the field's default/],
    [field("[default = 16]"), field("[default = 0x10]"), null],
    [state("A = 1;"), state("RENAMED = 1; B = 2;"), null],
  ]);
});

test("JSON Schema: another format, encoding, default or type of Kafka Connect is reported with an example", () => {
  const object = (f: unknown, rest = {}) => ({ type: "object", properties: { f }, ...rest });
  const text = (format?: string) => ({ type: "string", format });
  const connect = (name: string, rest = {}) => ({
    ...{ type: "number", title: `org.apache.kafka.connect.data.${name}` },
    ...rest,
  });
  const money = (scale: string) => connect("Decimal", { "connect.parameters": { scale } });
  const nullable = (type: unknown) => ({ oneOf: [{ type: "null" }, type] });
  const event = (kind: string, scale: string) => ({ properties: { kind: { const: kind }, sum: money(scale) } });
  const defined = (f: unknown) => object({ items: { $ref: "#/definitions/f" } }, { definitions: { f } });
  const conditional = (f: unknown) => JSON.parse(`{"if":{"required":["a"]},"then":${JSON.stringify(object(f))}}`);
  const count = (value: number) => ({ type: "integer", default: value });
  checkAll<unknown>("JSON", JSON.stringify, [
    [object(money("2")), object(nullable(money("4"))), /at f: decimal with scale 2 is read as .* 12.50 becomes 0.1250/],
    [connect("Date"), connect("Timestamp"), /2026-01-31 becomes 1970-01-01/],
    [connect("Timestamp"), { type: "number" }, /is read as a plain value/],
    [{ "connect.type": "int64" }, { "connect.type": "int32" }, /4294967297 becomes 1/],
    [
      defined(text("date")),
      defined(text("date-time")),
      /at f.items: format date is read as date-time, so "2026-01-31"/,
    ],
    [{ format: "unix-time" }, { format: "utc-millisec" }, /unix-time is read as utc-millisec/],
    [{ contentEncoding: "base64" }, { contentEncoding: "base16" }, /stands for other bytes/],
    [object(count(1)), object(count(2)), /at f: the default changes, so an omitted 1 becomes 2/],
    [{ oneOf: [event("a", "2"), event("b", "2")] }, { oneOf: [event("a", "2"), event("b", "4")] }, /at sum/],
    [
      { oneOf: [event("a", "2"), event("b", "4")] },
      { oneOf: [event("b", "4"), event("c", "6"), event("a", "2")] },
      null,
    ],
    [{ anyOf: [text("date"), text("uuid")] }, { anyOf: [text("uuid"), text("date")] }, null],
    [conditional(text("date")), conditional(text("time")), /at f: format date is read as time/],
    [money("2"), nullable(money("2")), null],
    [text(), text("email"), null],
    [text("uri"), text("uri-reference"), null],
    [object(count(1), { required: ["f"] }), object(count(2), { required: ["f"] }), null],
    [object({ $ref: "#" }), object({ anyOf: [{ $ref: "#" }, { $ref: "#/properties/f" }] }), null],
  ]);
});

test("the level decides whose readers count", () => {
  const at = (level: string, type: string, old: string, current: string): boolean =>
    problems(type, old, current, level) !== "";
  const levels = ["NONE", "BACKWARD", "FORWARD", "FULL_TRANSITIVE"];
  const rejecting = (type: string, old: string, current: string): string[] =>
    levels.filter((level) => at(level, type, old, current));
  assert.deepEqual(rejecting("AVRO", avro(decimal(9, 2)), avro(decimal(9, 4))), levels.slice(1));
  assert.deepEqual(rejecting("PROTOBUF", proto3("int32 a = 1;"), proto3("int64 a = 1;")), levels.slice(2));
  assert.deepEqual(rejecting("AVRO", avro("long"), avro(long("timestamp-millis"))), []);
});

test("large JSON Schemas with many alternatives or conditions are compared to their end", () => {
  const times = <T>(length: number, item: (at: number) => T): T[] => Array.from({ length }, (_, at) => item(at));
  const schema = (properties: number, format: string): string =>
    JSON.stringify({
      properties: {
        ...Object.fromEntries(times(properties, (at) => [`p${at}`, { type: "string" }])),
        code: { anyOf: times(10 * properties, (at) => ({ const: at })) },
      },
      allOf: times(200, (at) => JSON.parse(`{"if":{"required":["p${at}"]},"then":{"required":["code"]}}`)),
      additionalProperties: { format },
    });
  assert.match(problems("JSON", schema(300, "date"), schema(301, "time")), /format date is read as time/);
  const [older, newer] = [300, 301].map((each) => parseJsonSchema(schema(each, "date"), []));
  assert.deepEqual([...jsonMeaningChanges(newer, older, true)], []);
});
