import { assert } from "../../base/assert.ts";
import { writeInt32, writeInt64 } from "../../base/bytes.ts";
import type { IndexPages } from "./index-pages.ts";
import { PagedIndex } from "./paged-index.ts";

const TIMESTAMP = 0;
const OFFSET = 1;

/**
 * The `.timeindex` file of a segment. Each entry contains the largest timestamp so far (int64) and
 * the last offset of its batch, relative to the segment's base offset (int32). Timestamps are
 * strictly increasing, and offsets never decrease.
 */
export class TimeIndex extends PagedIndex {
  constructor(pages: IndexPages, path: string, baseOffset: number) {
    super(pages, path, 12, baseOffset);
  }

  /** Adds an entry if `timestamp` is larger than the last entry's timestamp. */
  maybeAppend(timestamp: number, offset: number): void {
    if (timestamp <= this.lastTimestamp) return;
    assert(this.count === 0 || offset >= this.lastOffset, "offsets in a time index must not decrease");
    const at = this.extend();
    writeInt64(this.bytes, at, timestamp);
    writeInt32(this.bytes, at + 8, offset - this.baseOffset);
  }

  /** Timestamp of the last entry; −1 if there is none. */
  get lastTimestamp(): number {
    return this.last(TIMESTAMP) ?? -1;
  }

  get lastOffset(): number {
    return this.baseOffset + (this.last(OFFSET) ?? 0);
  }

  /** Reads the last entry, which then stays in memory. Throws DiskError. */
  loadLast(): void {
    this.last(TIMESTAMP);
  }

  /** Prepares `offsetBefore`. See `PagedIndex.prefetch`. */
  prefetchTimestamp(timestamp: number, done: () => void): boolean {
    return this.prefetch(TIMESTAMP, timestamp, timestamp, done);
  }

  /**
   * Returns the offset at which to start searching for `timestamp`. All earlier batches have older
   * timestamps.
   */
  offsetBefore(timestamp: number): number {
    // If an entry has exactly this timestamp, the search must start with the batch of that entry.
    return this.baseOffset + this.valueAt(this.search(TIMESTAMP, timestamp), OFFSET);
  }

  /** Removes the entries at or above `offset`. */
  truncateTo(offset: number): void {
    this.keepFirst(this.search(OFFSET, offset - 1 - this.baseOffset) + 1);
  }
}
