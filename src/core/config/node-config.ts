import type { BrokerNames, ConfigNames } from "./catalogue.ts";
import type { MemoryBudget } from "./memory/budget.ts";

/** SecurityProtocol ids: 0 PLAINTEXT, 1 SSL, 2 SASL_PLAINTEXT, 3 SASL_SSL. */
export type SecurityProtocol = 0 | 1 | 2 | 3;

export interface HostPort {
  readonly host: string;
  readonly port: number;
}

export interface ListenerConfig extends HostPort {
  /** Listener name in upper case, as in `listeners`. */
  readonly name: string;
  readonly securityProtocol: SecurityProtocol;
}

export interface VoterConfig extends HostPort {
  readonly id: number;
}

/**
 * Typed, validated config values, by Kafka config name. Reading an unknown name, or reading a value
 * as the wrong type, does not compile.
 */
export interface ConfigValues<Names extends ConfigNames = BrokerNames> {
  /**
   * Returns the value of an int, long, short or double. Returns Number.MAX_SAFE_INTEGER for Kafka's
   * Long.MAX_VALUE.
   */
  number(name: Names["number"]): number;
  /** Like `number`, but returns null if the config has no value. */
  optionalNumber(name: Names["number"]): number | null;
  boolean(name: Names["boolean"]): boolean;
  text(name: Names["text"]): string;
  optionalText(name: Names["text"]): string | null;
  list(name: Names["list"]): readonly string[];
}

/**
 * The configuration of one node, as read from its properties at startup. For values that can change
 * while the node runs, see `brokerSettings`.
 */
export interface NodeConfig extends ConfigValues {
  readonly nodeId: number;
  readonly isBroker: boolean;
  readonly isController: boolean;
  /** All listeners, including the controller's. */
  readonly listeners: readonly ListenerConfig[];
  /**
   * Listeners with the addresses that other nodes and clients connect to. Each address has a host.
   * The controller's listeners come last.
   */
  readonly advertisedListeners: readonly ListenerConfig[];
  /** Upper-case names of the controllers' listeners. Nodes connect to the first one. */
  readonly controllerListenerNames: readonly string[];
  readonly interBrokerListenerName: string;
  /** Security protocols by listener name. Includes listeners that only other nodes have. */
  readonly protocols: ReadonlyMap<string, SecurityProtocol>;
  /** Voters in `controller.quorum.voters`; empty if the quorum is dynamic. */
  readonly quorumVoters: readonly VoterConfig[];
  /** Addresses in `controller.quorum.bootstrap.servers`. */
  readonly quorumBootstrapServers: readonly HostPort[];
  /** Absolute paths of the log directories. */
  readonly logDirs: readonly string[];
  /**
   * Absolute path of the metadata log's directory. One of `logDirs` unless `metadata.log.dir` is
   * set.
   */
  readonly metadataLogDir: string;
  readonly rack: string | null;
  /** Address of the HTTP server (`http.listeners`); null if there is none. */
  readonly http: HostPort | null;
  /** Address that serves only the schema registry; null if there is none. */
  readonly registryListener: HostPort | null;
  /**
   * Value of `holdfast.ack.after`: whether data is acknowledged once it is written or only once it
   * is synced to disk.
   */
  readonly ackAfter: "write" | "fsync";
  readonly memory: MemoryBudget;
  /** Values of the configured properties, by name. */
  readonly properties: ReadonlyMap<string, string>;
}
