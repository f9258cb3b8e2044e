import type { EventFeed } from "../base/events.ts";
import type { NodeConfig } from "../config/node-config.ts";
import type { MetadataImage } from "../metadata/image.ts";
import type { AuditSink, Ports, TlsStores } from "../ports/index.ts";
import type { RequestInterceptor } from "./front/request-faults.ts";
import type { ProcessUsage } from "./health/resource-findings.ts";
import type { LogLevelName } from "./log-levels.ts";
import type { HeapMeter } from "./state/heap-gauge.ts";

export interface NodeOptions {
  readonly config: NodeConfig;
  /**
   * Cluster id for formatting empty directories. If null, empty directories are rejected, and the
   * id is read from the formatted directories.
   */
  readonly clusterId: string | null;
  /** Version of this software, which is recorded in the directories. */
  readonly release: string;
  readonly events: EventFeed;
  /** Key and trust stores of the TLS listeners. */
  readonly tlsStores?: TlsStores;
  /** Reads a metadata log to its end, so that a node with TLS starts with its newest stores. */
  readonly readNewestImage?: (ports: Ports, directory: string) => MetadataImage | null;
  /** Measures the process. Absent if the node has no process of its own. */
  readonly processUsage?: () => ProcessUsage;
  /** Absent if the node has no process of its own. */
  readonly heapMeter?: HeapMeter;
  /** Whether an unexpected error ends only its job, if it can. By default it stops the node, so that tests notice it. */
  readonly containsBugs?: boolean;
  /** Translates the positions in a stack trace to the sources. */
  readonly formatStack?: (stack: string) => string;
  /** Destination of the audit log, if `holdfast.audit.log` is set. */
  readonly audit?: AuditSink;
  /** Interceptor that sees client requests before they reach their handlers. Used only in tests. */
  readonly interceptor?: RequestInterceptor;
  /**
   * Root log level until IncrementalAlterConfigs changes it. Defaults to the level of the ports'
   * logger.
   */
  readonly logLevel?: LogLevelName;
  /**
   * Called when the broker is unfenced and caught up, or when a controller-only node has joined its
   * quorum.
   */
  readonly onReady?: () => void;
  /**
   * Called once the node has stopped, after all other callbacks. `clean` is true if `shutdown()`
   * completed and all data was written. Otherwise `reason` explains the failure to the user.
   */
  readonly onStopped: (reason: string, clean: boolean) => void;
}

/**
 * State of a node: `starting` (joining the quorum and registering), `recovering` (loading its
 * logs), `fenced` (registered, but not yet allowed to serve), `running`, `stopping` or `stopped`.
 */
export type NodeState = "starting" | "recovering" | "fenced" | "running" | "stopping" | "stopped";

/** Status for `/health` and metrics. */
export interface NodeStatus {
  readonly nodeId: number;
  readonly clusterId: string;
  readonly state: NodeState;
  /** Whether the node is running and is not about to stop because of an error. */
  readonly live: boolean;
  /**
   * Whether the node is ready. A broker must be registered, unfenced and caught up. A
   * controller-only node must know the quorum leader.
   */
  readonly ready: boolean;
  /** Epoch of the broker's registration; −1 if it is not registered. */
  readonly brokerEpoch: number;
  readonly isActiveController: boolean;
  /** Id of the active controller; null if it is unknown. */
  readonly controllerId: number | null;
  /** Offset of the last metadata record in the image. */
  readonly metadataOffset: number;
  readonly offlineLogDirs: readonly string[];
}
