import type { LocalCluster } from "../src/cluster/local-cluster.js";
import {
  cpuSeconds,
  makeTopic,
  PARTITIONS,
  RECORD_BYTES,
  runPerformanceTest,
  runToolAtFullSpeed,
} from "./instruments.js";

export async function producerRate(
  cluster: LocalCluster,
  records: number,
  recordBytes: number,
): Promise<{ rate: number; cpuSecondsPerGigabyte: number }> {
  const topic = "rate";
  await makeTopic(cluster, topic, PARTITIONS);
  // Warm up the brokers and the client, to match a cluster that has been running for a while.
  await runPerformanceTest(cluster, topic, Math.ceil(records / 4), { recordBytes });
  const before = cpuSeconds(cluster);
  const { rate } = await runPerformanceTest(cluster, topic, records, { recordBytes });
  return { rate, cpuSecondsPerGigabyte: (cpuSeconds(cluster) - before) / ((records * recordBytes) / 1e9) };
}

/**
 * Measures one consumer that reads all partitions from the beginning. The data is in the page cache
 * and in the brokers' memory.
 */
export async function consumerRate(cluster: LocalCluster, records: number): Promise<Record<string, number>> {
  const topic = "read";
  await makeTopic(cluster, topic, PARTITIONS);
  await runPerformanceTest(cluster, topic, records);
  const consume = () =>
    runToolAtFullSpeed("org.apache.kafka.tools.ConsumerPerformance", [
      ...["--bootstrap-server", cluster.bootstrapServers, "--topic", topic],
      ...["--num-records", String(records), "--timeout", "60000"],
    ]);
  await consume();
  const before = cpuSeconds(cluster);
  const output = await consume();
  const cpu = cpuSeconds(cluster) - before;
  return {
    "consumer-perf-test, 1 KB, from the start": fetchedMegabytesPerSecond(output),
    "CPU of all brokers per GB read": cpu / ((records * RECORD_BYTES) / 1e9),
  };
}

/**
 * Returns the fetch rate that the tool prints, in MB/s. The rate excludes the time spent joining
 * the group.
 */
function fetchedMegabytesPerSecond(output: string): number {
  const lines = output.trim().split("\n");
  const at = lines.findIndex((line) => line.startsWith("start.time"));
  const column = at < 0 ? -1 : lines[at].split(", ").indexOf("fetch.MB.sec");
  const value = column < 0 ? Number.NaN : Number(lines[at + 1]?.split(", ")[column]);
  if (!Number.isFinite(value)) throw new Error(`ConsumerPerformance printed no rate: ${output}`);
  return value;
}
