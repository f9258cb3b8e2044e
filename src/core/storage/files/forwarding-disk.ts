import type {
  DirectoryEntry,
  Disk,
  DiskCompletion,
  DiskFile,
  DiskLock,
  DiskReadCompletion,
  DiskSpace,
} from "../../ports/index.ts";

export const DISK_OPERATIONS = ["read", "write", "sync"] as const;
export type DiskOperation = (typeof DISK_OPERATIONS)[number];

/**
 * A disk that forwards all operations to another disk. Subclasses decide when completions are
 * reported, and may change other behaviour.
 */
export abstract class ForwardingDisk implements Disk {
  protected readonly inner: Disk;

  constructor(inner: Disk) {
    this.inner = inner;
  }

  /**
   * Returns the completion to pass to the underlying disk in place of the caller's. An atomic write
   * counts as a sync, which takes most of its time.
   */
  abstract wrapCompletion(
    completion: DiskCompletion,
    operation: "write" | "sync" | "remove",
    path: string,
  ): DiskCompletion;

  /** Like `wrapCompletion`, for reads. */
  wrapRead(completion: DiskReadCompletion, _path: string): DiskReadCompletion {
    return completion;
  }

  abstract open(path: string, create: boolean): DiskFile;

  get maxIdleFiles(): number {
    return this.inner.maxIdleFiles;
  }

  onShortage(giveUp: () => boolean): void {
    this.inner.onShortage(giveUp);
  }

  list(directory: string): DirectoryEntry[] {
    return this.inner.list(directory);
  }

  exists(path: string): boolean {
    return this.inner.exists(path);
  }

  makeDirectory(path: string): void {
    this.inner.makeDirectory(path);
  }

  rename(from: string, to: string): void {
    this.inner.rename(from, to);
  }

  remove(path: string, freesNow?: boolean): void {
    this.inner.remove(path, freesNow);
  }

  removeTree(path: string, completion: DiskCompletion): void {
    this.inner.removeTree(path, this.wrapCompletion(completion, "remove", path));
  }

  readFile(path: string): Uint8Array {
    return this.inner.readFile(path);
  }

  writeFileAtomically(path: string, bytes: Uint8Array, completion: DiskCompletion): void {
    this.inner.writeFileAtomically(path, bytes, this.wrapCompletion(completion, "sync", path));
  }

  writeFileAtomicallySync(path: string, bytes: Uint8Array): void {
    this.inner.writeFileAtomicallySync(path, bytes);
  }

  syncDirectory(path: string, completion: DiskCompletion): void {
    this.inner.syncDirectory(path, this.wrapCompletion(completion, "sync", path));
  }

  syncDirectorySync(path: string): void {
    this.inner.syncDirectorySync(path);
  }

  lock(directory: string): DiskLock {
    return this.inner.lock(directory);
  }

  space(directory: string): DiskSpace | null {
    return this.inner.space(directory);
  }

  bootId(): string {
    return this.inner.bootId();
  }
}

/** A file on a `ForwardingDisk`. */
export class ForwardingFile implements DiskFile {
  readonly path: string;
  protected readonly inner: DiskFile;
  private readonly disk: ForwardingDisk;

  constructor(inner: DiskFile, disk: ForwardingDisk) {
    this.path = inner.path;
    this.inner = inner;
    this.disk = disk;
  }

  size(): number {
    return this.inner.size();
  }

  modifiedMs(): number {
    return this.inner.modifiedMs();
  }

  identity(): string {
    return this.inner.identity?.() ?? "";
  }

  readSync(into: Uint8Array, at: number, length: number, position: number): number {
    return this.inner.readSync(into, at, length, position);
  }

  writeSync(bytes: Uint8Array, position: number): void {
    this.inner.writeSync(bytes, position);
  }

  truncate(length: number): void {
    this.inner.truncate(length);
  }

  syncSync(): void {
    this.inner.syncSync();
  }

  read(position: number, into: Uint8Array, completion: DiskReadCompletion): void {
    this.inner.read(position, into, this.disk.wrapRead(completion, this.path));
  }

  write(position: number, chunks: readonly Uint8Array[], completion: DiskCompletion): void {
    this.inner.write(position, chunks, this.disk.wrapCompletion(completion, "write", this.path));
  }

  sync(completion: DiskCompletion): void {
    this.inner.sync(this.disk.wrapCompletion(completion, "sync", this.path));
  }

  close(): void {
    this.inner.close();
  }
}
