import { assert } from "../../base/assert.ts";
import type { Disk, DiskFile } from "../../ports/index.ts";
import { removeFile } from "../deletion/files.ts";
import { EMPTY_CHECKSUM } from "../files/checksum.ts";

/** The number and the checksum of the entries in an index file. The checksum is −1 if unknown. */
export interface IndexSeal {
  readonly count: number;
  readonly checksum: number;
}

/**
 * A segment's index file, with fixed-size entries. The entries have the same format in memory as in
 * the file. Changes are written by `save`, which the log calls every few seconds, at each roll and on close. Recovery
 * rebuilds entries that were not saved. A file that does not match its checksum counts as empty.
 */
export abstract class IndexFile {
  path: string;
  readonly entryBytes: number;
  /** The number of entries, saved or not. */
  count = 0;
  /** Whether the file was found damaged, so that the entries are incomplete. */
  isDamaged = false;
  /** Called when the file is found damaged. */
  onDamaged: ((index: IndexFile) => void) | null = null;
  protected readonly disk: Disk;
  /** The entries from `firstInMemory` on. Valid after `verify`. */
  protected bytes: Uint8Array = NO_ENTRIES;
  /** Number of leading entries that are up to date in the file. */
  protected savedCount = 0;
  /** The number of entries in the file. After a truncation it exceeds `savedCount`. */
  private fileCount = 0;
  private fileExists = false;
  /** Checksum of the first `savedCount` entries; −1 until the file of an earlier release is read. */
  protected savedChecksum: number = EMPTY_CHECKSUM;

  constructor(disk: Disk, path: string, entryBytes: number) {
    this.disk = disk;
    this.path = path;
    this.entryBytes = entryBytes;
  }

  /** Opens an existing file without reading it. Returns false if the file does not exist. */
  attach(): boolean {
    if (!this.disk.exists(this.path)) return false;
    const file = this.disk.open(this.path, false);
    const size = file.size();
    file.close();
    this.fileExists = true;
    this.count = Math.floor(size / this.entryBytes);
    this.savedCount = this.count;
    this.fileCount = Math.ceil(size / this.entryBytes);
    this.savedChecksum = this.count === 0 ? EMPTY_CHECKSUM : -1;
    return true;
  }

  get seal(): IndexSeal {
    return this.isDamaged ? UNMATCHED_SEAL : { count: this.savedCount, checksum: this.savedChecksum };
  }

  /**
   * Sets the checksum that the attached file must have when it is read. Returns false, and discards
   * the entries, if the file's size already differs.
   */
  expect(seal: IndexSeal): boolean {
    if (seal.count !== this.count) this.discard();
    else if (this.count > 0) this.savedChecksum = seal.checksum;
    return !this.isDamaged;
  }

  /**
   * Returns whether the attached file starts with the sealed entries, and drops the later entries.
   * Throws DiskError.
   */
  startsWith(seal: IndexSeal): boolean {
    const isLongEnough = this.count >= seal.count;
    if (isLongEnough) this.keepFirst(seal.count);
    if (isLongEnough && (seal.checksum < 0 || this.savedChecksum === seal.checksum)) return true;
    this.keepFirst(0);
    return false;
  }

  /** Checks the file, unless that was done before. Returns whether the entries are intact. Throws DiskError. */
  abstract verify(): boolean;

  protected abstract get firstInMemory(): number;

  /** Called with the entries that were appended to the file. Returns the file's new checksum. */
  protected abstract onSaved(added: Uint8Array): number;

  /** Forgets the saved entries after the first `count`. Returns the checksum of those that remain. */
  protected abstract cutSaved(count: number): number;

  /** Removes all entries, so that the index can be built again. */
  reset(): void {
    this.keepFirst(0);
    this.isDamaged = false;
  }

  protected discard(): void {
    this.keepFirst(0);
    this.isDamaged = true;
    this.onDamaged?.(this);
  }

  /** Makes room for one more entry. Returns the position in `bytes` at which the caller must write it. */
  protected extend(): number {
    this.verify();
    const { bytes } = this;
    const at = (this.count - this.firstInMemory) * this.entryBytes;
    if (at + this.entryBytes > bytes.length) {
      // Transaction indexes stay in memory, so little of it may be unused.
      this.bytes = new Uint8Array(at + Math.max(this.entryBytes * 32, at >>> 3));
      this.bytes.set(bytes.subarray(0, at));
    }
    this.count++;
    return at;
  }

  /** Removes all entries after the first `count`, or all of them if the file turns out damaged. Throws DiskError. */
  keepFirst(count: number): void {
    assert(count <= this.count, "an index can be truncated, but not extended");
    if (count > 0) this.verify();
    if (count < this.savedCount) this.savedChecksum = this.cutSaved(count);
    this.count = Math.min(count, this.count);
    this.savedCount = Math.min(count, this.savedCount);
  }

  get isSaved(): boolean {
    return this.fileExists && this.savedCount === this.count && this.fileCount === this.count;
  }

  get isSavedOrEmpty(): boolean {
    return this.isSaved || (this.count === 0 && !this.fileExists);
  }

  /** Writes changes to the file. Throws DiskError. */
  save(): void {
    if (this.isSaved) return;
    const file = this.disk.open(this.path, true);
    try {
      this.saveTo(file);
    } finally {
      file.close();
    }
  }

  /** Like `save`, but removes the file if there are no entries. */
  saveUnlessEmpty(): void {
    if (this.count > 0) this.save();
    else if (this.fileExists) this.remove();
  }

  private saveTo(file: DiskFile): void {
    this.fileExists = true;
    if (this.fileCount > this.savedCount) {
      file.truncate(this.savedCount * this.entryBytes);
      this.fileCount = this.savedCount;
    }
    if (this.count > this.savedCount) {
      const { savedCount, count, firstInMemory, entryBytes } = this;
      const added = this.bytes.slice((savedCount - firstInMemory) * entryBytes, (count - firstInMemory) * entryBytes);
      file.writeSync(added, savedCount * entryBytes);
      this.savedChecksum = this.onSaved(added);
      this.savedCount = this.count;
      this.fileCount = this.count;
    }
  }

  /** Removes all entries and the file. */
  remove(): void {
    removeFile(this.disk, this.path, "derived");
    this.keepFirst(0);
    this.fileCount = 0;
    this.fileExists = false;
  }
}

export const NO_ENTRIES: Uint8Array = new Uint8Array(0);

/** A seal that no file matches, so that the next start rebuilds the index. */
export const UNMATCHED_SEAL: IndexSeal = { count: Number.MAX_SAFE_INTEGER, checksum: 0 };
