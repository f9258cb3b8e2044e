import { assert } from "../base/assert.js";
import type { Uuid } from "../base/uuid.js";
import { DiskError } from "../ports/index.js";
import type { CheckedBatch } from "../protocol/records/validate.js";
import { AppendResult } from "./append-result.js";
import { removeDamageFile, writeDamageFile } from "./damage/damage-file.js";
import { LogHoles } from "./damage/log-holes.js";
import type { LogSlots } from "./damage/written-ends.js";
import { PartitionMetadataTask } from "./first-syncs.js";
import { LeaderEpochs } from "./leader-epochs.js";
import { type AppendOrigin, appendAsFollower, appendAsLeader } from "./log-append.js";
import type { LogConfig } from "./log-config.js";
import type { LogContext, LogIdentity } from "./log-context.js";
import type { LogDamage, LogListener } from "./log-listener.js";
import { offsetForTimestamp, offsetOfMaxTimestamp } from "./log-lookup.js";
import type { AbortedTransaction, LogRead, OffsetLookup } from "./log-read.js";
import { readLog } from "./log-reader.js";
import { LogSyncer } from "./log-syncer.js";
import { type Truncation, truncateFully, truncateLog } from "./log-truncation.js";
import { LogWriter } from "./log-writer.js";
import { LogTail } from "./memory-tail.js";
import { type LogCompletion, PendingFlushes } from "./pending-flushes.js";
import { ProducerSnapshots } from "./producers/producer-snapshots.js";
import { ProducerState } from "./producers/producer-state.js";
import type { BatchGuard } from "./producers/verification-guard.js";
import { Segment } from "./segment.js";
import { removeSegments, rollLog } from "./segment-lifecycle.js";

/** The part of `Compaction` that the rest of the log uses. */
export interface RunningCompaction {
  /** Whether segment files are being swapped. */
  readonly isSwapping: boolean;
  /** Aborts the cleaning, unless an irreversible swap has begun. */
  abort(): void;
}

/**
 * Result of loading a log. `truncatedBytes` is the size of the incomplete, unsynced tail that was
 * removed.
 */
export interface LogRecovery {
  readonly clean: boolean;
  readonly truncatedBytes: number;
  readonly truncatedFrom: number;
  /**
   * Whether a truncation from this run or the previous one may not be durable yet. If so, it must
   * be synced before anything is written.
   */
  readonly needsSync: boolean;
}

export interface SegmentInfo {
  readonly baseOffset: number;
  readonly bytes: number;
  readonly path: string;
}

/**
 * The log of a partition. Its offsets are ordered: `logStartOffset` ≤ `lastStableOffset` ≤
 * `highWatermark` ≤ `appendEndOffset`, and `flushedOffset` ≤ `logEndOffset` ≤ `appendEndOffset`.
 * Appended records can be read from memory immediately, and are written at the end of the turn.
 * After `failure` is set, the log can no longer be read or written. This class holds the state;
 * most of the logic is in the files that it imports. Longer than 500 lines because it documents
 * all of that state.
 */
export class Log {
  readonly topic: string;
  readonly partition: number;
  topicId: Uuid;
  /** Path and id of the log directory that contains this log. */
  readonly parentDirectory: string;
  readonly directoryId: Uuid;
  readonly directory: string;
  /** Whether the partition's directory exists. An empty log may not have one yet. */
  hasDirectory = true;
  config: LogConfig;
  listener: LogListener | null = null;
  readonly epochs = new LeaderEpochs();
  readonly producers = new ProducerState();
  readonly snapshots: ProducerSnapshots;
  recovery: LogRecovery = { clean: true, truncatedBytes: 0, truncatedFrom: -1, needsSync: false };
  /**
   * Damage that was found on load or by a read; null if there is none. `clearDamage` resets this
   * field after the data has been refetched.
   */
  damage: LogDamage | null = null;
  readonly holes: LogHoles;
  /**
   * Whether the machine has restarted uncleanly since this replica was last in sync. The log should
   * be complete, but nothing on this disk would show if its newest records were lost.
   */
  isUnverified = false;
  /** Error that made the log fail, such as a failed write; null if the log has not failed. */
  failure: DiskError | null = null;
  /** Whether every write is followed by a sync. Several writes can share a sync. */
  flushAfterWrite: boolean;

  logStartOffset = 0;
  /** End offset of the appended records, some of which may be only in memory. */
  appendEndOffset = 0;
  /** End offset of the written records. */
  logEndOffset = 0;
  /** End offset of the synced records. */
  flushedOffset = 0;
  highWatermark = 0;

  /**
   * The segments, ordered by base offset. There is at least one, and the last one is active. For
   * use within this folder only.
   */
  segmentList: Segment[] = [];
  readonly tail = new LogTail();
  readonly writer: LogWriter;
  readonly syncer: LogSyncer;
  readonly context: LogContext;
  /** Number of truncations so far. If it changes during a read, the read starts again. */
  truncations = 0;
  /**
   * Truncations that have not finished on disk. Nothing is written to the log's files until they
   * have finished.
   */
  readonly pendingTruncations: Truncation[] = [];
  /**
   * Offset, position and segment at which the last disk read ended. A read that continues there
   * needs no index lookup.
   */
  readHintOffset = -1;
  readHintPosition = 0;
  readHintSegment: Segment | null = null;
  /**
   * Value of `appendEndOffset` when indexes and snapshots were last saved; −1 if they have never
   * been saved or the log has since been truncated.
   */
  checkpointedOffset = -1;
  /** Offsets for the checkpoint files. Set by the checkpointer. */
  recoveryPoint = 0;
  writtenPoint = 0;
  /** Offset below which the leader epoch checkpoint file is complete. */
  epochsSavedOffset = 0;
  /**
   * Monotonic time at which the checkpointer first saw the current unsynced data, in ms; −1 if all
   * data is synced.
   */
  unflushedSinceMs = -1;
  /** Number of bytes written since the last early sync started. */
  unsyncedBytes = 0;
  isClosing = false;
  /** Offset up to which the log has been compacted. */
  cleanedOffset = 0;
  /** Offset from which the batches have consecutive offsets. Compaction leaves gaps below it. */
  gapsEnd = 0;
  /**
   * Offset from which the inventory has followed the log. Below it, the records come from Apache
   * Kafka or an earlier release, so their gaps and leader epochs are less certain.
   */
  checkedFrom = 0;
  /** Place in which each write is noted; null for the metadata log. */
  endSlot: LogSlots | null = null;
  /** Cleaning in progress; null if there is none. */
  compaction: RunningCompaction | null = null;
  /** Result of the last append. The next append overwrites it. */
  readonly appendResult = new AppendResult();
  readonly pendingFlushes: PendingFlushes;

  constructor(context: LogContext, identity: LogIdentity, config: LogConfig) {
    this.topic = identity.topic;
    this.partition = identity.partition;
    this.topicId = identity.topicId;
    this.parentDirectory = identity.parentDirectory;
    this.directoryId = identity.directoryId;
    this.directory = identity.directory;
    this.config = config;
    this.snapshots = new ProducerSnapshots(context, identity);
    this.holes = new LogHoles(this);
    this.flushAfterWrite = context.flushAfterWrite;
    this.writer = new LogWriter(this, context);
    this.syncer = new LogSyncer(this, context);
    this.context = context;
    this.pendingFlushes = new PendingFlushes(this);
  }

  get activeSegment(): Segment {
    return this.segmentList[this.segmentList.length - 1];
  }

  /**
   * The last stable offset: the first offset of the earliest unstable transaction, capped at the
   * high watermark. A transaction is unstable until its marker is replicated.
   */
  get lastStableOffset(): number {
    const first = this.producers.firstUnstableOffset;
    return first >= 0 && first < this.highWatermark ? Math.max(first, this.logStartOffset) : this.highWatermark;
  }

  get sizeInBytes(): number {
    let bytes = 0;
    for (const segment of this.segmentList) bytes += segment.size;
    return bytes;
  }

  /** Epoch of the last batch or election; −1 if there was none. */
  get latestEpoch(): number {
    return this.epochs.latestEpoch;
  }

  setHighWatermark(offset: number): void {
    assert(offset <= this.appendEndOffset, "the high watermark must not exceed the log's end");
    this.highWatermark = offset;
    this.producers.onHighWatermark(offset);
    this.context.ports.observer?.onHighWatermark?.(this);
  }

  /**
   * Starts a new leader epoch at the end of the log. Called when this broker is elected, before it
   * appends anything.
   */
  startEpoch(epoch: number): void {
    this.epochs.assign(epoch, this.appendEndOffset);
  }

  /**
   * Appends batches from a producer, a coordinator or Raft. Writes the offsets, epoch and
   * timestamps into `records`, and takes ownership of that buffer. Only Raft may append several
   * batches at a time. Other callers append one batch, which may already have been validated
   * (`checked`).
   */
  appendAsLeader(
    records: Uint8Array,
    leaderEpoch: number,
    origin: AppendOrigin = "client",
    requestVersion = 12,
    transactionVersion = 0,
    guard?: BatchGuard,
    checked: CheckedBatch | null = null,
  ): AppendResult {
    return appendAsLeader(this, records, leaderEpoch, origin, requestVersion, transactionVersion, guard, checked);
  }

  /**
   * Appends batches from the leader, keeping their offsets and epochs. Ignores an incomplete batch
   * at the end, and batches with a later epoch than `leaderEpoch`. Fails with OFFSET_OUT_OF_RANGE
   * if the first batch starts below the end of the log (`firstOffset` is then the offset of that
   * batch), and with CORRUPT_MESSAGE if the CRC of a batch is wrong. In both cases, nothing is
   * appended.
   */
  appendAsFollower(records: Uint8Array, leaderEpoch = 2147483647): AppendResult {
    return appendAsFollower(this, records, leaderEpoch);
  }

  /**
   * Starts a read. Returns whether the read is already complete. If not, `read.onLogRead` is called
   * in a later turn.
   */
  read(read: LogRead): boolean {
    return readLog(this, read);
  }

  /**
   * Returns the index of the segment that contains `offset`, or 0 if `offset` is below all
   * segments.
   */
  segmentIndexFor(offset: number): number {
    const segments = this.segmentList;
    let low = 0;
    let high = segments.length - 1;
    while (low < high) {
      const middle = (low + high + 1) >>> 1;
      if (segments[middle].baseOffset <= offset) low = middle;
      else high = middle - 1;
    }
    return low;
  }

  /** Returns the offset at which the next segment starts, or the end of the log. */
  endOffsetOf(segment: Segment): number {
    return this.segmentList[this.segmentIndexFor(segment.baseOffset) + 1]?.baseOffset ?? this.appendEndOffset;
  }

  /** Returns whether compaction may have removed the record at `offset`. */
  mayHaveGapAt(offset: number): boolean {
    return offset < this.gapsEnd || (offset < this.checkedFrom && (this.config.compact || this.cleanedOffset > 0));
  }

  /**
   * Removes all records at or above `offset`. Committed records are set aside, and with
   * `keepsAll`, the others too.
   */
  truncateTo(offset: number, keepsAll = false): void {
    const onTruncated = this.context.ports.observer?.onTruncating?.(this, offset, false);
    truncateLog(this, offset, keepsAll);
    onTruncated?.();
  }

  /** Removes all records. The log is then empty and starts at `offset`. */
  truncateFullyAndStartAt(offset: number): void {
    const onTruncated = this.context.ports.observer?.onTruncating?.(this, offset, true);
    truncateFully(this, offset);
    onTruncated?.();
  }

  /**
   * Raises the log start offset (DeleteRecords, retention). Segments that are completely below it
   * are removed at the next retention check.
   */
  advanceStart(offset: number): void {
    assert(offset <= this.appendEndOffset, "a log must not start after its end");
    if (offset <= this.logStartOffset) return;
    this.logStartOffset = offset;
    this.epochs.truncateFromStart(offset);
    if (this.highWatermark < offset) this.setHighWatermark(offset);
    this.listener?.onLogStartMoved?.(this);
  }

  /** Starts a new segment, unless the active one covers no offsets. */
  roll(): void {
    const { size, baseOffset } = this.activeSegment;
    if (size > 0 || baseOffset < this.appendEndOffset)
      rollLog(this, this.context.ports.clock.wallMs(), this.appendEndOffset);
  }

  /** Removes segments that are below the log start offset or exceed the retention limits. */
  removeOldSegments(): void {
    removeSegments(this);
  }

  /**
   * Finds the first record whose timestamp is at least `lookup.timestamp`. Returns whether the
   * lookup is already complete.
   */
  offsetForTimestamp(lookup: OffsetLookup): boolean {
    return offsetForTimestamp(this, lookup);
  }

  /**
   * Finds the record with the highest timestamp (ListOffsets with timestamp −3). Returns whether
   * the lookup is already complete.
   */
  offsetOfMaxTimestamp(lookup: OffsetLookup): boolean {
    return offsetOfMaxTimestamp(this, lookup);
  }

  /**
   * Returns the aborted transactions that a read_committed consumer needs in order to read the
   * offsets [from, to).
   */
  abortedTransactions(from: number, to: number): AbortedTransaction[] {
    const found: AbortedTransaction[] = [];
    for (let i = this.segmentIndexFor(from); i < this.segmentList.length; i++) {
      if (this.segmentList[i].transactionIndex.collect(from, to, found)) break;
    }
    return found;
  }

  segments(): SegmentInfo[] {
    return this.segmentList.map((segment) => ({
      baseOffset: segment.baseOffset,
      bytes: segment.size,
      path: segment.path,
    }));
  }

  /** Syncs all records appended so far. `completion` is called in a later turn. */
  flush(completion: LogCompletion | null = null): void {
    const target = this.appendEndOffset;
    if (completion !== null) this.pendingFlushes.add(target, completion);
    this.syncer.request(target);
  }

  /** Records that the log has been written up to `end`. Called by `LogWriter` after each write. */
  onWritten(end: number): void {
    if (end > this.logEndOffset) this.logEndOffset = end;
    this.noteEnd();
    if (this.failure !== null) return;
    this.listener?.onLogWritten(this);
    if (this.failure !== null) return;
    this.syncer.request(this.flushAfterWrite || this.isEarlySyncDue() ? this.logEndOffset : 0);
  }

  /** Notes `logEndOffset` outside of the log's own files. See `WrittenEnds`. */
  noteEnd(): void {
    // While a log is being emptied to restart at a higher offset, its files still end below that.
    const isTruncating = this.pendingTruncations.length > 0;
    const isRestarting = isTruncating && this.logEndOffset <= this.segmentList[0].baseOffset;
    this.endSlot?.note(isRestarting ? 0 : this.logEndOffset, this.epochs.latestEpoch, this.gapsEnd);
    const { baseOffset, firstCrc } = this.activeSegment;
    this.endSlot?.noteFirstBatch(baseOffset, isTruncating || this.logEndOffset <= baseOffset ? -1 : firstCrc);
  }

  private isEarlySyncDue(): boolean {
    const { config, earlySyncs } = this.context;
    if (this.unsyncedBytes < config.backgroundFlushBytes || !earlySyncs.begin(this)) return false;
    this.unsyncedBytes = 0;
    return true;
  }

  /** Records that everything below `offset` is durable. */
  setFlushed(offset: number): void {
    if (offset > this.flushedOffset) this.flushedOffset = Math.min(offset, this.logEndOffset);
  }

  notifyFlushed(): void {
    this.context.earlySyncs.onFlushed(this);
    this.listener?.onLogFlushed(this);
    this.pendingFlushes.complete();
  }

  /**
   * Takes the log offline. Called when one of its operations fails or its directory goes offline.
   */
  fail(error: DiskError, duringSync: boolean): void {
    if (this.failure !== null) return;
    this.failure = error;
    this.compaction?.abort();
    this.writer.abandon();
    this.context.onLogFailed?.(this, error, duringSync);
    this.listener?.onLogFailed(this, error);
    this.pendingFlushes.completeAtTurnEnd();
  }

  /** Records that durable data is damaged. */
  markDamaged(damage: LogDamage): void {
    this.context.ports.logger.error("A log is damaged; this replica cannot lead until it has caught up again.", {
      topic: this.topic,
      partition: this.partition,
      offset: damage.offset,
      reason: damage.reason,
      detail: damage.detail,
    });
    const known = this.damage;
    if (known !== null && known.reason !== "holes" && damage.offset >= known.offset) return;
    this.damage = damage;
    const { topic, partition, context } = this;
    if (known === null) context.repairStats.logsDamaged++;
    const event = { kind: "damaged", topic, partition, offset: damage.offset, cause: damage.detail } as const;
    if (context.events?.active) context.events.emit(event);
    // A log without a directory had nothing that a restart could forget.
    if (this.hasDirectory && damage.expectedEnd > 0)
      this.guard(() => writeDamageFile(this, { ...damage, rejectedHeader: -1 }));
    this.listener?.onLogDamaged(this);
  }

  /** Clears the damage mark once the data has been refetched. */
  clearDamage(): void {
    if (this.damage === null) return;
    this.damage = null;
    // A truncation removes the file when the damaged bytes are gone.
    if (this.pendingTruncations.length > 0) return;
    this.guard(() => removeDamageFile(this));
  }

  /**
   * Creates the log's directory. Nothing is written to the log before the directory and
   * `partition.metadata` are durable.
   */
  makeDirectory(): void {
    if (this.hasDirectory) return;
    this.hasDirectory = true;
    this.guard(() => {
      this.context.ports.disk.makeDirectory(this.directory);
      new PartitionMetadataTask(this).start();
    });
  }

  /** Adds a segment at the end of the log. For use within this folder only. */
  addSegment(baseOffset: number, nowMs: number): Segment {
    const segment = this.newSegment(baseOffset, nowMs, this.context.ports.random.below(1048576) / 1048576);
    this.segmentList.push(segment);
    return segment;
  }

  /** Creates a segment of this log without adding it. For use within this folder only. */
  newSegment(baseOffset: number, nowMs: number, jitter = 0): Segment {
    const segment = new Segment(this.context.files, this.directory, baseOffset, this.config, nowMs, jitter);
    segment.offsetIndex.onDamaged = ({ path }) => this.holes.addRebuild(segment, path);
    segment.timeIndex.onDamaged = segment.offsetIndex.onDamaged;
    return segment;
  }

  /** Completes the indexes and the producer snapshot before the last flush. Throws DiskError. */
  prepareClose(): void {
    this.isClosing = true;
    const segment = this.activeSegment;
    segment.completeTimeIndex();
    segment.saveIndexes();
    segment.indexesDirty = true;
    if (this.snapshots.latestOffset !== this.appendEndOffset) this.snapshots.take(this.producers);
    this.snapshots.removeStrays(this.segmentList.map((one) => one.baseOffset));
  }

  /**
   * Closes the log's files when the log is deleted or the broker stops. Afterwards, the log can no
   * longer be read or written.
   */
  dispose(why: string): void {
    if (this.failure === null) this.failure = new DiskError("ECLOSED", this.directory, why);
    this.compaction?.abort();
    this.writer.abandon();
    for (const segment of this.segmentList) {
      segment.isRemoved = true;
      segment.closeFile();
    }
    this.dropTail(0);
    this.pendingFlushes.completeAtTurnEnd();
  }

  /** Drops the entries of the memory tail from `index` onwards. */
  dropTail(index: number): void {
    this.context.tail.onTruncated(this.tail.dropFrom(index));
    this.writer.removeDropped();
  }

  /** Runs `work`, and returns whether it succeeded. If it throws a DiskError, the log fails. */
  guard(work: () => void): boolean {
    try {
      work();
      return true;
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      this.fail(error, false);
      return false;
    }
  }
}
