import { contain, workOn } from "../base/containment.ts";
import type { DiskReadCompletion } from "../ports/index.ts";
import { DiskError } from "../ports/index.ts";
import { ErrorCode } from "../protocol/errors.ts";
import {
  BATCH_HEADER_BYTES,
  baseOffset,
  batchBytes,
  batchFlaw,
  computeCrc,
  crc,
  lastOffset,
} from "../protocol/records/batch.ts";
import { BatchPlacement, type PlacementOwner } from "./batch-placement.ts";
import type { ReadBuffer } from "./files/read-buffers.ts";
import type { Holes } from "./holes.ts";
import type { LocalLog } from "./local-log.ts";
import type { LogRead } from "./log-read.ts";
import type { LogTail, TailEntry } from "./memory-tail.ts";
import type { RemoteLog } from "./remote-log.ts";
import type { Segment } from "./segment.ts";

/**
 * Number of extra bytes to read if the exact start position is unknown, because an index entry may
 * point up to this far before it.
 */
const SEEK_BYTES = 16384;
const LARGEST_READ = 16777216;

/** The part of `Log` that reads use. */
export interface ReaderOwner extends LocalLog, PlacementOwner {
  readonly tail: LogTail;
  readonly holes: Holes;
  readonly truncations: number;
  readonly remote: RemoteLog | null;
}

/** Reads the records that a log has in memory or on this disk. */
export class LogReader {
  /**
   * Offset, position and segment at which the last disk read ended. A read that continues there
   * needs no index lookup.
   */
  hintOffset = -1;
  hintPosition = 0;
  hintSegment: Segment | null = null;
  private readonly log: ReaderOwner;

  constructor(log: ReaderOwner) {
    this.log = log;
  }

  /** Implements `Log.read`. `prefetched` is the segment whose index the read has already waited for. */
  read(read: LogRead, prefetched: Segment | null = null): boolean {
    try {
      return this.begin(read, prefetched);
    } catch (error) {
      return this.failRead(read, error);
    }
  }

  /** Completes a read after an unexpected error. */
  failRead(read: LogRead, error: unknown): true {
    contain(this.log.context.ports, error, workOn(this.log, "read", read.startOffset));
    this.forgetHint();
    for (const loan of read.loans) loan.release();
    read.clear();
    read.error = ErrorCode.KAFKA_STORAGE_ERROR;
    return true;
  }

  private begin(read: LogRead, prefetched: Segment | null): boolean {
    const { log } = this;
    read.clear();
    if (log.failure !== null) {
      read.error = ErrorCode.KAFKA_STORAGE_ERROR;
      return true;
    }
    const start = read.startOffset;
    if (start < log.offsets.localLogStartOffset || start > log.offsets.appendEndOffset) {
      const isRemote = start >= log.offsets.logStartOffset && start <= log.offsets.appendEndOffset;
      if (isRemote && log.remote !== null && !read.isBackground) log.remote.read(read);
      else read.error = ErrorCode.OFFSET_OUT_OF_RANGE;
      return true;
    }
    if (start >= read.maxOffset || start === log.offsets.appendEndOffset || (read.maxBytes <= 0 && !read.minOneBatch))
      return true;
    if (!read.isBackground) log.tail.readAge = log.context.tail.age;
    const tailStart = tailStartFor(log, read);
    if (tailStart >= 0 && start >= tailStart) {
      readTail(log, read);
      return true;
    }
    return new DiskReader(log, read, this).begin(prefetched);
  }

  forgetHint(): void {
    this.hintOffset = -1;
    this.hintSegment = null;
  }

  onSegmentsRemoved(removed: readonly Segment[]): void {
    // A reader at the end of a removed segment must look for the next segment.
    if (this.hintSegment !== null && removed.includes(this.hintSegment)) this.forgetHint();
  }
}

/** Returns the first offset that `read` takes from memory; −1 if there is none. */
function tailStartFor(log: ReaderOwner, read: LogRead): number {
  return read.isBackground ? -1 : log.tail.startOffset;
}

function readTail(log: ReaderOwner, read: LogRead): void {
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
  private readonly log: ReaderOwner;
  private readonly read: LogRead;
  private readonly reader: LogReader;
  private segment: Segment;
  private position = 0;
  /** Buffer of the last read; null once it has been passed to the caller. */
  private heldBuffer: ReadBuffer | null = null;
  private buffer: Uint8Array = NOTHING;
  private truncations: number;
  private isExact = false;
  private placement: BatchPlacement;
  /** Whether the last read ended early, because the file is shorter than the segment. */
  private isFileCut = false;

  constructor(log: ReaderOwner, read: LogRead, reader: LogReader) {
    this.reader = reader;
    this.log = log;
    this.read = read;
    this.segment = log.segments.active;
    this.truncations = log.truncations;
    this.placement = new BatchPlacement(log, this.segment, -1);
  }

  /** Starts the read. Returns true if it is already complete. */
  begin(prefetched: Segment | null): boolean {
    const { log, read, reader } = this;
    this.truncations = log.truncations;
    const start = read.startOffset;
    if (start === reader.hintOffset && reader.hintSegment !== null) {
      this.segment = reader.hintSegment;
      this.position = reader.hintPosition;
      this.isExact = true;
      this.placement = new BatchPlacement(log, this.segment, start);
    } else {
      this.segment = log.segments.segmentFor(start);
      // The log may change meanwhile, so the read then starts again.
      const restart = (): void => {
        if (reader.read(read, this.segment)) read.onLogRead(read);
      };
      if (this.segment !== prefetched && !this.segment.offsetIndex.prefetchOffset(start, restart)) return false;
      try {
        this.seek(start);
      } catch (error) {
        return this.handleError(error);
      }
      this.isExact = false;
    }
    return this.readAtMost(Math.max(read.maxBytes, BATCH_HEADER_BYTES) + (this.isExact ? 0 : SEEK_BYTES));
  }

  /** Moves to the last indexed batch at or before `offset`. Throws DiskError. */
  private seek(offset: number): void {
    const { log, segment } = this;
    const { offsetIndex } = segment;
    const entry = offsetIndex.floor(offset);
    this.position = entry < 0 ? 0 : Math.max(0, offsetIndex.positionAt(entry));
    this.placement =
      this.position === 0
        ? new BatchPlacement(log, segment, segment.baseOffset)
        : new BatchPlacement(log, segment, -1, offsetIndex.offsetAt(entry));
  }

  private readAtMost(bytesToRead: number): boolean {
    const available = this.segment.readableBytes - this.position;
    if (available <= 0) return this.readNextSegment();
    if (this.isFileCut) return this.reportHole(-1, 0, "the file is shorter than the segment");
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
    const index = log.segments.all.indexOf(this.segment);
    const tailStart = tailStartFor(log, read);
    const next = index < 0 ? undefined : log.segments.all[index + 1];
    const endOffset = Math.min(
      next?.baseOffset ?? log.offsets.appendEndOffset,
      tailStart < 0 ? Number.POSITIVE_INFINITY : tailStart,
    );
    const missing = Math.max(read.startOffset, this.placement.nextOffset);
    if (
      index >= 0 &&
      missing < endOffset &&
      (!log.mayHaveGapAt(missing) || log.holes.stateOf(this.segment) === "cut")
    ) {
      return this.reportHole(-1, 0, "the segment ends too early");
    }
    if (next === undefined || (tailStart >= 0 && tailStart <= next.baseOffset)) {
      if (tailStart >= 0) readTail(log, read);
      return true;
    }
    if (next.baseOffset >= read.maxOffset) return true;
    this.segment = next;
    this.placement = new BatchPlacement(log, next, next.baseOffset);
    this.position = 0;
    this.isExact = true;
    return this.readAtMost(Math.max(read.maxBytes, BATCH_HEADER_BYTES));
  }

  private handleError(error: unknown): boolean {
    if (!(error instanceof DiskError)) return this.reader.failRead(this.read, error);
    if (error.code === "ENOENT" && !this.segment.isRemoved) {
      this.isFileCut = true;
      return this.reportHole(-1, 0, "the file is missing");
    }
    if (this.read.isBackground) {
      this.log.context.ports.logger.error("A segment cannot be read.", {
        path: this.segment.path,
        error: error.message,
      });
    } else if (!this.segment.isRemoved) {
      this.log.fail(error, false);
    }
    this.read.clear();
    this.read.error = ErrorCode.KAFKA_STORAGE_ERROR;
    return true;
  }

  onDiskRead(error: DiskError | null, bytesRead: number): void {
    this.placement.prepare(this.position, bytesRead, () => this.onRead(error, bytesRead));
  }

  private onRead(error: DiskError | null, bytesRead: number): void {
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
      if (this.reader.read(read)) read.onLogRead(read);
      return;
    }
    if (error !== null) {
      this.handleError(error);
      read.onLogRead(read);
      return;
    }
    const readable = this.segment.readableBytes - this.position;
    this.isFileCut = bytesRead < Math.min(this.buffer.length, readable);
    try {
      if (!this.takeBatches(Math.min(bytesRead, readable))) return;
    } catch (failure) {
      this.handleError(failure);
    }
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
    const endOffset = log.segments.endOffsetOf(this.segment);
    let at = 0;
    let from = -1;
    while (at < length) {
      const flaw = batchFlaw(buffer, at, length);
      if (flaw === "incomplete") {
        if (from >= 0) break;
        return this.readWholeBatch(at, length);
      }
      const { nextOffset } = this.placement;
      const problem =
        flaw === null
          ? (this.placement.check(buffer, at, this.position + at, endOffset)?.text ?? null)
          : `a batch header has an invalid ${flaw}`;
      if (log.holes.isUnconfirmed(this.segment)) {
        read.clear();
        read.error = ErrorCode.CORRUPT_MESSAGE;
        return true;
      }
      if (problem !== null) {
        // The index of an earlier release has no checksum, so it may be what is wrong.
        const mayBeIndex = nextOffset < 0 && log.offsets.gaps.isInheritedAt(read.startOffset);
        return mayBeIndex ? this.readFromSegmentStart() : this.reportHole(from, at, problem);
      }
      const size = batchBytes(buffer, at);
      const last = lastOffset(buffer, at);
      const isWanted = last >= read.startOffset;
      const taken = from < 0 ? 0 : at - from;
      if (isWanted && taken + size > read.maxBytes && (from >= 0 || !read.minOneBatch)) break;
      if (isWanted && last >= read.maxOffset && from >= 0) break;
      // Between gaps, nothing else shows that a batch was skipped because of a wrong last offset.
      if (
        verify &&
        (isWanted || log.mayHaveGapAt(last + 1)) &&
        crc(buffer, at) !== computeCrc(log.context.ports.digest, buffer, at)
      ) {
        this.placement.nextOffset = baseOffset(buffer, at);
        return this.reportHole(from, at, "a batch does not match its CRC");
      }
      if (isWanted) {
        if (last >= read.maxOffset) break;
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
    this.placement = new BatchPlacement(this.log, this.segment, this.segment.baseOffset);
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
    if (this.isFileCut) return this.reportHole(-1, at, "the file is shorter than the segment");
    if (this.position + length >= this.segment.readableBytes && this.position + at + 12 > this.segment.readableBytes) {
      return this.reportHole(-1, at, "a segment ends in the middle of a batch");
    }
    let bytesToRead = Math.max(read.maxBytes, SEEK_BYTES);
    if (length - at >= 12) {
      const size = batchBytes(buffer, at);
      if (this.position + at + size > this.segment.readableBytes) {
        return this.reportHole(-1, at, "a segment ends in the middle of a batch");
      }
      // If the header was read, its offsets show whether the read needs this batch at all.
      if (length - at >= 27 && lastOffset(buffer, at) >= read.startOffset) {
        if (size > read.maxBytes && !read.minOneBatch) return true;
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
    const { reader, read, segment } = this;
    read.chunks.push(this.buffer.subarray(from, to));
    if (this.heldBuffer !== null) read.borrow(this.heldBuffer);
    this.heldBuffer = null;
    read.bytes = to - from;
    read.segmentBaseOffset = segment.baseOffset;
    read.position = this.position + from;
    if (read.isBackground) return;
    reader.hintOffset = read.nextOffset;
    reader.hintSegment = segment;
    reader.hintPosition = this.position + to;
  }

  /** Records a hole, and returns the valid batches before it. */
  private reportHole(from: number, at: number, problem: string): boolean {
    const { log, read, segment } = this;
    const { nextOffset } = this.placement;
    const detail = `${problem}, in ${segment.path} at ${this.position + at}`;
    if (from >= 0) this.returnBatches(from, at);
    else read.error = ErrorCode.CORRUPT_MESSAGE;
    this.reader.forgetHint();
    const hole = {
      from: nextOffset < 0 ? read.startOffset : nextOffset,
      to: log.segments.endOffsetOf(segment),
      detail,
    };
    log.holes.add(segment, hole, this.isFileCut);
    return true;
  }
}

const NOTHING = new Uint8Array(0);
