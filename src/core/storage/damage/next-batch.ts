import {
  BATCH_HEADER_BYTES,
  baseOffset,
  batchBytes,
  computeCrc,
  crc,
  lastOffset,
  lastOffsetDelta,
  MAGIC_AT,
  recordCount,
} from "../../protocol/records/batch.ts";
import type { LogContext } from "../log-context.ts";
import { SegmentScan } from "../log-scan.ts";
import type { Segment } from "../segment.ts";

const WINDOW_BYTES = 1048576;

export interface FoundBatch {
  readonly position: number;
  readonly baseOffset: number;
}

/** The part of a segment file in which to search, and the base offsets to accept. */
export interface BatchSearch {
  /** Position of the damaged batch. */
  readonly position: number;
  readonly limit: number;
  readonly minOffset: number;
  readonly maxOffset: number;
}

/**
 * Finds the first intact batch after a damaged one, or returns null. If the damaged batch's length
 * leads to one, its content is not searched, because a record's value may look like a batch. Throws
 * DiskError.
 */
export function findNextBatch(context: LogContext, segment: Segment, search: BatchSearch): FoundBatch | null {
  const { position, limit } = search;
  const window = new Uint8Array(Math.min(WINDOW_BYTES, Math.max(0, limit - position)));
  const read = (from: number): number =>
    segment.file.open(false).readSync(window, 0, Math.min(window.length, limit - from), from);
  if (window.length < BATCH_HEADER_BYTES || read(position) < BATCH_HEADER_BYTES) return null;
  if (position === 0 && beginsBelowItsName(context, segment, limit)) return null;
  const size = batchBytes(window, 0);
  if (size >= BATCH_HEADER_BYTES && position + size <= limit) {
    if (position + size === limit && isLengthPlausible(window)) return null;
    const found = intactBatchAt(context, segment, position + size, search);
    if (found !== null) return found;
  }
  for (let from = position + 1; limit - from >= BATCH_HEADER_BYTES;) {
    const last = read(from) - BATCH_HEADER_BYTES;
    if (last < 0) return null;
    for (let magic = window.indexOf(2, MAGIC_AT); magic >= 0; magic = window.indexOf(2, magic + 1)) {
      const at = magic - MAGIC_AT;
      if (at > last) break;
      if (!isInRange(baseOffset(window, at), search) || !isLengthPlausible(window.subarray(at))) continue;
      const found = intactBatchAt(context, segment, from + at, search);
      if (found !== null) return found;
    }
    from += last + 1;
  }
  return null;
}

/**
 * Returns whether the file is another segment's, whose later batches may have offsets that would fit. A flipped bit
 * can lower the first offset too, but then the second batch does not continue it.
 */
function beginsBelowItsName(context: LogContext, segment: Segment, limit: number): boolean {
  const scan = new SegmentScan(context, segment, 0, limit);
  if (!scan.next() || baseOffset(scan.bytes, scan.at) >= segment.baseOffset) return false;
  const nextOffset = lastOffset(scan.bytes, scan.at) + 1;
  return scan.next() && baseOffset(scan.bytes, scan.at) === nextOffset;
}

function isLengthPlausible(header: Uint8Array): boolean {
  const count = recordCount(header, 0);
  return batchBytes(header, 0) >= BATCH_HEADER_BYTES && count >= 0 && count <= lastOffsetDelta(header, 0) + 1;
}

function isInRange(offset: number, { minOffset, maxOffset }: BatchSearch): boolean {
  return offset >= minOffset && offset <= maxOffset;
}

function intactBatchAt(
  context: LogContext,
  segment: Segment,
  position: number,
  search: BatchSearch,
): FoundBatch | null {
  const scan = new SegmentScan(context, segment, position, search.limit);
  if (!scan.next() || crc(scan.bytes, scan.at) !== computeCrc(context.ports.digest, scan.bytes, scan.at)) return null;
  const offset = baseOffset(scan.bytes, scan.at);
  return isInRange(offset, search) ? { position, baseOffset: offset } : null;
}
