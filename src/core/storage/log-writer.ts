import { type DiskCompletion, DiskError, type TurnTask } from "../ports/index.ts";
import { TRUNCATION_FILE } from "./files/file-names.ts";
import { type AnnouncedLog, LogAnnouncer } from "./inventory/log-announcer.ts";
import type { LogSlots } from "./inventory/written-ends.ts";
import { type JournalUser, JournalWriter } from "./journal/journal-writer.ts";
import type { LogContext } from "./log-context.ts";
import type { LogSyncer } from "./log-syncer.ts";
import type { TailEntry } from "./memory-tail.ts";
import type { Segment } from "./segment.ts";

/** The part of `Log` that the writer uses. */
export interface WriterOwner extends JournalUser, AnnouncedLog {
  readonly syncer: LogSyncer;
  readonly endSlot: LogSlots | null;
  onWritten(end: number, isJournaled: boolean): void;
}

/** Limits on a single write. The operating system accepts at most 1024 chunks. */
const MAX_CHUNKS = 1024;
const MAX_WRITE_BYTES = 8388608;

/**
 * Writes appended batches in order. At the end of each turn, it writes all waiting batches
 * together, unless another write is in progress. `logEndOffset` relies on this order.
 */
export class LogWriter implements TurnTask, DiskCompletion {
  readonly announcer: LogAnnouncer;
  private readonly log: WriterOwner;
  private readonly context: LogContext;
  // These arrays are reused. With many logs, a new one would live long enough to burden the garbage collector.
  private waiting: TailEntry[] = [];
  private writing: TailEntry[] = [];
  private readonly chunks: Uint8Array[] = [];
  private writingBytes = 0;
  /** Value of `Log.truncations` when the current write began. */
  private writingTruncations = 0;
  private readonly journal: JournalWriter;
  private segment: Segment | null = null;
  private isScheduled = false;
  /**
   * Number of operations that block writing, such as truncations. Nothing is written while this
   * count is above 0, because the log's files must be changed first.
   */
  private holdCount = 0;
  /** Callbacks to run when the current write has finished. */
  private idleTasks: (() => void)[] = [];

  constructor(log: WriterOwner, context: LogContext) {
    this.log = log;
    this.context = context;
    this.announcer = new LogAnnouncer(log);
    this.journal = new JournalWriter(log, this.announcer);
  }

  get isIdle(): boolean {
    return this.waiting.length === 0 && this.segment === null;
  }

  get isHeld(): boolean {
    return this.holdCount > 0;
  }

  /** Segment that is being written; null if no write is in progress. */
  get busySegment(): Segment | null {
    return this.segment;
  }

  /**
   * Calls `task` immediately if no write is in progress, or else after the current write. Never
   * calls `task` if that write fails.
   */
  whenIdle(task: () => void): void {
    if (this.segment === null) task();
    else this.idleTasks.push(task);
  }

  hold(): void {
    this.holdCount++;
  }

  release(): void {
    this.holdCount--;
    this.schedule();
  }

  add(entry: TailEntry): void {
    const { log, context } = this;
    this.waiting.push(entry);
    // A start takes a gap that the inventory does not allow for damage, and drops the records after it.
    if (log.offsets.gaps.isCompactedAt(log.offsets.logEndOffset) && context.onTruncated !== null) {
      this.hold();
      context.onTruncated(log, () => this.release());
    }
    this.schedule();
  }

  /** Removes waiting batches that were truncated. */
  removeDropped(): void {
    const kept: TailEntry[] = [];
    for (const entry of this.waiting) {
      if (entry.isDropped) this.context.tail.onWritten(entry);
      else kept.push(entry);
    }
    this.waiting = kept;
  }

  private schedule(): void {
    if (this.isScheduled || this.segment !== null || this.holdCount > 0 || this.waiting.length === 0) return;
    this.isScheduled = true;
    this.context.writeTurns.schedule(this);
  }

  onTurnEnd(): void {
    this.isScheduled = false;
    this.context.writeTurns.onStarted();
    if (this.segment !== null || this.holdCount > 0 || this.waiting.length === 0 || this.log.failure !== null) return;
    const segment = this.waiting[0].segment;
    const { chunks, writing } = this;
    let bytes = 0;
    let count = 0;
    while (count < this.waiting.length && count < MAX_CHUNKS && bytes < MAX_WRITE_BYTES) {
      const entry = this.waiting[count];
      if (entry.segment !== segment) break;
      entry.isWriting = true;
      chunks.push(entry.bytes);
      bytes += entry.bytes.length;
      count++;
    }
    if (count === this.waiting.length) {
      this.writing = this.waiting;
      this.waiting = writing;
    } else {
      this.writing = this.waiting.splice(0, count);
    }
    this.segment = segment;
    this.writingBytes = bytes;
    this.writingTruncations = this.log.truncations;
    try {
      segment.truncateExcess();
      this.announcer.announceBatches();
      if (segment.writtenBytes === 0) {
        this.log.endSlot?.noteFirstBatch(segment.baseOffset, segment.firstCrc);
        // Nothing else notices the loss of an empty file, which this write would create again.
        segment.nameDirty ||= !this.context.ports.disk.exists(segment.path);
      }
      segment.file.open(true).write(segment.writtenBytes, chunks, this);
      if (this.log.journal !== null) segment.file.keepOpenUntilSync();
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      this.onWriteFailed(error);
    }
  }

  onDiskDone(error: DiskError | null): void {
    const segment = this.segment as Segment;
    if (error !== null) {
      this.onWriteFailed(error);
      return;
    }
    this.segment = null;
    // The journal copies the bytes, whose memory may be reused from here on.
    const isJournaled =
      this.log.failure === null &&
      this.journal.offer(segment.writtenBytes, this.chunks, this.writingBytes, this.writingTruncations);
    // A sync that began during the write has released the file.
    if (isJournaled) segment.file.keepOpenUntilSync();
    this.chunks.length = 0;
    let end = -1;
    for (const entry of this.writing) {
      if (!entry.isDropped) end = entry.endOffset;
      this.context.tail.onWritten(entry);
    }
    this.writing.length = 0;
    if (this.log.failure !== null) return;
    if (!segment.isRemoved) {
      segment.writtenBytes += this.writingBytes;
      segment.dirty = true;
      this.log.syncer.addUnsynced(this.writingBytes);
      segment.modifiedMs = this.context.retention.clock.wallMs();
      if (segment.pendingSize >= 0) this.applyTruncation(segment);
    }
    if (this.idleTasks.length > 0) {
      const tasks = this.idleTasks;
      this.idleTasks = [];
      for (const task of tasks) task();
    }
    this.schedule();
    if (end >= 0) this.log.onWritten(end, isJournaled);
  }

  /**
   * Applies a truncation that had to wait for this write. The file itself is shortened later, by
   * `Truncation` or the next write.
   */
  private applyTruncation(segment: Segment): void {
    if (segment.writtenBytes > segment.pendingSize) {
      segment.writtenBytes = segment.pendingSize;
      segment.hasExcessBytes = true;
    }
    segment.pendingSize = -1;
  }

  /**
   * Handles a failed write. Part of the data may have reached the file, so the file is truncated
   * before the log is marked as failed.
   */
  private onWriteFailed(error: DiskError): void {
    const segment = this.segment as Segment;
    this.segment = null;
    for (const entry of this.writing) this.context.tail.onWritten(entry);
    this.writing.length = 0;
    this.chunks.length = 0;
    if (!segment.isRemoved) {
      try {
        const marker = `${this.log.directory}/${TRUNCATION_FILE}`;
        this.context.ports.disk.open(marker, true).close();
        segment.file.open(false).truncate(Math.min(segment.writtenBytes, segment.size));
      } catch (second) {
        if (!(second instanceof DiskError)) throw second;
        this.context.ports.logger.warn("A partial write could not be truncated; the next start will truncate it.", {
          path: segment.path,
          error: second.message,
        });
      }
    }
    this.log.fail(error, false);
  }

  /** Discards the waiting batches after the log has failed. */
  abandon(): void {
    for (const entry of this.waiting) this.context.tail.onWritten(entry);
    this.waiting = [];
  }
}
