import type { ExitCode } from "../runtime/failure.ts";
import type { BrokerPlan, ClusterPlan } from "./plan.ts";

export type EngineName = "holdfast" | "kafka";

/** Command that starts a broker process. */
export interface BrokerCommand {
  readonly file: string;
  readonly args: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  /** Whether the program accepts `SupervisorMessage`s, which replace signals on Windows. */
  readonly acceptsMessages?: boolean;
}

/** The software that runs the brokers: Holdfast or Apache Kafka. */
export interface Engine {
  readonly name: EngineName;
  /** Release of Apache Kafka that `prepare` has found; null if its jars do not name one. */
  readonly release?: string | null;
  /** Whether brokers serve health and metrics over HTTP. */
  readonly hasHttp: boolean;
  /** Timeout for a cluster's first start, in ms. */
  readonly readyTimeoutMs: number;
  /**
   * Finds the programs that the engine needs. Throws a `Failure` that names what is missing.
   * `cancel` aborts this method and `format`.
   */
  prepare(cancel: AbortSignal | null): Promise<void>;
  /** Returns properties that are specific to this engine. */
  properties(plan: ClusterPlan, broker: BrokerPlan): Record<string, string>;
  /** Formats the directories of brokers that have no data yet. */
  format(plan: ClusterPlan, brokers: readonly BrokerPlan[]): Promise<void>;
  command(broker: BrokerPlan): BrokerCommand;
  /**
   * Returns the part of the log that explains why a broker exited. `exitStatus` is the exit code or
   * signal, as in `BrokerProcess.lastEnd`.
   */
  lastLogLines(log: string, exitStatus: string): LogExcerpt;
}

export interface LogExcerpt {
  /** Last relevant lines of the log. */
  readonly text: string;
  /** Exit code for the command that started the broker. */
  readonly exitCode: ExitCode;
}

export async function loadEngine(name: EngineName): Promise<Engine> {
  if (name === "kafka") return new (await import("./engines/kafka.ts")).KafkaEngine();
  return new (await import("./engines/holdfast.ts")).HoldfastEngine();
}
