import assert from "node:assert/strict";
import { test } from "node:test";
import { FAULTS_VARIABLE } from "./fault-state.ts";
import { takeFaultPermit } from "./node-faults.ts";

test("a permit for faults needs a long token, and is not passed on to child processes", () => {
  const environmentWith = (length: number) => ({ [FAULTS_VARIABLE]: JSON.stringify({ token: "t".repeat(length) }) });
  assert.throws(() => takeFaultPermit(environmentWith(31)), /at least 32 characters/);
  const environment = environmentWith(32);
  assert.equal(takeFaultPermit(environment)?.token.length, 32);
  assert.deepEqual(environment, {});
});
