import type { SeededRandom } from "../../core/base/random.ts";

/** Size of a disk sector. A power loss keeps, loses or tears each unsynced sector separately. */
const SECTOR_BYTES = 512;

/**
 * Number of inodes created so far. It spans simulations, because files move between them. Identities
 * have a fixed length and are only compared, so their values do not affect a run.
 */
let inodeCount = 0;

/** The byte range that a pending sync makes durable. */
export interface SyncRange {
  readonly from: number;
  readonly to: number;
  size: number;
}

/**
 * The contents of a file, in the page cache and on the medium. The two versions can differ only in
 * size, within `[dirtyFrom, dirtyTo)`, and within the ranges of pending syncs.
 */
export class Inode {
  readonly isDirectory = false;
  readonly identity = (inodeCount++).toString(36).padStart(8, "0");
  live: Uint8Array = EMPTY;
  size = 0;
  medium: Uint8Array = EMPTY;
  mediumSize = 0;
  dirtyFrom: number = Number.POSITIVE_INFINITY;
  dirtyTo = 0;
  readonly syncing: SyncRange[] = [];
  modifiedMs: number;
  /** Whether clean pages differ from the medium because a sync failed. */
  private hasDiverged = false;

  constructor(nowMs: number) {
    this.modifiedMs = nowMs;
  }

  /** Returns a copy whose contents are fully durable. */
  copy(): Inode {
    const copy = new Inode(this.modifiedMs);
    copy.live = this.live.slice(0, this.size);
    copy.medium = copy.live.slice();
    copy.size = this.size;
    copy.mediumSize = this.size;
    return copy;
  }

  /**
   * Reads up to `length` bytes into `into` and returns the number of bytes read. Bytes beyond
   * `live.length` were never written, so they read as zeros.
   */
  read(position: number, into: Uint8Array, at: number, length: number): number {
    const count = Math.max(0, Math.min(length, this.size - position));
    if (count === 0) return 0;
    const stored = Math.max(0, Math.min(count, this.live.length - position));
    if (stored > 0) into.set(this.live.subarray(position, position + stored), at);
    if (stored < count) into.fill(0, at + stored, at + count);
    return count;
  }

  write(bytes: Uint8Array, position: number, nowMs: number): void {
    const end = position + bytes.length;
    if (bytes.length > 0) {
      this.live = grow(this.live, end);
      this.live.set(bytes, position);
      if (position < this.dirtyFrom) this.dirtyFrom = position;
      if (end > this.dirtyTo) this.dirtyTo = end;
    }
    if (end > this.size) this.size = end;
    this.modifiedMs = nowMs;
  }

  /** Corrupts a byte on the medium and in the page cache, as if the page had been read again. */
  corrupt(position: number, value: number): void {
    if (position < this.live.length) this.live[position] = value;
    if (position < this.medium.length) this.medium[position] = value;
  }

  /** Returns a durable copy that keeps the file's identity, as a block-level snapshot does. */
  clone(): Inode {
    const clone = Object.assign(new Inode(0), this, { syncing: [] });
    clone.overwrite(this.contents());
    return clone;
  }

  contents(): Uint8Array {
    const bytes = new Uint8Array(this.size);
    this.read(0, bytes, 0, bytes.length);
    return bytes;
  }

  /** Replaces the contents on the medium and in the page cache. Takes ownership of `bytes`. */
  overwrite(bytes: Uint8Array): void {
    this.live = bytes;
    this.medium = bytes.slice();
    this.size = bytes.length;
    this.mediumSize = bytes.length;
    this.dirtyFrom = Number.POSITIVE_INFINITY;
    this.dirtyTo = 0;
  }

  truncate(length: number, nowMs: number): void {
    if (length < this.size) {
      // Fill the truncated part with zeros, because it must read as zeros if the file is extended
      // later. The medium keeps its bytes until the next sync.
      if (length < this.live.length) {
        this.live.fill(0, length, Math.min(this.size, this.live.length));
        if (length < this.dirtyFrom) this.dirtyFrom = length;
        if (this.live.length > this.dirtyTo) this.dirtyTo = Math.min(this.size, this.live.length);
      }
    }
    this.size = length;
    this.modifiedMs = nowMs;
  }

  beginSync(): SyncRange {
    // A sync also covers ranges that an earlier sync is still writing.
    let from = this.dirtyFrom;
    let to = this.dirtyTo;
    for (const other of this.syncing) {
      from = Math.min(from, other.from);
      to = Math.max(to, other.to);
    }
    const range: SyncRange = { from, to, size: this.size };
    this.dirtyFrom = Number.POSITIVE_INFINITY;
    this.dirtyTo = 0;
    this.syncing.push(range);
    return range;
  }

  endSync(range: SyncRange): void {
    // A sync that began earlier and ends later must not take the file back to its earlier size.
    for (const earlier of this.syncing.slice(0, this.syncing.indexOf(range))) earlier.size = range.size;
    this.dropSync(range);
    const to = Math.min(range.to, this.live.length);
    if (range.from < to) {
      this.medium = grow(this.medium, to);
      this.medium.set(this.live.subarray(range.from, to), range.from);
    }
    this.mediumSize = Math.min(range.size, this.size);
  }

  /**
   * Fails a sync. As on Linux, its pages then count as clean, and some of them revert to the
   * contents of the medium.
   */
  failSync(range: SyncRange, random: SeededRandom): void {
    this.dropSync(range);
    this.hasDiverged = true;
    const to = Math.min(range.to, this.live.length);
    for (let sector = sectorStart(range.from); sector < to; sector += SECTOR_BYTES) {
      if (random.below(2) === 0) continue;
      copyMedium(this.medium, this.live, Math.max(sector, range.from), Math.min(to, sector + SECTOR_BYTES));
    }
  }

  /**
   * Marks a range as unsynced again, because the process that requested its sync died before the
   * sync completed.
   */
  abandonSync(range: SyncRange): void {
    this.dropSync(range);
    if (range.from < this.dirtyFrom) this.dirtyFrom = range.from;
    if (range.to > this.dirtyTo) this.dirtyTo = range.to;
  }

  private dropSync(range: SyncRange): void {
    const at = this.syncing.indexOf(range);
    if (at >= 0) this.syncing.splice(at, 1);
  }

  get unsynced(): boolean {
    return this.dirtyFrom < this.dirtyTo || this.syncing.length > 0 || this.size !== this.mediumSize;
  }

  /** Simulates a power loss: each unsynced sector is kept, lost or torn. Returns the outcome. */
  losePower(random: SeededRandom): "clean" | "lost" | "kept" | "mixed" {
    if (!this.unsynced) {
      if (this.hasDiverged) this.live = this.medium.slice();
      return "clean";
    }
    let from = this.dirtyFrom;
    let to = this.dirtyTo;
    for (const range of this.syncing) {
      from = Math.min(from, range.from);
      to = Math.max(to, range.to);
    }
    this.syncing.length = 0;
    this.dirtyFrom = Number.POSITIVE_INFINITY;
    this.dirtyTo = 0;
    const fate = random.below(100);
    if (fate < 15) {
      this.medium = this.live.slice();
      this.mediumSize = this.size;
      return "kept";
    }
    if (fate >= 50) this.mixSectors(from, Math.min(to, this.live.length), random);
    this.live = this.medium.slice();
    this.size = this.mediumSize;
    return fate < 50 ? "lost" : "mixed";
  }

  private mixSectors(from: number, to: number, random: SeededRandom): void {
    const low = Math.min(this.size, this.mediumSize);
    const high = Math.max(this.size, this.mediumSize);
    const choice = random.below(3);
    const size = choice === 0 ? this.size : choice === 1 ? this.mediumSize : random.between(low, high);
    const end = Math.min(to, size);
    if (end > this.medium.length) this.medium = grow(this.medium, end);
    for (let sector = sectorStart(from); sector < end; sector += SECTOR_BYTES) {
      const start = Math.max(sector, from);
      const stop = Math.min(end, sector + SECTOR_BYTES);
      if (start >= stop) continue;
      const kind = random.below(3);
      if (kind === 0) continue;
      let cut = stop;
      if (kind === 2) cut = random.between(start, stop);
      this.medium.set(this.live.subarray(start, cut), start);
    }
    this.mediumSize = size;
    if (size < this.medium.length) this.medium.fill(0, size);
  }
}

const EMPTY = new Uint8Array(0);

function sectorStart(position: number): number {
  return position - (position % SECTOR_BYTES);
}

/**
 * Copies the range `[from, to)` from `medium` to `live`. Bytes beyond the end of `medium` become
 * zeros.
 */
function copyMedium(medium: Uint8Array, live: Uint8Array, from: number, to: number): void {
  const stored = Math.max(from, Math.min(to, medium.length));
  if (stored > from) live.set(medium.subarray(from, stored), from);
  if (stored < to) live.fill(0, stored, to);
}

function grow(bytes: Uint8Array, length: number): Uint8Array {
  if (length <= bytes.length) return bytes;
  const larger = new Uint8Array(Math.max(length, bytes.length * 2, 256));
  larger.set(bytes);
  return larger;
}
