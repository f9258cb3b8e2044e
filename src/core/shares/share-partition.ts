import { contain } from "../base/containment.ts";
import { Rejection } from "../groups/modern/rejection.ts";
import type { ShareGroupConfig } from "../groups/share/config.ts";
import type { Ports, Timer, TimerTask } from "../ports/index.ts";
import { ErrorCode } from "../protocol/errors.ts";
import { ListOffsetsQuery, OffsetSpec } from "../replication/operations/list-offsets.ts";
import type { Partition } from "../replication/partition.ts";
import type { WaitingFetch } from "../replication/partition-waits.ts";
import type { ReplicaManager } from "../replication/replica-manager.ts";
import { type AcknowledgementBatch, forEachRun, rejects } from "./acknowledgements.ts";
import { type AcquiredRecords, Acquisition, type Demand, type ReadBatch } from "./acquisition.ts";
import type { DeadLetters } from "./dead-letters/dead-letters.ts";
import { InFlightRecords } from "./in-flight-records.ts";
import { type Changes, sizeOf } from "./record-ranges.ts";
import { DeliveryState, mergeBatches, type StateBatch } from "./state-batches.ts";
import {
  coordinatorKey,
  type ShareKey,
  type StateResult,
  type StateStore,
  UNKNOWN_OFFSET,
} from "./state-operations.ts";

/** First version of ListOffsets that may return OFFSET_NOT_AVAILABLE. */
const LIST_OFFSETS_VERSION = 5;

/** Numbers of records since the broker started. */
export interface ShareStats {
  /** Acknowledged records, by `AcknowledgeType`. */
  readonly acknowledged: number[];
  expiredLocks: number;
}

/** What the share partitions of one group use. */
export interface SharePartitionContext {
  readonly ports: Ports;
  readonly replicas: ReplicaManager;
  readonly store: StateStore;
  readonly deadLetters: DeadLetters;
  readonly stats: ShareStats;
  readonly groupId: string;
  readonly config: ShareGroupConfig;
}

/** Receives the outcome of acknowledgements: null once they are stored, or the reason why they failed. */
export type OnAcknowledged = (rejection: Rejection | null) => void;

/**
 * A partition as one share group consumes it, on the partition's leader (Kafka: SharePartition). It
 * reads its state from the share coordinator, and writes each change except acquisitions, so a new
 * leader knows no locks. Once closed, it is replaced by the next fetch.
 */
export class SharePartition implements TimerTask {
  readonly key: ShareKey;
  readonly partition: Partition;
  /** The records in flight; null while the state is loading, and once the share partition is closed. */
  records: InFlightRecords | null = null;
  /** Error for the fetches that were using the share partition when it closed; 0 while it is open. */
  closeError: number = ErrorCode.NONE;
  /** Fetches to wake when records may have become available. */
  readonly fetches = new Set<WaitingFetch>();
  /** Whether a fetch is waiting for the disk. Others would read the same records. */
  isReading = false;
  /** Sizes in the last read, in bytes, from which the next read's size is estimated. */
  bytesPerOffset = 2048;
  bytesPerBatch = 0;
  /** Number of writes in progress for locks that have ended. */
  pendingExpiries = 0;
  private readonly context: SharePartitionContext;
  /** Leader epoch in which the state was read, and the latest epoch up to which this broker has led since. */
  private readonly leaderEpoch: number;
  private ledEpoch: number;
  private stateEpoch = -1;
  private timer: Timer | null = null;
  private timerDueMs = Number.POSITIVE_INFINITY;

  constructor(context: SharePartitionContext, partition: Partition) {
    this.context = context;
    this.partition = partition;
    this.key = { groupId: context.groupId, topicId: partition.topicId, partition: partition.index };
    this.leaderEpoch = partition.leaderEpoch;
    this.ledEpoch = partition.leaderEpoch;
    context.store.submit(this.key, { kind: "read", leaderEpoch: this.leaderEpoch }, (result) =>
      this.run(() => this.onRead(result)),
    );
  }

  /** Closes the share partition if another broker may have led since it was loaded. Returns whether it is open. */
  checkLeadership(): boolean {
    const { isLeader, leaderEpoch } = this.partition;
    if (isLeader && leaderEpoch <= this.ledEpoch + 1) this.ledEpoch = leaderEpoch;
    else this.close(ErrorCode.NOT_LEADER_OR_FOLLOWER);
    return this.closeError === ErrorCode.NONE;
  }

  close(error: number): void {
    if (this.closeError !== ErrorCode.NONE) return;
    this.closeError = error;
    this.records = null;
    this.timer?.cancel();
    this.wakeFetches();
  }

  /** Runs a step, and returns whether it succeeded. After an unexpected error, the next fetch loads the state again. */
  run(step: () => void): boolean {
    try {
      step();
      return true;
    } catch (error) {
      const { topic, index: partition } = this.partition;
      const work = { job: "delivery", topic, partition, offset: this.records?.startOffset };
      contain(this.context.ports, error, { ...work, detail: `share group ${this.key.groupId}` });
      this.close(ErrorCode.NOT_LEADER_OR_FOLLOWER);
      return false;
    }
  }

  /** Locks records from `batches`, which a read at `fromOffset` returned. */
  acquire(demand: Demand, fromOffset: number, batches: readonly ReadBatch[]): AcquiredRecords[] {
    if (this.records === null) return [];
    const { config } = this.context;
    const { nowMs } = this;
    const acquisition = new Acquisition(this.records, demand, config, nowMs);
    acquisition.take(fromOffset, batches);
    if (acquisition.changes.length > 0) {
      this.write(acquisition.changes);
      this.wakeFetches();
    }
    if (acquisition.acquired.length > 0) this.wakeAt(nowMs + config.lockDurationMs);
    return acquisition.acquired;
  }

  acknowledge(memberId: string, batches: readonly AcknowledgementBatch[], done: OnAcknowledged): void {
    const changes = this.records?.acknowledge(memberId, batches, this.context.config, this.nowMs) ?? NOT_ACQUIRED;
    if (changes instanceof Rejection) {
      done(changes);
      return;
    }
    const { acknowledged } = this.context.stats;
    for (const batch of batches)
      forEachRun(batch, (firstOffset, lastOffset, type) => {
        acknowledged[type] += sizeOf({ firstOffset, lastOffset });
      });
    // A renewed lock ends earlier than the old one if the group's lock duration was lowered.
    this.wakeAt(this.nowMs + this.context.config.lockDurationMs);
    if (changes.length === 0) done(null);
    else this.write(changes, done, batches);
  }

  /** Releases the records of a member whose session has ended. */
  release(memberId: string): void {
    this.run(() => {
      this.records?.endLocksOf(memberId);
      this.expireLocks();
    });
  }

  /** Skips the records that retention or DeleteRecords has removed. */
  skipTo(logStartOffset: number): void {
    this.records?.dropBelow(logStartOffset);
    this.records?.dropFinished();
    this.write([]);
  }

  onTimer(): void {
    this.timer = null;
    this.timerDueMs = Number.POSITIVE_INFINITY;
    this.run(() => this.expireLocks());
  }

  expireLocks(): void {
    const { records } = this;
    if (records === null) return;
    const changes = records.expireLocks(this.context.config, this.nowMs);
    if (changes.length > 0) {
      for (const change of changes) this.context.stats.expiredLocks += sizeOf(change);
      this.pendingExpiries++;
      this.write(changes, () => this.pendingExpiries--);
      this.wakeFetches();
    }
    this.wakeAt(records.nextDeadlineMs);
  }

  wakeFetches(): void {
    for (const fetch of this.fetches) this.context.replicas.operations.wake(fetch);
  }

  /**
   * The clock of the locks, in ms. Time that a test skips counts, so that a test need not wait for a lock.
   * Long stalls do not count, because no acknowledgement could be read during them.
   */
  private get nowMs(): number {
    const { clock, loop } = this.context.ports;
    return clock.monotonicMs() + clock.skippedMs() - loop.longStallsMs();
  }

  /** Makes the timer fire no later than `deadlineMs` on the clock of the locks. */
  private wakeAt(deadlineMs: number): void {
    const { clock, loop, timers } = this.context.ports;
    const dueMs = deadlineMs - clock.skippedMs() + loop.longStallsMs();
    if (dueMs >= this.timerDueMs) return;
    this.timer?.cancel();
    this.timerDueMs = dueMs;
    this.timer = timers.schedule(Math.max(1, dueMs - clock.monotonicMs()), this);
  }

  private onRead({ errorCode, stateEpoch, startOffset, stateBatches }: StateResult): void {
    if (!this.checkLeadership()) return;
    this.stateEpoch = stateEpoch;
    if (errorCode !== ErrorCode.NONE) this.close(fetchError(errorCode));
    else if (startOffset === UNKNOWN_OFFSET) this.chooseStart();
    else {
      const stored = mergeBatches([], stateBatches, startOffset);
      const records = new InFlightRecords(startOffset, stored);
      this.activate(records);
      this.sendDeadLetters(records, stored, []);
    }
  }

  private activate(records: InFlightRecords): void {
    if (!this.checkLeadership()) return;
    this.records = records;
    this.wakeFetches();
  }

  /** Chooses the start offset by `share.auto.offset.reset`. */
  private chooseStart(): void {
    const { ports, replicas, config } = this.context;
    const { topic, index, log, highWatermark } = this.partition;
    const reset = config.offsetReset;
    if (reset === "earliest") {
      this.activate(new InFlightRecords(log?.logStartOffset ?? 0, []));
      return;
    }
    // Records have the clients' timestamps, which do not include skipped time.
    const sinceMs = (durationMs: number) => Math.max(0, ports.clock.wallMs() - ports.clock.skippedMs() - durationMs);
    const query = new StartQuery(() => {
      if (query.error !== ErrorCode.NONE) this.close(query.error);
      else this.storeStart(query.offset < 0 ? highWatermark : query.offset);
    });
    const timestamp = reset === "latest" ? OffsetSpec.LATEST : sinceMs(reset);
    if (query.begin(replicas, topic, index, -1, timestamp, "uncommitted", LIST_OFFSETS_VERSION)) query.onListed();
  }

  /** Stores the chosen offset before any delivery. The next leader would choose a later one, and skip records. */
  private storeStart(startOffset: number): void {
    if (!this.checkLeadership()) return;
    const records = new InFlightRecords(startOffset, []);
    this.store(records, [], (errorCode) => {
      if (errorCode === ErrorCode.NONE) this.activate(records);
      else this.close(fetchError(errorCode));
    });
  }

  private write(changes: Changes, done?: OnAcknowledged, acknowledgements: readonly AcknowledgementBatch[] = []): void {
    const { records } = this;
    if (records === null) return;
    this.store(records, changes, (errorCode) => {
      records.completeWrite(changes, errorCode === ErrorCode.NONE);
      if (errorCode === ErrorCode.NONE) this.sendDeadLetters(records, changes, acknowledgements);
      const isUnavailable = errorCode === ErrorCode.COORDINATOR_NOT_AVAILABLE;
      // After any other error, the stored state is no longer this leader's, so it is read again.
      const error = errorCode === ErrorCode.NONE || isUnavailable ? errorCode : ErrorCode.NOT_LEADER_OR_FOLLOWER;
      if (error === ErrorCode.NOT_LEADER_OR_FOLLOWER) this.close(error);
      else if (isUnavailable) this.expireLocks();
      this.wakeFetches();
      done?.(error === ErrorCode.NONE ? null : new Rejection(error, "The share coordinator did not store the change."));
    });
  }

  /**
   * Writes the dead letters of the `stored` batches that are archiving, and then archives them. This continues after
   * the share partition has closed, because a group's last member may leave right after it has rejected a record.
   */
  private sendDeadLetters(
    records: InFlightRecords,
    stored: readonly StateBatch[],
    acknowledgements: readonly AcknowledgementBatch[],
  ): void {
    const batches = stored.filter(({ deliveryState }) => deliveryState === DeliveryState.archiving);
    if (batches.length === 0) return;
    const { partition, context } = this;
    const { deliveryLimit } = context.config;
    context.deadLetters.add(`${coordinatorKey(this.key)} ${this.stateEpoch} ${this.leaderEpoch}`, {
      group: context,
      partition,
      batches,
      isRejected: (offset, deliveryCount) => deliveryCount < deliveryLimit || rejects(acknowledgements, offset),
      archive: (done) => this.archive(records, batches, done),
    });
  }

  private archive(records: InFlightRecords, batches: readonly StateBatch[], done: () => void): void {
    const changes = records.archive(batches);
    this.store(records, changes, (errorCode) => {
      records.completeWrite(changes, errorCode === ErrorCode.NONE);
      if (errorCode === ErrorCode.COORDINATOR_NOT_AVAILABLE && this.partition.isLeader) {
        this.archive(records, batches, done);
        return;
      }
      if (errorCode !== ErrorCode.NONE) this.close(ErrorCode.NOT_LEADER_OR_FOLLOWER);
      this.wakeFetches();
      done();
    });
  }

  private store(records: InFlightRecords, changes: Changes, done: (errorCode: number) => void): void {
    const { stateEpoch, leaderEpoch } = this;
    const progress = { startOffset: records.startOffset, deliveryCompleteCount: records.completeCount };
    const operation = { kind: "write", stateEpoch, leaderEpoch, ...progress, stateBatches: changes } as const;
    this.context.store.submit(this.key, operation, ({ errorCode }) => this.run(() => done(errorCode)));
  }
}

export const NOT_ACQUIRED: Rejection = new Rejection(
  ErrorCode.INVALID_RECORD_STATE,
  "The records are not acquired, because their locks have ended.",
);

/** Converts the share coordinator's error to one after which clients fetch again. */
function fetchError(errorCode: number): number {
  switch (errorCode) {
    case ErrorCode.COORDINATOR_NOT_AVAILABLE:
      return ErrorCode.OFFSET_NOT_AVAILABLE;
    case ErrorCode.FENCED_LEADER_EPOCH:
    case ErrorCode.FENCED_STATE_EPOCH:
      return ErrorCode.NOT_LEADER_OR_FOLLOWER;
    case ErrorCode.UNKNOWN_TOPIC_OR_PARTITION:
      return errorCode;
    default:
      return ErrorCode.UNKNOWN_SERVER_ERROR;
  }
}

class StartQuery extends ListOffsetsQuery {
  readonly onListed: () => void;

  constructor(onListed: () => void) {
    super();
    this.onListed = onListed;
  }
}
