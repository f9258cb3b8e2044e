import { DiskError, type DiskSpace, type Ports } from "../../ports/index.ts";
import type { StorageConfig } from "../log-config.ts";

/** The part of `LogContext` that a reserve uses. */
export interface ReserveOwner {
  readonly ports: Ports;
  readonly config: StorageConfig;
  readonly hasCurrentConfig: boolean;
  readonly tail: { readonly unwrittenBytes: number };
  logsAt(path: string): Iterable<{ readonly hasDirectory: boolean; readonly appendEndOffset: number }>;
  readonly onLowSpace: (() => void) | null;
  readonly retained: { readonly isEmpty: boolean; giveWay(shortfallOf: (directory: string) => Shortfall): void };
}

/** The bytes that retained copies must free on a disk. */
export interface Shortfall {
  /** To stay clear of the reserve. */
  readonly full: number;
  /** To stay clear of the alert, as long as the copies have more than `allowedBytes`. */
  readonly short: number;
  readonly allowedBytes: number;
}

/**
 * Part of the reserve that each writer must leave free. Replicas go further than producers, so that
 * they can copy what a leader with an equally full disk has accepted. The last quarter is for the
 * metadata log, indexes and checkpoints.
 */
const KEPT_FREE = { producer: 1, replica: 0.5, coordinator: 0.25 } as const;
export type DiskWriter = keyof typeof KEPT_FREE;

/** The default reserve is this many bytes, or a tenth of the disk if that is less. */
const DEFAULT_RESERVE_BYTES = 268435456;
/** Producers are admitted again at this multiple of the reserve, so that the state does not flap. */
const RESUME_FACTOR = 1.25;
/** A disk with a smaller share of free space raises `disk-space-low`. Retained copies give way a little earlier. */
export const MIN_FREE_DISK_SHARE = 0.2;
const GIVE_WAY_SHARE = MIN_FREE_DISK_SHARE + 0.02;
/** Copies may keep this share of a disk that other data has filled, so that small mistakes can still be undone. */
const ALLOWED_SHARE = 0.01;
/** Even those give way below this multiple of the reserve, or of the default one if it is off. */
const GIVE_WAY_FACTOR = 2;
/** Other programs write too, so a measurement expires after this time or this part of the reserve. */
const MEASURE_INTERVAL_MS = 1000;
const MEASURE_INTERVAL_SHARE = 1 / 16;

/** A disk with less usable space than this, and less than a twentieth of its size, is full. */
const FULL_BYTES = 4194304;

/** The same as `DEFAULT_RESERVE_BYTES` and `FULL_BYTES`, for inodes. */
const RESERVE_INODES = 16384;
const FULL_INODES = 64;
/** Inodes of a new folder, and those that a log may take without asking, for a roll, a checkpoint or a clean stop. */
const FOLDER_INODES = 4;
const PROMISED_INODES = 6;
/** An empty log, or its copy for an undo, gets a folder only while this share of the inodes is free. */
const SPARE_INODE_SHARE = { log: 0.5, undo: 0.25 } as const;
/** Copies give way by bytes. The smallest segment has this many for each of its files, so no more go than must. */
const MIN_BYTES_PER_INODE = 12;

/** Keeps the last bytes and inodes of a log directory's disk free (`holdfast.disk.reserve.bytes`). */
export class DiskReserve {
  /** Size of the reserve at the last measurement; 0 if it is off or the disk's size is unknown. */
  bytes = 0;
  private readonly owner: ReserveOwner;
  private readonly path: string;
  private measuredMs: number = Number.NEGATIVE_INFINITY;
  private measuredFreeBytes = 0;
  /** Bytes added since the last measurement. */
  private addedBytes = 0;
  /** Reserve of inodes at the last measurement; 0 if the disk has no limit. */
  private inodes = 0;
  private measuredFreeInodes = 0;
  private addedInodes = 0;
  private measuredInodeShare = 1;
  private wasLow = false;
  private hadCopies = false;
  /** Number of added bytes after which the disk is measured again. */
  private measureAfterBytes: number = Number.POSITIVE_INFINITY;

  constructor(owner: ReserveOwner, path: string) {
    this.owner = owner;
    this.path = path;
  }

  /** Whether the disk is nearly full, so that it takes no records from producers. */
  get isLow(): boolean {
    this.measureIfDue();
    return this.wasLow;
  }

  /** Returns whether there are inodes to spare for a folder without records. If so, the caller creates it. */
  admitEmptyFolder(purpose: keyof typeof SPARE_INODE_SHARE): boolean {
    this.measureIfDue();
    if (this.measuredInodeShare < SPARE_INODE_SHARE[purpose]) return false;
    this.onFilesAdded();
    return true;
  }

  /** Returns the space of a directory's disk, without the inodes that are promised to its logs; null if unknown. */
  space(directory: string = this.path): DiskSpace | null {
    const space = spaceOf(this.owner.ports, directory);
    if (space?.inodes === undefined) return space;
    let { free } = space.inodes;
    for (const { hasDirectory, appendEndOffset } of this.owner.logsAt(directory)) {
      if (hasDirectory) free -= PROMISED_INODES;
      else if (appendEndOffset > 0) free -= FOLDER_INODES + PROMISED_INODES;
    }
    return { ...space, inodes: { ...space.inodes, free: Math.max(0, free) } };
  }

  /** Returns whether `writer` may add `bytes` to the disk. */
  hasRoom(writer: DiskWriter, bytes: number): boolean {
    this.measureIfDue();
    if (bytes > this.measureAfterBytes && !this.owner.retained.isEmpty) this.measure(bytes);
    if (writer === "producer") return !this.wasLow && this.fits(bytes, KEPT_FREE.replica);
    return this.fits(bytes, KEPT_FREE[writer]);
  }

  /** Returns whether a restore can add `bytes`, and leave other writers one more reserve before copies give way. */
  hasSpareRoom(bytes: number): boolean {
    const { ports, config } = this.owner;
    const space = spaceOf(ports, this.path);
    return space === null || this.shortfall(this.path, bytes + reserveOn(space, config.diskReserveBytes)).full <= 0;
  }

  private shortfall(directory: string, wantedBytes: number): Shortfall {
    const { config, hasCurrentConfig, tail } = this.owner;
    const space = this.space(directory);
    // The cluster's reserve may be smaller, so until it is known, copies free only what the node needs to run.
    const reserveBytes = hasCurrentConfig ? config.diskReserveBytes : fullBytesOf(space?.totalBytes ?? 0);
    return shortfallOn(space, reserveBytes, wantedBytes + tail.unwrittenBytes);
  }

  private fits(bytes: number, keptFree: number): boolean {
    if (this.bytes === 0) return true;
    if (this.measuredFreeInodes < this.inodes * keptFree) return false;
    return this.measuredFreeBytes - this.addedBytes - bytes >= this.bytes * keptFree;
  }

  onAdded(bytes: number): void {
    this.addedBytes += bytes;
  }

  /** Called for each new folder or segment. */
  onFilesAdded(): void {
    this.addedInodes += FOLDER_INODES + PROMISED_INODES;
    if (this.inodes > 0 && this.addedInodes > this.inodes * MEASURE_INTERVAL_SHARE)
      this.measuredMs = Number.NEGATIVE_INFINITY;
  }

  measureIfDue(): void {
    const nowMs = this.owner.ports.clock.monotonicMs();
    const isOutdated = this.addedBytes > this.measureAfterBytes || (!this.hadCopies && !this.owner.retained.isEmpty);
    if (!isOutdated && nowMs < this.measuredMs + MEASURE_INTERVAL_MS) return;
    this.measuredMs = nowMs;
    this.measure();
  }

  /** `wantedBytes` are about to be added. */
  private measure(wantedBytes = 0): void {
    const { owner, path } = this;
    const { diskReserveBytes } = owner.config;
    const hasCopies = !owner.retained.isEmpty;
    this.hadCopies = hasCopies;
    // Other log directories may be on the same disk.
    if (hasCopies) owner.retained.giveWay((directory) => this.shortfall(directory, wantedBytes));
    const space = diskReserveBytes === 0 && !hasCopies ? null : this.space();
    // Some network file systems report a size of 0.
    const size = space === null || space.totalBytes === 0 ? 0 : reserveOn(space, diskReserveBytes);
    this.bytes = diskReserveBytes === 0 ? 0 : size;
    this.measureAfterBytes = size > 0 ? size * MEASURE_INTERVAL_SHARE : Number.POSITIVE_INFINITY;
    const freeBytes = Math.max(0, (space?.usableBytes ?? 0) - owner.tail.unwrittenBytes);
    this.measuredFreeBytes = freeBytes;
    this.addedBytes = 0;
    this.inodes = inodeReserveOn(space);
    this.measuredFreeInodes = space?.inodes?.free ?? 0;
    this.addedInodes = 0;
    this.measuredInodeShare = freeInodeShare(space);
    const isLow = !this.fits(0, this.wasLow ? RESUME_FACTOR : KEPT_FREE.producer);
    if (isLow) owner.onLowSpace?.();
    if (isLow === this.wasLow) return;
    this.wasLow = isLow;
    const inodes = this.inodes > 0 && { freeInodes: this.measuredFreeInodes, reserveInodes: this.inodes };
    const fields = { path, freeBytes, reserveBytes: this.bytes, ...inodes };
    if (isLow) owner.ports.logger.error("A disk is nearly full; rejecting records until space is freed.", fields);
    else owner.ports.logger.info("A disk has room again.", fields);
  }
}

function reserveOn({ totalBytes }: DiskSpace, configuredBytes: number): number {
  return configuredBytes > 0 ? configuredBytes : Math.min(DEFAULT_RESERVE_BYTES, Math.floor(totalBytes / 10));
}

function inodeReserveOn(space: DiskSpace | null): number {
  return Math.min(RESERVE_INODES, Math.floor((space?.inodes?.total ?? 0) / 10));
}

/** Returns 1 if the disk has no known limit. */
export function freeInodeShare(space: DiskSpace | null): number {
  return space?.inodes === undefined ? 1 : space.inodes.free / space.inodes.total;
}

/** Returns what must be freed before `wantedBytes` are added. `reserveBytes` is the config's value. */
export function shortfallOn(space: DiskSpace | null, reserveBytes: number, wantedBytes: number): Shortfall {
  if (space === null || space.totalBytes === 0) return { full: 0, short: 0, allowedBytes: 0 };
  const freeBytes = space.usableBytes - wantedBytes;
  const missingInodes = inodeReserveOn(space) * GIVE_WAY_FACTOR - (space.inodes?.free ?? 0);
  return {
    full: Math.max(reserveOn(space, reserveBytes) * GIVE_WAY_FACTOR - freeBytes, missingInodes * MIN_BYTES_PER_INODE),
    short: space.totalBytes * GIVE_WAY_SHARE - freeBytes,
    allowedBytes: space.totalBytes * ALLOWED_SHARE,
  };
}

/** Returns whether a node could not run with the space that is left after `bytes` are written. */
export function leavesTooLittle({ usableBytes, totalBytes, inodes }: DiskSpace, bytes: number): boolean {
  if (inodes !== undefined && inodes.free < Math.min(FULL_INODES, inodes.total / 20)) return true;
  return totalBytes > 0 && usableBytes - bytes < fullBytesOf(totalBytes);
}

function fullBytesOf(totalBytes: number): number {
  return Math.min(FULL_BYTES, totalBytes / 20);
}

/** Returns the disk space of the file system that holds `directory`, or null if it is unknown. */
export function spaceOf({ disk }: Ports, directory: string): DiskSpace | null {
  try {
    return disk.space(directory);
  } catch (error) {
    // The error can be ignored here, because the next write to the directory will also fail.
    if (!(error instanceof DiskError)) throw error;
    return null;
  }
}
