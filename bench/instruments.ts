import { existsSync, readdirSync, readFileSync } from "node:fs";
import { constants, setPriority } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import type { BrokerLink } from "../src/admin/client/broker-link.ts";
import { produceBatch, rejectionReason } from "../src/admin/records/produce-batch.ts";
import { createTopic } from "../src/admin/topics/topics.ts";
import type { EngineName } from "../src/cluster/engine.ts";
import type { LocalCluster, LocalClusterOptions } from "../src/cluster/local-cluster.ts";
import { clientPropertiesPath } from "../src/cluster/security/cluster-security.ts";
import { nameOf, type TopicPartition } from "../src/core/base/topic-partition.ts";
import { ErrorCode } from "../src/core/protocol/errors.ts";
import { untilInSync, withAdmin } from "../test/support/cluster.ts";
import { THIS_TREE } from "../test/support/commit-build.ts";
import { kafkaTool } from "../test/support/java.ts";
import { noteTurnsOf } from "./longest-turns.ts";

export const PARTITIONS = 12;
export const RECORD_BYTES = 1000;
const LATENCY_RATE = 500;
const LATENCY_WARM_SECONDS = 5;
const LATENCY_SECONDS = 20;
/**
 * Warm-up time to ignore, in s. During the warm-up, more than 1 % of the records are delayed,
 * because the producer is still connecting and its code is still being compiled.
 */
const LATENCY_FIRST_SECONDS = 5;

/** Starts a cluster, by default of three brokers, with the build in `root`. */
export async function startClusterOf(root: string, options: Partial<LocalClusterOptions>): Promise<LocalCluster> {
  // The sources of the last release cannot run without its compiler.
  const isCompiled = existsSync(join(root, "tsconfig.product.json"));
  const module = join(root, isCompiled ? "dist/src/cluster/local-cluster.js" : "src/cluster/local-cluster.ts");
  const { DEFAULT_OPTIONS, LocalCluster }: typeof import("../src/cluster/local-cluster.ts") = await import(
    pathToFileURL(module).href
  );
  return LocalCluster.start({ ...DEFAULT_OPTIONS, anyPort: true, consolePort: null, ...options });
}

/** Runs `work` with a cluster of three brokers, and then stops the cluster. */
export async function onCluster<R>(
  engine: EngineName,
  options: Partial<LocalClusterOptions>,
  work: (cluster: LocalCluster) => Promise<R>,
  root: string = THIS_TREE.root,
): Promise<R> {
  const cluster = await startClusterOf(root, { engine, ...options });
  try {
    const result = await work(cluster);
    await noteTurnsOf(cluster);
    return result;
  } finally {
    await cluster.stopNow();
  }
}

/**
 * Runs a tool in a JVM with default settings, so that the client does not limit the result. (Other
 * tests use less memory and only the fast compiler.)
 */
export function runToolAtFullSpeed(className: string, args: readonly string[]): Promise<string> {
  return kafkaTool(className, args, []);
}

export interface PerformanceSettings {
  readonly recordBytes?: number;
  /** Records per second; undefined for no limit. */
  readonly throughput?: number;
  readonly properties?: readonly string[];
  /** Number of initial records to ignore. */
  readonly first?: number;
}

export async function runPerformanceTest(
  cluster: LocalCluster,
  topic: string,
  records: number,
  { recordBytes = RECORD_BYTES, throughput = -1, properties = [], first = 0 }: PerformanceSettings = {},
): Promise<{ rate: number; p50Ms: number; p99Ms: number }> {
  const { security } = cluster.plan;
  const output = await runToolAtFullSpeed("org.apache.kafka.tools.ProducerPerformance", [
    ...["--topic", topic, "--num-records", String(records)],
    ...(security ? ["--command-config", clientPropertiesPath(security)] : []),
    ...["--record-size", String(recordBytes), "--throughput", String(throughput), "--warmup-records", String(first)],
    ...["--producer-props", `bootstrap.servers=${cluster.bootstrapServers}`, "acks=all", ...properties],
  ]);
  const totals = [...output.matchAll(/^\d+ .*records sent, ([\d.]+) records\/sec.* (\d+) ms 50th,.* (\d+) ms 99th/gm)];
  const last = totals.at(-1);
  if (last === undefined) throw new Error(`ProducerPerformance printed no rate: ${output}`);
  return { rate: Number(last[1]), p50Ms: Number(last[2]), p99Ms: Number(last[3]) };
}

/**
 * Measures the acknowledgement latency, in ms, at 500 records/s without linger. The percentiles are
 * whole milliseconds, because the tool rounds them.
 */
export async function ackLatency(cluster: LocalCluster, topic: string): Promise<{ p50Ms: number; p99Ms: number }> {
  const settings = { throughput: LATENCY_RATE, properties: ["linger.ms=0"] };
  await runPerformanceTest(cluster, topic, LATENCY_RATE * LATENCY_WARM_SECONDS, settings);
  const first = LATENCY_RATE * LATENCY_FIRST_SECONDS;
  return runPerformanceTest(cluster, topic, LATENCY_RATE * LATENCY_SECONDS, { ...settings, first });
}

/** Resolves when all in-sync replicas have the batch; throws if it is rejected. */
export async function produceAcknowledged(link: BrokerLink, place: TopicPartition, batch: Uint8Array): Promise<void> {
  const result = await produceBatch(link, place, batch);
  if (result.errorCode !== ErrorCode.NONE) throw new Error(`${nameOf(place)}: ${rejectionReason(result)}`);
}

/** Returns the total user and system time of all brokers, in s, from /proc. */
export function cpuSeconds({ brokers }: { readonly brokers: readonly { readonly pid?: number | null }[] }): number {
  const ticksPerSecond = 100;
  let ticks = 0;
  for (const { pid } of brokers) {
    const stat = readFileSync(`/proc/${pid}/stat`, "utf8");
    const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
    ticks += Number(fields[11]) + Number(fields[12]);
  }
  return ticks / ticksPerSecond;
}

export async function makeTopic(
  cluster: LocalCluster,
  name: string,
  partitions: number,
  configs: Readonly<Record<string, string>> = {},
): Promise<void> {
  await withAdmin(cluster, (admin) => createTopic(admin, { name, partitions, replicationFactor: 3 }, configs, false));
  await untilInSync(cluster, name);
}

/** Gives the lowest priority to a process that would run on another machine than the brokers. */
export function yieldCores(pid: number): void {
  for (const thread of readdirSync(`/proc/${pid}/task`)) setPriority(Number(thread), constants.priority.PRIORITY_LOW);
}
