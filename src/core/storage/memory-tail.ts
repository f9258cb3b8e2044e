import type { DiskError, Ports } from "../ports/index.ts";
import { type Slab, Slabs } from "./files/slabs.ts";
import type { Segment } from "./segment.ts";

/** The part of `Log` that `MemoryTail` uses. */
export interface TailOwner {
  readonly tail: LogTail;
  readonly failure: DiskError | null;
  readonly writer: { readonly isIdle: boolean };
}

/** The batches of one append, in memory. */
export class TailEntry {
  readonly tail: LogTail;
  readonly segment: Segment;
  /** Position of the entry's first byte in the segment's file. */
  readonly position: number;
  bytes: Uint8Array;
  /**
   * Memory block that contains the bytes; null if they were allocated separately or are still in
   * the receive buffer.
   */
  slab: Slab | null = null;
  readonly baseOffset: number;
  endOffset: number;
  /** Whether the entry is part of a write in progress. If so, its bytes must not be moved. */
  isWriting = false;
  /**
   * Whether the bytes are no longer needed for a write, because they were written or truncated, or
   * because the log failed.
   */
  isWritten = false;
  /** Whether the entry was truncated or evicted. */
  isDropped = false;
  /** Whether the entry is overdue for eviction and must be evicted as soon as it is written. */
  mustEvictWhenWritten = false;
  readonly age: number;

  constructor(
    tail: LogTail,
    segment: Segment,
    position: number,
    bytes: Uint8Array,
    baseOffset: number,
    endOffset: number,
    age: number,
  ) {
    this.tail = tail;
    this.segment = segment;
    this.position = position;
    this.bytes = bytes;
    this.baseOffset = baseOffset;
    this.endOffset = endOffset;
    this.age = age;
  }
}

/** A queue that supports cheap removal from the front. */
class Fifo<T> {
  items: T[] = [];
  head = 0;

  get length(): number {
    return this.items.length - this.head;
  }

  dropFirst(): void {
    this.head++;
    if (this.head >= 64 && this.head * 2 >= this.items.length) {
      this.items = this.items.slice(this.head);
      this.head = 0;
    }
  }
}

/** The newest entries of a log, which extend without gaps to `appendEndOffset`. */
export class LogTail {
  /** Number of times that entries were passed to readers. */
  reads = 0;
  /** Value of `MemoryTail.age` when the log was last read, from memory or disk. */
  readAge: number = -KEPT_TICKS;
  /** Total size of the unwritten entries, in bytes. */
  unwrittenBytes = 0;
  /** The part of `unwrittenBytes` that counts towards `MemoryTail.occupiedBytes`. */
  occupiedBytes = 0;
  private readonly queue = new Fifo<TailEntry>();
  private readonly offsets: { readonly highWatermark: number };

  constructor(offsets: { readonly highWatermark: number }) {
    this.offsets = offsets;
  }

  isCommitted({ endOffset }: TailEntry): boolean {
    return endOffset <= this.offsets.highWatermark;
  }

  /** First offset in memory; −1 if no records are in memory. */
  get startOffset(): number {
    return this.queue.length === 0 ? -1 : this.queue.items[this.queue.head].baseOffset;
  }

  get length(): number {
    return this.queue.length;
  }

  at(index: number): TailEntry {
    return this.queue.items[this.queue.head + index];
  }

  push(entry: TailEntry): void {
    this.queue.items.push(entry);
  }

  /**
   * Returns the index of the entry that contains `offset`, or −1 if `offset` is beyond the end.
   * `offset` must not be below `startOffset`.
   */
  find(offset: number): number {
    const { items, head } = this.queue;
    const last = items.length - 1;
    if (last < head || offset >= items[last].endOffset) return -1;
    if (offset >= items[last].baseOffset) return last - head;
    let low = head;
    let high = last;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (items[middle].endOffset <= offset) low = middle + 1;
      else high = middle;
    }
    return low - head;
  }

  dropFirst(): void {
    this.queue.dropFirst();
  }

  /** Removes and returns the entries from `index` onwards. */
  dropFrom(index: number): TailEntry[] {
    const dropped = this.queue.items.splice(this.queue.head + index);
    for (const entry of dropped) entry.isDropped = true;
    return dropped;
  }
}

/**
 * Maximum total size of the written entries, in bytes. This is enough for consumers that read at
 * the end of the log, and fits in the CPU caches.
 */
const MAX_WRITTEN_BYTES = 8388608;
/** Uncommitted entries may take this many times as much, because followers are about to fetch them. */
const UNCOMMITTED_FACTOR = 4;
/** Number of ticks after which entries are evicted, even if there is room. */
const KEPT_TICKS = 8;
/** Batches that are too large for the usual blocks get blocks of this many times the size. */
const LARGE_SLAB_FACTOR = 16;
/** A block takes batches of up to its size divided by this value. */
const SLAB_DIVISOR = 2;
/**
 * A large batch stays in its receive buffer if it fills at least half of that buffer. Otherwise the
 * batch is copied, so that the buffer can be released.
 */
const KEEP_DIVISOR = 2;

/** The memory counts as full if less than 1/`FREE_DIVISOR` of the limit is free. */
const FREE_DIVISOR = 64;

/**
 * Memory shared by the tails of all logs. The oldest written entries are evicted first. Unwritten
 * entries are kept, but do not delay the eviction of other logs' entries. A log's unwritten bytes
 * must not exceed the total free memory, so logs on a hung disk always leave room for other logs.
 */
export class MemoryTail {
  readonly limit: number;
  /** Size of all entries, and of the unwritten ones, in bytes. */
  bytes = 0;
  unwrittenBytes = 0;
  /** Number of ticks so far, which serves as a clock for evicting old entries. */
  age = 0;
  /**
   * Whether new entries will soon be released by `releaseWritten`. Until then, they can stay in
   * their receive buffer.
   */
  isReceiving = false;
  /** Number of times that records stayed in their receive buffer. */
  keptCount = 0;
  /**
   * Like `unwrittenBytes`, but each append counts as at most half of the remaining room, so that
   * large batches for a hung disk cannot use up all the memory.
   */
  private occupiedBytes = 0;
  private readonly maxWrittenBytes: number;
  private readonly maxUncommittedBytes: number;
  private readonly queue = new Fifo<TailEntry>();
  private readonly slabs: Slabs;
  private readonly largeSlabs: Slabs;

  constructor(limit: number, { observer, smallSizes }: Partial<Ports> = {}) {
    this.limit = limit;
    this.maxWrittenBytes = Math.min(limit, smallSizes?.tailBytes ?? MAX_WRITTEN_BYTES);
    this.maxUncommittedBytes = Math.min(limit, UNCOMMITTED_FACTOR * this.maxWrittenBytes);
    this.slabs = new Slabs(smallSizes?.tailBytes, observer);
    this.largeSlabs = new Slabs(LARGE_SLAB_FACTOR * this.slabs.slabBytes, observer);
  }

  /** Whether there is no room left for unwritten entries. */
  get isBackedUp(): boolean {
    return this.limit - this.occupiedBytes < this.limit / FREE_DIVISOR;
  }

  /**
   * Whether appends to some logs may have to wait. If not, there is no need to check
   * `isBackedUpFor` for each log.
   */
  get isNearlyFull(): boolean {
    return this.occupiedBytes * 2 >= this.limit;
  }

  /** Returns whether appends to this log must wait for its disk. */
  isBackedUpFor({ tail }: TailOwner): boolean {
    return tail.unwrittenBytes >= this.limit - this.occupiedBytes;
  }

  private addUnwritten(tail: LogTail, bytes: number): void {
    tail.unwrittenBytes += bytes;
    this.unwrittenBytes += bytes;
    const added = Math.min(bytes, (this.limit - this.occupiedBytes) / 2);
    const occupied = Math.min(tail.occupiedBytes + Math.max(0, added), tail.unwrittenBytes);
    this.occupiedBytes += occupied - tail.occupiedBytes;
    tail.occupiedBytes = occupied;
  }

  add(entry: TailEntry): void {
    if (!this.isReceiving) this.copyOutOfReceiveBuffer(entry);
    this.queue.items.push(entry);
    this.bytes += entry.bytes.length;
    this.addUnwritten(entry.tail, entry.bytes.length);
    this.evict(-1);
  }

  onWritten(entry: TailEntry): void {
    if (entry.isWritten) return;
    entry.isWritten = true;
    this.addUnwritten(entry.tail, -entry.bytes.length);
    if (entry.isDropped) this.free(entry);
    else if (entry.mustEvictWhenWritten) this.drop(entry);
    else if (this.bytes - this.unwrittenBytes > this.maxWrittenBytes) this.evict(-1);
  }

  /**
   * Frees the memory of truncated entries. If a write still needs an entry, `onWritten` frees it
   * later.
   */
  onTruncated(entries: readonly TailEntry[]): void {
    for (const entry of entries) if (entry.isWritten) this.free(entry);
  }

  /** Truncates an entry to its first `length` bytes. */
  shrink(entry: TailEntry, length: number, endOffset: number): void {
    const removedBytes = entry.bytes.length - length;
    entry.bytes = entry.bytes.subarray(0, length);
    entry.endOffset = endOffset;
    this.bytes -= removedBytes;
    if (!entry.isWritten) this.addUnwritten(entry.tail, -removedBytes);
  }

  /**
   * Releases the written entries of a follower's log, unless a client is reading that log. `reads`
   * is the value of `log.tail.reads` before the entries were appended. Returns whether the entries'
   * memory is now unused by both the log and its readers.
   */
  releaseWritten(log: TailOwner, reads: number): boolean {
    const { tail } = log;
    const isRead = tail.reads !== reads || this.age - tail.readAge < KEPT_TICKS;
    if (isRead || log.failure !== null || !log.writer.isIdle) {
      for (let i = 0; i < tail.length; i++) this.copyOutOfReceiveBuffer(tail.at(i));
      return false;
    }
    for (const entry of tail.dropFrom(0)) this.free(entry);
    return true;
  }

  /**
   * Moves the entry out of its receive buffer, so that a small entry does not pin the whole buffer.
   * An entry that fills most of the buffer stays there.
   */
  private copyOutOfReceiveBuffer(entry: TailEntry): void {
    const { bytes, slab } = entry;
    if (slab !== null) return;
    const slabs = bytes.length * SLAB_DIVISOR <= this.slabs.slabBytes ? this.slabs : this.largeSlabs;
    if (entry.mustEvictWhenWritten) entry.bytes = bytes.slice();
    else if (bytes.length * SLAB_DIVISOR <= slabs.slabBytes) {
      entry.slab = slabs.withRoom(bytes.length);
      entry.slab.use();
      entry.bytes = entry.slab.put(bytes);
    } else if (bytes.length * KEEP_DIVISOR < bytes.buffer.byteLength) entry.bytes = bytes.slice();
    else this.keptCount++;
  }

  /** Evicts old entries. Called every few seconds. */
  tick(): void {
    this.age++;
    this.evict(this.age - KEPT_TICKS);
    this.slabs.shrink();
    this.largeSlabs.shrink();
  }

  private evict(olderThan: number): void {
    const queue = this.queue;
    while (queue.length > 0) {
      const entry = queue.items[queue.head];
      if (!entry.isDropped) {
        const maxBytes = entry.tail.isCommitted(entry) ? this.maxWrittenBytes : this.maxUncommittedBytes;
        if (this.bytes - this.unwrittenBytes <= maxBytes && entry.age >= olderThan) return;
        if (entry.isWritten) this.drop(entry);
        else this.leaveSharedBlock(entry);
      }
      queue.dropFirst();
    }
  }

  /**
   * Evicts a written entry. The entry is always its log's oldest entry in memory, because entries
   * are written and evicted in order.
   */
  drop(entry: TailEntry): void {
    entry.isDropped = true;
    entry.tail.dropFirst();
    this.free(entry);
  }

  /**
   * Moves an unwritten entry to its own memory, because it would otherwise pin a block that also
   * contains other logs' records.
   */
  private leaveSharedBlock(entry: TailEntry): void {
    entry.mustEvictWhenWritten = true;
    if (entry.slab === null || entry.isWriting) return;
    entry.bytes = entry.bytes.slice();
    entry.slab.release();
    entry.slab = null;
  }

  private free(entry: TailEntry): void {
    this.bytes -= entry.bytes.length;
    entry.bytes = NOTHING;
    entry.slab?.release();
    entry.slab = null;
  }
}

const NOTHING = new Uint8Array(0);
