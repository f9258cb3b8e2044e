import { type Disk, DiskError, type DiskLock, type Ports } from "../../ports/index.js";
import { INVENTORY_FILE, type ListedLog } from "../damage/inventory.js";
import { readInventory, updateInventory } from "../damage/inventory-file.js";
import {
  CLEANED_FILE_SUFFIX,
  DELETED_FILE_SUFFIX,
  isDeletedDirectoryName,
  LOG_SUFFIX,
  offsetName,
  parsePartitionDirectoryName,
} from "../files/file-names.js";
import type { LogConfig } from "../log-config.js";
import { exceedsRetention } from "../segment-lifecycle.js";

/** A disk with less usable space than this, and less than a twentieth of its size, is full. */
const FULL_BYTES = 4194304;

export function isFull(disk: Disk, directory: string): boolean {
  const space = disk.space(directory);
  return space !== null && space.usableBytes < Math.min(FULL_BYTES, space.totalBytes / 20);
}

/**
 * Deletes files that await deletion and closed segments that are past retention, in the directory
 * of a node that is not running. Writes nothing until there is room. `configOf` returns null for a
 * log whose configs are unknown. Returns the number of freed bytes. Throws DiskError.
 */
export function freeSpace(ports: Ports, directory: string, configOf: (log: ListedLog) => LogConfig | null): number {
  const { disk, clock } = ports;
  const lock = lockIfPossible(disk, directory);
  try {
    let freed = removeLeftovers(disk, directory);
    const inventory = readInventory(disk, directory);
    if (inventory === null) return freed;
    const leftoverBytes = freed;
    const stoppedMs = Math.min(clock.wallMs(), statOf(disk, `${directory}/${INVENTORY_FILE}`).modifiedMs);
    // The clock has not been compared with other nodes yet, so the time since the stop counts only
    // if nothing else helps.
    for (const nowMs of [stoppedMs, clock.wallMs()]) {
      for (const [name, log] of inventory.logs) {
        const config = configOf(log);
        const count = config === null ? 0 : countExpired(ports, log, config, nowMs);
        if (count === 0) continue;
        const segments = log.segments.slice(count);
        const logStartOffset = Math.max(log.logStartOffset, segments[0].baseOffset);
        inventory.logs.set(name, { ...log, logStartOffset, segments });
        const firstKept = offsetName(segments[0].baseOffset);
        freed += removeFiles(disk, `${directory}/${name}`, (file) => /^\d{20}\./.test(file) && file < firstKept);
      }
      if (!isFull(disk, directory)) break;
    }
    if (freed > leftoverBytes) updateInventory(disk, directory, inventory);
    return freed;
  } finally {
    lock?.release();
  }
}

function lockIfPossible(disk: Disk, directory: string): DiskLock | null {
  try {
    return disk.lock(directory);
  } catch (error) {
    // No other process has the lock, but there is no room to note this one's id.
    if (error instanceof DiskError && error.code === "ENOSPC") return null;
    throw error;
  }
}

/** Returns how many of the oldest segments retention may delete. The last one always stays. */
function countExpired({ clock }: Ports, log: ListedLog, config: LogConfig, nowMs: number): number {
  const { segments } = log;
  let laterBytes = segments.reduce((sum, { seal }) => sum + Math.max(0, seal.size), 0);
  let count = 0;
  for (; count + 1 < segments.length; count++) {
    const { seal, swap } = segments[count];
    const end = segments[count + 1].baseOffset;
    if (swap !== undefined || end > log.highWatermark) break;
    const ageMs = seal.maxTimestamp < 0 ? -1 : nowMs - clock.clusterTimeOf(seal.maxTimestamp);
    laterBytes -= Math.max(0, seal.size);
    if (end > log.logStartOffset && !exceedsRetention(config, () => ageMs, laterBytes)) break;
  }
  return count;
}

function removeLeftovers(disk: Disk, directory: string): number {
  let freed = 0;
  for (const { name, isDirectory } of disk.list(directory)) {
    if (!isDirectory) continue;
    const path = `${directory}/${name}`;
    if (isDeletedDirectoryName(name)) freed += removeFiles(disk, path, () => true);
    else if (parsePartitionDirectoryName(name) !== null) {
      const suffixes = [DELETED_FILE_SUFFIX, `${LOG_SUFFIX}${CLEANED_FILE_SUFFIX}`];
      freed += removeFiles(disk, path, (file) => suffixes.some((suffix) => file.endsWith(suffix)));
    }
  }
  return freed;
}

/** Removes the matching files in and below `path`. Returns their size. */
function removeFiles(disk: Disk, path: string, matches: (name: string) => boolean): number {
  let freed = 0;
  for (const { name, isDirectory } of disk.exists(path) ? disk.list(path) : []) {
    if (isDirectory) freed += removeFiles(disk, `${path}/${name}`, matches);
    else if (matches(name)) {
      freed += statOf(disk, `${path}/${name}`).size;
      disk.remove(`${path}/${name}`, true);
    }
  }
  return freed;
}

function statOf(disk: Disk, path: string): { size: number; modifiedMs: number } {
  const file = disk.open(path, false);
  try {
    return { size: file.size(), modifiedMs: file.modifiedMs() };
  } finally {
    file.close();
  }
}
