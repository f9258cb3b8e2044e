import { DiskError, type Ports } from "../../ports/index.ts";
import { StorageError } from "../storage-error.ts";
import type { DirectoryUser } from "./directory-owner.ts";
import { type DirectoryErrorHandler, LogDirectory } from "./log-directory.ts";

/**
 * Opens a node's log directories. One that cannot be used stays offline, so that the node can serve
 * from the others, unless it is `requiredPath` or the only one. Throws StorageError.
 */
export function openDirectories(
  ports: Ports,
  paths: readonly string[],
  requiredPath: string,
  user: DirectoryUser,
  onError: DirectoryErrorHandler,
): LogDirectory[] {
  const opened: LogDirectory[] = [];
  const failures: StorageError[] = [];
  let { clusterId } = user;
  try {
    for (const path of paths) {
      const directory = new LogDirectory(ports, path, onError);
      opened.push(directory);
      try {
        directory.open(
          clusterId,
          user.nodeId,
          user.release,
          paths.filter((other) => other !== path),
        );
      } catch (error) {
        if (!isBroken(error) || path === requiredPath) throw error;
        failures.push(error);
        directory.id = "";
        directory.error = new DiskError("EIO", path, error.message);
        continue;
      }
      clusterId = directory.clusterId;
      rejectDuplicate(directory, opened);
    }
    if (failures.length === paths.length) throw failures[0];
  } catch (error) {
    for (const directory of opened) directory.release();
    throw error;
  }
  for (const { path, message } of failures) {
    ports.logger.error("A data directory cannot be used, so its replicas are offline.", { path, error: message });
  }
  return opened;
}

/** Returns whether the disk is at fault, not the node's configuration. */
function isBroken(error: unknown): error is StorageError {
  return error instanceof StorageError && (error.code === "UNUSABLE" || error.code === "DAMAGED");
}

function rejectDuplicate(directory: LogDirectory, opened: readonly LogDirectory[]): void {
  const duplicate = opened.find((other) => other !== directory && other.id === directory.id);
  if (duplicate === undefined) return;
  throw new StorageError(
    "DUPLICATE_DIRECTORY",
    directory.path,
    `The data directories ${duplicate.path} and ${directory.path} have the same directory.id: one is a copy of the other. Use only one of them.`,
  );
}
