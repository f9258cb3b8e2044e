import {
  BATCH_HEADER_BYTES,
  baseOffset,
  batchBytes,
  computeCrc,
  crc,
  isControl,
  lastOffset,
  MAGIC_AT,
  partitionLeaderEpoch,
} from "../../protocol/records/batch.js";
import { FOREIGN_FILE } from "../damage/batch-placement.js";
import { checksum } from "../damage/checksum.js";
import type { Log } from "../log.js";
import type { Segment } from "../segment.js";
import type { RecoveryPlan } from "./recovery-plan.js";
import { readHeader } from "./stored-segments.js";

// These checks run while the indexes and epochs are being rebuilt, so unlike `BatchPlacement`, they
// cannot rely on them.

export const REJECTED = "an earlier start rejected a batch";
export const UNEXPECTED = "a batch follows the end at which the broker stopped";
export const WRONG_OFFSET = "a batch has the wrong offset";
const MAX_RELATIVE_OFFSET = 2147483647;

/** How far `LogLoader` has checked a log. */
export interface RecoveryPosition {
  readonly nextOffset: number;
  readonly indexedOffset: number;
  readonly lastEpoch: number;
}

/** Returns why a batch cannot continue the log, or null if it can. */
export function flawOf(
  plan: RecoveryPlan,
  position: RecoveryPosition,
  segment: Segment,
  bytes: Uint8Array,
  at: number,
): string | null {
  const { log } = plan;
  const { nextOffset, indexedOffset, lastEpoch } = position;
  const { listed, knownEnd } = plan.options;
  const first = baseOffset(bytes, at);
  const last = lastOffset(bytes, at);
  const epoch = partitionLeaderEpoch(bytes, at);
  if (crc(bytes, at) !== computeCrc(log.context.ports.digest, bytes, at)) return "a batch does not match its CRC";
  if (segment.size === 0 && segment.isForeign(bytes, at, 0)) return FOREIGN_FILE;
  if (nextOffset === plan.damagedFrom && checksum(bytes, at, at + BATCH_HEADER_BYTES) === plan.rejectedHeader) {
    return REJECTED;
  }
  if (nextOffset === plan.exactEnd) return UNEXPECTED;
  if (first < nextOffset) return `a batch starts at offset ${first}, below ${nextOffset}`;
  if (last - segment.baseOffset > MAX_RELATIVE_OFFSET) return "an offset is out of range";
  const isInPlace =
    indexedOffset < 0
      ? first === nextOffset || mayHaveGap(plan, nextOffset, first)
      : last === indexedOffset || (last < indexedOffset && indexedOffset < log.offsets.checkedFrom);
  if (!isInPlace) return `${WRONG_OFFSET} ${first}`;
  if (segment.isForeign(bytes, at, segment.size)) return FOREIGN_FILE;
  if (epoch < lastEpoch) return "a leader epoch decreases";
  const isListed =
    listed !== undefined &&
    first < plan.savedEnd &&
    first >= Math.max(log.offsets.checkedFrom, log.offsets.gapsEnd, log.localLogStartOffset);
  const isWrong = isListed
    ? epoch !== log.epochs.epochForOffset(first)
    : knownEnd !== undefined && first < knownEnd.offset && epoch > knownEnd.epoch;
  const isSpike = !isListed && epoch > log.epochs.epochForOffset(first) && fallsBack(log, segment, bytes, at);
  // Only a control batch begins an epoch of the quorum, and only after the voter has stored that epoch.
  const isUnelected =
    knownEnd?.electionEpoch !== undefined &&
    first >= knownEnd.offset &&
    epoch > Math.max(lastEpoch, knownEnd.epoch) &&
    (isControl(bytes, at) ? epoch > knownEnd.electionEpoch : lastEpoch >= 0);
  return (isWrong || isSpike || isUnelected) && epoch !== -1 ? `a batch has the wrong leader epoch ${epoch}` : null;
}

/** Returns whether the next batch continues this one with a lower epoch, as if a bit had raised this one's. */
function fallsBack(log: Log, segment: Segment, bytes: Uint8Array, at: number): boolean {
  const end = segment.size + batchBytes(bytes, at);
  const following =
    end < segment.writtenBytes ? undefined : log.segments.all[log.segments.indexFor(segment.baseOffset) + 1];
  const next = following === undefined ? readHeader(segment, end) : readHeader(following, 0);
  if (next === null || baseOffset(next, 0) !== lastOffset(bytes, at) + 1 || next[MAGIC_AT] !== 2) return false;
  const epoch = partitionLeaderEpoch(next, 0);
  const known = log.epochs.epochForOffset(baseOffset(bytes, at));
  return epoch < partitionLeaderEpoch(bytes, at) && epoch >= Math.max(0, known);
}

/** Returns whether the offsets from `nextOffset` to `offset` may be missing without a loss. */
export function mayHaveGap({ log, options }: RecoveryPlan, nextOffset: number, offset: number): boolean {
  if (offset <= log.localLogStartOffset) return true;
  if (options.isMetadata === true) return false;
  return offset <= log.offsets.gapsEnd || nextOffset < log.offsets.checkedFrom;
}
