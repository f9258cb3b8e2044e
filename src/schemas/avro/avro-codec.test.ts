import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom } from "../../core/base/random.ts";
import { createCodec } from "../codec.ts";
import { DecodingError } from "../shown-value.ts";
import { EncodingError } from "../typed-value.ts";
import { damaged, randomAvro } from "./avro-random.test.support.ts";

const SEEDS = Number(process.env.HOLDFAST_SCHEMA_SEEDS ?? 100);

function problemOf(action: () => unknown): string | null {
  try {
    action();
    return null;
  } catch (error) {
    assert.ok(error instanceof DecodingError || error instanceof EncodingError, String(error));
    return error.message;
  }
}

test("a random value keeps what is shown of it, and validation rejects all damage that decoding rejects", () => {
  for (let seed = 1; seed <= SEEDS; seed++) {
    const random = new SeededRandom(seed);
    const { schema, value } = randomAvro(random, 0);
    const codec = createCodec("AVRO", JSON.stringify(schema));
    const show = (bytes: Uint8Array): string => JSON.stringify(codec.decode(bytes).value);
    for (let round = 0; round < 3; round++) {
      const bytes = codec.encode(value());
      codec.validate(bytes);
      assert.equal(show(codec.encode(show(bytes))), show(bytes), `seed ${seed}`);
      const bad = damaged(random, bytes);
      const [shown, checked] = [problemOf(() => codec.decode(bad)), problemOf(() => codec.validate(bad))];
      if (!checked?.includes("; expected")) assert.equal(checked, shown, `seed ${seed}`);
    }
  }
});

test("an error names the path to its value through arrays, maps and unions", () => {
  const item = { type: "record", name: "Item", fields: [{ name: "__proto__", type: "int" }] };
  const fields = [{ name: "a", type: { type: "map", values: { type: "array", items: ["null", item] } } }];
  const codec = createCodec("AVRO", JSON.stringify({ type: "record", name: "R", fields }));
  assert.equal(
    problemOf(() => codec.encode('{"a":{"k":[null,{"__proto__":"x"}]}}')),
    'a.k[1].__proto__ is "x"; expected a 32-bit integer.',
  );
});

test("a filter finds no logical value in an invalid value whose branch name looks like a key", () => {
  const uuid = { type: "string", logicalType: "uuid" };
  const fixed = { type: "fixed", name: "F", size: 16, logicalType: "uuid" };
  for (const values of [fixed, { type: "int", logicalType: "date" }, { type: "array", items: "int" }]) {
    const codec = createCodec("AVRO", JSON.stringify([uuid, { type: "map", values }]));
    assert.equal(JSON.stringify(codec.logicalValues?.(Buffer.from("\0\x02x"))), '{"string":null}');
  }
});
