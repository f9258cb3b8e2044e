import type { DiskFile } from "../../core/ports/index.ts";

const PAGE_BYTES = 4096;

/** The changes to one file that have not been synced yet. */
export class UnsyncedFile {
  /** Length of the file at the last sync; −1 if the file has not been written since. */
  private syncedLength = -1;
  /** Synced contents of the pages that have been overwritten, by page number; null if there are none. */
  private oldPages: Map<number, Uint8Array> | null = null;
  /** Length of the file, including pending writes; −1 until the file is first changed. */
  private length = -1;

  get isDirty(): boolean {
    return this.syncedLength >= 0;
  }

  /** Must be called before `bytes` bytes are written to `file` at `position`. */
  beforeWrite(file: DiskFile, position: number, bytes: number): void {
    if (this.length < 0) this.length = file.size();
    if (this.syncedLength < 0) this.syncedLength = this.length;
    const end = position + bytes;
    if (position < this.syncedLength) this.savePages(file, position, Math.min(end, this.syncedLength));
    if (end > this.length) this.length = end;
  }

  /** Must be called before `file` is resized. A shorter length counts as synced. */
  beforeTruncate(file: DiskFile, length: number): void {
    this.beforeWrite(file, length, 0);
    this.syncedLength = Math.min(this.syncedLength, length);
    this.length = length;
  }

  onSync(): void {
    this.syncedLength = -1;
    this.oldPages = null;
  }

  /** Reverts `file` to its synced contents. Returns the number of bytes that were removed or restored. */
  revert(file: DiskFile): number {
    const size = file.size();
    const length = Math.min(size, this.syncedLength);
    let bytes = size - length;
    if (bytes > 0) file.truncate(length);
    const current = new Uint8Array(PAGE_BYTES);
    for (const [page, saved] of this.oldPages ?? []) {
      const position = page * PAGE_BYTES;
      const old = saved.subarray(0, Math.max(0, length - position));
      file.readSync(current, 0, old.length, position);
      for (let i = 0; i < old.length; i++) if (current[i] !== old[i]) bytes++;
      file.writeSync(old, position);
    }
    return bytes;
  }

  private savePages(file: DiskFile, from: number, to: number): void {
    if (from >= to) return;
    this.oldPages ??= new Map();
    for (let page = Math.floor(from / PAGE_BYTES); page * PAGE_BYTES < to; page++) {
      if (this.oldPages.has(page)) continue;
      const bytes = new Uint8Array(PAGE_BYTES);
      this.oldPages.set(page, bytes.subarray(0, file.readSync(bytes, 0, PAGE_BYTES, page * PAGE_BYTES)));
    }
  }
}
