import assert from "node:assert/strict";
import { test } from "node:test";
import { Apis } from "../../src/core/protocol/apis.ts";
import { START_WALL_MS } from "../../src/sim/kernel/simulation.ts";
import { StoryCluster } from "./story/cluster.ts";

test("an idle producer is forgotten at the first check after producer.id.expiration.ms", () => {
  const properties = { "producer.id.expiration.ms": "4000", "producer.id.expiration.check.interval.ms": "1000" };
  const cluster = new StoryCluster({ nodes: 1, properties }).open();
  cluster.write("x", { producerId: 7, producerEpoch: 0, baseSequence: 0 });
  const producersAfter = (ms: number) => {
    cluster.run(ms);
    const { topics } = cluster.request(1, Apis.DescribeProducers, 0, {
      topics: [{ name: "t", partitionIndexes: [0] }],
    });
    return topics[0].partitions[0].activeProducers.map(({ producerId }) => producerId);
  };
  assert.deepEqual([producersAfter(2000), producersAfter(3500)], [[7], []]);
});

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;
const OFTEN = { "producer.id.expiration.check.interval.ms": "1000" };

/** Sends the first batch of a producer that backfills events from last week, and returns its offset. */
function backfill(cluster: StoryCluster, producerId = 7): number {
  return cluster.write("x", { producerId, producerEpoch: 0, baseSequence: 0, timestamp: START_WALL_MS - 5 * DAY_MS });
}

/** Lets `ms` pass, and then the check for idle producers. */
function idle(cluster: StoryCluster, ms: number): void {
  cluster.skipTime(ms);
  cluster.run(3000);
}

test("a producer with old timestamps expires a day after its last append, not sooner", () => {
  const cluster = new StoryCluster({ nodes: 1, properties: OFTEN }).open();
  backfill(cluster);
  idle(cluster, 23 * HOUR_MS);
  assert.equal(backfill(cluster), 0, "the retry is recognized");
  idle(cluster, 2 * HOUR_MS);
  assert.equal(backfill(cluster), 1, "the producer is forgotten");
});

test("the next leader recognizes a late retry with old timestamps", () => {
  const cluster = new StoryCluster({ properties: OFTEN }).open([1, 2, 3]);
  backfill(cluster);
  idle(cluster, HOUR_MS);
  cluster.shutdown(1);
  cluster.untilLeader(2);
  assert.equal(backfill(cluster), 0);
});

test("a snapshot keeps the time of each producer's last append across a restart", () => {
  const cluster = new StoryCluster({ nodes: 1, properties: OFTEN }).boot();
  cluster.createTopic("t", [1], { "internal.segment.bytes": "10000" });
  for (let producerId = 0; producerId < 250; producerId++) backfill(cluster, producerId);
  cluster.write("a newer record", { producerId: 1000, producerEpoch: 0, baseSequence: 0 });
  cluster.shutdown(1);
  cluster.restart(1);
  cluster.untilLeader(1);
  idle(cluster, 23 * HOUR_MS);
  assert.equal(backfill(cluster, 0), 0, "the retry is recognized");
  idle(cluster, 2 * HOUR_MS);
  assert.equal(backfill(cluster, 0), 251, "the producer is forgotten");
});

/** Asserts that a leader which has not seen the append keeps the producer as if it had. */
function assertKeepsForADay(cluster: StoryCluster): void {
  idle(cluster, 23 * HOUR_MS);
  assert.equal(backfill(cluster), 0, "the retry is recognized");
  idle(cluster, 2 * HOUR_MS);
  assert.equal(backfill(cluster), 1, "the producer is forgotten");
}

test("a broker that has replayed its log after a crash recognizes a retry with old timestamps", () => {
  const cluster = new StoryCluster({ nodes: 1, properties: OFTEN }).open();
  backfill(cluster);
  cluster.kill(1, true);
  cluster.restart(1);
  cluster.untilLeader(1);
  assertKeepsForADay(cluster);
});

test("a leader that has just caught up recognizes a retry with old timestamps", () => {
  const cluster = new StoryCluster({ properties: OFTEN }).open([1, 2, 3]);
  cluster.shutdown(2);
  backfill(cluster);
  cluster.restart(2);
  cluster.untilInSync();
  cluster.shutdown(1);
  cluster.untilLeader(2);
  assertKeepsForADay(cluster);
});
