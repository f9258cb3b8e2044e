// Who may read the files and folders that Holdfast creates. The umask can only narrow these modes.

import * as fs from "node:fs";
import { dirname, resolve } from "node:path";

export interface Modes {
  readonly file: number;
  readonly folder: number;
}

export const PRIVATE_MODES: Modes = { file: 0o600, folder: 0o700 };
const GROUP_MODES: Modes = { file: 0o660, folder: 0o770 };
const [SET_GROUP_ID, GROUP_WRITES, GROUP_ENTERS, OTHERS_WRITE] = [0o2000, 0o020, 0o010, 0o002];

/** Returns the modes of new files and folders in `folder`. They are private, unless it is a group's. */
export function modesIn(folder: string): Modes {
  const group = process.getegid?.();
  return group !== undefined && isShared(resolve(folder), group) ? GROUP_MODES : PRIVATE_MODES;
}

/** Returns the modes for a new file or folder at `path`. */
export function modesAt(path: string): Modes {
  return modesIn(dirname(path));
}

/**
 * Returns whether an operator has given a folder, or one around it, to the group that new files get there. Kubernetes
 * does that to a volume for `fsGroup`, and the image to its data directory. A folder like /tmp is nobody's.
 */
function isShared(folder: string, ownGroup: number): boolean {
  let stats: fs.Stats;
  try {
    stats = fs.statSync(folder);
  } catch {
    // Creating the file fails too, and reports the reason.
    return false;
  }
  const { mode, gid } = stats;
  const isInherited = (mode & SET_GROUP_ID) !== 0;
  if ((mode & GROUP_ENTERS) === 0 || !(isInherited || (gid === ownGroup && (mode & OTHERS_WRITE) === 0))) return false;
  // The usual umask has kept the group from writing to the folders that Holdfast created.
  return (mode & GROUP_WRITES) !== 0 || (folder !== dirname(folder) && isShared(dirname(folder), ownGroup));
}
