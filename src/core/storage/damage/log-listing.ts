import { UNMATCHED_SEAL } from "../index-file.js";
import type { Log } from "../log.js";
import type { Segment } from "../segment.js";
import type { ListedLog, ListedSegment } from "./inventory.js";

/** Describes a log for the inventory. `isClosed` means that all its files are complete and synced. */
export function listLog(log: Log, isClosed: boolean): ListedLog {
  const recoveryPoint = isClosed ? log.flushedOffset : log.recoveryPoint;
  const writtenPoint = isClosed ? recoveryPoint : log.writtenPoint;
  const end = Math.max(recoveryPoint, writtenPoint);
  const segments: ListedSegment[] = [];
  for (const segment of log.segmentList) {
    if (segment.baseOffset > end) break;
    // A compaction merges several segments into the first, so the others may vanish at any moment.
    if (segment.swapRole !== "merged") segments.push(listSegment(log, segment));
  }
  return {
    topic: log.topic,
    partition: log.partition,
    topicId: log.topicId,
    logStartOffset: log.logStartOffset,
    recoveryPoint,
    writtenPoint,
    highWatermark: log.highWatermark,
    cleanedOffset: log.cleanedOffset,
    gapsEnd: log.gapsEnd,
    checkedFrom: log.checkedFrom,
    isUnverified: log.isUnverified,
    epochs: log.epochs.entries.filter(({ startOffset }) => startOffset < end),
    segments,
  };
}

function listSegment(log: Log, segment: Segment): ListedSegment {
  const { baseOffset } = segment;
  const isCut = log.holes.of(segment)?.isCut === true;
  if (segment.swapRole === "replaced" && !isCut) return { baseOffset, seal: null };
  return {
    baseOffset,
    seal: {
      size: isCut ? -1 : segment.size,
      firstCrc: segment.firstCrc,
      maxTimestamp: segment.maxTimestamp,
      offsetOfMaxTimestamp: segment.offsetOfMaxTimestamp,
      offsetIndex: segment.offsetIndex.seal,
      timeIndex: segment.timeIndex.seal,
      transactionIndex: segment.needsReplay ? UNMATCHED_SEAL : segment.transactionIndex.seal,
    },
  };
}
