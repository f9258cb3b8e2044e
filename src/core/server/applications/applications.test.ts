import assert from "node:assert/strict";
import { test } from "node:test";
import { type ClientFailure, FailureSeries, MAX_INCIDENTS } from "./failure-series.ts";

const HOUR_MS = 3_600_000;
const DENIAL: ClientFailure = {
  ...{ cause: "denied", user: "User:shop", host: "10.0.0.9", clientId: "checkout" },
  ...{ resourceType: 2, resource: "orders", subject: "Write", detail: "" },
};

class Bench {
  ms = 0;
  readonly failures = new FailureSeries(this, HOUR_MS);

  monotonicMs(): number {
    return this.ms;
  }

  repeat(times: number, everyMs: number, step: (round: number) => void): void {
    for (let round = 1; round <= times; round++) {
      this.ms += everyMs;
      step(round);
    }
  }
}

test("failures are an incident only if they last, which ends when they stop", () => {
  for (const [times, everyMs, expected] of [
    [1, 0, 0],
    [1000, 3, 0],
    [20, 600_000, 0],
    [11, 1000, 1],
    [5, 60_000, 1],
  ]) {
    const bench = new Bench();
    bench.repeat(times, everyMs, () => bench.failures.add(DENIAL));
    assert.equal(bench.failures.incidents().length, expected, `${times} times, every ${everyMs} ms`);
    bench.ms += 20_000 + 2 * everyMs;
    bench.failures.add(DENIAL);
    assert.deepEqual(bench.failures.incidents(), []);
  }
});

test("a client is over its quota only if it waits for much of the time", () => {
  for (const [waitMs, expected] of [
    [100, 0],
    [600, 1],
  ]) {
    const bench = new Bench();
    bench.repeat(200, 1000, () => bench.failures.add({ ...DENIAL, cause: "throttled" }, waitMs));
    assert.equal(bench.failures.incidents().length, expected);
  }
});

test("a flood of different failures displaces no incident, and incidents are limited in number and size", () => {
  const bench = new Bench();
  const flood = (names: number): void =>
    bench.repeat(names, 0, (n) => bench.failures.add({ ...DENIAL, resource: `${n}`.padEnd(300, "x") }));
  bench.repeat(11, 1000, () => bench.failures.add(DENIAL));
  flood(1000);
  assert.deepEqual(bench.failures.incidents(), [{ ...DENIAL, count: 11, lastedMs: 10_000 }]);
  bench.repeat(6, 3000, () => flood(200));
  assert.deepEqual(
    bench.failures.incidents().map(({ resource }) => resource.length),
    new Array(MAX_INCIDENTS).fill(250),
  );
});
