import { assert } from "../base/assert.ts";
import { METADATA_TOPIC_ID, type Uuid } from "../base/uuid.ts";
import { DiskError } from "../ports/index.ts";
import type { CheckedBatch } from "../protocol/records/validate.ts";
import { AppendResult } from "./append-result.ts";
import { TombstoneWaits } from "./compaction/tombstone-waits.ts";
import { LogHoles } from "./damage/log-holes.ts";
import { restoreLostDirectory } from "./damage/lost-files.ts";
import { announceDeletion, type DeletionReason, type EndReason, type StartReason } from "./deletion/records.ts";
import type { DiskReserve } from "./directories/disk-reserve.ts";
import { LogCheckpoint } from "./directories/log-checkpoint.ts";
import { removeDamageFile, writeDamageFile } from "./files/damage-file.ts";
import { PartitionMetadataTask } from "./first-syncs.ts";
import type { LogSlots } from "./inventory/written-ends.ts";
import type { Journal } from "./journal/journal.ts";
import { LeaderEpochs } from "./leader-epochs.ts";
import type { LocalLog, LogRecovery } from "./local-log.ts";
import { type AppendOrigin, appendAsFollower, appendAsLeader, appendRestored } from "./log-append.ts";
import type { LogConfig } from "./log-config.ts";
import type { LogContext, LogIdentity } from "./log-context.ts";
import type { LogDamage, LogListener } from "./log-listener.ts";
import { offsetForTimestamp, offsetOfMaxTimestamp } from "./log-lookup.ts";
import { LogOffsets } from "./log-offsets.ts";
import type { AbortedTransaction, LogRead, OffsetLookup } from "./log-read.ts";
import { LogReader } from "./log-reader.ts";
import { LogSegments } from "./log-segments.ts";
import { LogSyncer } from "./log-syncer.ts";
import { storedGapsEnd, type Truncation, truncateFully, truncateLog } from "./log-truncation.ts";
import { LogWriter } from "./log-writer.ts";
import { LogTail } from "./memory-tail.ts";
import { type LogCompletion, PendingFlushes } from "./pending-flushes.ts";
import { ProducerSnapshots } from "./producers/producer-snapshots.ts";
import { ProducerState } from "./producers/producer-state.ts";
import type { BatchGuard } from "./producers/verification-guard.ts";
import type { RemoteLog } from "./remote-log.ts";
import { Segment } from "./segment.ts";
import { removeSegments, retireSegments, rollLog } from "./segment-lifecycle.ts";

/** The part of `Compaction` that the rest of the log uses. */
export interface RunningCompaction {
  /** Whether segment files are being swapped. */
  readonly isSwapping: boolean;
  /** Aborts the cleaning, unless an irreversible swap has begun. */
  abort(): void;
}

/**
 * The log of a partition. Appended records can be read from memory immediately, and are written at
 * the end of the turn. After `failure` is set, the log can no longer be read or written. Only this
 * class assigns its fields. Appends, truncations, rolls and replays change several parts of the log
 * together, so they use the whole class; the parts themselves do not know it.
 */
export class Log implements LocalLog {
  readonly topic: string;
  readonly partition: number;
  readonly topicId: Uuid;
  private readonly isMetadata: boolean;
  /** Path and id of the log directory that contains this log. */
  parentDirectory: string;
  directoryId: Uuid;
  directory: string;
  /** Whether the log has a future log in another directory. Compaction pauses meanwhile. */
  isMoving = false;
  /** Whether the partition's directory exists. An empty log may not have one yet. */
  hasDirectory: boolean;
  config: LogConfig;
  listener: LogListener | null = null;
  /** The log's part in remote storage; null unless its topic is tiered. */
  remote: RemoteLog | null = null;
  readonly epochs = new LeaderEpochs();
  readonly producers = new ProducerState();
  readonly snapshots: ProducerSnapshots;
  recovery: LogRecovery = { clean: true, truncatedBytes: 0, truncatedFrom: -1, journalBytes: 0, needsSync: false };
  /**
   * Damage that was found on load or by a read; null if there is none. `clearDamage` resets this
   * field after the data has been refetched.
   */
  damage: LogDamage | null = null;
  readonly holes: LogHoles;
  /**
   * Whether the node has stopped uncleanly since this replica was last in sync. The log should
   * be complete, but nothing on this disk proves that it has its newest records.
   */
  isUnverified = false;
  /** Error that made the log fail, such as a failed write; null if the log has not failed. */
  failure: DiskError | null = null;

  readonly offsets = new LogOffsets();
  readonly segments = new LogSegments(this.offsets);
  readonly tombstones = new TombstoneWaits();
  readonly checkpoint = new LogCheckpoint();
  readonly tail = new LogTail(this.offsets);
  readonly reader = new LogReader(this);
  readonly writer: LogWriter;
  readonly syncer: LogSyncer;
  readonly context: LogContext;
  reserve: DiskReserve;
  /** Number of truncations so far. If it changes during a read, the read starts again. */
  truncations = 0;
  /** Truncations that have not finished on disk. Nothing is written to the log's files until they have finished. */
  readonly pendingTruncations: Truncation[] = [];
  isClosing = false;
  private isSavingStart = false;
  /** Place in which each write is noted; null for the metadata log. */
  endSlot: LogSlots | null = null;
  /** Cleaning in progress; null if there is none. */
  compaction: RunningCompaction | null = null;
  /** Result of the last append. The next append overwrites it. */
  readonly appendResult = new AppendResult();
  readonly pendingFlushes: PendingFlushes;

  constructor(context: LogContext, identity: LogIdentity, config: LogConfig, hasDirectory = true) {
    this.topic = identity.topic;
    this.partition = identity.partition;
    this.topicId = identity.topicId;
    this.isMetadata = identity.topicId === METADATA_TOPIC_ID;
    this.parentDirectory = identity.parentDirectory;
    this.directoryId = identity.directoryId;
    this.directory = identity.directory;
    this.hasDirectory = hasDirectory;
    this.config = config;
    this.snapshots = new ProducerSnapshots(context, this);
    this.holes = new LogHoles(this);
    this.writer = new LogWriter(this, context);
    this.syncer = new LogSyncer(this, context);
    this.context = context;
    this.reserve = context.reserveOf(identity.parentDirectory);
    this.pendingFlushes = new PendingFlushes(this);
  }

  /** Whether every write is followed by a sync of its segment or of the journal. Several writes can share a sync. */
  get flushAfterWrite(): boolean {
    return this.context.flushAfterWrite || this.isMetadata;
  }

  get logStartOffset(): number {
    return this.offsets.logStartOffset;
  }

  /** The log start offset that this replica may acknowledge. With durable acknowledgement, `saveStart` raises it. */
  get durableStartOffset(): number {
    return this.flushAfterWrite ? this.offsets.savedStartOffset : this.logStartOffset;
  }

  get localLogStartOffset(): number {
    return this.offsets.localLogStartOffset;
  }

  get appendEndOffset(): number {
    return this.offsets.appendEndOffset;
  }

  get logEndOffset(): number {
    return this.offsets.logEndOffset;
  }

  get flushedOffset(): number {
    return this.offsets.flushedOffset;
  }

  get durableOffset(): number {
    return this.offsets.durableOffset;
  }

  get highWatermark(): number {
    return this.offsets.highWatermark;
  }

  /**
   * The high watermark for the checkpoint files. Truncated records must not count as committed, but a crash leaves
   * them in their file until the next write, and a power failure may bring them back from the journal.
   */
  get storedHighWatermark(): number {
    const written = Math.min(this.highWatermark, this.logEndOffset);
    if (this.context.journals.get(this.parentDirectory)?.hasEntries !== true) return written;
    return Math.min(written, Math.max(this.durableOffset, this.checkpoint.durablePoint));
  }

  /** The metadata log, which has no end slot, is always synced directly. */
  get journal(): Journal | null {
    if (!this.flushAfterWrite || this.endSlot === null) return null;
    return this.context.journals.get(this.parentDirectory) ?? null;
  }

  /**
   * Whether the ends that a start expects must not exceed `durableOffset`. A start replays the journal only if it
   * reaches those ends, so this outlasts `flushAfterWrite` until the segments have the journal's records.
   */
  get claimsOnlyDurable(): boolean {
    return this.flushAfterWrite || this.durableOffset > this.offsets.flushedOffset;
  }

  get isTruncating(): boolean {
    return this.pendingTruncations.length > 0;
  }

  /** Whether `config` is the topic's. Until then it holds the broker's defaults, which must not delete anything. */
  get hasTopicConfig(): boolean {
    return this.listener !== null || !this.context.hasPartitions;
  }

  get activeSegment(): Segment {
    return this.segments.active;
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
    return this.segments.sizeInBytes;
  }

  /** Epoch of the last batch or election; −1 if there was none. */
  get latestEpoch(): number {
    return this.epochs.latestEpoch;
  }

  /** Records what `LogLoader` has found. */
  onLoaded(recovery: LogRecovery, damage: LogDamage | null): void {
    this.recovery = recovery;
    this.damage = damage;
  }

  updateConfig(config: LogConfig): void {
    if (config.compact !== this.config.compact) this.listener?.onCleaningChanged?.();
    this.config = config;
    if (!config.compact || this.context.retention.isHeld) this.compaction?.abort();
  }

  setListener(listener: LogListener | null): void {
    this.listener = listener;
  }

  setRemote(remote: RemoteLog | null): void {
    this.remote = remote;
  }

  setUnverified(isUnverified: boolean): void {
    this.isUnverified = isUnverified;
  }

  setEndSlot(endSlot: LogSlots): void {
    this.endSlot = endSlot;
  }

  setMoving(isMoving: boolean): void {
    this.isMoving = isMoving;
    if (isMoving) this.compaction?.abort();
  }

  /** Continues in a folder that has the same files. No file may be open, and no operation may rely on a path. */
  relocate(identity: LogIdentity): void {
    this.parentDirectory = identity.parentDirectory;
    this.directoryId = identity.directoryId;
    this.directory = identity.directory;
    this.reserve = this.context.reserveOf(identity.parentDirectory);
    for (const segment of this.segments.all) segment.relocate(identity.directory);
  }

  onCompactionStarted(compaction: RunningCompaction): void {
    this.compaction = compaction;
  }

  onCompactionEnded(compaction: RunningCompaction): void {
    if (this.compaction === compaction) this.compaction = null;
  }

  setHighWatermark(offset: number): void {
    assert(offset <= this.appendEndOffset, "the high watermark must not exceed the log's end");
    this.offsets.setHighWatermark(offset);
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
   * appended. `isHistory` means that the leader may have had the batches for a long time.
   */
  appendAsFollower(records: Uint8Array, leaderEpoch = 2147483647, isHistory = false): AppendResult {
    return appendAsFollower(this, records, leaderEpoch, isHistory ? "history" : "replicated");
  }

  /** Appends whole batches of another log as the leader. They keep their offsets, and get `leaderEpoch`. */
  appendRestored(records: Uint8Array, leaderEpoch: number): AppendResult {
    return appendRestored(this, records, leaderEpoch);
  }

  /**
   * Starts a read. Returns whether the read is already complete. If not, `read.onLogRead` is called
   * in a later turn.
   */
  read(read: LogRead): boolean {
    return this.reader.read(read);
  }

  /** Returns whether compaction may have removed the record at `offset`. */
  mayHaveGapAt(offset: number): boolean {
    const { gaps, cleanedOffset } = this.offsets;
    const mayCompact = this.config.compact || (!this.hasTopicConfig && this.topicId !== METADATA_TOPIC_ID);
    return gaps.isCompactedAt(offset) || (gaps.isInheritedAt(offset) && (mayCompact || cleanedOffset > 0));
  }

  /** Removes all records at or above `offset`, and sets them aside. */
  truncateTo(offset: number, reason: EndReason): void {
    const { ports } = this.context;
    const onTruncated = ports.observer?.onTruncating?.(this, offset, false);
    announceDeletion(ports, this, Math.max(offset, this.localLogStartOffset), this.appendEndOffset, reason);
    truncateLog(this, offset, reason);
    onTruncated?.();
  }

  /** Removes all records. The log is then empty and starts at `offset`. */
  truncateFullyAndStartAt(offset: number, reason: DeletionReason): void {
    const { ports } = this.context;
    const onTruncated = ports.observer?.onTruncating?.(this, offset, true);
    announceDeletion(ports, this, this.localLogStartOffset, this.appendEndOffset, reason);
    truncateFully(this, offset, reason);
    onTruncated?.();
  }

  /** Raises the log start offset. Segments that are completely below it are removed at the next retention check. */
  advanceStart(offset: number, reason: StartReason): void {
    assert(offset <= this.appendEndOffset, "a log must not start after its end");
    if (offset <= this.logStartOffset) return;
    announceDeletion(this.context.ports, this, this.logStartOffset, offset, reason);
    this.offsets.advanceStart(offset);
    this.epochs.truncateFromStart(offset);
    if (this.snapshots.isDue) this.checkpoint.invalidate();
    if (this.highWatermark < offset) this.setHighWatermark(offset);
    this.listener?.onLogStartMoved?.();
  }

  /** Makes the log start offset durable, after the note that lets an undo restore the records below it. */
  saveStart(): void {
    const { context, logStartOffset, truncations } = this;
    if (this.isSavingStart || this.isClosing || this.durableStartOffset >= logStartOffset) return;
    this.isSavingStart = true;
    const onSaved = (): void => {
      this.isSavingStart = false;
      if (truncations === this.truncations) this.offsets.onStartSaved(logStartOffset);
      this.saveStart();
      this.listener?.onLogStartSaved?.();
    };
    context.kept.whenSaved(this, () => {
      if (!this.isClosing) context.onTruncated?.(this, onSaved);
    });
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
    return this.segments.abortedTransactions(from, to);
  }

  /** Syncs the records appended so far, or those below `endOffset`. `completion` is called in a later turn. */
  flush(completion: LogCompletion | null = null, endOffset: number = this.appendEndOffset): void {
    const target = Math.min(endOffset, this.appendEndOffset);
    if (completion !== null) this.pendingFlushes.add(target, completion);
    this.syncer.request(target);
  }

  /** Records that the log has been written up to `end`. Called by `LogWriter` after each write. */
  onWritten(end: number, isJournaled: boolean): void {
    this.offsets.onWritten(end);
    this.noteEnd(true);
    if (this.failure !== null) return;
    this.listener?.onLogWritten(isJournaled);
    if (this.failure !== null || isJournaled) return;
    this.syncer.request(this.flushAfterWrite || this.syncer.isEarlySyncDue() ? this.logEndOffset : 0);
  }

  /** Records that the journal has committed the records from `from` to `to`. */
  onJournaled(from: number, to: number): void {
    this.offsets.onJournaled(from, to);
    this.noteEnd(true);
    this.listener?.onLogFlushed();
  }

  /** Notes outside of the log's own files how far this replica may have acknowledged records. See `WrittenEnds`. */
  noteEnd(atTurnEnd = false): void {
    const { endSlot, isTruncating, logEndOffset } = this;
    if (endSlot === null || this.failure !== null) return;
    // After a start, `durableOffset` is below the previous run's note until the log has been synced.
    const durableEnd = Math.min(logEndOffset, Math.max(this.durableOffset, endSlot.notedOffset));
    const end = this.claimsOnlyDurable ? durableEnd : logEndOffset;
    // While a log is being emptied to restart at a higher offset, its files still end below that.
    const isRestarting = isTruncating && logEndOffset <= this.segments.first.baseOffset;
    endSlot.note(isRestarting ? 0 : end, this.epochs.latestEpoch, storedGapsEnd(this), atTurnEnd);
    const { baseOffset, firstCrc } = this.activeSegment;
    endSlot.noteFirstBatch(baseOffset, !isTruncating && logEndOffset > baseOffset ? firstCrc : -1);
  }

  notifyFlushed(): void {
    this.context.earlySyncs.onFlushed(this.syncer);
    this.noteEnd(true);
    this.listener?.onLogFlushed();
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
    this.listener?.onLogFailed(error);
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
    this.listener?.onLogDamaged();
  }

  /** Marks the log as damaged without reporting it, so that a truncation sets its records aside. */
  presumeDamaged(damage: LogDamage): void {
    this.damage ??= damage;
  }

  /** Clears the damage mark once the data has been refetched. */
  clearDamage(): void {
    if (this.damage === null) return;
    this.damage = null;
    this.snapshots.isSuspended &&= this.holes.needsReplay;
    // A truncation removes the file when the damaged bytes are gone.
    if (this.isTruncating) return;
    this.guard(() => removeDamageFile(this));
  }

  /**
   * Creates the log's directory. Nothing is written to the log before the directory and
   * `partition.metadata` are durable.
   */
  makeDirectory(): void {
    if (this.hasDirectory || this.failure !== null) return;
    this.hasDirectory = true;
    this.guard(() => {
      this.context.ports.disk.makeDirectory(this.directory);
      new PartitionMetadataTask(this).start();
    });
  }

  /** Creates the log's directory again if it has vanished or was replaced. Throws DiskError. */
  restoreLostDirectory(): void {
    restoreLostDirectory(this);
  }

  /** Adds a segment at the end of the log. For use within this folder only. */
  addSegment(baseOffset: number, nowMs: number): Segment {
    const segment = this.newSegment(baseOffset, nowMs, this.context.ports.random.below(1048576) / 1048576);
    this.segments.add(segment);
    return segment;
  }

  /** Creates a segment of this log without adding it. For use within this folder only. */
  newSegment(baseOffset: number, nowMs: number, jitter = 0): Segment {
    const segment = new Segment(this.context, this.directory, baseOffset, nowMs, jitter);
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
    this.snapshots.removeStrays(this.segments.baseOffsets());
  }

  /**
   * Closes the log's files when the log is deleted or the broker stops. Afterwards, the log can no
   * longer be read or written.
   */
  dispose(why: string): void {
    if (this.failure === null) this.failure = new DiskError("ECLOSED", this.directory, why);
    this.compaction?.abort();
    this.writer.abandon();
    retireSegments(this.segments.all);
    this.dropTail(0);
    this.pendingFlushes.completeAtTurnEnd();
  }

  /** Interrupts the work that relies on the log's records. Called before each truncation. */
  interruptReads(): void {
    // Abort the compaction before anything is truncated, so that its files cannot reappear after a
    // restart.
    this.compaction?.abort();
    this.truncations++;
    this.reader.forgetHint();
    this.checkpoint.invalidate();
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
