import type { EngineName } from "../../src/cluster/engine.js";
import type { LocalCluster } from "../../src/cluster/local-cluster.js";
import { startClusterOf } from "../instruments.js";

export type SetupName = "kafka" | "unsynced" | "fsync";

/** The benchmark deletes gigabytes after each turn, and waits until they are gone. */
const PROMPT_DELETION = { "log.segment.delete.delay.ms": "100", "log.initial.task.delay.ms": "100" };
/** All members of a share group must have their partitions before a turn is measured. */
const PROMPT_ASSIGNMENT = {
  "group.share.heartbeat.interval.ms": "500",
  "group.share.min.heartbeat.interval.ms": "500",
};
const CHART_MEMORY = { "holdfast.memory.limit.bytes": String(2 ** 30) };
const PROPERTIES: Readonly<Record<SetupName, Record<string, string>>> = {
  // These are Apache Kafka's defaults. The shorter timeouts of a local cluster could fence a busy broker.
  kafka: { "broker.heartbeat.interval.ms": "2000", "broker.session.timeout.ms": "9000" },
  unsynced: {},
  fsync: { "holdfast.ack.after": "fsync", "holdfast.sync": "true", "holdfast.undo.window.ms": "0" },
};
/** The options that `kafka-server-start.sh` passes. */
const KAFKA_JVM =
  "-Xmx1G -Xms1G -server -XX:+UseG1GC -XX:MaxGCPauseMillis=20 -XX:InitiatingHeapOccupancyPercent=35 -XX:+ExplicitGCInvokesConcurrent -XX:MaxInlineLevel=15";

/** Starts three brokers with the build in `root`. If `secure`, all listeners have TLS and logins. */
export function startSetup(name: SetupName, root: string, secure: boolean): Promise<LocalCluster> {
  const engine: EngineName = name === "kafka" ? "kafka" : "holdfast";
  process.env.HOLDFAST_KAFKA_JVM ??= KAFKA_JVM;
  return startClusterOf(root, {
    engine,
    secure,
    properties: {
      ...PROMPT_DELETION,
      ...PROMPT_ASSIGNMENT,
      ...PROPERTIES[name],
      ...(secure && name !== "kafka" ? CHART_MEMORY : {}),
    },
  });
}
