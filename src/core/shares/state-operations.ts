import type { Uuid } from "../base/uuid.ts";
import type { StateBatch } from "./state-batches.ts";

/** Start offset of a share partition whose first fetch has yet to choose one. */
export const UNKNOWN_OFFSET = -1;

/** A partition as one share group consumes it (Kafka: SharePartitionKey). */
export interface ShareKey {
  readonly groupId: string;
  readonly topicId: Uuid;
  readonly partition: number;
}

/** Returns the key by which FindCoordinator finds the share coordinator. */
export function coordinatorKey({ groupId, topicId, partition }: ShareKey): string {
  return `${groupId}:${topicId}:${partition}`;
}

export interface StateWrite {
  readonly kind: "write";
  readonly stateEpoch: number;
  readonly leaderEpoch: number;
  readonly startOffset: number;
  readonly deliveryCompleteCount: number;
  readonly stateBatches: readonly StateBatch[];
}

/** An operation on the stored state of one share partition. Each kind has its own API. */
export type StateOperation =
  | { readonly kind: "initialize"; readonly stateEpoch: number; readonly startOffset: number }
  | { readonly kind: "read"; readonly leaderEpoch: number }
  | StateWrite
  | { readonly kind: "delete" }
  | { readonly kind: "summary" };

/** The result of a `StateOperation`. Reads and summaries set the fields that their responses have. */
export interface StateResult {
  readonly errorCode: number;
  readonly errorMessage: string | null;
  readonly stateEpoch: number;
  readonly leaderEpoch: number;
  readonly startOffset: number;
  /** Number of finished records from `startOffset` on; −1 if unknown. */
  readonly deliveryCompleteCount: number;
  readonly stateBatches: readonly StateBatch[];
}

/** The result of a change, and the summary of a share partition without state. */
export const NO_STATE_RESULT: StateResult = {
  errorCode: 0,
  errorMessage: null,
  stateEpoch: 0,
  leaderEpoch: 0,
  startOffset: UNKNOWN_OFFSET,
  deliveryCompleteCount: -1,
  stateBatches: [],
};

export function failedResult(errorCode: number, errorMessage: string | null = null): StateResult {
  return { ...NO_STATE_RESULT, errorCode, errorMessage };
}

/** Access to the stored state of share partitions. `done` is called once, never during the call. */
export interface StateStore {
  submit(key: ShareKey, operation: StateOperation, done: (result: StateResult) => void): void;
}
