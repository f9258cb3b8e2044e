import type { ClientRuntime } from "../admin/client/client-runtime.ts";
import type { Loss } from "../admin/reports.ts";
import type { BrokerEvent, EventFeed, EventScope } from "../core/base/events.ts";
import { ExitCode, Failure } from "../runtime/failure.ts";
import type { Engine } from "./engine.ts";
import type { ClusterFaults } from "./faults/cluster-faults.ts";
import type { Corruption, CorruptionSpec } from "./faults/corruption.ts";
import type { PowerLoss } from "./faults/power-losses.ts";
import type { BrokerPlan, ClusterPlan } from "./plan.ts";
import type { ClusterSnapshot } from "./snapshots/cluster-snapshot.ts";

/**
 * State of a broker. `pause` and `resume` switch between `running` and `paused`. From either state,
 * the broker can be stopped, be killed or die, after which `start` runs it again. Only `died` means
 * that the broker exited unexpectedly.
 */
export type BrokerState = "running" | "paused" | "stopped" | "killed" | "died";

/** Timeout for a controlled shutdown, in ms. After that time, the process is killed. */
export const STOP_LIMIT_MS = 10_000;

/**
 * One broker of a cluster that this program runs. It may be a separate process, an in-process
 * broker or a simulated broker.
 */
export interface RunningBroker {
  /** Part of the broker's plan. `host` is only set if it differs from the cluster's host. */
  readonly plan: Pick<BrokerPlan, "id" | "port" | "httpPort" | "dataDir" | "logFile"> & { readonly host?: string };
  /** Process id; null if the broker is down or has no separate process. */
  readonly pid: number | null;
  readonly state: BrokerState;
  /** Whether the broker is running or paused. */
  readonly isUp: boolean;
  /** How the broker last exited, if known; "" if it has never exited. */
  readonly lastEnd: string;
  /**
   * Listeners that are called after each change of `state`, with the process id if there is one.
   */
  readonly stateListeners: Set<(broker: RunningBroker, pid: number | null) => void>;
  /**
   * Starts the broker without waiting for it to become ready. Does nothing if the broker is already
   * up.
   */
  start(): Promise<void> | void;
  /** Acts like SIGKILL: the broker's code stops, and data already written is kept. */
  kill(): Promise<void> | void;
  /**
   * Performs a controlled shutdown, and kills the broker after `limitMs` (default `STOP_LIMIT_MS`).
   */
  stop(limitMs?: number): Promise<void>;
  /**
   * Acts like SIGSTOP: the broker keeps its connections but does not respond. Throws a `Failure` if
   * the broker is down. Returns a function that resumes the broker, unless it was restarted in the
   * meantime.
   */
  pause(): () => void;
  /**
   * Acts like SIGCONT. Does nothing if the broker is running. Throws a `Failure` if the broker is
   * down.
   */
  resume(): void;
}

/**
 * A cluster that this program runs. The commands, the console and the embedded API use it through
 * this interface.
 */
export interface RunningCluster {
  readonly plan: Pick<ClusterPlan, "clusterId" | "host" | "ephemeral" | "properties">;
  readonly engine: Pick<Engine, "name" | "release">;
  /** Client runtime with credentials, if the brokers require authentication. */
  readonly runtime?: ClientRuntime | undefined;
  /** Bearer token that reads everything at the brokers' HTTP ports; absent if they are not processes. */
  readonly httpToken?: string;
  readonly brokers: readonly RunningBroker[];
  /** Network, disk and request faults. Only available if `requireFaults` does not throw. */
  readonly faults: Pick<ClusterFaults, "add" | "heal">;
  /**
   * Subscribes to events of all brokers; null if brokers publish events over HTTP, or not at all.
   */
  readonly subscribe:
    | ((listener: (broker: number, event: BrokerEvent) => void, scope?: EventScope) => () => void)
    | null;
  /**
   * Returns the broker with this id. Throws a `Failure` that lists the existing brokers if no
   * broker has this id.
   */
  broker(id: number): RunningBroker;
  /** Throws a `Failure` if the cluster only supports process faults, such as a crash. */
  requireFaults(): void;
  /** Restarts a broker, regardless of its current state. */
  restart(id: number): Promise<void>;
  /**
   * Records that were lost because the only disk that held them was wiped; absent if losses are not
   * tracked.
   */
  readonly losses?: readonly Loss[];
  /**
   * Adds the records that exist only on this broker's disk to `losses`. Call this before wiping the
   * disk.
   */
  recordLosses?(id: number): Promise<void>;
  /**
   * Returns a snapshot of all brokers at this moment. Throws a `Failure` if that is not possible.
   */
  snapshot?(): ClusterSnapshot | Promise<ClusterSnapshot>;
  /** Resets all data and the brokers' clocks. Absent if the brokers run in separate processes. */
  restore?(snapshot: ClusterSnapshot): Promise<void>;
  /**
   * Skips time on the brokers' clocks. If `areSilent`, the sessions of all group members expire
   * first. Absent if the brokers run in separate processes.
   */
  advance?(ms: number, areSilent: boolean): Promise<void>;
  /** Returns the time on the brokers' clocks, in ms since 1970. */
  now?(): number;
  /** Kills a broker if it is running, and deletes its data. */
  wipe(id: number): Promise<void>;
  /** Damages a log on a broker's disk. The broker may be running, and is not notified. */
  corrupt(id: number, spec: CorruptionSpec): Promise<Corruption>;
  /**
   * Kills these brokers at the same moment, discards the data that they have not synced, and
   * changes their boot ids. Absent if the brokers are simulated.
   */
  cutPower?(ids: readonly number[]): Promise<PowerLoss[]>;
}

/**
 * Returns the broker with this id. Throws a `Failure` that lists the existing brokers if no broker
 * has this id.
 */
export function requireBroker<B extends RunningBroker>(brokers: readonly B[], id: number): B {
  const found = brokers.find(({ plan }) => plan.id === id);
  if (found !== undefined) return found;
  const ids = brokers.map(({ plan }) => plan.id).join(", ");
  throw new Failure(`Unknown broker: ${id}. The cluster has brokers ${ids}.`, "", ExitCode.usage);
}

/**
 * Subscribes to the events of all brokers in this program. Returns a function that ends the
 * subscription.
 */
export function subscribeToAll(
  brokers: readonly { readonly plan: { readonly id: number }; readonly events: EventFeed }[],
  listener: (broker: number, event: BrokerEvent) => void,
  scope?: EventScope,
): () => void {
  const ends = brokers.map(({ plan, events }) => {
    const subscriber = { onEvent: (event: BrokerEvent) => listener(plan.id, event) };
    events.subscribe(subscriber, scope);
    return () => events.unsubscribe(subscriber);
  });
  return () => {
    for (const end of ends) end();
  };
}
