import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { SeededRandom } from "../../src/core/base/random.ts";
import { FORMATS, formatOf } from "../../src/registry/formats.ts";
import { referencedTexts } from "../../src/registry/references.ts";
import { RegistryState } from "../../src/registry/state.ts";
import { RE2 } from "../../src/runtime/codecs/re2.ts";
import { SchemaError } from "../../src/schemas/limits.ts";
import { repositoryRoot } from "../support/repository.ts";

const SEEDS = Number(process.env.HOLDFAST_SCHEMA_SEEDS ?? 100);
const FOLDER = join(repositoryRoot(), "test", "conformance", "registry-responses");
const TOKEN = /"[^"]*"|[\w.]{1,16}|\s+|./gs;

function recordedSchemas(type: string): string[] {
  return readdirSync(FOLDER)
    .filter((name) => /^(text|pairs)-/.test(name))
    .flatMap((name) => JSON.parse(readFileSync(join(FOLDER, name), "utf8")))
    .map((step) => step.body ?? { schemaType: step.schemaType, schema: step.new })
    .filter(({ schemaType = "AVRO", schema }) => schemaType === type && schema !== undefined)
    .map(({ schema }) => (typeof schema === "string" ? schema : JSON.stringify(schema)));
}

function conflictsOf(type: string, reader: unknown, writer: unknown): string[] {
  const format = formatOf(type);
  const [read, written] = [reader, writer].map((each) =>
    format.parse(typeof each === "string" ? each : JSON.stringify(each), [], true),
  );
  return Array.from(format.conflicts(read, written, RE2, false), ({ path, reason }) => `${path.join(".")}: ${reason}`);
}

for (const [type, format] of FORMATS) {
  test(`${type}: a mutated schema is rejected, or its stored text is stable and compatible with itself`, () => {
    const corpus = recordedSchemas(type).map((text) => text.match(TOKEN) as string[]);
    const words = [...new Set(corpus.flat()), '"__proto__"', "constructor", "1e999", "2147483647", "-1"];
    const print = (text: string, isNormalized: boolean): string =>
      format.print(format.parse(text, [], true), isNormalized);
    for (let seed = 1; seed <= 5 * SEEDS; seed++) {
      const random = new SeededRandom(seed);
      const tokens = [...random.pick(corpus)];
      const at = random.below(tokens.length);
      if (random.chance(0.7)) tokens[at] = random.pick(words);
      else tokens.splice(at, random.below(4), ...random.pick(corpus).slice(at, at + random.below(12)));
      const text = tokens.join("");
      let stored: string;
      try {
        stored = print(text, false);
        format.parse(stored, [], true);
      } catch (error) {
        assert.ok(error instanceof SchemaError, `${text}: ${error}`);
        continue;
      }
      const normalized = print(stored, true);
      assert.deepEqual([print(stored, false), print(normalized, true)], [stored, normalized], text);
      assert.deepEqual(conflictsOf(type, stored, stored), [], text);
      if (format.alternative) format.parse(format.alternative.print(format.parse(stored, [], true)), [], false);
    }
  });
}

test("a conflict names the offending field", () => {
  const record = (name: string, field: string, type: unknown) => ({
    type: "record",
    name,
    fields: [{ name: field, type }],
  });
  const order = (type: string) => record("Order", "line", ["null", record("Line", "count", type)]);
  assert.deepEqual(conflictsOf("AVRO", order("int"), order("long")), ["line.count: long cannot be read as int"]);
  const object = (maxLength: number) => ({
    properties: { line: { type: ["null", "object"], properties: { sku: { maxLength } } } },
  });
  assert.deepEqual(conflictsOf("JSON", object(3), object(9)), [
    "line.sku: maxLength is 3 for the reader, but 9 for the writer",
  ]);
});

test("a map is compatible with the list of entries that a descriptor has instead", () => {
  const map = 'syntax = "proto3"; message M { map<string, M> by_id = 1; }';
  const { alternative, parse } = formatOf("PROTOBUF");
  const descriptor = alternative?.print(parse(map, [], true));
  assert.deepEqual([...conflictsOf("PROTOBUF", map, descriptor), ...conflictsOf("PROTOBUF", descriptor, map)], []);
});

test("a schema beyond a limit is rejected with the reason", () => {
  const times = <T>(length: number, item: (at: number) => T): T[] => Array.from({ length }, (_, at) => item(at));
  const chain = times(500, (at) => ({
    type: "record",
    name: `R${at}`,
    fields: [{ name: "f", type: `R${(at + 1) % 500}` }],
  }));
  const pattern = { patternProperties: { "((a{999}){999}){999}": {} } };
  const record = (name: string, field: object) => ({ type: "record", name, fields: [{ name: "f", ...field }] });
  const withDefault = (type: string, f: string) =>
    record("R", { type: times(50, (at) => record(`B${at}`, { type })), default: { f } });
  const cases: [string, RegExp, unknown, unknown?][] = [
    ["AVRO", /nested more than 200 levels/, "[".repeat(100_000)],
    ["PROTOBUF", /nested more than 200 levels/, "message M {".repeat(100_000)],
    ["PROTOBUF", /longer than 1000 characters/, `package ${"a.".repeat(1000)}a;`],
    ["JSON", /more than 50000 values/, { enum: times(50_000, () => 1) }],
    ["PROTOBUF", /more than 50000 values/, ";".repeat(50_000)],
    ["PROTOBUF", /more than 50000 values/, btoa("\x22\0".repeat(20_000))],
    [
      "PROTOBUF",
      /more than 500000 steps/,
      `message M { extensions ${times(999, String)} [a = "${"x".repeat(999)}"]; }`,
    ],
    ["AVRO", /nested more than 400 levels/, chain],
    [
      "JSON",
      /more than 500000 steps/,
      { anyOf: times(400, (at) => ({ const: at })) },
      { anyOf: times(400, () => ({ type: "null" })) },
    ],
    ["JSON", /more than 500000 steps/, pattern, { properties: { a: {} } }],
    ["AVRO", /more than 500000 steps/, withDefault("double", `${"1".repeat(100_000)}x`)],
    ["JSON", /URLs are not fetched/, { $ref: "https://schemas.invalid/a.json" }],
  ];
  for (const [type, reason, reader, writer = reader] of cases)
    assert.throws(() => conflictsOf(type, reader, writer), reason);
  const long = { subject: "s", schemaType: "AVRO", schema: " ".repeat(1_000_001) };
  assert.throws(() => referencedTexts(new RegistryState(), long), { code: 42209, message: /the limit is 1000000/ });
});
