import { ExitCode } from "../../runtime/failure.ts";
import type { BrokerCommand, Engine, LogExcerpt } from "../engine.ts";
import type { BrokerPlan, ClusterPlan } from "../plan.ts";
import { brokerProgram } from "./broker-program.ts";

const LAST_LINES = 12;
/** Sizes of libuv's thread pool, as in cjs/thread-pool.cjs. Each sync blocks a thread until the disk has finished. */
const SYNCING_THREADS = 64;
const OTHER_THREADS = 8;

/**
 * Runs Holdfast's own brokers as processes. Each broker formats its empty directory when it first
 * starts.
 */
export class HoldfastEngine implements Engine {
  readonly name = "holdfast";
  readonly hasHttp = true;
  readonly readyTimeoutMs = 30_000;
  private clusterId = "";
  /** Whether the user configures TLS, which may rely on Node's certificate authorities. */
  private hasCustomTls = false;
  private syncs = false;

  async prepare(): Promise<void> {}

  properties(plan: ClusterPlan, broker: BrokerPlan): Record<string, string> {
    return {
      ...(broker.httpPort === null ? {} : { "http.listeners": `http://${plan.host}:${broker.httpPort}` }),
      "holdfast.schema.registry": "true",
      // Only monitoring needs the controller's no-op records, and an idle cluster should use almost
      // no CPU.
      "metadata.max.idle.interval.ms": "5000",
      ...durabilityProperties(plan),
    };
  }

  async format(plan: ClusterPlan): Promise<void> {
    this.clusterId = plan.clusterId;
    this.hasCustomTls = Object.keys(plan.properties).some((name) => name.includes("ssl."));
    const properties = { ...durabilityProperties(plan), ...plan.properties };
    this.syncs = properties["holdfast.sync"] !== "false" || properties["holdfast.ack.after"] === "fsync";
  }

  command(broker: BrokerPlan): BrokerCommand {
    return {
      file: process.execPath,
      args: [brokerProgram(), "--config", broker.configFile, "--cluster-id", this.clusterId],
      env: {
        UV_THREADPOOL_SIZE: process.env.UV_THREADPOOL_SIZE ?? String(this.syncs ? SYNCING_THREADS : OTHER_THREADS),
        // If this variable is set, Node parses all its CA certificates at startup, which takes
        // longer than loading the broker. Brokers do not need the variable, because they connect
        // only to each other.
        ...(this.hasCustomTls ? {} : { NODE_EXTRA_CA_CERTS: "" }),
      },
      acceptsMessages: true,
    };
  }

  lastLogLines(log: string, exitStatus: string): LogExcerpt {
    const text = log.trimEnd().split("\n").slice(-LAST_LINES).join("\n");
    // The node has dedicated exit codes for a usage error and for a port that is already in use.
    const knownCode = [ExitCode.usage, ExitCode.portTaken].find((each) => exitStatus === `exit code ${each}`);
    return { text, exitCode: knownCode ?? ExitCode.failure };
  }
}

/**
 * Temporary data need not survive a power failure, which ends the whole cluster anyway. On a busy disk, syncs would
 * take most of the time that it takes to create a topic or elect a leader.
 */
function durabilityProperties({ ephemeral }: ClusterPlan): Record<string, string> {
  return { "holdfast.ack.after": ephemeral ? "write" : "fsync", "holdfast.sync": ephemeral ? "false" : "true" };
}
