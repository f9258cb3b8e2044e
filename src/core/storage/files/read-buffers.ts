import type { Observer } from "../../ports/index.ts";
import type { Loan } from "./slabs.ts";

/** A reused buffer may be larger than requested by up to this factor. */
const MAX_SIZE_FACTOR = 2;
/**
 * Limits on the unused buffers that are kept for reuse. Buffers held by reads in progress or by
 * outgoing responses do not count.
 */
const MAX_UNUSED_BUFFERS = 64;
const MAX_UNUSED_BYTES = 64 * 1024 * 1024;

/** A buffer for one disk read or large request. The buffer is reused once its data is no longer needed. */
export class ReadBuffer implements Loan {
  readonly memory: Uint8Array;
  private readonly buffers: ReadBuffers;

  constructor(buffers: ReadBuffers, length: number) {
    this.memory = new Uint8Array(length);
    this.buffers = buffers;
  }

  release(): void {
    this.buffers.onUnused(this);
  }
}

/**
 * Reuses the memory of earlier reads, because allocating a megabyte costs as much as reading into
 * it.
 */
export class ReadBuffers {
  private readonly unused: ReadBuffer[] = [];
  private readonly observer: Observer | undefined;
  private readonly maxUnusedBytes: number;

  /** `shareBytes` is the memory that the buffers' users may hold. Up to half as much is kept for reuse. */
  constructor(observer?: Observer, shareBytes: number = Number.POSITIVE_INFINITY) {
    this.maxUnusedBytes = Math.min(MAX_UNUSED_BYTES, shareBytes / 2);
    this.observer = observer;
  }

  /** Returns a buffer of at least `length` bytes. */
  take(length: number): ReadBuffer {
    const { unused } = this;
    for (let i = unused.length - 1; i >= 0; i--) {
      const buffer = unused[i];
      if (buffer.memory.length < length || buffer.memory.length > length * MAX_SIZE_FACTOR) continue;
      unused.splice(i, 1);
      return buffer;
    }
    return new ReadBuffer(this, length);
  }

  onUnused(buffer: ReadBuffer): void {
    this.observer?.onMemoryReleased?.(buffer.memory);
    const { unused } = this;
    unused.push(buffer);
    let bytes = 0;
    for (const { memory } of unused) bytes += memory.length;
    while (unused.length > MAX_UNUSED_BUFFERS || bytes > this.maxUnusedBytes)
      bytes -= (unused.shift() as ReadBuffer).memory.length;
  }

  /** Releases half of the unused buffers. Called every few seconds. */
  shrink(): void {
    this.unused.length >>= 1;
  }
}
