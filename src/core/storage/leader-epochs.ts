import { assert } from "../base/assert.ts";

export interface EpochEntry {
  readonly epoch: number;
  readonly startOffset: number;
}

/** Result of an OffsetForLeaderEpoch lookup. */
export interface EpochEndOffset {
  readonly epoch: number;
  readonly endOffset: number;
}

/**
 * The leader epochs of a log with their start offsets (KIP-101, KIP-279; Kafka's
 * LeaderEpochFileCache). Both epochs and offsets are strictly increasing.
 */
export class LeaderEpochs {
  /** Whether there are changes that have not been written to the checkpoint file. */
  dirty = false;
  /** Number of changes so far. */
  version = 0;
  /** Whether the checkpoint file is being written. */
  isSaving = false;
  private list: EpochEntry[];

  constructor(entries: readonly EpochEntry[] = []) {
    this.list = [...entries];
  }

  get entries(): readonly EpochEntry[] {
    return this.list;
  }

  /** The latest epoch, or −1 if there is none. */
  get latestEpoch(): number {
    return this.list.length === 0 ? -1 : this.list[this.list.length - 1].epoch;
  }

  /** Loads the entries of a checkpoint file, skipping entries that are out of order. */
  restore(entries: readonly EpochEntry[]): void {
    this.list.length = 0;
    for (const entry of entries) {
      const last = this.list[this.list.length - 1];
      if (last === undefined || (entry.epoch > last.epoch && entry.startOffset > last.startOffset))
        this.list.push(entry);
    }
    if (this.list.length !== entries.length) this.markChanged();
  }

  /** Replaces all entries. The checkpoint file must be written again only if they differ. */
  replace(entries: readonly EpochEntry[]): void {
    const isSame = (entry: EpochEntry, i: number): boolean =>
      entry.epoch === this.list[i].epoch && entry.startOffset === this.list[i].startOffset;
    if (entries.length === this.list.length && entries.every(isSame)) return;
    this.list = [...entries];
    this.markChanged();
  }

  /**
   * Adds an epoch with its start offset. If `epoch` is already the latest epoch, its start offset
   * is left unchanged. Existing entries that conflict with the new entry are removed.
   */
  assign(epoch: number, startOffset: number): void {
    assert(epoch >= 0 && startOffset >= 0, "an epoch and its start offset must not be negative");
    const list = this.list;
    let keep = list.length;
    if (keep > 0 && epoch === list[keep - 1].epoch && startOffset >= list[keep - 1].startOffset) return;
    while (keep > 0 && (list[keep - 1].epoch >= epoch || list[keep - 1].startOffset >= startOffset)) keep--;
    list.length = keep;
    list.push({ epoch, startOffset });
    this.markChanged();
  }

  /** Lets an epoch begin at `offset`, if it is missing or begins later, and fits between the entries around it. */
  insert(epoch: number, offset: number): void {
    if (epoch <= this.epochForOffset(offset)) return;
    const later = this.list.filter((entry) => entry.startOffset > offset && entry.epoch !== epoch);
    if (later.some((entry) => entry.epoch < epoch)) return;
    this.replace([
      ...this.list.filter((entry) => entry.startOffset < offset),
      { epoch, startOffset: offset },
      ...later,
    ]);
  }

  /**
   * Returns the end offset of `epoch` in a log that ends at `logEnd`. The latest epoch ends at
   * `logEnd`. If the log has no records of `epoch`, the result is for the next lower epoch. For an
   * epoch above the latest, the result is (−1, −1). For an epoch below the earliest, the result is
   * `epoch` itself with the start offset of the earliest epoch.
   */
  endOffsetFor(epoch: number, logEnd: number): EpochEndOffset {
    const list = this.list;
    if (epoch < 0 || list.length === 0) return UNDEFINED;
    const latest = list[list.length - 1];
    if (epoch === latest.epoch) return { epoch, endOffset: logEnd };
    if (epoch > latest.epoch) return UNDEFINED;
    let next = 0;
    while (list[next].epoch <= epoch) next++;
    return { epoch: next === 0 ? epoch : list[next - 1].epoch, endOffset: list[next].startOffset };
  }

  /** Returns the start offset of the epoch, or −1 if the log has no records of that epoch. */
  startOffsetOf(epoch: number): number {
    for (const entry of this.list) if (entry.epoch === epoch) return entry.startOffset;
    return -1;
  }

  /** Returns the epoch of the record at `offset`, or −1 if it is unknown. */
  epochForOffset(offset: number): number {
    for (let i = this.list.length - 1; i >= 0; i--) if (this.list[i].startOffset <= offset) return this.list[i].epoch;
    return -1;
  }

  /** Returns the highest epoch below `epoch`, or −1 if there is none. */
  previousEpoch(epoch: number): number {
    for (let i = this.list.length - 1; i >= 0; i--) if (this.list[i].epoch < epoch) return this.list[i].epoch;
    return -1;
  }

  /** Removes epochs that start at or above `endOffset`. */
  truncateFromEnd(endOffset: number): void {
    let keep = this.list.length;
    while (keep > 0 && this.list[keep - 1].startOffset >= endOffset) keep--;
    if (keep === this.list.length) return;
    this.list.length = keep;
    this.markChanged();
  }

  /**
   * Removes epochs that end at or below `startOffset`. The epoch that contains `startOffset` then
   * starts at that offset.
   */
  truncateFromStart(startOffset: number): void {
    const list = this.list;
    let first = -1;
    while (first + 1 < list.length && list[first + 1].startOffset <= startOffset) first++;
    if (first < 0 || (first === 0 && list[0].startOffset === startOffset)) return;
    list.splice(0, first + 1, { epoch: list[first].epoch, startOffset });
    this.markChanged();
  }

  clear(): void {
    if (this.list.length === 0) return;
    this.list.length = 0;
    this.markChanged();
  }

  private markChanged(): void {
    this.dirty = true;
    this.version++;
  }
}

const UNDEFINED: EpochEndOffset = { epoch: -1, endOffset: -1 };
