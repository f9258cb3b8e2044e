import { computeCrc, crc } from "../../protocol/records/batch.ts";
import { BatchPlacement } from "../batch-placement.ts";
import type { Log } from "../log.ts";
import { SegmentScan } from "../log-scan.ts";
import type { Segment } from "../segment.ts";

// What a start does with the records above a log's recovery point. The functions yield every few milliseconds, and
// throw DiskError.

const STEP_BYTES = 2097152;

/**
 * Reads the batches of the offsets `[from, to)`. Returns the index of the first segment that lacks
 * any of them and has no known hole; the number of segments if there is none.
 */
export function* firstIncomplete(log: Log, from: number, to: number): Generator<void, number> {
  const segments = log.segments.all;
  for (let index = log.segments.indexFor(from); from < to && index < segments.length; index++) {
    const segment = segments[index];
    if (segment.baseOffset >= to || (log.holes.of(segment)?.holes.length ?? 0) > 0) continue;
    const isComplete = yield* hasBatches(log, segment, from, Math.min(to, segments[index + 1]?.baseOffset ?? to));
    segment.closeFile();
    if (!isComplete) return index;
  }
  return segments.length;
}

function* hasBatches(log: Log, segment: Segment, from: number, to: number): Generator<void, boolean> {
  const position = Math.max(0, segment.offsetIndex.positionFor(from - 1));
  const placement = new BatchPlacement(log, segment, position === 0 ? segment.baseOffset : -1);
  for (let start = position; ;) {
    // Others may use the scan's buffer between two steps.
    const scan = new SegmentScan(log.context, segment, start, segment.writtenBytes);
    while (scan.nextPosition < start + STEP_BYTES) {
      if (!scan.next()) return scan.flaw === null && placement.nextOffset >= 0 && !placement.isIncomplete(to);
      const { bytes, at } = scan;
      if (crc(bytes, at) !== computeCrc(log.context.ports.digest, bytes, at)) return false;
      if (placement.check(bytes, at, scan.position, Number.MAX_SAFE_INTEGER) !== null) return false;
      if (placement.nextOffset >= to) return true;
    }
    start = scan.nextPosition;
    yield;
  }
}

/**
 * Writes the batches from `offset` on again. After a failed sync, another sync would cover only
 * the data written since the failure.
 */
export function* rewriteFrom(log: Log, offset: number): Generator<void> {
  for (const segment of log.segments.all.slice(log.segments.indexFor(offset))) {
    const end = Math.min(segment.size, segment.writtenBytes);
    const start = Math.min(end, Math.max(0, segment.offsetIndex.positionFor(offset - 1)));
    const piece = new Uint8Array(Math.min(STEP_BYTES, end - start));
    for (let at = start; at < end; at += piece.length) {
      const file = segment.file.open(true);
      file.writeSync(piece.subarray(0, file.readSync(piece, 0, Math.min(piece.length, end - at), at)), at);
      yield;
    }
  }
}
