import type { Task } from "../../base/tasks.ts";
import {
  baseOffset,
  baseSequence,
  batchPositions,
  crc,
  lastOffsetDelta,
  maxTimestamp,
  partitionLeaderEpoch,
  producerEpoch,
  producerId,
} from "../../protocol/records/batch.ts";
import type { Log } from "../log.ts";
import { SegmentScan } from "../log-scan.ts";
import type { Segment } from "../segment.ts";
import type { IntactRun } from "./segment-survey.ts";

// No CRC covers a batch's base offset, and within a gap only the offset index shows where the batch belongs. Without
// that index, another replica shows it, even if the two have compacted the log differently.

const STEP_BYTES = 1048576;

/** Returns another replica's batches for the offsets from `from` to `nextOffset`; null if no replica has them. */
export type OtherBatches = (from: number) => Task<{ readonly batches: Uint8Array; readonly nextOffset: number } | null>;

interface Batch {
  readonly offset: number;
  readonly crc: number;
  /** The header fields that compaction does not change. */
  readonly identity: string;
}

interface OwnBatch extends Batch {
  readonly position: number;
  /** Likeness of the other replica's batch at the same offset, and the greatest one in the gaps around this batch. */
  here: number;
  elsewhere: number;
}

/** Returns the position of the first batch in `runs` that another replica has at another offset; −1 if there is none. */
export function* findMovedBatch(
  log: Log,
  segment: Segment,
  runs: readonly IntactRun[],
  fetch: OtherBatches,
): Task<number> {
  const own = ownBatches(log, segment, runs);
  const isMoved = (batch: OwnBatch | undefined): batch is OwnBatch =>
    batch !== undefined && batch.elsewhere > batch.here;
  // The last own batch at or before the other replica's current one, and the first after it.
  let before: OwnBatch | undefined;
  let after: OwnBatch | undefined = own.next().value;
  for (let from = segment.baseOffset; from < log.segments.endOffsetOf(segment);) {
    const fetched = yield* fetch(from);
    if (fetched === null) break;
    for (const at of batchPositions(fetched.batches)) {
      const other = describe(fetched.batches, at);
      for (; after !== undefined && after.offset <= other.offset; after = own.next().value) {
        if (isMoved(before)) return before.position;
        before = after;
      }
      if (before?.offset === other.offset) before.here = likeness(before, other);
      if (before?.offset === other.offset && before.here > 0) continue;
      for (const batch of [before, after])
        if (batch !== undefined) batch.elsewhere = Math.max(batch.elsewhere, likeness(batch, other));
    }
    from = fetched.nextOffset;
  }
  return [before, after].find(isMoved)?.position ?? -1;
}

/** Returns 2 for the same content, 1 for what may be the same batch after a compaction, and otherwise 0. */
function likeness(one: Batch, other: Batch): number {
  if (one.identity !== other.identity) return 0;
  return one.crc === other.crc ? 2 : 1;
}

function describe(bytes: Uint8Array, at: number): Batch {
  const fields = [lastOffsetDelta, partitionLeaderEpoch, producerId, producerEpoch, baseSequence];
  // Compaction can remove the newest record of a larger batch.
  if (lastOffsetDelta(bytes, at) === 0) fields.push(maxTimestamp);
  return {
    offset: baseOffset(bytes, at),
    crc: crc(bytes, at),
    identity: fields.map((field) => field(bytes, at)).join(),
  };
}

/** Throws DiskError. */
function* ownBatches(log: Log, segment: Segment, runs: readonly IntactRun[]): Generator<OwnBatch, undefined> {
  for (const { position, end } of runs) {
    for (let start = position; start < end;) {
      // Others may use the scan's buffer between two steps.
      const scan = new SegmentScan(log.context, segment, start, end);
      const step: OwnBatch[] = [];
      while (scan.nextPosition < start + STEP_BYTES && scan.next())
        step.push({ ...describe(scan.bytes, scan.at), position: scan.position, here: 0, elsewhere: 0 });
      start = scan.flaw === null ? scan.nextPosition : end;
      yield* step;
    }
  }
}
