import assert from "node:assert/strict";
import { test } from "node:test";
import { requireTimeLimit, runWithin, shareTimeLimit, tryWithoutTimeLimit, withTimeLimit } from "./time-limit.ts";

const unexpected = (): never => assert.fail("It must not be called.");

test("work that requires a time limit ends at the outermost trial, and continues within a limit", () => {
  const events: string[] = [];
  const work = (): void => {
    events.push("began");
    assert.ok(tryWithoutTimeLimit(requireTimeLimit));
    events.push("ended");
  };
  assert.equal(tryWithoutTimeLimit(work), false);
  assert.equal(runWithin(60_000, work), true);
  assert.deepEqual(events, ["began", "began", "ended"]);
  assert.equal(
    tryWithoutTimeLimit(() => withTimeLimit(0, unexpected, unexpected)),
    false,
  );
  requireTimeLimit();
});

test("steps that share a time limit run in order, until one of them throws", () => {
  const results: number[] = [];
  const step = (at: number): void => {
    if (at === 300) throw new RangeError("step 300");
    results[at] = at % 7 === 3 ? withTimeLimit(0, () => at, unexpected) : at;
  };
  assert.throws(() => shareTimeLimit(400, step), /step 300/);
  assert.deepEqual(results, [...Array(300).keys()]);
});
