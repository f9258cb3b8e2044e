import assert from "node:assert/strict";
import { test } from "node:test";
import { watchTestRunner } from "./test-time.ts";

// test/package/typescript.test.ts runs the real Vitest and Jest 30. These states are the ones that it does not reach.

const HOUR_MS = 3_600_000;
const hoursLeft = (globals: object): number => Math.round(watchTestRunner(globals)() / HOUR_MS);

function vitest(fields: object, result: object = {}): object {
  const running = { state: "run", startTime: Date.now() - HOUR_MS, repeatCount: 0, ...result };
  return { __vitest_worker__: { current: { type: "test", timeout: 5 * HOUR_MS, result: running, ...fields } } };
}

function jest29(fields: object): object {
  const running = { startedAt: Date.now() - HOUR_MS, ...fields };
  return { [Symbol("JEST_STATE_SYMBOL")]: { testTimeout: 5 * HOUR_MS, currentlyRunningTest: running } };
}

test("the time that a test has used counts, but not that of its hooks or earlier attempts", () => {
  const states = [vitest({}), vitest({}, { retryCount: 1 }), vitest({}, { hooks: { beforeEach: "pass" } })];
  assert.deepEqual(states.map(hoursLeft), [4, 5, 5]);
});

test("in Jest 29, the limits of a test's hooks are added to its own", () => {
  const own = { type: "beforeEach", fn: (config: { resetModules: boolean }) => config.resetModules };
  const parent = { parent: { hooks: [own, { type: "beforeEach", timeout: 2 * HOUR_MS }, { type: "beforeAll" }] } };
  assert.deepEqual([jest29({}), jest29({ timeout: 3 * HOUR_MS }), jest29({ parent })].map(hoursLeft), [4, 2, 6]);
});

test("there is no limit if it may belong to other code, or is unknown", () => {
  const tests = [{ timeout: 0 }, { timeout: undefined }, { concurrent: true }, { type: "suite" }];
  const results = [{ hooks: { beforeEach: "run" } }, { state: "pass" }, { repeatCount: undefined }];
  const states = [...tests.map((each) => vitest(each)), ...results.map((each) => vitest({}, each))];
  for (const state of [{}, jest29({ concurrent: true }), ...states]) assert.equal(hoursLeft(state), Infinity);
});
