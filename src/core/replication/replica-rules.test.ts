// The cases that the explorer's small searches do not reach.
import assert from "node:assert/strict";
import { test } from "node:test";
import { DIRECTORY_LOST } from "../base/uuid.ts";
import type { PartitionImage } from "../metadata/image.ts";
import { LeaderEpochs } from "../storage/leader-epochs.ts";
import type { Log } from "../storage/log.ts";
import { divergingOffset } from "./fetcher/follower-log.ts";
import { countedEnd, divergenceAction, mustReport, mustResign, nextHighWatermark } from "./replica-rules.ts";

test("the high watermark waits for a follower outside the ISR only if it is about to join", () => {
  const replicas = [{ endOffset: 7, inMaximalIsr: false }];
  const leader = { highWatermark: 5, localEndOffset: 9, isr: [1], effectiveMinIsr: 1, replicas };
  assert.equal(nextHighWatermark({ ...leader, isJoining: () => true }), 7);
  assert.equal(nextHighWatermark({ ...leader, isJoining: () => false }), 9);
});

test("the high watermark neither passes the leader's own write nor goes back", () => {
  const leader = { highWatermark: 5, localEndOffset: 7, isr: [1, 2], effectiveMinIsr: 2, isJoining: () => false };
  const withFollowerAt = (endOffset: number) =>
    nextHighWatermark({ ...leader, replicas: [{ endOffset, inMaximalIsr: true }] });
  assert.deepEqual([9, -1].map(withFollowerAt), [7, 5]);
});

test("a follower counts with neither unsynced records nor records that the leader has not compared", () => {
  assert.deepEqual([countedEnd(9, 7), countedEnd(7, 9)], [7, 7]);
});

test("heartbeats carry no reports while a partition has a leader, or from a replica that can simply be elected", () => {
  const image = {
    leader: 1,
    replicas: [1, 2],
    directories: ["a", "b"],
    isr: [1],
    elr: [],
  } as unknown as PartitionImage;
  assert.equal(mustReport(image, 2, false), false);
  assert.equal(mustReport({ ...image, leader: -1 }, 1, false), false);
  const lost = { ...image, leader: -1, directories: [DIRECTORY_LOST, "b"] };
  assert.equal(
    mustReport(lost, 1, false),
    true,
    "without an ELR, the last replica stays in the ISR even if it is lost",
  );
});

test("a witness whose leader does not resign keeps its records, unless an unclean election has removed it", () => {
  const witness = { affectsCommitted: true, isWitness: true };
  assert.equal(divergenceAction({ ...witness, isEligible: true }), "wait");
  assert.equal(divergenceAction({ ...witness, isEligible: false }), "truncate");
});

test("a leader resigns for an ineligible witness only if nobody has confirmed its log, and another replica can lead", () => {
  assert.equal(mustResign({ isr: [1], elr: [2] }, 3, false), true);
  assert.equal(mustResign({ isr: [1], elr: [2] }, 3, true), false);
  assert.equal(mustResign({ isr: [1], elr: [] }, 3, false), false);
});

test("a follower that knows no epochs truncates to the leader's end, within its own log", () => {
  const log = { epochs: new LeaderEpochs(), appendEndOffset: 5 } as Log;
  assert.deepEqual(
    [-1, 3, 9].map((end) => divergingOffset(log, 2, end)),
    [0, 3, 5],
  );
});

test("uncommitted records are truncated without making the leader resign", () => {
  assert.equal(divergenceAction({ affectsCommitted: false, isWitness: false, isEligible: true }), "truncate");
});
