import * as fs from "node:fs";
import { createServer } from "node:net";
import { DiskError, type DiskLock } from "../../core/ports/index.js";
import { diskError, withDiskErrors } from "./disk-error.js";

/**
 * Takes an exclusive lock on a log directory. The lock is released when the process ends, even if
 * the process is killed.
 *
 * Node has no advisory file locks, so the mechanism depends on the system:
 * - Linux: an abstract socket named after the directory's device and inode, which the kernel
 *   removes when the process exits. This works only within one network namespace, so operators must
 *   ensure that containers on separate networks do not use the same directory. A lock on the file
 *   `.lock`, which Apache Kafka takes, is also detected.
 * - macOS, BSD, Windows: `.lock` is opened in exclusive mode.
 *
 * The file `.lock` contains the owner's process id, for information only.
 */
export function lockDirectory(directory: string): DiskLock {
  const path = `${directory}/.lock`;
  return process.platform === "linux" ? bindName(directory, path) : openExclusively(directory, path);
}

function bindName(directory: string, path: string): DiskLock {
  const { dev, ino } = withDiskErrors(directory, () => fs.statSync(directory, { bigint: true }));
  const server = createServer((socket) => socket.destroy());
  // Ignore the asynchronous error event, because a failed bind is detected below.
  server.on("error", () => {});
  server.listen({ path: `\0holdfast-directory-${dev}-${ino}`, exclusive: true });
  // Binding succeeds or fails synchronously in `listen`, although the corresponding event is
  // emitted later.
  if (!server.listening) throw lockedError(directory, path);
  server.unref();
  try {
    if (isLockedByKafka(path)) throw lockedError(directory, path);
    fs.writeFileSync(path, `${process.pid}\n`);
  } catch (error) {
    server.close();
    throw error instanceof DiskError ? error : diskError(error, path);
  }
  return {
    release: () => {
      server.close();
    },
  };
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
    fd = fs.openSync(path, O_RDWR | O_CREAT | O_NONBLOCK | O_EXLOCK, 0o644);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    throw code === "EAGAIN" || code === "EWOULDBLOCK" || code === "EBUSY"
      ? lockedError(directory, path)
      : diskError(error, path);
  }
  withDiskErrors(path, () => {
    fs.ftruncateSync(fd);
    fs.writeSync(fd, `${process.pid}\n`, 0);
  });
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
