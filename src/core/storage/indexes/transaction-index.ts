import { readInt16, readInt64, writeInt16, writeInt64 } from "../../base/bytes.ts";
import type { Disk } from "../../ports/index.ts";
import { readBytes } from "../directories/meta-properties.ts";
import { checksum } from "../files/checksum.ts";
import type { AbortedTransaction } from "../log-read.ts";
import { IndexFile, NO_ENTRIES } from "./index-file.ts";

/** An aborted transaction. `lastOffset` is the offset of its marker. */
export interface IndexedTransaction extends AbortedTransaction {
  readonly lastOffset: number;
  readonly lastStableOffset: number;
}

/**
 * The `.txnindex` file of a segment, which lists the aborted transactions whose marker is in the
 * segment. Each entry contains an int16 version (0), followed by four int64 values: producer id,
 * first offset, last offset and last stable offset. The entries decide what consumers see, so they
 * stay in memory once they have been read.
 */
export class TransactionIndex extends IndexFile {
  constructor(disk: Disk, path: string) {
    super(disk, path, 34);
  }

  override verify(): boolean {
    const length = this.savedCount * this.entryBytes;
    if (this.bytes.length >= length) return !this.isDamaged;
    const all = readBytes(this.disk, this.path) ?? NO_ENTRIES;
    const found = all.length < length ? -1 : checksum(all, 0, length);
    if (found < 0 || (this.savedChecksum >= 0 && found !== this.savedChecksum)) this.discard();
    else [this.bytes, this.savedChecksum] = [all, found];
    return !this.isDamaged;
  }

  /** Returns the entries as bytes. Only the first `count` are valid, and `count` may drop to 0 during the call. */
  load(): Uint8Array {
    this.verify();
    return this.bytes;
  }

  protected override get firstInMemory(): number {
    return 0;
  }

  protected override onSaved(added: Uint8Array): number {
    return checksum(added, 0, added.length, this.savedChecksum);
  }

  protected override cutSaved(count: number): number {
    return checksum(this.bytes, 0, count * this.entryBytes);
  }

  append(producerId: number, firstOffset: number, lastOffset: number, lastStableOffset: number): void {
    const at = this.extend();
    const bytes = this.load();
    writeInt16(bytes, at, 0);
    writeInt64(bytes, at + 2, producerId);
    writeInt64(bytes, at + 10, firstOffset);
    writeInt64(bytes, at + 18, lastOffset);
    writeInt64(bytes, at + 26, lastStableOffset);
  }

  /**
   * Adds the aborted transactions that overlap [from, to) to `into`. Returns whether the search is
   * complete, so that later segments can be skipped. This is the case if a transaction's last
   * stable offset is at or above `to`, because all earlier transactions were complete by then.
   */
  collect(from: number, to: number, into: AbortedTransaction[]): boolean {
    const bytes = this.load();
    // The entries are in the order of their markers.
    let start = 0;
    for (let end = this.count; start < end;) {
      const middle = (start + end) >>> 1;
      if (readInt64(bytes, middle * 34 + 18) < from) start = middle + 1;
      else end = middle;
    }
    for (let i = start; i < this.count; i++) {
      const at = i * 34;
      const first = readInt64(bytes, at + 10);
      if (first < to) into.push({ producerId: readInt64(bytes, at + 2), firstOffset: first });
      if (readInt64(bytes, at + 26) >= to) return true;
    }
    return false;
  }

  /** Returns all entries, in order. */
  transactions(): IndexedTransaction[] {
    const found: IndexedTransaction[] = [];
    const bytes = this.load();
    for (let i = 0; i < this.count; i++) {
      const at = i * 34;
      found.push({
        producerId: readInt64(bytes, at + 2),
        firstOffset: readInt64(bytes, at + 10),
        lastOffset: readInt64(bytes, at + 18),
        lastStableOffset: readInt64(bytes, at + 26),
      });
    }
    return found;
  }

  /**
   * Removes the transactions that ended at or above `offset`. Also removes any partial trailing
   * entry left by a power failure.
   */
  truncateTo(offset: number): void {
    let keep = this.count;
    if (keep === 0) return;
    const bytes = this.load();
    const isCut = (at: number): boolean => {
      const last = readInt64(bytes, at + 18);
      return last >= offset || last <= readInt64(bytes, at + 10);
    };
    while (keep > 0 && isCut((keep - 1) * 34)) keep--;
    this.keepFirst(keep);
  }

  /** Returns the reason why the entries are invalid, or null if they are valid. */
  flaw(baseOffset: number): string | null {
    const bytes = this.load();
    for (let i = 0; i < this.count; i++) {
      if (readInt16(bytes, i * 34) > 0) return "an unknown version";
      if (readInt64(bytes, i * 34 + 18) < baseOffset) return "an offset below the segment's base";
    }
    return null;
  }
}
