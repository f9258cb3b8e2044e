import { type Disk, DiskError } from "../../ports/index.ts";

/**
 * Creates a data directory, unless it exists, and makes its name durable. Otherwise a power failure could take the
 * whole directory, however well its files were synced. Throws DiskError.
 */
export function makeDurableDirectory(disk: Disk, path: string): void {
  // Whoever created an existing directory may not have synced its parent.
  const parents = [parentOf(path)];
  for (let at = parents[0]; !disk.exists(at) && at !== parentOf(at); at = parentOf(at)) parents.push(parentOf(at));
  disk.makeDirectory(path);
  for (const parent of parents) {
    try {
      disk.syncDirectorySync(parent);
    } catch (error) {
      // A directory that an administrator has prepared may be in one that this user cannot open or sync.
      if (!(error instanceof DiskError && NOT_SYNCABLE.has(error.code))) throw error;
    }
  }
}

const NOT_SYNCABLE: ReadonlySet<string> = new Set(["EACCES", "EPERM", "EINVAL", "EROFS"]);

function parentOf(path: string): string {
  return path.slice(0, Math.max(1, path.lastIndexOf("/")));
}
