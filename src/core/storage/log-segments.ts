import type { LogOffsets } from "./log-offsets.ts";
import type { AbortedTransaction } from "./log-read.ts";
import type { Segment } from "./segment.ts";

/**
 * The segments of a log on this disk, ordered by base offset (Kafka: LogSegments). A loaded log has
 * at least one, and the last one is active.
 */
export class LogSegments {
  /** Whether any of the files may be another log's, because no inventory has listed them and no leader has confirmed them. */
  mayBeForeign = false;
  private readonly list: Segment[] = [];
  private readonly offsets: LogOffsets;

  constructor(offsets: LogOffsets) {
    this.offsets = offsets;
  }

  get all(): readonly Segment[] {
    return this.list;
  }

  get first(): Segment {
    return this.list[0];
  }

  get active(): Segment {
    return this.list[this.list.length - 1];
  }

  get sizeInBytes(): number {
    let bytes = 0;
    for (const segment of this.list) bytes += segment.size;
    return bytes;
  }

  baseOffsets(): number[] {
    return this.list.map(({ baseOffset }) => baseOffset);
  }

  /**
   * Returns the index of the segment that contains `offset`, or 0 if `offset` is below all
   * segments.
   */
  indexFor(offset: number): number {
    const segments = this.list;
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
    return this.list[this.indexFor(segment.baseOffset) + 1]?.baseOffset ?? this.offsets.appendEndOffset;
  }

  /** Returns the segment that contains `offset`, or the first one if `offset` is below it. */
  segmentFor(offset: number): Segment {
    return this.list[this.indexFor(offset)];
  }

  /** Implements `Log.abortedTransactions`. */
  abortedTransactions(from: number, to: number): AbortedTransaction[] {
    const found: AbortedTransaction[] = [];
    for (let i = this.indexFor(from); i < this.list.length; i++) {
      if (this.list[i].transactionIndex.collect(from, to, found)) break;
    }
    return found;
  }

  get abortedCount(): number {
    return this.list.reduce((sum, { transactionIndex }) => sum + transactionIndex.count, 0);
  }

  add(segment: Segment): void {
    this.list.push(segment);
  }

  /** Removes and returns the oldest `count` segments. */
  removeFirst(count: number): Segment[] {
    return this.list.splice(0, count);
  }

  /** Removes and returns the segments from `index` onwards. */
  removeFrom(index: number): Segment[] {
    return this.list.splice(index);
  }

  /** Puts `replacement` in place of `sources`, which must be consecutive. */
  replace(sources: readonly Segment[], replacement: Segment): void {
    this.list.splice(this.list.indexOf(sources[0]), sources.length, replacement);
  }
}
