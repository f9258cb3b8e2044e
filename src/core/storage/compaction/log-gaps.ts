import { type CompactionState, joined, truncated, UNCOMPACTED, unknownState } from "./tombstone-rules.ts";

/** The part of a log's state that says which tombstones and markers are gone. */
export type Forgotten = Omit<CompactionState, "cleanBelow">;

/** What the inventory stores of `LogGaps`. */
export interface StoredGaps {
  readonly gapsEnd: number;
  readonly checkedFrom: number;
  /** Absent if the log was never compacted, or if an earlier release has listed it. */
  readonly compaction?: CompactionState;
}

/**
 * Knows what a log may lack without being damaged.
 *
 * | below                  | the log may have                                                                   |
 * |------------------------|------------------------------------------------------------------------------------|
 * | `gapsEnd`              | gaps from compaction, each followed by an index entry                              |
 * | `checkedFrom`          | records that no inventory has followed, with gaps, indexes and epochs less certain |
 * | `state.forgottenBelow` | lost tombstones and markers that another log still needs                           |
 */
export class LogGaps {
  state: CompactionState = UNCOMPACTED;
  /** Number of repairs in this run that have brought in another replica's compaction. */
  refills = 0;
  private gapsEnd = 0;
  private checkedFrom = 0;
  private isStateKnown = true;

  /** Offset from which the batches have consecutive offsets, unless they are inherited. */
  get end(): number {
    return this.gapsEnd;
  }

  isCompactedAt(offset: number): boolean {
    return offset < this.gapsEnd;
  }

  /** Returns whether the record comes from Apache Kafka, or from before the loss of an inventory. */
  isInheritedAt(offset: number): boolean {
    return offset < this.checkedFrom;
  }

  /** Returns whether the log is certain to know the leader epoch of the record. */
  isExactAt(offset: number): boolean {
    return !this.isCompactedAt(offset) && !this.isInheritedAt(offset);
  }

  /** `filesEnd` is `end` for the files, which is higher while they still have truncated batches. */
  toStored(logEnd: number, filesEnd: number): StoredGaps {
    const stored = { gapsEnd: filesEnd, checkedFrom: this.checkedFrom };
    if (filesEnd > this.gapsEnd || (filesEnd === 0 && this.state.cleanBelow === 0)) return stored;
    return { ...stored, compaction: truncated(this.state, logEnd) };
  }

  /** `notedEnd` is `end` as of the last write, which can be newer than the inventory. */
  restore(stored: StoredGaps | undefined, notedEnd: number): void {
    this.gapsEnd = Math.max(stored?.gapsEnd ?? 0, notedEnd);
    this.checkedFrom = stored?.checkedFrom ?? Number.MAX_SAFE_INTEGER;
    this.isStateKnown = stored?.compaction !== undefined && notedEnd <= stored.gapsEnd;
    this.state = stored?.compaction ?? UNCOMPACTED;
  }

  /** Assumes the worst of a loaded log whose state was not stored. */
  onAdopted(cleanedOffset: number): void {
    if (this.isStateKnown) return;
    this.state = { ...unknownState(Math.max(this.gapsEnd, cleanedOffset)), cleanBelow: cleanedOffset };
  }

  allowBelow(offset: number): void {
    if (offset > this.gapsEnd) this.gapsEnd = offset;
  }

  /** Called before a cleaned segment that ends at `end` is swapped in. */
  onSwapping(end: number, forgotten: Forgotten): void {
    this.allowBelow(end);
    this.state = joined(this.state, { ...this.state, ...forgotten }, 0, end);
  }

  onCleaned(offset: number): void {
    if (offset > this.state.cleanBelow) this.state = { ...this.state, cleanBelow: offset };
  }

  /** Records that the offsets `[from, to)` come from the leader. An empty log becomes as clean as the leader's. */
  onCopied(piece: CompactionState, from: number, to: number, wasEmpty: boolean): void {
    this.state = joined(wasEmpty ? { ...this.state, cleanBelow: piece.cleanBelow } : this.state, piece, from, to);
  }

  onRefilled(mixed: CompactionState, cleanedOffset: number): void {
    this.allowBelow(Math.max(mixed.forgottenBelow, Math.min(this.checkedFrom, cleanedOffset)));
    this.state = mixed;
    this.refills++;
  }

  /** Records that the batches from `offset` on will be new, so neither compacted nor inherited. */
  truncateTo(offset: number): void {
    this.gapsEnd = Math.min(this.gapsEnd, offset);
    this.checkedFrom = Math.min(this.checkedFrom, offset);
    this.state = truncated(this.state, offset);
  }
}
