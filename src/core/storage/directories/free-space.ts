import { type Disk, DiskError, type DiskLock, type Ports } from "../../ports/index.ts";
import { type FileKind, removeFile } from "../deletion/files.ts";
import { announceDeletion } from "../deletion/records.ts";
import { exceedsRetention, sizeAndAgeOf } from "../deletion/retention-limits.ts";
import {
  CLEANED_FILE_SUFFIX,
  DELETED_FILE_SUFFIX,
  isDeletedDirectoryName,
  LOG_SUFFIX,
  offsetName,
  parsePartitionDirectoryName,
  partitionDirectoryName,
} from "../files/file-names.ts";
import { statOf } from "../files/on-disk.ts";
import { UNMATCHED_SEAL } from "../indexes/index-file.ts";
import { INVENTORY_FILE, type ListedLog } from "../inventory/inventory.ts";
import { readInventory, updateInventory } from "../inventory/inventory-file.ts";
import type { LogConfig } from "../log-config.ts";
import { listCopies, readCopy } from "../retained/copy-folders.ts";
import { byWorth, type Erasure, eraseCopy } from "../retained/erasure.ts";
import { fateOf } from "../retained/fate.ts";
import { leavesTooLittle, shortfallOn } from "./disk-reserve.ts";

const SEGMENT_FILE = /^\d{20}\.[a-z.]+$/;

export function isFull(disk: Disk, directory: string): boolean {
  const space = disk.space(directory);
  return space !== null && leavesTooLittle(space, 0);
}

/** The retention of a log, as far as a node that is not running knows it. */
export interface RoomRule {
  readonly config: LogConfig;
  /** Whether other replicas have the records. If not, this node is the whole cluster. */
  readonly isReplicated: boolean;
  /** Whether this replica must keep what had not expired when the node stopped. */
  readonly isKeeper: boolean;
}

/** Makes room in a log directory of a node that is not running. Writes nothing until there is room. */
export class RoomMaker {
  readonly erasures: Erasure[] = [];
  private readonly ports: Ports;
  private readonly directory: string;
  private freedBytes = 0;

  constructor(ports: Ports, directory: string) {
    this.ports = ports;
    this.directory = directory;
  }

  /**
   * Deletes files that await deletion and then, until there is room, retained copies and closed segments
   * that are past retention. `ruleOf` returns null for a log that must stay whole. Returns the number of freed
   * bytes. Throws DiskError.
   */
  run(ruleOf: (log: ListedLog) => RoomRule | null): number {
    const { ports, directory } = this;
    const { disk, clock } = ports;
    const lock = lockIfPossible(disk, directory);
    try {
      const leftoverBytes = removeLeftovers(disk, directory) + this.eraseCopies() + removeLeftovers(disk, directory);
      const inventory = readInventory(disk, directory);
      if (inventory === null) return leftoverBytes;
      const stoppedMs = Math.min(clock.wallMs(), statOf(disk, `${directory}/${INVENTORY_FILE}`).modifiedMs);
      // The clock has not been compared with other nodes yet, so the time since the stop counts only
      // if nothing else helps.
      for (const nowMs of [stoppedMs, clock.wallMs()]) {
        for (const [name, log] of inventory.logs) {
          const rule = ruleOf(log);
          const count = rule === null ? 0 : countExpired(ports, log, rule.config, rule.isKeeper ? stoppedMs : nowMs);
          if (rule !== null && count > 0 && isFull(disk, directory))
            inventory.logs.set(name, this.removeSegments(log, count, rule.isReplicated));
        }
      }
      if (this.freedBytes > 0) updateInventory(disk, directory, inventory);
      return leftoverBytes + this.freedBytes;
    } finally {
      lock?.release();
    }
  }

  /** Returns the number of freed bytes. The other files of the erased copies become leftovers. */
  private eraseCopies(): number {
    const { ports, directory, erasures } = this;
    const facts = { topic: "unknown", isPurged: false, isOverLimit: false, isHeld: false, space: "full" } as const;
    for (const copy of listCopies(ports.disk, directory).sort(byWorth)) {
      const fate = fateOf({ ...facts, kind: copy.kind, isUnreadable: copy.isUnreadable });
      if (fate !== "stays" && copy.bytes > 0 && shortfallOn(ports.disk.space(directory), -1, 0).full > 0)
        erasures.push(eraseCopy(ports, copy, fate, copy.toOffset, copy.bytes));
    }
    return erasures.reduce((sum, { bytes }) => sum + bytes, 0);
  }

  /** Removes the files of the first `count` segments. Returns the log's new entry in the inventory. */
  private removeSegments(log: ListedLog, count: number, isReplicated: boolean): ListedLog {
    const [from, to] = [log.segments[0].baseOffset, log.segments[count].baseOffset];
    announceDeletion(this.ports, log, from, to, isReplicated ? "made-room" : "made-room-alone");
    const path = `${this.directory}/${partitionDirectoryName(log.topic, log.partition)}`;
    const isOlder = (file: string): boolean => SEGMENT_FILE.test(file) && file < offsetName(to);
    this.freedBytes += removeFiles(this.ports.disk, path, "announced-segment", isOlder);
    return isReplicated ? withMissingSegments(log, count) : withoutSegments(log, count);
  }
}

function withoutSegments(log: ListedLog, count: number): ListedLog {
  const segments = log.segments.slice(count);
  return { ...log, logStartOffset: Math.max(log.logStartOffset, segments[0].baseOffset), segments };
}

/**
 * The segments stay in the inventory, so the next start finds a hole. Without their transaction
 * indexes, the replica cannot lead until it has fetched them again, or the cluster has deleted them.
 */
function withMissingSegments(log: ListedLog, count: number): ListedLog {
  const segments = log.segments.map((segment, index) =>
    index < count ? { ...segment, seal: { ...segment.seal, transactionIndex: UNMATCHED_SEAL } } : segment,
  );
  return { ...log, segments };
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
    if (end > log.logStartOffset && !exceedsRetention(sizeAndAgeOf(config), () => ageMs, laterBytes)) break;
  }
  return count;
}

function removeLeftovers(disk: Disk, directory: string): number {
  // A folder that was renamed without a sync must not come back half deleted under its old name.
  disk.syncDirectorySync(directory);
  let freed = 0;
  for (const { name, isDirectory } of disk.list(directory)) {
    if (!isDirectory) continue;
    const path = `${directory}/${name}`;
    if (isDeletedDirectoryName(name) && readCopy(disk, path) === null)
      freed += removeFiles(disk, path, "discarded", () => true);
    else if (parsePartitionDirectoryName(name) !== null) {
      freed += removeFiles(disk, path, "discarded", (file) => file.endsWith(DELETED_FILE_SUFFIX));
      freed += removeFiles(disk, path, "unfinished", (file) => file.endsWith(LOG_SUFFIX + CLEANED_FILE_SUFFIX));
    }
  }
  return freed;
}

/** Removes the matching files in and below `path`. Returns their size. */
function removeFiles(disk: Disk, path: string, kind: FileKind, matches: (name: string) => boolean): number {
  let freed = 0;
  for (const { name, isDirectory } of disk.exists(path) ? disk.list(path) : []) {
    if (isDirectory) freed += removeFiles(disk, `${path}/${name}`, kind, matches);
    else if (matches(name)) {
      freed += statOf(disk, `${path}/${name}`).bytes;
      removeFile(disk, `${path}/${name}`, kind, true);
    }
  }
  return freed;
}
