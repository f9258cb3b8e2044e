import assert from "node:assert/strict";
import { test } from "node:test";
import { type Clock, type DiskCompletion, DiskError, type DiskFile } from "../../ports/index.ts";
import { MAX_OVERLAP, OverlapLimit } from "./overlap-limit.ts";
import { RunningCommits } from "./running-commits.ts";

/** Returns commits whose writes end at once, and whose syncs end when the test says so. */
function prepare() {
  const events: string[] = [];
  const syncs: { descriptor: number; end: DiskCompletion["onDiskDone"] }[] = [];
  const descriptors = Array.from(
    { length: MAX_OVERLAP },
    (_, descriptor): Partial<DiskFile> => ({
      write: (_position, _chunks, done) => done.onDiskDone(null),
      sync: (done) => syncs.push({ descriptor, end: done.onDiskDone }),
    }),
  ) as DiskFile[];
  const commits: RunningCommits = new RunningCommits({ monotonicMs: () => 0 } as Clock, {
    onCommitProgress() {},
    onCommitFailed() {
      events.push("failed");
      commits.stop();
    },
  });
  const begin = (...names: string[]): void => {
    for (const name of names)
      commits.begin(descriptors, 0, new Uint8Array(), [{ onCommitted: () => events.push(name) }]);
  };
  return { events, syncs, begin };
}

test("commits end in order, and no two running syncs share a descriptor", () => {
  const { events, syncs, begin } = prepare();
  begin("a", "b", "c", "d");
  syncs[2].end(null);
  syncs[0].end(null);
  assert.deepEqual(events, ["a"]);
  begin("e");
  assert.equal(new Set(syncs.slice(1).map(({ descriptor }) => descriptor)).size, 4);
  syncs[1].end(null);
  assert.deepEqual(events, ["a", "b", "c"]);
});

test("no commit ends after an earlier one has failed", () => {
  const { events, syncs, begin } = prepare();
  begin("a", "b", "c");
  syncs[1].end(null);
  syncs[0].end(new DiskError("EIO", "a.journal", "the sync failed"));
  syncs[2].end(null);
  assert.deepEqual(events, ["failed"]);
});

/** Returns the share of 10,000 syncs that ran with `expected` as their limit. */
function shareAt(limit: OverlapLimit, expected: number, durationAt: (overlap: number) => number): number {
  let count = 0;
  for (let i = 0; i < 10_000; i++) {
    if (limit.value === expected) count++;
    limit.onSynced(durationAt(limit.value));
  }
  return count / 10_000;
}

test("the overlap follows what the disk serves side by side, also when that changes", () => {
  const limit = new OverlapLimit();
  for (const [lanes, ms] of [
    [4, 2],
    [1, 2],
    [2, 2],
    [4, 10],
    [1, 1],
    [4, 1],
  ]) {
    const share = shareAt(limit, lanes, (overlap) => ms * Math.max(1, overlap / lanes));
    assert.ok(share > 0.7, `${lanes} syncs of ${ms} ms at once: ${share}`);
  }
});
