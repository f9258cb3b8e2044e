import { DiskError, type Ports } from "../../ports/index.ts";
import { removeFolder } from "../deletion/files.ts";
import type { LogDirectory } from "../directories/log-directory.ts";
import { parsePartitionDirectoryName, partitionDirectoryName, setAsideName } from "../files/file-names.ts";
import type { LogContext } from "../log-context.ts";

/** The folder `<topic>-<partition>.<32 hex>-future`, into which a log is being copied. */
export interface FutureFolder {
  readonly topic: string;
  readonly partition: number;
  readonly directory: LogDirectory;
  readonly path: string;
}

const FUTURE_SUFFIX = /\.[0-9a-f]{32}-future$/;
/** Longest name of a partition's folder that leaves room for the suffix in 255 characters. */
const MAX_PLAIN_NAME = 215;

export function hasFutureName(topic: string, partition: number): boolean {
  return partitionDirectoryName(topic, partition).length <= MAX_PLAIN_NAME;
}

/** Returns the future folder with this name, or null if the name is not that of a future log. */
export function parseFutureFolder(directory: LogDirectory, name: string): FutureFolder | null {
  const log = FUTURE_SUFFIX.test(name) ? parsePartitionDirectoryName(name.replace(FUTURE_SUFFIX, "")) : null;
  return log === null ? null : { ...log, directory, path: `${directory.path}/${name}` };
}

export function newFutureFolder(ports: Ports, directory: LogDirectory, topic: string, partition: number): FutureFolder {
  const path = `${directory.path}/${setAsideName(topic, partition, ports.random, "future")}`;
  return { topic, partition, directory, path };
}

/** Renames a future folder to `-delete` and removes it. In an offline directory, it stays. */
export function deleteFutureFolder(ports: Ports, { topic, partition, directory, path }: FutureFolder): void {
  if (!directory.online) return;
  let removed = `${directory.path}/${setAsideName(topic, partition, ports.random, "delete")}`;
  try {
    ports.disk.rename(path, removed);
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
    // Windows does not rename a folder while one of its files is being written.
    removed = path;
  }
  // If the sync fails, a power failure may restore the folder, and its move resumes.
  ports.disk.syncDirectory(directory.path, { onDiskDone: () => removeFolder(ports, removed) });
}

/** Renames a future folder to `-stray`, because its log may be lost. Throws DiskError. */
export function setAsideFutureFolder({ ports, retained }: LogContext, folder: FutureFolder): void {
  const path = `${folder.directory.path}/${setAsideName(folder.topic, folder.partition, ports.random, "stray")}`;
  ports.disk.rename(folder.path, path);
  ports.logger.warn("A log was lost during its move; the part that had been copied was set aside.", { path });
  retained.add(path);
}
