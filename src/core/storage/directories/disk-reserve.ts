import { DiskError, type DiskSpace, type Ports } from "../../ports/index.js";
import type { StorageConfig } from "../log-config.js";

/** The part of `LogContext` that a reserve uses. */
export interface ReserveOwner {
  readonly ports: Ports;
  readonly config: StorageConfig;
  readonly tail: { readonly unwrittenBytes: number };
  readonly onLowSpace: (() => void) | null;
  readonly kept: { readonly isEmpty: boolean; giveWay(shortfallOf: (directory: string) => number): void };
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
/** Data that is kept for an undo gives way below this multiple of the reserve, or of the default one if it is off. */
const GIVE_WAY_FACTOR = 2;
/** Other programs write too, so a measurement expires after this time or this part of the reserve. */
const MEASURE_INTERVAL_MS = 1000;
const MEASURE_INTERVAL_SHARE = 1 / 16;

/** A disk with less usable space than this, and less than a twentieth of its size, is full. */
const FULL_BYTES = 4194304;

/** Keeps the last bytes of a log directory's disk free (`holdfast.disk.reserve.bytes`). */
export class DiskReserve {
  /** Size of the reserve at the last measurement; 0 if it is off or the disk's size is unknown. */
  bytes = 0;
  private readonly owner: ReserveOwner;
  private readonly path: string;
  private measuredMs: number = Number.NEGATIVE_INFINITY;
  private measuredFreeBytes = 0;
  /** Bytes added since the last measurement. */
  private addedBytes = 0;
  private wasLow = false;
  private hadKept = false;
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

  /** Returns whether `writer` may add `bytes` to the disk. */
  hasRoom(writer: DiskWriter, bytes: number): boolean {
    this.measureIfDue();
    if (bytes > this.measureAfterBytes && !this.owner.kept.isEmpty) this.measure(bytes);
    if (writer === "producer") return !this.wasLow && this.fits(bytes, KEPT_FREE.replica);
    return this.fits(bytes, KEPT_FREE[writer]);
  }

  /** Returns whether the disk can take `bytes` without kept data giving way. */
  hasSpareRoom(bytes: number): boolean {
    return this.shortfall(spaceOf(this.owner.ports, this.path), bytes) <= 0;
  }

  /** Returns how many more bytes must be free, so that kept data can stay when `bytes` are added. */
  private shortfall(space: DiskSpace | null, bytes: number): number {
    if (space === null || space.totalBytes === 0) return 0;
    return this.sizeOn(space) * GIVE_WAY_FACTOR + bytes + this.owner.tail.unwrittenBytes - space.usableBytes;
  }

  private sizeOn({ totalBytes }: DiskSpace): number {
    const { diskReserveBytes } = this.owner.config;
    return diskReserveBytes > 0 ? diskReserveBytes : Math.min(DEFAULT_RESERVE_BYTES, Math.floor(totalBytes / 10));
  }

  private fits(bytes: number, keptFree: number): boolean {
    return this.bytes === 0 || this.measuredFreeBytes - this.addedBytes - bytes >= this.bytes * keptFree;
  }

  onAdded(bytes: number): void {
    this.addedBytes += bytes;
  }

  measureIfDue(): void {
    const nowMs = this.owner.ports.clock.monotonicMs();
    const isOutdated = this.addedBytes > this.measureAfterBytes || (!this.hadKept && !this.owner.kept.isEmpty);
    if (!isOutdated && nowMs < this.measuredMs + MEASURE_INTERVAL_MS) return;
    this.measuredMs = nowMs;
    this.measure();
  }

  /** `wantedBytes` are about to be added. */
  private measure(wantedBytes = 0): void {
    const { owner, path } = this;
    const { diskReserveBytes } = owner.config;
    const hasKept = !owner.kept.isEmpty;
    this.hadKept = hasKept;
    // Other log directories may be on the same disk.
    if (hasKept) owner.kept.giveWay((directory) => this.shortfall(spaceOf(owner.ports, directory), wantedBytes));
    const space = diskReserveBytes === 0 && !hasKept ? null : spaceOf(owner.ports, path);
    // Some network file systems report a size of 0.
    const size = space === null || space.totalBytes === 0 ? 0 : this.sizeOn(space);
    this.bytes = diskReserveBytes === 0 ? 0 : size;
    this.measureAfterBytes = size > 0 ? size * MEASURE_INTERVAL_SHARE : Number.POSITIVE_INFINITY;
    const freeBytes = Math.max(0, (space?.usableBytes ?? 0) - owner.tail.unwrittenBytes);
    this.measuredFreeBytes = freeBytes;
    this.addedBytes = 0;
    const isLow = freeBytes < this.bytes * (this.wasLow ? RESUME_FACTOR : KEPT_FREE.producer);
    if (isLow) owner.onLowSpace?.();
    if (isLow === this.wasLow) return;
    this.wasLow = isLow;
    const fields = { path, freeBytes, reserveBytes: this.bytes };
    if (isLow) owner.ports.logger.error("A disk is nearly full; rejecting records until space is freed.", fields);
    else owner.ports.logger.info("A disk has room again.", fields);
  }
}

/** Returns whether a node could not run with the space that is left after `bytes` are written. */
export function leavesTooLittle({ usableBytes, totalBytes }: DiskSpace, bytes: number): boolean {
  return totalBytes > 0 && usableBytes - bytes < Math.min(FULL_BYTES, totalBytes / 20);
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
