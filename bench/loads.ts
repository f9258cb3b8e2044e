import type { EngineName } from "../src/cluster/engine.js";
import type { LocalCluster } from "../src/cluster/local-cluster.js";
import { leaderOf } from "../test/support/cluster.js";
import { openGreedyReaders } from "../test/support/greedy-readers.js";
import {
  ackLatency,
  cpuSeconds,
  makeTopic,
  onCluster,
  PARTITIONS,
  RECORD_BYTES,
  runPerformanceTest,
} from "./instruments.js";

const MANY_PARTITIONS = 1000;
const IDLE_READERS = 60;
const LARGE_RECORDS = 60;
/**
 * Record sizes to test. Each test starts with a warm-up that sends a quarter as many records as the
 * test itself.
 */
const SIZES = [
  { figure: "records of 10 B, acks=all", recordBytes: 10, records: 2_000_000 },
  { figure: "records of 10 KB, acks=all", recordBytes: 10_000, records: 20_000 },
  // Including its headers, a record of this size is still below `max.message.bytes`.
  { figure: "records of 1 MB, acks=all", recordBytes: 1_000_000, records: 300 },
];

export async function rateBySize(cluster: LocalCluster): Promise<Record<string, number>> {
  const rates: Record<string, number> = {};
  for (const { figure, recordBytes, records } of SIZES) {
    const topic = `size-${recordBytes}`;
    await makeTopic(cluster, topic, PARTITIONS);
    await runPerformanceTest(cluster, topic, Math.ceil(records / 4), { recordBytes });
    rates[figure] = (await runPerformanceTest(cluster, topic, records, { recordBytes })).rate;
  }
  return rates;
}

/** Runs `work` with a cluster that syncs each batch before acknowledging it. */
function onSyncedCluster<R>(engine: EngineName, work: (cluster: LocalCluster) => Promise<R>): Promise<R> {
  const properties: Record<string, string> =
    engine === "kafka" ? { "log.flush.interval.messages": "1" } : { "holdfast.ack.after": "fsync" };
  return onCluster(engine, { properties }, work);
}

/** Alternates between a topic with few partitions and one with many. */
export function syncedSpreadFigures(engine: EngineName, records: number): Promise<Record<string, number>> {
  return onSyncedCluster(engine, async (cluster) => {
    const seconds = { few: 0, many: 0 };
    for (const topic of ["few", "many"]) {
      await makeTopic(cluster, topic, topic === "few" ? PARTITIONS : MANY_PARTITIONS);
      // This also creates the partitions' files.
      await runPerformanceTest(cluster, topic, records);
    }
    for (const topic of ["few", "many", "many", "few"] as const) {
      seconds[topic] += records / (await runPerformanceTest(cluster, topic, records)).rate;
    }
    return {
      "1 KB over 12 partitions, synced": (2 * records) / seconds.few,
      "over 1,000 partitions, synced": (100 * seconds.few) / seconds.many,
    };
  });
}

export function syncedFigures(engine: EngineName, records: number): Promise<Record<string, number>> {
  return onSyncedCluster(engine, async (cluster) => {
    const topic = "synced";
    await makeTopic(cluster, topic, PARTITIONS);
    await runPerformanceTest(cluster, topic, Math.ceil(records / 4));
    const { rate } = await runPerformanceTest(cluster, topic, records);
    const { p50Ms, p99Ms } = await ackLatency(cluster, topic);
    return {
      "1 KB, each acknowledged once it is synced": rate,
      "ack at 500 records/s, synced: p50": p50Ms,
      "ack at 500 records/s, synced: p99": p99Ms,
    };
  });
}

/**
 * Measures the standard load while many connections to one broker fetch a whole large topic but
 * never read the responses.
 */
export async function idleReaderFigures(cluster: LocalCluster, records: number): Promise<Record<string, number>> {
  const [topic, large] = ["usual", "large"];
  await makeTopic(cluster, topic, PARTITIONS);
  await makeTopic(cluster, large, 1);
  await runPerformanceTest(cluster, large, LARGE_RECORDS, { recordBytes: 1_000_000 });
  await runPerformanceTest(cluster, topic, Math.ceil(records / 4));
  const alone = await runPerformanceTest(cluster, topic, records);
  const { port } = cluster.broker(await leaderOf(cluster, large)).plan;
  const idle = await openGreedyReaders(port, large, IDLE_READERS);
  try {
    const loaded = await runPerformanceTest(cluster, topic, records);
    const { p50Ms, p99Ms } = await ackLatency(cluster, topic);
    return {
      "1 KB, acks=all, beside 60 connections that do not read": (loaded.rate / alone.rate) * 100,
      "500 records/s beside them: ack p50": p50Ms,
      "500 records/s beside them: ack p99": p99Ms,
    };
  } finally {
    for (const socket of idle) socket.destroy();
  }
}

export async function spreadFigures(cluster: LocalCluster, records: number): Promise<Record<string, number>> {
  const topic = "spread";
  await makeTopic(cluster, topic, MANY_PARTITIONS);
  await runPerformanceTest(cluster, topic, Math.ceil(records / 4));
  const before = cpuSeconds(cluster);
  const { rate } = await runPerformanceTest(cluster, topic, records);
  return {
    "1 KB over 1,000 partitions, acks=all": rate,
    "CPU of all brokers per GB over 1,000 partitions":
      (cpuSeconds(cluster) - before) / ((records * RECORD_BYTES) / 1e9),
  };
}
