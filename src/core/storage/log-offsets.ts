import { LogGaps } from "./compaction/log-gaps.ts";
import type { CompactionState } from "./compaction/tombstone-rules.ts";

/**
 * The offsets of a log. They are ordered: `logStartOffset` ≤ `highWatermark` ≤ `appendEndOffset`,
 * and `flushedOffset` ≤ `durableOffset` ≤ `logEndOffset` ≤ `appendEndOffset`. Only this class assigns them.
 */
export class LogOffsets {
  /** First offset that clients can read. */
  logStartOffset = 0;
  /** Offset below which no restart makes records readable again. At most `logStartOffset`. */
  savedStartOffset = 0;
  /** End offset of the appended records, some of which may be only in memory. */
  appendEndOffset = 0;
  /** End offset of the written records. */
  logEndOffset = 0;
  /** End offset of the records that are synced in their segments. */
  flushedOffset = 0;
  /** End offset of the records that survive a power failure, in their segments or in the journal. */
  durableOffset = 0;
  /** The last consecutive records that the journal has committed. A sync of earlier ones may still be running. */
  private journaledFrom = 0;
  private journaledEnd = 0;
  highWatermark = 0;
  /** Offset up to which the log has been compacted. */
  cleanedOffset = 0;
  readonly gaps = new LogGaps();
  /** Whether all leader epochs were rebuilt from intact batches, so that they are certain for inherited records too. */
  hasRebuiltEpochs = false;

  /** Offset below which the records have left this disk for remote storage; 0 if none have. */
  private offloadedEnd = 0;

  /** First offset that this disk must have. */
  get localLogStartOffset(): number {
    return Math.max(this.logStartOffset, this.offloadedEnd);
  }

  offloadBelow(offset: number): void {
    if (offset > this.offloadedEnd) this.offloadedEnd = offset;
  }

  /** Records that remote storage has the records from `offset` to the start of this log. */
  extendDownTo(offset: number): void {
    this.offloadedEnd = this.localLogStartOffset;
    this.setStart(offset);
  }

  /** Restores the offsets that are known before the log is read. */
  restore(logStartOffset: number): void {
    this.logStartOffset = logStartOffset;
    this.savedStartOffset = logStartOffset;
  }

  onEpochsRebuilt(): void {
    this.hasRebuiltEpochs = true;
  }

  onLoaded(end: number, flushedOffset: number): void {
    this.appendEndOffset = end;
    this.logEndOffset = end;
    this.flushedOffset = flushedOffset;
    this.durableOffset = flushedOffset;
    this.forgetGapsFrom(end);
  }

  onAppended(end: number): void {
    this.appendEndOffset = end;
  }

  onWritten(end: number): void {
    if (end > this.logEndOffset) this.logEndOffset = end;
  }

  /** Records that everything below `offset` is synced. */
  onFlushed(offset: number): void {
    if (offset > this.flushedOffset) this.flushedOffset = Math.min(offset, this.logEndOffset);
    this.raiseDurableOffset();
  }

  onJournaled(from: number, to: number): void {
    if (from !== this.journaledEnd) this.journaledFrom = from;
    this.journaledEnd = to;
    this.raiseDurableOffset();
  }

  private raiseDurableOffset(): void {
    const durable = Math.max(this.durableOffset, this.flushedOffset);
    this.durableOffset = this.journaledFrom <= durable ? Math.max(durable, this.journaledEnd) : durable;
  }

  restoreCleaned(offset: number): void {
    this.cleanedOffset = offset;
    this.gaps.onAdopted(offset);
  }

  onCleaned(offset: number): void {
    this.cleanedOffset = offset;
    this.gaps.onCleaned(offset);
  }

  /** Records that the batches from `offset` on have come from a replica that may not have compacted them. */
  onRefilled(offset: number, mixed: CompactionState): void {
    this.gaps.onRefilled(mixed, this.cleanedOffset);
    // Only later records can replace the first one, and 0 would mean that the log was never compacted.
    this.cleanedOffset = Math.min(this.cleanedOffset, offset + 1);
  }

  setHighWatermark(offset: number): void {
    this.highWatermark = offset;
  }

  advanceStart(offset: number): void {
    if (offset > this.logStartOffset) this.logStartOffset = offset;
  }

  onStartSaved(offset: number): void {
    this.savedStartOffset = Math.min(offset, this.logStartOffset);
  }

  private setStart(offset: number): void {
    this.logStartOffset = offset;
    this.savedStartOffset = Math.min(this.savedStartOffset, offset);
  }

  /** Records that the batches from `offset` on will be new, so neither compacted nor unchecked. */
  forgetGapsFrom(offset: number): void {
    this.cleanedOffset = Math.min(this.cleanedOffset, offset);
    this.gaps.truncateTo(offset);
  }

  truncateTo(end: number): void {
    this.setStart(Math.min(this.logStartOffset, end));
    this.offloadedEnd = Math.min(this.offloadedEnd, end);
    this.appendEndOffset = end;
    this.logEndOffset = Math.min(this.logEndOffset, end);
    this.flushedOffset = Math.min(this.flushedOffset, end);
    this.durableOffset = Math.min(this.durableOffset, end);
    this.journaledFrom = 0;
    this.journaledEnd = 0;
    this.highWatermark = Math.min(this.highWatermark, end);
  }

  restartAt(offset: number): void {
    this.setStart(offset);
    this.offloadedEnd = 0;
    this.appendEndOffset = offset;
    this.logEndOffset = offset;
    this.flushedOffset = offset;
    this.durableOffset = offset;
    this.journaledFrom = 0;
    this.journaledEnd = 0;
    this.highWatermark = offset;
  }
}
