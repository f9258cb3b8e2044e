import assert from "node:assert/strict";
import { test } from "node:test";
import { Apis } from "../../src/core/protocol/apis.ts";
import { StoryCluster } from "./story/cluster.ts";
import { NOT_DURABLE, type StoryOptions } from "./story/options.ts";
import { ALL_BROKERS } from "./story/topics.ts";

function partitionMetadata(cluster: StoryCluster, node: number) {
  const body = { topics: [{ name: "orders" }], allowAutoTopicCreation: false };
  return cluster.request(node, Apis.Metadata, 12, body).topics[0].partitions[0];
}

function consume(cluster: StoryCluster, broker: number): string[] {
  const { values, errorCode } = cluster.read(0, { topic: "orders", broker, maxWaitMs: 500 });
  assert.equal(errorCode, 0);
  return values;
}

/** Returns a running cluster with the topic `orders`, and its leader. */
function withOrders(options?: StoryOptions): { cluster: StoryCluster; leader: number } {
  const cluster = new StoryCluster(options).boot();
  cluster.createTopic("orders", { partitions: 1 });
  return { cluster, leader: partitionMetadata(cluster, 1).leaderId };
}

test("three nodes start from empty directories and serve requests within half a second", () => {
  const cluster = new StoryCluster();
  cluster.startAll();
  const tookMs = cluster.untilReady();
  assert.ok(tookMs <= 500, `took ${tookMs} ms\n${cluster.transcript()}`);
});

test("the next replica leads after the leader is killed", () => {
  const cluster = new StoryCluster().boot();
  cluster.createTopic("t", [1, 2, 3]);
  cluster.write("first");
  cluster.kill(1);
  cluster.untilLeader(2);
  cluster.write("second");
  assert.deepEqual(cluster.read().values, ["first", "second"]);
});

test("fully replicated records can be read from another broker after the leader has died", () => {
  const { cluster, leader } = withOrders();
  assert.equal(cluster.write("first", { topic: "orders", broker: leader }), 0);
  assert.equal(cluster.write("second", { topic: "orders", broker: leader }), 1);
  cluster.kill(leader);
  const survivor = cluster.running()[0];
  const tookMs = cluster.until(
    () => ![-1, leader].includes(partitionMetadata(cluster, survivor).leaderId),
    5000,
    "a leader",
  );
  assert.ok(tookMs <= 900, `took ${tookMs} ms\n${cluster.transcript()}`);
  const next = partitionMetadata(cluster, survivor).leaderId;
  assert.equal(cluster.write("third", { topic: "orders", broker: next }), 2);
  assert.deepEqual(consume(cluster, next), ["first", "second", "third"]);
});

test("without a controller, the last running follower serves reads as if it were the leader but rejects writes", () => {
  const { cluster, leader } = withOrders();
  cluster.write("first", { topic: "orders", broker: leader });
  cluster.run(1000);
  const survivor = cluster.ids.find((id) => id !== leader) as number;
  for (const id of cluster.ids) if (id !== survivor) cluster.kill(id);
  cluster.until(
    () => partitionMetadata(cluster, survivor).leaderId === survivor,
    5000,
    "the survivor names itself as leader",
  );
  assert.deepEqual(consume(cluster, survivor), ["first"]);
  const { error } = cluster.tryWrite("second", { topic: "orders", broker: survivor, timeoutMs: 1000 });
  assert.equal(error, "NOT_LEADER_OR_FOLLOWER");
  for (const id of cluster.ids) if (id !== survivor) cluster.start(id);
  cluster.untilReady();
  // The metadata from before the outage also shows all replicas in sync, but with leader epoch 0.
  const isFullyReplicated = () => {
    const { leaderEpoch, isrNodes } = partitionMetadata(cluster, survivor);
    return leaderEpoch > 0 && isrNodes.length === 3;
  };
  cluster.until(isFullyReplicated, 5000, "all are in sync again");
  assert.equal(cluster.write("second", { topic: "orders", broker: partitionMetadata(cluster, survivor).leaderId }), 1);
});

test("the only surviving broker of three keeps serving reads for the partitions that it leads", () => {
  const { cluster, leader } = withOrders();
  cluster.write("first", { topic: "orders", broker: leader });
  for (const id of cluster.ids) if (id !== leader) cluster.kill(id);
  for (let second = 0; second < 12; second++) {
    cluster.run(1000);
    assert.equal(partitionMetadata(cluster, leader).leaderId, leader, `after ${second + 1} s\n${cluster.transcript()}`);
  }
  assert.deepEqual(consume(cluster, leader), ["first"]);
});

test("controllers and brokers can be separate nodes", () => {
  const cluster = new StoryCluster({ nodes: 5, controllers: 3 }).boot();
  assert.equal(cluster.createTopic("orders", { partitions: 1 }).replicationFactor, 2);
  cluster.kill(cluster.node(4).raft?.leaderId as number);
  cluster.kill(5);
  const isFenced = () => cluster.node(4).image?.cluster.brokers.get(5)?.fenced === true;
  assert.ok(cluster.until(isFenced, 5000, "the dead broker is fenced") <= 500);
});

test("a node hands over leadership when it shuts down and keeps its data when it restarts", () => {
  const { cluster, leader } = withOrders();
  cluster.write("first", { topic: "orders", broker: leader });
  const start = cluster.nowMs;
  assert.equal(cluster.shutdown(leader), "The node was shut down.");
  assert.ok(cluster.nowMs - start <= 500, cluster.transcript());
  const [other] = cluster.running();
  const next = partitionMetadata(cluster, other);
  assert.ok(next.leaderId !== leader && next.leaderId >= 0);
  assert.equal(cluster.write("second", { topic: "orders", broker: next.leaderId }), 1);
  cluster.start(leader);
  cluster.untilReady();
  cluster.until(() => partitionMetadata(cluster, leader).isrNodes.length === 3, 5000, "all are in sync again");
  assert.deepEqual(consume(cluster, next.leaderId), ["first", "second"]);
});

test("after all nodes are killed at once, any replica can take over with all acknowledged records", () => {
  const { cluster, leader } = withOrders();
  cluster.write("first", { topic: "orders", broker: leader });
  for (const id of cluster.ids) cluster.kill(id);
  // Restart all nodes except the last leader, so that another replica must lead.
  for (const id of cluster.ids) if (id !== leader) cluster.start(id);
  cluster.untilReady();
  const [node] = cluster.running();
  cluster.until(() => partitionMetadata(cluster, node).leaderId >= 0, 5000, "a leader");
  assert.deepEqual(consume(cluster, partitionMetadata(cluster, node).leaderId), ["first"]);
});

test("metadata is restored from a snapshot after a restart", () => {
  const cluster = new StoryCluster({
    properties: { "metadata.log.max.record.bytes.between.snapshots": "3000" },
  }).boot();
  for (let i = 0; i < 8; i++) cluster.createTopic(`topic-${i}`, { partitions: 1 });
  cluster.run(2000);
  for (const id of cluster.ids) cluster.kill(id);
  cluster.boot();
  assert.equal(cluster.node(1).image?.topics.byName.size, 8);
  assert.ok(cluster.files(1, "/data/__cluster_metadata-0").some((name) => name.endsWith(".checkpoint")));
});

test("a topic config change is applied to the logs of running brokers", () => {
  const { cluster } = withOrders();
  cluster.setConfigs({ "segment.bytes": "1048576" }, "orders");
  cluster.run(100);
  for (const id of cluster.ids) assert.equal(cluster.node(id).logs?.log("orders", 0)?.config.segmentBytes, 1048576);
});

test("a cluster-wide change to holdfast.ack.after applies to every node at runtime", () => {
  const { cluster } = withOrders();
  const flushes = () => cluster.ids.map((id) => cluster.node(id).logs?.log("orders", 0)?.flushAfterWrite);
  cluster.run(100);
  assert.deepEqual(flushes(), [true, true, true]);
  cluster.setConfigs(NOT_DURABLE, ALL_BROKERS);
  cluster.run(100);
  assert.deepEqual(flushes(), [false, false, false]);
});

test("two runs with the same seed produce identical events", () => {
  const hashOfRun = () => {
    const { cluster } = withOrders({ seed: 7 });
    cluster.kill(2);
    cluster.run(500);
    return cluster.simulation.trace.hex();
  };
  assert.equal(hashOfRun(), hashOfRun());
});
