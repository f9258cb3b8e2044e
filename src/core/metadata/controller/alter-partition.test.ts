import assert from "node:assert/strict";
import { test } from "node:test";
import { ErrorCode } from "../../protocol/errors.ts";
import { controllerRequest, TestCluster, testUuid } from "../controller.test.support.ts";

function createClusterWithTopic(): TestCluster {
  const cluster = new TestCluster();
  for (const id of [1, 2, 3, 4]) cluster.join(id);
  cluster.createTopicWithReplicas("t", [1, 2, 3]);
  return cluster;
}

test("AlterPartition shrinks or expands the ISR and returns the new state", () => {
  const c = createClusterWithTopic();
  const shrunk = c.alterPartition("t", 0, [1, 2]);
  assert.deepEqual(
    [shrunk.errorCode, shrunk.leaderId, shrunk.isr, shrunk.leaderEpoch, shrunk.partitionEpoch],
    [0, 1, [1, 2], 0, 1],
  );
  const expanded = c.alterPartition("t", 0, [1, 2, 3]);
  assert.deepEqual([expanded.isr, expanded.partitionEpoch], [[1, 2, 3], 2]);
});

test("below the minimum ISR, a removed replica stays in the ELR until the ISR is large enough", () => {
  const c = createClusterWithTopic();
  c.alterPartition("t", 0, [1, 2]);
  c.alterPartition("t", 0, [1]);
  assert.equal(c.describe("t"), "1 | isr 1 | elr 2 | last -");
  c.alterPartition("t", 0, [1, 3]);
  assert.equal(c.describe("t"), "1 | isr 1,3 | elr - | last -");
});

test("proposing the current ISR succeeds without writing a record", () => {
  const c = createClusterWithTopic();
  const before = c.log.logEndOffset;
  assert.deepEqual(c.alterPartition("t", 0, [1, 2, 3]).partitionEpoch, 0);
  assert.equal(c.log.logEndOffset, before);
});

test("an invalid ISR proposal is rejected with a specific error code and changes nothing", () => {
  const c = createClusterWithTopic();
  const code = (isr: number[], alter: Parameters<TestCluster["alterPartition"]>[3]) =>
    c.alterPartition("t", 0, isr, alter).errorCode;
  c.alterPartition("t", 0, [1, 2]);
  c.controller.fenceDead(4);
  c.commit();
  assert.equal(code([1], { brokerEpoch: 0 }), ErrorCode.STALE_BROKER_EPOCH);
  assert.equal(code([1], { topicId: testUuid("unknown", 1) }), ErrorCode.UNKNOWN_TOPIC_ID);
  assert.equal(code([1], { leaderEpoch: 1 }), ErrorCode.NOT_CONTROLLER);
  assert.equal(code([1], { partitionEpoch: 2 }), ErrorCode.NOT_CONTROLLER);
  assert.equal(code([1], { partitionEpoch: 0 }), ErrorCode.INVALID_UPDATE_VERSION);
  assert.equal(code([2], { brokerId: 2 }), ErrorCode.INVALID_REQUEST);
  assert.equal(code([], {}), ErrorCode.INVALID_REQUEST);
  assert.equal(code([1, 1], {}), ErrorCode.INVALID_REQUEST);
  assert.equal(code([1, 4], {}), ErrorCode.INVALID_REQUEST);
  assert.equal(code([2, 3], {}), ErrorCode.INVALID_REQUEST);
  assert.equal(code([1], { leaderRecoveryState: 1 }), ErrorCode.INVALID_REQUEST);
  assert.equal(code([1, 2, 3], { memberEpoch: 0 }), ErrorCode.INELIGIBLE_REPLICA);
  assert.equal(c.describe("t"), "1 | isr 1,2 | elr - | last -");
});

test("an ISR proposal from the leader of an earlier epoch is rejected", () => {
  const c = createClusterWithTopic();
  c.controller.fenceDead(1);
  c.commit();
  c.heartbeat(1);
  assert.equal(
    c.alterPartition("t", 0, [1, 2, 3], { brokerId: 1, leaderEpoch: 0, partitionEpoch: 0 }).errorCode,
    ErrorCode.FENCED_LEADER_EPOCH,
  );
});

test("a fenced broker cannot join the ISR", () => {
  const c = createClusterWithTopic();
  c.controller.fenceDead(3);
  c.commit();
  assert.equal(c.alterPartition("t", 0, [1, 2, 3]).errorCode, ErrorCode.INELIGIBLE_REPLICA);
});

test("an ISR expansion for a broker's old incarnation does not apply to its new incarnation", () => {
  const c = createClusterWithTopic();
  c.alterPartition("t", 0, [1, 2]);
  const oldEpoch = c.image.cluster.brokers.get(3)?.epoch;
  c.controller.fenceDead(3);
  c.join(3, { incarnationId: testUuid("restarted", 3) });
  assert.equal(c.alterPartition("t", 0, [1, 2, 3], { memberEpoch: oldEpoch }).errorCode, ErrorCode.INELIGIBLE_REPLICA);
});

test("the second of two ISR proposals with the same partition epoch is rejected, even before the first is committed", () => {
  const c = createClusterWithTopic();
  c.autoCommit = false;
  const topic = c.topic("t");
  const request = (isr: number[]) => ({
    brokerId: 1,
    brokerEpoch: c.image.cluster.brokers.get(1)?.epoch,
    successors: [],
    topics: [
      {
        topicId: topic.id,
        partitions: [
          {
            partitionIndex: 0,
            leaderEpoch: 0,
            newIsr: isr,
            newIsrWithEpochs: [],
            leaderRecoveryState: 0,
            partitionEpoch: 0,
          },
        ],
      },
    ],
  });
  const replies: unknown[] = [];
  for (const isr of [
    [1, 2],
    [1, 3],
  ]) {
    c.controller.handle(controllerRequest(56, 2, request(isr), 1000), (reply) => replies.push(reply));
  }
  assert.equal(replies.length, 0);
  c.commit();
  const codes = replies.map((reply) => (reply as ReplyV2).topics[0].partitions[0].errorCode);
  assert.deepEqual(codes, [ErrorCode.NONE, ErrorCode.INVALID_UPDATE_VERSION]);
  assert.equal(c.describe("t"), "1 | isr 1,2 | elr - | last -");
});

interface ReplyV2 {
  topics: { partitions: { errorCode: number }[] }[];
}

test("a leader can report that it has recovered from an unclean election", () => {
  const c = createClusterWithTopic();
  c.createTopicWithReplicas("u", [1, 2]);
  c.alterPartition("u", 0, [1]);
  c.controller.fenceDead(1);
  c.controller.fenceDead(2);
  c.commit();
  c.join(2, { incarnationId: testUuid("back", 2) });
  c.send(43, 2, { electionType: 1, topicPartitions: [{ topic: "u", partitions: [0] }], timeoutMs: 1000 });
  assert.equal(c.partition("u").leaderRecoveryState, 1);
  assert.equal(c.alterPartition("u", 0, [2], { leaderRecoveryState: 0 }).leaderRecoveryState, 0);
  assert.equal(c.partition("u").leaderRecoveryState, 0);
});
