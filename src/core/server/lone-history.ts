import type { NodeConfig } from "../config/node-config.ts";
import { DiskError, type Ports } from "../ports/index.ts";
import { readVoterFile, setVoterClaim, type VoterRecord } from "../raft/voters/voter-file.ts";
import { parsePartitionDirectoryName, setAsideName } from "../storage/files/file-names.ts";
import { markAsCopy } from "../storage/inventory/inventory-file.ts";

/**
 * Sets all logs aside if the node has led a history of its own, and has since met its real quorum. The partitions' logs
 * go too, because the two histories may have used the same leader epochs for different records. An interrupted call is
 * repeated at the next start. Throws DiskError.
 */
export function setLoneHistoryAside(ports: Ports, config: NodeConfig): void {
  const { disk, logger, random } = ports;
  const { metadataLogDir, logDirs } = config;
  const claim = config.isController ? rejoinClaim(ports, metadataLogDir) : undefined;
  if (claim === undefined) return;
  const directories = [...new Set([metadataLogDir, ...logDirs])].filter((path) => disk.exists(path));
  for (const path of directories) {
    const lock = disk.lock(path);
    try {
      // The broker's epoch may mean another registration in the real history.
      markAsCopy(disk, path);
      for (const { name, isDirectory } of disk.list(path)) {
        const log = isDirectory ? parsePartitionDirectoryName(name) : null;
        if (log !== null)
          disk.rename(`${path}/${name}`, `${path}/${setAsideName(log.topic, log.partition, random, "stray")}`);
      }
      disk.syncDirectorySync(path);
    } finally {
      lock.release();
    }
  }
  setVoterClaim(ports, metadataLogDir, claim, "amnesiac");
  const message =
    'This node has set aside what it wrote while it led alone, and now rejoins its quorum. "holdfast recover export" prints those records.';
  logger.warn(message, { directories: directories.join(",") });
}

function rejoinClaim(ports: Ports, directory: string): VoterRecord["rejoinAt"] {
  try {
    return readVoterFile(ports, directory)?.rejoinAt;
  } catch (error) {
    // Opening the directory reports why it cannot be used.
    if (error instanceof DiskError) return undefined;
    throw error;
  }
}
