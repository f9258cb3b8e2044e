import { readInt64, writeInt32, writeInt64 } from "../base/bytes.ts";
import { batchBytes, lastOffset, maxTimestamp } from "../protocol/records/batch.ts";
import type { Log } from "../storage/log.ts";
import type { Segment } from "../storage/segment.ts";
import { ABORT_ENTRY_BYTES } from "./remote-reader.ts";
import { TierError } from "./store-tasks.ts";

// The indexes of a segment that is being copied. A copy may begin in the middle of a local segment,
// so the local index files do not always fit.

/** Minimum distance between index entries, in bytes. */
const INTERVAL_BYTES = 4096;

/** Builds the offset index and the time index from the batches of a copy. */
export class IndexBuilder {
  /** Size of the batches so far, in bytes. */
  position = 0;
  private readonly startOffset: number;
  private readonly offsets: Uint8Array;
  private readonly times: Uint8Array;
  private offsetBytes = 0;
  private timeBytes = 0;
  private indexedPosition = 0;
  private indexedTimestamp = -1;
  private newestTimestamp = -1;
  private newestOffset = 0;

  constructor(startOffset: number, sizeBytes: number) {
    const maxEntries = Math.floor(sizeBytes / INTERVAL_BYTES) + 1;
    this.startOffset = startOffset;
    this.offsets = new Uint8Array(maxEntries * 8);
    this.times = new Uint8Array(maxEntries * 12);
  }

  add(batches: Uint8Array): void {
    for (let at = 0; at < batches.length; at += batchBytes(batches, at)) {
      const offset = lastOffset(batches, at) - this.startOffset;
      if (maxTimestamp(batches, at) > this.newestTimestamp) {
        this.newestTimestamp = maxTimestamp(batches, at);
        this.newestOffset = offset;
      }
      if (this.position - this.indexedPosition > INTERVAL_BYTES) {
        writeInt32(this.offsets, this.offsetBytes, offset);
        writeInt32(this.offsets, this.offsetBytes + 4, this.position);
        this.offsetBytes += 8;
        this.indexedPosition = this.position;
        this.addTimeEntry();
      }
      this.position += batchBytes(batches, at);
    }
  }

  finish(): { readonly offset: Uint8Array; readonly timestamp: Uint8Array } {
    this.addTimeEntry();
    return { offset: this.offsets.subarray(0, this.offsetBytes), timestamp: this.times.subarray(0, this.timeBytes) };
  }

  private addTimeEntry(): void {
    if (this.newestTimestamp <= this.indexedTimestamp) return;
    writeInt64(this.times, this.timeBytes, this.newestTimestamp);
    writeInt32(this.times, this.timeBytes + 8, this.newestOffset);
    this.timeBytes += 12;
    this.indexedTimestamp = this.newestTimestamp;
  }
}

/** Returns the entries of a segment's transaction index from offset `from` on, or null if there are none. */
export function transactionIndexFrom(log: Log, { transactionIndex: index }: Segment, from: number): Uint8Array | null {
  if (!log.guard(() => index.load()) || index.isDamaged) throw new TierError("a transaction index cannot be read");
  const entries = index.load().slice(0, index.count * ABORT_ENTRY_BYTES);
  let at = 0;
  while (at < entries.length && readInt64(entries, at + 18) < from) at += ABORT_ENTRY_BYTES;
  return at < entries.length ? entries.subarray(at) : null;
}
