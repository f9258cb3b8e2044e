import { createReadStream } from "node:fs";
import { stat } from "node:fs/promises";
import { md5OfStream } from "./checksums.ts";

const READ_BYTES = 262144;

export const PRIVATE_MODES = { file: 0o600, folder: 0o700 };

/**
 * Returns the modes of new files and folders in a store, before the umask. They are private, unless the
 * operator has made the store writable for a group, so that brokers can run as different users.
 */
export async function modesIn(store: string): Promise<{ readonly file: number; readonly folder: number }> {
  const isShared = ((await stat(store)).mode & 0o020) !== 0;
  return isShared ? { file: 0o660, folder: 0o770 } : PRIVATE_MODES;
}

/** Reads a file that was just written. Throws if it does not have the checksum `md5`. */
export async function verifyFile(path: string, md5: Buffer): Promise<void> {
  if (!md5.equals(await md5OfStream(createReadStream(path, { highWaterMark: READ_BYTES }))))
    throw new Error(`${path} differs from what was written to it. Check the file system and its disks`);
}
