import type { Work } from "./failures.ts";

/** A `Log`. Observers may read its state, but must not change it. */
export interface ObservedLog {
  readonly topic: string;
  readonly partition: number;
}

/**
 * Receives the events that the simulator's checkers must see as they happen, because the state at
 * the end of the turn no longer shows them. An observer ends the run by throwing.
 */
export interface Observer {
  /** Called for every append, with the final bytes of its batches. */
  onAppend?(log: ObservedLog, batches: Uint8Array, asLeader: boolean): void;
  /** Called before a truncation. The returned function is called after it. */
  onTruncating?(log: ObservedLog, offset: number, isFull: boolean): (() => void) | null;
  /** Called with a `DeletionReason` before records are removed. */
  onDeletion?(log: ObservedLog, reason: string): void;
  onHighWatermark?(log: ObservedLog): void;
  onHole?(log: ObservedLog, detail: string): void;
  /** Called when memory returns to its pool. The observer may overwrite it. */
  onMemoryReleased?(memory: Uint8Array): void;
  /** Called when a request handler or another job has thrown because of a bug. */
  onHandlerFailed?(error: unknown, work: Work): void;
  /** Called before a metadata snapshot is loaded. */
  onLoadSnapshot?(): void;
  /** Called with a `RaftRequest` before the quorum handles it. */
  onRaftRequest?(request: object): void;
}

/** Sizes below those that any config allows, with which rare events happen often in a simulation. */
export interface SmallSizes {
  /** Size at which segments roll, in bytes. A larger batch gets a segment of its own. */
  readonly segmentBytes: number;
  /** Size of the memory tail's blocks, and of the written records that it keeps, in bytes. */
  readonly tailBytes?: number;
  /** Time that each step of loading the logs takes, in ms. Without it, a simulated node loads all logs in one turn. */
  readonly loadStepMs?: number;
}
