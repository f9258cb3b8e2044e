import { assert } from "../../base/assert.ts";
import { UNMATCHED_SEAL } from "../indexes/index-file.ts";
import type { Log } from "../log.ts";
import { storedGapsEnd } from "../log-truncation.ts";
import type { Segment } from "../segment.ts";
import { type ListedLog, type ListedSegment, type SegmentSeal, UNLISTED_GAP } from "./inventory.ts";

/** Describes a log for the inventory. `isClosed` means that all its files are complete and synced. */
export function listLog(log: Log, isClosed: boolean): ListedLog {
  const recoveryPoint = isClosed ? log.flushedOffset : log.checkpoint.recoveryPoint;
  const writtenPoint = isClosed ? recoveryPoint : log.checkpoint.writtenPoint;
  const end = Math.max(recoveryPoint, writtenPoint);
  const segments: ListedSegment[] = [];
  for (const segment of log.segments.all.slice(firstListedIndex(log))) {
    if (segment.baseOffset > end) break;
    assert(segment.baseOffset > (segments.at(-1)?.baseOffset ?? -1), "the segments of a log must be in order");
    const listed = listSegment(log, segment);
    const isUndated = segment.size > 0 && segment.maxTimestamp < 0;
    segments.push(isUndated ? { ...listed, modifiedMs: Math.round(segment.modifiedMs) } : listed);
    // Its file may still be longer, which a start accepts only of the last segment.
    if (log.pendingTruncations.some((each) => each.segment === segment) && log.segments.endOffsetOf(segment) >= end)
      break;
  }
  return {
    topic: log.topic,
    partition: log.partition,
    topicId: log.topicId,
    logStartOffset: log.logStartOffset,
    recoveryPoint,
    writtenPoint,
    ...(log.checkpoint.durablePoint > recoveryPoint && { durablePoint: log.checkpoint.durablePoint }),
    highWatermark: log.storedHighWatermark,
    cleanedOffset: log.offsets.cleanedOffset,
    ...log.offsets.gaps.toStored(log.appendEndOffset, storedGapsEnd(log)),
    isUnverified: log.isUnverified,
    ...(log.damage !== null && { lostEnd: log.damage.expectedEnd }),
    ...(log.segments.mayBeForeign && { mayBeForeign: true }),
    ...(log.writer.announcer.isActive && { announcedFrom: log.writer.announcer.from }),
    // No start can read the epochs of remote records from its segments.
    epochs: log.epochs.entries.filter(({ startOffset }) => startOffset < Math.max(end, log.localLogStartOffset)),
    segments,
  };
}

/**
 * The first listed segment is the next run's local start. Those below it may be followed by a gap, so they are left
 * out, unless compaction is merging the first one into them.
 */
function firstListedIndex({ segments, localLogStartOffset }: Log): number {
  const first = segments.indexFor(localLogStartOffset);
  return segments.all.findIndex(({ replacement }, at) => at + (replacement?.mergedCount ?? 0) >= first);
}

function listSegment(log: Log, segment: Segment): ListedSegment {
  const { baseOffset, replacement, needsReplay, landmark } = segment;
  const flaw = log.holes.of(segment);
  const size = flaw?.isUnlistedGap ? UNLISTED_GAP : flaw?.isCut ? -1 : segment.size;
  const seal = sealOf(segment, size, needsReplay);
  if (replacement === null) return landmark === null ? { baseOffset, seal } : { baseOffset, seal, landmark };
  const { mergedCount, segment: next } = replacement;
  const swap = { mergedCount, seal: sealOf(next, next.size, needsReplay) };
  return { baseOffset, seal, swap };
}

function sealOf(segment: Segment, size: number, needsReplay: boolean): SegmentSeal {
  return {
    size,
    firstCrc: segment.firstCrc,
    maxTimestamp: segment.maxTimestamp,
    offsetOfMaxTimestamp: segment.offsetOfMaxTimestamp,
    offsetIndex: segment.offsetIndex.seal,
    timeIndex: segment.timeIndex.seal,
    transactionIndex: needsReplay ? UNMATCHED_SEAL : segment.transactionIndex.seal,
  };
}
