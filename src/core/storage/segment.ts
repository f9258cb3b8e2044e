import { readInt32, readInt64 } from "../base/bytes.ts";
import type { Clock } from "../ports/index.ts";
import {
  baseOffset as baseOffsetOf,
  batchBytes,
  crc,
  isControl,
  lastOffset,
  maxTimestamp,
} from "../protocol/records/batch.ts";
import {
  INDEX_SUFFIX,
  LOG_SUFFIX,
  offsetName,
  TIME_INDEX_SUFFIX,
  TRANSACTION_INDEX_SUFFIX,
} from "./files/file-names.ts";
import { type FilePool, PooledFile } from "./files/file-pool.ts";
import type { IndexPages } from "./indexes/index-pages.ts";
import { OffsetIndex } from "./indexes/offset-index.ts";
import { TimeIndex } from "./indexes/time-index.ts";
import { TransactionIndex } from "./indexes/transaction-index.ts";
import type { LogConfig } from "./log-config.ts";

export const MAX_RELATIVE_OFFSET = 2147483647;

/** The part of `LogContext` that a segment uses. */
interface SegmentContext {
  readonly files: FilePool;
  readonly indexPages: IndexPages;
}

/** A batch by which a segment's file can be recognized. */
export interface Landmark {
  readonly offset: number;
  readonly crc: number;
}

/**
 * A segment of a log: one file of record batches and three indexes. `size` is the number of
 * appended bytes, and `writtenBytes` is the number of bytes written to the file, so 0 ≤
 * writtenBytes ≤ size.
 */
export class Segment {
  readonly baseOffset: number;
  readonly file: PooledFile;
  readonly offsetIndex: OffsetIndex;
  readonly timeIndex: TimeIndex;
  readonly transactionIndex: TransactionIndex;
  size = 0;
  writtenBytes = 0;
  /**
   * Newest timestamp, and the last offset of its batch; −2 if they have not been read from the time
   * index yet.
   */
  maxTimestamp = -1;
  offsetOfMaxTimestamp: number;
  /** Maximum timestamp of the first batch; −1 if there is none, −2 if it has not been read yet. */
  firstTimestamp = -1;
  /** CRC of the first batch; −1 if there is none. */
  firstCrc = -1;
  /**
   * An early data batch other than the first; null if none is known. Two logs can start with the
   * same batch, such as the marker of one transaction.
   */
  landmark: Landmark | null = null;
  /**
   * Offset that continues the last batch. A batch that starts elsewhere always gets an index entry,
   * which protects its offset. NaN if the next batch needs no entry for that reason.
   */
  nextOffset: number;
  /** Whether the transaction index must be built again once the log has no more holes. */
  needsReplay = false;
  /** The segment that a `SegmentSwap` is putting in place of this one and the next `mergedCount`. */
  replacement: { readonly segment: Segment; readonly mergedCount: number } | null = null;
  createdMs: number;
  modifiedMs: number;
  bytesSinceIndexEntry = 0;
  /** Whether the file contains bytes that were written but not yet synced. */
  dirty = false;
  /** Whether the file's directory entry still needs to be synced. */
  nameDirty = true;
  /**
   * Whether the indexes have changed since they were last synced. They are synced on roll and on
   * close.
   */
  indexesDirty = true;
  /** Target size of a truncation that is waiting for the current write; −1 if there is none. */
  pendingSize = -1;
  /**
   * Whether the file has truncated or damaged bytes after `writtenBytes`, which must be removed
   * before the next write.
   */
  hasExcessBytes = false;
  /**
   * Whether the segment was removed from its log. Reads and writes in progress then have no effect.
   */
  isRemoved = false;
  /** The segment's share of `segment.jitter.ms`, from 0 to 1. */
  private readonly jitter: number;
  private readonly pool: FilePool;
  private pathPrefix: string;

  constructor(
    { files: pool, indexPages }: SegmentContext,
    directory: string,
    baseOffset: number,
    nowMs: number,
    jitter: number,
  ) {
    this.baseOffset = baseOffset;
    this.pool = pool;
    this.pathPrefix = `${directory}/${offsetName(baseOffset)}`;
    this.file = new PooledFile(pool, this.pathPrefix + LOG_SUFFIX);
    this.offsetIndex = new OffsetIndex(indexPages, this.pathPrefix + INDEX_SUFFIX, baseOffset);
    this.timeIndex = new TimeIndex(indexPages, this.pathPrefix + TIME_INDEX_SUFFIX, baseOffset);
    this.transactionIndex = new TransactionIndex(pool.disk, this.pathPrefix + TRANSACTION_INDEX_SUFFIX);
    this.offsetOfMaxTimestamp = baseOffset;
    this.nextOffset = baseOffset;
    this.createdMs = nowMs;
    this.modifiedMs = nowMs;
    this.jitter = jitter;
  }

  /**
   * Number of valid bytes in the file. Lower than `writtenBytes` while a truncation waits for a
   * write.
   */
  get readableBytes(): number {
    return this.pendingSize >= 0 && this.pendingSize < this.writtenBytes ? this.pendingSize : this.writtenBytes;
  }

  get path(): string {
    return this.file.path;
  }

  /** Adds a batch at the end of the segment. */
  append(b: Uint8Array, at: number, config: LogConfig): void {
    const newest = maxTimestamp(b, at);
    const last = lastOffset(b, at);
    const bytes = batchBytes(b, at);
    if (newest > this.newestTimestamp()) {
      this.maxTimestamp = newest;
      this.offsetOfMaxTimestamp = last;
    }
    if (this.size === 0) {
      this.firstTimestamp = newest;
      this.firstCrc = crc(b, at);
    } else if (this.isRecognizedBy(b, at)) this.landmark = { offset: baseOffsetOf(b, at), crc: crc(b, at) };
    if (this.bytesSinceIndexEntry > config.indexIntervalBytes || baseOffsetOf(b, at) > this.nextOffset) {
      this.offsetIndex.append(last, this.size);
      this.timeIndex.maybeAppend(this.maxTimestamp, this.offsetOfMaxTimestamp);
      this.bytesSinceIndexEntry = 0;
    }
    this.nextOffset = last + 1;
    this.size += bytes;
    this.bytesSinceIndexEntry += bytes;
  }

  /** Returns whether a batch that is appended next becomes the first one or the landmark. */
  isRecognizedBy(b: Uint8Array, at: number): boolean {
    return this.size === 0 || (this.landmark === null && !isControl(b, at));
  }

  /** Returns whether an intact batch at `position` shows that the file is not this segment's. */
  isForeign(b: Uint8Array, at: number, position: number): boolean {
    const { firstCrc, landmark } = this;
    if (position === 0 && firstCrc >= 0) return crc(b, at) !== firstCrc;
    if (landmark === null || lastOffset(b, at) < landmark.offset) return false;
    return baseOffsetOf(b, at) <= landmark.offset && crc(b, at) !== landmark.crc;
  }

  /** Forgets the landmark if it is at or above `offset`. */
  forgetLandmarkFrom(offset: number): void {
    if (this.landmark !== null && this.landmark.offset >= offset) this.landmark = null;
  }

  /** Returns the newest timestamp in the segment, or −1 if there is none. */
  newestTimestamp(): number {
    if (this.maxTimestamp === -2) {
      this.maxTimestamp = this.timeIndex.lastTimestamp;
      this.offsetOfMaxTimestamp = this.timeIndex.lastOffset;
    }
    return this.maxTimestamp;
  }

  /**
   * Changes the suffix of all paths to `.cleaned` or `.swap` during a compaction. Does not rename
   * the files.
   */
  setSuffix(suffix: string): void {
    this.file.path = this.pathPrefix + LOG_SUFFIX + suffix;
    this.offsetIndex.path = this.pathPrefix + INDEX_SUFFIX + suffix;
    this.timeIndex.path = this.pathPrefix + TIME_INDEX_SUFFIX + suffix;
    this.transactionIndex.path = this.pathPrefix + TRANSACTION_INDEX_SUFFIX + suffix;
  }

  /** Changes the folder of all paths. Does not move the files. */
  relocate(directory: string): void {
    this.pathPrefix = `${directory}/${offsetName(this.baseOffset)}`;
    this.setSuffix("");
  }

  /**
   * Returns the paths of all files. The record file comes last, so that its existence implies that
   * the other files exist.
   */
  paths(): string[] {
    return [this.offsetIndex.path, this.timeIndex.path, this.transactionIndex.path, this.file.path];
  }

  /**
   * Returns the timestamp for retention: the timestamp of the newest record or, if the records have
   * none, the file's modification time.
   */
  retentionTimestamp(): number {
    const newest = this.newestTimestamp();
    return newest >= 0 ? newest : this.modifiedMs;
  }

  /**
   * Returns the cluster time of a record's timestamp, or that of the segment's last write if it is earlier, so that a
   * timestamp from the future postpones no work. This is one node's belief, so it must not let records expire.
   */
  arrivalMs(timestamp: number, clock: Clock): number {
    return Math.min(clock.clusterTimeOf(timestamp), clock.clusterTimeOf(this.modifiedMs));
  }

  /** Returns whether a batch must go into a new segment (Kafka: LogSegment.shouldRoll). */
  shouldRoll(config: LogConfig, bytes: number, lastOffsetOfBatch: number, timestamp: number, clock: Clock): boolean {
    if (this.size > config.segmentBytes - bytes) return true;
    if (lastOffsetOfBatch - this.baseOffset > MAX_RELATIVE_OFFSET) return true;
    if (this.size > 0) {
      const first = this.firstBatchTimestamp();
      const ageMs =
        first >= 0 ? clock.clusterTimeOf(timestamp) - clock.clusterTimeOf(first) : clock.wallMs() - this.createdMs;
      const maxAgeMs = this.maxAgeMs(config);
      if (ageMs > maxAgeMs) return true;
      // A first timestamp from the future would keep the segment active, and so keep it from being compacted.
      const nowMs = clock.wallMs();
      if (nowMs - this.createdMs > maxAgeMs && clock.clusterTimeOf(first) - nowMs > maxAgeMs) return true;
    }
    return (
      this.offsetIndex.count >= Math.floor(config.segmentIndexBytes / 8) ||
      this.timeIndex.count >= Math.floor(config.segmentIndexBytes / 12) - 1
    );
  }

  /**
   * Returns the cluster time after which the segment is too old to accept more records, or infinity
   * if the segment is empty. Throws DiskError.
   */
  rollTimeMs(config: LogConfig, clock: Clock): number {
    if (this.size === 0) return Number.POSITIVE_INFINITY;
    const first = this.firstBatchTimestamp();
    return (first >= 0 ? clock.clusterTimeOf(first) : this.createdMs) + this.maxAgeMs(config);
  }

  private maxAgeMs(config: LogConfig): number {
    // Active segments are never compacted, so the segment must roll before `max.compaction.lag.ms`
    // has passed.
    const segmentMs = config.compact ? Math.min(config.segmentMs, config.maxCompactionLagMs) : config.segmentMs;
    return segmentMs - Math.floor(Math.min(config.segmentJitterMs, segmentMs) * this.jitter);
  }

  /**
   * Returns the maximum timestamp of the first batch, or −1 if there is no batch or timestamp.
   * Throws DiskError.
   */
  firstBatchTimestamp(): number {
    if (this.firstTimestamp === -2) {
      // A missing file is a hole, which the next read reports.
      if (this.file.file === null && !this.pool.disk.exists(this.path)) return -1;
      const header = new Uint8Array(61);
      const read = this.file.open(false).readSync(header, 0, 61, 0);
      this.firstTimestamp = read === 61 ? readInt64(header, 35) : -1;
    }
    return this.firstTimestamp;
  }

  /** Adds the newest timestamp as the last entry of the time index. Called on roll and on close. */
  completeTimeIndex(): void {
    if (this.newestTimestamp() >= 0) this.timeIndex.maybeAppend(this.maxTimestamp, this.offsetOfMaxTimestamp);
  }

  /** Saves the index files. Throws DiskError. */
  saveIndexes(): void {
    if (!this.offsetIndex.isSaved || !this.timeIndex.isSaved || !this.transactionIndex.isSavedOrEmpty) {
      this.indexesDirty = true;
    }
    this.offsetIndex.save();
    this.timeIndex.save();
    this.transactionIndex.saveUnlessEmpty();
  }

  /** Marks the segment as removed, so that it is no longer read or written. Does not delete its files. */
  retire(): void {
    this.isRemoved = true;
    this.closeFile();
    this.offsetIndex.release();
    this.timeIndex.release();
  }

  /**
   * Truncates the segment at `position`, the start of the batch that contains `offset`. The caller
   * truncates the file.
   */
  truncate(offset: number, position: number, nowMs: number): void {
    this.offsetIndex.truncateTo(offset);
    this.timeIndex.truncateTo(offset);
    this.transactionIndex.truncateTo(offset);
    this.forgetLandmarkFrom(offset);
    this.size = position;
    this.nextOffset = position === 0 ? this.baseOffset : offset;
    this.bytesSinceIndexEntry = 0;
    this.indexesDirty = true;
    if (position === 0) {
      this.createdMs = nowMs;
      this.firstTimestamp = -1;
      this.firstCrc = -1;
    }
  }

  /**
   * Removes invalid bytes at the end of the file. A truncation leaves them there until the next
   * write. Throws DiskError.
   */
  truncateExcess(): void {
    if (!this.hasExcessBytes) return;
    this.file.open(true).truncate(this.writtenBytes);
    this.hasExcessBytes = false;
    this.dirty = true;
  }

  /** Syncs the file before it leaves its log, which is the only place that the journal can restore. Throws DiskError. */
  syncBeforeLeaving(): void {
    if (!this.dirty || this.writtenBytes === 0 || !this.pool.disk.exists(this.path)) return;
    this.file.open(false).syncSync();
    this.closeFile();
  }

  closeFile(): void {
    this.file.close();
  }

  /**
   * Renames the files and returns their new paths. The caller can then remove them without
   * affecting new files with the same names. Throws DiskError.
   */
  renameFiles(suffix: string): string[] {
    const disk = this.pool.disk;
    const renamed: string[] = [];
    for (const path of [this.path, this.offsetIndex.path, this.timeIndex.path, this.transactionIndex.path]) {
      if (!disk.exists(path)) continue;
      disk.rename(path, path + suffix);
      renamed.push(path + suffix);
    }
    return renamed;
  }
}

/**
 * Returns the position of the batch that contains `offset`, or −1 if there is none. `b` contains
 * whole batches from `at` to `end`.
 */
export function findBatch(b: Uint8Array, at: number, end: number, offset: number): number {
  while (end - at >= 61) {
    const bytes = batchBytes(b, at);
    if (readInt64(b, at) + readInt32(b, at + 23) >= offset) return at;
    at += bytes;
  }
  return -1;
}
