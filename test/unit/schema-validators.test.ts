import assert from "node:assert/strict";
import { test } from "node:test";
import { Validator } from "@cfworker/json-schema";
import { SeededRandom } from "../../src/core/base/random.ts";
import { createCodec } from "../../src/schemas/codec.ts";
import { DecodingError } from "../../src/schemas/shown-value.ts";
import { EncodingError } from "../../src/schemas/typed-value.ts";
import { randomSchema, randomValue } from "../support/json-schema-generator.ts";

const SEEDS = Number(process.env.HOLDFAST_SCHEMA_SEEDS ?? 100);

/** Returns the message of the error that `check` throws; "" if there is none. */
function problemOf(check: () => unknown): string {
  try {
    check();
    return "";
  } catch (error) {
    if (!(error instanceof DecodingError || error instanceof EncodingError)) throw error;
    return error.message;
  }
}

test("JSON Schema: random values are valid exactly if another validator says so", () => {
  const verdicts = new Set<boolean>();
  for (let seed = 1; seed <= SEEDS; seed++) {
    const random = new SeededRandom(seed);
    const text = JSON.stringify(randomSchema(random));
    // In this draft, `format` is checked, and so are the keywords next to a `$ref`.
    const codec = createCodec("JSON", `{"$schema":"https://json-schema.org/draft/2019-09/schema",${text.slice(1)}`);
    const other = new Validator(JSON.parse(text), { defaultDraft: "2020-12" });
    for (let count = 0; count < 10; count++) {
      const value = randomValue(random);
      const problem = problemOf(() => codec.encode(JSON.stringify(value)));
      assert.equal(problem === "", other.is(value), `seed ${seed}: ${JSON.stringify(value)} with ${text}: ${problem}`);
      verdicts.add(problem === "");
    }
  }
  assert.equal(verdicts.size, 2);
});

const ORDER = `
  message Order {
    optional string __proto__ = 1;
    optional Order parent = 2;
    oneof payer { Order gift = 3; sint64 account = 4; }
    repeated fixed32 codes = 5 [packed = true];
    map<string, Order> parts = 6;
    optional group Note = 7 { repeated string lines = 1; }
    repeated double prices = 70000;
  }`;

function randomOrder(random: SeededRandom, depth: number): object {
  const text = (): string => random.pick(["", "a", "é😀", "ü".repeat(100)]);
  const inner = (): unknown => (depth === 0 ? null : randomOrder(random, depth - 1));
  const fields: [string, () => unknown][] = [
    ["__proto__", text],
    ["parent", inner],
    random.chance(0.5) ? ["gift", inner] : ["account", () => random.pick(["-9223372036854775808", 7])],
    ["codes", () => [1, 2 ** 32 - 1]],
    ["parts", () => ({ [text()]: inner() })],
    ["note", () => ({ lines: [text()] })],
    ["prices", () => [0.1]],
  ];
  return Object.fromEntries(fields.filter(() => random.chance(0.5)).map(([name, value]) => [name, value()]));
}

test("Protobuf: validating merged and damaged messages finds the same problem as decoding them", () => {
  const codec = createCodec("PROTOBUF", ORDER);
  const verdicts = new Set<boolean>();
  for (let seed = 1; seed <= 5 * SEEDS; seed++) {
    const random = new SeededRandom(seed);
    const [first, second] = [2, 1].map((depth) => codec.encode(JSON.stringify(randomOrder(random, depth))));
    const bytes = Buffer.concat([first, second.subarray(1)]);
    codec.validate(bytes);
    bytes[random.below(bytes.length)] ^= 1 << random.below(8);
    const [checked, decoded] = [codec.validate, codec.decode].map((read) => problemOf(() => read(bytes)));
    assert.equal(checked, decoded, `seed ${seed}: ${bytes.toString("hex")}`);
    verdicts.add(checked === "");
  }
  assert.equal(verdicts.size, 2);
});

test("Protobuf: the parts of a message are merged, and a map's omitted value needs its required fields", () => {
  const codec = createCodec(
    "PROTOBUF",
    "message M { optional P p = 1; map<int32, P> all = 2; } message P { required int32 x = 1; required int32 y = 2; }",
  );
  const parts = Uint8Array.of(0, 10, 2, 8, 1, 10, 2, 16, 2);
  codec.validate(parts);
  assert.equal(JSON.stringify(codec.decode(parts).value), '{"all":{},"p":{"x":1,"y":2}}');
  assert.throws(() => codec.validate(parts.subarray(0, 5)), /the required field y is missing/);
  assert.throws(() => codec.validate(Uint8Array.of(0, 18, 2, 8, 1)), /the required field x is missing/);
});
