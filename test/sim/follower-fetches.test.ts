import assert from "node:assert/strict";
import { test } from "node:test";
import { Apis } from "../../src/core/protocol/apis.ts";
import { batchOf } from "../../src/core/storage/testing/batches.ts";
import { StoryCluster } from "./story/cluster.ts";
import { NOT_DURABLE } from "./story/options.ts";

const FOLLOWERS = [2, 3];
/** Time in which a response reaches a follower, in ms. */
const TRANSIT_MS = 0.5;

/** Starts a cluster with the topic `t`, whose partitions broker 1 leads. */
function start(properties: Record<string, string> = {}, partitions = 2): StoryCluster {
  const cluster = new StoryCluster({ properties }).boot();
  const replicas = Array.from({ length: partitions }, () => [1, ...FOLLOWERS]);
  cluster.createTopic("t", replicas);
  cluster.run(100);
  return cluster;
}

/** Writes records one by one, and returns at the moment when the last is acknowledged. */
function produce(cluster: StoryCluster, index: number, count: number): void {
  for (let i = 0; i < count; i++) {
    const errors: string[] = [];
    cluster.beginWrite("x", { partition: index }, ({ error }) => errors.push(error));
    while (errors.length === 0) cluster.run(0.05);
    assert.deepEqual(errors, ["NONE"]);
  }
}

/** Returns up to which offset each follower serves the partition. */
function readableOnFollowers(cluster: StoryCluster, partition: number): number[] {
  const topics = [{ topic: "t", partitions: [{ partition, fetchOffset: 0, partitionMaxBytes: 1 }] }];
  const offsets: number[] = [];
  for (const id of FOLLOWERS) {
    cluster.call(id, Apis.Fetch, 12, { maxWaitMs: 0, minBytes: 0, topics }, ({ responses }) => {
      offsets.push(responses[0].partitions[0].highWatermark);
    });
  }
  cluster.until(() => offsets.length === FOLLOWERS.length, 100, "the followers respond");
  return offsets;
}

// With durable acknowledgement, each follower fetches once more to report its sync.
const cluster = start(NOT_DURABLE);

test("under load, a Produce request takes at most 2.2 fetches, and the last commit arrives within 5 ms", () => {
  const fetches = (): number => cluster.node(1).serverMetrics?.requests[Apis.Fetch.key] ?? Number.NaN;
  produce(cluster, 0, 10);
  const before = fetches();
  produce(cluster, 0, 40);
  const perRequest = (fetches() - before) / 40;
  assert.ok(perRequest <= 2.2, `${perRequest} fetches per request`);
  cluster.run(5 + TRANSIT_MS);
  assert.deepEqual(readableOnFollowers(cluster, 0), [50, 50]);
});

test("followers learn of a commit immediately if the partition was idle, even beside a busy one", () => {
  produce(cluster, 1, 10);
  cluster.run(200);
  produce(cluster, 0, 10);
  produce(cluster, 1, 1);
  cluster.run(TRANSIT_MS);
  assert.deepEqual(readableOnFollowers(cluster, 1), [11, 11]);
});

test("with a replica selector, followers learn of every commit immediately", () => {
  const selecting = start({ "replica.selector.class": "org.apache.kafka.common.replica.RackAwareReplicaSelector" });
  produce(selecting, 0, 10);
  selecting.run(TRANSIT_MS);
  assert.deepEqual(readableOnFollowers(selecting, 0), [10, 10]);
});

/** Starts a cluster whose followers have caught up with nine idle partitions. */
function startIdle(properties: Record<string, string> = {}): StoryCluster {
  const idle = start(properties, 9);
  produce(idle, 0, 1);
  idle.run(1000);
  return idle;
}

/** Sends a megabyte to each of the first eight partitions. Returns a function that counts those on a follower. */
function writeInBulk(busy: StoryCluster, acks = -1): () => number {
  const partitionData = Array.from({ length: 8 }, (_, index) => ({ index, records: batchOf(["x".repeat(1e6)]) }));
  const body = { acks, timeoutMs: 5000, topicData: [{ name: "t", partitionData }] };
  busy.call(1, Apis.Produce, 9, body, () => {}, "backfill");
  return () =>
    partitionData.filter(({ index }) => (busy.node(2).replicas?.partition("t", index)?.log?.sizeInBytes ?? 0) > 1e6)
      .length;
}

/** Returns the most megabytes of a bulk write that a follower gets at once. */
function largestStep(busy: StoryCluster, acks = -1): number {
  const copied = writeInBulk(busy, acks);
  let largest = 0;
  for (let before = 0; before < 8; before = copied()) {
    busy.run(0.05);
    largest = Math.max(largest, copied() - before);
  }
  return largest;
}

test("a follower that has caught up takes at most 4 MiB at a time, unless its limit is configured", () => {
  assert.equal(largestStep(startIdle()), 4);
  assert.equal(largestStep(startIdle({ "replica.fetch.response.max.bytes": "10485760" })), 8);
});

test("beside a quiet partition, bulk writes get a quarter of a response if their producer waits for the followers", () => {
  const steps = [-1, 1].map((acks) => {
    const busy = startIdle();
    produce(busy, 8, 1);
    return largestStep(busy, acks);
  });
  assert.deepEqual(steps, [1, 4]);
});

test("a quiet partition's record is acknowledged before the bulk writes that came first are copied", () => {
  const busy = startIdle();
  produce(busy, 8, 1);
  const copied = writeInBulk(busy);
  while (copied() === 0) busy.run(0.05);
  produce(busy, 8, 1);
  assert.ok(copied() < 8, "the record has waited for all of them");
  busy.until(() => copied() === 8, 1000, "the bulk writes are copied");
});

test("followers fetch a new topic at once, and keep their connections and sessions", () => {
  const idle = startIdle({ "replica.fetch.wait.max.ms": "10000" });
  const traffic = (): number[] => {
    const { connectionsAccepted = 0, connectionsClosed = 0 } = idle.node(1).serverMetrics ?? {};
    return [connectionsAccepted, connectionsClosed];
  };
  const before = traffic();
  idle.createTopic("new", [[1, ...FOLLOWERS]]);
  idle.run(50);
  const errors: string[] = [];
  idle.beginWrite("x", { topic: "new" }, ({ error }) => errors.push(error));
  idle.run(50);
  assert.deepEqual(errors, ["NONE"]);
  assert.deepEqual(traffic(), before);
});
