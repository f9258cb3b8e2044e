import { BrokerLink } from "../src/admin/client/broker-link.ts";
import { pause } from "../src/admin/readiness.ts";
import { clusterStatus } from "../src/admin/status.ts";
import { describeTopics } from "../src/admin/topics/topics.ts";
import type { LocalCluster } from "../src/cluster/local-cluster.ts";
import { withAdmin } from "../test/support/cluster.ts";
import { residentMegabytes } from "../test/support/resident-memory.ts";
import { median } from "../test/support/statistics.ts";
import { cpuSeconds, makeTopic } from "./instruments.ts";

const FIRST_PARTITIONS = 2000;
const MORE_PARTITIONS = 8000;
const IDLE_MS = 10_000;
/** Time to wait for V8 to collect the garbage left by creating the partitions, in ms. */
const SETTLED_MS = 60_000;
const RETRY_MS = 20;
const CONNECTIONS = 5000;
/**
 * Number of simultaneous connection attempts, small enough for the listen backlog of any system.
 */
const CONCURRENT_CONNECTS = 100;
const REQUEST_TIMEOUT_MS = 60_000;

export async function partitionFigures(cluster: LocalCluster): Promise<Record<string, number>> {
  const figures: Record<string, number> = {};
  figures["2,000 partitions × 3 are made and in sync"] = await secondsToCreate(cluster, "first", FIRST_PARTITIONS);
  figures["idle CPU of all brokers with 2,000 partitions"] = await idlePercent(cluster);
  figures["memory of a broker with 2,000 partitions"] = memoryOf(cluster);
  figures["8,000 more are made and in sync"] = await secondsToCreate(cluster, "more", MORE_PARTITIONS);
  await pause(IDLE_MS);
  figures["memory of a broker with 10,000 partitions"] = memoryOf(cluster);
  figures["a broker of 10,000 partitions killed: all led anew"] = await secondsToNewLeaders(cluster, ["first", "more"]);
  return figures;
}

async function secondsToCreate(cluster: LocalCluster, topic: string, partitions: number): Promise<number> {
  const begin = performance.now();
  await makeTopic(cluster, topic, partitions);
  return (performance.now() - begin) / 1000;
}

async function idlePercent(cluster: LocalCluster): Promise<number> {
  await pause(SETTLED_MS);
  const before = cpuSeconds(cluster);
  const begin = performance.now();
  await pause(IDLE_MS);
  return ((cpuSeconds(cluster) - before) / ((performance.now() - begin) / 1000)) * 100;
}

function memoryOf(cluster: LocalCluster): number {
  return median(cluster.brokers.map((broker) => residentMegabytes(broker.pid as number)));
}

/**
 * Kills a broker that is not the active controller. Returns the time until clients see new leaders
 * for all its partitions, in s.
 */
async function secondsToNewLeaders(cluster: LocalCluster, topics: readonly string[]): Promise<number> {
  const { controller } = await withAdmin(cluster, clusterStatus);
  const victim = cluster.brokers.find((broker) => broker.plan.id !== controller) ?? cluster.brokers[0];
  const begin = performance.now();
  await victim.kill();
  while (true) {
    const found = await withAdmin(cluster, (admin) => describeTopics(admin, [...topics]));
    const leaders = found.flatMap(({ partitions }) => partitions.map(({ leader }) => leader));
    if (leaders.every((leader) => leader !== null && leader !== victim.plan.id)) break;
    await pause(RETRY_MS);
  }
  return (performance.now() - begin) / 1000;
}

export async function connectionFigures(cluster: LocalCluster): Promise<Record<string, number>> {
  const [broker] = cluster.brokers;
  const address = { host: cluster.plan.host, port: broker.plan.port };
  const pid = broker.pid as number;
  const before = residentMegabytes(pid);
  const begin = performance.now();
  const links: BrokerLink[] = [];
  try {
    while (links.length < CONNECTIONS) {
      const opening = Array.from({ length: CONCURRENT_CONNECTS }, () => new BrokerLink(address, REQUEST_TIMEOUT_MS));
      links.push(...opening);
      await Promise.all(opening.map((link) => link.opened));
    }
    const seconds = (performance.now() - begin) / 1000;
    return {
      "5,000 connections are opened and answered": seconds,
      "memory of the broker for each of them": ((residentMegabytes(pid) - before) * 1024) / CONNECTIONS,
    };
  } finally {
    for (const link of links) link.close();
  }
}
