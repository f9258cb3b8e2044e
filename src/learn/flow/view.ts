// The messages between the chapter's page and the worker that runs its cluster.

import type { Move, Run } from "./run.ts";

/** Ticks for which the picture shows a message on its way to or from a leader. */
export const FLIGHT_TICKS = 8;
/** Ticks for which it shows a copy on its way to a follower. The message leaves for its consumer only then. */
export const COPY_TICKS = 5;

/** Name of the worker that runs this chapter's cluster instead of the console's. */
export const FLOW_WORKER = "flow";

/** The end of a list of messages. A message is named by its key and its number within the key: "A7". */
export interface Tail {
  readonly length: number;
  readonly last: readonly string[];
}

export interface ReplicaView {
  readonly broker: number;
  readonly isInSync: boolean;
  /** The log, without the messages that are still shown as `copying`. */
  readonly log: Tail;
  /** Messages on their way from the leader; null unless this is a follower that can reach its leader. */
  readonly copying: readonly string[] | null;
  /** Acknowledged messages that this log has, but the partition has lost. */
  readonly lost: readonly string[];
}

export interface PartitionView {
  readonly keys: readonly string[];
  /** −1 if there is no leader that runs. */
  readonly leader: number;
  readonly replicas: readonly ReplicaView[];
  /** Number of messages that were sent but are not acknowledged. */
  readonly waiting: number;
  /** Member of the group that reads the partition; "" if there is none. */
  readonly consumer: string;
  readonly read: Tail;
  /** The group's committed offset, and the number of acknowledged messages from there on. */
  readonly committed: number;
  readonly lag: number;
  /** Number of acknowledged messages that nobody has read. */
  readonly unread: number;
  /** Messages on their way to the leader, and from it. */
  readonly inbound: readonly string[];
  readonly outbound: readonly string[];
}

export interface Loss {
  readonly message: string;
  readonly partition: number;
  readonly offset: number;
  /** Broker that acknowledged the message. */
  readonly leader: number;
  /** Brokers whose logs have ever contained the message. */
  readonly holders: readonly number[];
  /** Leader whose log lacks the message; −1 if the disks of all holders were wiped. */
  readonly successor: number;
}

export interface Counts {
  readonly sent: number;
  readonly acknowledged: number;
  readonly read: number;
  readonly lost: number;
  readonly duplicated: number;
}

/** The state of a run after a tick. */
export interface FlowView {
  readonly run: Run;
  readonly hash: string;
  readonly brokers: readonly { readonly id: number; readonly isUp: boolean; readonly isCutOff: boolean }[];
  readonly partitions: readonly PartitionView[];
  readonly consumers: readonly { readonly name: string; readonly isUp: boolean; readonly isSlow: boolean }[];
  readonly counts: Counts;
  /** The messages of each key, in the order in which they were first read. */
  readonly keys: readonly { readonly key: string; readonly partition: number; readonly read: Tail }[];
  /** Number of messages that were first read after a later message with their key. */
  readonly overtaken: number;
  /** The newest acknowledged message that is lost; null if none is. */
  readonly loss: Loss | null;
}

export type FlowRequest = { readonly open: Run } | { readonly move: Move } | { readonly ticks: number };
/** The worker sends one response to each request. */
export type FlowResponse = FlowView | { readonly error: string };
