import type { Disk, DiskCompletion, DiskError, DiskFile } from "../../core/ports/index.ts";
import { ForwardingDisk, ForwardingFile } from "../../core/storage/files/forwarding-disk.ts";
import { UnsyncedFile } from "./unsynced-file.ts";

/** The data that a power loss removed from a disk. */
export interface Discarded {
  /** Number of files that were removed, shortened or reverted. */
  readonly files: number;
  readonly bytes: number;
}

/** The entries of a directory that the broker has used. */
class KnownDirectory {
  readonly entries = new Map<string, KnownDirectory | UnsyncedFile>();
  /** Names that were created since the directory was last synced. */
  readonly newNames = new Set<string>();
}

/**
 * A disk that can lose power. It records which writes and new names have not been synced, and can
 * discard them. It sees the broker's requests, so it also works if the underlying disk skips syncs.
 *
 * To avoid copying data, it treats three things as durable, as a real disk may: the files that
 * existed at the start, a sync that has begun, and a truncation, rename or removal. Names reach the
 * disk in order, so a rename or removal also preserves the earlier names in its directory.
 */
export class VolatileDisk extends ForwardingDisk {
  /** Whether the power is off. Asynchronous changes are then dropped, and never complete. */
  isOff = false;
  private readonly powerLosses: number;
  private readonly root = new KnownDirectory();
  private pendingCount = 0;
  private onIdle: (() => void) | null = null;

  /** `powerLosses` is the number of earlier power losses, each of which changes the boot id. */
  constructor(inner: Disk, powerLosses: number) {
    super(inner);
    this.powerLosses = powerLosses;
  }

  override bootId(): string {
    return this.powerLosses === 0 ? this.inner.bootId() : `${this.powerLosses}+${this.inner.bootId()}`;
  }

  override open(path: string, create: boolean): DiskFile {
    const isNew = create && this.isMissing(path);
    const file = this.inner.open(path, create);
    const [parent, name] = this.locate(path);
    if (isNew) parent.newNames.add(name);
    const known = parent.entries.get(name);
    const changes = known instanceof UnsyncedFile && !isNew ? known : new UnsyncedFile();
    parent.entries.set(name, changes);
    return new VolatileFile(file, this, changes);
  }

  override makeDirectory(path: string): void {
    const missing: string[] = [];
    for (let at = path; at.includes("/") && this.isMissing(at); at = at.slice(0, at.lastIndexOf("/"))) missing.push(at);
    this.inner.makeDirectory(path);
    for (const each of missing) {
      const [parent, name] = this.locate(each);
      parent.newNames.add(name);
    }
  }

  override rename(from: string, to: string): void {
    this.inner.rename(from, to);
    const [source, oldName] = this.locate(from);
    const [target, newName] = this.locate(to);
    const moved = source.entries.get(oldName);
    source.entries.delete(oldName);
    if (moved === undefined) target.entries.delete(newName);
    else target.entries.set(newName, moved);
    source.newNames.clear();
    target.newNames.clear();
  }

  override remove(path: string, freesNow?: boolean): void {
    if (!this.isMissing(path)) this.forget(path);
    this.inner.remove(path, freesNow);
  }

  override removeTree(path: string, completion: DiskCompletion): void {
    if (this.isOff) return;
    this.forget(path);
    super.removeTree(path, completion);
  }

  override writeFileAtomically(path: string, bytes: Uint8Array, completion: DiskCompletion): void {
    if (this.isOff) return;
    this.onReplaced(path);
    super.writeFileAtomically(path, bytes, completion);
  }

  override writeFileAtomicallySync(path: string, bytes: Uint8Array): void {
    this.inner.writeFileAtomicallySync(path, bytes);
    this.onReplaced(path);
  }

  override syncDirectory(path: string, completion: DiskCompletion): void {
    if (this.isOff) return;
    this.directoryAt(namesIn(path)).newNames.clear();
    this.inner.syncDirectory(path, completion);
  }

  override syncDirectorySync(path: string): void {
    this.inner.syncDirectorySync(path);
    this.directoryAt(namesIn(path)).newNames.clear();
  }

  /** Counts the change as pending until it completes. */
  override wrapCompletion(completion: DiskCompletion): DiskCompletion {
    this.pendingCount++;
    return new PendingChange(this, completion);
  }

  onChangeDone(): void {
    if (--this.pendingCount === 0) this.onIdle?.();
  }

  /** Turns the power off. Resolves when the pending changes have finished, so that `discard` is safe. */
  turnOff(): Promise<void> {
    this.isOff = true;
    if (this.pendingCount === 0) return Promise.resolve();
    return new Promise((resolve) => {
      this.onIdle = resolve;
    });
  }

  /**
   * Discards everything that has not been synced. The broker must not run afterwards. A new
   * directory is emptied and passed to `removeDirectory`, because a `Disk` cannot remove it
   * synchronously. Throws DiskError.
   */
  discard(removeDirectory: (path: string) => void): Discarded {
    const { inner } = this;
    const discarded = { files: 0, bytes: 0 };
    const change = (path: string, apply: (file: DiskFile) => number): number => {
      const file = inner.open(path, false);
      try {
        return apply(file);
      } finally {
        file.close();
      }
    };
    const removeFiles = (path: string, isDirectory: boolean): void => {
      if (isDirectory) {
        for (const entry of inner.list(path)) removeFiles(`${path}/${entry.name}`, entry.isDirectory);
        return;
      }
      discarded.bytes += change(path, (file) => file.size());
      discarded.files++;
      inner.remove(path);
    };
    const visit = (directory: KnownDirectory, prefix: string): void => {
      for (const name of new Set([...directory.newNames, ...directory.entries.keys()])) {
        const path = `${prefix}${name}`;
        const entry = directory.entries.get(name);
        const isFile = entry instanceof UnsyncedFile;
        if (directory.newNames.has(name)) {
          // Another fault may have removed the file.
          if (!inner.exists(path)) continue;
          removeFiles(path, !isFile);
          if (!isFile) removeDirectory(path);
        } else if (entry instanceof KnownDirectory) visit(entry, `${path}/`);
        else if (isFile && entry.isDirty && inner.exists(path)) {
          const bytes = change(path, (file) => entry.revert(file));
          discarded.bytes += bytes;
          if (bytes > 0) discarded.files++;
        }
      }
    };
    visit(this.root, "");
    return discarded;
  }

  private isMissing(path: string): boolean {
    try {
      return !this.inner.exists(path);
    } catch {
      // The operation on this path will fail too, with the error that the broker expects.
      return false;
    }
  }

  private forget(path: string): void {
    const [parent, name] = this.locate(path);
    parent.entries.delete(name);
    if (!parent.newNames.delete(name)) parent.newNames.clear();
  }

  /** Called for an atomic write, which syncs both the file and its directory. */
  private onReplaced(path: string): void {
    const [parent, name] = this.locate(path);
    parent.entries.delete(name);
    parent.newNames.clear();
  }

  /** Returns the parent directory of `path`, and the name within that directory. */
  private locate(path: string): [KnownDirectory, string] {
    const names = namesIn(path);
    const name = names.pop() as string;
    return [this.directoryAt(names), name];
  }

  private directoryAt(names: readonly string[]): KnownDirectory {
    let directory = this.root;
    for (const name of names) {
      const known = directory.entries.get(name);
      const next = known instanceof KnownDirectory ? known : new KnownDirectory();
      if (next !== known) directory.entries.set(name, next);
      directory = next;
    }
    return directory;
  }
}

/** Splits an absolute path. The first name is "" for the root, or a drive on Windows. */
function namesIn(path: string): string[] {
  return path === "/" ? [""] : path.split("/");
}

class PendingChange implements DiskCompletion {
  private readonly disk: VolatileDisk;
  private readonly completion: DiskCompletion;

  constructor(disk: VolatileDisk, completion: DiskCompletion) {
    this.disk = disk;
    this.completion = completion;
  }

  onDiskDone(error: DiskError | null): void {
    this.disk.onChangeDone();
    if (!this.disk.isOff) this.completion.onDiskDone(error);
  }
}

class VolatileFile extends ForwardingFile {
  private readonly owner: VolatileDisk;
  private readonly changes: UnsyncedFile;

  constructor(inner: DiskFile, disk: VolatileDisk, changes: UnsyncedFile) {
    super(inner, disk);
    this.owner = disk;
    this.changes = changes;
  }

  override writeSync(bytes: Uint8Array, position: number): void {
    this.changes.beforeWrite(this.inner, position, bytes.length);
    this.inner.writeSync(bytes, position);
  }

  override truncate(length: number): void {
    this.changes.beforeTruncate(this.inner, length);
    this.inner.truncate(length);
  }

  override syncSync(): void {
    this.inner.syncSync();
    this.changes.onSync();
  }

  override write(position: number, chunks: readonly Uint8Array[], completion: DiskCompletion): void {
    if (this.owner.isOff) return;
    let bytes = 0;
    for (let i = 0; i < chunks.length; i++) bytes += chunks[i].length;
    this.changes.beforeWrite(this.inner, position, bytes);
    super.write(position, chunks, completion);
  }

  override sync(completion: DiskCompletion): void {
    if (this.owner.isOff) return;
    this.changes.onSync();
    this.inner.sync(completion);
  }
}
