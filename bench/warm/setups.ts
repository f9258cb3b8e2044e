import type { EngineName } from "../../src/cluster/engine.ts";
import type { LocalCluster } from "../../src/cluster/local-cluster.ts";
import { startClusterOf } from "../instruments.ts";

export type SetupName = "kafka" | "unsynced" | "fsync" | "syncs of 10 ms" | "500 syncs/s";

/** The setups whose brokers have a model of a network volume, with the parameters of `model-disk.ts`. */
export const MODEL_DISKS: Readonly<Partial<Record<SetupName, string>>> = {
  "syncs of 10 ms": "syncMs=10&syncsPerSecond=3000",
  "500 syncs/s": "syncMs=2&syncsPerSecond=500",
};

/** The benchmark deletes gigabytes after each turn, and waits until they are gone. */
const PROMPT_DELETION = { "log.segment.delete.delay.ms": "100", "log.initial.task.delay.ms": "100" };
/** All members of a share group must have their partitions before a turn is measured. */
const PROMPT_ASSIGNMENT = {
  "group.share.heartbeat.interval.ms": "500",
  "group.share.min.heartbeat.interval.ms": "500",
};
const CHART_MEMORY = { "holdfast.memory.limit.bytes": String(2 ** 30) };
/** These are Apache Kafka's defaults. The shorter timeouts of a local cluster could fence a busy broker. */
const KAFKA = { "broker.heartbeat.interval.ms": "2000", "broker.session.timeout.ms": "9000" };
const FSYNC = { "holdfast.ack.after": "fsync", "holdfast.sync": "true", "holdfast.undo.window.ms": "0" };
const PROPERTIES: Readonly<Record<SetupName, Record<string, string>>> = {
  kafka: KAFKA,
  unsynced: {},
  fsync: FSYNC,
  "syncs of 10 ms": FSYNC,
  "500 syncs/s": FSYNC,
};
/** The options that `kafka-server-start.sh` passes. */
const KAFKA_JVM =
  "-Xmx1G -Xms1G -server -XX:+UseG1GC -XX:MaxGCPauseMillis=20 -XX:InitiatingHeapOccupancyPercent=35 -XX:+ExplicitGCInvokesConcurrent -XX:MaxInlineLevel=15";

export function engineOf(name: SetupName): EngineName {
  return name === "kafka" ? "kafka" : "holdfast";
}

/** Starts three brokers with the build in `root`. If `secure`, all listeners have TLS and logins. */
export async function startSetup(name: SetupName, root: string, secure: boolean): Promise<LocalCluster> {
  const engine = engineOf(name);
  const { NODE_OPTIONS = "" } = process.env;
  const modelDisk = MODEL_DISKS[name];
  process.env.HOLDFAST_KAFKA_JVM ??= KAFKA_JVM;
  if (modelDisk !== undefined)
    process.env.NODE_OPTIONS = `${NODE_OPTIONS} --import=${new URL(`model-disk.ts?${modelDisk}`, import.meta.url)}`;
  try {
    return await startClusterOf(root, {
      engine,
      secure,
      properties: {
        ...PROMPT_DELETION,
        ...PROMPT_ASSIGNMENT,
        ...PROPERTIES[name],
        ...(secure && engine === "holdfast" ? CHART_MEMORY : {}),
      },
    });
  } finally {
    process.env.NODE_OPTIONS = NODE_OPTIONS;
  }
}
