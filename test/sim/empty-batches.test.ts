import assert from "node:assert/strict";
import { test } from "node:test";
import { RecordSender } from "../../src/admin/records/record-sender.ts";
import { Apis } from "../../src/core/protocol/apis.ts";
import { baseOffset, batchesIn, recordCount } from "../../src/core/protocol/records/batch.ts";
import { Scene } from "./backup-scene.ts";
import { StoryCluster } from "./story/cluster.ts";
import { type Configs, ROUND_MS } from "./story/options.ts";
import type { FetchOptions } from "./story/records.ts";
import { untilOffloaded } from "./story/tiers.ts";

const COMPACTED = { "cleanup.policy": "compact", "segment.ms": "1000", "min.cleanable.dirty.ratio": "0" };
const PROPERTIES = { "log.cleaner.backoff.ms": "500", "log.retention.check.interval.ms": "500" };

function compactingCluster(configs: Configs = {}, tiered = false): StoryCluster {
  const cluster = new StoryCluster({ tiered, properties: PROPERTIES }).boot();
  cluster.createTopic("t", [1, 2, 3], { ...COMPACTED, ...configs });
  return cluster;
}

/** Returns the offset of the batch. */
function send(cluster: StoryCluster, key: string, value: string | null, producerId = -1, baseSequence = -1): number {
  const producer = { producerId, producerEpoch: producerId < 0 ? -1 : 0, baseSequence };
  return cluster.write(value, { key, timestamp: cluster.wallMs, ...producer });
}

/** Leaves records at the offsets 0, 6 and 7, and five empty batches between them. */
function filled(cluster: StoryCluster): StoryCluster {
  send(cluster, "milk", "1");
  for (let sequence = 0; sequence < 5; sequence++) send(cluster, "tea", "old", 7, sequence);
  send(cluster, "tea", "2");
  cluster.run(1100);
  send(cluster, "rice", "3");
  cluster.run(5000);
  return cluster;
}

/** Returns the batches of one response: the offset of each, in parentheses if the batch is empty. */
function batches(cluster: StoryCluster, fetchOffset: number, options?: FetchOptions): string {
  const result = cluster.fetch(fetchOffset, options);
  assert.equal(result.errorCode, 0);
  return [...batchesIn(result.records ?? new Uint8Array(0))]
    .map((batch) => (recordCount(batch, 0) === 0 ? `(${baseOffset(batch, 0)})` : `${baseOffset(batch, 0)}`))
    .join(" ");
}

const STORED = "0 (1) (2) (3) (4) (5) 6";

function assertHidden(cluster: StoryCluster, broker: number): void {
  assert.ok(batches(cluster, 0, { broker, wantsEmptyBatches: true }).startsWith(STORED));
  for (const isolationLevel of [0, 1]) {
    assert.match(batches(cluster, 0, { broker, isolationLevel }), /^0 6( 7)?$/);
    assert.match(batches(cluster, 2, { broker, isolationLevel }), /^6( 7)?$/);
    assert.equal(batches(cluster, 1, { broker, isolationLevel, partitionMaxBytes: 1 }), "6");
    assert.equal(batches(cluster, 0, { broker, isolationLevel, partitionMaxBytes: 300 }), "0");
  }
}

test("every replica hides empty batches from consumers, and recognizes their retries after a restart", () => {
  const cluster = filled(compactingCluster());
  for (const id of cluster.ids) assertHidden(cluster, id);
  cluster.cutPower();
  for (const id of cluster.ids) cluster.start(id);
  cluster.untilReady(30_000);
  cluster.run(10_000);
  assertHidden(cluster, cluster.partition().leader);
  for (let sequence = 0; sequence < 5; sequence++) assert.equal(send(cluster, "tea", "old", 7, sequence), 1 + sequence);
});

test("a replica that has copied empty batches hides them, and recognizes their retries once it leads", () => {
  const cluster = compactingCluster();
  cluster.shutdown(3);
  filled(cluster).start(3);
  cluster.until(() => cluster.partition().isr.length === 3, 30_000, "the ISR is full");
  cluster.run(1000);
  assertHidden(cluster, 3);
  cluster.reassign([3, 2]);
  cluster.untilLeader(3, 30_000);
  cluster.run(1000);
  assertHidden(cluster, 3);
  for (let sequence = 0; sequence < 5; sequence++) assert.equal(send(cluster, "tea", "old", 7, sequence), 1 + sequence);
});

test("empty batches in remote segments are hidden", () => {
  const cluster = filled(compactingCluster({}, true));
  cluster.setConfigs({ "cleanup.policy": "delete" });
  cluster.setConfigs({ "remote.storage.enable": "true", "local.retention.bytes": "1" });
  untilOffloaded(cluster, 7);
  cluster.run(ROUND_MS);
  assertHidden(cluster, 1);
});

/** Returns a cluster whose first segment ends with an expired tombstone at offset 1. */
function withEmptyEnd(): StoryCluster {
  const cluster = compactingCluster({ "delete.retention.ms": "100" });
  send(cluster, "milk", "1");
  send(cluster, "tea", null);
  cluster.run(1100);
  cluster.skipTime(60_000);
  cluster.run(20_000);
  return cluster;
}

test("a fetch at the empty end of a segment gets the records of the next one", () => {
  const cluster = withEmptyEnd();
  send(cluster, "rice", "3");
  assert.equal(batches(cluster, 1, { wantsEmptyBatches: true }), "(1)");
  assert.equal(batches(cluster, 1), "2");
});

test("a fetch at the empty end of a log waits for records, and then gets the empty batch", () => {
  const cluster = withEmptyEnd();
  assert.equal(batches(cluster, 0), "0");
  assert.equal(batches(cluster, 1), "(1)");
  const startMs = cluster.nowMs;
  assert.equal(batches(cluster, 1, { maxWaitMs: 500 }), "(1)");
  assert.ok(cluster.nowMs - startMs > 500);

  const counts: number[] = [];
  const topics = [{ topic: "t", partitions: [{ partition: 0, fetchOffset: 1, partitionMaxBytes: 4000 }] }];
  const body = { topics, minBytes: 1, maxWaitMs: 5000 };
  cluster.call(
    1,
    Apis.Fetch,
    12,
    body,
    ({ responses: [{ partitions }] }) => {
      for (const batch of batchesIn(partitions[0].records ?? new Uint8Array(0))) counts.push(recordCount(batch, 0));
    },
    "waiting",
  );
  cluster.run(100);
  send(cluster, "rice", "3");
  cluster.run(100);
  assert.deepEqual(counts, [1]);
});

test("a fetch after the last record of a compacted batch gets the next batch", () => {
  const cluster = compactingCluster();
  cluster.write(["milk", "tea", "rice"].map((key) => [key, "old"] as const));
  for (const key of ["milk", "rice"]) send(cluster, key, "new");
  cluster.run(1100);
  send(cluster, "salt", "new");
  cluster.run(5000);
  const firstBatches = [0, 1, 2].map((offset) => batches(cluster, offset, { partitionMaxBytes: 1 }));
  assert.deepEqual(firstBatches, ["0", "0", "3"]);
});

test("a consumer advances through more empty batches than one fetch skips", () => {
  const cluster = compactingCluster({ "segment.ms": "10000" });
  for (let producerId = 0; producerId < 150; producerId++) send(cluster, "tea", "old", producerId, 0);
  send(cluster, "tea", "new");
  cluster.run(11_000);
  send(cluster, "rice", "new");
  cluster.run(5000);
  assert.equal(batches(cluster, 0, { partitionMaxBytes: 1 }), "(99)");
  assert.equal(batches(cluster, 100, { partitionMaxBytes: 1 }), "150");
});

test("a backup has the batches that compaction has emptied, by which a restored cluster recognizes retries", async () => {
  const scene = await Scene.start({ "log.cleaner.backoff.ms": "500" });
  const compacted = { "cleanup.policy": "compact", "segment.ms": "1000", "min.cleanable.dirty.ratio": "0" };
  await scene.create("prices", { ...compacted, "min.insync.replicas": "1" });
  await scene.simulated.admin(async (admin) => {
    const sender = new RecordSender(admin, "prices", await admin.runtime.recordPorts(), 0);
    await sender.open();
    for (const pauseMs of [0, 0, 1100, 5000]) {
      await sender.send([{ key: Buffer.from("tea"), value: Buffer.from("price") }]);
      await admin.runtime.pause(pauseMs);
    }
  });
  const counts: number[] = [];
  scene.store.beforePut = async (_, bytes) => {
    if (Buffer.from(bytes).includes("price") && !Buffer.from(bytes).includes("prices"))
      for (const batch of batchesIn(bytes)) counts.push(recordCount(batch, 0));
  };
  await scene.backUp();
  assert.deepEqual(counts, [0, 0, 1, 1]);
});
