import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom } from "../../src/core/base/random.ts";
import { Apis } from "../../src/core/protocol/apis.ts";
import { ErrorCode } from "../../src/core/protocol/errors.ts";
import type { Partition } from "../../src/core/replication/partition.ts";
import type { ReplicaManager } from "../../src/core/replication/replica-manager.ts";
import { ProducerState } from "../../src/core/storage/producers/producer-state.ts";
import { RemoteSegments, type Span } from "../../src/core/tiers/remote-segments.ts";
import { START_WALL_MS } from "../../src/sim/kernel/simulation.ts";
import { replaceMethod } from "../../src/sim/planted/plant.ts";
import { sampleSize } from "../support/variants.ts";
import type { StoryCluster } from "./story/cluster.ts";
import { type Configs, NO_UNDO, ROUND_MS } from "./story/options.ts";
import { electBehindStore, PER_SEGMENT, storedSegments, TIERED, tieredCluster, untilOffloaded } from "./story/tiers.ts";
import { ALL_BROKERS } from "./story/topics.ts";

const [MAX_TIMESTAMP, EARLIEST_LOCAL, LATEST_TIERED, EARLIEST_PENDING] = [-3, -4, -5, -6];

/** Returns one broker with the offsets 0 to 29 only in the store, and 30 to 34 only on its disk. */
function offloaded(configs: Configs = {}, properties?: Configs): StoryCluster {
  const cluster = tieredCluster({ properties });
  cluster.createTopic("t", [1], { ...TIERED, ...configs });
  cluster.fill(3.5 * PER_SEGMENT);
  untilOffloaded(cluster, 30);
  return cluster;
}

function startsInStore(cluster: StoryCluster): number[] {
  return storedSegments(cluster).map(({ info }) => info.startOffset);
}

test("fetches and every kind of offset query cover both tiers, also after a restart", () => {
  const cluster = tieredCluster();
  cluster.createTopic("t", [1], TIERED);
  assert.deepEqual(
    [EARLIEST_LOCAL, LATEST_TIERED, EARLIEST_PENDING].map((spec) => cluster.offsetFor(spec)),
    [0, -1, -1],
  );
  cluster.fill(17);
  cluster.fill(1, { timestamp: START_WALL_MS + 500 });
  cluster.fill(17);
  untilOffloaded(cluster, 30);
  for (const stop of [() => cluster.shutdown(1), () => cluster.kill(1), () => {}]) {
    cluster.assertReadable();
    const specs = [MAX_TIMESTAMP, EARLIEST_LOCAL, LATEST_TIERED, EARLIEST_PENDING];
    assert.deepEqual(
      specs.map((spec) => cluster.offsetFor(spec)),
      [17, 30, 29, 30],
    );
    for (let offset = 0; offset < 35; offset++) {
      assert.equal(cluster.offsetFor(START_WALL_MS + offset), Math.min(offset, 17));
      assert.equal(cluster.read(offset).values[offset], cluster.written[offset]);
    }
    assert.equal(cluster.offsetFor(START_WALL_MS + 501), -1);
    stop();
    if (cluster.running().length === 0) cluster.restart(1);
  }
  cluster.fill(1, { timestamp: START_WALL_MS + 900 });
  assert.deepEqual(
    [START_WALL_MS + 501, MAX_TIMESTAMP].map((spec) => cluster.offsetFor(spec)),
    [35, 35],
  );
});

test("a store that is down or slow delays neither writes nor local reads, and loses nothing", () => {
  const cluster = offloaded();
  cluster.createTopic("local", [1]);
  cluster.fill(1, { topic: "local" });
  cluster.store.latencyMs = 100_000;
  const before = cluster.nowMs;
  const topics = ["t", "local"].map((topic) => ({ topic, partitions: [{ partitionMaxBytes: 4000 }] }));
  const { responses } = cluster.request(1, Apis.Fetch, 12, { topics, minBytes: 1 });
  const [remote, local] = responses.map(({ partitions }) => partitions[0]);
  assert.deepEqual([remote.errorCode, remote.records?.length, local.records?.length !== 0], [0, 0, true]);
  cluster.fill(PER_SEGMENT);
  assert.equal(cluster.read(30).values.length, 45);
  assert.ok(cluster.nowMs - before < 100);
  cluster.setConfigs({ "remote.list.offsets.request.timeout.ms": "50" }, ALL_BROKERS);
  assert.equal(cluster.listOffset(START_WALL_MS).errorCode, ErrorCode.REQUEST_TIMED_OUT);
  cluster.until(() => cluster.fetch(0).records?.length !== 0, 200_000, "a read that is always late delivers");

  Object.assign(cluster.store, { latencyMs: 5, isDown: true });
  cluster.kill(1);
  cluster.restart(1);
  cluster.fill(3 * PER_SEGMENT);
  cluster.run(20_000);
  assert.equal(cluster.read(0).errorCode, ErrorCode.KAFKA_STORAGE_ERROR);
  assert.ok(cluster.log().localLogStartOffset <= 40);
  const events = cluster.node(1).replicas?.partition("__remote_log_metadata", 0)?.highWatermark ?? 0;
  assert.ok(events <= 10, `the retries wrote ${events} records`);
  cluster.store.isDown = false;
  untilOffloaded(cluster, 70);
  cluster.run(ROUND_MS);
  cluster.assertReadable();
});

test("a fetch that waits for no bytes still gets its remote records", () => {
  assert.ok(offloaded().fetch(0, { minBytes: 0 }).records?.length);
});

test("a flipped bit in any remote object never changes what a consumer gets", () => {
  const cluster = offloaded();
  const random = new SeededRandom(1);
  const { objects } = storedSegments(cluster)[1];
  const records = objects.get("records") as Uint8Array;
  const batchBytes = records.length / PER_SEGMENT;
  let refused = 0;
  for (let trial = 0; trial < sampleSize(60, 3000); trial++) {
    // Most flips are in the first 27 bytes of a batch, which the CRC covers only in part.
    const at = random.below(PER_SEGMENT) * batchBytes + random.below(trial % 5 === 0 ? batchBytes : 27);
    const bit = 1 << random.below(8);
    const from = 10 + random.below(PER_SEGMENT);
    records[at] ^= bit;
    const { values, errorCode } = cluster.read(from);
    assert.deepEqual(values.slice(from), cluster.written.slice(from, Math.max(from, values.length)), `byte ${at}`);
    if (values.length < 35) refused++;
    // The read ahead may have been the one that failed.
    assert.ok(values.length === 35 || errorCode === ErrorCode.KAFKA_STORAGE_ERROR);
    records[at] ^= bit;
    cluster.run(3000 + ROUND_MS);
  }
  assert.ok(refused > 20);
  for (const index of ["offset", "timestamp"] as const) (objects.get(index) as Uint8Array)[3] ^= 8;
  cluster.kill(1);
  cluster.restart(1);
  assert.equal(cluster.offsetFor(START_WALL_MS + 17), 17);
  assert.deepEqual(cluster.read(18).values.slice(18), cluster.written.slice(18));
  assert.match(cluster.transcript(2000), /its offset index does not match its checksum/);
});

test("retention, DeleteRecords and the deletion of a topic remove remote segments", () => {
  const cluster = offloaded({}, NO_UNDO);
  cluster.deleteRecords(13);
  cluster.until(() => storedSegments(cluster).length === 2, 5000, "the first segment is deleted");
  cluster.assertReadable(13);
  assert.equal(cluster.offsetFor(START_WALL_MS), 13);
  assert.equal(cluster.read(12).errorCode, ErrorCode.OFFSET_OUT_OF_RANGE);
  cluster.fill(2 * PER_SEGMENT);
  cluster.setConfigs({ "retention.bytes": "20000" });
  cluster.run(5000);
  assert.deepEqual(startsInStore(cluster), [30, 40]);
  cluster.assertReadable(30);
  cluster.setConfigs({ "retention.ms": "600000" });
  cluster.skipTime(700_000);
  cluster.run(5000);
  assert.deepEqual(startsInStore(cluster), []);
  cluster.assertReadable(55);
  cluster.fill(2 * PER_SEGMENT + 1, { timestamp: START_WALL_MS + Math.ceil(cluster.nowMs) });
  untilOffloaded(cluster, 75);
  cluster.store.isDown = true;
  cluster.deleteTopic();
  cluster.kill(1);
  cluster.restart(1);
  cluster.store.isDown = false;
  cluster.until(() => storedSegments(cluster).length === 0, 5000, "the topic's segments are deleted");
});

test("disks that filled up during an outage of the store are freed afterwards", () => {
  const properties = { "holdfast.disk.reserve.bytes": "200000", "log.segment.delete.delay.ms": "100" };
  const cluster = tieredCluster({ nodes: 3, properties });
  cluster.createTopic("t", [1, 2, 3], TIERED);
  cluster.store.isDown = true;
  for (const id of cluster.ids) cluster.disk(id).behaviour.capacityBytes = 400_000;
  // The brokers see the new size at their next measurement.
  cluster.run(1000);
  assert.throws(() => cluster.fill(400), { actual: "KAFKA_STORAGE_ERROR" });
  cluster.run(2000);
  cluster.store.isDown = false;
  cluster.run(10_000);
  cluster.fill(PER_SEGMENT);
  cluster.assertReadable();
});

test("a replica restores a producer snapshot before it offloads, and is fetched again if it loses one later", () => {
  const cluster = tieredCluster({ nodes: 3 });
  cluster.createTopic("t", [1, 2], { ...TIERED, "local.retention.bytes": "-2" });
  cluster.fill(35);
  const snapshots = (): string[] => cluster.files(2, "/data/t-0").filter((name) => name.endsWith(".snapshot"));
  const restartWithout = (names: readonly string[]): void => {
    for (const name of names) cluster.log(2).snapshots.remove(Number.parseInt(name, 10));
    cluster.kill(2);
    cluster.restart(2);
  };
  const atLocalStart = `${"30".padStart(20, "0")}.snapshot`;
  cluster.run(5000);
  restartWithout([atLocalStart]);
  cluster.setConfigs(TIERED);
  untilOffloaded(cluster, 30, 2);
  assert.ok(snapshots().includes(atLocalStart));
  cluster.run(1000);
  restartWithout(snapshots());
  cluster.until(() => /A damaged log was replaced/.test(cluster.transcript()), 20_000, "the replica is fetched again");
  assert.ok(snapshots().includes(atLocalStart));
  cluster.assertReadable(0, 2);
});

test("a producer snapshot that no roll has synced survives a power loss once its records are offloaded", () => {
  for (const seed of [1, 2, 3, 4]) {
    const cluster = tieredCluster({ nodes: 1, seed });
    cluster.createTopic("t", [1], { ...TIERED, "local.retention.bytes": "-2" });
    cluster.fill(15);
    cluster.run(5000);
    // A checkpoint writes such a snapshot if a truncation has emptied the last segment.
    const state = new ProducerState();
    state.clear(10);
    cluster.log().snapshots.remove(10);
    cluster.log().snapshots.take(state);
    cluster.log().context.ports.disk.syncDirectorySync("/data/t-0");
    cluster.setConfigs(TIERED);
    untilOffloaded(cluster, 10);
    cluster.run(100);
    cluster.kill(1, true);
    cluster.restart(1);
    cluster.run(2000);
    assert.doesNotMatch(cluster.transcript(200), /damaged/);
    cluster.assertReadable();
  }
});

test("a replica that has lost its producer snapshots still knows that after another restart", () => {
  for (const hasQuorum of [true, false]) {
    const cluster = tieredCluster({ nodes: 3 });
    cluster.createTopic("t", [1, 2], TIERED);
    cluster.fill(35);
    untilOffloaded(cluster, 30, 2);
    cluster.run(5000);
    const snapshots = (): string[] => cluster.files(2, "/data/t-0").filter((name) => name.endsWith(".snapshot"));
    for (const name of snapshots()) cluster.log(2).snapshots.remove(Number.parseInt(name, 10));
    cluster.kill(2);
    cluster.store.isDown = true;
    const heals = hasQuorum ? [] : [1, 3].map((other) => cluster.cut(2, other));
    cluster.start(2);
    cluster.run(8000);
    assert.deepEqual(snapshots(), [], "no snapshot is taken of the incomplete state");
    cluster.kill(2);
    for (const heal of heals) heal();
    cluster.store.isDown = false;
    cluster.restart(2);
    cluster.until(
      () => /A follower continues after/.test(cluster.transcript(200)),
      20_000,
      "the replica is fetched again",
    );
    cluster.until(() => cluster.partition().isr.includes(2), 20_000, "the replica is in sync");
    assert.ok(snapshots().includes(`${"30".padStart(20, "0")}.snapshot`));
  }
});

test("an idle partition is uploaded after segment.ms", () => {
  const cluster = tieredCluster();
  cluster.createTopic("t", [1], { ...TIERED, "segment.ms": "5000" });
  cluster.fill(1, { timestamp: START_WALL_MS + Math.floor(cluster.nowMs) });
  const elapsedMs = cluster.until(
    () => storedSegments(cluster).length === 1,
    5000 + 2 * ROUND_MS,
    "the record is uploaded",
  );
  assert.ok(elapsedMs > 4900);
});

test("a record with a timestamp in the future is uploaded after segment.ms too", () => {
  const cluster = tieredCluster();
  cluster.createTopic("t", [1], { ...TIERED, "segment.ms": "5000" });
  cluster.fill(1, { timestamp: START_WALL_MS + 1_800_000 });
  cluster.until(() => storedSegments(cluster).length === 1, 5000 + 3 * ROUND_MS, "the record is uploaded");
});

test("a record with a timestamp in the future leaves the disk after local.retention.ms too", () => {
  const cluster = tieredCluster();
  cluster.createTopic("t", [1], { ...TIERED, "local.retention.bytes": "-2", "local.retention.ms": "8000" });
  cluster.fill(PER_SEGMENT + 1, { timestamp: START_WALL_MS + 1_800_000 });
  cluster.run(7000);
  assert.equal(cluster.log().localLogStartOffset, 0);
  untilOffloaded(cluster, PER_SEGMENT + 1);
  cluster.assertReadable();
});

test("a new leader repeats an interrupted upload, even if its own segment is not due", () => {
  const cluster = tieredCluster({ nodes: 3 });
  cluster.createTopic("t", [1, 2], { ...TIERED, "segment.ms": "2000" });
  cluster.fill(3);
  cluster.store.isDown = true;
  cluster.until(() => cluster.log().activeSegment.baseOffset === 3, 20_000, "the leader has closed its segment");
  cluster.setConfigs({ "segment.ms": "86400000" });
  cluster.store.isDown = false;
  cluster.store.onChange = (nodeId, uploaded) => {
    if (nodeId === 1 && uploaded !== null) for (const other of [2, 3]) cluster.cut(1, other);
  };
  cluster.until(() => storedSegments(cluster).length > 0, 20_000, "the store has objects that no broker can report");
  const interrupted = storedSegments(cluster)[0].info.id;
  cluster.kill(1);
  cluster.run(10_000);
  assert.equal(cluster.offsetFor(LATEST_TIERED), 2);
  assert.deepEqual([startsInStore(cluster), cluster.store.segments.has(interrupted)], [[0], false]);
});

test("a leader whose clock is days ahead goes on uploading, and deletes nothing by age", () => {
  const cluster = tieredCluster({ nodes: 3 });
  cluster.createTopic("first", [1], TIERED);
  cluster.run(1000);
  const { leader } = cluster.partition("__remote_log_metadata");
  const ahead = (leader % 3) + 1;
  cluster.createTopic("t", [ahead, leader], TIERED);
  cluster.disk(ahead).machine.wallOffsetMs += 8 * 86_400_000;
  cluster.fill(2 * PER_SEGMENT + 1);
  untilOffloaded(cluster, 20);
  cluster.run(5000);
  cluster.assertReadable();
});

test("disabling tiered storage and enabling it again loses no record that was still local", () => {
  const cluster = offloaded({ "local.retention.bytes": "3000" });
  cluster.setConfigs({ "local.retention.bytes": "-2" });
  cluster.fill(2 * PER_SEGMENT);
  cluster.until(() => storedSegments(cluster).length === 5, 5000, "the new segments are copied");
  assert.match(cluster.trySetConfigs({ "remote.storage.enable": "false" }) ?? "", /remote.log.delete.on.disable=true/);
  cluster.setConfigs({ "remote.storage.enable": "false", "remote.log.delete.on.disable": "true" });
  cluster.run(2000);
  assert.deepEqual(startsInStore(cluster), [30, 40]);
  cluster.assertReadable(30);
  cluster.setConfigs(TIERED);
  untilOffloaded(cluster, 50);
  cluster.assertReadable(30);
});

test("with copying disabled, remote records stay readable and retention covers both tiers", () => {
  const cluster = offloaded({}, NO_UNDO);
  assert.match(
    cluster.trySetConfigs({ "remote.log.copy.disable": "true" }) ?? "",
    /`retention.bytes` must be set to the identical/,
  );
  cluster.setConfigs({ "remote.log.copy.disable": "true", "local.retention.bytes": "-2" });
  cluster.fill(3 * PER_SEGMENT);
  cluster.run(5000);
  assert.deepEqual(startsInStore(cluster), [0, 10, 20]);
  cluster.assertReadable();
  cluster.setConfigs({ "retention.bytes": "12000" });
  cluster.run(5000);
  assert.deepEqual(startsInStore(cluster), []);
  cluster.assertReadable(50);
});

test("a topic that was compacted before it became tiered is read across its gaps", () => {
  const cluster = tieredCluster({ nodes: 1, properties: { "log.cleaner.backoff.ms": "100" } });
  cluster.createTopic("t", [1], {
    "cleanup.policy": "compact",
    "internal.segment.bytes": "10000",
    "min.cleanable.dirty.ratio": "0",
  });
  for (let i = 0; i < 45; i++) cluster.fill(1, { key: i % 10 === 3 && i < 20 ? `kept ${i}` : "same" });
  cluster.fill(PER_SEGMENT, { key: "last" });
  cluster.run(10_000);
  assert.match(cluster.trySetConfigs(TIERED) ?? "", /only supports topics with cleanup.policy=delete/);
  cluster.setConfigs({ ...TIERED, "cleanup.policy": "delete" });
  const { values } = cluster.read(0);
  assert.ok(Object.keys(values).length < 20);
  untilOffloaded(cluster, 50);
  for (let from = 0; from < 55; from++) assert.deepEqual(cluster.read(from).values.slice(from), values.slice(from));
});

test("a replica that copied a compacted log uploads it, although the log starts in a gap", () => {
  const cluster = tieredCluster({ nodes: 3, properties: { "log.cleaner.backoff.ms": "100" } });
  const compacted = { "cleanup.policy": "compact", "min.cleanable.dirty.ratio": "0", "min.insync.replicas": "1" };
  cluster.createTopic("t", [1], { ...compacted, "internal.segment.bytes": "10000" });
  cluster.fill(2 * PER_SEGMENT + 1, { key: "same" });
  cluster.run(10_000);
  const moveTo = (id: number): void => {
    cluster.reassign([id]);
    cluster.untilLeader(id);
    cluster.run(100);
  };
  moveTo(2);
  cluster.fill(2 * PER_SEGMENT, { key: "last" });
  cluster.setConfigs({ ...TIERED, "cleanup.policy": "delete" });
  const { values } = cluster.read(0);
  assert.equal(values[0], undefined);
  untilOffloaded(cluster, 30);
  cluster.kill(2);
  cluster.restart(2);
  assert.deepEqual(cluster.read(0).values, values);
  moveTo(3);
  assert.deepEqual(cluster.read(0).values, values);
});

test("a broker keeps its segments if their copies are not in its own store", () => {
  const cluster = tieredCluster();
  cluster.createTopic("t", [1], { ...TIERED, "local.retention.bytes": "-2" });
  cluster.fill(PER_SEGMENT + 1);
  cluster.run(5000);
  cluster.shutdown(1);
  cluster.store.segments.clear();
  cluster.restart(1);
  cluster.setConfigs({ "local.retention.bytes": "1" });
  cluster.run(10_000);
  cluster.assertReadable();
  assert.match(cluster.transcript(), /will be retried.*no such object/);
});

test("a leader uploads nothing to a store that lacks its remote records, and says so", () => {
  const remedies: Record<string, (cluster: StoryCluster, restore: () => void) => number> = {
    "the store is corrected": (_, restore) => {
      restore();
      return 0;
    },
    "the records are given up": (cluster) => {
      cluster.deleteRecords(30);
      return 30;
    },
  };
  for (const [name, remedy] of Object.entries(remedies)) {
    const cluster = offloaded({}, NO_UNDO);
    cluster.shutdown(1);
    const { segments, objects } = cluster.store;
    const kept = [...segments];
    segments.clear();
    objects.clear();
    cluster.restart(1);
    cluster.fill(PER_SEGMENT);
    cluster.run(5000);
    assert.deepEqual(startsInStore(cluster), [], name);
    assert.match(cluster.transcript(), /topic=t .*\/remote lacks the first and the last .* 0 to 29.*key\.prefix/);
    const start = remedy(cluster, () => {
      for (const [id, segment] of kept) segments.set(id, segment);
    });
    untilOffloaded(cluster, 40);
    cluster.assertReadable(start);
  }
});

/** Restarts the broker with an empty store, as after a typo. Returns a function that corrects the typo. */
function switchStore(cluster: StoryCluster): () => void {
  const { segments, objects } = cluster.store;
  const [keptSegments, keptObjects] = [[...segments], [...objects]];
  const restartWith = (fill: () => void): void => {
    cluster.shutdown(1);
    segments.clear();
    objects.clear();
    fill();
    cluster.restart(1);
  };
  restartWith(() => {});
  return () =>
    restartWith(() => {
      for (const [id, segment] of keptSegments) segments.set(id, segment);
      for (const [name, object] of keptObjects) objects.set(name, object);
    });
}

test("no partition is uploaded to a store that has none of the cluster's segments", () => {
  const cluster = tieredCluster();
  cluster.createTopic("t", [1], { ...TIERED, "local.retention.bytes": "-2" });
  cluster.fill(1.5 * PER_SEGMENT);
  cluster.until(() => cluster.offsetFor(LATEST_TIERED) === 9, 10_000, "the first upload");
  const correct = switchStore(cluster);
  cluster.fill(PER_SEGMENT);
  cluster.createTopic("new", [1], TIERED);
  cluster.fill(2 * PER_SEGMENT, { topic: "new" });
  cluster.run(5000);
  assert.deepEqual(startsInStore(cluster), []);
  assert.match(cluster.transcript(), /\/remote is not the store that this cluster has used.*key\.prefix.*replacement/);
  correct();
  cluster.setConfigs({ "local.retention.bytes": "1" });
  untilOffloaded(cluster, 20);
  cluster.assertReadable();
  cluster.until(
    () => storedSegments(cluster).some(({ info }) => info.topic === "new"),
    10_000,
    "the new topic's upload",
  );
});

test("a store that turns empty under a running broker, like an unmounted directory, is not used", () => {
  const cluster = offloaded();
  cluster.store.segments.clear();
  cluster.store.objects.clear();
  cluster.run(1000);
  cluster.fill(PER_SEGMENT);
  cluster.run(5000);
  assert.deepEqual([startsInStore(cluster), cluster.log().localLogStartOffset], [[], 30]);
});

test("a store that is marked as the replacement of a lost one is used", () => {
  const cluster = offloaded();
  switchStore(cluster);
  cluster.createTopic("new", [1], TIERED);
  cluster.fill(2 * PER_SEGMENT, { topic: "new" });
  cluster.run(5000);
  assert.deepEqual(startsInStore(cluster), []);
  cluster.store.objects.set("holdfast/replacement", new Uint8Array(0));
  cluster.until(
    () => storedSegments(cluster).some(({ info }) => info.topic === "new"),
    10_000,
    "the new topic's upload",
  );
});

test("a replacement store gets the records that are still local, and the others can be given up", () => {
  const cluster = offloaded();
  cluster.setConfigs({ "local.retention.bytes": "-2" });
  cluster.fill(2 * PER_SEGMENT);
  cluster.until(() => cluster.offsetFor(LATEST_TIERED) === 49, 10_000, "the uploads");
  switchStore(cluster);
  cluster.store.objects.set("holdfast/replacement", new Uint8Array(0));
  cluster.run(5000);
  assert.equal(cluster.offsetFor(-2), 0);
  cluster.deleteRecords(30);
  cluster.setConfigs({ "local.retention.bytes": "1" });
  untilOffloaded(cluster, 50);
  cluster.assertReadable(30);
  assert.deepEqual(startsInStore(cluster), [30, 40]);
});

test("uploads continue after a restart if only the oldest remote segment is missing", () => {
  const cluster = offloaded();
  cluster.shutdown(1);
  cluster.store.segments.delete(storedSegments(cluster)[0].info.id);
  cluster.restart(1);
  cluster.fill(PER_SEGMENT);
  untilOffloaded(cluster, 40);
  assert.deepEqual(startsInStore(cluster), [10, 20, 30]);
});

test("a broker without tiered storage refuses its tiered topics, and serves them again with it", () => {
  const cluster = offloaded();
  cluster.shutdown(1);
  cluster.start(1, { "remote.log.storage.system.enable": "false" });
  cluster.until(() => cluster.stopReason(1) !== null, 10_000, "the broker stops");
  assert.match(cluster.stopReason(1) ?? "", /this broker does not have tiered storage: t\. /);
  cluster.kill(1);
  cluster.restart(1);
  cluster.assertReadable();
});

test("a new replica starts after the remote segments, and serves them as leader", () => {
  const cluster = tieredCluster({ nodes: 3 });
  cluster.createTopic("t", [1], TIERED);
  cluster.fill(35);
  untilOffloaded(cluster, 30);
  cluster.reassign([2]);
  cluster.untilLeader(2);
  assert.equal(cluster.log().localLogStartOffset, 30);
  cluster.kill(2);
  cluster.restart(2);
  cluster.assertReadable();
  assert.deepEqual(startsInStore(cluster), [0, 10, 20]);
});

for (const isLost of [true, false])
  test(`a replica that is behind the store ${isLost ? "sets its records aside if their copy is lost" : "deletes its copied records"}`, () => {
    const cluster = tieredCluster({ nodes: 3 });
    cluster.createTopic("t", [2, 3, 1], TIERED);
    cluster.fill(PER_SEGMENT - 1);
    cluster.shutdown(3);
    cluster.fill(3 * PER_SEGMENT);
    for (const id of [1, 2]) untilOffloaded(cluster, 30, id);
    if (isLost) cluster.store.segments.delete(storedSegments(cluster)[0].info.id);
    cluster.start(3);
    cluster.until(() => cluster.partition().isr.length === 3, 20_000, "broker 3 is in sync");
    const kept = cluster.node(3).logs?.setAsideData.map(({ fromOffset, toOffset }) => [fromOffset, toOffset]);
    assert.deepEqual(kept, isLost ? [[0, PER_SEGMENT - 1]] : []);
  });

/** Returns a cluster in which two remote segments have different records at the offsets 10 to 19. */
function afterUncleanElection(): StoryCluster {
  const cluster = tieredCluster({ nodes: 3 });
  cluster.createTopic("t", [2, 3], { ...TIERED, "unclean.leader.election.enable": "true" });
  cluster.fill(PER_SEGMENT);
  cluster.shutdown(3);
  cluster.fill(2 * PER_SEGMENT + 1, { label: "lost" });
  untilOffloaded(cluster, 30);
  cluster.kill(2);
  electBehindStore(cluster, 3);
  cluster.written.length = PER_SEGMENT;
  cluster.fill(PER_SEGMENT + 5, { label: "kept" });
  untilOffloaded(cluster, 20);
  return cluster;
}

test("a damaged follower of an idle partition stays damaged and out of the ISR until it has all records", () => {
  for (const configs of [TIERED, {}]) {
    const cluster = tieredCluster({ nodes: 3 });
    cluster.createTopic("t", [1, 2, 3], configs);
    cluster.fill(3.5 * PER_SEGMENT);
    cluster.run(5000);
    cluster.store.latencyMs = 300;
    const damage = { offset: 5, reason: "bad bytes", expectedEnd: 35, detail: "a test" } as const;
    cluster.runOn(3, () => cluster.log(3).markDamaged(damage));
    const isInSync = () => cluster.partition().isr.includes(3);
    const isRepaired = () => {
      // The follower checks its damage after each change in the metadata and each repair, at any time.
      const replicas = cluster.node(3).replicas as ReplicaManager;
      cluster.runOn(3, () => replicas.onChanged(replicas.partition("t", 0) as Partition));
      return cluster.log(3).damage === null;
    };
    cluster.until(() => !isInSync(), 5000, "the follower has left the ISR");
    cluster.until(() => isInSync() || isRepaired(), 5000, "the follower is repaired");
    assert.deepEqual([isRepaired(), cluster.log(3).appendEndOffset], [true, 35]);
    cluster.until(isInSync, 5000, "the follower is back in the ISR");
  }
});

test("after an unclean election, no replica serves the former leader's remote records", () => {
  const cluster = afterUncleanElection();
  cluster.assertReadable();
  cluster.restart(2);
  cluster.until(() => cluster.partition().isr.length === 2, 30_000, "broker 2 is in sync");
  cluster.assertReadable(0, 2);
});

test("a planted bug is found: the lookup of a remote segment ignores the leader epoch", (t) => {
  const cluster = afterUncleanElection();
  t.after(
    replaceMethod(RemoteSegments, "find", (original) => {
      return function find(this: RemoteSegments, epoch: number, offset: number): Span | null {
        const inEpoch = (each: number) => (original as RemoteSegments["find"]).call(this, each, offset);
        return inEpoch(0) ?? inEpoch(epoch);
      };
    }),
  );
  assert.throws(() => cluster.assertReadable(), /lost 10/);
});

test("a segment stays on the disk if its copy has disappeared since it was uploaded", (context) => {
  const cluster = tieredCluster();
  cluster.createTopic("t", [1], { ...TIERED, "local.retention.bytes": "1000000" });
  cluster.fill(3.5 * PER_SEGMENT);
  cluster.run(5000);
  assert.equal(storedSegments(cluster).length, 3);
  cluster.store.segments.delete(storedSegments(cluster)[1].info.id);
  // The store loses the new uploads too.
  context.mock.method(cluster.store.segments, "set", () => cluster.store.segments);
  cluster.setConfigs({ "local.retention.bytes": "1" });
  cluster.run(5000);
  assert.equal(cluster.log().localLogStartOffset, PER_SEGMENT);
  cluster.assertReadable();
});
