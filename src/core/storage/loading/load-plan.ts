import { partitionLeaderEpoch } from "../../protocol/records/batch.ts";
import { MISFIT_SUFFIX, setAsideMisfits } from "../damage/misfits.ts";
import { INDEX_REPAIR, recordRepair } from "../damage/repair-stats.ts";
import { readBytes } from "../directories/meta-properties.ts";
import { readEpochCheckpoint } from "../files/checkpoint-file.ts";
import { readDamageFile } from "../files/damage-file.ts";
import {
  DAMAGE_FILE,
  LEADER_EPOCH_CHECKPOINT,
  LOG_SUFFIX,
  parseOffsetName,
  TRUNCATION_FILE,
} from "../files/file-names.ts";
import type { Announcement } from "../inventory/announcement-file.ts";
import { isOthersFolder, ownsFolder, takeOverFolder } from "../inventory/folder-owner.ts";
import type { ListedLog } from "../inventory/inventory.ts";
import type { WrittenEnd } from "../inventory/written-ends.ts";
import type { StoredJournal } from "../journal/stored-journal.ts";
import type { Log } from "../log.ts";
import type { Segment } from "../segment.ts";
import { ListedSegments } from "./listed-segments.ts";
import { attachSegment, readHeader, removeLeftovers, removeOrphans, scannedEndOffset } from "./stored-segments.ts";
import { firstIncomplete } from "./unsynced-records.ts";

/** Why a directory that has had an inventory is without one. Apache Kafka and earlier releases leave it outdated. */
export type InventoryLoss = "lost" | "outdated";

/** Information about a log that is available before the log is read. */
export interface LoadOptions {
  /** Whether the last shutdown was clean. If so, the log is complete and its indexes are valid. */
  readonly clean: boolean;
  /**
   * Recovery point from the checkpoint file. All data below it was durable and must still exist.
   */
  readonly recoveryPoint: number;
  /**
   * Written point from the checkpoint file; −1 if unknown. The data, indexes and producer snapshot
   * up to this offset were written during the current operating system boot. They may not have been
   * synced, so each counts only if its checksum matches.
   */
  readonly writtenPoint: number;
  /** Log start offset from the checkpoint file; 0 if there is no entry. */
  readonly logStartOffset: number;
  /** If present, offsets that are missing before or between the segments may be a loss. */
  readonly inventoryLoss?: InventoryLoss;
  /**
   * Whether data above the recovery point must be written again, because a failed sync may have
   * left it only in memory.
   */
  readonly mustRewrite: boolean;
  /** Whether a sync is known to have failed. */
  readonly syncFailed?: boolean;
  /** The log's entry in the inventory; absent if there is none. */
  readonly listed?: ListedLog;
  /** End that the log is known to have reached, beyond the two points above; absent if unknown. */
  readonly knownEnd?: WrittenEnd;
  /** What the log has announced in earlier runs. */
  readonly announcements?: readonly Announcement[];
  /** The journal of the log's directory, which may have records that were not synced in the segments. */
  readonly journal?: StoredJournal;
  /** Whether this is the metadata log, which is never compacted and is always read in full. */
  readonly isMetadata?: boolean;
}

/**
 * The first step of `LogLoader`. Compares a log's files with what is known about the log, and
 * decides which batches must be read again.
 */
export class LoadPlan {
  readonly log: Log;
  readonly options: LoadOptions;
  /**
   * Offset below which all data was durable. Invalid data below it means that the log is damaged.
   */
  durableEnd: number;
  /** Like `durableEnd`, but without the records that an earlier run already knew to be lost. */
  readonly storedEnd: number;
  /** Offset below which the indexes, the epochs and a producer snapshot were saved. */
  readonly savedEnd: number;
  /**
   * Offset of the damage that an earlier run recorded in `DAMAGE_FILE`; 0 if the file is
   * unreadable, −1 if it does not exist.
   */
  damagedFrom = -1;
  /**
   * Checksum of the batch header that an earlier run rejected there; −1 if none. The inventory no
   * longer has the evidence against that batch.
   */
  rejectedHeader = -1;
  /** Offset at which the previous run is known to have left the log; −1 if its files may go further. */
  exactEnd = -1;
  /** Offset from which the log has announced its batches; infinity if it has not. */
  announcedFrom: number;
  private readonly announcements: ReadonlyMap<number, readonly Announcement[]>;
  isClean: boolean;
  needsSync: boolean;
  /** Index of the first segment whose batches are checked. */
  recoverIndex = 0;
  /** Whether the check may start at an index entry instead of the start of that segment. */
  isPartial = false;
  /** Offset from which the producer state is rebuilt. */
  replayFrom = 0;

  constructor(log: Log, options: LoadOptions) {
    this.log = log;
    this.options = options;
    const { recoveryPoint, writtenPoint, knownEnd, listed } = options;
    this.storedEnd = Math.max(recoveryPoint, writtenPoint, knownEnd?.offset ?? 0, listed?.durablePoint ?? 0);
    this.durableEnd = this.storedEnd;
    // After a failed sync, any page above the recovery point may revert to the version on disk.
    this.savedEnd = Math.max(options.recoveryPoint, options.syncFailed ? 0 : options.writtenPoint);
    this.announcedFrom = listed?.announcedFrom ?? Number.POSITIVE_INFINITY;
    this.announcements = Map.groupBy(options.announcements ?? [], ({ offset }) => offset);
    this.isClean = options.clean;
    this.needsSync = options.syncFailed === true;
  }

  announcedAt(offset: number): readonly Announcement[] {
    return this.announcements.get(offset) ?? [];
  }

  /** Returns whether a follower has skipped exactly these offsets, to write the segment that begins at `to`. */
  isAnnouncedGap(from: number, to: number): boolean {
    const { offsets, segments } = this.log;
    // The inventory allows the gap before the segment is written, and then has the state of its compaction too.
    if (to > offsets.gaps.end || segments.segmentFor(to).writtenBytes === 0) return false;
    return this.announcedAt(to).some(({ previousEnd }) => previousEnd === from);
  }

  /** Attaches the segments to the log, and completes the plan. Yields after each segment. Throws DiskError. */
  *make(): Generator<void> {
    const { log, options } = this;
    const { disk, clock } = log.context.ports;
    const names = removeLeftovers(log);
    yield;
    let bases = names.map((name) => parseOffsetName(name, LOG_SUFFIX)).filter((base) => base >= 0);
    bases.sort((a, b) => a - b);
    const present = new Set(names);
    if (present.has(DAMAGE_FILE)) this.restoreDamage();
    if (options.listed?.lostEnd !== undefined && !ownsFolder(log))
      this.durableEnd = Math.max(this.durableEnd, options.listed.lostEnd);
    if (present.has(TRUNCATION_FILE) || this.damagedFrom >= 0) this.needsSync = true;
    const start = options.inventoryLoss === undefined ? options.logStartOffset : this.confirmedStart(bases);
    log.offsets.restore(start);
    log.segments.mayBeForeign = options.inventoryLoss === "lost" || options.listed?.mayBeForeign === true;
    log.offsets.gaps.restore(options.listed, options.knownEnd?.gapsEnd ?? 0);
    const mayBeTiered = log.context.hasTiers && options.isMetadata !== true;
    if (mayBeTiered) log.offsets.offloadBelow(options.listed?.segments[0]?.baseOffset ?? 0);
    this.restoreEpochs(Math.max(this.savedEnd, mayBeTiered ? (bases[0] ?? 0) : 0));
    log.snapshots.attach(names);
    const listed = options.listed === undefined ? null : new ListedSegments(log, options.listed, this.savedEnd);
    if (names.some((name) => name.endsWith(MISFIT_SUFFIX))) setAsideMisfits(log);
    const isForeign = isOthersFolder(log, names);
    bases = listed?.reconcile(bases, isForeign) ?? bases;
    if (isForeign) takeOverFolder(log, names);
    // `reconcile` replaces only the segments that were saved, but a gap must not raise the start either.
    const lacksListed = options.isMetadata !== true && listed?.startsBelow(bases[0]) === true;
    const lacksStart = (options.inventoryLoss !== undefined || lacksListed) && bases[0] > log.localLogStartOffset;
    if (lacksStart) {
      // Otherwise the gap would look like the end of the log, and all segments like a torn write.
      this.durableEnd = Math.max(this.durableEnd, bases[0]);
      bases.unshift(log.localLogStartOffset);
      disk.open(log.newSegment(bases[0], 0).path, true).close();
    }
    const unindexed = new Set<Segment | null>();
    for (const base of bases) {
      unindexed.add(attachSegment(log, base, this.isClean));
      yield;
    }
    removeOrphans(log, present, bases);
    yield;
    // The inventory of a clean stop is exact, so anything beyond it is not this log's, unless the
    // inventory is old.
    if (this.isClean && listed?.isExceeded() === true) {
      this.isClean = false;
      this.exactEnd = this.savedEnd;
    }
    if (bases.length === 0) {
      const segment = log.addSegment(log.localLogStartOffset, clock.wallMs());
      segment.file.open(true);
    }
    if (this.wasOpenInKafka()) this.announcedFrom = Number.POSITIVE_INFINITY;
    // If the topic turns out not to be tiered, `Tiers.configure` raises the start.
    if (mayBeTiered) log.offsets.offloadBelow(log.segments.first.baseOffset);
    else log.offsets.advanceStart(log.segments.first.baseOffset);
    if (lacksStart) {
      const detail = `the segments before ${log.segments.all[1].path} are missing`;
      log.holes.add(log.segments.first, { from: bases[0], to: bases[1], detail }, true);
    }
    const isIndexed = (segment: Segment): boolean => !unindexed.has(segment) || segment.size === 0;
    const hasOutdatedEpochs = this.hasOutdatedEpochs();
    if (hasOutdatedEpochs) this.isClean = false;
    // Only the inventory shows whether a transaction index is complete.
    const firstUnindexed =
      options.inventoryLoss === "lost" || hasOutdatedEpochs
        ? 0
        : log.segments.all.findIndex((each) => !isIndexed(each));
    const firstUnusable = listed?.compare(isIndexed) ?? firstUnindexed;
    const unsyncedFrom = Math.max(options.recoveryPoint, log.localLogStartOffset);
    const incomplete = yield* firstIncomplete(log, unsyncedFrom, this.savedEnd);
    this.planRecovery(firstUnusable < 0 ? incomplete : Math.min(firstUnusable, incomplete));
  }

  /**
   * Returns the log start offset, as far as the first segment or leader epoch confirms it. Its checkpoint file has no
   * checksum, and a start that damage has raised would delete the other replicas' records too.
   */
  private confirmedStart(bases: readonly number[]): number {
    const { log, options } = this;
    const epochs = readEpochCheckpoint(log.context.ports.disk, `${log.directory}/${LEADER_EPOCH_CHECKPOINT}`);
    const [firstEpoch, firstSegment] = [epochs?.[0]?.startOffset, bases[0] ?? 0];
    // Apache Kafka does not checkpoint a start that is the base offset of a segment, but it trims the epochs.
    const trimmed = options.inventoryLoss === "outdated" ? Math.min(firstEpoch ?? firstSegment, firstSegment) : 0;
    return Math.max(trimmed, Math.min(options.logStartOffset, Math.max(firstEpoch ?? 0, firstSegment)));
  }

  /**
   * Returns whether the last index has the full size to which Apache Kafka extends it. If both programs have crashed,
   * nothing else shows that Apache Kafka has written the log since the inventory.
   */
  private wasOpenInKafka(): boolean {
    const { activeSegment, config } = this.log;
    const { offsetIndex } = activeSegment;
    return offsetIndex.count >= Math.floor(config.segmentIndexBytes / 8) && offsetIndex.uncheckedLast?.position === 0;
  }

  /** Loads the leader epochs. The inventory's below `end` come first, because Kafka's file has no checksum. */
  private restoreEpochs(end: number): void {
    const { log, options } = this;
    const { disk, logger } = log.context.ports;
    const path = `${log.directory}/${LEADER_EPOCH_CHECKPOINT}`;
    const stored = readEpochCheckpoint(disk, path);
    // Apache Kafka leaves the file empty until the log has an epoch.
    if (stored === null && (options.listed !== undefined || readBytes(disk, path)?.length !== 0))
      logger.warn("A leader epoch checkpoint is damaged and will be rebuilt.", { path: log.directory });
    log.epochs.restore(stored ?? []);
    if (options.isMetadata === true) log.epochs.clear();
    else if (options.listed !== undefined)
      log.epochs.replace(options.listed.epochs.filter(({ startOffset }) => startOffset < end));
  }

  /**
   * Returns whether a batch that would not be read again is newer than the epoch checkpoint. Without
   * an inventory, nothing else shows that this file has gone back in time.
   */
  private hasOutdatedEpochs(): boolean {
    const { log, options } = this;
    if (options.listed !== undefined || log.epochs.latestEpoch < 0) return false;
    const last = log.segments.all.findLast(
      ({ baseOffset, writtenBytes }) => writtenBytes > 0 && (this.isClean || baseOffset < this.savedEnd),
    );
    const header = last === undefined ? null : readHeader(last, 0);
    return header !== null && partitionLeaderEpoch(header, 0) > log.epochs.latestEpoch;
  }

  private restoreDamage(): void {
    const { offset, expectedEnd, rejectedHeader } = readDamageFile(this.log);
    this.damagedFrom = offset;
    this.rejectedHeader = rejectedHeader;
    this.durableEnd = Math.max(this.durableEnd, expectedEnd);
    this.isClean = false;
  }

  /** Determines the offsets from which the log is recovered and the producer state is rebuilt. */
  private planRecovery(firstUnusable: number): void {
    const { log, options } = this;
    let start: number;
    if (this.isClean) {
      this.recoverIndex = log.segments.all.length - 1;
      this.isPartial = true;
      start = Number.MAX_SAFE_INTEGER;
    } else {
      start = Math.max(this.savedEnd, log.segments.first.baseOffset);
      this.isPartial = !options.syncFailed && options.writtenPoint >= options.recoveryPoint && this.damagedFrom < 0;
      if (this.damagedFrom >= 0) start = Math.min(start, this.damagedFrom);
      this.recoverIndex = log.segments.indexFor(start);
    }
    let firstWrong = Math.min(firstUnusable, this.firstOverlap());
    const { offsetIndex, size } = log.segments.all[this.recoverIndex];
    if (this.isPartial && !offsetIndex.isPlausible(size)) firstWrong = Math.min(firstWrong, this.recoverIndex);
    if (this.isClean && firstWrong <= this.recoverIndex) {
      log.context.repairStats.indexesRebuilt++;
      recordRepair(log, INDEX_REPAIR);
    }
    if (firstWrong <= this.recoverIndex) {
      this.recoverIndex = firstWrong;
      this.isPartial = false;
      start = Math.min(start, log.segments.all[firstWrong].baseOffset);
    }
    const synced = Math.min(this.recoverIndex, log.segments.indexFor(options.recoveryPoint));
    for (let i = 0; i < synced; i++) {
      const segment = log.segments.all[i];
      segment.dirty = false;
      segment.indexesDirty = false;
      segment.nameDirty = false;
    }
    // A power failure can bring back deleted segments, but the snapshot at the log's start must outlast their recovery.
    const { localLogStartOffset } = log;
    if (!this.isClean) log.snapshots.removeAbove(Math.max(start, localLogStartOffset));
    // A snapshot from the middle of a segment does not include earlier aborted transactions, and a
    // power failure may have destroyed the transaction index. In that case, the producer state is
    // rebuilt from the start of the segment.
    const isIndexed = this.isClean || this.isPartial;
    const snapshotMax = isIndexed ? start : Math.min(start, log.segments.all[this.recoverIndex].baseOffset);
    log.snapshots.load(log.producers, Math.max(snapshotMax, localLogStartOffset), localLogStartOffset);
    this.replayFrom = log.producers.endOffset;
  }

  /**
   * Returns the index of the first segment that overlaps the next one, or the number of segments if
   * none does. An overlap occurs if a power failure undid the removal of some segments.
   */
  private firstOverlap(): number {
    const segments = this.log.segments.all;
    if (this.isClean) return segments.length;
    for (let i = 0; i + 1 < segments.length; i++) {
      const next = segments[i + 1].baseOffset;
      // The inventory has already confirmed the size of this segment.
      if (this.options.listed !== undefined && next <= this.savedEnd && segments[i].maxTimestamp !== -2) continue;
      if ((segments[i].offsetIndex.uncheckedLast?.offset ?? -1) >= next) return i;
      if (i + 1 === this.recoverIndex && scannedEndOffset(this.log, segments[i]) > next) return i;
    }
    return segments.length;
  }
}
