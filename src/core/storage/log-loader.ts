import {
  BATCH_HEADER_BYTES,
  baseOffset,
  batchBytes,
  computeCrc,
  crc,
  lastOffset,
  MAGIC_AT,
  partitionLeaderEpoch,
  producerId,
} from "../protocol/records/batch.js";
import { FOREIGN_FILE } from "./damage/batch-placement.js";
import { checksum } from "./damage/checksum.js";
import { readDamageFile, removeDamageFile, writeDamageFile } from "./damage/damage-file.js";
import { isOthersFolder, ownsFolder, takeOverFolder } from "./damage/folder-owner.js";
import type { ListedLog } from "./damage/inventory.js";
import { ListedSegments } from "./damage/listed-segments.js";
import { findNextBatch } from "./damage/next-batch.js";
import { SetAsideFolder } from "./damage/set-aside.js";
import type { WrittenEnd } from "./damage/written-ends.js";
import {
  attachSegment,
  readHeader,
  removeLeftovers,
  removeOrphans,
  rewriteFrom,
  scannedEndOffset,
} from "./directories/stored-segments.js";
import { readEpochCheckpoint } from "./files/checkpoint-file.js";
import {
  DAMAGE_FILE,
  DELETED_FILE_SUFFIX,
  LEADER_EPOCH_CHECKPOINT,
  LOG_SUFFIX,
  parseOffsetName,
  TRUNCATION_FILE,
} from "./files/file-names.js";
import { Log } from "./log.js";
import type { LogConfig } from "./log-config.js";
import type { LogContext, LogIdentity } from "./log-context.js";
import type { LogDamage } from "./log-listener.js";
import { rebuildProducers } from "./log-replay.js";
import { SegmentScan } from "./log-scan.js";
import type { Segment } from "./segment.js";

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
   * up to this offset were written during the current operating system boot, so they must still
   * exist.
   */
  readonly writtenPoint: number;
  /** Log start offset from the checkpoint file; 0 if there is no entry. */
  readonly logStartOffset: number;
  /** Whether, without an inventory, a first segment above `logStartOffset` still proves a loss. */
  readonly isStartKnown?: boolean;
  /**
   * Whether data above the recovery point must be written again, because a failed sync may have
   * left it only in memory.
   */
  readonly mustRewrite: boolean;
  /** The log's entry in the inventory; absent if there is none. */
  readonly listed?: ListedLog;
  /** End that the log is known to have reached, beyond the two points above; absent if unknown. */
  readonly knownEnd?: WrittenEnd;
  /** Whether the previous run is known to have written nothing to the log. */
  readonly isEmpty?: boolean;
  /** Whether this is the metadata log, which is never compacted and is always read in full. */
  readonly isMetadata?: boolean;
}

/** Number of bytes to scan in one step. This amount takes a few milliseconds. */
const STEP_BYTES = 2097152;
const REJECTED = "an earlier start rejected a batch";
const UNEXPECTED = "a batch follows the end at which the broker stopped";
const WRONG_OFFSET = "a batch has the wrong offset";
const MAX_RELATIVE_OFFSET = 2147483647;

/**
 * Loads a log from its directory. After a clean shutdown, the loader reads only the end of the last
 * segment. Otherwise it checks every batch above the recovery point, rebuilds the indexes and the
 * producer state, and truncates an incomplete tail. Damaged data that was durable is not truncated.
 * It becomes a hole if intact batches follow it, and otherwise the log is marked as damaged. Call
 * `step()` until it returns true. Throws DiskError. Longer than 500 lines because all recovery
 * steps share the current position in the log.
 */
export class LogLoader {
  readonly log: Log;
  private readonly context: LogContext;
  private readonly options: LoadOptions;
  /**
   * Offset below which all data was durable. Invalid data below it means that the log is damaged.
   */
  private durableEnd: number;
  /** Offset below which the indexes, the epochs and a producer snapshot were saved. */
  private readonly savedEnd: number;
  /**
   * Offset of the damage that an earlier run recorded in `DAMAGE_FILE`; 0 if the file is
   * unreadable, −1 if it does not exist.
   */
  private damagedFrom = -1;
  /**
   * Checksum of the batch header that an earlier run rejected there; −1 if none. The inventory no
   * longer has the evidence against that batch.
   */
  private rejectedHeader = -1;
  /** Leader epoch of the last checked batch; −1 if there is none. */
  private lastEpoch = -1;
  /** Offset at which the previous run is known to have left the log; −1 if its files may go further. */
  private exactEnd: number;
  private mustRebuildEpochs = false;
  private isClean: boolean;
  private isOpen = false;
  /** Index of the current segment. The fields below track the progress of reading it. */
  private index = 0;
  private recoverIndex = 0;
  private scan: SegmentScan | null = null;
  private fileBytes = 0;
  private replayFrom = 0;
  private nextOffset = 0;
  /** Last offset of the batch at which a partial recovery starts; −1 once that batch is read. */
  private indexedOffset = -1;
  private isPartial = false;
  private startPosition = -1;
  private truncatedBytes = 0;
  private truncatedFrom = -1;
  private needsSync: boolean;
  private damage: LogDamage | null = null;

  constructor(context: LogContext, identity: LogIdentity, config: LogConfig, options: LoadOptions) {
    this.log = new Log(context, identity, config);
    this.context = context;
    this.options = options;
    this.durableEnd = Math.max(options.recoveryPoint, options.writtenPoint, options.knownEnd?.offset ?? 0);
    // After a failed sync, any page above the recovery point may revert to the version on disk.
    this.savedEnd = Math.max(options.recoveryPoint, options.mustRewrite ? 0 : options.writtenPoint);
    this.exactEnd = options.isEmpty === true ? 0 : -1;
    this.isClean = options.clean;
    this.needsSync = options.mustRewrite && !options.clean;
  }

  /** Runs the next few milliseconds of loading. Returns true once the log is loaded. */
  step(): boolean {
    if (!this.isOpen) {
      this.open();
      this.isOpen = true;
      return false;
    }
    if (this.index < this.log.segments.all.length) {
      if (this.index < this.recoverIndex) this.replay();
      else this.recover();
      return false;
    }
    this.finish();
    return true;
  }

  private open(): void {
    const { log, options } = this;
    const { disk, clock } = this.context.ports;
    const names = removeLeftovers(log);
    let bases = names.map((name) => parseOffsetName(name, LOG_SUFFIX)).filter((base) => base >= 0);
    bases.sort((a, b) => a - b);
    const present = new Set(names);
    if (present.has(DAMAGE_FILE)) this.restoreDamage();
    if (options.listed?.lostEnd !== undefined && !ownsFolder(log))
      this.durableEnd = Math.max(this.durableEnd, options.listed.lostEnd);
    if (present.has(TRUNCATION_FILE) || this.damagedFrom >= 0) this.needsSync = true;
    const gapsEnd = Math.max(options.listed?.gapsEnd ?? 0, options.knownEnd?.gapsEnd ?? 0);
    log.offsets.restore(options.logStartOffset, gapsEnd, options.listed?.checkedFrom ?? Number.MAX_SAFE_INTEGER);
    this.restoreEpochs();
    log.snapshots.attach(names);
    const listed = options.listed === undefined ? null : new ListedSegments(log, options.listed, this.savedEnd);
    const isForeign = isOthersFolder(log, names);
    bases = listed?.reconcile(bases, isForeign) ?? bases;
    if (isForeign) takeOverFolder(log, names);
    const lacksStart = options.isStartKnown === true && bases[0] > options.logStartOffset;
    if (lacksStart) {
      bases.unshift(options.logStartOffset);
      disk.open(log.newSegment(bases[0], 0).path, true).close();
    }
    const unindexed = new Set(
      bases.map((base) => attachSegment(log, base, this.isClean)).filter((segment) => segment !== null),
    );
    removeOrphans(log, present, bases);
    // The inventory of a clean stop is exact, so anything beyond it is not this log's, unless the
    // inventory is old.
    if (this.isClean && listed?.isExceeded() === true) {
      this.isClean = false;
      this.exactEnd = this.savedEnd;
    }
    if (bases.length === 0) {
      const segment = log.addSegment(options.logStartOffset, clock.wallMs());
      segment.file.open(true);
    }
    log.offsets.advanceStart(log.segments.first.baseOffset);
    if (lacksStart) {
      const detail = `the segments before ${log.segments.all[1].path} are missing`;
      log.holes.add(log.segments.first, { from: bases[0], to: bases[1], detail }, true);
    }
    const isIndexed = (segment: Segment): boolean => !unindexed.has(segment) || segment.size === 0;
    this.planRecovery(listed?.compare(isIndexed) ?? log.segments.all.findIndex((segment) => !isIndexed(segment)));
  }

  /** Loads the leader epochs. The inventory's come first, because Kafka's file has no checksum. */
  private restoreEpochs(): void {
    const { log, options } = this;
    const { disk, logger } = this.context.ports;
    const stored = readEpochCheckpoint(disk, `${log.directory}/${LEADER_EPOCH_CHECKPOINT}`);
    if (stored === null)
      logger.warn("A leader epoch checkpoint is damaged and will be rebuilt.", { path: log.directory });
    log.epochs.restore(stored ?? []);
    if (options.isMetadata === true) log.epochs.clear();
    else if (options.listed !== undefined)
      log.epochs.replace(options.listed.epochs.filter(({ startOffset }) => startOffset < this.savedEnd));
  }

  private restoreDamage(): void {
    const { offset, expectedEnd, rejectedHeader } = readDamageFile(this.log);
    this.damagedFrom = offset;
    this.rejectedHeader = rejectedHeader;
    this.durableEnd = Math.max(this.durableEnd, expectedEnd);
    this.isClean = false;
  }

  /** Determines the offsets from which the log is recovered and the producer state is rebuilt. */
  private planRecovery(firstUnindexed: number): void {
    const { log, options } = this;
    let start: number;
    if (this.isClean) {
      this.recoverIndex = log.segments.all.length - 1;
      this.isPartial = true;
      start = Number.MAX_SAFE_INTEGER;
    } else {
      start = Math.max(this.savedEnd, log.segments.first.baseOffset);
      this.isPartial = !options.mustRewrite && options.writtenPoint >= options.recoveryPoint && this.damagedFrom < 0;
      if (this.damagedFrom >= 0) start = Math.min(start, this.damagedFrom);
      this.recoverIndex = log.segments.indexFor(start);
    }
    let firstWrong = firstUnindexed >= 0 ? Math.min(firstUnindexed, this.firstOverlap()) : this.firstOverlap();
    const { offsetIndex, size } = log.segments.all[this.recoverIndex];
    if (this.isPartial && !offsetIndex.isPlausible(size)) firstWrong = Math.min(firstWrong, this.recoverIndex);
    if (this.isClean && firstWrong <= this.recoverIndex) this.context.repairStats.indexesRebuilt++;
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
    if (!this.isClean) log.snapshots.removeAbove(start);
    // A snapshot from the middle of a segment does not include earlier aborted transactions, and a
    // power failure may have destroyed the transaction index. In that case, the producer state is
    // rebuilt from the start of the segment.
    const isIndexed = this.isClean || this.isPartial;
    const snapshotMax = isIndexed ? start : Math.min(start, log.segments.all[this.recoverIndex].baseOffset);
    log.snapshots.load(log.producers, snapshotMax, log.localLogStartOffset);
    this.replayFrom = log.producers.endOffset;
    this.nextOffset = log.segments.all[this.recoverIndex].baseOffset;
    this.index = Math.min(log.segments.indexFor(this.replayFrom), this.recoverIndex);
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
      if (segments[i].offsetIndex.lastOffset >= next) return i;
      if (i + 1 === this.recoverIndex && scannedEndOffset(this.log, segments[i]) > next) return i;
    }
    return segments.length;
  }

  /** Updates the producer state from a segment that needs no recovery. */
  private replay(): void {
    const { log } = this;
    const segment = log.segments.all[this.index];
    if ((log.holes.of(segment)?.holes.length ?? 0) > 0) {
      // Nothing in the file can be trusted. It is replayed after its repair.
      this.index++;
      return;
    }
    if (this.scan === null) {
      const position =
        this.replayFrom > segment.baseOffset ? Math.max(0, segment.offsetIndex.positionFor(this.replayFrom)) : 0;
      this.scan = new SegmentScan(this.context, segment, position, segment.writtenBytes);
    }
    const scan = this.scan;
    const until = scan.nextPosition + STEP_BYTES;
    while (scan.nextPosition < until) {
      const hasNext = scan.next();
      if (!hasNext || crc(scan.bytes, scan.at) !== computeCrc(this.context.ports.digest, scan.bytes, scan.at)) {
        const flaw = hasNext ? "a batch does not match its CRC" : scan.flaw;
        const hole = {
          from: segment.baseOffset,
          to: log.segments.endOffsetOf(segment),
          detail: `${flaw}, in ${segment.path}`,
        };
        if (flaw !== null) log.holes.add(segment, hole, false);
        this.scan = null;
        this.index++;
        return;
      }
      this.updateProducers(scan.bytes, scan.at);
    }
  }

  private updateProducers(bytes: Uint8Array, at: number, segment: Segment | null = null): void {
    const { producers } = this.log;
    if (lastOffset(bytes, at) < producers.endOffset) return;
    if (producerId(bytes, at) < 0) {
      producers.endOffset = lastOffset(bytes, at) + 1;
      return;
    }
    const completed = producers.update(bytes, at, this.context.cursor);
    if (segment !== null && completed?.isAborted) {
      segment.transactionIndex.append(
        completed.producerId,
        completed.firstOffset,
        completed.lastOffset,
        completed.lastStableOffset,
      );
    }
  }

  /**
   * Checks the batches of a segment. Valid batches are indexed, and the log ends at the first
   * invalid one.
   */
  private recover(): void {
    const { log } = this;
    const segment = log.segments.all[this.index];
    if (this.scan === null) this.scan = this.startRecovery(segment);
    const scan = this.scan;
    const until = scan.nextPosition + STEP_BYTES;
    let flaw: string | null = null;
    while (scan.nextPosition < until) {
      if (!scan.next()) {
        flaw = scan.flaw;
        if (flaw === null) {
          this.endSegment(segment);
          return;
        }
        break;
      }
      const { bytes, at } = scan;
      const first = baseOffset(bytes, at);
      flaw = this.flawOf(segment, bytes, at);
      if (flaw !== null) break;
      if (first > this.nextOffset && this.indexedOffset < 0 && first >= log.offsets.checkedFrom)
        log.offsets.allowGapsBelow(first);
      this.indexedOffset = -1;
      this.nextOffset = lastOffset(bytes, at) + 1;
      segment.append(bytes, at, log.config);
      const epoch = partitionLeaderEpoch(bytes, at);
      this.lastEpoch = epoch;
      if (this.mustRebuildEpochs) {
        // All batches from here on are read again, so their epochs are rebuilt too.
        this.mustRebuildEpochs = false;
        log.epochs.truncateFromEnd(Math.max(first, 1));
      }
      if (epoch > log.epochs.latestEpoch) log.epochs.assign(epoch, first);
      this.updateProducers(bytes, at, segment);
    }
    if (flaw === null) return;
    if (this.isPartial && segment.size === this.startPosition && this.startPosition > 0) {
      // There is no valid batch where the index points. The index may be wrong, so read the segment
      // from its start.
      this.isPartial = false;
      this.scan = null;
      return;
    }
    const next = log.segments.all[this.index + 1];
    if (next !== undefined && next.baseOffset === this.nextOffset) this.repeatTruncation(segment, flaw);
    else if (!this.skipHole(segment, flaw)) this.endAt(segment, flaw);
  }

  /** Returns why a batch cannot continue the log, or null if it can. */
  private flawOf(segment: Segment, bytes: Uint8Array, at: number): string | null {
    const { log, nextOffset, indexedOffset } = this;
    const { listed, knownEnd } = this.options;
    const first = baseOffset(bytes, at);
    const last = lastOffset(bytes, at);
    const epoch = partitionLeaderEpoch(bytes, at);
    if (crc(bytes, at) !== computeCrc(this.context.ports.digest, bytes, at)) return "a batch does not match its CRC";
    if (segment.size === 0 && segment.isForeign(bytes, at, 0)) return FOREIGN_FILE;
    if (nextOffset === this.damagedFrom && checksum(bytes, at, at + BATCH_HEADER_BYTES) === this.rejectedHeader) {
      return REJECTED;
    }
    if (nextOffset === this.exactEnd) return UNEXPECTED;
    if (first < nextOffset) return `a batch starts at offset ${first}, below ${nextOffset}`;
    if (last - segment.baseOffset > MAX_RELATIVE_OFFSET) return "an offset is out of range";
    const isInPlace =
      indexedOffset < 0
        ? first === nextOffset || this.mayHaveGap(first)
        : last === indexedOffset || (last < indexedOffset && indexedOffset < log.offsets.checkedFrom);
    if (!isInPlace) return `${WRONG_OFFSET} ${first}`;
    if (segment.isForeign(bytes, at, segment.size)) return FOREIGN_FILE;
    if (epoch < this.lastEpoch) return "a leader epoch decreases";
    const isListed =
      listed !== undefined &&
      first < this.savedEnd &&
      first >= Math.max(log.offsets.checkedFrom, log.offsets.gapsEnd, log.localLogStartOffset);
    const isWrong = isListed
      ? epoch !== log.epochs.epochForOffset(first)
      : knownEnd !== undefined && first < knownEnd.offset && epoch > knownEnd.epoch;
    const isSpike = !isListed && epoch > log.epochs.epochForOffset(first) && this.fallsBack(segment, bytes, at);
    return (isWrong || isSpike) && epoch !== -1 ? `a batch has the wrong leader epoch ${epoch}` : null;
  }

  /** Returns whether the next batch continues this one with a lower epoch, as if a bit had raised this one's. */
  private fallsBack(segment: Segment, bytes: Uint8Array, at: number): boolean {
    const end = segment.size + batchBytes(bytes, at);
    const following = end < this.fileBytes ? undefined : this.log.segments.all[this.index + 1];
    const next = following === undefined ? readHeader(segment, end) : readHeader(following, 0);
    if (next === null || baseOffset(next, 0) !== lastOffset(bytes, at) + 1 || next[MAGIC_AT] !== 2) return false;
    const epoch = partitionLeaderEpoch(next, 0);
    const known = this.log.epochs.epochForOffset(baseOffset(bytes, at));
    return epoch < partitionLeaderEpoch(bytes, at) && epoch >= Math.max(0, known);
  }

  /** Returns whether the offsets from the current one to `offset` may be missing without a loss. */
  private mayHaveGap(offset: number): boolean {
    const { log, nextOffset, options } = this;
    if (offset <= log.localLogStartOffset) return true;
    if (options.isMetadata === true) return false;
    return offset <= log.offsets.gapsEnd || nextOffset < log.offsets.checkedFrom;
  }

  /**
   * Continues after damaged bytes in the durable part of the log, and records them as a hole.
   * Returns false if nothing durable follows them.
   */
  private skipHole(segment: Segment, flaw: string): boolean {
    const { log, durableEnd, nextOffset: from } = this;
    if (from >= durableEnd) return false;
    const nextBase = log.segments.all[this.index + 1]?.baseOffset ?? Number.MAX_SAFE_INTEGER;
    const position = segment.size;
    const search = {
      position,
      limit: this.fileBytes,
      minOffset: from + 1,
      maxOffset: Math.min(durableEnd, nextBase - 1),
    };
    const found = flaw === FOREIGN_FILE || flaw === REJECTED ? null : findNextBatch(this.context, segment, search);
    if (found === null && nextBase > durableEnd) return false;
    const to = found?.baseOffset ?? nextBase;
    log.holes.add(segment, { from, to, detail: `${flaw}, in ${segment.path} at ${position}` }, found === null);
    if (found !== null) this.guessEpochOfHole(segment, position, found.position);
    if (position === 0 && this.options.listed === undefined) segment.firstCrc = -1;
    this.nextOffset = to;
    this.indexedOffset = -1;
    this.startPosition = -1;
    segment.size = found?.position ?? this.fileBytes;
    // Index the next batch, so that a read can start after the hole.
    segment.nextOffset = -1;
    if (found === null) this.endSegment(segment);
    else this.scan = new SegmentScan(this.context, segment, found.position, this.fileBytes);
    return true;
  }

  /**
   * Takes the epoch of a hole that is newer than the saved epochs from the batches around it. After
   * a wrong guess, no replica can fill the hole, and the log is fetched again from there.
   */
  private guessEpochOfHole(segment: Segment, position: number, nextPosition: number): void {
    const { log, nextOffset } = this;
    if (nextOffset < this.savedEnd) return;
    const [own, next] = [position, nextPosition].map((at) => {
      const header = readHeader(segment, at);
      return header === null ? -1 : partitionLeaderEpoch(header, 0);
    });
    const previous = log.epochs.latestEpoch;
    if (next > (this.options.knownEnd?.epoch ?? next)) return;
    if (own > previous && own <= next) log.epochs.assign(own, nextOffset);
    else if (previous < 0 && next >= 0) log.epochs.assign(next, nextOffset);
  }

  /**
   * Truncates a segment at its first invalid batch if the next segment continues exactly there. In
   * that case, the segment had already been truncated, but a power failure undid the truncation.
   */
  private repeatTruncation(segment: Segment, flaw: string): void {
    this.recordTruncation();
    const file = segment.file.open(false);
    file.truncate(segment.size);
    file.syncSync();
    segment.writtenBytes = segment.size;
    this.context.ports.logger.warn(
      "Removed extra bytes at the end of a segment; the log continues in the next segment.",
      {
        path: segment.path,
        position: segment.size,
        flaw,
      },
    );
    this.endSegment(segment);
  }

  /**
   * Writes a marker file to record that a truncation must be synced. If this run is killed before
   * the sync, the next run finds the marker and performs the sync.
   */
  private recordTruncation(): void {
    this.needsSync = true;
    this.context.ports.disk.open(`${this.log.directory}/${TRUNCATION_FILE}`, true).close();
  }

  private startRecovery(segment: Segment): SegmentScan {
    const { log } = this;
    this.fileBytes = segment.writtenBytes;
    let position = 0;
    const { offsetIndex, timeIndex, transactionIndex } = segment;
    if (this.isPartial && this.index === this.recoverIndex && offsetIndex.count > 0) {
      // Start early enough to rebuild the producer state, which requires every batch after its
      // snapshot.
      const from = Math.min(this.isClean ? Number.MAX_SAFE_INTEGER : this.savedEnd, log.producers.endOffset);
      const entry = offsetIndex.floor(from - 1);
      if (entry >= 0 && offsetIndex.positionAt(entry) < segment.writtenBytes) {
        position = offsetIndex.positionAt(entry);
        const indexed = offsetIndex.offsetAt(entry);
        this.indexedOffset = position === 0 ? -1 : indexed;
        segment.nextOffset = Number.NaN;
        if (!this.isClean || entry < offsetIndex.count - 1) {
          offsetIndex.truncateTo(indexed + 1);
          timeIndex.truncateTo(indexed + 1);
        }
        // The batch at this position starts after the previous index entry, so any lower offset
        // would be invalid.
        this.nextOffset = entry > 0 ? offsetIndex.offsetAt(entry - 1) + 1 : segment.baseOffset;
        segment.maxTimestamp = timeIndex.lastTimestamp;
        segment.offsetOfMaxTimestamp = timeIndex.lastOffset;
      }
    }
    if (position === 0) {
      offsetIndex.reset();
      timeIndex.reset();
      if (log.producers.endOffset <= segment.baseOffset) transactionIndex.reset();
      if (log.holes.of(segment)?.holes.length === 0) log.holes.remove(segment);
      if (this.options.listed === undefined || segment.baseOffset >= this.savedEnd) {
        // The inventory does not know which batch should come first.
        const noted = this.options.knownEnd?.firstBatch;
        segment.firstCrc = noted?.segment === segment.baseOffset ? noted.crc : -1;
      }
      this.indexedOffset = -1;
      segment.nextOffset = segment.baseOffset;
      segment.maxTimestamp = -1;
      segment.offsetOfMaxTimestamp = segment.baseOffset;
      segment.firstTimestamp = -1;
      this.nextOffset = Math.max(this.index === this.recoverIndex ? 0 : this.nextOffset, segment.baseOffset);
    }
    this.mustRebuildEpochs =
      !this.isClean &&
      this.index === this.recoverIndex &&
      this.options.listed === undefined &&
      this.options.isMetadata !== true;
    transactionIndex.truncateTo(Math.max(log.producers.endOffset, segment.baseOffset));
    segment.size = position;
    segment.bytesSinceIndexEntry = 0;
    this.startPosition = position;
    return new SegmentScan(this.context, segment, position, segment.writtenBytes);
  }

  private endSegment(segment: Segment): void {
    this.scan = null;
    this.index++;
    if (this.index < this.log.segments.all.length) {
      segment.completeTimeIndex();
      segment.saveIndexes();
      segment.releaseIndexes();
      const next = this.log.segments.all[this.index];
      if (next.baseOffset < this.nextOffset) this.endAt(segment, "a segment overlaps the next one");
      else if (next.baseOffset > this.nextOffset) this.crossGap(segment, next.baseOffset);
    }
  }

  /** Handles offsets that are missing between `segment` and the next one, which starts at `to`. */
  private crossGap(segment: Segment, to: number): void {
    const { log, nextOffset: from } = this;
    const flaw = "a segment is missing or ends too early";
    if (from >= this.durableEnd) this.endAt(segment, flaw);
    else if (this.mayHaveGap(to)) log.offsets.allowGapsBelow(from < log.offsets.checkedFrom ? 0 : to);
    else if (to > this.durableEnd) this.endAt(segment, flaw);
    else log.holes.add(segment, { from, to, detail: `${flaw}, in ${segment.path}` }, true);
  }

  /** Ends the log at the current size of `segment`, and removes all later segments. */
  private endAt(segment: Segment, flaw: string): void {
    const { log } = this;
    const { disk, logger } = this.context.ports;
    this.recordTruncation();
    const position = segment.size;
    const at = log.segments.all.indexOf(segment);
    const later = log.segments.removeFrom(at + 1);
    const lost = this.fileBytes - position;
    // No torn write leaves an intact batch after a gap. It was moved by damage, or this follower was
    // copying a compacted log and had not listed the gap yet.
    const { knownEnd, isMetadata } = this.options;
    const isSuspect = flaw.startsWith(WRONG_OFFSET) && knownEnd === undefined && isMetadata !== true;
    const isDamage = this.nextOffset < this.durableEnd || isSuspect || flaw === REJECTED || flaw === UNEXPECTED;
    const header = isDamage ? readHeader(segment, position) : null;
    this.rejectedHeader = header === null ? -1 : checksum(header);
    const kept = isDamage ? later.filter(({ size }) => size > 0) : [];
    if (kept.length > 0) {
      // The damage file comes first, because the log will look complete without these segments.
      this.recordDamage(this.nextOffset);
      const from = kept[0].baseOffset;
      const folder = new SetAsideFolder(log, from, Math.max(from, this.durableEnd), "the log is damaged before them");
      for (const other of kept.toReversed()) folder.move(other);
    }
    for (const other of later) {
      other.isRemoved = true;
      other.closeFile();
      for (const path of other.renameFiles(DELETED_FILE_SUFFIX)) disk.remove(path);
    }
    if (position === 0) segment.firstCrc = -1;
    segment.writtenBytes = position;
    if (isDamage) {
      segment.hasExcessBytes = true;
      this.damage = {
        offset: this.nextOffset,
        reason: "bad bytes",
        expectedEnd: this.durableEnd,
        detail: `${flaw}, in ${segment.path} at ${position}`,
      };
      this.recordDamage(this.nextOffset);
      logger.error("A log is damaged below its durable end; this replica cannot lead until it has caught up again.", {
        topic: log.topic,
        partition: log.partition,
        offset: this.nextOffset,
        durableEnd: this.durableEnd,
        detail: this.damage.detail,
      });
    } else {
      this.truncatedBytes += lost;
      this.truncatedFrom = this.nextOffset;
      segment.file.open(false).truncate(position);
      logger.warn("A log's incomplete end was truncated; it was never durable.", {
        topic: log.topic,
        partition: log.partition,
        offset: this.nextOffset,
        bytes: lost,
        segments: later.length,
        flaw,
      });
    }
    this.scan = null;
    this.index = log.segments.all.length;
  }

  private recordDamage(offset: number): void {
    // The voter file remembers the end of the metadata log.
    if (this.options.isMetadata === true) return;
    writeDamageFile(this.log, { offset, expectedEnd: this.durableEnd, rejectedHeader: this.rejectedHeader });
  }

  private finish(): void {
    const { log, options } = this;
    if (options.mustRewrite) rewriteFrom(log, options.recoveryPoint);
    const end = this.nextOffset;
    log.offsets.onLoaded(end, this.isClean ? end : Math.min(options.recoveryPoint, end));
    if (end < this.durableEnd && log.localLogStartOffset < this.durableEnd && this.damage === null) {
      this.recordDamage(end);
      this.damage = {
        offset: end,
        reason: "missing bytes",
        expectedEnd: this.durableEnd,
        detail: `the log ends at ${end}, but was durable up to ${this.durableEnd}`,
      };
      this.context.ports.logger.error(
        "A log lost records that were durable; this replica cannot lead until it has caught up again.",
        {
          topic: log.topic,
          partition: log.partition,
          offset: end,
          durableEnd: this.durableEnd,
        },
      );
    }
    if (this.damagedFrom >= 0 && this.damage === null) removeDamageFile(log);
    this.requireReplayAfterHoles();
    if (this.damage !== null) this.context.repairStats.logsDamaged++;
    const { isClean: clean, truncatedBytes, truncatedFrom, needsSync } = this;
    log.onLoaded({ clean, truncatedBytes, truncatedFrom, needsSync }, this.damage);
    log.epochs.truncateFromEnd(end);
    log.activeSegment.forgetLandmarkFrom(end);
    // The index may be from before the log lost its end.
    if (this.damage !== null) log.activeSegment.transactionIndex.truncateTo(end);
    if (log.producers.endOffset > end) rebuildProducers(log);
    log.producers.endOffset = end;
    log.snapshots.removeStrays(log.segments.baseOffsets());
    if (log.localLogStartOffset > end) log.truncateFullyAndStartAt(log.localLogStartOffset);
    log.epochs.truncateFromStart(log.logStartOffset);
    log.offsets.setHighWatermark(log.logStartOffset);
    // The next inventory describes the files, so they must have the entries that were rebuilt.
    if (end > log.activeSegment.baseOffset) log.activeSegment.saveIndexes();
    for (const segment of log.segments.all) {
      segment.releaseIndexes();
      segment.closeFile();
    }
    log.checkpoint.onLoaded(options.recoveryPoint, options.writtenPoint, end, clean && log.damage === null);
  }

  /** Keeps the log out of service if its producer state or a transaction index lacks a hole's batches. */
  private requireReplayAfterHoles(): void {
    const { log } = this;
    const first = log.holes.segments.find((segment) =>
      log.holes.of(segment)?.holes.some(({ to }) => to > this.replayFrom),
    );
    if (first !== undefined) {
      for (const segment of log.segments.all.slice(log.segments.all.indexOf(first))) segment.needsReplay = true;
      log.snapshots.isSuspended = true;
    }
    const stale = log.segments.all.find(({ needsReplay }) => needsReplay);
    if (stale === undefined) return;
    const { from: offset, detail } = log.holes.of(stale)?.holes[0] ?? { from: stale.baseOffset, detail: stale.path };
    this.damage ??= { offset, reason: "holes", expectedEnd: this.durableEnd, detail };
  }
}

/**
 * Loads a log synchronously. Used for the metadata log, which the node needs before it can
 * continue. Throws DiskError.
 */
export function loadLogNow(context: LogContext, identity: LogIdentity, config: LogConfig, options: LoadOptions): Log {
  const loader = new LogLoader(context, identity, config, options);
  while (!loader.step()) {}
  return loader.log;
}
