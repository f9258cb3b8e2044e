import { BATCH_HEADER_BYTES, batchBytes, batchFlaw } from "../protocol/records/batch.ts";
import type { LogContext } from "./log-context.ts";
import type { Segment } from "./segment.ts";

const SCAN_BYTES = 1048576;

/**
 * Reads the batches of a segment file from a given position, synchronously and in large pieces. Use
 * this class only for startup, recovery and truncation. After `next()` returns true, `bytes`
 * contains the whole batch at `at`.
 */
export class SegmentScan {
  /**
   * Buffer that holds the current batch. It is shared, so the next call to `next()` overwrites it.
   */
  bytes: Uint8Array;
  at = 0;
  /** Position of the batch in the file, and the position after it. */
  position: number;
  nextPosition: number;
  /** Reason why there is no valid batch at the current position; null at the end of the file. */
  flaw: string | null = null;
  private readonly context: LogContext;
  private readonly segment: Segment;
  private readonly limit: number;
  private bufferPosition: number;
  private bufferLength = 0;

  /** Starts a scan at `position`. `limit` is the end of the valid part of the file. */
  constructor(context: LogContext, segment: Segment, position: number, limit: number) {
    this.context = context;
    this.segment = segment;
    this.limit = limit;
    this.position = position;
    this.nextPosition = position;
    this.bytes = context.scanBuffer;
    this.bufferPosition = position;
  }

  /**
   * Moves to the next batch. Returns false at the end of the file, or if there is no valid batch
   * (see `flaw`).
   */
  next(): boolean {
    const position = this.nextPosition;
    if (position >= this.limit) return false;
    if (!this.has(position, BATCH_HEADER_BYTES)) this.fill(position, SCAN_BYTES);
    let at = position - this.bufferPosition;
    let flaw = batchFlaw(this.bytes, at, this.bufferLength);
    if (flaw === "incomplete" && this.bufferLength - at >= BATCH_HEADER_BYTES) {
      const neededBytes = batchBytes(this.bytes, at);
      if (position + neededBytes <= this.limit) {
        this.fill(position, Math.max(neededBytes, SCAN_BYTES));
        at = position - this.bufferPosition;
        flaw = batchFlaw(this.bytes, at, this.bufferLength);
      }
    }
    if (flaw !== null) {
      this.flaw = flaw === "incomplete" ? "a batch is incomplete" : `a batch header has an invalid ${flaw}`;
      return false;
    }
    this.at = at;
    this.position = position;
    this.nextPosition = position + batchBytes(this.bytes, at);
    return true;
  }

  private has(position: number, count: number): boolean {
    return position >= this.bufferPosition && position + count <= this.bufferPosition + this.bufferLength;
  }

  private fill(position: number, count: number): void {
    const neededBytes = Math.min(count, this.limit - position);
    if (this.context.scanBuffer.length < neededBytes) {
      this.context.scanBuffer = new Uint8Array(Math.max(neededBytes, Math.min(SCAN_BYTES, this.limit)));
    }
    this.bytes = this.context.scanBuffer;
    this.bufferPosition = position;
    this.bufferLength = this.segment.file.open(false).readSync(this.bytes, 0, neededBytes, position);
  }
}
