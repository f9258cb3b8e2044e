import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom } from "../../core/base/random.ts";
import { type Codec, createCodec } from "../codec.ts";
import { AvroComparison } from "./avro-compatibility.ts";
import { parseAvro } from "./avro-parser.ts";

const SEEDS = Number(process.env.HOLDFAST_SCHEMA_SEEDS ?? 100);
const UUID = "123e4567-e89b-12d3-a456-426614174000";

const record = (name: string, ...fields: object[]) => ({ type: "record", name, fields });
const codecOf = (type: unknown, more = {}) =>
  createCodec("AVRO", JSON.stringify(record("R", { name: "f", type, ...more })));
const logical = (type: string, logicalType: string, more = {}) => ({ type, logicalType, ...more });
const fixed = (logicalType: string, size: number) => logical("fixed", logicalType, { name: "F", size });
const send = (codec: Codec, f: unknown) => codec.encode(JSON.stringify({ f }));
const stored = (codec: Codec, f: unknown): unknown => JSON.parse(JSON.stringify(codec.decode(send(codec, f)).value)).f;

test("logical types take their written form, and what is shown of them", () => {
  for (const [type, written, shown] of [
    [logical("int", "date"), "1969-12-31", -1],
    [logical("int", "time-millis"), "00:01:02.5", 62_500],
    [logical("long", "time-micros"), "23:59", 86_340_000_000],
    [logical("long", "timestamp-millis"), "2026-01-31T13:00:00.25+01:00", Date.UTC(2026, 0, 31, 12, 0, 0, 250)],
    [logical("long", "timestamp-micros"), "1969-12-31 23:59:59.999999Z", -1],
    [logical("long", "timestamp-nanos"), "2026-01-01T00:00:00.000000001-0030", "1767227400000000001"],
    [["null", logical("long", "local-timestamp-millis")], "1970-01-02T00:00:00", 86_400_000],
    [logical("string", "uuid"), UUID, UUID],
    [fixed("uuid", 16), UUID, `0x${UUID.replaceAll("-", "")}`],
    [fixed("duration", 12), "P1Y2M3DT0.004S", "0x0e0000000300000004000000"],
    [logical("bytes", "big-decimal"), "-1.5", "0x02f102"],
  ]) {
    assert.equal(stored(codecOf(type), written), shown);
    assert.equal(stored(codecOf(type), shown), shown);
  }
});

test("a value that its logical type does not allow is rejected with the field and the value", () => {
  for (const [type, value, expected] of [
    [logical("int", "date"), "2026-02-30", "a date"],
    [logical("int", "time-millis"), 86_400_000, "a time"],
    [logical("long", "time-micros"), -1, "a time"],
    [logical("long", "timestamp-millis"), "2026-01-31T12:00:00", "a time with a time zone"],
    [logical("long", "timestamp-millis"), "2026-01-31T12:00:00.0001Z", "a time with a time zone"],
    [logical("long", "timestamp-nanos"), "2263-01-01T00:00:00Z", "a time with a time zone"],
    [logical("long", "local-timestamp-micros"), "2026-01-31T12:00:00Z", "a time without a time zone"],
    [["null", logical("string", "uuid")], "17", "null or a UUID"],
    [logical("bytes", "big-decimal"), "0x05", "a number"],
  ])
    assert.throws(() => send(codecOf(type), value), new RegExp(`f is ${JSON.stringify(value)}; expected ${expected}`));
});

test("bytes that violate a logical type are shown, but not valid, unless they are the field's default", () => {
  for (const [type, logicalType, value] of [
    ["string", "uuid", "17"],
    ["int", "time-millis", -1],
    ["bytes", "decimal", "0x7f"],
  ] as const) {
    const [codec, bytes] = [codecOf(logical(type, logicalType, { precision: 2 })), send(codecOf(type), value)];
    codec.decode(bytes);
    assert.throws(() => codec.validate(bytes), /f is .*; expected a/);
  }
  const withDefault = codecOf(logical("string", "uuid"), { default: "" });
  for (const value of [undefined, ""]) withDefault.validate(send(withDefault, value));
});

test("an omitted nullable field is null, and a default comes first", () => {
  assert.equal(stored(codecOf(["string", "null"]), undefined), null);
  assert.equal(stored(codecOf(["string", "null"], { default: "a" }), undefined), "a");
});

test("a branch that takes a value as it is wins over one that converts or completes it", () => {
  const time = logical("long", "timestamp-millis");
  const text = "2026-01-31T12:00:00Z";
  assert.equal(stored(codecOf([time, "string"]), text), text);
  const branches = [record("A", { name: "at", type: time }), record("B", { name: "at", type: "string" })];
  assert.deepEqual(stored(codecOf(branches), { at: text }), { B: { at: text } });
});

test("after a backward compatible change, the values of the old record stay valid", () => {
  const enumOf = (...symbols: string[]) => ({ type: "enum", name: "E", symbols });
  const types: [type: unknown, values: unknown[]][] = [
    ["int", [-7]],
    ["long", [2 ** 40]],
    ["double", [0.5]],
    ["boolean", [true]],
    [
      ["null", "int"],
      [null, 1],
    ],
    [
      ["boolean", "long", "null"],
      [false, 2 ** 40, null],
    ],
    [{ type: "array", items: "int" }, [[1]]],
    [{ type: "array", items: ["null", "long"] }, [[null, 2 ** 40]]],
    [enumOf("A"), ["A"]],
    [enumOf("A", "B"), ["A", "B"]],
  ];
  let compatible = 0;
  for (let seed = 1; seed <= 5 * SEEDS; seed++) {
    const random = new SeededRandom(seed);
    const [[oldType, values], [newType, [fallback]]] = [random.pick(types), random.pick(types)];
    const field = {
      name: random.pick(["f", "f", "g"]),
      type: newType,
      ...(random.chance(0.5) && { default: fallback }),
    };
    const [old, changed] = [{ name: "f", type: oldType }, field].map((each) => JSON.stringify(record("R", each)));
    if (new AvroComparison().compare(parseAvro(changed, []).root, parseAvro(old, []).root).length > 0) continue;
    compatible++;
    // A reader skips the fields that it does not know.
    for (const f of values) send(createCodec("AVRO", changed), field.name === "f" ? f : undefined);
  }
  assert.ok(compatible > SEEDS);
});
