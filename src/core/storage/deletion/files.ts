import { assert } from "../../base/assert.ts";
import type { Disk, DiskCompletion, Ports } from "../../ports/index.ts";
import { JOURNAL_FILES, JOURNAL_FOLDER } from "../journal/journal-format.ts";

/**
 * The kinds of files that the broker deletes, and the paths that each kind can have. A segment or
 * metadata snapshot that is in use matches none but the last, so it must be renamed first.
 */
const FILE_KINDS = {
  /** Indexes and producer snapshots, which are rebuilt from the records. */
  derived: /\.(index|timeindex|txnindex|snapshot|producers)(\.cleaned|\.swap)?$/,
  /** The node's notes about its own state. Without one, the next start checks more. */
  marker: /\/(holdfast[.-][^/]+|\.kafka_cleanshutdown)$/,
  /** Files whose writing was not completed. */
  unfinished: /\.(tmp|part|cleaned|swap)$/,
  /** Files that were renamed after their deletion was announced. */
  discarded: /\.deleted$|\.deleted\.d\/|-delete\//,
  /** Part of a retained copy whose erasure has just been announced. */
  retained: /-(delete|stray)\/[^/]+$/,
  /** Part of the copy that a move between log directories makes. */
  "future-copy": /-future\/[^/]+$/,
  /** A segment that a complete `.swap` file replaces, or whose deletion has just been announced. */
  "announced-segment": /\/\d{20}\.[a-z.]+$/,
} as const;

export type FileKind = keyof typeof FILE_KINDS;

/** Folders that were renamed after their deletion was announced, set-aside data, and copies of moves. */
const REMOVABLE_FOLDER = /(\.deleted\.d|\.[0-9a-f]{32}-(delete|stray|future))$/;

/** Deletes a file if it exists. With `freesNow`, its space is free when the call returns. Throws DiskError. */
export function removeFile(disk: Disk, path: string, kind: FileKind, freesNow = false): void {
  assert(FILE_KINDS[kind].test(path), `${path} must not be deleted as a file of the kind "${kind}"`);
  disk.remove(path, freesNow);
}

/** Deletes a folder in the background. If that fails, the next start tries again. */
export function removeFolder({ disk, logger }: Ports, path: string, done?: () => void): void {
  assert(REMOVABLE_FOLDER.test(path), `the folder ${path} must not be deleted`);
  const completion: DiskCompletion = {
    onDiskDone: (error) => {
      done?.();
      if (error === null) return;
      logger.warn("Deleted files could not be removed; the next start will try again.", { path, error: error.message });
    },
  };
  disk.removeTree(path, completion);
}

/** Deletes a journal whose logs are all synced. A folder with other files in it stays. Throws DiskError. */
export function removeJournal(disk: Disk, path: string, completion: DiskCompletion): void {
  assert(path.endsWith(`/${JOURNAL_FOLDER}`), `the folder ${path} must not be deleted as a journal`);
  if (disk.exists(path) && disk.list(path).some(({ name }) => !JOURNAL_FILES.includes(name))) {
    for (const name of JOURNAL_FILES) disk.remove(`${path}/${name}`);
    completion.onDiskDone(null);
  } else disk.removeTree(path, completion);
}

export function removeFolderLater(ports: Ports, path: string, delayMs: number): void {
  ports.timers.schedule(delayMs, { onTimer: () => removeFolder(ports, path) });
}
