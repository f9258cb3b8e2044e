import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom } from "../../src/core/base/random.ts";
import { Apis } from "../../src/core/protocol/apis.ts";
import { BROKER_PORT } from "../../src/sim/broker-program.ts";
import { DiskDamage } from "../../src/sim/disk/damage.ts";
import type { SimDisk } from "../../src/sim/disk/sim-disk.ts";
import { rebuildQuorum } from "./deletion/incidents.ts";
import type { StoryCluster } from "./story/cluster.ts";
import { NO_UNDO, NOT_DURABLE, ROUND_MS } from "./story/options.ts";
import { electBehindStore, PER_SEGMENT, storedSegments, TIERED, tieredCluster, untilOffloaded } from "./story/tiers.ts";
import { ALL_BROKERS } from "./story/topics.ts";

const INDEX = "__remote_log_metadata";

function leads(cluster: StoryCluster): boolean {
  return cluster.running().some((id) => cluster.leads(id));
}

function upload(cluster: StoryCluster, end: number): void {
  cluster.fill(end + 5 - cluster.written.length);
  untilOffloaded(cluster, end);
  cluster.run(2 * ROUND_MS);
}

/** Asserts that the log has exactly the uploaded records, and that new ones follow them on all replicas. */
function assertContinuesAt(cluster: StoryCluster, end: number, start = 0): void {
  cluster.until(() => leads(cluster), 30_000, "t has a leader");
  cluster.untilInSync(30_000);
  cluster.written.length = end;
  assert.equal(cluster.offsetFor(-1), end);
  cluster.assertReadable(start);
  cluster.fill(PER_SEGMENT + 1, { label: "new" });
  for (const id of cluster.partition().replicas) {
    untilOffloaded(cluster, end + PER_SEGMENT, id);
    cluster.assertReadable(start, id);
  }
}

/** Rebuilds the quorum on node 3, after the other voters have lost their disks. */
function rebuildOnNode3(cluster: StoryCluster): void {
  for (const id of [1, 2]) {
    cluster.disk(id).wipe();
    cluster.format(id, new Map());
  }
  rebuildQuorum(cluster, 3);
  cluster.boot(30_000);
}

function electUnclean(cluster: StoryCluster): void {
  cluster.run(3000);
  const body = { electionType: 1, topicPartitions: null, timeoutMs: 5000 };
  cluster.tryRequest(cluster.brokerIds[0], Apis.ElectLeaders, 2, body, 10_000);
  cluster.request(cluster.brokerIds[0], Apis.ElectLeaders, 2, body);
}

/** Returns a cluster in which broker 3, the only replica of t, has lost its disk and is stopped. */
function withLostReplica(prepare = (_: StoryCluster): void => {}, properties = NO_UNDO): StoryCluster {
  const cluster = tieredCluster({ nodes: 3, properties });
  cluster.createTopic("t", [3], TIERED);
  upload(cluster, 30);
  prepare(cluster);
  cluster.kill(3);
  cluster.disk(3).wipe();
  return cluster;
}

test("a partition that has lost its only replica continues after its remote segments", () => {
  const cluster = withLostReplica((before) => {
    before.deleteRecords(13);
    before.run(2 * ROUND_MS);
  });
  cluster.restart(3);
  assertContinuesAt(cluster, 30, 13);
});

test("an only replica that returns from a copy waits for the index of its remote segments", () => {
  const cluster = tieredCluster({ nodes: 5, properties: { "offsets.topic.replication.factor": "1" } });
  cluster.createTopic("first", [2], TIERED);
  cluster.until(() => cluster.node(2).image?.topics.byName.has(INDEX) === true, 30_000, "the index exists");
  const indexBroker = cluster.partition(INDEX).leader;
  const id = indexBroker === 3 ? 2 : 3;
  cluster.createTopic("t", [id], TIERED);
  cluster.run(3000);
  const older = cluster.disk(id).copyFiles();
  upload(cluster, 30);
  for (const each of [id, indexBroker]) cluster.kill(each);
  new DiskDamage(cluster.disk(id), new SeededRandom(1)).restoreCopy("/data", older);
  cluster.start(id);
  cluster.run(30_000);
  assert.deepEqual([cluster.node(id).replicas?.partition("t", 0)?.image.leader, leads(cluster)], [id, false]);
  cluster.start(indexBroker);
  cluster.until(() => leads(cluster), 30_000, "t has a leader");
  assert.equal(cluster.offsetFor(-1), 30);
});

/** Returns a cluster that has lost power right after broker 3 uploaded a segment, and that broker's earlier files. */
function afterPowerLoss(): { cluster: StoryCluster; older: ReturnType<SimDisk["copyFiles"]> } {
  const cluster = tieredCluster({ nodes: 3 });
  cluster.createTopic(INDEX, [1, 2], { "min.insync.replicas": "2" });
  cluster.createTopic("t", [3], TIERED);
  cluster.run(3000);
  const older = cluster.disk(3).copyFiles();
  cluster.fill(PER_SEGMENT + 1);
  cluster.until(() => cluster.node(1).replicas?.partition(INDEX, 0)?.log?.highWatermark === 2, 10_000, "the upload");
  // The state is saved within this time, but the high watermark is not.
  cluster.run(100);
  cluster.cutPower();
  return { cluster, older };
}

/** Starts all nodes, but keeps the index's leader from its follower until the returned function is called. */
function startWithLaggingIndex(cluster: StoryCluster): () => void {
  const unblocks = [cluster.block(1, 2, "drop", BROKER_PORT), cluster.block(2, 1, "drop", BROKER_PORT)];
  cluster.startAll();
  cluster.run(8000);
  const index = cluster.node(cluster.partition(INDEX).leader).replicas?.partition(INDEX, 0);
  assert.deepEqual([index?.isLeader, index?.log?.highWatermark, index?.log?.appendEndOffset], [true, 0, 2]);
  return () => {
    for (const unblock of unblocks) unblock();
  };
}

test("an only replica that returns from a copy waits until the index's new leader shows all committed segments", () => {
  const { cluster, older } = afterPowerLoss();
  new DiskDamage(cluster.disk(3), new SeededRandom(1)).restoreCopy("/data", older);
  const heal = startWithLaggingIndex(cluster);
  assert.deepEqual([cluster.partition().leader, leads(cluster)], [3, false]);
  heal();
  cluster.until(() => leads(cluster), 60_000, "t has a leader");
  cluster.written.length = PER_SEGMENT;
  cluster.assertReadable();
});

test("a wrong store is not claimed while the index's new leader does not show the committed segments", () => {
  const { cluster } = afterPowerLoss();
  cluster.store.segments.clear();
  cluster.store.objects.clear();
  startWithLaggingIndex(cluster)();
  cluster.until(() => /is not the store that this cluster has used/.test(cluster.transcript()), 60_000, "a warning");
  assert.deepEqual([...cluster.store.objects.keys()], []);
});

for (const nodes of [1, 3])
  test(`a tiered log serves all its records after ${nodes} of ${nodes} replicas have lost their inventory`, () => {
    const cluster = tieredCluster({ nodes });
    cluster.createTopic("t", cluster.ids, TIERED);
    upload(cluster, 30);
    for (const id of cluster.ids) untilOffloaded(cluster, 30, id);
    for (const id of cluster.ids) cluster.shutdown(id);
    for (const id of cluster.ids) cluster.prepare(id, ({ disk }) => disk.remove("/data/holdfast.inventory"));
    cluster.startAll();
    cluster.until(() => leads(cluster), 30_000, "t has a leader");
    cluster.until(() => cluster.partition().isr.length === nodes, 30_000, "t is in sync");
    cluster.fill(PER_SEGMENT, { label: "new" });
    for (const id of cluster.ids) untilOffloaded(cluster, 40, id);
    cluster.assertReadable();
  });

test("a partition whose records have all expired does not use their offsets again", () => {
  const cluster = withLostReplica((before) => {
    before.deleteRecords(33);
    before.run(2 * ROUND_MS);
  });
  cluster.restart(3);
  assertContinuesAt(cluster, 33, 33);
});

test("offsets that expired during an outage of the store are not used again either", () => {
  const cluster = withLostReplica((before) => {
    before.store.isDown = true;
    before.deleteRecords(30);
    before.run(2 * ROUND_MS);
  });
  cluster.store.isDown = false;
  cluster.restart(3);
  assertContinuesAt(cluster, 30, 30);
});

/**
 * Returns a cluster in which broker 3 leads again with the offsets 0 to 7. Meanwhile, broker 2 has deleted its own
 * history of the offsets 0 to 29, but could not save its start.
 */
function afterOtherHistoryExpired(): StoryCluster {
  const cluster = tieredCluster({ nodes: 4, controllers: 1, properties: NO_UNDO });
  cluster.createTopic(INDEX, [4], { "min.insync.replicas": "1" });
  cluster.createTopic("t", [2, 3], { ...TIERED, "unclean.leader.election.enable": "true" });
  cluster.fill(5);
  cluster.shutdown(3);
  upload(cluster, 30);
  cluster.kill(2);
  electBehindStore(cluster, 3);
  cluster.written.length = 5;
  cluster.fill(3, { label: "kept" });
  cluster.kill(3);
  cluster.start(2);
  cluster.until(() => cluster.leads(2), 30_000, "broker 2 leads");
  cluster.store.isDown = true;
  cluster.deleteRecords(30);
  cluster.run(2 * ROUND_MS);
  cluster.kill(2);
  cluster.store.isDown = false;
  cluster.start(3);
  cluster.until(() => cluster.leads(3), 30_000, "broker 3 leads");
  return cluster;
}

test("deleted segments of an earlier epoch do not raise the start of a log that has replaced their records", () => {
  afterOtherHistoryExpired().assertReadable();
});

test("deleted segments do not hide the remaining ones from a replica with a new disk", () => {
  const cluster = afterOtherHistoryExpired();
  upload(cluster, 10);
  cluster.kill(3);
  cluster.disk(3).wipe();
  cluster.restart(3);
  cluster.until(() => leads(cluster), 30_000, "t has a leader");
  cluster.written.length = 10;
  cluster.assertReadable();
});

test("a replica that is behind the store waits for it, and gives up only a segment that is missing", () => {
  const cluster = withLostReplica();
  cluster.store.isDown = true;
  cluster.start(3);
  cluster.run(30_000);
  assert.deepEqual([cluster.partition().leader, leads(cluster)], [3, false]);
  cluster.store.segments.delete(storedSegments(cluster)[2].info.id);
  cluster.store.isDown = false;
  assertContinuesAt(cluster, 20);
});

test("a crash while a replica continues from the store loses nothing", () => {
  for (const delayMs of [0, 1, 2, 4, 15]) {
    const cluster = withLostReplica(undefined, NOT_DURABLE);
    cluster.start(3);
    cluster.until(() => (cluster.log(3)?.appendEndOffset ?? 0) > 0, 30_000, "the log has restarted");
    cluster.run(delayMs);
    cluster.kill(3, delayMs % 2 === 0);
    cluster.start(3);
    cluster.untilReady(30_000);
    electUnclean(cluster);
    assertContinuesAt(cluster, 30);
  }
});

for (const stop of ["shutdown", "kill"] as const) {
  test(`after a ${stop}, the outdated survivor of a rebuilt quorum gets the uploaded records back`, () => {
    const cluster = tieredCluster({ nodes: 3 });
    cluster.createTopic("t", [1, 2, 3], TIERED);
    upload(cluster, 10);
    cluster[stop](3);
    cluster.run(10_000);
    upload(cluster, 40);
    for (const id of [1, 2]) cluster.kill(id);
    rebuildOnNode3(cluster);
    electUnclean(cluster);
    assertContinuesAt(cluster, 40);
    assert.ok([...cluster.store.objects.keys()].some((name) => name.includes("/superseded/metadata/")));
  });
}

test("segments that the index has lost are listed again from the saved state", () => {
  const cluster = tieredCluster({ nodes: 3 });
  cluster.createTopic("__remote_log_metadata", [3], { "min.insync.replicas": "1" });
  cluster.createTopic("t", [1], TIERED);
  upload(cluster, 30);
  cluster.kill(3);
  cluster.disk(3).wipe();
  cluster.restart(3);
  cluster.run(10_000);
  cluster.shutdown(1);
  cluster.restart(1);
  cluster.run(2 * ROUND_MS);
  cluster.assertReadable();
});

test("the objects of a topic that a rebuilt quorum has forgotten are kept, and those of a deleted one removed", () => {
  const cluster = tieredCluster({
    nodes: 4,
    controllers: 3,
    properties: { ...NO_UNDO, "offsets.topic.replication.factor": "1" },
  });
  cluster.createTopic("t", [4], TIERED);
  upload(cluster, 10);
  cluster.shutdown(3);
  cluster.run(5000);
  cluster.createTopic("late", [4], TIERED);
  cluster.fill(2.5 * PER_SEGMENT, { topic: "late" });
  cluster.run(3000);
  const late = storedSegments(cluster).filter(({ info }) => info.topic === "late");
  const states = (): string[] =>
    [...cluster.store.objects.keys()].filter((name) => name.includes(late[0].info.topicId));
  const saved = states();
  for (const id of [4, 1, 2]) cluster.kill(id);
  rebuildOnNode3(cluster);
  electUnclean(cluster);
  // The rebuilt metadata passes the offsets at which the topic existed.
  for (let i = 0; i < 60; i++) cluster.trySetConfigs({ "retention.ms": String(1e9 + i) });
  cluster.run(10_000);
  cluster.deleteTopic();
  cluster.run(10_000);
  assert.deepEqual([late.length, storedSegments(cluster), states()], [2, late, saved]);
  assert.match(cluster.transcript(2000), /unknown topic are kept.*topic=late/);
});

test("a topic keeps its remote records after a rebuilt quorum has forgotten that it became tiered", () => {
  const cluster = tieredCluster({ nodes: 4, controllers: 3, properties: { "offsets.topic.replication.factor": "1" } });
  cluster.createTopic("other", [4], TIERED);
  cluster.createTopic("t", [4], { ...TIERED, "remote.storage.enable": "false" });
  cluster.run(3000);
  cluster.shutdown(3);
  cluster.run(5000);
  cluster.setConfigs({ "remote.storage.enable": "true" });
  upload(cluster, 30);
  for (const id of [4, 1, 2]) cluster.kill(id);
  rebuildOnNode3(cluster);
  electUnclean(cluster);
  cluster.run(10_000);
  assert.match(cluster.transcript(2000), /not tiered has remote records.* topic=t partition=0 from=0 to=30/);
  const { retention } = cluster.request(4, Apis.DescribeCluster, 2, { includeRetention: true });
  assert.equal(retention?.replicas.find(({ topic }) => topic === "t")?.retainedOffset, 30);

  cluster.setConfigs({ "remote.storage.enable": "true" });
  cluster.setConfigs({ "holdfast.retention.hold": "false" }, ALL_BROKERS);
  cluster.run(10_000);
  cluster.assertReadable();
});
