import * as fs from "node:fs";
import { createServer, type Server } from "node:net";
import { isOutOfSpace } from "../../core/base/system-error.ts";
import { DiskError, type DiskLock } from "../../core/ports/index.ts";
import { diskError, withDiskErrors } from "./disk-error.ts";
import { tryLockFile } from "./file-lock.ts";
import { modesAt } from "./file-modes.ts";

export interface DirectoryLock extends DiskLock {
  /** Why the lock does not keep out the processes of other containers; absent if it does. */
  readonly weakness?: string | undefined;
}

/**
 * Takes an exclusive lock on a log directory. The lock is released when the process ends, even if
 * the process is killed. The file `.lock` contains the owner's process id, for information only.
 */
export function lockDirectory(directory: string): DirectoryLock {
  const path = `${directory}/.lock`;
  return process.platform === "linux" ? lockOnLinux(directory, path) : openExclusively(directory, path);
}

function lockOnLinux(directory: string, path: string): DirectoryLock {
  const server = bindName(directory, path);
  let fd: number | null = null;
  const release = (): void => {
    server.close();
    if (fd !== null) closeLockFile(fd);
    fd = null;
  };
  try {
    fd = fs.openSync(path, fs.constants.O_RDWR | fs.constants.O_CREAT, modesAt(path).file);
    const { isFree, weakness } = tryLock(fd, path);
    if (!isFree) throw lockedError(directory, path);
    writeOwner(fd);
    return { release, weakness };
  } catch (error) {
    release();
    throw error instanceof DiskError ? error : diskError(error, path);
  }
}

/**
 * Binds an abstract socket that is named after the directory. Only this network namespace sees it, but it works without
 * file locks, and against earlier releases.
 */
function bindName(directory: string, path: string): Server {
  const { dev, ino } = withDiskErrors(directory, () => fs.statSync(directory, { bigint: true }));
  const server = createServer((socket) => socket.destroy());
  // Ignore the asynchronous error event, because a failed bind is detected below.
  server.on("error", () => {});
  server.listen({ path: `\0holdfast-directory-${dev}-${ino}`, exclusive: true });
  // Binding succeeds or fails synchronously in `listen`, although the corresponding event is
  // emitted later.
  if (!server.listening) throw lockedError(directory, path);
  return server.unref();
}

function tryLock(fd: number, path: string): { isFree: boolean; weakness?: string } {
  try {
    return { isFree: tryLockFile(fd) };
  } catch (error) {
    return { isFree: !isLockedByKafka(path), weakness: (error as Error).message };
  }
}

function closeLockFile(fd: number): void {
  try {
    fs.closeSync(fd);
  } catch {
    // A failed volume may report an error, but Linux releases the descriptor and its lock anyway.
  }
}

function writeOwner(fd: number): void {
  fs.ftruncateSync(fd);
  try {
    fs.writeSync(fd, `${process.pid}\n`, 0);
  } catch (error) {
    // The lock works without the id, and freeing a full directory needs the lock.
    if (!isOutOfSpace(error)) throw error;
  }
}

/**
 * Returns whether a process holds a POSIX lock on the file, like the one Java's FileChannel.lock
 * takes.
 */
function isLockedByKafka(path: string): boolean {
  const stat = fs.statSync(path, { throwIfNoEntry: false });
  if (stat === undefined) return false;
  let locks: string;
  try {
    locks = fs.readFileSync("/proc/locks", "utf8");
  } catch {
    // The system does not expose its locks, so none can be detected.
    return false;
  }
  // Example line: "1: POSIX  ADVISORY  WRITE 4711 08:01:1234567 0 EOF"
  return locks.split("\n").some((line) => line.includes("POSIX") && line.includes(`:${stat.ino} `));
}

/**
 * The O_EXLOCK flag, which opens a file exclusively. On Windows, libuv implements it as a share
 * mode.
 */
const O_EXLOCK = process.platform === "win32" ? 0x10000000 : 0x20;

function openExclusively(directory: string, path: string): DiskLock {
  const { O_RDWR, O_CREAT, O_NONBLOCK = 0 } = fs.constants;
  let fd: number;
  try {
    fd = fs.openSync(path, O_RDWR | O_CREAT | O_NONBLOCK | O_EXLOCK, modesAt(path).file);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    throw code === "EAGAIN" || code === "EWOULDBLOCK" || code === "EBUSY"
      ? lockedError(directory, path)
      : diskError(error, path);
  }
  withDiskErrors(path, () => writeOwner(fd));
  return { release: () => fs.closeSync(fd) };
}

function lockedError(directory: string, path: string): DiskError {
  return new DiskError("ELOCKED", directory, `${directory} is in use by another process${ownerSuffix(path)}`);
}

function ownerSuffix(path: string): string {
  try {
    const text = fs.readFileSync(path, "utf8").trim();
    return /^\d+$/.test(text) ? ` (${text})` : "";
  } catch {
    // The error can only name the owner if the lock file is readable.
    return "";
  }
}
