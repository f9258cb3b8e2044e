import assert from "node:assert/strict";
import { test } from "node:test";
import { ErrorCode, errorName } from "../../protocol/errors.ts";
import { GroupLab, TOPIC_ID } from "../testing/group-lab.ts";

class TransactionalLab extends GroupLab {
  /** Commits an offset for a group in the producer's transaction. */
  commitInTransaction(producerId: number, groupId: string, partition: number, offset: number, generation = -1): string {
    let outcome = "nothing";
    const committed = {
      partitionIndex: partition,
      committedOffset: offset,
      committedLeaderEpoch: -1,
      committedMetadata: "",
    };
    this.coordinator.commitTransactionalOffsets(
      { producerId, producerEpoch: 0 },
      {
        groupId,
        memberId: generation < 0 ? "" : "m",
        generationIdOrMemberEpoch: generation,
        groupInstanceId: null,
        retentionTimeMs: -1,
        topics: [{ name: "orders", topicId: TOPIC_ID, partitions: [committed] }],
      },
      (error) => {
        outcome = errorName(error);
      },
    );
    this.logs.settle();
    return outcome;
  }

  endTransaction(producerId: number, commit: boolean): string {
    let outcome = "nothing";
    this.coordinator.endTransaction(0, { producerId, producerEpoch: 0, coordinatorEpoch: 1, commit }, (error) => {
      outcome = errorName(error);
    });
    this.logs.settle();
    return outcome;
  }

  /**
   * Fetches an offset with `requireStable`, like a consumer with isolation level read_committed.
   */
  fetchStable(groupId: string, partition: number): string | number {
    let outcome: string | number = "nothing";
    const topics = [{ name: "orders", topicId: TOPIC_ID, partitionIndexes: [partition] }];
    this.coordinator.fetchOffsets({ groupId, memberId: null, memberEpoch: -1, topics }, true, (result) => {
      const [offset] = result.topics[0].partitions;
      outcome = offset.errorCode === 0 ? offset.committedOffset : errorName(offset.errorCode);
    });
    this.logs.settle();
    return outcome;
  }
}

test("offsets in a transaction are unstable until the transaction commits", () => {
  const lab = new TransactionalLab();
  lab.commit("s", "orders", { 0: 5 });
  assert.equal(lab.commitInTransaction(7, "s", 0, 9), "NONE");
  assert.deepEqual(lab.committedOffsets("s"), { "orders-0": 5 });
  assert.equal(lab.fetchStable("s", 0), "UNSTABLE_OFFSET_COMMIT");
  assert.equal(lab.fetchStable("s", 1), -1);
  assert.equal(lab.endTransaction(7, true), "NONE");
  assert.equal(lab.fetchStable("s", 0), 9);
});

test("offsets in an aborted transaction never take effect", () => {
  const lab = new TransactionalLab();
  lab.commitInTransaction(7, "s", 0, 9);
  assert.equal(lab.fetchStable("s", 0), "UNSTABLE_OFFSET_COMMIT");
  lab.endTransaction(7, false);
  assert.equal(lab.fetchStable("s", 0), -1);
});

test("a later commit overrides the offset in a transaction, even if the transaction ends afterwards", () => {
  const lab = new TransactionalLab();
  lab.commitInTransaction(7, "s", 0, 9);
  lab.commit("s", "orders", { 0: 20 });
  lab.endTransaction(7, true);
  assert.equal(lab.fetchStable("s", 0), 20);
});

test("a new coordinator keeps open transactions open and applies completed transactions", () => {
  const lab = new TransactionalLab();
  lab.commitInTransaction(7, "s", 0, 9);
  lab.endTransaction(7, true);
  lab.commitInTransaction(8, "s", 1, 11);
  lab.commitInTransaction(9, "s", 1, 12);
  lab.moveCoordinator();
  assert.deepEqual(lab.committedOffsets("s"), { "orders-0": 9 });
  assert.equal(lab.fetchStable("s", 1), "UNSTABLE_OFFSET_COMMIT");
  lab.endTransaction(9, true);
  assert.equal(lab.fetchStable("s", 1), "UNSTABLE_OFFSET_COMMIT", "the transaction of producer 8 is still open");
  lab.endTransaction(8, false);
  assert.equal(lab.fetchStable("s", 1), 12);
  lab.moveCoordinator();
  assert.deepEqual(lab.committedOffsets("s"), { "orders-0": 9, "orders-1": 12 });
});

test("commits from an unknown generation are rejected, even in a transaction", () => {
  const lab = new TransactionalLab();
  assert.equal(lab.commitInTransaction(7, "s", 0, 9, 3), "GROUP_ID_NOT_FOUND");
  lab.commit("s", "orders", { 1: 1 });
  assert.equal(lab.commitInTransaction(7, "s", 0, 9, 3), "UNKNOWN_MEMBER_ID");
  assert.equal(lab.fetchStable("s", 0), -1);
});

test("a failed transactional commit has no effect and does not delay requireStable fetches", () => {
  const lab = new TransactionalLab();
  lab.commit("s", "orders", { 0: 5 });
  lab.logs.nextAppendError = ErrorCode.INVALID_PRODUCER_EPOCH;
  assert.equal(lab.commitInTransaction(7, "s", 0, 9), "INVALID_PRODUCER_EPOCH");
  assert.equal(lab.fetchStable("s", 0), 5);
});

test("deleting a group discards its offsets in open transactions", () => {
  const lab = new TransactionalLab();
  lab.commitInTransaction(7, "s", 0, 9);
  assert.equal(lab.deleteGroup("s"), "NONE");
  lab.endTransaction(7, true);
  assert.deepEqual(lab.committedOffsets("s"), {});
  lab.moveCoordinator();
  assert.deepEqual(lab.committedOffsets("s"), {});
});

test("offsets take effect before their marker is acknowledged, so they do not mix with the next transaction's offsets", () => {
  const lab = new TransactionalLab();
  lab.commitInTransaction(7, "s", 0, 9);
  lab.logs.autoCommits = false;
  assert.equal(lab.endTransaction(7, true), "nothing");
  lab.commitInTransaction(7, "s", 0, 20);
  lab.logs.autoCommits = true;
  lab.logs.settle();
  assert.deepEqual(lab.committedOffsets("s"), { "orders-0": 9 });
  assert.equal(lab.fetchStable("s", 0), "UNSTABLE_OFFSET_COMMIT");
  lab.endTransaction(7, false);
  assert.equal(lab.fetchStable("s", 0), 9);
});

test("an offset does not expire while an open transaction contains a new offset for the partition", () => {
  const lab = new TransactionalLab({
    "offsets.retention.minutes": "30",
    "offsets.retention.check.interval.ms": "60000",
  });
  lab.commit("s", "orders", { 0: 5, 1: 5 });
  lab.commitInTransaction(7, "s", 0, 9);
  lab.advance(40 * 60_000);
  assert.deepEqual(lab.committedOffsets("s"), { "orders-0": 5 });
  lab.endTransaction(7, true);
  assert.equal(lab.fetchStable("s", 0), 9);
  lab.moveCoordinator();
  assert.equal(lab.fetchStable("s", 0), 9);
});
