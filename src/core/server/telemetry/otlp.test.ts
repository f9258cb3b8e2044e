import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom } from "../../base/random.ts";
import { ProtocolError } from "../../protocol/protocol-error.ts";
import { encodeMetrics, type TestMetric } from "./otlp.test.support.ts";
import { dataPoints, TooManyFieldsError } from "./otlp.ts";

const VALUES = ["", "orders", "größe 😀", "x".repeat(300), true, false, 0, -1, 2 ** 40, 0.5];
const RESOURCE = { group_id: "billing" };

function randomMetrics(random: SeededRandom): TestMetric[] {
  return Array.from(
    { length: random.pick([1, 2, 5]) },
    (_, at): TestMetric => ({
      name: `metric.${at}`,
      value: random.pick([0, -2.5, 1e300, 0n, -7n, 2n ** 50n]),
      attributes: random.chance(0.3) ? {} : { a: random.pick(VALUES), b: random.pick(VALUES) },
      ...random.pick([{}, { sum: "delta" }, { sum: "cumulative" }] as const),
    }),
  );
}

test("metrics that a Protobuf library has encoded are read unchanged", () => {
  const random = new SeededRandom(1);
  for (let round = 0; round < 100; round++) {
    const metrics = randomMetrics(random);
    const expected = metrics.map(({ name, value, sum, attributes = {} }) => ({
      ...{ name, value: Number(value), isMonotonic: sum !== undefined, isDelta: sum === "delta" },
      resource: Object.entries(RESOURCE),
      attributes: Object.entries(attributes).map(([key, each]) => [key, String(each)]),
    }));
    assert.deepEqual([...dataPoints(encodeMetrics(metrics, RESOURCE))], expected);
  }
});

test("damaged metrics are read or rejected with a ProtocolError", () => {
  const random = new SeededRandom(2);
  let rejected = 0;
  for (let round = 0; round < 500; round++) {
    const bytes = encodeMetrics(randomMetrics(random), RESOURCE);
    const positions = [...bytes.keys()];
    bytes[random.pick(positions)] = random.pick([0, 1, 0x0b, 0x7f, 0x80, 0xff]);
    try {
      Array.from(dataPoints(random.chance(0.2) ? bytes.slice(0, random.pick(positions)) : bytes));
    } catch (error) {
      assert.ok(error instanceof ProtocolError, `round ${round}: ${error}`);
      rejected++;
    }
  }
  assert.ok(rejected > 100, `${rejected} were rejected`);
});

test("a megabyte of empty fields is rejected", () => {
  const bytes = new Uint8Array(2 ** 20).map((_, at) => (at % 2 === 0 ? 0x12 : 0));
  assert.throws(() => [...dataPoints(bytes)], TooManyFieldsError);
});
