import { baseOffset, computeCrc, crc } from "../../protocol/records/batch.ts";
import { BatchPlacement } from "../batch-placement.ts";
import { BAD_CRC, type Flaw, wrongOffset } from "../flaw.ts";
import type { LogHole } from "../holes.ts";
import type { Log } from "../log.ts";
import { SegmentScan } from "../log-scan.ts";
import type { Segment } from "../segment.ts";
import { findNextBatch } from "./next-batch.ts";

/** Number of bytes to check in one step. This amount takes a few milliseconds. */
const STEP_BYTES = 2097152;

/** Intact batches at `[position, end)` of a segment's file. */
export interface IntactRun {
  readonly position: number;
  end: number;
}

/**
 * Divides a closed segment into runs of intact batches and holes. Call `step()` until it returns
 * true. Throws DiskError.
 */
export class SegmentSurvey {
  /** The runs and holes, in the order of their offsets. */
  readonly parts: (IntactRun | LogHole)[] = [];
  /** Whether the file has another size than the one that this broker wrote. */
  readonly hasOtherSize: boolean;
  private readonly log: Log;
  private readonly segment: Segment;
  private readonly endOffset: number;
  private readonly limit: number;
  private readonly isCut: boolean;
  private readonly moved: readonly number[];
  private placement: BatchPlacement;
  private position = 0;
  /** Offset after the last intact batch. */
  private intactEnd: number;
  /** Why the bytes after the last intact batch are not usable; null if there are none. */
  private flaw: string | null = null;

  /** `moved` has the positions of batches that are known to have wrong offsets. */
  constructor(log: Log, segment: Segment, isCut: boolean, moved: readonly number[] = []) {
    this.moved = moved;
    this.log = log;
    this.segment = segment;
    this.endOffset = log.segments.endOffsetOf(segment);
    const exists = segment.file.file !== null || log.context.ports.disk.exists(segment.path);
    const fileBytes = exists ? segment.file.open(false).size() : 0;
    this.limit = Math.min(fileBytes, segment.size);
    this.isCut = isCut || fileBytes < segment.size;
    this.hasOtherSize = isCut || fileBytes !== segment.size;
    this.placement = new BatchPlacement(log, segment, segment.baseOffset);
    this.intactEnd = segment.baseOffset;
  }

  get holes(): LogHole[] {
    return this.parts.filter((part) => "from" in part);
  }

  get runs(): IntactRun[] {
    return this.parts.filter((part) => "end" in part);
  }

  step(): boolean {
    const { log, segment, endOffset } = this;
    const scan = new SegmentScan(log.context, segment, this.position, this.limit);
    const until = this.position + STEP_BYTES;
    while (this.position < until) {
      if (!scan.next())
        return scan.flaw === null ? this.finish() : this.skipDamage({ kind: "unreadable", text: scan.flaw });
      const { bytes, at } = scan;
      if (crc(bytes, at) !== computeCrc(log.context.ports.digest, bytes, at)) {
        return this.skipDamage(BAD_CRC);
      }
      if (this.moved.includes(this.position)) return this.skipDamage(wrongOffset(baseOffset(bytes, at)));
      const flaw = this.placement.check(bytes, at, this.position, endOffset);
      if (flaw !== null) return this.skipDamage(flaw);
      this.addHole(baseOffset(bytes, at), this.position);
      const run = this.parts.at(-1);
      if (run !== undefined && "end" in run && run.end === this.position) run.end = scan.nextPosition;
      else this.parts.push({ position: this.position, end: scan.nextPosition });
      this.position = scan.nextPosition;
      this.intactEnd = this.placement.nextOffset;
    }
    return false;
  }

  private skipDamage(flaw: Flaw): boolean {
    const { log, segment, position, limit, intactEnd } = this;
    this.flaw ??= `${flaw.text}, in ${segment.path} at ${position}`;
    if (flaw.kind === "foreign-file") return this.finish();
    const search = { position, limit, minOffset: intactEnd, maxOffset: this.endOffset - 1 };
    const next =
      (this.moved.includes(position) ? null : this.followsGap()) ?? findNextBatch(log.context, segment, search);
    if (next === null) return this.finish();
    this.position = next.position;
    this.placement = new BatchPlacement(log, segment, next.baseOffset);
    return false;
  }

  /**
   * Returns the current batch if it is intact and the batches before it are missing. A wrong offset
   * looks the same, but then the next batch does not continue it.
   */
  private followsGap(): { position: number; baseOffset: number } | null {
    const { log, segment, position, endOffset } = this;
    const scan = new SegmentScan(log.context, segment, position, this.limit);
    if (!scan.next()) return null;
    const first = baseOffset(scan.bytes, scan.at);
    if (first <= this.placement.nextOffset || log.offsets.gaps.isCompactedAt(first)) return null;
    if (crc(scan.bytes, scan.at) !== computeCrc(log.context.ports.digest, scan.bytes, scan.at)) return null;
    const placement = new BatchPlacement(log, segment, first);
    if (placement.check(scan.bytes, scan.at, position, endOffset) !== null) return null;
    const next = scan.next() ? baseOffset(scan.bytes, scan.at) : endOffset;
    return next === placement.nextOffset ? { position, baseOffset: first } : null;
  }

  private finish(): true {
    if (this.isCut || this.placement.isIncomplete(this.endOffset)) this.flaw ??= `${this.segment.path} is incomplete`;
    this.addHole(this.endOffset, this.limit);
    return true;
  }

  /** Ends the damaged part, if there is one, at offset `to` and position `end`. */
  private addHole(to: number, end: number): void {
    const { flaw, intactEnd } = this;
    if (flaw !== null && to > intactEnd) {
      const position = this.parts.findLast((part) => "end" in part)?.end ?? 0;
      this.parts.push({ from: intactEnd, to, detail: flaw, place: { position, size: end - position } });
    }
    this.flaw = null;
  }
}
