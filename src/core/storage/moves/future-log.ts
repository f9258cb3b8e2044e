import { assert } from "../../base/assert.ts";
import { equalBytes } from "../../base/bytes.ts";
import type { Task } from "../../base/tasks.ts";
import { type DiskCompletion, DiskError } from "../../ports/index.ts";
import { removeFile } from "../deletion/files.ts";
import { encodePartitionMetadata } from "../directories/meta-properties.ts";
import {
  LEADER_EPOCH_CHECKPOINT,
  LOG_SUFFIX,
  offsetName,
  PARTITION_METADATA,
  parseOffsetName,
} from "../files/file-names.ts";
import { PooledFile } from "../files/file-pool.ts";
import { onDisk } from "../files/on-disk.ts";
import { claimFolder } from "../inventory/folder-owner.ts";
import type { Log } from "../log.ts";
import type { LogFolder } from "../log-context.ts";
import type { Segment } from "../segment.ts";
import type { FutureFolder } from "./future-folder.ts";
import { SideFiles } from "./side-files.ts";

/** Waits until bytes may be copied or, if `isCompared`, compared. Returns how many: 1 to `wanted`. */
export type Pace = (wanted: number, isCompared: boolean) => Task<number>;

/** A segment file of a future log. */
interface SegmentCopy {
  readonly baseOffset: number;
  readonly file: PooledFile;
  size: number;
  /** The original; null until the file of an earlier run has been matched with one. */
  segment: Segment | null;
  /** Number of leading bytes that are known to equal those of `segment`. */
  equalBytes: number;
  isSynced: boolean;
}

/** A copy is synced after this many bytes, so that no single sync keeps the disk busy for long. */
const SYNC_BYTES = 33554432;
/** Part of the reserve by which a move stays further from a full disk than a replica does. */
const RESERVE_MARGIN = 0.75;

/**
 * The copy of a log in another log directory. It has the same files with the same bytes, so the
 * `Log` can continue in it. Its segments are always the first ones of the log, so Apache Kafka can
 * continue the copy too. Nothing is trusted that an earlier run has left: it is compared first.
 *
 * Apache Kafka appends the batches to a second log instead. With a copy, the inventory describes both folders, and
 * waiting requests, coordinators and tiered storage keep their `Log`. Batches are not verified, because a damaged one
 * is no worse in the copy, where reads and the scrubber find it.
 */
export class FutureLog {
  readonly log: Log;
  readonly folder: FutureFolder;
  /** Whether a DiskError came from a sync, after which the page cache may differ from the disk. */
  hasFailedSync = false;
  private readonly copies: SegmentCopy[] = [];
  private sideFiles: SideFiles;
  private truncations: number;
  private isPrepared = false;
  private buffers = [NOTHING, NOTHING];

  constructor(log: Log, folder: FutureFolder) {
    this.log = log;
    this.folder = folder;
    this.sideFiles = new SideFiles(log, folder.path);
    this.truncations = log.truncations;
  }

  /** The log's identity in the future folder. */
  get identity(): LogFolder {
    const { topic, partition, topicId, context } = this.log;
    const { directory, path } = this.folder;
    const place = { parentDirectory: directory.path, directoryId: directory.id, directory: path };
    return { topic, partition, topicId, context, ...place };
  }

  /** Creates the folder, or finds the segments that it already has. Throws DiskError. */
  open(): void {
    const { log, folder } = this;
    const { disk } = log.context.ports;
    this.close();
    this.copies.length = 0;
    this.sideFiles = new SideFiles(log, folder.path);
    this.isPrepared = false;
    disk.makeDirectory(folder.path);
    for (const { name, isDirectory } of disk.list(folder.path)) {
      const baseOffset = parseOffsetName(name, LOG_SUFFIX);
      if (isDirectory || name === PARTITION_METADATA || name === LEADER_EPOCH_CHECKPOINT) continue;
      if (baseOffset >= 0) this.addCopy(baseOffset, null);
      else removeFile(disk, `${folder.path}/${name}`, "future-copy");
    }
    this.sideFiles.write(PARTITION_METADATA, encodePartitionMetadata(log.topicId));
    claimFolder(this.identity);
  }

  private addCopy(baseOffset: number, segment: Segment | null): SegmentCopy {
    const file = new PooledFile(this.log.context.files, `${this.folder.path}/${offsetName(baseOffset)}${LOG_SUFFIX}`);
    const copy = { baseOffset, file, size: file.open(true).size(), segment, equalBytes: 0, isSynced: false };
    file.close();
    this.copies.push(copy);
    return copy;
  }

  /** Closes the files and releases the buffers, until the next pass. */
  close(): void {
    for (const { file } of this.copies) file.close();
    this.buffers = [NOTHING, NOTHING];
  }

  get sizeInBytes(): number {
    return this.copies.reduce((sum, { size }) => sum + size, 0);
  }

  /** Number of written bytes of the log that are not known to be in the copy. */
  get missingBytes(): number {
    const written = this.log.segments.all.reduce((sum, { readableBytes }) => sum + readableBytes, 0);
    return this.copies.reduce((rest, copy) => rest - (copy.segment?.isRemoved ? 0 : copy.equalBytes), written);
  }

  /** Offset up to which the log has been copied, exact to one entry of the offset index. */
  get endOffset(): number {
    const { log } = this;
    const last = this.copies.findLast(({ size }) => size > 0);
    const segment = log.segments.all.find(({ baseOffset }) => baseOffset === last?.baseOffset);
    if (last === undefined || segment === undefined) return log.localLogStartOffset;
    if (last.size >= segment.readableBytes) return Math.min(log.segments.endOffsetOf(segment), log.logEndOffset);
    let end = segment.baseOffset;
    log.guard(() => {
      const index = segment.offsetIndex;
      const entry = index.floorByPosition(last.size) - 1;
      if (entry >= 0) end = index.offsetAt(entry) + 1;
    });
    return Math.max(end, log.localLogStartOffset);
  }

  /**
   * Copies and syncs the records that the log has written so far, and the side files of its full
   * segments. Returns false if the log lost or replaced records meanwhile. Throws DiskError.
   */
  *pass(pace: Pace): Task<boolean> {
    const { log } = this;
    if (!this.isPrepared) yield* this.prepare();
    this.align();
    const lastBase = log.activeSegment.baseOffset;
    for (let index = 0; index < log.segments.all.length; index++) {
      const segment = log.segments.all[index];
      if (segment.baseOffset > lastBase) break;
      const copy = this.copies[index] ?? this.addCopy(segment.baseOffset, segment);
      if (!(yield* this.copyRecords(copy, segment, pace))) return false;
      const isFull = segment !== log.activeSegment && copy.equalBytes === segment.size;
      const written = isFull && !log.isTruncating ? this.sideFiles.copyOf(segment) : [];
      yield* this.sync(copy, [...written, ...this.sideFiles.copyEpochs()]);
      copy.file.close();
      if (this.isOutdated(segment) || this.copies[0].segment !== log.segments.first) return false;
      if (!isFull) break;
    }
    return true;
  }

  private *prepare(): Task {
    const { folder, log } = this;
    yield* this.sync(null, [`${folder.path}/${PARTITION_METADATA}`, ...this.sideFiles.copyEpochs()]);
    yield* onDisk((done) => log.context.ports.disk.syncDirectory(folder.directory.path, done));
    this.isPrepared = true;
  }

  /** Applies the log's retention, truncations and repairs to the copy. */
  private align(): void {
    const { log, copies } = this;
    const segments = log.segments.all;
    const { baseOffset: start } = segments[0];
    while (copies.length > 0 && copies[0].baseOffset < start) this.remove(copies.shift() as SegmentCopy);
    this.sideFiles.removeBelow(start);
    const firstUnknown = copies.findIndex(({ baseOffset }, index) => baseOffset !== segments[index]?.baseOffset);
    if (firstUnknown >= 0) this.removeFrom(firstUnknown);
    // A truncation removes all segments after the one that it cuts.
    const isTruncated = this.truncations !== log.truncations;
    const cut = isTruncated ? copies.findLast(({ segment }, index) => segment === segments[index]) : undefined;
    this.truncations = log.truncations;
    copies.forEach((copy, index) => {
      if (copy.segment === segments[index] && copy !== cut) return;
      copy.segment = segments[index];
      copy.equalBytes = 0;
      this.sideFiles.removeFrom(copy.baseOffset);
    });
  }

  private removeFrom(index: number): void {
    const removed = this.copies.splice(index);
    if (removed.length > 0) this.sideFiles.removeFrom(removed[0].baseOffset);
    for (const copy of removed.reverse()) this.remove(copy);
  }

  private remove({ file }: SegmentCopy): void {
    file.close();
    removeFile(this.log.context.ports.disk, file.path, "future-copy");
  }

  private isOutdated(segment: Segment): boolean {
    return segment.isRemoved || this.truncations !== this.log.truncations || this.log.holes.needsRepair;
  }

  private *copyRecords(copy: SegmentCopy, segment: Segment, pace: Pace): Task<boolean> {
    const end = segment.readableBytes;
    let unsyncedBytes = 0;
    while (copy.equalBytes < end) {
      const position = copy.equalBytes;
      const isCompared = position < copy.size;
      const length = yield* pace((isCompared ? Math.min(end, copy.size) : end) - position, isCompared);
      const bytes = this.isOutdated(segment) ? null : yield* this.readOriginal(segment, position, length);
      if (bytes === null) return false;
      if (!isCompared || !equalBytes(bytes, yield* this.read(copy.file, position, length, 1))) {
        this.cut(copy);
        yield* this.append(copy, bytes);
        unsyncedBytes += length;
      }
      copy.equalBytes += length;
      if (unsyncedBytes < SYNC_BYTES) continue;
      unsyncedBytes = 0;
      yield* this.sync(copy, []);
    }
    if (copy.size > copy.equalBytes) this.cut(copy);
    return !this.isOutdated(segment);
  }

  /** Makes the future log end with the equal bytes of `copy`. Without indexes, Apache Kafka checks that end. */
  private cut(copy: SegmentCopy): void {
    assert(this.copies.includes(copy) && copy.equalBytes >= 0, "only a segment of the future log can be cut");
    this.removeFrom(this.copies.lastIndexOf(copy) + 1);
    this.sideFiles.removeFrom(copy.baseOffset);
    if (copy.size > copy.equalBytes) copy.file.open(false).truncate(copy.equalBytes);
    copy.size = copy.equalBytes;
    copy.isSynced = false;
  }

  private *append(copy: SegmentCopy, bytes: Uint8Array): Task {
    const { log, folder } = this;
    if (!hasRoomForMove(log, folder.directory.path, bytes.length))
      throw new DiskError("ENOSPC", folder.path, "the disk would become nearly full");
    log.context.reserveOf(folder.directory.path).onAdded(bytes.length);
    yield* onDisk((done) => copy.file.open(false).write(copy.size, [bytes], done));
    copy.size += bytes.length;
  }

  /** Returns bytes of the log's own file; null if the segment has changed or must be repaired. */
  private *readOriginal(segment: Segment, position: number, length: number): Task<Uint8Array | null> {
    const { log } = this;
    let bytes: Uint8Array = NOTHING;
    try {
      bytes = yield* this.read(segment.file, position, length, 0);
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      if (error.code !== "ENOENT" && !segment.isRemoved) {
        log.fail(error, false);
        throw error;
      }
    }
    if (this.isOutdated(segment)) return null;
    if (bytes.length === length) return bytes;
    const detail = `the file is missing or shorter than the segment, in ${segment.path}`;
    log.holes.add(segment, { from: segment.baseOffset, to: log.segments.endOffsetOf(segment), detail }, true);
    return null;
  }

  private *read(file: PooledFile, position: number, length: number, buffer: 0 | 1): Task<Uint8Array> {
    if (this.buffers[buffer].length < length) this.buffers[buffer] = new Uint8Array(length);
    let bytes = this.buffers[buffer].subarray(0, length);
    yield* onDisk((done) =>
      file.open(false).read(position, bytes, {
        onDiskRead: (error, count) => {
          bytes = bytes.subarray(0, count);
          done.onDiskDone(error);
        },
      }),
    );
    return bytes;
  }

  /** Syncs `copy` and the files at `paths`, and then their names. */
  private *sync(copy: SegmentCopy | null, paths: readonly string[], isForced = false): Task {
    const { files: pool, ports } = this.log.context;
    const files = paths.map((path) => new PooledFile(pool, path));
    if (copy?.isSynced === false) files.push(copy.file);
    if (files.length === 0 && !isForced) return;
    const syncs = files.map((file) => (done: DiskCompletion) => {
      file.sync({
        onDiskDone: (error) => {
          file.close();
          this.hasFailedSync ||= error !== null && error.code !== "ENOENT";
          done.onDiskDone(error);
        },
      });
    });
    yield* onDisk(...syncs);
    yield* onDisk((done) => ports.disk.syncDirectory(this.folder.path, done));
    if (copy !== null) copy.isSynced = true;
  }

  /**
   * Copies and syncs the remaining side files, after a pass during which nothing was written to the
   * log. Returns false, and starts comparing again, if another program has removed or cut a file.
   */
  *complete(): Task<boolean> {
    const { sideFiles, copies, folder } = this;
    const written = copies.flatMap(({ segment }) => sideFiles.copyOf(segment as Segment));
    yield* this.sync(null, [...written, ...sideFiles.copySnapshots(), ...sideFiles.copyEpochs()], true);
    const names = new Set(this.log.context.ports.disk.list(folder.path).map(({ name }) => name));
    const hasAllBytes = ({ file, size, baseOffset }: SegmentCopy): boolean => {
      const found = names.has(offsetName(baseOffset) + LOG_SUFFIX) ? file.open(false).size() : -1;
      file.close();
      return found === size;
    };
    if ([PARTITION_METADATA, ...sideFiles.names].every((name) => names.has(name)) && copies.every(hasAllBytes))
      return true;
    this.open();
    return false;
  }

  /** Whether the copy has every record of the log's files, and all that the recovery point relies on. */
  get isComplete(): boolean {
    const { log, copies } = this;
    if (this.truncations !== log.truncations) return false;
    if (log.segments.indexFor(log.checkpoint.recoveryPoint) >= copies.length) return false;
    return log.segments.all.every((segment, index) => {
      const copy: SegmentCopy | undefined = copies[index];
      if (copy === undefined) return segment.writtenBytes === 0;
      return copy.segment === segment && copy.isSynced && copy.equalBytes === segment.writtenBytes;
    });
  }

  /**
   * Adds the files that the log has created since `complete` for records that it has not written
   * yet. The log syncs them after the switch. Throws DiskError.
   */
  addNewFiles(): void {
    const { log, sideFiles, copies } = this;
    for (const segment of log.segments.all.slice(copies.length - 1)) {
      if (segment !== copies[copies.length - 1].segment) this.addCopy(segment.baseOffset, segment);
      sideFiles.copyOf(segment);
      segment.indexesDirty = true;
      segment.nameDirty = true;
    }
    sideFiles.copySnapshots();
    log.epochs.dirty ||= sideFiles.hasOldEpochs;
  }

  /** Removes the files that `complete` and `addNewFiles` have added, because the log continues where it is. */
  reopenEnd(): void {
    const open = this.copies.find(({ segment, equalBytes }) => equalBytes !== segment?.size) ?? this.copies.at(-1);
    if (open !== undefined && open.size === open.equalBytes) this.cut(open);
  }
}

/** Returns whether `bytes` of a log fit into the log directory at `path`, without making its disk nearly full. */
export function hasRoomForMove({ context }: Log, path: string, bytes: number): boolean {
  const reserve = context.reserveOf(path);
  reserve.measureIfDue();
  return reserve.hasRoom("replica", bytes + reserve.bytes * RESERVE_MARGIN);
}

const NOTHING = new Uint8Array(0);
