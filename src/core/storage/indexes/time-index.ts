import { assert } from "../../base/assert.js";
import { readInt32, readInt64, writeInt32, writeInt64 } from "../../base/bytes.js";
import type { Disk } from "../../ports/index.js";
import { IndexFile } from "./index-file.js";

/**
 * The `.timeindex` file of a segment. Each entry contains the largest timestamp so far (int64) and
 * the last offset of its batch, relative to the segment's base offset (int32). Timestamps are
 * strictly increasing, and offsets never decrease.
 */
export class TimeIndex extends IndexFile {
  readonly baseOffset: number;

  constructor(disk: Disk, path: string, baseOffset: number) {
    super(disk, path, 12);
    this.baseOffset = baseOffset;
  }

  /** Adds an entry if `timestamp` is larger than the last entry's timestamp. */
  maybeAppend(timestamp: number, offset: number): void {
    if (timestamp <= this.lastTimestamp) return;
    assert(this.count === 0 || offset >= this.offsetAt(this.count - 1), "offsets in a time index must not decrease");
    const at = this.extend();
    const bytes = this.load();
    writeInt64(bytes, at, timestamp);
    writeInt32(bytes, at + 8, offset - this.baseOffset);
  }

  timestampAt(entry: number): number {
    return readInt64(this.load(), entry * 12);
  }

  offsetAt(entry: number): number {
    return this.baseOffset + readInt32(this.load(), entry * 12 + 8);
  }

  /** Timestamp of the last entry; −1 if there is none. */
  get lastTimestamp(): number {
    this.load();
    return this.count === 0 ? -1 : this.timestampAt(this.count - 1);
  }

  get lastOffset(): number {
    this.load();
    return this.count === 0 ? this.baseOffset : this.offsetAt(this.count - 1);
  }

  /**
   * Returns the offset at which to start searching for `timestamp`. All earlier batches have older
   * timestamps.
   */
  offsetBefore(timestamp: number): number {
    this.load();
    let low = 0;
    let high = this.count - 1;
    while (low <= high) {
      const middle = (low + high) >>> 1;
      if (this.timestampAt(middle) <= timestamp) low = middle + 1;
      else high = middle - 1;
    }
    // If an entry has exactly this timestamp, the search must start with the batch of that entry.
    return high < 0 ? this.baseOffset : this.offsetAt(high);
  }

  /** Removes the entries at or above `offset`. */
  truncateTo(offset: number): void {
    this.load();
    let keep = this.count;
    while (keep > 0 && this.offsetAt(keep - 1) >= offset) keep--;
    this.keepFirst(keep);
  }
}
