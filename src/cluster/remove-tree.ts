import type { Disk } from "../core/ports/index.ts";

/** Removes a directory recursively. Rejects with a DiskError. */
export function removeTree(disk: Disk, path: string): Promise<void> {
  return new Promise((resolve, reject) => {
    disk.removeTree(path, { onDiskDone: (error) => (error === null ? resolve() : reject(error)) });
  });
}
