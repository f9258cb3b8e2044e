import type {
  DirectoryEntry,
  Disk,
  DiskCompletion,
  DiskFile,
  DiskLock,
  DiskReadCompletion,
} from "../../core/ports/index.ts";
import { FileBytes, MemoryTree } from "../../core/storage/files/memory-tree.ts";
import { setImmediate, wallMs } from "../time/real-time.ts";
import { captureDiskError } from "./disk-error.ts";

/**
 * An in-memory disk for temporary clusters within one process. Like a real disk, it outlives its
 * broker, so a killed broker finds its data after a restart. Asynchronous operations complete in a
 * later event loop turn. Syncs do nothing, because data is lost only when the process itself exits.
 */
export class MemoryDisk implements Disk {
  readonly maxIdleFiles = Number.MAX_SAFE_INTEGER;
  private tree = new MemoryTree();
  private readonly currentBootId: string;
  private waiting: (() => void)[] = [];

  constructor(currentBootId: string) {
    this.currentBootId = currentBootId;
  }

  /** Releases all locks, so that a killed broker can restart. */
  releaseLocks(): void {
    this.tree.locks.clear();
  }

  /** Removes all files, as if the disk had been replaced. */
  wipe(): void {
    this.tree.clear();
    this.tree.locks.clear();
  }

  /** Returns a copy-on-write snapshot of all files. */
  snapshot(): MemoryTree {
    return this.tree.fork();
  }

  /**
   * Replaces all files and drops pending operations. No broker may be running on the disk. The
   * caller must not use `tree` afterwards.
   */
  restore(tree: MemoryTree): void {
    this.waiting = [];
    this.tree = tree;
  }

  onShortage(_giveUp: () => boolean): void {
    // An in-memory disk does not need to reserve space.
  }

  list(directory: string): DirectoryEntry[] {
    return this.tree.list(directory);
  }

  exists(path: string): boolean {
    return this.tree.find(path) !== null;
  }

  makeDirectory(path: string): void {
    this.tree.makeDirectory(path);
  }

  rename(from: string, to: string): void {
    this.tree.rename(from, to);
  }

  remove(path: string): void {
    this.tree.remove(path);
  }

  removeTree(path: string, completion: DiskCompletion): void {
    this.later(() => {
      this.tree.removeTree(path);
      completion.onDiskDone(null);
    });
  }

  readFile(path: string): Uint8Array {
    return this.tree.requireFile(path).copy();
  }

  writeFileAtomically(path: string, bytes: Uint8Array, completion: DiskCompletion): void {
    const copy = bytes.slice();
    this.later(() => completion.onDiskDone(captureDiskError(() => this.writeFileAtomicallySync(path, copy))));
  }

  writeFileAtomicallySync(path: string, bytes: Uint8Array): void {
    this.tree.replace(path, bytes, wallMs());
  }

  open(path: string, create: boolean): DiskFile {
    return new MemoryFile(this, path, this.tree.open(path, create ? () => new FileBytes(wallMs()) : null));
  }

  syncDirectory(_path: string, completion: DiskCompletion): void {
    this.later(() => completion.onDiskDone(null));
  }

  syncDirectorySync(): void {}

  lock(directory: string): DiskLock {
    return this.tree.lock(directory, null);
  }

  space(): null {
    return null;
  }

  bootId(): string {
    return this.currentBootId;
  }

  /** Schedules `run` for a later event loop turn. Scheduled functions run in order. */
  later(run: () => void): void {
    this.waiting.push(run);
    if (this.waiting.length > 1) return;
    setImmediate(() => {
      const ready = this.waiting;
      this.waiting = [];
      for (const each of ready) each();
    });
  }
}

class MemoryFile implements DiskFile {
  readonly path: string;
  private readonly disk: MemoryDisk;
  private readonly node: FileBytes;

  constructor(disk: MemoryDisk, path: string, node: FileBytes) {
    this.path = path;
    this.disk = disk;
    this.node = node;
  }

  size(): number {
    return this.node.length;
  }

  modifiedMs(): number {
    return this.node.modifiedMs;
  }

  readSync(into: Uint8Array, at: number, length: number, position: number): number {
    return this.node.read(into, at, length, position);
  }

  writeSync(bytes: Uint8Array, position: number): void {
    this.node.write(bytes, position);
    this.node.modifiedMs = wallMs();
  }

  truncate(length: number): void {
    this.node.resize(length);
  }

  syncSync(): void {}

  read(position: number, into: Uint8Array, completion: DiskReadCompletion): void {
    this.disk.later(() => completion.onDiskRead(null, this.node.read(into, 0, into.length, position)));
  }

  write(position: number, chunks: readonly Uint8Array[], completion: DiskCompletion): void {
    this.disk.later(() => {
      let at = position;
      for (const chunk of chunks) {
        this.node.write(chunk, at);
        at += chunk.length;
      }
      this.node.modifiedMs = wallMs();
      completion.onDiskDone(null);
    });
  }

  sync(completion: DiskCompletion): void {
    this.disk.later(() => completion.onDiskDone(null));
  }

  close(): void {}
}
