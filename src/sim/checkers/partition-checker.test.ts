import assert from "node:assert/strict";
import { test } from "node:test";
import { PartitionChecker } from "./partition-checker.ts";
import type { ShadowBatch } from "./shadow-log.ts";
import { Violation } from "./violation.ts";

const batch = (base: number, epoch: number, crc = base * 100 + epoch): ShadowBatch => ({
  bytes: 100,
  timestamp: 0,
  base,
  last: base,
  epoch,
  crc,
});

/**
 * Returns the checker for a partition with three replicas. Each replica has offsets 0 and 1, which
 * leader 1 appended in epoch 1.
 */
function replicatedPartition(): PartitionChecker {
  const checker = new PartitionChecker("t-0");
  for (const offset of [0, 1]) {
    checker.onAppend(1, batch(offset, 1), true);
    for (const follower of [2, 3]) checker.onAppend(follower, batch(offset, 1), false);
  }
  for (const shadow of checker.shadows.values()) {
    shadow.written = 2;
    shadow.flushed = 2;
  }
  return checker;
}

function assertBreaks(invariant: number, body: () => void): void {
  assert.throws(body, (error) => error instanceof Violation && error.invariant === invariant);
}

test("identical replicas break no invariant", () => {
  const checker = replicatedPartition();
  checker.onLeaderHighWatermark(1, 2, 1, [1, 2, 3], true);
  checker.onFollowerHighWatermark(2, 0, 2);
  checker.onLeader(2, 2);
  checker.onMember(3, 2, "is in the ISR");
  checker.checkExistence();
  assert.equal(checker.trueHighWatermark, 2);
});

test("an elected leader that lacks a committed record breaks invariant 1", () => {
  const checker = replicatedPartition();
  checker.onLeaderHighWatermark(1, 2, 1, [1, 2, 3], false);
  checker.shadow(3).truncate(1);
  assertBreaks(1, () => checker.onLeader(3, 2));
});

test("an elected leader with a different record in place of a committed record breaks invariant 1", () => {
  const checker = replicatedPartition();
  checker.shadow(3).truncate(1);
  checker.onAppend(3, batch(1, 2), true);
  checker.onLeaderHighWatermark(1, 2, 1, [1, 2], false);
  assertBreaks(1, () => checker.onLeader(3, 2));
});

test("an ISR member that is behind the true high watermark breaks invariant 2", () => {
  const checker = replicatedPartition();
  checker.onLeaderHighWatermark(1, 2, 1, [1, 2, 3], false);
  checker.shadow(2).truncate(1);
  assertBreaks(2, () => checker.onMember(2, 2, "is in the ISR"));
});

test("ISR members that disagree below the high watermark break invariant 3", () => {
  const checker = replicatedPartition();
  checker.shadow(3).truncate(1);
  checker.onAppend(3, batch(1, 2), true);
  checker.shadow(3).written = 2;
  assertBreaks(3, () => checker.onLeaderHighWatermark(1, 2, 1, [1, 2, 3], false));
});

test("a committed record that is missing from all replicas breaks invariant 4", () => {
  const checker = replicatedPartition();
  checker.onLeaderHighWatermark(1, 2, 1, [1, 2, 3], false);
  for (const shadow of checker.shadows.values()) shadow.truncate(1);
  assertBreaks(4, () => checker.checkExistence());
});

test("different bytes or predecessors for the same offset and epoch break invariant 5", () => {
  const bytes = replicatedPartition();
  bytes.shadow(2).truncate(1);
  assertBreaks(5, () => bytes.onAppend(2, batch(1, 1, 999), false));
  const past = replicatedPartition();
  past.onAppend(1, batch(2, 3), true);
  past.shadow(2).truncate(1);
  past.onAppend(2, batch(1, 2), true);
  assertBreaks(5, () => past.onAppend(2, batch(2, 3), false));
});

test("two leaders that append in the same epoch break invariant 6", () => {
  const checker = replicatedPartition();
  checker.shadow(2).truncate(2);
  assertBreaks(6, () => checker.onAppend(2, batch(2, 1), true));
});

test("decreasing epochs break invariant 7 and offset gaps break invariant 12", () => {
  assertBreaks(7, () => replicatedPartition().onAppend(1, batch(2, 0), true));
  assertBreaks(12, () => replicatedPartition().onAppend(1, batch(3, 1), true));
});

test("a high watermark beyond what a counted replica has appended, written or fsynced breaks invariant 8 or 13", () => {
  const short = replicatedPartition();
  short.onAppend(1, batch(2, 1), true);
  assertBreaks(8, () => short.onLeaderHighWatermark(1, 3, 1, [1, 2], false));
  const unwritten = replicatedPartition();
  unwritten.shadow(2).written = 1;
  assertBreaks(8, () => unwritten.onLeaderHighWatermark(1, 2, 1, [1, 2], false));
  const unsynced = replicatedPartition();
  unsynced.shadow(2).flushed = 1;
  assertBreaks(13, () => unsynced.onLeaderHighWatermark(1, 2, 1, [1, 2], true));
});

test("truncating a committed record breaks invariant 9, but truncating a diverging record does not", () => {
  const checker = replicatedPartition();
  checker.onLeaderHighWatermark(1, 2, 1, [1, 2, 3], false);
  assertBreaks(9, () => checker.onTruncate(2, 1, "truncate"));
  const diverged = replicatedPartition();
  diverged.shadow(3).truncate(1);
  diverged.onAppend(3, batch(1, 2), true);
  diverged.onLeaderHighWatermark(1, 2, 1, [1, 2], false);
  diverged.onTruncate(3, 1, "truncate");
});

test("a follower that adopts the high watermark before it truncates breaks invariant 10", () => {
  const checker = replicatedPartition();
  checker.shadow(3).truncate(1);
  checker.onAppend(3, batch(1, 2), true);
  checker.onLeaderHighWatermark(1, 2, 1, [1, 2], false);
  assertBreaks(10, () => checker.onFollowerHighWatermark(3, 1, 2));
});

test("a replica may obey a replaced leader, unless it removes what was committed by then", () => {
  const checker = replicatedPartition();
  checker.onLeaderHighWatermark(1, 1, 1, [1, 2, 3], true);
  checker.onLeaderHighWatermark(1, 2, 3, [1, 2], true);
  assertBreaks(9, () => checker.onTruncate(3, 0, "truncate", 2));
  assertBreaks(9, () => checker.onTruncate(3, 1, "truncate", 3));
  checker.onTruncate(3, 1, "truncate", 2);
  assert.equal(checker.shadow(3).end, 1);
});
