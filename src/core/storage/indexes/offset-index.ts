import { assert } from "../../base/assert.js";
import { readInt32, writeInt32 } from "../../base/bytes.js";
import type { Disk } from "../../ports/index.js";
import { IndexFile } from "./index-file.js";

/**
 * The `.index` file of a segment. Each entry contains the last offset of a batch, relative to the
 * segment's base offset, and the batch's position, both as int32. Not every batch has an entry.
 * Offsets and positions are in ascending order.
 */
export class OffsetIndex extends IndexFile {
  readonly baseOffset: number;

  constructor(disk: Disk, path: string, baseOffset: number) {
    super(disk, path, 8);
    this.baseOffset = baseOffset;
  }

  append(offset: number, position: number): void {
    this.load();
    assert(this.count === 0 || offset > this.offsetAt(this.count - 1), "offsets in an index must increase");
    const at = this.extend();
    const bytes = this.load();
    writeInt32(bytes, at, offset - this.baseOffset);
    writeInt32(bytes, at + 4, position);
  }

  offsetAt(entry: number): number {
    return this.baseOffset + readInt32(this.load(), entry * 8);
  }

  positionAt(entry: number): number {
    return readInt32(this.load(), entry * 8 + 4);
  }

  /** Offset of the last entry; −1 if there is none. */
  get lastOffset(): number {
    const entry = this.lastEntry();
    return entry === null ? -1 : this.baseOffset + readInt32(entry, 0);
  }

  /** Returns the index of the last entry with an offset ≤ `offset`, or −1 if there is none. */
  floor(offset: number): number {
    const bytes = this.count === 0 ? null : this.load();
    if (bytes === null) return -1;
    const relative = offset - this.baseOffset;
    let low = 0;
    let high = this.count - 1;
    while (low <= high) {
      const middle = (low + high) >>> 1;
      if (readInt32(bytes, middle * 8) <= relative) low = middle + 1;
      else high = middle - 1;
    }
    return high;
  }

  /** Returns the offset of the entry for the batch at `position`, or −1 if there is none. */
  offsetAtPosition(position: number): number {
    const bytes = this.load();
    let low = 0;
    let high = this.count - 1;
    while (low <= high) {
      const middle = (low + high) >>> 1;
      const found = readInt32(bytes, middle * 8 + 4);
      if (found === position) return this.offsetAt(middle);
      if (found < position) low = middle + 1;
      else high = middle - 1;
    }
    return -1;
  }

  /** Position of the last entry's batch; 0 if there is none. */
  get lastPosition(): number {
    this.load();
    return this.count === 0 ? 0 : this.positionAt(this.count - 1);
  }

  /** Returns whether offsets and positions increase and lie within a segment of `size` bytes. */
  isPlausible(size: number): boolean {
    this.load();
    for (let entry = 1; entry < this.count; entry++) {
      if (this.offsetAt(entry) <= this.offsetAt(entry - 1) || this.positionAt(entry) <= this.positionAt(entry - 1)) {
        return false;
      }
    }
    return (
      this.count === 0 || (this.offsetAt(0) >= this.baseOffset && this.positionAt(0) >= 0 && this.positionAt(0) < size)
    );
  }

  /** Returns a position at or before the batch that contains `offset`. */
  positionFor(offset: number): number {
    const entry = this.floor(offset);
    return entry < 0 ? 0 : this.positionAt(entry);
  }

  /** Removes the entries at or above `offset`. */
  truncateTo(offset: number): void {
    this.keepFirst(this.floor(offset - 1) + 1);
  }
}
