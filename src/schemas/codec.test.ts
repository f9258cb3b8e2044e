import assert from "node:assert/strict";
import { test } from "node:test";
import { BinaryWriter } from "@bufbuild/protobuf/wire";
import { SeededRandom } from "../core/base/random.ts";
import { type Codec, createCodec } from "./codec.ts";
import { DecodingError } from "./shown-value.ts";

const SEEDS = Number(process.env.HOLDFAST_SCHEMA_SEEDS ?? 100);
/** Values that look like those of other types. */
const TEXTS = [
  "",
  "007",
  "A",
  "0x01",
  "NaN",
  "1.50",
  "9007199254740993",
  "\ufeffé😀",
  "string",
  "map",
  "null",
  "__proto__",
];
const FLOATS = [0, -0, 1, 0.1, 1e20, 2 ** 53, 1e-40, Number.NaN, Number.NEGATIVE_INFINITY];
const INTS = [0, 1, -1, 7, 2 ** 31 - 1, -(2 ** 31)];
const LONGS = [0n, 7n, -1n, 9007199254740993n, -(2n ** 63n)];

/** A random type, and a function that writes random values of it without the codec's help. */
type Generated = [schema: unknown, write: (to: BinaryWriter) => unknown];

function avroType(
  random: SeededRandom,
  depth: number,
  kind = random.pick([...avroKinds(depth), "union", "union"]),
): Generated {
  const name = `T${random.below(1e9)}`;
  const sized = (to: BinaryWriter, bytes: Uint8Array) => to.sint32(bytes.length).raw(bytes);
  if (kind === "union") {
    const branches = random
      .shuffle(avroKinds(depth))
      .slice(0, 6)
      .map((each) => avroType(random, depth, each));
    return [branches.map(([schema]) => schema), (to, at = random.below(6)) => branches[at][1](to.sint32(at))];
  }
  if (kind === "record") {
    const fields = ["string", "b"]
      .slice(0, random.below(3))
      .map((field) => ({ field, type: avroType(random, depth - 1) }));
    const schema = { type: kind, name, fields: fields.map(({ field, type }) => ({ name: field, type: type[0] })) };
    return [schema, (to) => fields.map(({ type }) => type[1](to))];
  }
  if (kind === "array" || kind === "map") {
    const [element, writeElement] = avroType(random, depth - 1);
    const write = (to: BinaryWriter) => {
      const keys = random.shuffle([...TEXTS]).slice(0, random.below(3));
      if (keys.length > 0) to.sint32(keys.length);
      for (const key of keys) writeElement(kind === "map" ? sized(to, Buffer.from(key)) : to);
      to.sint32(0);
    };
    return [{ type: kind, items: element, values: element }, write];
  }
  const decimal = random.chance(0.5) ? { logicalType: "decimal", precision: 30, scale: random.pick([0, 2, 18]) } : {};
  const simple: Record<string, Generated> = {
    null: [kind, () => undefined],
    boolean: [kind, (to) => to.bool(random.chance(0.5))],
    int: [kind, (to) => to.sint32(random.pick(INTS))],
    long: [{ type: kind, logicalType: "timestamp-micros" }, (to) => to.sint64(random.pick(LONGS))],
    float: [kind, (to) => to.float(random.pick(FLOATS))],
    double: [kind, (to) => to.double(random.pick(FLOATS))],
    string: [kind, (to) => sized(to, Buffer.from(random.pick(TEXTS)))],
    bytes: [{ type: kind, ...decimal }, (to) => sized(to, Buffer.alloc(random.pick([1, 11]), random.pick([1, 200])))],
    fixed: [{ type: kind, name, size: 1, ...decimal }, (to) => to.raw(Buffer.of(random.below(256)))],
    enum: [{ type: kind, name, symbols: ["A", "NaN"] }, (to) => to.sint32(random.below(2))],
  };
  return simple[kind];
}

function avroKinds(depth: number): string[] {
  return `null boolean int long float double string bytes fixed enum${depth > 0 ? " record record record array map" : ""}`.split(
    " ",
  );
}

function protoField(random: SeededRandom, number: number, depth: number): Generated {
  const time = (to: BinaryWriter) =>
    to
      .fork()
      .tag(1, 0)
      .int64(random.pick(LONGS.slice(1)))
      .tag(2, 0)
      .int32(random.pick(INTS.slice(1)))
      .join();
  const [body, writeBody] = protoFields(random, depth - 1);
  const [type, wireType, write] = random.pick<[string, number, Generated[1]]>([
    ["int32", 0, (to) => to.int32(random.pick(INTS))],
    ["sint64", 0, (to) => to.sint64(random.pick(LONGS))],
    ["fixed64", 1, (to) => to.sfixed64(random.pick(LONGS))],
    ["sfixed32", 5, (to) => to.sfixed32(random.pick(INTS))],
    ["float", 5, (to) => to.float(random.pick(FLOATS))],
    ["double", 1, (to) => to.double(random.pick(FLOATS))],
    ["bool", 0, (to) => to.bool(random.chance(0.5))],
    [random.pick(["string", "bytes"]), 2, (to) => to.string(random.pick(TEXTS))],
    ["google.type.Month", 0, (to) => to.int32(random.pick(INTS))],
    [`google.protobuf.${random.pick(["Timestamp", "Duration"])}`, 2, time],
    [
      "google.protobuf.Any",
      2,
      (to) =>
        time(
          to
            .fork()
            .tag(1, 2)
            .string(random.pick(["x/google.protobuf.Duration", "x/y"]))
            .tag(2, 2),
        ).join(),
    ],
    ["google.protobuf.Int64Value", 2, (to) => to.bytes(random.pick([Buffer.of(), Buffer.of(8, 5)]))],
    [
      "google.protobuf.Struct",
      2,
      (to) => to.fork().tag(1, 2).fork().tag(1, 2).string("fields").tag(2, 2).bytes(Buffer.of(8, 0)).join().join(),
    ],
    ["google.protobuf.Struct", 2, (to) => to.bytes(Buffer.of())],
    [`M${number}`, 2, (to) => [writeBody(to.fork()), to.join()]],
  ]);
  const single = (to: BinaryWriter) => write(to.tag(number, wireType));
  const entry = (to: BinaryWriter) => to.tag(number, 2).fork().tag(1, 0).bool(random.chance(0.5));
  const field = `f_${number} = ${number}`;
  const [declaration, writeField] = random.pick<Generated>([
    [`optional ${type} ${field};`, single],
    [`oneof o${number} { ${type} ${field}; }`, single],
    [`repeated ${type} ${field} [packed = false];`, (to) => [single(to), single(to)]],
    [
      `repeated ${type} ${field};`,
      wireType === 2 ? single : (to) => [write(to.tag(number, 2).fork()), write(to), to.join()],
    ],
    [`map<bool, ${type}> ${field};`, (to) => [write(entry(to).tag(2, wireType)), to.join()]],
    [`${type} ${field};`, () => undefined],
  ]);
  return [`message M${number} { ${body} } ${declaration}`, writeField];
}

function protoFields(random: SeededRandom, depth: number): Generated {
  const fields = (depth > 0 ? [1, 2, 300] : []).map((number) => protoField(random, number, depth));
  return [fields.map(([text]) => text).join(" "), (to) => fields.map(([, write]) => random.chance(0.8) && write(to))];
}

const GENERATORS: Record<string, (random: SeededRandom) => Generated> = {
  AVRO(random) {
    const [schema, write] = avroType(random, 2, "union");
    return [JSON.stringify(schema), write];
  },
  PROTOBUF(random) {
    const [fields, write] = protoFields(random, 2);
    return [`syntax = "proto3"; message M { ${fields} }`, (to) => write(to.sint32(0))];
  },
};

const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString("hex");
const show = (codec: Codec, bytes: Uint8Array): string => JSON.stringify(codec.decode(bytes).value);

for (const [type, generate] of Object.entries(GENERATORS)) {
  test(`${type}: sending what is shown gives the same bytes, and damaged bytes cause only a DecodingError`, () => {
    for (let seed = 1; seed <= SEEDS; seed++) {
      const random = new SeededRandom(seed);
      const [schema, write] = generate(random);
      const codec = createCodec(type, String(schema));
      for (let values = 0; values < 8; values++) {
        const writer = new BinaryWriter();
        write(writer);
        const bytes = writer.finish();
        const shown = show(codec, bytes);
        assert.equal(hex(codec.encode(shown)), hex(bytes), `seed ${seed}: ${shown} with ${schema}`);
        try {
          codec.decode(bytes.with(random.below(bytes.length), random.below(256)));
        } catch (error) {
          assert.ok(error instanceof DecodingError, `seed ${seed}: ${error}`);
        }
      }
    }
  });
}

const record = (name: string, ...fields: object[]) => ({ type: "record", name, fields });
const avro = (type: unknown, more = {}) =>
  createCodec("AVRO", JSON.stringify(record("R", { name: "f", type, ...more })));
const proto = (field: string) =>
  createCodec("PROTOBUF", `syntax = "proto3"; message M { ${field}; } message Group { string id = 1; }`);

test("typed values keep their digits and get the branch that suits them", () => {
  const cases: [Codec, string, string][] = [
    [avro(["long", "string"]), '{"f":"007"}', '{"f":"007"}'],
    [avro(["float", "double"]), '{"f":0.123456789012}', '{"f":0.123456789012}'],
    [avro([record("Opened"), record("Closed")]), '{"f":{}}', '{"f":{"Opened":{}}}'],
    [
      avro({ type: "bytes", logicalType: "decimal", precision: 38, scale: 18 }),
      '{"f":1.123456789012345678}',
      '{"f":"1.123456789012345678"}',
    ],
    [avro(["int", "bytes"], { default: "ÿ" }), "{}", '{"f":"0xff"}'],
    [proto('Group f = 1 [json_name = "g"]'), '{"g":{"id":"a"}}', '{"f":{"id":"a"}}'],
    [proto("google.protobuf.Value f = 1"), '{"f":{}}', '{"f":{"struct_value":{}}}'],
    [proto("google.protobuf.Value f = 1"), '{"f":{"struct_value":{"fields":{}}}}', '{"f":{"struct_value":{}}}'],
    [proto("google.protobuf.Struct f = 1"), '{"f":{}}', '{"f":{}}'],
    [proto("google.protobuf.Struct f = 1"), '{"f":{"fields":{}}}', '{"f":{"fields":{"fields":{"struct_value":{}}}}}'],
    [proto("google.protobuf.BytesValue f = 1"), '{"f":"AP8="}', '{"f":"0x00ff"}'],
    [proto("google.protobuf.BytesValue f = 1"), '{"f":"0x00"}', '{"f":"0x00"}'],
    [proto("map<string, google.protobuf.Value> f = 1"), '{"f":{"a":null}}', '{"f":{"a":{"null_value":"NULL_VALUE"}}}'],
    [proto("google.protobuf.Struct f = 1"), '{"f":{"a":true}}', '{"f":{"fields":{"a":{"bool_value":true}}}}'],
    [
      proto("google.protobuf.Any f = 1"),
      '{"f":{"type_url":"t/Group","value":"0x0a0161"}}',
      '{"f":{"@type":"t/Group","id":"a"}}',
    ],
    [
      proto("google.protobuf.Timestamp f = 1"),
      '{"f":"2026-01-31T13:00:00.5+01:00"}',
      '{"f":"2026-01-31T12:00:00.500000000Z"}',
    ],
  ];
  for (const [codec, typed, shown] of cases) {
    assert.equal(show(codec, codec.encode(typed)), shown);
    assert.equal(hex(codec.encode(shown)), hex(codec.encode(typed)), shown);
  }
});

test("a Protobuf message without a required field is shown, but neither valid nor sent", () => {
  const codec = createCodec("PROTOBUF", "message M { required int32 id = 1; optional int32 count = 2; }");
  const bytes = Uint8Array.of(0, 16, 7);
  assert.equal(show(codec, bytes), '{"count":7}');
  assert.throws(() => codec.validate(bytes), /the required field id is missing/);
  assert.throws(() => codec.encode('{"count":7}'), /id is missing/);
});

test("a value that would be stored as another is rejected", () => {
  assert.throws(() => avro("float").encode('{"f":1e39}'), /f is 1e39/);
  assert.throws(() => avro("string").encode('{"f":"\\ud800"}'), /expected a string/);
  for (const typed of ['{"f":"0x00f"}', '{"f":"a!"}'])
    assert.throws(() => proto("google.protobuf.BytesValue f = 1").encode(typed), /expected bytes like 0x00ff/);
  assert.throws(
    () => proto("google.protobuf.Timestamp f = 1").encode('{"f":"2026-02-30T00:00:00Z"}'),
    /expected a time/,
  );
});

test("JSON Schema: a reference is resolved against the schema's $id", () => {
  const schema = '{"$id":"https://example.com/order.json","items":{"$ref":"common.json#/$defs/name"}}';
  const codec = createCodec("JSON", schema, [{ name: "common.json", text: '{"$defs":{"name":{"type":"string"}}}' }]);
  assert.equal(show(codec, codec.encode('["a"]')), '["a"]');
  assert.throws(() => codec.encode("[1]"), /\[0\] is 1/);
});

test("JSON Schema: patterns may have the escapes and brackets that Java and Python accept", () => {
  for (const [pattern, matching, other] of [
    ["^\\d{3}\\-\\d{4}$", "555-1234", "555 1234"],
    ["^[\\w-.]+\\@[.-\\w]+$", "a-b.c@d-e", "a,b@c"],
    ["^a\\_b\\:[\\:a-c\\-]{1,}$", "a_b::b-", "a_b:d"],
    ["^{.*}]$", "{a}]", "a"],
    ["^\\p{L}+\\\\-[^\\]\\\\w-]$", "Zoë\\-a", "Zoë\\-w"],
  ]) {
    const value = createCodec("JSON", JSON.stringify({ pattern }), []);
    const names = { patternProperties: { [pattern]: true }, additionalProperties: false };
    const object = createCodec("JSON", JSON.stringify(names), []);
    for (const [codec, wrap] of [
      [value, (text: string) => text],
      [object, (text: string) => ({ [text]: 1 })],
    ] as const) {
      codec.encode(JSON.stringify(wrap(matching)));
      assert.throws(() => codec.encode(JSON.stringify(wrap(other))), / is /, pattern);
    }
  }
  const constant = JSON.stringify({ pattern: "\\-" });
  const codec = createCodec("JSON", `{"const":${constant}}`, []);
  assert.equal(show(codec, codec.encode(constant)), constant);
});
