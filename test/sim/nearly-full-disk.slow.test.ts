import assert from "node:assert/strict";
import { test } from "node:test";
import { Apis } from "../../src/core/protocol/apis.ts";
import { StoryCluster } from "./story/cluster.ts";
import { ALL_BROKERS } from "./story/topics.ts";

const CAPACITY = 4_000_000;

function withSmallDisks(small: readonly number[], configs: Record<string, string> = {}): StoryCluster {
  const properties = {
    "offsets.topic.num.partitions": "1",
    "log.initial.task.delay.ms": "1000",
    "log.segment.delete.delay.ms": "100",
  };
  const cluster = new StoryCluster({ properties });
  for (const id of small) cluster.disk(id).behaviour.capacityBytes = CAPACITY;
  return cluster.open([1, 2, 3], configs);
}

/** Sends more than a small disk holds. Returns the errors. */
function overfill(cluster: StoryCluster): string[] {
  const errors = Array.from({ length: 50 }, () => cluster.offer()).filter((name) => name !== "NONE");
  assert.deepEqual(cluster.running(), [1, 2, 3]);
  return errors;
}

test("if all disks are nearly full, producers are rejected while consumers read and commit", () => {
  const cluster = withSmallDisks([1, 2, 3]);
  assert.deepEqual([...new Set(overfill(cluster))], ["KAFKA_STORAGE_ERROR"]);
  assert.deepEqual([cluster.partition().isr.length, cluster.partition().leaderEpoch], [3, 0]);
  const read = cluster.fetch(0, { partitionMaxBytes: 1 });
  assert.equal(read.highWatermark, cluster.acknowledged);
  assert.ok((read.records?.length ?? 0) > 100_000);
  const { nodeId } = cluster.request(1, Apis.FindCoordinator, 3, { key: "g" });
  cluster.run(200);
  const partitions = [{ partitionIndex: 0, committedOffset: 1, committedMetadata: "x".repeat(4000) }];
  const commit = (): number =>
    cluster.request(nodeId, Apis.OffsetCommit, 8, { groupId: "g", topics: [{ name: "t", partitions }] }).topics[0]
      .partitions[0].errorCode;
  assert.equal(commit(), 0);
  for (let i = 0; i < 120; i++) commit();
  assert.notEqual(commit(), 0, "commits cannot use up the reserve");
  assert.match(cluster.stopObstacles(1), /Broker 2 has a nearly full disk/);
  cluster.deleteTopic();
  cluster.run(2000);
  assert.equal(cluster.stopObstacles(1), "");
});

const REMEDIES: Record<string, (cluster: StoryCluster) => void> = {
  "retention frees space": (cluster) => cluster.setConfigs({ "retention.bytes": "1000000" }),
  "records are deleted": (cluster) => cluster.deleteRecords(25),
  "the reserve is lowered": (cluster) => cluster.setConfigs({ "holdfast.disk.reserve.bytes": "100000" }, ALL_BROKERS),
};
for (const [name, remedy] of Object.entries(REMEDIES))
  test(`producers continue once ${name}, also after a restart on the nearly full disk`, () => {
    const cluster = withSmallDisks([1, 2, 3]);
    overfill(cluster);
    cluster.kill(3);
    cluster.start(3);
    cluster.untilReady();
    remedy(cluster);
    cluster.run(9000);
    assert.equal(cluster.offer(), "NONE");
    cluster.untilInSync();
  });

test("a follower without room leaves the ISR before a producer times out, and returns after a deletion", () => {
  const cluster = withSmallDisks([3]);
  assert.deepEqual(overfill(cluster), []);
  assert.deepEqual(cluster.partition().isr, [1, 2]);
  cluster.deleteRecords(30);
  cluster.untilInSync();
  assert.equal(cluster.node(3).logs?.log("t", 0)?.logEndOffset, 50);
});

test("a leader without room hands its partition to a follower that has some", () => {
  const cluster = withSmallDisks([1]);
  assert.deepEqual(overfill(cluster), ["KAFKA_STORAGE_ERROR"]);
  assert.deepEqual([cluster.partition().leader, cluster.partition().isr], [2, [2, 3]]);
  cluster.disk(1).behaviour.capacityBytes *= 2;
  cluster.untilInSync();
  assert.equal(cluster.node(1).logs?.log("t", 0)?.logEndOffset, cluster.acknowledged);
});

test("if both followers lack room, acks=all is rejected and the ISR does not flap", () => {
  const cluster = withSmallDisks([2, 3]);
  assert.equal(overfill(cluster).at(-1), "NOT_ENOUGH_REPLICAS");
  const before = cluster.partition();
  cluster.run(3000);
  assert.deepEqual(cluster.partition(), before);
  for (const id of [2, 3]) cluster.disk(id).behaviour.capacityBytes *= 2;
  cluster.untilInSync();
  assert.equal(cluster.offer(), "NONE");
});

test("a compaction that does not fit is postponed", () => {
  const cluster = withSmallDisks([1, 2, 3], { "cleanup.policy": "compact" });
  for (let key = 0; key < 35; key++) assert.equal(cluster.offer(100_000, Uint8Array.of(key)), "NONE");
  cluster.run(16_000);
  assert.match(cluster.transcript(), /compaction was interrupted.*the disk is nearly full/);
  assert.deepEqual(cluster.running(), [1, 2, 3]);
});
