import { type Disk, type DiskCompletion, DiskError, type DiskFile } from "../../ports/index.ts";
import { removeFile } from "../deletion/files.ts";
import { TEMPORARY_SUFFIX } from "./file-names.ts";

export type FileOrigin = "original" | "adopted" | "copy";

/** Returns the content of a file, given the file's own identity. */
export type IdentifiedContent = (identity: string) => Uint8Array;

/** Returns the `DiskFile.identity` of a file; empty if the disk has none. Throws DiskError. */
export function identityOf(disk: Disk, path: string): string {
  const file = disk.open(path, false);
  try {
    return file.identity?.() ?? "";
  } finally {
    file.close();
  }
}

/**
 * Returns where a file that names its own identity comes from. One that names the empty identity is meant to be
 * copied. "original" proves nothing, because a copy of the block device keeps the identity. Throws DiskError.
 */
export function originOf(disk: Disk, path: string, names: (identity: string) => boolean): FileOrigin {
  if (names(identityOf(disk, path))) return "original";
  return names("") ? "adopted" : "copy";
}

/**
 * Replaces a file atomically with content that names the new file's identity. Only for startup
 * and shutdown. Throws DiskError.
 */
export function writeIdentifiedNow(disk: Disk, path: string, content: IdentifiedContent): void {
  const file = createTemporary(disk, path);
  try {
    file.writeSync(content(file.identity?.() ?? ""), 0);
    file.syncSync();
  } finally {
    file.close();
  }
  disk.rename(path + TEMPORARY_SUFFIX, path);
  disk.syncDirectorySync(parentOf(path));
}

/** Like `writeIdentifiedNow`, but writes and syncs in the background. */
export function writeIdentified(
  disk: Disk,
  path: string,
  content: IdentifiedContent,
  completion: DiskCompletion,
): void {
  let file: DiskFile | null = null;
  const step = (work: () => void): DiskCompletion => ({
    onDiskDone: (error) => {
      try {
        if (error !== null) throw error;
        work();
      } catch (failure) {
        if (!(failure instanceof DiskError)) throw failure;
        file?.close();
        completion.onDiskDone(failure);
      }
    },
  });
  const publish = step(() => {
    file?.close();
    file = null;
    disk.rename(path + TEMPORARY_SUFFIX, path);
    disk.syncDirectory(parentOf(path), completion);
  });
  const sync = step(() => file?.sync(publish));
  step(() => {
    file = createTemporary(disk, path);
    file.write(0, [content(file.identity?.() ?? "")], sync);
  }).onDiskDone(null);
}

function createTemporary(disk: Disk, path: string): DiskFile {
  removeFile(disk, path + TEMPORARY_SUFFIX, "unfinished");
  return disk.open(path + TEMPORARY_SUFFIX, true);
}

function parentOf(path: string): string {
  return path.slice(0, Math.max(1, path.lastIndexOf("/")));
}
