import type { RetentionLimits } from "../deletion/retention-limits.ts";
import type { Log } from "../log.ts";
import type { Segment } from "../segment.ts";
import { removableBelow } from "./tombstone-rules.ts";
import { ALL_RELEASED, type TombstoneAgreement } from "./tombstone-waits.ts";

/**
 * The part of a log to clean, and whether it is worth cleaning (Kafka: LogToClean,
 * LogCleanerManager.cleanableOffsets).
 */
export interface CleaningPlan {
  /** Start of the dirty range, whose keys have not been compared with older records yet. */
  readonly firstDirtyOffset: number;
  /** End of the dirty range, exclusive. This is always the base offset of a segment. */
  readonly end: number;
  /** Fraction of the bytes below `end` that has never been cleaned. */
  readonly dirtyRatio: number;
  /** Whether a record is older than `max.compaction.lag.ms`. */
  readonly isOverdue: boolean;
  /** The limits that allow this cleaning. */
  readonly limits: RetentionLimits;
  /** Offset below which expired tombstones and markers go. */
  readonly removableBelow: number;
}

/**
 * Returns the part of the log to clean, or null if nothing can be cleaned. With `evenIfClean`, the
 * dirty range may be empty, so that the cleaning only removes expired tombstones. Throws DiskError.
 */
export function planCleaning(log: Log, evenIfClean = false): CleaningPlan | null {
  if (!log.config.compact || log.failure !== null || log.damage !== null || log.isClosing) return null;
  // A cleaning would drop tombstones by age, and must not merge a segment that is being repaired.
  if (!log.context.isClockTrusted || log.holes.needsRepair) return null;
  if (log.isMoving || log.isTruncating || !log.hasTopicConfig) return null;
  // The last stable offset disregards the unreplicated markers below the snapshot, which may still be truncated.
  if (log.highWatermark < log.producers.snapshotOffset) return null;
  const limits = log.context.retention.limitsOf(log);
  if (limits?.compact !== true) return null;
  const { nowMs } = limits;
  const end = cleanableEnd(log, limits);
  const first = log.segments.first.baseOffset;
  let firstDirtyOffset = Math.max(log.offsets.cleanedOffset, log.localLogStartOffset);
  if (firstDirtyOffset < first) firstDirtyOffset = first;
  const bounds = { end, limits, removableBelow: removalLimit(log) };
  const cleanPlan =
    evenIfClean && end > first ? { ...bounds, firstDirtyOffset: end, dirtyRatio: 0, isOverdue: false } : null;
  if (firstDirtyOffset >= end) return cleanPlan;
  let clean = 0;
  let dirty = 0;
  let isOverdue = false;
  for (let i = 0; i < log.segments.all.length && log.segments.all[i].baseOffset < end; i++) {
    const segment = log.segments.all[i];
    if (log.segments.all[i + 1].baseOffset <= firstDirtyOffset) {
      clean += segment.size;
      continue;
    }
    dirty += segment.size;
    isOverdue ||= exceedsMaxLag(log, segment, nowMs);
  }
  if (dirty === 0) return cleanPlan;
  return { ...bounds, firstDirtyOffset, dirtyRatio: dirty / (clean + dirty), isOverdue };
}

/** Returns whether the active segment must roll, because only then can `max.compaction.lag.ms` be met. Throws DiskError. */
export function isActiveOverdue(log: Log): boolean {
  const { activeSegment, context } = log;
  if (!hasMaxLag(log) || !log.hasTopicConfig || log.isMoving || log.holes.needsRepair) return false;
  const nowMs = context.ports.clock.wallMs();
  // Records with old timestamps would otherwise get a segment after every cleaning of any log.
  return (
    nowMs - activeSegment.createdMs >= context.config.cleaner.backoffMs && exceedsMaxLag(log, activeSegment, nowMs)
  );
}

export function hasMaxLag({ config }: Log): boolean {
  return config.maxCompactionLagMs < Number.MAX_SAFE_INTEGER;
}

function exceedsMaxLag({ config, context }: Log, segment: Segment, nowMs: number): boolean {
  if (segment.size === 0) return false;
  const first = segment.firstBatchTimestamp();
  // A record without a timestamp is at least as old as the segment's last write.
  const timestamp = first >= 0 ? first : segment.modifiedMs;
  return segment.arrivalMs(timestamp, context.ports.clock) < nowMs - config.maxCompactionLagMs;
}

/**
 * Returns the cleaning for which expired tombstones or markers wait, whatever the dirty ratio; null if there is none.
 * It either removes those of this log, or lets another replica remove its own. Throws DiskError.
 */
export function planAwaitedCleaning(log: Log): CleaningPlan | null {
  const { expiredBelow } = log.tombstones;
  if (expiredBelow > 0 && expiredBelow <= removalLimit(log)) return planCleaning(log, true);
  const plan = awaitedOffset(log) > 0 ? planCleaning(log, true) : null;
  return plan !== null && plan.end > log.offsets.gaps.state.cleanBelow ? plan : null;
}

/** Returns the offset up to which the other replicas need this log cleaned; 0 unless it is the furthest behind. */
export function awaitedOffset(log: Log): number {
  const { releasedBelow, expiredBelow } = agreementOn(log);
  const { cleanBelow } = log.offsets.gaps.state;
  return cleanBelow <= releasedBelow && cleanBelow < expiredBelow ? expiredBelow : 0;
}

function removalLimit(log: Log): number {
  if (log.tombstones.readers.length > 0) return 0;
  return removableBelow(log.offsets.gaps.state.cleanBelow, [agreementOn(log).releasedBelow]);
}

function agreementOn(log: Log): TombstoneAgreement {
  return log.listener?.tombstoneAgreement?.() ?? ALL_RELEASED;
}

/**
 * Returns the base offset of the first segment that must not be cleaned. That is the active
 * segment, or an earlier one that is too recent, not yet both stable and replicated, or not below
 * the recovery point. The recovery point matters because compaction leaves offset gaps, which
 * recovery accepts only below that point.
 */
function cleanableEnd(log: Log, { nowMs, minCompactionLagMs }: RetentionLimits): number {
  const bound = Math.min(log.lastStableOffset, log.highWatermark, log.checkpoint.recoveryPoint, log.flushedOffset);
  const segments = log.segments.all;
  const { clock } = log.context.ports;
  let i = 0;
  for (; i + 1 < segments.length; i++) {
    if (segments[i + 1].baseOffset > bound) break;
    if (minCompactionLagMs <= 0) continue;
    if (clock.clusterTimeOf(segments[i].newestTimestamp()) > nowMs - minCompactionLagMs) break;
  }
  return segments[i].baseOffset;
}

/**
 * Groups the segments below `end` so that each group can be merged into one segment without
 * exceeding the segment size limits (Kafka: groupSegmentsBySize).
 */
export function groupSegments(log: Log, end: number): Segment[][] {
  const groups: Segment[][] = [];
  let group: Segment[] = [];
  let bytes = 0;
  let entries = 0;
  const entriesMax = Math.floor(log.config.segmentIndexBytes / 12) - 1;
  for (let i = 0; i + 1 < log.segments.all.length && log.segments.all[i].baseOffset < end; i++) {
    const segment = log.segments.all[i];
    const count = Math.max(segment.offsetIndex.count, segment.timeIndex.count);
    const isTooLarge =
      bytes + segment.size > log.config.segmentBytes ||
      entries + count > entriesMax ||
      log.segments.all[i + 1].baseOffset - (group[0] ?? segment).baseOffset > 2147483647;
    if (group.length > 0 && isTooLarge) {
      groups.push(group);
      group = [];
      bytes = 0;
      entries = 0;
    }
    group.push(segment);
    bytes += segment.size;
    entries += count;
  }
  if (group.length > 0) groups.push(group);
  return groups;
}
