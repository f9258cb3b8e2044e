import { existsSync } from "node:fs";
import { open, rm } from "node:fs/promises";
import { dirname } from "node:path";
import { SYNCS_DIRECTORIES } from "./directory-sync.ts";
import { modesAt } from "./file-modes.ts";
import { renameWhenReleased } from "./held-files.ts";
import { makeDirectories } from "./make-directories.ts";

/**
 * Replaces a small file, so that a power loss leaves either the old or the new contents. The new
 * contents are durable when the promise resolves.
 */
export async function replaceFileDurably(
  path: string,
  text: string | Uint8Array,
  mode: number = modesAt(path).file,
): Promise<void> {
  const temporary = `${path}.tmp`;
  try {
    // A file that is already there would keep its mode.
    await rm(temporary, { force: true });
    const file = await open(temporary, "w", mode);
    try {
      // The handle's `writeFile` writes 512 KiB at a time, which costs a backup's chunks a sixth more processor time.
      const bytes = typeof text === "string" ? Buffer.from(text) : text;
      for (let at = 0; at < bytes.length;) at += (await file.write(bytes, at)).bytesWritten;
      await file.datasync();
    } finally {
      await file.close();
    }
    await renameWhenReleased(temporary, path);
  } catch (error) {
    await rm(temporary, { force: true });
    throw error;
  }
  await syncEntries(dirname(path));
}

/** Creates a directory and its missing parents. The new names are durable when the promise resolves. */
export async function makeDirectoriesDurably(path: string, mode?: number): Promise<void> {
  const parents: string[] = [];
  for (let at = path; at !== dirname(at) && !existsSync(at); at = dirname(at)) parents.push(dirname(at));
  makeDirectories(path, mode);
  await Promise.all(parents.map(syncEntries));
}

export async function syncEntries(directory: string): Promise<void> {
  if (!SYNCS_DIRECTORIES) return;
  const handle = await open(directory, "r");
  try {
    await handle.sync();
  } finally {
    await handle.close();
  }
}
