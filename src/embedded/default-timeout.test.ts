import assert from "node:assert/strict";
import { test } from "node:test";
import { defaultTimeoutMs } from "./default-timeout.js";

const vitest = (current: object) => ({ __vitest_worker__: { config: { testTimeout: 5000 }, current } });

test("the default timeout is below the limit of the running test", () => {
  const states = [vitest({ type: "test" }), vitest({ type: "test", timeout: 10_000 })];
  assert.deepEqual(states.map(defaultTimeoutMs), [4000, 8000]);
});

test("the default timeout is 15 s if the running code has no known limit, or a longer one", () => {
  const tests = [
    { timeout: 60_000 },
    { timeout: 0 },
    { concurrent: true },
    { result: { hooks: { beforeEach: "run" } } },
  ];
  const states = [{}, vitest({ type: "suite" }), ...tests.map((each) => vitest({ type: "test", ...each }))];
  for (const state of states) assert.equal(defaultTimeoutMs(state), 15_000);
});
