import assert from "node:assert/strict";
import { test } from "node:test";
import { RecordSender } from "../../src/admin/records/record-sender.js";
import { Apis } from "../../src/core/protocol/apis.js";
import { baseOffset, batchesIn, recordCount } from "../../src/core/protocol/records/batch.js";
import { buildBatch } from "../../src/core/protocol/records/builder.js";
import { START_WALL_MS } from "../../src/sim/kernel/simulation.js";
import { SIM_CODECS } from "../../src/sim/ports.js";
import { Scene } from "./backup-scene.js";
import { ROUND_MS, TieredCluster } from "./tiered-cluster.js";

const COMPACTED = { "cleanup.policy": "compact", "segment.ms": "1000", "min.cleanable.dirty.ratio": "0" };
const PROPERTIES = { "log.cleaner.backoff.ms": "500", "log.retention.check.interval.ms": "500" };

class Cluster extends TieredCluster {
  constructor(configs: Record<string, string> = {}) {
    super({ nodes: 3, properties: PROPERTIES });
    this.createTopic({ ...COMPACTED, ...configs }, [1, 2, 3]);
  }

  /** Returns the offset of the batch. */
  send(key: string, value: string | null, producerId = -1, baseSequence = -1): number {
    const producer = { producerId, producerEpoch: producerId < 0 ? -1 : 0, baseSequence };
    const record = { key: Buffer.from(key), value: value === null ? null : Buffer.from(value) };
    const records = buildBatch(
      { timestamp: START_WALL_MS + Math.floor(this.nowMs), ...producer },
      [record],
      SIM_CODECS,
    );
    const body = { acks: -1, timeoutMs: 5000, topicData: [{ name: "t", partitionData: [{ index: 0, records }] }] };
    const [result] = this.request(this.partition().leader, Apis.Produce, 9, body).responses[0].partitionResponses;
    assert.equal(result.errorCode, 0);
    return result.baseOffset;
  }

  /** Leaves records at the offsets 0, 6 and 7, and five empty batches between them. */
  fill(): this {
    this.send("milk", "1");
    for (let sequence = 0; sequence < 5; sequence++) this.send("tea", "old", 7, sequence);
    this.send("tea", "2");
    this.run(1100);
    this.send("rice", "3");
    this.run(5000);
    return this;
  }

  /** Returns the batches of one response: the offset of each, in parentheses if the batch is empty. */
  batches(fetchOffset: number, { id = this.partition().leader, partitionMaxBytes = 4000, ...fields }: Fetch = {}) {
    const topics = [{ topic: "t", partitions: [{ partition: 0, fetchOffset, partitionMaxBytes }] }];
    const [result] = this.request(id, Apis.Fetch, 12, { topics, minBytes: 1, ...fields }).responses[0].partitions;
    assert.equal(result.errorCode, 0);
    return [...batchesIn(result.records ?? new Uint8Array(0))]
      .map((batch) => (recordCount(batch, 0) === 0 ? `(${baseOffset(batch, 0)})` : `${baseOffset(batch, 0)}`))
      .join(" ");
  }
}

interface Fetch {
  readonly id?: number;
  readonly partitionMaxBytes?: number;
  readonly maxWaitMs?: number;
  readonly isolationLevel?: number;
  readonly wantsEmptyBatches?: boolean;
}

const STORED = "0 (1) (2) (3) (4) (5) 6";

function assertHidden(cluster: Cluster, id: number): void {
  assert.ok(cluster.batches(0, { id, wantsEmptyBatches: true }).startsWith(STORED));
  for (const isolationLevel of [0, 1]) {
    assert.match(cluster.batches(0, { id, isolationLevel }), /^0 6( 7)?$/);
    assert.match(cluster.batches(2, { id, isolationLevel }), /^6( 7)?$/);
    assert.equal(cluster.batches(1, { id, isolationLevel, partitionMaxBytes: 1 }), "6");
    assert.equal(cluster.batches(0, { id, isolationLevel, partitionMaxBytes: 300 }), "0");
  }
}

test("every replica hides empty batches from consumers, and recognizes their retries after a restart", () => {
  const cluster = new Cluster().fill();
  for (const id of cluster.ids) assertHidden(cluster, id);
  for (const id of cluster.ids) cluster.kill(id, true);
  cluster.disconnect();
  for (const id of cluster.ids) cluster.start(id);
  cluster.untilReady(30_000);
  cluster.run(10_000);
  assertHidden(cluster, cluster.partition().leader);
  for (let sequence = 0; sequence < 5; sequence++) assert.equal(cluster.send("tea", "old", 7, sequence), 1 + sequence);
});

test("a replica that has copied empty batches hides them, and recognizes their retries once it leads", () => {
  const cluster = new Cluster();
  cluster.shutdown(3);
  cluster.fill().start(3);
  cluster.until(() => cluster.partition().isr.length === 3, 30_000, "the ISR is full");
  cluster.run(1000);
  assertHidden(cluster, 3);
  const topics = [{ name: "t", partitions: [{ partitionIndex: 0, replicas: [3, 2] }] }];
  cluster.request(3, Apis.AlterPartitionReassignments, 0, { topics, timeoutMs: 5000 });
  cluster.until(() => cluster.partition().leader === 3, 30_000, "broker 3 leads");
  cluster.run(1000);
  assertHidden(cluster, 3);
  for (let sequence = 0; sequence < 5; sequence++) assert.equal(cluster.send("tea", "old", 7, sequence), 1 + sequence);
});

test("empty batches in remote segments are hidden", () => {
  const cluster = new Cluster().fill();
  assert.equal(cluster.alter({ "cleanup.policy": "delete" }), null);
  assert.equal(cluster.alter({ "remote.storage.enable": "true", "local.retention.bytes": "1" }), null);
  cluster.untilOffloaded(7);
  cluster.run(ROUND_MS);
  assertHidden(cluster, 1);
});

/** Returns a cluster whose first segment ends with an expired tombstone at offset 1. */
function withEmptyEnd(): Cluster {
  const cluster = new Cluster({ "delete.retention.ms": "100" });
  cluster.send("milk", "1");
  cluster.send("tea", null);
  cluster.run(1100);
  cluster.skipTime(60_000);
  cluster.run(20_000);
  return cluster;
}

test("a fetch at the empty end of a segment gets the records of the next one", () => {
  const cluster = withEmptyEnd();
  cluster.send("rice", "3");
  assert.equal(cluster.batches(1, { wantsEmptyBatches: true }), "(1)");
  assert.equal(cluster.batches(1), "2");
});

test("a fetch at the empty end of a log waits for records, and then gets the empty batch", () => {
  const cluster = withEmptyEnd();
  assert.equal(cluster.batches(0), "0");
  assert.equal(cluster.batches(1), "(1)");
  const startMs = cluster.nowMs;
  assert.equal(cluster.batches(1, { maxWaitMs: 500 }), "(1)");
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
  cluster.send("rice", "3");
  cluster.run(100);
  assert.deepEqual(counts, [1]);
});

test("a fetch after the last record of a compacted batch gets the next batch", () => {
  const cluster = new Cluster();
  const keys = ["milk", "tea", "rice"].map((key) => ({ key: Buffer.from(key), value: Buffer.from("old") }));
  const partitionData = [{ index: 0, records: buildBatch({ timestamp: START_WALL_MS }, keys, SIM_CODECS) }];
  cluster.request(1, Apis.Produce, 9, { acks: -1, timeoutMs: 5000, topicData: [{ name: "t", partitionData }] });
  for (const key of ["milk", "rice"]) cluster.send(key, "new");
  cluster.run(1100);
  cluster.send("salt", "new");
  cluster.run(5000);
  const firstBatches = [0, 1, 2].map((offset) => cluster.batches(offset, { partitionMaxBytes: 1 }));
  assert.deepEqual(firstBatches, ["0", "0", "3"]);
});

test("a consumer advances through more empty batches than one fetch skips", () => {
  const cluster = new Cluster({ "segment.ms": "10000" });
  for (let producerId = 0; producerId < 150; producerId++) cluster.send("tea", "old", producerId, 0);
  cluster.send("tea", "new");
  cluster.run(11_000);
  cluster.send("rice", "new");
  cluster.run(5000);
  assert.equal(cluster.batches(0, { partitionMaxBytes: 1 }), "(99)");
  assert.equal(cluster.batches(100, { partitionMaxBytes: 1 }), "150");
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
