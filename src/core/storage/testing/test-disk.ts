import {
  type DirectoryEntry,
  type Disk,
  type DiskCompletion,
  DiskError,
  type DiskFile,
  type DiskLock,
  type DiskReadCompletion,
  type DiskSpace,
} from "../../ports/index.ts";
import { FileBytes, MemoryTree } from "../files/memory-tree.ts";

/**
 * An in-memory disk for tests. Asynchronous operations take effect when `runOne` or `runAll` is
 * called. If `schedule` is set, it receives each operation once, in order, and decides when to
 * run it. To simulate a crash, call `afterCrash`, which returns a disk with the same files. Waiting
 * operations are then lost.
 */
export class TestDisk implements Disk {
  readonly maxIdleFiles = Number.MAX_SAFE_INTEGER;
  private readonly tree: MemoryTree;
  /** Waiting operations, in order. */
  readonly waiting: { name: string; path: string; run(): void }[] = [];
  schedule: ((run: () => void, path: string) => void) | null = null;
  /**
   * Hook that is called before each operation. If the hook returns a DiskError, the operation fails
   * with that error.
   */
  fail: ((name: string, path: string) => DiskError | null) | null = null;
  nowMs = 0;
  boot = "boot-1";
  /** Number of operations by name, for tests that assert an upper bound. */
  readonly counts = new Map<string, number>();
  openFiles = 0;
  /** Number of inodes that `space` reports; null if the space is unknown. */
  maxFiles: number | null = null;

  constructor(tree = new MemoryTree()) {
    this.tree = tree;
  }

  /** Returns the disk as a new process would find it after a crash. */
  afterCrash(): TestDisk {
    this.tree.locks.clear();
    const disk = new TestDisk(this.tree);
    disk.boot = this.boot;
    disk.nowMs = this.nowMs;
    return disk;
  }

  /** Runs the oldest waiting operation. Returns false if there is none. */
  runOne(): boolean {
    const operation = this.waiting.shift();
    if (operation === undefined) return false;
    operation.run();
    return true;
  }

  /** Runs the waiting operations until none are left. */
  runAll(): void {
    while (this.runOne()) {}
  }

  start(name: string, path: string, run: () => void): void {
    if (this.schedule !== null) this.schedule(run, path);
    else this.waiting.push({ name, path, run });
  }

  check(name: string, path: string): void {
    this.counts.set(name, (this.counts.get(name) ?? 0) + 1);
    const error = this.fail?.(name, path) ?? null;
    if (error !== null) throw error;
  }

  /** All files of the disk, by path. */
  get files(): ReadonlyMap<string, FileBytes> {
    return new Map(this.tree.filesBelow("/"));
  }

  get locks(): ReadonlyMap<string, null> {
    return this.tree.locks;
  }

  node(path: string): FileBytes {
    return this.tree.requireFile(path);
  }

  /** Flips bits in one byte, to simulate media corruption. */
  flip(path: string, position: number, bits = 1): void {
    const node = this.node(path);
    const byte = new Uint8Array(1);
    node.read(byte, 0, 1, position);
    byte[0] ^= bits;
    node.write(byte, position);
  }

  onShortage(_closeOne: () => boolean): void {
    // This disk does not limit the number of open files.
  }

  list(directory: string): DirectoryEntry[] {
    this.check("list", directory);
    return this.tree.list(directory);
  }

  exists(path: string): boolean {
    return this.tree.find(path) !== null;
  }

  makeDirectory(path: string): void {
    this.check("makeDirectory", path);
    this.tree.makeDirectory(path);
  }

  rename(from: string, to: string): void {
    this.check("rename", from);
    this.tree.rename(from, to);
  }

  remove(path: string): void {
    this.check("remove", path);
    this.tree.remove(path);
  }

  removeTree(path: string, completion: DiskCompletion): void {
    this.start("removeTree", path, () => {
      const error = this.attempt("removeTree", path, () => {
        this.tree.removeTree(path);
      });
      completion.onDiskDone(error);
    });
  }

  readFile(path: string): Uint8Array {
    this.check("readFile", path);
    return this.node(path).copy();
  }

  writeFileAtomically(path: string, bytes: Uint8Array, completion: DiskCompletion): void {
    this.start("writeFileAtomically", path, () => {
      completion.onDiskDone(this.attempt("writeFileAtomically", path, () => this.replace(path, bytes)));
    });
  }

  writeFileAtomicallySync(path: string, bytes: Uint8Array): void {
    this.check("writeFileAtomicallySync", path);
    this.replace(path, bytes);
  }

  private replace(path: string, bytes: Uint8Array): void {
    this.tree.replace(path, bytes, this.nowMs);
  }

  open(path: string, create: boolean): DiskFile {
    this.check("open", path);
    const node = this.tree.open(path, create ? () => new FileBytes(this.nowMs) : null);
    this.openFiles++;
    return new MemoryFile(this, path, node);
  }

  syncDirectory(path: string, completion: DiskCompletion): void {
    this.start("syncDirectory", path, () => completion.onDiskDone(this.attempt("syncDirectory", path, () => {})));
  }

  syncDirectorySync(path: string): void {
    const error = this.attempt("syncDirectory", path, () => {});
    if (error !== null) throw error;
  }

  lock(directory: string): DiskLock {
    return this.tree.lock(directory, null);
  }

  space(): DiskSpace | null {
    const total = this.maxFiles;
    return total === null
      ? null
      : { totalBytes: 1e12, usableBytes: 1e12, inodes: { total, free: total - this.files.size } };
  }

  bootId(): string {
    return this.boot;
  }

  attempt(name: string, path: string, run: () => void): DiskError | null {
    try {
      this.check(name, path);
      run();
      return null;
    } catch (error) {
      if (error instanceof DiskError) return error;
      throw error;
    }
  }
}

class MemoryFile implements DiskFile {
  readonly path: string;
  private readonly disk: TestDisk;
  private readonly node: FileBytes;
  private isOpen = true;

  constructor(disk: TestDisk, path: string, node: FileBytes) {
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
    this.disk.check("readSync", this.path);
    return this.node.read(into, at, length, position);
  }

  writeSync(bytes: Uint8Array, position: number): void {
    this.disk.check("writeSync", this.path);
    this.put(bytes, position);
  }

  private put(bytes: Uint8Array, position: number): void {
    this.node.write(bytes, position);
    this.node.modifiedMs = this.disk.nowMs;
  }

  truncate(length: number): void {
    this.disk.check("truncate", this.path);
    this.node.resize(length);
  }

  syncSync(): void {
    this.disk.check("syncSync", this.path);
  }

  read(position: number, into: Uint8Array, completion: DiskReadCompletion): void {
    this.disk.start("read", this.path, () => {
      let count = 0;
      const error = this.disk.attempt("read", this.path, () => {
        count = this.node.read(into, 0, into.length, position);
      });
      completion.onDiskRead(error, count);
    });
  }

  write(position: number, chunks: readonly Uint8Array[], completion: DiskCompletion): void {
    this.disk.start("write", this.path, () => {
      const error = this.disk.attempt("write", this.path, () => {
        let at = position;
        for (const chunk of chunks) {
          this.put(chunk, at);
          at += chunk.length;
        }
      });
      completion.onDiskDone(error);
    });
  }

  sync(completion: DiskCompletion): void {
    this.disk.start("sync", this.path, () => completion.onDiskDone(this.disk.attempt("sync", this.path, () => {})));
  }

  close(): void {
    if (this.isOpen) this.disk.openFiles--;
    this.isOpen = false;
  }
}
