import type { Log } from "../storage/log.ts";
import type { BatchGuard } from "../storage/producers/verification-guard.ts";

/**
 * Reports changes in the partitions of an internal topic to its coordinator (groups, transactions,
 * shares). Its methods are called at the end of a turn, never during a call from the coordinator.
 * For each partition, the order is `onLeading`, any number of `onHighWatermark` calls, then
 * `onStoppedLeading`.
 */
export interface CoordinatorObserver {
  /**
   * Called when this broker becomes the partition's leader in `leaderEpoch`. The coordinator must
   * load the log up to `log.appendEndOffset`. Records at or above the high watermark are not
   * committed yet, but will be unless `onStoppedLeading` is called.
   */
  onLeading(partition: number, leaderEpoch: number, log: Log): void;
  /**
   * Called when this broker no longer leads the partition, because leadership moved, the topic was
   * deleted or the log failed. Uncommitted records may or may not survive.
   */
  onStoppedLeading(partition: number): void;
  /** Called when all records below `offset` are committed. */
  onHighWatermark(partition: number, offset: number): void;
}

/** The result of a coordinator's append. The next append reuses the object. */
export interface CoordinatorAppend {
  /**
   * Error code; 0 if the batch was appended. Otherwise nothing was appended, and the error is
   * NOT_LEADER_OR_FOLLOWER (another leader or epoch), NOT_ENOUGH_REPLICAS, KAFKA_STORAGE_ERROR or
   * the log's reason for rejecting the batch (MESSAGE_TOO_LARGE, RECORD_LIST_TOO_LARGE,
   * INVALID_PRODUCER_EPOCH, …).
   */
  readonly error: number;
  readonly message: string | null;
  readonly firstOffset: number;
  /**
   * The offset after the last record. The batch is committed when the high watermark reaches it
   * (`onHighWatermark`).
   */
  readonly endOffset: number;
}

/** Options for appending a transactional batch. */
export interface TransactionOptions {
  /** The client's `transaction.version`; only used for transaction markers. */
  readonly transactionVersion?: number;
  readonly guard?: BatchGuard;
}

/** A coordinator's access to replicated logs. See `ReplicaManager.coordinatorPort`. */
export interface CoordinatorPort {
  /**
   * Registers a topic's sole observer. Partitions that this broker already leads are reported to
   * the observer at the end of this turn.
   */
  observe(topic: string, observer: CoordinatorObserver): void;
  /**
   * Appends a batch to a partition that this broker leads in `leaderEpoch`. The batch is committed
   * as with acks=all. The log writes offsets into `records` and takes ownership of the buffer. The
   * observer is never called during this call.
   */
  append(
    topic: string,
    partition: number,
    leaderEpoch: number,
    records: Uint8Array,
    options?: TransactionOptions,
  ): CoordinatorAppend;
  /**
   * Returns the error that `append` would return now for any batch: NOT_LEADER_OR_FOLLOWER,
   * NOT_ENOUGH_REPLICAS, KAFKA_STORAGE_ERROR or 0. Coordinators call this method before they change
   * their state, because they append the records of a turn later, as one batch.
   */
  appendError(topic: string, partition: number, leaderEpoch: number): number;
  /** Returns whether another broker may lead the partition by now, because this one has lost contact. */
  mayBeReplaced(topic: string, partition: number): boolean;
  /** Returns the maximum size of a batch in bytes, or 0 if this broker has no replica. */
  maxBatchBytes(topic: string, partition: number): number;
  /**
   * Returns the partition's log, or null if this broker has no replica. To read the whole log, call
   * `log.read`, starting at `log.logStartOffset` (see storage/log-read.ts).
   */
  log(topic: string, partition: number): Log | null;
  /** Returns the high watermark, or 0 if this broker has no replica. */
  highWatermark(topic: string, partition: number): number;
  /** Returns the partition's leader epoch, or −1 if this broker is not the leader. */
  leaderEpoch(topic: string, partition: number): number;
}
