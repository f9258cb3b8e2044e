import { readInt32 } from "../base/bytes.js";
import type { DiskReadCompletion } from "../ports/index.js";
import { DiskError } from "../ports/index.js";
import { ErrorCode } from "../protocol/errors.js";
import {
  BATCH_HEADER_BYTES,
  baseOffset,
  batchBytes,
  batchFlaw,
  computeCrc,
  crc,
  lastOffset,
} from "../protocol/records/batch.js";
import type { Log } from "./log.js";
import type { LogRead } from "./log-read.js";
import type { TailEntry } from "./memory-tail.js";
import type { ReadBuffer } from "./read-buffers.js";
import type { Segment } from "./segment.js";

/**
 * Number of extra bytes to read if the exact start position is unknown, because an index entry may
 * point up to this far before it.
 */
const SEEK_BYTES = 16384;
const LARGEST_READ = 16777216;

/** Implements `Log.read`. */
export function readLog(log: Log, read: LogRead): boolean {
  read.clear();
  if (log.failure !== null) {
    read.error = ErrorCode.KAFKA_STORAGE_ERROR;
    return true;
  }
  const start = read.startOffset;
  if (start < log.logStartOffset || start > log.appendEndOffset) {
    read.error = ErrorCode.OFFSET_OUT_OF_RANGE;
    return true;
  }
  if (start >= read.maxOffset || start === log.appendEndOffset || (read.maxBytes <= 0 && !read.minOneBatch))
    return true;
  log.tail.readAge = log.context.tail.age;
  const tailStart = log.tail.startOffset;
  if (tailStart >= 0 && start >= tailStart) {
    readTail(log, read);
    return true;
  }
  return new DiskReader(log, read).begin();
}

function readTail(log: Log, read: LogRead): void {
  log.tail.reads++;
  const first = log.tail.find(read.startOffset);
  if (first < 0) return;
  let remaining = read.maxBytes;
  for (let i = first; i < log.tail.length; i++) {
    const entry = log.tail.at(i);
    const length = entry.bytes.length;
    if (i > first && entry.endOffset <= read.maxOffset && length <= remaining) {
      read.chunks.push(entry.bytes);
      retainSlab(read, entry);
      read.bytes += length;
      read.nextOffset = entry.endOffset;
      remaining -= length;
      continue;
    }
    const taken = readEntry(entry, read, remaining);
    if (taken < 0) return;
    remaining -= taken;
  }
}

function retainSlab(read: LogRead, { slab }: TailEntry): void {
  if (slab === null || read.loans.at(-1) === slab) return;
  slab.use();
  read.borrow(slab);
}

/** Returns how many bytes of an entry belong to the read, or −1 if the read ends in this entry. */
function readEntry(entry: TailEntry, read: LogRead, remaining: number): number {
  const bytes = entry.bytes;
  let from = -1;
  let at = 0;
  let ended = false;
  while (at < bytes.length) {
    const size = batchBytes(bytes, at);
    const last = lastOffset(bytes, at);
    if (last >= read.startOffset) {
      const isFirst = read.bytes === 0 && from < 0;
      const taken = from < 0 ? 0 : at - from;
      if (last >= read.maxOffset || (taken + size > remaining && !(isFirst && read.minOneBatch))) {
        ended = true;
        break;
      }
      if (from < 0) from = at;
      read.nextOffset = last + 1;
    }
    at += size;
  }
  if (from < 0) return ended ? -1 : 0;
  if (read.bytes === 0) {
    read.segmentBaseOffset = entry.segment.baseOffset;
    read.position = entry.position + from;
  }
  retainSlab(read, entry);
  read.chunks.push(from === 0 && at === bytes.length ? bytes : bytes.subarray(from, at));
  read.bytes += at - from;
  return ended ? -1 : at - from;
}

/**
 * A read from disk. It usually reads one large piece, followed by a second piece if the first batch
 * did not fit.
 */
class DiskReader implements DiskReadCompletion {
  private readonly log: Log;
  private readonly read: LogRead;
  private segment: Segment;
  private position: number;
  /** Buffer of the last read; null once it has been passed to the caller. */
  private heldBuffer: ReadBuffer | null;
  private buffer: Uint8Array;
  private truncations: number;
  private isExact: boolean;

  constructor(log: Log, read: LogRead) {
    this.log = log;
    this.read = read;
    this.segment = log.activeSegment;
    this.position = 0;
    this.heldBuffer = null;
    this.buffer = NOTHING;
    this.truncations = log.truncations;
    this.isExact = false;
  }

  /** Starts the read. Returns true if it is already complete. */
  begin(): boolean {
    const { log, read } = this;
    this.truncations = log.truncations;
    const start = read.startOffset;
    if (start === log.readHintOffset && log.readHintSegment !== null) {
      this.segment = log.readHintSegment;
      this.position = log.readHintPosition;
      this.isExact = true;
    } else {
      this.segment = log.segmentList[log.segmentIndexFor(start)];
      try {
        this.position = this.segment.offsetIndex.positionFor(start);
      } catch (error) {
        return this.handleError(error);
      }
      this.isExact = false;
    }
    return this.readAtMost(Math.max(read.maxBytes, BATCH_HEADER_BYTES) + (this.isExact ? 0 : SEEK_BYTES));
  }

  private readAtMost(bytesToRead: number): boolean {
    const available = this.segment.readableBytes - this.position;
    if (available <= 0) return this.readNextSegment();
    return this.readChunk(Math.min(bytesToRead, available, LARGEST_READ));
  }

  private readChunk(length: number): boolean {
    this.releaseHeld();
    this.heldBuffer = this.log.context.readBuffers.take(length);
    this.buffer = this.heldBuffer.memory.subarray(0, length);
    try {
      this.segment.file.open(false).read(this.position, this.buffer, this);
    } catch (error) {
      return this.handleError(error);
    }
    return false;
  }

  private releaseHeld(): void {
    this.heldBuffer?.release();
    this.heldBuffer = null;
  }

  /**
   * Continues with the next segment, because the current one contains no batch at or above the
   * start offset.
   */
  private readNextSegment(): boolean {
    const { log, read } = this;
    const index = log.segmentList.indexOf(this.segment);
    const tailStart = log.tail.startOffset;
    const next = index < 0 ? undefined : log.segmentList[index + 1];
    if (next === undefined || (tailStart >= 0 && tailStart <= next.baseOffset)) {
      if (tailStart >= 0) readTail(log, read);
      return true;
    }
    if (next.baseOffset >= read.maxOffset) return true;
    this.segment = next;
    this.position = 0;
    this.isExact = true;
    return this.readAtMost(Math.max(read.maxBytes, BATCH_HEADER_BYTES));
  }

  private handleError(error: unknown): boolean {
    if (!(error instanceof DiskError)) throw error;
    if (!this.segment.isRemoved) this.log.fail(error, false);
    this.read.clear();
    this.read.error = ErrorCode.KAFKA_STORAGE_ERROR;
    return true;
  }

  onDiskRead(error: DiskError | null, bytesRead: number): void {
    const { log, read } = this;
    if (log.failure !== null) {
      read.error = ErrorCode.KAFKA_STORAGE_ERROR;
      read.onLogRead(read);
      return;
    }
    if (log.truncations !== this.truncations || this.segment.isRemoved) {
      // The data may have been truncated or overwritten, so restart the read from the log's current
      // state.
      this.releaseHeld();
      if (readLog(log, read)) read.onLogRead(read);
      return;
    }
    if (error !== null) {
      this.handleError(error);
      read.onLogRead(read);
      return;
    }
    if (!this.takeBatches(Math.min(bytesRead, this.segment.readableBytes - this.position))) return;
    this.releaseHeld();
    read.onLogRead(read);
  }

  /**
   * Takes the batches from the buffer, or reads further if there are none. Returns whether the read
   * is complete.
   */
  private takeBatches(length: number): boolean {
    const { log, read, buffer } = this;
    const verify = log.context.config.verifyReads;
    let at = 0;
    let from = -1;
    while (at < length) {
      const flaw = batchFlaw(buffer, at, length);
      if (flaw === "incomplete") {
        if (from >= 0) break;
        return this.readWholeBatch(at, length);
      }
      if (flaw !== null && from < 0 && !this.isExact && this.position > 0) return this.readFromSegmentStart();
      if (flaw !== null) return this.reportDamage(from, at, `a batch header has an invalid ${flaw}`);
      const size = batchBytes(buffer, at);
      const last = lastOffset(buffer, at);
      if (last >= read.startOffset) {
        if (last >= read.maxOffset) break;
        const taken = from < 0 ? 0 : at - from;
        if (taken + size > read.maxBytes && (from >= 0 || !read.minOneBatch)) break;
        if (verify && crc(buffer, at) !== computeCrc(log.context.ports.digest, buffer, at)) {
          return this.reportDamage(from, at, "a batch does not match its CRC");
        }
        if (from < 0) from = at;
        read.nextOffset = last + 1;
      }
      at += size;
    }
    if (from < 0) {
      if (at < length) return true;
      this.position += at;
      this.isExact = true;
      return this.readAtMost(Math.max(read.maxBytes, SEEK_BYTES));
    }
    this.returnBatches(from, at);
    return true;
  }

  /**
   * Reads the segment from its start. Called if there is no batch at the indexed position, which
   * means that the index may be damaged.
   */
  private readFromSegmentStart(): boolean {
    this.position = 0;
    this.isExact = true;
    return this.readAtMost(LARGEST_READ);
  }

  /**
   * Reads again from the start of the first batch, because the buffer contains only part of that
   * batch. Returns true if the read is complete without it.
   */
  private readWholeBatch(at: number, length: number): boolean {
    const { read, buffer } = this;
    if (this.position + length >= this.segment.readableBytes && this.position + at + 12 > this.segment.readableBytes) {
      return this.reportDamage(-1, at, "a segment ends in the middle of a batch");
    }
    let bytesToRead = Math.max(read.maxBytes, SEEK_BYTES);
    if (length - at >= 12) {
      const size = 12 + readInt32(buffer, at + 8);
      if (this.position + at + size > this.segment.readableBytes) {
        return this.reportDamage(-1, at, "a segment ends in the middle of a batch");
      }
      // If the header was read, its offsets show whether the read needs this batch at all.
      if (length - at >= 27 && lastOffset(buffer, at) >= read.startOffset) {
        if (size > read.maxBytes && !read.minOneBatch) return true;
        if (baseOffset(buffer, at) >= read.maxOffset) return true;
      }
      bytesToRead = Math.max(bytesToRead, size);
    }
    this.position += at;
    this.isExact = true;
    // A single batch may exceed the usual limit of a read.
    if (bytesToRead > LARGEST_READ)
      return this.readChunk(Math.min(bytesToRead, this.segment.readableBytes - this.position));
    return this.readAtMost(bytesToRead);
  }

  private returnBatches(from: number, to: number): void {
    const { log, read, segment } = this;
    read.chunks.push(this.buffer.subarray(from, to));
    if (this.heldBuffer !== null) read.borrow(this.heldBuffer);
    this.heldBuffer = null;
    read.bytes = to - from;
    read.segmentBaseOffset = segment.baseOffset;
    read.position = this.position + from;
    log.readHintOffset = read.nextOffset;
    log.readHintSegment = segment;
    log.readHintPosition = this.position + to;
  }

  /** Marks the log as damaged, and returns the valid batches before the damage. */
  private reportDamage(from: number, at: number, detail: string): boolean {
    const { log, read } = this;
    const offset = from >= 0 ? read.nextOffset : Math.max(read.startOffset, this.segment.baseOffset);
    if (from >= 0) this.returnBatches(from, at);
    else read.error = ErrorCode.CORRUPT_MESSAGE;
    log.readHintOffset = -1;
    log.readHintSegment = null;
    log.markDamaged({
      offset,
      reason: "bad bytes",
      expectedEnd: log.flushedOffset,
      detail: `${detail}, in ${this.segment.path} at ${this.position + at}`,
    });
    return true;
  }
}

const NOTHING = new Uint8Array(0);
