import type { BrokerEvent, BrokerEventKind } from "../core/base/events.ts";

/** An event in the form that the console sends to its pages and writes to saved runs. */
export interface ConsoleEvent extends Omit<BrokerEvent, "kind"> {
  /** Sequence number of the event, counted from 1 since the console started. */
  readonly seq: number;
  /**
   * Time of the event on the monotonic clock of its machine, in ns. Comparable among brokers that
   * read the same clock.
   */
  readonly tNs: number;
  /** Id of the broker on which the event occurred; −1 if there is none. */
  readonly broker: number;
  readonly kind: ConsoleEventKind;
}

/** The first message of an event stream. */
export interface Hello {
  /** Sequence number of the newest event when the stream was opened. */
  readonly newest: number;
  /** "events" if the brokers publish events, "protocol" if the console polls them. */
  readonly source: "events" | "protocol";
  /** Id of the console's process. A new id means that event numbers have restarted at 1. */
  readonly run: string;
  /**
   * Reading of the events' monotonic clock, in ns, taken at wall-clock time `ms` (ms since 1970).
   */
  readonly tNs: number;
  readonly ms: number;
}

/**
 * Kinds of the brokers' events (src/core/base/events.ts), and the console's own: `process` (a
 * broker's process started, ended or was paused), `feed` (a broker's event stream connected or
 * broke), `run`, `answer` and `read` (the page's own producer and consumer), `program` (a chapter's
 * program handled a record), `gap` (events were missed), `action` (a person changed something),
 * `fault` (a fault took effect), `violation` (a simulated run violated an invariant), `clock` (a
 * reading of a broker's clock, with the console's own time before and after it; only if brokers
 * read several clocks), `store` (what a chapter's remote store has, after an upload or a recovery),
 * `finding` (a finding or an application's incident began, `hasChanged` its cause, or ended after `lastedMs`).
 */
export type ConsoleEventKind =
  | BrokerEventKind
  | "process"
  | "feed"
  | "gap"
  | "run"
  | "answer"
  | "read"
  | "program"
  | "action"
  | "fault"
  | "violation"
  | "clock"
  | "store"
  | "finding";

/** Returns whether a broker rejected a write because too few replicas are in sync. */
export function isNotEnoughReplicas({ kind, detail }: ConsoleEvent): boolean {
  return kind === "refused" && String(detail?.error).startsWith("NOT_ENOUGH_REPLICAS");
}

/** The state of a partition as the Kafka protocol reports it. */
export interface PartitionView {
  readonly topic: string;
  readonly partition: number;
  readonly leader: number | null;
  readonly epoch: number;
  readonly replicas: readonly number[];
  readonly isr: readonly number[];
  readonly elr: readonly number[];
  readonly start: number;
  readonly highWatermark: number;
  /**
   * Log end offset of each replica whose broker responds, by broker id. The followers' offsets are
   * computed from their lag.
   */
  readonly ends: Readonly<Record<string, number>>;
  readonly minInsync: number;
}

export interface ProcessView {
  readonly broker: number;
  readonly pid: number | null;
  readonly state: string;
}

/** The initial data of a page, from the Kafka protocol and from the supervisor of the processes. */
export interface StoryBase {
  readonly view: PartitionView | null;
  readonly processes: readonly ProcessView[];
  /** Ids of all brokers in the cluster, running or not. */
  readonly brokers: readonly number[];
  readonly clusterId: string;
  /** "events" if the brokers publish events, "protocol" if the console polls them. */
  readonly source: "events" | "protocol";
  /** Reason why faults cannot be injected into this cluster; null if they can. */
  readonly noFaults: string | null;
  /**
   * Whether the brokers share a single process, so that no broker has a process of its own to kill.
   */
  readonly inProcess: boolean;
  /**
   * State of the second cluster, which is for destructive experiments. "here" means that this is
   * the second cluster; null means that a second cluster cannot be started.
   */
  readonly scratch: "none" | "starting" | "running" | "here" | null;
  /** Whether the cluster's data is deleted when the cluster stops. Only then may it be wiped. */
  readonly ephemeral: boolean;
  readonly readOnly: boolean;
  readonly verbs: readonly string[];
  /** Whether records are fsynced before they are acknowledged. */
  readonly fsync: boolean;
  /** Sequence number of the newest event when this data was read. */
  readonly seq: number;
}
