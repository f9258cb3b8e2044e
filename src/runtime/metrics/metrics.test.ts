import assert from "node:assert/strict";
import { test } from "node:test";
import { SharedRuns } from "./shared-runs.ts";
import { runInSlices } from "./slices.ts";

test("a sliced task runs its steps in order and yields to the event loop between slices", async () => {
  const done: string[] = [];
  function* steps(): Iterable<void> {
    setImmediate(() => done.push("another's turn"));
    for (let step = 1; step <= 2; step++) {
      const begin = performance.now();
      while (performance.now() - begin < 10);
      done.push(`step ${step}`);
      yield;
    }
  }
  await runInSlices(steps());
  assert.deepEqual(done, ["step 1", "another's turn", "step 2"]);
});

test("callers that arrive during a run share the result of the next run", async () => {
  const ends: ((value: number) => void)[] = [];
  const runs = new SharedRuns(() => new Promise<number>((resolve) => ends.push(resolve)));
  const first = runs.run();
  const waiting = [runs.run(), runs.run(), runs.run()];
  assert.equal(ends.length, 1);
  ends[0](1);
  assert.equal(await first, 1);
  await new Promise((resolve) => setImmediate(resolve));
  assert.equal(ends.length, 2);
  ends[1](2);
  assert.deepEqual(await Promise.all(waiting), [2, 2, 2]);
  const later = runs.run();
  assert.equal(ends.length, 3);
  ends[2](3);
  assert.equal(await later, 3);
});

test("a failed run does not prevent the next run", async () => {
  let runs = 0;
  const shared = new SharedRuns(() => (runs++ === 0 ? Promise.reject(new Error("no")) : Promise.resolve(runs)));
  const first = shared.run();
  const next = shared.run();
  await assert.rejects(first, /no/);
  assert.equal(await next, 2);
});
