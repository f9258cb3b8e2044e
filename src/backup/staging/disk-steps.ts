// The disk port with promises. A restore writes through that port, so that tests can cut its power. All throw DiskError.
import type { Disk, DiskCompletion, DiskFile } from "../../core/ports/index.ts";
import { META_PROPERTIES } from "../../core/storage/directories/meta-properties.ts";

export function completed(start: (completion: DiskCompletion) => void): Promise<void> {
  return new Promise((resolve, reject) =>
    start({ onDiskDone: (error) => (error === null ? resolve() : reject(error)) }),
  );
}

/** Opens a file for the duration of `use`, and creates it if necessary. */
export function withFile<R>(disk: Disk, path: string, use: (file: DiskFile) => R): R {
  const file = disk.open(path, true);
  try {
    return use(file);
  } finally {
    file.close();
  }
}

/** Does nothing if the file has been removed. */
export async function syncFile(disk: Disk, path: string): Promise<void> {
  if (!disk.exists(path)) return;
  const file = disk.open(path, false);
  await completed((done) => file.sync(done)).finally(() => file.close());
}

export function removeTree(disk: Disk, path: string): Promise<void> {
  return completed((done) => disk.removeTree(path, done));
}

/** Makes a file or folder private. */
export type Restrict = (path: string, isDirectory: boolean) => void;

/** Moves the entries of a folder into a data directory. */
export function moveEntries(disk: Disk, from: string, to: string, restrict: Restrict): void {
  const entries = disk.exists(from) ? disk.list(from) : [];
  // meta.properties marks a directory as formatted, so it comes last.
  for (const isLast of [false, true]) {
    for (const { name, isDirectory } of entries.filter((each) => (each.name === META_PROPERTIES) === isLast))
      moveEntry(disk, `${from}/${name}`, `${to}/${name}`, (path) => restrict(path, isDirectory));
    disk.syncDirectorySync(to);
  }
}

/** Does nothing if an interrupted run has already moved the entry. */
export function moveEntry(disk: Disk, from: string, to: string, prepare: (path: string) => void): void {
  if (disk.exists(to)) return;
  prepare(from);
  disk.rename(from, to);
}
