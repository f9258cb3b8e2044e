import { DiskError, type DiskReadCompletion, type TimerTask } from "../../ports/index.ts";
import { ATTRIBUTES_AT, batchBytes, batchFlaw, crc } from "../../protocol/records/batch.ts";
import { BatchPlacement } from "../batch-placement.ts";
import type { Log } from "../log.ts";
import type { LogContext } from "../log-context.ts";
import type { Segment } from "../segment.ts";

/**
 * A visitor for the batches of a segment, which is read in pieces. Each piece arrives in its own
 * turn of the event loop.
 */
export interface WalkVisitor {
  /** Runs a step of the walk that begins a turn, and handles its unexpected errors. */
  run(step: () => void): void;
  /**
   * Called for each valid batch. If this method returns false, the walk ends without further calls.
   */
  onBatch(bytes: Uint8Array, at: number): boolean;
  /**
   * Called after the batches of a piece, which are in `bytes[0, length)`. The next piece is read
   * after `walk.resume()`.
   */
  onPiece(bytes: Uint8Array, length: number): void;
  onSegmentEnd(): void;
  /** Called if the segment was removed from its log during the walk. */
  onSegmentRemoved(): void;
  onBadBytes(segment: Segment, detail: string): void;
  onReadFailed(error: DiskError): void;
}

/** Maximum number of bytes to checksum in one turn. This amount takes a few milliseconds. */
const CHECKED_BYTES = 4194304;

/**
 * Reads the batches of a complete segment and checks their CRCs. Each turn handles one piece, and a
 * very large batch takes several turns.
 *
 * Compaction needs that check, because a new CRC over corrupt bytes would make them look valid.
 */
export class SegmentWalk implements DiskReadCompletion, TimerTask {
  private readonly log: Log;
  private readonly context: LogContext;
  private readonly visitor: WalkVisitor;
  private readonly pieceBytes: number;
  private segment: Segment;
  private placement: BatchPlacement;
  private position = 0;
  private memory: Uint8Array = new Uint8Array(0);
  /** The part of `memory` that the current read fills. */
  private buffer: Uint8Array;
  private bytesRead = 0;
  /** Position in the buffer of the batch that is being checked. */
  private batchAt = 0;
  /** The CRC of the batch up to `checkedTo`. */
  private partialCrc = 0;
  private checkedTo = 0;

  constructor(log: Log, visitor: WalkVisitor, segment: Segment, pieceBytes: number) {
    this.log = log;
    this.context = log.context;
    this.placement = new BatchPlacement(log, segment, segment.baseOffset);
    this.visitor = visitor;
    this.pieceBytes = Math.max(1024, pieceBytes);
    this.segment = segment;
    this.buffer = this.memory;
  }

  begin(segment: Segment): void {
    this.segment = segment;
    this.placement = new BatchPlacement(this.log, segment, segment.baseOffset);
    this.position = 0;
    this.resume();
  }

  resume(): void {
    this.read(this.pieceBytes);
  }

  private read(bytesToRead: number): void {
    if (this.segment.isRemoved) {
      this.visitor.onSegmentRemoved();
      return;
    }
    const remaining = this.segment.writtenBytes - this.position;
    if (remaining <= 0) {
      const { log, segment } = this;
      if (this.placement.isIncomplete(log.segments.endOffsetOf(segment)) || log.holes.stateOf(segment) === "cut") {
        this.visitor.onBadBytes(segment, `${segment.path} is incomplete`);
      } else {
        this.visitor.onSegmentEnd();
      }
      return;
    }
    const length = Math.min(bytesToRead, remaining);
    if (this.memory.length < length) this.memory = new Uint8Array(length);
    this.buffer = this.memory.subarray(0, length);
    try {
      this.segment.file.open(false).read(this.position, this.buffer, this);
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      if (error.code === "ENOENT") this.visitor.onBadBytes(this.segment, `${this.segment.path} is missing`);
      else this.visitor.onReadFailed(error);
    }
  }

  onDiskRead(error: DiskError | null, bytesRead: number): void {
    this.placement.prepare(this.position, bytesRead, () => {
      this.context.ports.loop.beginWork("compaction", this.segment.path, null);
      this.visitor.run(() => this.onRead(error, bytesRead));
    });
  }

  private onRead(error: DiskError | null, bytesRead: number): void {
    if (this.segment.isRemoved) {
      this.visitor.onSegmentRemoved();
      return;
    }
    if (error !== null) {
      this.visitor.onReadFailed(error);
      return;
    }
    this.bytesRead = bytesRead;
    this.batchAt = 0;
    this.checkedTo = 0;
    this.check();
  }

  /** Continues computing the CRC of a large batch. */
  onTimer(): void {
    if (this.segment.isRemoved) this.visitor.onSegmentRemoved();
    else this.visitor.run(() => this.check());
  }

  private check(): void {
    const { buffer, bytesRead } = this;
    const { digest, timers } = this.context.ports;
    let remaining = CHECKED_BYTES;
    let flaw: string | null = null;
    while (this.batchAt < bytesRead) {
      const at = this.batchAt;
      flaw = batchFlaw(buffer, at, bytesRead);
      if (flaw !== null) break;
      const end = at + batchBytes(buffer, at);
      if (this.checkedTo <= at) {
        this.checkedTo = at + ATTRIBUTES_AT;
        this.partialCrc = 0;
      }
      const to = Math.min(end, this.checkedTo + remaining);
      this.partialCrc = digest.crc32cUpdate(this.partialCrc, buffer, this.checkedTo, to);
      remaining -= to - this.checkedTo;
      this.checkedTo = to;
      if (to < end) {
        timers.schedule(0, this);
        return;
      }
      if (crc(buffer, at) !== this.partialCrc) {
        flaw = "CRC";
        break;
      }
      if (!this.isInPlace(at)) {
        flaw = "offset or leader epoch";
        break;
      }
      if (!this.visitor.onBatch(buffer, at)) return;
      this.batchAt = end;
    }
    this.finishPiece(flaw);
  }

  /** A rewrite would make a wrong offset permanent, because the new index would confirm it. */
  private isInPlace(at: number): boolean {
    const { log, segment, buffer, position } = this;
    let flaw: string | null = null;
    log.guard(() => {
      flaw = this.placement.check(buffer, at, position + at, log.segments.endOffsetOf(segment))?.text ?? null;
    });
    return flaw === null && !log.holes.isUnconfirmed(segment);
  }

  private finishPiece(flaw: string | null): void {
    const { buffer, segment, bytesRead, batchAt: at } = this;
    const isEnd = this.position + bytesRead >= segment.writtenBytes;
    if (bytesRead < buffer.length || (flaw !== null && (flaw !== "incomplete" || isEnd))) {
      const detail = flaw === "incomplete" || flaw === null ? "a batch is incomplete" : `a batch has a bad ${flaw}`;
      this.visitor.onBadBytes(segment, `${detail}, in ${segment.path} at ${this.position + at}`);
      return;
    }
    this.position += at;
    if (at > 0) {
      this.visitor.onPiece(buffer, at);
      return;
    }
    // The batch is larger than a piece. If its header was read, the header gives the size.
    this.read(bytesRead >= 12 ? Math.max(batchBytes(buffer, 0), this.pieceBytes * 2) : this.pieceBytes * 2);
  }
}
