import { fstatSync, statSync } from "node:fs";

let hasBirthTimes: boolean | null = null;

/**
 * Implements `DiskFile.identity`. The birth time is best, because file systems reuse inode numbers
 * and some change them at each mount. Windows gives a new file the birth time of the one that it
 * replaces, but does not reuse file ids.
 */
export function fileIdentity(fd: number): string {
  const { birthtimeNs, ino } = fstatSync(fd, { bigint: true });
  hasBirthTimes ??= process.platform !== "win32" && [process.execPath, "/", "/dev"].some(hasOwnBirthTime);
  return String(hasBirthTimes && birthtimeNs > 0n ? birthtimeNs : ino);
}

/** If the system call for birth times is not available, Node reports the time of the last change. */
function hasOwnBirthTime(path: string): boolean {
  const stats = statSync(path, { bigint: true, throwIfNoEntry: false });
  return stats !== undefined && stats.birthtimeNs !== stats.ctimeNs;
}
