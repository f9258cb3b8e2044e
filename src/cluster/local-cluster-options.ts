import type { TopicSpec } from "../admin/topics/topic-spec.ts";
import type { BrokerEnd } from "./broker-end.ts";
import type { BrokerProcess } from "./broker-process.ts";
import type { EngineName } from "./engine.ts";
import type { ClusterPlan, ExtraListener } from "./plan.ts";
import type { ReplacedBroker } from "./replacement.ts";
import type { ClusterSnapshot } from "./snapshots/cluster-snapshot.ts";

export const MAX_LOCAL_BROKERS = 9;

export interface LocalClusterOptions {
  readonly brokers: number;
  /**
   * Whether the user set `brokers` explicitly, even to its default value. If so, a data directory
   * with a different number of brokers is rejected.
   */
  readonly isBrokerCountExplicit?: boolean;
  /**
   * Whether the user set `port` explicitly, even to its default value. If so, a data directory with
   * different ports causes a warning.
   */
  readonly isPortExplicit?: boolean;
  /** Whether the user set `consolePort`, which then overrides the port in the data directory. */
  readonly isConsolePortExplicit?: boolean;
  readonly engine: EngineName;
  /** Data directory; null for a temporary directory that is deleted when the cluster stops. */
  readonly dataDir: string | null;
  readonly port: number;
  /**
   * Client ports, one per broker; null or undefined to choose them based on `port` and `anyPort`.
   */
  readonly brokerPorts?: readonly number[] | null;
  /** Ids of the brokers of a temporary cluster. By default, they count from 1. */
  readonly brokerIds?: readonly number[] | undefined;
  readonly advertisedHost?: ClusterPlan["advertisedHost"];
  /** The listeners and own configs of the brokers that this cluster replaces. */
  readonly replaced?: readonly ReplacedBroker[] | undefined;
  readonly anyPort: boolean;
  /** Whether ports are chosen although the data directory has some, because its first start lost one. */
  readonly ignoresSavedPorts?: boolean;
  readonly strictPorts: boolean;
  /** Port of the console; null for no console. */
  readonly consolePort: number | null;
  readonly topics: readonly TopicSpec[];
  /** Properties for all brokers. */
  readonly properties: Readonly<Record<string, string>>;
  readonly advertise: readonly ExtraListener[];
  /** Whether clients must use TLS and log in. With "oauth", the cluster has a token issuer too. A data directory keeps both. */
  readonly secure?: boolean | "oauth";
  /** Initial data; null or undefined for an empty cluster. Cannot be combined with `dataDir`. */
  readonly from?: ClusterSnapshot | null;
  /** Whether to restart a broker that exits unexpectedly. */
  readonly respawn: boolean;
  /** Startup timeout, in ms; 0 for the engine's default. */
  readonly readyTimeoutMs: number;
}

export const DEFAULT_OPTIONS: LocalClusterOptions = {
  brokers: 3,
  engine: "holdfast",
  dataDir: null,
  port: 9092,
  anyPort: false,
  strictPorts: false,
  consolePort: 9080,
  topics: [],
  properties: {},
  advertise: [],
  respawn: false,
  readyTimeoutMs: 0,
};

/** Receives notifications for the user who started the cluster. */
export interface ClusterObserver {
  onPortsShifted?(taken: number, plan: ClusterPlan): void;
  /**
   * Called when a broker's process has exited unexpectedly. `startsAgain` says whether it is being
   * restarted.
   */
  onBrokerDied?(broker: BrokerProcess, end: BrokerEnd, startsAgain: boolean): void;
  /**
   * Called if the cluster had to deviate from the requested options in order to start. `text`
   * describes the deviation.
   */
  onWarning?(text: string): void;
}
