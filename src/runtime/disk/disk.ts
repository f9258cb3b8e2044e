import * as fs from "node:fs";
import type {
  DirectoryEntry,
  Disk,
  DiskCompletion,
  DiskFile,
  DiskLock,
  DiskSpace,
  Logger,
} from "../../core/ports/index.ts";
import { bootId } from "../time/boot-id.ts";
import type { NodeLoop } from "../time/loop.ts";
import { setImmediate } from "../time/real-time.ts";
import { AtomicWrite } from "./atomic-write.ts";
import { type Descriptors, processDescriptors } from "./descriptors.ts";
import { lockDirectory } from "./directory-lock.ts";
import { parentOf, SYNCS_DIRECTORIES, syncDirectory, syncDirectorySync } from "./directory-sync.ts";
import { diskError, withDiskErrors } from "./disk-error.ts";
import { NodeFile } from "./disk-file.ts";
import { modesAt } from "./file-modes.ts";
import { renameWithOpenFiles, retryWhileHeld } from "./held-files.ts";
import { InlineWrites } from "./inline-writes.ts";
import { makeDirectories } from "./make-directories.ts";
import { TreeRemover } from "./tree-remover.ts";
import { unlinkNow } from "./unlink-now.ts";

/** Returns whether a file is a snapshot of the metadata, which Apache Kafka makes read-only once it is complete. */
export function mayBeReadOnly(path: string): boolean {
  return path.endsWith(".checkpoint");
}

function isWritable(path: string): boolean {
  try {
    fs.accessSync(path, fs.constants.W_OK);
    return true;
  } catch {
    // Opening the file reports any reason other than its mode.
    return false;
  }
}

/** Implements the Disk port using the machine's file system. */
export class NodeDisk implements Disk {
  private readonly atomicWrites = new Map<string, AtomicWrite>();
  private readonly inlineWrites: InlineWrites | null;
  private readonly descriptors: Descriptors;
  private readonly shortageHandlers: (() => boolean)[] = [];
  private readonly closeIdleFile: () => boolean;
  private readonly needsSync: () => boolean;
  private readonly logger: Logger | null;

  /**
   * If `loop` is given, small writes complete within the current event loop turn. Otherwise all
   * writes use the thread pool. While `needsSync` returns false, data does not need to survive a
   * machine crash, so syncs complete immediately. A later change applies only to files that are
   * created afterwards, because the directory entries of earlier ones may not be on disk.
   */
  constructor(loop: NodeLoop | null = null, needsSync: () => boolean = () => true, logger: Logger | null = null) {
    this.logger = logger;
    this.inlineWrites = loop === null ? null : new InlineWrites(loop);
    this.descriptors = processDescriptors();
    this.needsSync = needsSync;
    this.closeIdleFile = () => this.shortageHandlers.some((closeOne) => closeOne());
  }

  list(directory: string): DirectoryEntry[] {
    const entries = withDiskErrors(directory, () =>
      this.descriptors.open(() => fs.readdirSync(directory, { withFileTypes: true }), this.closeIdleFile),
    );
    return entries
      .map((entry) => ({ name: entry.name, isDirectory: isDirectory(directory, entry) }))
      .sort((a, b) => (a.name < b.name ? -1 : 1));
  }

  exists(path: string): boolean {
    return fs.statSync(path, { throwIfNoEntry: false }) !== undefined;
  }

  makeDirectory(path: string): void {
    withDiskErrors(path, () => makeDirectories(path));
  }

  rename(from: string, to: string): void {
    withDiskErrors(from, () => unlinkNow(to, this.descriptors, () => renameWithOpenFiles(from, to)));
  }

  remove(path: string, freesNow = false): void {
    const unlink = (): void => retryWhileHeld(() => fs.unlinkSync(path));
    try {
      if (freesNow) unlink();
      else unlinkNow(path, this.descriptors, unlink);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "ENOENT") throw diskError(error, path);
    }
  }

  removeTree(path: string, completion: DiskCompletion): void {
    new TreeRemover(path, completion).start();
  }

  readFile(path: string): Uint8Array {
    const bytes = withDiskErrors(path, () => this.descriptors.open(() => fs.readFileSync(path), this.closeIdleFile));
    return new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.length);
  }

  writeFileAtomically(path: string, bytes: Uint8Array, completion: DiskCompletion): void {
    const write = new AtomicWrite(path, bytes.slice(), completion, this.atomicWrites, this.needsSync);
    const before = this.atomicWrites.get(path);
    this.atomicWrites.set(path, write);
    // Both writes use the same temporary name, so they must run one after the other.
    if (before === undefined) write.start();
    else before.next = write;
  }

  writeFileAtomicallySync(path: string, bytes: Uint8Array): void {
    // Synchronous and asynchronous atomic writes to the same file never overlap, because
    // synchronous ones run only during startup and shutdown.
    const temporary = `${path}.tmp`;
    const needsSync = this.needsSync();
    withDiskErrors(path, () => {
      const fd = this.descriptors.open(() => fs.openSync(temporary, "w", modesAt(path).file), this.closeIdleFile);
      try {
        for (let at = 0; at < bytes.length;) at += fs.writeSync(fd, bytes, at, bytes.length - at, at);
        if (needsSync) fs.fdatasyncSync(fd);
      } finally {
        fs.closeSync(fd);
      }
      renameWithOpenFiles(temporary, path);
      if (SYNCS_DIRECTORIES && needsSync) syncDirectorySync(parentOf(path));
    });
  }

  open(path: string, create: boolean): DiskFile {
    const { O_CREAT, O_RDONLY, O_RDWR } = fs.constants;
    const flags = create ? O_RDWR | O_CREAT : mayBeReadOnly(path) && !isWritable(path) ? O_RDONLY : O_RDWR;
    const mode = create ? modesAt(path).file : undefined;
    return new NodeFile(
      path,
      withDiskErrors(path, () =>
        this.descriptors.open(() => retryWhileHeld(() => fs.openSync(path, flags, mode)), this.closeIdleFile),
      ),
      this.inlineWrites,
      this.descriptors,
      this.needsSync,
    );
  }

  get maxIdleFiles(): number {
    return this.descriptors.maxIdleFiles;
  }

  onShortage(closeIdleFile: () => boolean): void {
    this.shortageHandlers.push(closeIdleFile);
  }

  syncDirectory(path: string, completion: DiskCompletion): void {
    if (SYNCS_DIRECTORIES && this.needsSync()) syncDirectory(path, completion);
    else setImmediate(() => completion.onDiskDone(null));
  }

  syncDirectorySync(path: string): void {
    if (SYNCS_DIRECTORIES && this.needsSync()) withDiskErrors(path, () => syncDirectorySync(path));
  }

  lock(directory: string): DiskLock {
    const lock = lockDirectory(directory);
    if (lock.weakness !== undefined) {
      const message =
        "A data directory cannot be locked against other containers. Make sure that only this one uses it.";
      this.logger?.warn(message, { path: directory, reason: lock.weakness });
    }
    return lock;
  }

  space(directory: string): DiskSpace | null {
    return toDiskSpace(withDiskErrors(directory, () => fs.statfsSync(directory)));
  }

  bootId(): string {
    return bootId();
  }
}

/**
 * Returns whether the entry is a directory. Symbolic links are followed, because log directories
 * may be links.
 */
function isDirectory(directory: string, entry: fs.Dirent): boolean {
  if (!entry.isSymbolicLink()) return entry.isDirectory();
  return fs.statSync(`${directory}/${entry.name}`, { throwIfNoEntry: false })?.isDirectory() ?? false;
}

/** The types of ext4, XFS and tmpfs on Linux. Other file systems may report 0 free inodes because they count none. */
const COUNTS_INODES = [0xef53, 0x58465342, 0x01021994];

function toDiskSpace({ type, bsize, frsize, blocks, bavail, files, ffree }: fs.StatsFs): DiskSpace {
  // `bsize` is the preferred size of a transfer, which is 256 blocks on virtiofs. Other runtimes may lack `frsize`.
  const blockBytes = frsize || bsize;
  const space = { totalBytes: blocks * blockBytes, usableBytes: bavail * blockBytes };
  const hasLimit = ffree < files && (ffree > 0 || COUNTS_INODES.includes(type));
  return hasLimit ? { ...space, inodes: { total: files, free: ffree } } : space;
}
