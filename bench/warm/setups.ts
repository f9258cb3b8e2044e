import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { EngineName } from "../../src/cluster/engine.js";
import type { LocalCluster } from "../../src/cluster/local-cluster.js";
import { run, THIS_TREE } from "../../test/support/commit-build.js";
import { startClusterOf } from "../instruments.js";

export type SetupName = "kafka" | "unsynced" | "fsync" | "slow-disk";

/** The benchmark deletes gigabytes after each turn, and waits until they are gone. */
const PROMPT_DELETION = { "log.segment.delete.delay.ms": "100", "log.initial.task.delay.ms": "100" };
const FSYNC = { "holdfast.ack.after": "fsync", "holdfast.sync": "true", "holdfast.undo.window.ms": "0" };
const PROPERTIES: Readonly<Record<SetupName, Record<string, string>>> = {
  // These are Apache Kafka's defaults. The shorter timeouts of a local cluster could fence a busy broker.
  kafka: { "broker.heartbeat.interval.ms": "2000", "broker.session.timeout.ms": "9000" },
  unsynced: {},
  fsync: FSYNC,
  "slow-disk": FSYNC,
};
/** The options that `kafka-server-start.sh` passes. */
const KAFKA_JVM =
  "-Xmx1G -Xms1G -server -XX:+UseG1GC -XX:MaxGCPauseMillis=20 -XX:InitiatingHeapOccupancyPercent=35 -XX:+ExplicitGCInvokesConcurrent -XX:MaxInlineLevel=15";

/** Starts three brokers with the build in `root`. */
export async function startSetup(name: SetupName, root: string): Promise<LocalCluster> {
  const engine: EngineName = name === "kafka" ? "kafka" : "holdfast";
  const folder = await mkdtemp(join(tmpdir(), "holdfast-bench-"));
  const { env } = process;
  try {
    const preload = name === "slow-disk" ? { LD_PRELOAD: await buildSlowDisk(folder) } : {};
    // The brokers inherit this environment, but the clients do not.
    process.env = { HOLDFAST_KAFKA_JVM: KAFKA_JVM, ...env, ...preload };
    return await startClusterOf(root, { engine, properties: { ...PROMPT_DELETION, ...PROPERTIES[name] } });
  } finally {
    process.env = env;
    await rm(folder, { recursive: true, force: true });
  }
}

async function buildSlowDisk(folder: string): Promise<string> {
  const library = join(folder, "slow-disk.so");
  await run("cc", ["-O2", "-shared", "-fPIC", "-o", library, join("bench", "warm", "slow-disk.c")], THIS_TREE.root);
  return library;
}
