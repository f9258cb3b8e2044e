import type { LocalCluster } from "../src/cluster/local-cluster.ts";
import { leaderOf } from "../test/support/cluster.ts";
import { openGreedyReaders } from "../test/support/greedy-readers.ts";
import { ackLatency, makeTopic, PARTITIONS, runPerformanceTest } from "./instruments.ts";

const IDLE_READERS = 60;
const LARGE_RECORDS = 60;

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
