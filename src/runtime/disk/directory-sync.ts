import * as fs from "node:fs";
import type { DiskCompletion } from "../../core/ports/index.ts";
import { processDescriptors } from "./descriptors.ts";
import { diskError } from "./disk-error.ts";

/**
 * Whether directories are synced. Windows cannot open directories, and its file system journals
 * file names anyway.
 */
export const SYNCS_DIRECTORIES = process.platform !== "win32";

export function parentOf(path: string): string {
  return path.slice(0, Math.max(1, path.lastIndexOf("/")));
}

export function syncDirectorySync(path: string): void {
  const fd = processDescriptors().open(() => fs.openSync(path, "r"));
  try {
    fs.fsyncSync(fd);
  } finally {
    fs.closeSync(fd);
  }
}

/** Opens, syncs and closes a directory in the thread pool. */
export function syncDirectory(path: string, completion: DiskCompletion): void {
  if (!SYNCS_DIRECTORIES) {
    completion.onDiskDone(null);
    return;
  }
  processDescriptors().beginTask(() => openAndSync(path, completion));
}

function openAndSync(path: string, completion: DiskCompletion): void {
  const descriptors = processDescriptors();
  fs.open(path, "r", (openError, fd) => {
    if (openError !== null) {
      if (descriptors.retryOnShortage(openError, () => openAndSync(path, completion))) return;
      descriptors.endTask();
      completion.onDiskDone(diskError(openError, path));
      return;
    }
    fs.fsync(fd, (syncError) => {
      fs.close(fd, (closeError) => {
        descriptors.endTask();
        const error = syncError ?? closeError ?? null;
        completion.onDiskDone(error === null ? null : diskError(error, path));
      });
    });
  });
}
