import assert from "node:assert/strict";
import { test } from "node:test";
import { ErrorCode } from "../../protocol/errors.ts";
import { TestCluster, testUuid } from "../controller.test.support.ts";
import { ConfigResource } from "../image.ts";

function createCluster(options: ConstructorParameters<typeof TestCluster>[0] = {}): TestCluster {
  const created = new TestCluster(options);
  for (const id of [1, 2, 3, 4]) created.join(id);
  return created;
}

function kill(target: TestCluster, ...ids: number[]): void {
  for (const id of ids) target.controller.fenceDead(id);
  target.commit();
}

/** Restarts a broker that crashed and may have lost written data. */
function restartUncleanly(target: TestCluster, id: number): void {
  target.join(id, { incarnationId: testUuid("back", target.log.logEndOffset) });
}

/**
 * Restarts a broker after a clean shutdown. The broker proves that the shutdown was clean by
 * registering with its previous epoch.
 */
function restartCleanly(target: TestCluster, id: number): void {
  const previousBrokerEpoch = target.image.cluster.brokers.get(id)?.epoch ?? -1;
  target.join(id, { incarnationId: testUuid("back", target.log.logEndOffset), previousBrokerEpoch });
}

interface ElectReply {
  errorCode: number;
  replicaElectionResults: { partitionResult: { partitionId: number; errorCode: number }[] }[];
}

function elect(target: TestCluster, electionType: number, topic: string, partitions: number[]): number[] {
  const reply = target.send(43, 2, { electionType, topicPartitions: [{ topic, partitions }], timeoutMs: 1000 });
  return (reply as ElectReply).replicaElectionResults[0].partitionResult.map((result) => result.errorCode);
}

test("a dead broker leaves the ISR and joins the ELR if the ISR falls below its minimum", () => {
  const c = createCluster();
  c.createTopicWithReplicas("t", [1, 2, 3]);
  kill(c, 1);
  assert.equal(c.describe("t"), "2 | isr 2,3 | elr - | last -");
  kill(c, 2);
  assert.equal(c.describe("t"), "3 | isr 3 | elr 2 | last -");
  kill(c, 3);
  assert.equal(c.describe("t"), "- | isr - | elr 2,3 | last 3");
});

test("an eligible leader replica that returns with all its data is elected", () => {
  const c = createCluster();
  c.createTopicWithReplicas("t", [1, 2, 3]);
  kill(c, 1, 2, 3);
  restartCleanly(c, 1);
  assert.equal(c.describe("t"), "- | isr - | elr 2,3 | last 3");
  restartCleanly(c, 2);
  assert.equal(c.describe("t"), "2 | isr 2 | elr 3 | last -");
  assert.equal(c.partition("t").leaderRecoveryState, 0);
  restartCleanly(c, 3);
  assert.equal(c.alterPartition("t", 0, [2, 3]).errorCode, ErrorCode.NONE);
  assert.equal(c.describe("t"), "2 | isr 2,3 | elr - | last -");
});

test("if all ISR members die at the same time, the first to return with all its data is elected", () => {
  const c = createCluster();
  c.createTopicWithReplicas("t", [1, 2, 3]);
  c.controller.fenceDead([1, 2, 3]);
  c.commit();
  assert.equal(c.describe("t"), "- | isr - | elr 1,2,3 | last 1");
  restartCleanly(c, 3);
  assert.equal(c.describe("t"), "3 | isr 3 | elr 1,2 | last -");
});

test("after all brokers are killed, an eligible replica is elected when the last leader returns with an empty disk", () => {
  const c = createCluster();
  c.createTopicWithReplicas("t", [1, 2, 3]);
  c.failOver();
  c.ports.nowMs += 3_000;
  restartCleanly(c, 2);
  restartCleanly(c, 3);
  assert.equal(c.describe("t"), "1 | isr 1 | elr 3 | last -");
  c.join(1, { incarnationId: testUuid("back", 1), logDirs: [testUuid("emptied", 1)] });
  assert.equal(c.describe("t"), "3 | isr 3 | elr - | last 1");
});

test("while the ISR has a live member, the leader is elected from the ISR, not from the ELR", () => {
  const c = createCluster({ minIsr: 3 });
  c.createTopicWithReplicas("t", [1, 2, 3]);
  kill(c, 1);
  assert.equal(c.describe("t"), "2 | isr 2,3 | elr 1 | last -");
  restartCleanly(c, 1);
  kill(c, 2);
  assert.equal(c.describe("t"), "3 | isr 3 | elr 1,2 | last -");
});

test("if Apache Kafka's brokers all restart uncleanly, the last known leader is elected and recovers", () => {
  const c = createCluster();
  c.createTopicWithReplicas("t", [1, 2, 3]);
  kill(c, 1, 2, 3);
  // These brokers do not report their replicas.
  for (const id of [2, 3]) {
    assert.equal(c.partition("t").leader, -1);
    c.join(id, { incarnationId: testUuid("back", id), unfence: false });
    c.heartbeat(id, { replicaReports: null });
  }
  assert.equal(c.describe("t"), "3 | isr 3 | elr - | last -");
  assert.equal(c.partition("t").leaderRecoveryState, 1);
});

test("if ELR is disabled, the last replica in the ISR stays there, and no other replica can be elected", () => {
  const c = createCluster({ metadataVersion: 25 });
  c.createTopicWithReplicas("t", [1, 2, 3]);
  kill(c, 1, 2, 3);
  assert.equal(c.describe("t"), "- | isr 3 | elr - | last -");
  restartUncleanly(c, 1);
  assert.equal(c.describe("t"), "- | isr 3 | elr - | last -");
  restartUncleanly(c, 3);
  assert.equal(c.describe("t"), "3 | isr 3 | elr - | last -");
});

test("an unclean election requires unclean.leader.election.enable, and the elected leader must recover", () => {
  const c = createCluster({ minIsr: 1 });
  c.createTopicWithReplicas("safe", [1, 2]);
  c.createTopicWithReplicas("unsafe", [1, 2]);
  assert.equal(c.setConfig(ConfigResource.topic, "unsafe", "unclean.leader.election.enable", "true").errorCode, 0);
  for (const name of ["safe", "unsafe"]) assert.equal(c.alterPartition(name, 0, [1]).errorCode, 0);
  kill(c, 1);
  assert.equal(c.describe("safe"), "- | isr - | elr 1 | last 1");
  assert.equal(c.describe("unsafe"), "2 | isr 2 | elr - | last -");
  assert.equal(c.partition("unsafe").leaderRecoveryState, 1);

  c.setConfig(ConfigResource.topic, "safe", "unclean.leader.election.enable", "true");
  c.ports.nowMs += 300_000;
  for (const id of [2, 3, 4]) c.heartbeat(id);
  c.controller.tick();
  c.commit();
  assert.equal(c.describe("safe"), "2 | isr 2 | elr - | last -");
  assert.equal(c.partition("safe").leaderRecoveryState, 1);
});

test("an unclean election can be requested, but only for a partition without a leader", () => {
  const c = createCluster();
  c.createTopicWithReplicas("t", [1, 2]);
  assert.deepEqual(elect(c, 1, "t", [0]), [ErrorCode.ELECTION_NOT_NEEDED]);
  c.alterPartition("t", 0, [1]);
  kill(c, 1, 2);
  restartUncleanly(c, 2);
  assert.equal(c.partition("t").leader, -1);
  assert.deepEqual(elect(c, 0, "t", [0]), [ErrorCode.PREFERRED_LEADER_NOT_AVAILABLE]);
  assert.deepEqual(elect(c, 1, "t", [0, 5]), [ErrorCode.NONE, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION]);
  assert.equal(c.describe("t"), "2 | isr 2 | elr - | last -");
});

test("the preferred leader is elected on request and by a periodic task", () => {
  const c = createCluster();
  c.createTopicWithReplicas("t", [1, 2, 3], [1, 3, 2]);
  kill(c, 1);
  restartCleanly(c, 1);
  assert.deepEqual(elect(c, 0, "t", [0]), [ErrorCode.PREFERRED_LEADER_NOT_AVAILABLE]);
  c.alterPartition("t", 0, [2, 3, 1]);
  c.alterPartition("t", 1, [3, 2, 1]);
  const before = c.partition("t", 0).leaderEpoch;
  assert.deepEqual(elect(c, 0, "t", [0]), [ErrorCode.NONE]);
  assert.equal(c.describe("t", 0), "1 | isr 2,3,1 | elr - | last -");
  assert.equal(c.partition("t", 0).leaderEpoch, before + 1);
  assert.deepEqual(elect(c, 0, "t", [0]), [ErrorCode.ELECTION_NOT_NEEDED]);

  assert.equal(c.partition("t", 1).leader, 3);
  c.ports.nowMs += 300_000;
  for (const id of [1, 2, 3, 4]) c.heartbeat(id);
  c.controller.tick();
  c.commit();
  assert.equal(c.partition("t", 1).leader, 1);
});

test("a preferred election for all partitions reports only the partitions that were not led by their preferred leader", () => {
  const c = createCluster();
  c.createTopicWithReplicas("t", [1, 2, 3]);
  c.createTopicWithReplicas("u", [2, 3, 1]);
  kill(c, 1);
  restartCleanly(c, 1);
  c.alterPartition("t", 0, [2, 3, 1]);
  const reply = c.send(43, 2, { electionType: 0, topicPartitions: null, timeoutMs: 1000 }) as ElectReply;
  assert.equal(reply.errorCode, 0);
  assert.deepEqual(
    reply.replicaElectionResults.map((result) => result.partitionResult.length),
    [1, 0],
  );
});

test("an unknown election type is rejected for each partition", () => {
  const c = createCluster();
  c.createTopicWithReplicas("t", [1, 2, 3]);
  assert.deepEqual(elect(c, 7, "t", [0, 5]), [ErrorCode.INVALID_REQUEST, ErrorCode.INVALID_REQUEST]);
});

test("every election increments the leader epoch, and every change increments the partition epoch", () => {
  const c = createCluster();
  c.createTopicWithReplicas("t", [1, 2, 3]);
  c.alterPartition("t", 0, [1, 2]);
  assert.deepEqual([c.partition("t").leaderEpoch, c.partition("t").partitionEpoch], [0, 1]);
  kill(c, 1);
  assert.deepEqual([c.partition("t").leaderEpoch, c.partition("t").partitionEpoch], [1, 2]);
});

test("fencing a broker writes records only for its own partitions", () => {
  const c = createCluster();
  for (let i = 0; i < 20; i++) c.createTopicWithReplicas(`of-2-${i}`, [2, 3]);
  c.createTopicWithReplicas("of-1", [1, 2]);
  const before = c.log.records.length;
  kill(c, 1);
  const kinds = c.log.records.slice(before).map((record) => record.kind);
  assert.deepEqual(kinds, ["PartitionChangeRecord", "BrokerRegistrationChangeRecord"]);
});

test("lowering the minimum ISR clears the ELR where the leader can now commit without it", () => {
  const c = createCluster();
  c.createTopicWithReplicas("t", [1, 2]);
  c.createTopicWithReplicas("u", [1, 2]);
  kill(c, 2);
  assert.equal(c.describe("t"), "1 | isr 1 | elr 2 | last -");
  assert.equal(c.setConfig(ConfigResource.topic, "t", "min.insync.replicas", "1").errorCode, 0);
  assert.equal(c.describe("t"), "1 | isr 1 | elr - | last -");
  assert.equal(c.describe("u"), "1 | isr 1 | elr 2 | last -");
  assert.equal(c.setConfig(ConfigResource.broker, "", "min.insync.replicas", "1").errorCode, 0);
  assert.equal(c.describe("u"), "1 | isr 1 | elr - | last -");
});

for (const value of ["1", "2", "3"])
  test(`setting the minimum ISR to ${value} keeps the holders of a partition without a leader`, () => {
    const c = createCluster();
    c.createTopicWithReplicas("t", [1, 2, 3]);
    kill(c, 1, 2, 3);
    assert.equal(c.setConfig(ConfigResource.broker, "", "min.insync.replicas", value).errorCode, 0);
    assert.equal(c.setConfig(ConfigResource.topic, "t", "min.insync.replicas", value).errorCode, 0);
    assert.equal(c.describe("t"), "- | isr - | elr 2,3 | last 3");
  });

test("a partition keeps its holders although the topic's first partition has one replica", () => {
  const c = createCluster();
  c.createTopicWithReplicas("t", [1, 2], [1, 2]);
  const topics = [{ name: "t", partitions: [{ partitionIndex: 0, replicas: [1] }] }];
  c.send(45, 1, { timeoutMs: 1000, allowReplicationFactorChange: true, topics });
  assert.deepEqual(c.partition("t").replicas, [1]);
  kill(c, 2);
  assert.equal(c.describe("t", 1), "1 | isr 1 | elr 2 | last -");
});

test("a leader from the ELR that can commit alone leaves no other replica eligible", () => {
  const c = createCluster();
  c.createTopicWithReplicas("t", [1, 2]);
  kill(c, 1, 2);
  c.setConfig(ConfigResource.topic, "t", "min.insync.replicas", "1");
  restartCleanly(c, 1);
  assert.equal(c.describe("t"), "1 | isr 1 | elr - | last -");
});
