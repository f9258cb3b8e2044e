/**
 * File access for the core. Paths are absolute and use "/". Operations on names, sizes and small
 * files are synchronous and throw DiskError. Reads, writes and syncs of data are asynchronous. They
 * call a completion object in a later turn of the event loop.
 *
 * Written bytes survive a crash of the process, but they survive a power failure only after `sync`
 * of the file. A new, renamed or removed name survives a power failure only after `syncDirectory`.
 * The simulated disk enforces both rules.
 */
export interface Disk {
  /** Returns the entries of a directory, sorted by name. */
  list(directory: string): DirectoryEntry[];
  exists(path: string): boolean;
  /** Creates the directory and its parents. Does nothing if the directory already exists. */
  makeDirectory(path: string): void;
  rename(from: string, to: string): void;
  /**
   * Removes a file. Does nothing if it is missing. Its space may be freed later, unless `freesNow`
   * is true.
   */
  remove(path: string, freesNow?: boolean): void;
  /**
   * Removes a directory recursively, over several turns of the event loop. Does nothing if the
   * directory is missing.
   */
  removeTree(path: string, completion: DiskCompletion): void;
  /** Reads a whole file, which must be small. */
  readFile(path: string): Uint8Array;
  /**
   * Replaces a file by writing `path + ".tmp"`, syncing it, renaming it to `path` and syncing the
   * directory. The file is durable when `completion` is called. Writes to one path take effect in order.
   */
  writeFileAtomically(path: string, bytes: Uint8Array, completion: DiskCompletion): void;
  /** Like `writeFileAtomically`, but synchronous. Only for startup and shutdown. */
  writeFileAtomicallySync(path: string, bytes: Uint8Array): void;
  /**
   * Opens a file for reading and writing. A missing file is created if `create` is true; otherwise,
   * this throws DiskError `ENOENT`.
   */
  open(path: string, create: boolean): DiskFile;
  /**
   * Maximum number of idle files to keep open, so that enough file descriptors remain for other
   * purposes. The limit changes with the number of connections.
   */
  readonly maxIdleFiles: number;
  /**
   * Registers `closeOne`, which is called when a file cannot be opened because too many are open.
   * The callback must close one idle file, or return false if there is none.
   */
  onShortage(closeOne: () => boolean): void;
  syncDirectory(path: string, completion: DiskCompletion): void;
  /** Like `syncDirectory`, but synchronous. Only for startup. */
  syncDirectorySync(path: string): void;
  /**
   * Locks a directory for this process, using a `.lock` file. Throws DiskError `ELOCKED` if another
   * process holds the lock.
   */
  lock(directory: string): DiskLock;
  /** Returns the total and usable space on the directory's file system, or null if unknown. */
  space(directory: string): DiskSpace | null;
  /**
   * Returns the id of the operating system's current boot. As long as the id is unchanged, no
   * writes have been lost from the page cache.
   */
  bootId(): string;
}

export interface DirectoryEntry {
  readonly name: string;
  readonly isDirectory: boolean;
}

export interface DiskSpace {
  readonly totalBytes: number;
  /** Number of bytes that this process may still write. */
  readonly usableBytes: number;
  /** Number of files and folders that the file system can hold; absent if it reports no limit. */
  readonly inodes?: { readonly total: number; readonly free: number };
}

export interface DiskLock {
  release(): void;
}

export interface DiskFile {
  readonly path: string;
  /** Returns the file's size in bytes. */
  size(): number;
  /** Returns the modification time in milliseconds since 1970. */
  modifiedMs(): number;
  /**
   * Returns a word that stays the same when this file is written or renamed, but differs for a copy
   * of it, such as one restored from a backup. Absent if the disk cannot tell.
   */
  identity?(): string;
  /**
   * Reads into `into[at, at+length)` from `position`. Returns the number of bytes read, which is
   * less than `length` only at the end of the file. Only for startup and recovery.
   */
  readSync(into: Uint8Array, at: number, length: number, position: number): number;
  /** Writes all bytes synchronously. Only for indexes and small files, never for record data. */
  writeSync(bytes: Uint8Array, position: number): void;
  /** Truncates the file, or extends it with zeros. */
  truncate(length: number): void;
  /** Syncs the file synchronously. Only for startup and shutdown. */
  syncSync(): void;
  /** Reads up to `into.length` bytes, starting at `position`. */
  read(position: number, into: Uint8Array, completion: DiskReadCompletion): void;
  /**
   * Writes all chunks in order, starting at `position`. The chunks must not change until the write
   * completes. A short write is an error and leaves the file's content unknown.
   */
  write(position: number, chunks: readonly Uint8Array[], completion: DiskCompletion): void;
  /**
   * Syncs the file's data to disk (fdatasync). Never retry after an error, because the operating
   * system may have marked pages as clean even though their data was lost.
   */
  sync(completion: DiskCompletion): void;
  /** Closes the file. Pending operations still complete. */
  close(): void;
}

export interface DiskCompletion {
  onDiskDone(error: DiskError | null): void;
}

export interface DiskReadCompletion {
  /**
   * Called when the read is done. `bytesRead` is less than requested only at the end of the file.
   */
  onDiskRead(error: DiskError | null, bytesRead: number): void;
}

/**
 * An error from a disk operation. `code` is either `ELOCKED` (see `Disk.lock`) or the operating
 * system's error code, such as `ENOSPC`, `EIO`, `ENOENT`, `EACCES` or `EROFS`.
 */
export class DiskError extends Error {
  readonly code: string;
  readonly path: string;
  constructor(code: string, path: string, message: string) {
    super(message);
    this.name = "DiskError";
    this.code = code;
    this.path = path;
  }
}
