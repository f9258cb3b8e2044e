import { readdirSync } from "node:fs";
import { pause } from "../../src/admin/readiness.ts";
import { deleteTopics, describeTopics } from "../../src/admin/topics/topics.ts";
import type { LocalCluster } from "../../src/cluster/local-cluster.ts";
import { performance } from "../../src/runtime/time/real-time.ts";
import { until, withAdmin } from "../../test/support/cluster.ts";
import { run } from "../../test/support/commit-build.ts";
import { cpuSeconds, makeTopic } from "../instruments.ts";
import { type Client, type Counts, fillTopic } from "./clients.ts";
import type { Load } from "./loads.ts";
import { busiestSeconds, threadTimes } from "./threads.ts";

const TOPIC_PREFIX = "load-";
/** Time in which clients connect and fill their buffers, which is not measured. */
const RAMP_MS = 2000;
const SETTLE_MS_PER_PARTITION = 2;
/** Brokers count as idle if together they use less than this share of a core for this long. */
const IDLE_CORES = 0.4;
const IDLE_MS = 250;
const TIMEOUT_MS = 120_000;

export interface Outcome extends Counts {
  readonly perSecond: number;
  /** Processor time of all brokers per record. */
  readonly cpuMicros: number;
  /** The calculated rate at which the brokers' busiest thread would fill a core. */
  readonly ceilingPerSecond: number;
}

let topicCount = 0;

/**
 * Runs loads side by side on new topics, and returns the outcome of each. Afterwards it deletes the topics and syncs
 * the disk, so that the next turn does not pay for this one.
 */
export async function runTurn(cluster: LocalCluster, loads: readonly Load[], seconds: number): Promise<Outcome[]> {
  const topics = loads.map(() => `${TOPIC_PREFIX}${topicCount++}`);
  const clients: Client[] = [];
  try {
    for (const [at, { partitions, initialRecords, initialFlags, topicConfigs }] of loads.entries()) {
      await makeTopic(cluster, topics[at], partitions, topicConfigs);
      if (initialRecords > 0) await fillTopic(cluster, topics[at], initialRecords, initialFlags);
    }
    await settle(cluster, Math.max(...loads.map(({ partitions }) => partitions)));
    for (const [at, load] of loads.entries()) clients.push(await load.start(cluster, topics[at]));
    if (loads.every(({ initialRecords }) => initialRecords > 0)) await measure(cluster, clients, RAMP_MS);
    return await measure(cluster, clients, seconds * 1000);
  } finally {
    await Promise.all(clients.map((client) => client.stop()));
    await removeTopics(cluster, topics);
  }
}

/** Waits until the brokers have finished what new topics make them do in the background. */
async function settle(cluster: LocalCluster, partitions: number): Promise<void> {
  await pause(partitions * SETTLE_MS_PER_PARTITION);
  await until("the brokers are idle", TIMEOUT_MS, async () => {
    const before = cpuSeconds(cluster);
    await pause(IDLE_MS);
    return cpuSeconds(cluster) - before < (IDLE_CORES * IDLE_MS) / 1000;
  });
  await syncDisk(cluster);
}

async function measure(cluster: LocalCluster, clients: readonly Client[], ms: number): Promise<Outcome[]> {
  const startThreads = threadTimes(cluster);
  const [startMs, startCpu] = [performance.now(), cpuSeconds(cluster)];
  await pause(ms);
  const [seconds, cpu] = [(performance.now() - startMs) / 1000, cpuSeconds(cluster) - startCpu];
  const busiest = busiestSeconds(startThreads, threadTimes(cluster));
  const all = await Promise.all(clients.map((client) => client.count()));
  return all.map((counts) => ({
    ...counts,
    perSecond: counts.records / seconds,
    cpuMicros: (cpu * 1e6) / counts.records,
    ceilingPerSecond: counts.records / busiest,
  }));
}

async function removeTopics(cluster: LocalCluster, topics: readonly string[]): Promise<void> {
  // While the kernel writes gigabytes, a quorum may be unable to sync, and lose its leader.
  await until(`${topics.join()} are deleted`, TIMEOUT_MS, () =>
    withAdmin(cluster, async (admin) => {
      const left = (await describeTopics(admin, null)).map(({ name }) => name).filter((name) => topics.includes(name));
      if (left.length > 0) await deleteTopics(admin, left);
      return left.length === 0;
    }),
  );
  await until(`the files of ${topics.join()} are gone`, TIMEOUT_MS, async () =>
    cluster.brokers.every(({ plan }) => !readdirSync(plan.dataDir).some((name) => name.startsWith(TOPIC_PREFIX))),
  );
  await syncDisk(cluster);
}

function syncDisk({ plan }: LocalCluster): Promise<void> {
  return run("sync", ["-f", "."], plan.directory);
}
