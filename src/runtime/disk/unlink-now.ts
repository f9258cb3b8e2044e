import * as fs from "node:fs";
import type { Descriptors } from "./descriptors.ts";

/** On Windows, the name of a deleted file may remain in use while the file is open. */
const LEAVES_OPEN_FILES = process.platform === "win32";
/** Descriptors of deleted files, waiting to be closed one at a time. */
const deletedDescriptors: number[] = [];
let isFreeing = false;

/**
 * Runs `unlink`, which synchronously removes or replaces the file at `path`. The file's blocks are
 * freed later, when the thread pool closes its last descriptor, one file at a time. A file system
 * that discards freed blocks waits for the disk, which takes a second if that is busy.
 */
export function unlinkNow(path: string, descriptors: Descriptors, unlink: () => void): void {
  const fd = LEAVES_OPEN_FILES || descriptors.closesSynchronously ? -1 : openIfPossible(path);
  try {
    unlink();
  } finally {
    if (fd >= 0) {
      descriptors.onOpened();
      deletedDescriptors.push(fd);
      if (!isFreeing) freeNext(descriptors);
    }
  }
}

/**
 * Opens a file so that unlinking it does not free its blocks yet. Returns −1 if the file cannot be
 * opened, in which case unlinking frees the blocks synchronously.
 */
function openIfPossible(path: string): number {
  try {
    return fs.openSync(path, fs.constants.O_RDONLY | fs.constants.O_NONBLOCK);
  } catch {
    // If there is a real problem, unlinking reports it.
    return -1;
  }
}

function freeNext(descriptors: Descriptors): void {
  const fd = deletedDescriptors.pop();
  isFreeing = fd !== undefined;
  if (fd === undefined) return;
  fs.close(fd, () => {
    descriptors.onClosed();
    freeNext(descriptors);
  });
}
