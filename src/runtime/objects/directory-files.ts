import { createReadStream } from "node:fs";
import { md5OfStream } from "./checksums.ts";

const READ_BYTES = 262144;

/** Reads a file that was just written. Throws if it does not have the checksum `md5`. */
export async function verifyFile(path: string, md5: Buffer): Promise<void> {
  if (!md5.equals(await md5OfStream(createReadStream(path, { highWaterMark: READ_BYTES }))))
    throw new Error(`${path} differs from what was written to it. Check the file system and its disks`);
}
