import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { listUndoable } from "../../../src/admin/undo.ts";
import { Apis } from "../../../src/core/protocol/apis.ts";
import type { SharePartition } from "../../../src/core/shares/share-partition.ts";
import { DEFAULT_STORAGE_CONFIG } from "../../../src/core/storage/log-config.ts";
import { batchOf } from "../../../src/core/storage/testing/batches.ts";
import { chooseGroups, chooseSharePartitions } from "../../../src/runtime/metrics/group-choice.ts";
import { START_WALL_MS } from "../../../src/sim/kernel/simulation.ts";
import { StoryCluster } from "../story/cluster.ts";
import { NOT_DURABLE } from "../story/options.ts";
import { ALL_BROKERS } from "../story/topics.ts";

const SMALL = { "holdfast.memory.limit.bytes": String(256 << 20), "offsets.topic.replication.factor": "1" };
const OFTEN = { "producer.id.expiration.check.interval.ms": "1000" };
const JOBS = 600;

function limitReplayedProducers(t: TestContext): void {
  t.mock.property(DEFAULT_STORAGE_CONFIG, "maxReplayedProducers", JOBS / 2);
}

/** Sends a producer's first batch, and returns its offset. Only producer 0 has a timestamp of today. */
function send(cluster: StoryCluster, producerId: number): number {
  const timestamp = START_WALL_MS - (producerId === 0 ? 0 : 3 * 86_400_000);
  return cluster.write("x", { producerId, producerEpoch: 0, baseSequence: 0, timestamp });
}

function producersOn(cluster: StoryCluster, id: number): number {
  const { topics } = cluster.request(id, Apis.DescribeProducers, 0, { topics: [{ name: "t", partitionIndexes: [0] }] });
  return topics[0].partitions[0].activeProducers.length;
}

/** Runs jobs until the brokers have forgotten them, and then a backfill with as many producers. Returns its first. */
function backfillAfterOldJobs(cluster: StoryCluster): number {
  for (let id = 1; id <= JOBS; id++) send(cluster, id);
  cluster.skipTime(25 * 3_600_000);
  cluster.run(3000);
  for (let id = JOBS + 1; id <= 2 * JOBS; id++) send(cluster, id);
  return JOBS + 1;
}

test("a replica that catches up drops expired producers, but recognizes all retries of a backfill", () => {
  const cluster = new StoryCluster({ properties: OFTEN }).open([1, 2, 3]);
  cluster.shutdown(2);
  const first = backfillAfterOldJobs(cluster);
  cluster.start(2);
  cluster.untilInSync();
  cluster.shutdown(1);
  cluster.untilLeader(2);
  assert.ok(producersOn(cluster, 2) < 1.5 * JOBS);
  assert.deepEqual([send(cluster, first), send(cluster, 2 * JOBS)], [JOBS, 2 * JOBS - 1]);
});

test("a replica that has truncated its log recognizes all retries of a backfill", () => {
  const cluster = new StoryCluster({ properties: OFTEN }).open([1, 2, 3]);
  const first = backfillAfterOldJobs(cluster);
  const heal = cluster.isolate(1);
  cluster.write("diverging", { acks: 1, producerId: 5000, producerEpoch: 0, baseSequence: 0 });
  cluster.until(() => cluster.leads(2), 5000, "broker 2 leads");
  heal();
  cluster.untilLeader(2);
  cluster.untilInSync();
  cluster.shutdown(2);
  cluster.untilLeader(1);
  assert.equal(send(cluster, first), JOBS);
});

test("an in-sync replica recognizes the retries of all producers with old timestamps", () => {
  const cluster = new StoryCluster().open([1, 2, 3]);
  for (let id = 0; id <= JOBS; id++) send(cluster, id);
  cluster.shutdown(1);
  cluster.run(1000);
  assert.equal(send(cluster, 1), 1);
});

test("a recovery after a crash recognizes all retries of a backfill", () => {
  const cluster = new StoryCluster({ nodes: 1 }).open();
  for (let id = 0; id <= JOBS; id++) send(cluster, id);
  cluster.kill(1);
  cluster.start(1);
  cluster.untilReady();
  cluster.run(500);
  assert.deepEqual([send(cluster, 0), send(cluster, 1), send(cluster, JOBS)], [0, 1, JOBS]);
});

test("a recovery that brings back too many producers drops the expired ones", (t) => {
  limitReplayedProducers(t);
  const cluster = new StoryCluster({ nodes: 1 }).open();
  for (let id = 0; id <= JOBS; id++) send(cluster, id);
  cluster.kill(1);
  cluster.start(1);
  cluster.untilReady();
  cluster.run(500);
  assert.ok(producersOn(cluster, 1) < JOBS / 2);
  assert.deepEqual([send(cluster, 0), send(cluster, JOBS)], [0, JOBS]);
});

test("a recovery with a clock that is days ahead keeps all producers", (t) => {
  limitReplayedProducers(t);
  const cluster = new StoryCluster({
    nodes: 1,
    properties: { "producer.id.expiration.ms": String(4 * 86_400_000) },
  }).open();
  for (let id = 0; id <= JOBS; id++) send(cluster, id);
  cluster.kill(1);
  cluster.sleep(2 * 86_400_000);
  cluster.start(1);
  cluster.untilReady();
  cluster.run(500);
  assert.equal(send(cluster, 1), 1);
});

test("a scrape omits the groups that have been idle longest", async () => {
  const cluster = new StoryCluster({ nodes: 1, properties: SMALL }).open();
  cluster.request(1, Apis.FindCoordinator, 3, { key: "g", keyType: 0 });
  cluster.run(1000);
  const topics = [{ name: "t", partitions: [{ partitionIndex: 0, committedOffset: 0 }] }];
  for (const number of [...Array(40).keys(), 0])
    cluster.request(1, Apis.OffsetCommit, 8, { groupId: String(number).padEnd(30_000), topics });
  const { groups, config } = cluster.node(1);
  const { chosen, omitted } = await chooseGroups(groups?.shards() ?? [], config.memory);
  const numbers = chosen.map(({ groupId }) => Number(groupId));
  assert.deepEqual(numbers.slice(0, 3), [0, 39, 38]);
  assert.ok(!numbers.includes(1));
  assert.equal(omitted, 40 - chosen.length);
});

test("a scrape omits the share partitions with the fewest records in flight", () => {
  const { memory } = new StoryCluster({ nodes: 1, properties: SMALL }).open().node(1).config;
  const place = { key: { groupId: "g".repeat(30_000) }, partition: { topic: "t" } };
  const all = Array.from({ length: 100 }, (_, endOffset) => ({ ...place, records: { startOffset: 0, endOffset } }));
  const chosen = chooseSharePartitions(all as unknown as SharePartition[], memory);
  assert.deepEqual(chosen, all.slice(-24).reverse());
});

test("the undo lists more deleted topics than fit into one turn", async () => {
  const cluster = new StoryCluster({ nodes: 1 }).open();
  const names = Array.from({ length: 300 }, (_, number) => `job-${number}`);
  const topics = names.map((name) => ({ name, numPartitions: 1, replicationFactor: 1 }));
  cluster.request(1, Apis.CreateTopics, 7, { topics, timeoutMs: 5000 });
  cluster.run(1000);
  cluster.request(1, Apis.DeleteTopics, 5, { topicNames: names, timeoutMs: 5000 });
  const { entries } = await cluster.admin(listUndoable);
  assert.deepEqual(entries.map(({ topic }) => topic).sort(), names.sort());
});

test("the removed records of more topics than fit into one turn expire", () => {
  const cluster = new StoryCluster({ nodes: 1, properties: NOT_DURABLE }).open();
  const forAll = <T>(fields: T) => Array.from({ length: 300 }, (_, number) => ({ name: `job-${number}`, ...fields }));
  cluster.request(1, Apis.CreateTopics, 7, {
    topics: forAll({ numPartitions: 1, replicationFactor: 1 }),
    timeoutMs: 5000,
  });
  cluster.run(1000);
  const records = batchOf(["x"], { timestamp: START_WALL_MS });
  const topicData = forAll({ partitionData: [{ index: 0, records }] });
  cluster.request(1, Apis.Produce, 9, { acks: -1, timeoutMs: 5000, topicData });
  cluster.request(1, Apis.DeleteRecords, 2, {
    topics: forAll({ partitions: [{ partitionIndex: 0, offset: 1 }] }),
    timeoutMs: 20_000,
  });
  const copies = () => cluster.node(1).logs?.context.retained.list().length;
  assert.equal(copies(), 300);
  cluster.setConfigs({ "holdfast.undo.window.ms": "1" }, ALL_BROKERS);
  cluster.until(() => copies() === 0, 1000, "all copies are erased");
});
