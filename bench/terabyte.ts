// One broker with a terabyte of logs. The partitions share their segments through hard links, so 2 GiB are written.

import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { BrokerLink } from "../src/admin/client/broker-link.ts";
import { listOffsets } from "../src/admin/records/partition-offsets.ts";
import { createTopic } from "../src/admin/topics/topics.ts";
import type { LocalCluster } from "../src/cluster/local-cluster.ts";
import { crc32c } from "../src/core/base/crc32c.ts";
import { Apis } from "../src/core/protocol/apis.ts";
import {
  ATTRIBUTES_AT,
  baseOffset,
  CRC_AT,
  setBaseOffset,
  setPartitionLeaderEpoch,
} from "../src/core/protocol/records/batch.ts";
import { offsetName } from "../src/core/storage/files/file-names.ts";
import { batchOfBytes } from "../src/core/storage/testing/batches.ts";
import { until, untilInSync, withAdmin } from "../test/support/cluster.ts";
import { residentMegabytes } from "../test/support/resident-memory.ts";
import { onCluster } from "./instruments.ts";
import { turnIn } from "./longest-turns.ts";

const TOPIC = "large";
const PARTITIONS = 500;
/** Each batch has one record and is just large enough for its own index entries, which is the worst case. */
const VALUE_BYTES = 4130;
const SEGMENT_BATCHES = 262_144;
/** Timestamp of offset 0. Each later record is one millisecond newer. */
const START_MS = Date.now() - 2 * SEGMENT_BATCHES;
const TIMEOUT_MS = 120_000;
const PROPERTIES = {
  "holdfast.ack.after": "fsync",
  "holdfast.sync": "true",
  "holdfast.memory.limit.bytes": String(2 ** 30),
};

/** The two closed segments that each partition gets, with `batches` batches each. */
interface Model {
  readonly folder: string;
  readonly batches: number;
}

interface Usage {
  readonly peakMegabytes: number;
  readonly turnMs: number;
  readonly descriptors: number;
  /** Duration of each search, in s. */
  readonly searches: readonly number[];
}

export async function terabyteFigures(): Promise<Record<string, number>> {
  const root = fs.mkdtempSync(join(tmpdir(), "holdfast-terabyte-"));
  try {
    const shorter = await measure(writeModel(root, Math.floor(SEGMENT_BATCHES / 10)), PARTITIONS);
    const model = writeModel(root, SEGMENT_BATCHES);
    const fewer = await measure(model, PARTITIONS / 10);
    const all = await measure(model, PARTITIONS);
    return {
      "1 TiB in 500 partitions, each segment read and searched: peak memory": all.peakMegabytes,
      "as a multiple of that with a tenth of each partition": all.peakMegabytes / shorter.peakMegabytes,
      "as a multiple of that with a tenth of the partitions": all.peakMegabytes / fewer.peakMegabytes,
      "1 TiB: CPU of the longest turn": all.turnMs,
      "1 TiB: open descriptors": all.descriptors,
      "1 TiB: first search by time in all partitions": all.searches[0],
      "1 TiB: the next one": all.searches[1],
    };
  } finally {
    fs.rmSync(root, { recursive: true });
  }
}

function writeModel(root: string, batches: number): Model {
  const folder = fs.mkdtempSync(join(root, "model-"));
  for (const base of [0, batches]) writeSegment(join(folder, offsetName(base)), base, batches);
  return { folder, batches };
}

function writeSegment(prefix: string, base: number, batches: number): void {
  const [offsets, times] = [Buffer.alloc(8 * batches), Buffer.alloc(12 * batches)];
  const batch = Buffer.from(batchOfBytes(VALUE_BYTES));
  setPartitionLeaderEpoch(batch, 0, 0);
  const file = fs.openSync(`${prefix}.log`, "w");
  for (let i = 0; i < batches; i++) {
    const timestamp = BigInt(START_MS + base + i);
    setBaseOffset(batch, 0, base + i);
    for (const at of [27, 35]) batch.writeBigInt64BE(timestamp, at);
    batch.writeUInt32BE(crc32c(batch, ATTRIBUTES_AT, batch.length) >>> 0, CRC_AT);
    fs.writeFileSync(file, batch);
    offsets.writeInt32BE(i, 8 * i);
    offsets.writeInt32BE(i * batch.length, 8 * i + 4);
    times.writeBigInt64BE(timestamp, 12 * i);
    times.writeInt32BE(i, 12 * i + 8);
  }
  fs.fsyncSync(file);
  fs.closeSync(file);
  fs.writeFileSync(`${prefix}.index`, offsets.subarray(8));
  fs.writeFileSync(`${prefix}.timeindex`, times.subarray(12));
}

function measure(model: Model, count: number): Promise<Usage> {
  return onCluster("holdfast", { brokers: 1, secure: true, properties: PROPERTIES }, async (cluster) => {
    const partitions = Array.from({ length: count }, (_, partition) => partition);
    await fillTopic(cluster, model, partitions);
    const [{ pid, plan }] = cluster.brokers;
    const searches: number[] = [];
    await withAdmin(cluster, async (admin) => {
      const link = await admin.broker(plan.id);
      const [{ topicId }] = (await admin.metadata([TOPIC])).topics;
      for (const offset of [0.2, 0.7, 1.2, 1.7].map((segments) => Math.floor(segments * model.batches))) {
        searches.push(await search(link, partitions, offset));
        for (const partition of partitions) await read(link, topicId, partition, offset + 5000);
      }
    });
    const headers = { Authorization: `Bearer ${cluster.httpToken}` };
    const metrics = await (await fetch(`http://${cluster.plan.host}:${plan.httpPort}/metrics`, { headers })).text();
    const descriptors = fs.readdirSync(`/proc/${pid}/fd`).length;
    return {
      peakMegabytes: residentMegabytes(pid as number, "VmHWM"),
      turnMs: turnIn(metrics)?.cpuMs ?? Number.NaN,
      descriptors,
      searches,
    };
  });
}

/** Creates the topic, and restarts the broker on files like those that Apache Kafka leaves after a clean stop. */
async function fillTopic(cluster: LocalCluster, model: Model, partitions: readonly number[]): Promise<void> {
  const [broker] = cluster.brokers;
  const { dataDir } = broker.plan;
  const folders = partitions.map((partition) => join(dataDir, `${TOPIC}-${partition}`));
  const topic = { name: TOPIC, partitions: partitions.length, replicationFactor: 1 };
  await withAdmin(cluster, (admin) => createTopic(admin, topic, {}, false));
  await until("the folders exist", TIMEOUT_MS, async () => folders.every((folder) => fs.existsSync(folder)));
  await broker.stop(TIMEOUT_MS);
  for (const name of ["holdfast.inventory", "holdfast.version"]) fs.rmSync(join(dataDir, name));
  for (const folder of folders) linkSegments(model, folder);
  const lines = [
    "0",
    partitions.length,
    ...partitions.map((partition) => `${TOPIC} ${partition} ${2 * model.batches}`),
    "",
  ];
  for (const name of ["recovery-point", "replication"])
    fs.writeFileSync(join(dataDir, `${name}-offset-checkpoint`), lines.join("\n"));
  await broker.start();
  await untilInSync(cluster, TOPIC, TIMEOUT_MS);
}

function linkSegments(model: Model, folder: string): void {
  for (const name of fs.readdirSync(folder)) if (name !== "partition.metadata") fs.rmSync(join(folder, name));
  for (const name of fs.readdirSync(model.folder)) fs.linkSync(join(model.folder, name), join(folder, name));
  const active = join(folder, offsetName(2 * model.batches));
  for (const suffix of [".log", ".index", ".timeindex"]) fs.writeFileSync(active + suffix, "");
  // A snapshot has a version, a CRC and the number of producers.
  const snapshot = Buffer.alloc(10);
  snapshot.writeInt16BE(1);
  snapshot.writeUInt32BE(crc32c(snapshot, 6, 10) >>> 0, 2);
  fs.writeFileSync(`${active}.snapshot`, snapshot);
  fs.writeFileSync(join(folder, "leader-epoch-checkpoint"), "0\n1\n0 0\n");
}

/** Looks up the time of `offset` in all partitions with one request. Returns its duration, in s. */
async function search(link: BrokerLink, partitions: readonly number[], offset: number): Promise<number> {
  const startMs = performance.now();
  const places = partitions.map((partition) => ({ topic: TOPIC, partition }));
  for (const [name, found] of await listOffsets(link, places, START_MS + offset, { timeoutMs: TIMEOUT_MS }))
    if (found.offset !== offset) throw new Error(`${name}: expected offset ${offset}, got ${JSON.stringify(found)}`);
  return (performance.now() - startMs) / 1000;
}

async function read(link: BrokerLink, topicId: string, partition: number, fetchOffset: number): Promise<void> {
  const topics = [{ topicId, partitions: [{ partition, fetchOffset, partitionMaxBytes: 65_536 }] }];
  const { responses } = await link.call(Apis.Fetch, { maxWaitMs: TIMEOUT_MS, minBytes: 1, topics }, TIMEOUT_MS);
  const [{ errorCode, records }] = responses[0].partitions;
  if (records === null || baseOffset(records, 0) !== fetchOffset)
    throw new Error(`${TOPIC}-${partition}: offset ${fetchOffset} was not returned (error ${errorCode})`);
}
