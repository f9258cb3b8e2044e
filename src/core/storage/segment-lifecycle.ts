import { contain, fatal, workOn } from "../base/containment.ts";
import { type DiskCompletion, DiskError, type TimerTask } from "../ports/index.ts";
import { lastOffset, maxTimestamp } from "../protocol/records/batch.ts";
import { removeFolder } from "./deletion/files.ts";
import { announceDeletion } from "./deletion/records.ts";
import { exceedsRetention, type RetentionLimits, type SizeAndAge } from "./deletion/retention-limits.ts";
import { DELETED_FILE_SUFFIX, METADATA_TOPIC } from "./files/file-names.ts";
import { visitLastBatches } from "./loading/log-replay.ts";
import type { Log } from "./log.ts";
import type { LogContext } from "./log-context.ts";
import type { Segment } from "./segment.ts";

/** Number of segments that are removed in one turn. Each takes a read and several renames. */
export const SEGMENTS_PER_TURN = 100;

/**
 * Closes the active segment and starts a new one at `baseOffset`, the offset of the next record.
 */
export function rollLog(log: Log, nowMs: number, baseOffset: number): Segment {
  try {
    return startSegment(log, nowMs, baseOffset);
  } catch (error) {
    throw fatal(error, workOn(log, "segment roll", baseOffset));
  }
}

function startSegment(log: Log, nowMs: number, baseOffset: number): Segment {
  const old = log.activeSegment;
  // A second segment with this offset would share the empty one's file, and lose it when that is removed.
  if (old.baseOffset === baseOffset) return old;
  log.makeDirectory();
  log.reserve.onFilesAdded();
  log.guard(() => {
    log.restoreLostDirectory();
    old.completeTimeIndex();
    // During a truncation, the index files of removed segments may still exist under these names.
    // In that case, the checkpointer saves the indexes later.
    if (!log.isTruncating) {
      // Remove damaged data at the end of the file. Usually the next write does this, but this
      // segment will not be written again.
      old.truncateExcess();
      old.saveIndexes();
      // The producer state includes all records up to `baseOffset`, even if some offsets were
      // skipped.
      if (baseOffset > log.producers.endOffset) log.producers.endOffset = baseOffset;
      log.snapshots.take(log.producers);
    }
  });
  const segment = log.addSegment(baseOffset, nowMs);
  // Create the file immediately, because its name records where the log continues, even while the
  // file is empty.
  if (!log.isTruncating) log.guard(() => segment.file.open(true));
  log.noteEnd();
  log.syncer.request(baseOffset);
  return segment;
}

/**
 * Removes the segments that lie entirely below the log start offset, and those that exceed the agreed
 * retention limits or the local limits of a tiered log. Never removes a segment that extends beyond
 * the high watermark. Many segments are removed over several turns.
 */
export function removeSegments(log: Log): void {
  if (log.failure !== null || log.isTruncating || log.compaction?.isSwapping === true) return;
  if (!log.hasTopicConfig) return;
  let count = 0;
  try {
    log.guard(() => {
      const turnEnd = log.segments.all.at(SEGMENTS_PER_TURN)?.baseOffset ?? log.highWatermark;
      count = countRemovable(log, Math.min(turnEnd, log.highWatermark));
      if (count > 0) removeFirstSegments(log, count);
    });
  } catch (error) {
    // Counting changes nothing, whereas a removal changes the inventory and the memory tail, which all logs share.
    const work = workOn(log, "retention", log.localLogStartOffset);
    if (count > 0) throw fatal(error, work);
    contain(log.context.ports, error, work);
  }
}

function removeFirstSegments(log: Log, count: number): void {
  if (count === log.segments.all.length) rollLog(log, log.context.ports.clock.wallMs(), log.appendEndOffset);
  const next = log.segments.all[count];
  // Afterwards, the snapshot at the new start is the only record of the removed batches' producers.
  if (log.producers.size > 0 && log.syncer.syncedSegmentsEnd < next.baseOffset) {
    log.syncer.afterNextSync = () => {
      if (!log.isClosing) removeSegments(log);
    };
    log.syncer.request(next.baseOffset);
    return;
  }
  if (next.nameDirty) {
    if (log.failure === null) log.context.ports.disk.syncDirectory(log.directory, new RemovalAfterSync(log, next));
    return;
  }
  const start = next.baseOffset;
  if (!log.remote?.isOffloading) keepWhatFormerLimitsKept(log, start);
  const moveKept = log.context.kept.takeSegments(log, log.segments.all.slice(0, count), start, false);
  const removed = log.segments.removeFirst(count);
  if (log.remote?.isOffloading) {
    announceDeletion(log.context.ports, log, log.localLogStartOffset, start, "offloaded");
    log.offsets.offloadBelow(start);
  } else log.advanceStart(start, "retention");
  dropTailBelow(log, start);
  log.reader.onSegmentsRemoved(removed);
  retireSegments(removed);
  // A crash brings these segments back until they are discarded, so no checkpoint may remove their snapshots as strays.
  const snapshotRemovals = removed.map(({ baseOffset }) => log.snapshots.retire(baseOffset));
  // The inventory must have the new start first, because missing files would look like a loss.
  const discard = (): void => {
    moveKept();
    discardSegments(log, removed);
    log.guard(() => {
      for (const remove of snapshotRemovals) remove();
    });
    if (count >= SEGMENTS_PER_TURN)
      log.context.onRemovalPaused?.(() => {
        if (!log.isClosing) removeSegments(log);
      });
  };
  if (log.context.onTruncated === null) discard();
  else log.context.onTruncated(log, discard);
}

/** Keeps the records below `start` for an undo that retention removes only because a request has lowered it. */
function keepWhatFormerLimitsKept(log: Log, start: number): void {
  const { kept } = log.context;
  const former = start > log.logStartOffset ? (kept.rules?.formerLimitsOf(log) ?? null) : null;
  if (former === null) return;
  const from = log.segments.all[countRemovable(log, start, former)].baseOffset;
  kept.keepStart(log, Math.max(from, log.logStartOffset), start, "retention", former.by);
}

/**
 * Returns how many of the oldest segments can be removed. Only segments that end at or below
 * `offset` are considered. `instead` replaces the agreed limits of size and age.
 */
export function countRemovable(log: Log, offset: number, instead?: SizeAndAge): number {
  const { remote, context } = log;
  const { clock } = context.ports;
  // Records that leave for the store stay readable, so that needs no agreement.
  const agreed = remote?.isOffloading ? null : context.retention.limitsOf(log);
  const limits = agreed === null || instead === undefined ? agreed : { ...agreed, ...instead };
  const nowMs = limits?.nowMs ?? clock.wallMs();
  let laterBytes = log.sizeInBytes;
  // The file of a segment with a hole may have any size.
  if (log.holes.needsRepair)
    for (const segment of log.segments.all) if (log.holes.stateOf(segment) !== "intact") laterBytes -= segment.size;
  let count = 0;
  while (count < log.segments.all.length) {
    const segment = log.segments.all[count];
    const isActive = count === log.segments.all.length - 1;
    const end = isActive ? log.appendEndOffset : log.segments.all[count + 1].baseOffset;
    if (end > offset || (isActive && segment.size === 0)) break;
    // An idle topic would otherwise keep the deleted records of its active segment for ever.
    const isBelowStart = (!isActive || log.topic !== METADATA_TOPIC) && end <= log.localLogStartOffset;
    const ageMs = (): number => {
      if (!context.isClockTrusted) return -1;
      const newest = segment.retentionTimestamp();
      return nowMs - (remote?.isOffloading ? segment.arrivalMs(newest, clock) : clock.clusterTimeOf(newest));
    };
    if (log.holes.stateOf(segment) === "intact") laterBytes -= segment.size;
    const isRemovable =
      isBelowStart ||
      (remote?.isOffloading
        ? remote.mayOffload(end, ageMs, laterBytes)
        : limits !== null && exceedsRetention(limits, () => checkedAgeMs(log, segment, ageMs(), limits), laterBytes));
    if (!isRemovable) break;
    count++;
  }
  return count;
}

/**
 * Returns the age of a segment that seems to be `ageMs` old; −1 if damage hides it. The time index
 * may be damaged too, so the last batches must confirm that the segment has expired.
 */
function checkedAgeMs(log: Log, segment: Segment, ageMs: number, { nowMs, retentionMs }: RetentionLimits): number {
  if (ageMs <= retentionMs || segment.size === 0 || log.holes.isIrreparableAt(segment.baseOffset)) return ageMs;
  if (log.holes.stateOf(segment) !== "intact") return -1;
  let newest = segment.retentionTimestamp();
  let end = segment.baseOffset;
  visitLastBatches(log, segment, (bytes, at) => {
    newest = Math.max(newest, maxTimestamp(bytes, at));
    end = lastOffset(bytes, at) + 1;
  });
  const next = log.segments.all.at(log.segments.indexFor(segment.baseOffset) + 1);
  if (next !== undefined && end < next.baseOffset && !log.mayHaveGapAt(end)) {
    // Segments are missing here, which no read has noticed yet. They are at most as new as the next one.
    if (next.size === 0) return -1;
    newest = Math.max(newest, next.firstBatchTimestamp());
  }
  return nowMs - log.context.ports.clock.clusterTimeOf(newest);
}

/**
 * Removes old segments after syncing the directory. The file name of the new first segment must be
 * durable beforehand, because it records where the log continues.
 */
class RemovalAfterSync implements DiskCompletion {
  private readonly log: Log;
  private readonly next: Segment;
  private readonly directory: string;

  constructor(log: Log, next: Segment) {
    this.log = log;
    this.directory = log.directory;
    this.next = next;
  }

  onDiskDone(error: DiskError | null): void {
    if (this.log.failure !== null || this.log.directory !== this.directory) return;
    if (error !== null) {
      this.log.fail(error, true);
      return;
    }
    this.next.nameDirty = false;
    removeSegments(this.log);
  }
}

/** Evicts the written entries below `offset` from memory, because their segments were removed. */
export function dropTailBelow(log: Log, offset: number): void {
  while (log.tail.length > 0 && log.tail.at(0).endOffset <= offset && log.tail.at(0).isWritten) {
    log.context.tail.drop(log.tail.at(0));
  }
}

/**
 * Marks the segments as removed, so that they are no longer read or written. Does not delete their
 * files.
 */
export function retireSegments(segments: readonly Segment[]): void {
  for (const segment of segments) segment.retire();
}

/** Renames the files of removed segments, and deletes them after `file.delete.delay.ms`. */
export function discardSegments(log: Log, segments: readonly Segment[]): void {
  const paths: string[] = [];
  log.guard(() => {
    for (const segment of segments) {
      segment.retire();
      paths.push(...segment.renameFiles(DELETED_FILE_SUFFIX));
    }
  });
  if (paths.length > 0) {
    const removal = new DelayedRemoval(log.context, log.directory, paths);
    log.context.ports.timers.schedule(log.config.fileDeleteDelayMs, removal);
  }
}

/**
 * Deletes the files of removed segments in the background, by moving them into a new directory and
 * then deleting that directory.
 */
class DelayedRemoval implements TimerTask {
  private readonly context: LogContext;
  private readonly directory: string;
  private readonly paths: readonly string[];

  constructor(context: LogContext, directory: string, paths: readonly string[]) {
    this.context = context;
    this.directory = directory;
    this.paths = paths;
  }

  onTimer(): void {
    const { disk } = this.context.ports;
    const first = this.paths[0];
    // If the log was renamed or deleted in the meantime, the files are deleted with its directory.
    if (!disk.exists(this.directory)) return;
    const bin = `${first}.d`;
    try {
      disk.makeDirectory(bin);
      for (const path of this.paths) {
        if (disk.exists(path)) disk.rename(path, `${bin}/${path.slice(path.lastIndexOf("/") + 1)}`);
      }
      removeFolder(this.context.ports, bin);
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      const message = "Files of removed segments could not be deleted; the next start will try again.";
      this.context.ports.logger.warn(message, { path: first, error: error.message });
    }
  }
}
