import assert from "node:assert/strict";
import { test } from "node:test";
import { Apis } from "../../src/core/protocol/apis.js";
import { ErrorCode } from "../../src/core/protocol/errors.js";
import { batchOf } from "../../src/core/storage/testing/batches.js";
import { SimulatedCluster } from "./simulated-cluster.js";

const FOLLOWERS = [2, 3];
/** Time in which a response reaches a follower, in ms. */
const TRANSIT_MS = 0.5;

/** Starts a cluster with the topic `t`, whose partitions broker 1 leads. */
function start(properties: Record<string, string> = {}, partitions = 2): SimulatedCluster {
  const cluster = new SimulatedCluster({ properties });
  cluster.startAll();
  cluster.untilReady();
  const assignments = Array.from({ length: partitions }, (_, partitionIndex) => ({
    partitionIndex,
    brokerIds: [1, ...FOLLOWERS],
  }));
  const topics = [{ name: "t", numPartitions: -1, replicationFactor: -1, assignments }];
  cluster.request(1, Apis.CreateTopics, 7, { topics, timeoutMs: 5000 });
  cluster.run(100);
  return cluster;
}

/** Writes records one by one, and returns at the moment when the last is acknowledged. */
function produce(cluster: SimulatedCluster, index: number, count: number): void {
  for (let i = 0; i < count; i++) {
    let errorCode: number | null = null;
    const topicData = [{ name: "t", partitionData: [{ index, records: batchOf(["x"]) }] }];
    cluster.call(1, Apis.Produce, 9, { acks: -1, timeoutMs: 5000, topicData }, ({ responses }) => {
      ({ errorCode } = responses[0].partitionResponses[0]);
    });
    while (errorCode === null) cluster.run(0.05);
    assert.equal(errorCode, ErrorCode.NONE);
  }
}

/** Returns up to which offset each follower serves the partition. */
function readableOnFollowers(cluster: SimulatedCluster, partition: number): number[] {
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

const cluster = start();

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

test("a follower that has caught up takes at most 4 MiB at a time, unless its limit is configured", () => {
  const largestStep = (properties: Record<string, string>): number => {
    const busy = start(properties, 8);
    produce(busy, 0, 1);
    const partitionData = Array.from({ length: 8 }, (_, index) => ({ index, records: batchOf(["x".repeat(1e6)]) }));
    let isDone = false;
    busy.call(1, Apis.Produce, 9, { acks: -1, timeoutMs: 5000, topicData: [{ name: "t", partitionData }] }, () => {
      isDone = true;
    });
    const copied = (): number =>
      partitionData.filter(({ index }) => (busy.node(2).replicas?.partition("t", index)?.log?.sizeInBytes ?? 0) > 1e6)
        .length;
    let largest = 0;
    while (!isDone) {
      const before = copied();
      busy.run(0.05);
      largest = Math.max(largest, copied() - before);
    }
    return largest;
  };
  assert.deepEqual([largestStep({}), largestStep({ "replica.fetch.response.max.bytes": "10485760" })], [4, 8]);
});
