import assert from "node:assert/strict";
import { mkdtemp, readdir, rm, stat } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { recordPorts } from "../src/admin/client/record-ports.ts";
import { fetchFrom } from "../src/admin/records/fetch-records.ts";
import { RecordSender } from "../src/admin/records/record-sender.ts";
import type { EngineName } from "../src/cluster/engine.ts";
import { baseOffset, batchBytes, batchFlaw, lastOffset } from "../src/core/protocol/records/batch.ts";
import { makeTopic, until, withAdmin } from "../test/support/cluster.ts";
import { residentMegabytes } from "../test/support/resident-memory.ts";
import { EAGER_TIERS, kafkaDirectoryStore } from "../test/support/tiered-storage.ts";
import { cpuSeconds, onCluster, RECORD_BYTES } from "./instruments.ts";

const MIB = 1048576;
const TOTAL_BYTES = 2048 * MIB;
const LOCAL_BYTES = 10_000_000;
const RECORDS_PER_BATCH = 250;
const CONFIGS = {
  "remote.storage.enable": "true",
  "segment.bytes": String(5 * MIB),
  "local.retention.bytes": String(4 * MIB),
  "file.delete.delay.ms": "0",
};

export interface TieredRead {
  readonly megabytesPerSecond: number;
  readonly cpuSeconds: number;
  readonly growthMb: number;
}

/** Writes 2 GB to a topic that keeps at most 10 MB on disk, and measures one consumer that reads all of it. */
export async function tieredRead(engine: EngineName): Promise<TieredRead> {
  const store = await mkdtemp(join(tmpdir(), "holdfast-store-"));
  const properties = {
    ...EAGER_TIERS,
    ...(engine === "kafka" ? await kafkaDirectoryStore() : {}),
    "rsm.config.dir": store,
    "rlmm.config.remote.log.metadata.topic.replication.factor": "1",
    "rlmm.config.remote.log.metadata.topic.min.isr": "1",
  };
  try {
    return await onCluster(engine, { brokers: 1, properties }, async (cluster) => {
      const topic = await makeTopic(cluster, "archive:1:1", CONFIGS);
      const [{ plan, pid }] = cluster.brokers;
      return withAdmin(cluster, async (admin) => {
        const sender = new RecordSender(admin, topic, await recordPorts(), 0);
        await sender.open();
        const records = Array.from({ length: RECORDS_PER_BATCH }, () => ({
          key: null,
          value: Buffer.alloc(RECORD_BYTES),
        }));
        let end = 0;
        for (; end * RECORD_BYTES < TOTAL_BYTES; end += RECORDS_PER_BATCH) await sender.send(records);
        const isOffloaded = async (): Promise<boolean> =>
          (await sizeOfRecords(join(plan.dataDir, `${topic}-0`))) <= LOCAL_BYTES;
        await until("the records are in the store", 1_200_000, isOffloaded);
        const link = await admin.broker(plan.id);
        const samples = [residentMegabytes(pid as number)];
        const [beginMs, beginCpu] = [performance.now(), cpuSeconds(cluster)];
        for (let offset = 0, fetches = 0; offset < end;) {
          const [{ records: found }] = await fetchFrom(link, topic, [{ partition: 0, offset, bytes: MIB }], {
            bytes: MIB,
            waitMs: 500,
          });
          for (let at = 0; found !== null && batchFlaw(found, at, found.length) === null; at += batchBytes(found, at)) {
            assert.equal(baseOffset(found, at), offset);
            offset = lastOffset(found, at) + 1;
          }
          if (++fetches % 20 === 0) samples.push(residentMegabytes(pid as number));
        }
        return {
          megabytesPerSecond: TOTAL_BYTES / 1000 / (performance.now() - beginMs),
          cpuSeconds: cpuSeconds(cluster) - beginCpu,
          growthMb: Math.max(...samples) - samples[0],
        };
      });
    });
  } finally {
    await rm(store, { recursive: true, force: true });
  }
}

async function sizeOfRecords(folder: string): Promise<number> {
  const names = (await readdir(folder)).filter((name) => name.endsWith(".log"));
  const sizes = await Promise.all(names.map(async (name) => (await stat(join(folder, name))).size));
  return sizes.reduce((sum, size) => sum + size, 0);
}
