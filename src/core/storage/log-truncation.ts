import { assert } from "../base/assert.ts";
import { TaskRunner } from "../base/tasks.ts";
import { type DiskCompletion, DiskError } from "../ports/index.ts";
import { baseOffset, lastOffset, maxTimestamp } from "../protocol/records/batch.ts";
import { removeFile } from "./deletion/files.ts";
import type { DeletionReason } from "./deletion/records.ts";
import { removeDamageFile } from "./files/damage-file.ts";
import { METADATA_TOPIC, TRUNCATION_FILE } from "./files/file-names.ts";
import { rebuildProducers, visitBatches } from "./loading/log-replay.ts";
import type { Log } from "./log.ts";
import { SegmentScan } from "./log-scan.ts";
import { type Cause, CUT_TAIL } from "./retained/copy-folders.ts";
import { SetAsideFolder } from "./retained/set-aside-folder.ts";
import { findBatch, type Segment } from "./segment.ts";
import { discardSegments, retireSegments } from "./segment-lifecycle.ts";

/**
 * Removes all records at or above `offset`. If `offset` is within a batch, the whole batch is
 * removed. Updates epochs and producer state accordingly.
 */
export function truncateLog(log: Log, offset: number, reason: DeletionReason): void {
  assert(offset >= 0, "an offset must not be negative");
  if (log.failure !== null) return;
  if (offset >= log.appendEndOffset) {
    log.epochs.truncateFromEnd(offset);
    // Rejected bytes may be intact batches of another log, so a power failure must not restore them.
    const { activeSegment } = log;
    if (activeSegment.hasExcessBytes && log.damage !== null) new Truncation(log, activeSegment, [], null).start(false);
    return;
  }
  if (offset < log.segments.first.baseOffset) {
    // A tiered log keeps its start, and gets its remote part again from the leader.
    truncateFully(log, log.remote === null ? offset : Math.min(offset, log.logStartOffset));
    return;
  }
  log.makeDirectory();
  const index = log.segments.indexFor(offset);
  const segment = log.segments.all[index];
  log.guard(() => {
    const point = findTruncationPoint(log, segment, offset);
    const kept = recordsToKeep(log, point.endOffset, point.position < segment.size ? point.position : -1, reason);
    log.interruptReads();
    truncateTail(log, offset, point.endOffset);
    const removed = log.segments.removeFrom(index + 1);
    retireSegments(removed);
    markExcessBytes(log, segment, point.position);
    segment.truncate(point.endOffset, point.position, log.context.ports.clock.wallMs());
    log.holes.onTruncated(segment, point.endOffset);
    // The last remaining batch may end before a gap, and the next one must then be indexed.
    if (point.position > 0 && point.endOffset <= log.offsets.gaps.end) segment.nextOffset = -1;
    log.offsets.truncateTo(point.endOffset);
    log.syncer.onTruncated(point.endOffset);
    log.epochs.truncateFromEnd(point.endOffset);
    refreshNewestTimestamp(log, segment);
    rebuildProducers(log);
    log.pendingFlushes.lowerTargets(point.endOffset);
    const truncation = new Truncation(log, segment, removed, kept);
    log.offsets.forgetGapsFrom(point.endOffset);
    truncation.start(log.checkpoint.lowerTo(point.endOffset));
  });
}

/** Removes all records. The log is then empty and starts at `offset`. */
export function truncateFully(log: Log, offset: number, reason?: DeletionReason): void {
  assert(offset >= 0, "an offset must not be negative");
  log.makeDirectory();
  if (log.failure !== null) return;
  log.guard(() => {
    const kept = recordsToKeep(log, offset, -1, reason);
    log.interruptReads();
    log.dropTail(0);
    const removed = log.segments.removeFrom(0);
    retireSegments(removed);
    const segment = log.addSegment(offset, log.context.ports.clock.wallMs());
    log.offsets.restartAt(offset);
    log.syncer.onTruncated(offset);
    log.epochs.clear();
    log.producers.clear(offset);
    // The old segments return after a crash, and only their first snapshot has the producers from before them.
    const [{ baseOffset: oldBase }] = removed;
    const removeSnapshot = oldBase === offset ? undefined : log.snapshots.retire(oldBase);
    log.snapshots.removeAbove(-1);
    log.snapshots.isSuspended = false;
    log.snapshots.missingAt = -1;
    log.pendingFlushes.lowerTargets(offset);
    const truncation = new Truncation(log, segment, removed, kept, removeSnapshot);
    log.offsets.forgetGapsFrom(0);
    log.checkpoint.lowerTo(0);
    truncation.start(true);
  });
}

/** Returns the offset below which the files may have gaps. They keep truncated batches until a truncation ends. */
export function storedGapsEnd({ offsets, pendingTruncations }: Log): number {
  let end = offsets.gaps.end;
  for (const { gapsEnd } of pendingTruncations) end = Math.max(end, gapsEnd);
  return end;
}

/** Records that a truncation sets aside instead of deleting them. */
interface KeptRecords {
  readonly from: number;
  readonly to: number;
  /** Position of `from` in the segment that is cut; −1 if only whole segments are removed. */
  readonly position: number;
  readonly reason: Cause;
}

/** Why records are set aside, for the causes that say more than the log's own state. */
const KEPT_BECAUSE: Partial<Record<DeletionReason, Cause>> = {
  "remote-lost": { kind: "set-aside", reason: "the remote store has lost some of these records" },
  "unclean-election": { kind: "set-aside", reason: "the leader of an unclean election lacks these records" },
  "missed-tombstones": { kind: "spare", reason: "the compacted log was outdated and is fetched again" },
};

/**
 * Returns the written records from `offset` on; null if there are none. A follower's high watermark lags behind the
 * acknowledgements, so the records above it are kept too.
 */
function recordsToKeep(log: Log, offset: number, position: number, cause?: DeletionReason): KeptRecords | null {
  const from = Math.max(cause === "remote-lost" ? 0 : offset, log.localLogStartOffset);
  const reason = (cause && KEPT_BECAUSE[cause]) ?? reasonToKeep(log, from);
  return from >= log.logEndOffset || reason === null ? null : { from, to: log.logEndOffset, position, reason };
}

function reasonToKeep(log: Log, from: number): Cause | null {
  if (log.damage !== null) return { kind: "set-aside", reason: "the log was damaged and is fetched again" };
  if (from < log.highWatermark) return { kind: "set-aside", reason: "the leader lacks these committed records" };
  // The quorum's leader was elected by a comparison of logs whose ends were synced.
  return log.topic === METADATA_TOPIC ? null : CUT_TAIL;
}

/**
 * Truncates the files of a log before anything else is written to it. It first lowers the
 * checkpointed offsets, then renames the files of removed segments and syncs the directory, and
 * finally truncates and syncs the last file. After a crash between these steps, the log may still
 * contain some or all of the truncated records, but never a mix of old and new data.
 */
export class Truncation implements DiskCompletion {
  /** The log's `gapsEnd` before this truncation. */
  readonly gapsEnd: number;
  private readonly log: Log;
  readonly segment: Segment;
  private readonly removed: readonly Segment[];
  private readonly kept: KeptRecords | null;
  private readonly onDiscarded?: () => void;
  private step: "names" | "file" = "names";
  private mustLowerCheckpoints = false;

  constructor(
    log: Log,
    segment: Segment,
    removed: readonly Segment[],
    kept: KeptRecords | null,
    onDiscarded?: () => void,
  ) {
    this.onDiscarded = onDiscarded;
    this.gapsEnd = log.offsets.gaps.end;
    this.kept = kept;
    this.log = log;
    this.segment = segment;
    this.removed = removed;
  }

  start(mustLowerCheckpoints: boolean): void {
    const { log } = this;
    this.mustLowerCheckpoints = mustLowerCheckpoints;
    log.writer.hold();
    log.pendingTruncations.push(this);
    log.noteEnd();
    // The marker file does not have to be durable. It is needed only if the process is killed, and
    // unsynced files survive a kill.
    if (!log.guard(() => log.context.ports.disk.open(truncationMarkerPath(log), true).close())) return;
    if (log.pendingTruncations.length === 1) this.run();
  }

  run(): void {
    const { log } = this;
    const next = (): void => log.writer.whenIdle(() => this.setAside());
    if (this.mustLowerCheckpoints && log.context.onTruncated !== null) log.context.onTruncated(log, next);
    else next();
  }

  private setAside(): void {
    const { log, kept, segment } = this;
    if (kept === null || log.failure !== null) {
      this.discard();
      return;
    }
    const folder = new SetAsideFolder(log, kept.from, kept.to, kept.reason);
    const task = folder.create(segment, kept.position, this.removed, () => log.failure !== null);
    new TaskRunner(DiskError).run(task, (error) =>
      error instanceof DiskError ? log.fail(error, false) : this.discard(),
    );
  }

  private discard(): void {
    const { log } = this;
    if (log.failure !== null) return;
    discardSegments(log, this.removed);
    log.guard(() => {
      this.onDiscarded?.();
      if (!this.segment.isRemoved) this.segment.file.open(true);
    });
    // Sync the directory even if no segment was removed, because snapshots may have been removed.
    if (log.failure === null) log.context.ports.disk.syncDirectory(log.directory, this);
  }

  private truncateFile(): void {
    this.step = "file";
    const { log, segment } = this;
    log.guard(() => {
      // If another truncation of this segment is waiting, let it shorten the file. Otherwise the
      // file would reach its final length before the matching checkpoints are saved.
      const isSuperseded = log.pendingTruncations.some((other) => other !== this && other.segment === segment);
      if (segment.isRemoved || !segment.hasExcessBytes || isSuperseded) {
        this.finish();
        return;
      }
      segment.truncateExcess();
      segment.file.sync(this);
    });
  }

  private finish(): void {
    const { log } = this;
    log.pendingTruncations.shift();
    if (log.isTruncating) log.pendingTruncations[0].run();
    else {
      for (const segment of log.segments.all) segment.saveIndexes();
      removeFile(log.context.ports.disk, truncationMarkerPath(log), "marker");
      if (log.damage === null) removeDamageFile(log);
      log.noteEnd();
      log.writer.announcer.onTruncated(log.logEndOffset);
      // Commits of the journal that began before the truncation no longer count.
      if (log.journal !== null) log.syncer.request(log.logEndOffset);
    }
    log.writer.release();
  }

  onDiskDone(error: DiskError | null): void {
    const { log } = this;
    if (log.failure !== null) return;
    if (error !== null && !this.segment.isRemoved) log.fail(error, true);
    else if (this.step === "names") this.truncateFile();
    else log.guard(() => this.finish());
  }
}

function truncationMarkerPath(log: Log): string {
  return `${log.directory}/${TRUNCATION_FILE}`;
}

/**
 * Finds the batch that contains `offset`. Returns its position and the end offset of the truncated
 * log.
 */
function findTruncationPoint(log: Log, segment: Segment, offset: number): { position: number; endOffset: number } {
  const tailStart = log.tail.startOffset;
  if (tailStart >= 0 && offset >= tailStart) {
    const index = log.tail.find(offset);
    if (index >= 0) {
      const entry = log.tail.at(index);
      if (entry.segment === segment) {
        const at = findBatch(entry.bytes, 0, entry.bytes.length, offset);
        assert(at >= 0, "a batch in memory must contain its own offsets");
        return { position: entry.position + at, endOffset: Math.min(offset, baseOffset(entry.bytes, at)) };
      }
    }
    return { position: segment.size, endOffset: offset };
  }
  const scan = new SegmentScan(
    log.context,
    segment,
    segment.offsetIndex.positionFor(offset),
    Math.min(segment.size, segment.readableBytes),
  );
  while (scan.next()) {
    if (lastOffset(scan.bytes, scan.at) >= offset) {
      const first = baseOffset(scan.bytes, scan.at);
      // A batch that starts below its segment is damage, and says nothing about this log's offsets.
      return { position: scan.position, endOffset: first < segment.baseOffset ? offset : Math.min(offset, first) };
    }
  }
  return { position: scan.nextPosition, endOffset: offset };
}

function truncateTail(log: Log, offset: number, end: number): void {
  const tailStart = log.tail.startOffset;
  if (tailStart < 0) return;
  if (end <= tailStart) {
    log.dropTail(0);
    return;
  }
  let index = log.tail.find(offset);
  if (index < 0) return;
  const entry = log.tail.at(index);
  if (entry.baseOffset < end) {
    const at = findBatch(entry.bytes, 0, entry.bytes.length, offset);
    log.context.tail.shrink(entry, at, end);
    index++;
  }
  log.dropTail(index);
}

function markExcessBytes(log: Log, segment: Segment, position: number): void {
  if (log.writer.busySegment === segment) {
    segment.pendingSize = segment.pendingSize < 0 ? position : Math.min(segment.pendingSize, position);
    return;
  }
  if (segment.writtenBytes <= position) return;
  segment.writtenBytes = position;
  segment.hasExcessBytes = true;
}

/**
 * Recomputes the segment's highest timestamp from the last time index entry and the batches from
 * the last offset index entry onwards.
 */
function refreshNewestTimestamp(log: Log, segment: Segment): void {
  segment.maxTimestamp = segment.timeIndex.lastTimestamp;
  segment.offsetOfMaxTimestamp = segment.timeIndex.lastOffset;
  visitBatches(log, segment, segment.offsetIndex.lastPosition, (bytes, at) => {
    const newest = maxTimestamp(bytes, at);
    if (newest > segment.maxTimestamp) {
      segment.maxTimestamp = newest;
      segment.offsetOfMaxTimestamp = lastOffset(bytes, at);
    }
  });
}
