import type { LocalCluster } from "../src/cluster/local-cluster.js";
import { startAtEarliest } from "../test/support/share-tests.js";
import { cpuSeconds, makeTopic, PARTITIONS, runPerformanceTest, runToolAtFullSpeed } from "./instruments.js";

const TOPIC = "jobs";
const RECORD_BYTES = 100;
const CONSUMERS = 4;
/** Small records are read so quickly that the run needs more of them. */
const RECORDS_FACTOR = 10;

/** Members get their partitions before the first has finished a measurable part of the work. */
export const SHARE_RATE_PROPERTIES: Readonly<Record<string, string>> = {
  "group.share.min.heartbeat.interval.ms": "500",
  "group.share.heartbeat.interval.ms": "500",
  "group.share.assignment.interval.ms": "0",
};

/** Measures the second of two groups that read the same records, because the first warms up the brokers. */
export async function shareFigures(cluster: LocalCluster, baseRecords: number): Promise<Record<string, number>> {
  const records = baseRecords * RECORDS_FACTOR;
  await makeTopic(cluster, TOPIC, PARTITIONS);
  await runPerformanceTest(cluster, TOPIC, records, { recordBytes: RECORD_BYTES });
  const consume = async (group: string): Promise<number> => {
    await startAtEarliest(cluster, group);
    const args = [cluster.bootstrapServers, TOPIC, group, String(CONSUMERS), String(records)];
    const output = await runToolAtFullSpeed("ShareRate", args);
    const rate = Number(output.trim().split("\n").at(-1));
    if (!(rate > 0)) throw new Error(`ShareRate printed no rate: ${output}`);
    return rate;
  };
  await consume("warm-up");
  const before = cpuSeconds(cluster);
  const rate = await consume("measured");
  return {
    "four share consumers, records of 100 bytes": rate,
    "the same, per CPU-second of all brokers": records / (cpuSeconds(cluster) - before),
  };
}
