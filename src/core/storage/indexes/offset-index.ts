import { assert } from "../../base/assert.ts";
import { readInt32, writeInt32 } from "../../base/bytes.ts";
import type { IndexPages } from "./index-pages.ts";
import { PagedIndex } from "./paged-index.ts";

const OFFSET = 0;
const POSITION = 1;

/**
 * The `.index` file of a segment. Each entry contains the last offset of a batch, relative to the
 * segment's base offset, and the batch's position, both as int32. Not every batch has an entry.
 * Offsets and positions are in ascending order.
 */
export class OffsetIndex extends PagedIndex {
  constructor(pages: IndexPages, path: string, baseOffset: number) {
    super(pages, path, 8, baseOffset);
  }

  append(offset: number, position: number): void {
    assert(offset - this.baseOffset > (this.last(OFFSET) ?? -1), "offsets in an index must increase");
    const at = this.extend();
    writeInt32(this.bytes, at, offset - this.baseOffset);
    writeInt32(this.bytes, at + 4, position);
  }

  /** Prepares `floor` and `positionFor`. See `PagedIndex.prefetch`. */
  prefetchOffset(offset: number, done: () => void): boolean {
    return this.prefetch(OFFSET, offset - this.baseOffset, offset - this.baseOffset, done);
  }

  /** Prepares `offsetAtPosition` for the positions `[from, to]`. See `PagedIndex.prefetch`. */
  prefetchPositions(from: number, to: number, done: () => void): boolean {
    return this.prefetch(POSITION, from, to, done);
  }

  offsetAt(entry: number): number {
    return this.baseOffset + this.valueAt(entry, OFFSET);
  }

  positionAt(entry: number): number {
    return this.valueAt(entry, POSITION);
  }

  /** The last entry, which may be damaged because the file is not checked for it; null if there is none. */
  get uncheckedLast(): { readonly offset: number; readonly position: number } | null {
    const offset = this.peekLast(OFFSET);
    return offset === null ? null : { offset: this.baseOffset + offset, position: this.peekLast(POSITION) ?? 0 };
  }

  /** Returns the index of the last entry with an offset ≤ `offset`, or −1 if there is none. */
  floor(offset: number): number {
    return this.search(OFFSET, offset - this.baseOffset);
  }

  /** Returns the index of the last entry with a position ≤ `position`, or −1 if there is none. */
  floorByPosition(position: number): number {
    return this.search(POSITION, position);
  }

  /** Returns the offset of the entry for the batch at `position`, or −1 if there is none. */
  offsetAtPosition(position: number): number {
    const entry = this.floorByPosition(position);
    return entry >= 0 && this.positionAt(entry) === position ? this.offsetAt(entry) : -1;
  }

  /** Position of the last entry's batch; 0 if there is none. */
  get lastPosition(): number {
    return this.last(POSITION) ?? 0;
  }

  /** Returns whether offsets and positions increase and lie within a segment of `size` bytes. */
  isPlausible(size: number): boolean {
    let offset = -1;
    let position = -1;
    for (const page of this.savedPages()) {
      for (let at = 0; at < page.length; at += 8) {
        const nextOffset = readInt32(page, at);
        const nextPosition = readInt32(page, at + 4);
        if (nextOffset <= offset || nextPosition <= position || (position < 0 && nextPosition >= size)) return false;
        offset = nextOffset;
        position = nextPosition;
      }
    }
    return true;
  }

  /** Returns a position at or before the batch that contains `offset`. */
  positionFor(offset: number): number {
    return this.positionAt(this.floor(offset));
  }

  /** Removes the entries at or above `offset`. */
  truncateTo(offset: number): void {
    this.keepFirst(this.floor(offset - 1) + 1);
  }
}
