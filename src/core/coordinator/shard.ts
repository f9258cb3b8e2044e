import type { MetadataDelta } from "../metadata/delta.ts";
import type { MetadataImage } from "../metadata/image.ts";
import type { Ports } from "../ports/index.ts";
import type { RetentionLimits } from "../storage/deletion/retention-limits.ts";
import type { CoordinatorRecord, CoordinatorResult } from "./coordinator-result.ts";
import type { ShardTimers } from "./shard-timers.ts";

/**
 * A record that is being replayed. The same object is reused for all records, so copy anything you
 * need to keep, including the key and value.
 */
export interface ReplayedRecord {
  key: Uint8Array;
  value: Uint8Array | null;
  offset: number;
  /** Producer id and epoch of the transaction; −1 if the record is not in a transaction. */
  producerId: number;
  producerEpoch: number;
}

/**
 * The part of a coordinator's state that is stored in one partition of its log (Kafka:
 * CoordinatorShard). Only `replay` changes durable state, both during loading and for new records,
 * so that every broker that reads the log has the same state. Handlers may change state that is not
 * in the log, such as waiting members and timers.
 */
export interface CoordinatorShard {
  /**
   * Applies a record to the state. Throws ProtocolError if the record is unreadable, in which case
   * the record is skipped.
   */
  replay(record: ReplayedRecord): void;
  /** Updates the state when the producer's transaction ends in this partition. */
  replayEndTransaction(producerId: number, producerEpoch: number, committed: boolean): void;
  /** Called after the whole log has been replayed and before the first request. */
  onLoaded(): void;
  /**
   * Called when the metadata has changed since the previous call or since `onLoaded`.
   * `ShardContext.image` contains the new metadata.
   */
  onMetadata(delta: MetadataDelta): void;
  /**
   * Called when this broker no longer coordinates the partition, always as the last callback.
   * Pending requests must fail with NOT_COORDINATOR.
   */
  onUnloaded(): void;
}

/** State and functions that the runtime provides to a shard. */
export interface ShardContext {
  readonly ports: Ports;
  readonly partition: number;
  /** Leader epoch of the partition. The epoch may increase while the shard exists. */
  readonly leaderEpoch: number;
  /** The latest metadata of the cluster. */
  readonly image: MetadataImage;
  /** The limits by which the shard's state expires; null while nothing may. */
  readonly retention: RetentionLimits | null;
  readonly timers: ShardTimers;
  /**
   * Appends records that do not belong to a request. Works like `CoordinatorRuntime.write`, but
   * does nothing once the shard is unloaded.
   */
  commit(result: CoordinatorResult): void;
  /**
   * Runs long work in slices, one per turn of the event loop, starting with the next turn. Each
   * result that `slices` yields is passed to `commit`. Requests can change the state between
   * slices, so each slice must check the state again. The work stops when the shard is unloaded.
   */
  commitInSlices(slices: Iterator<CoordinatorResult, void>): void;
  /** Runs code of the shard that the runtime has not called. If it throws, the shard is dropped and loaded again. */
  run(step: () => void): void;
}

/** A request or other operation that a shard handles. */
export interface ShardOperation<S> {
  /**
   * Commit timeout, in ms (see `Completion.timeoutMs`). The runtime reads it after calling
   * `decide`.
   */
  readonly timeoutMs?: number;
  /**
   * Handles the request. Must not throw unless an assertion fails, and must not change durable
   * state; only `CoordinatorShard.replay` may do that.
   */
  decide(shard: S): CoordinatorResult;
  /**
   * Called when the operation's records and all earlier records are committed. Any state that the
   * operation read is then committed as well.
   */
  onCommitted(): void;
  /**
   * Called if the operation failed. As in `Completion.onFailed`, records that are in the log may
   * still take effect.
   */
  onFailed(error: number, isLogged: boolean): void;
}

export type { CoordinatorRecord, CoordinatorResult };
