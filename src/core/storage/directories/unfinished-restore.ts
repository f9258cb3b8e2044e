import type { Disk } from "../../ports/index.ts";
import { OWN_FILES } from "../files/own-files.ts";
import { StorageError } from "../storage-error.ts";
import { META_PROPERTIES } from "./meta-properties.ts";

/** Folder in which a restore writes, so that no broker starts on a part of the data. */
export const STAGING: string = OWN_FILES.restoring.name;

/** Throws a StorageError if a restore into the directory was interrupted. Formatting it would give an empty node. */
export function rejectUnfinishedRestore(disk: Disk, path: string): void {
  if (!disk.exists(`${path}/${STAGING}`) || disk.exists(`${path}/${META_PROPERTIES}`)) return;
  const text = `A restore into the data directory ${path} has not finished. Repeat it, or empty the directory to give it up. A standby needs \`holdfast backup promote\`.`;
  throw new StorageError("NOT_FORMATTED", path, text);
}
