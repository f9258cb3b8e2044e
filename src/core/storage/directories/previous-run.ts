import type { Disk } from "../../ports/index.ts";
import { removeFile } from "../deletion/files.ts";
import { asciiBytes } from "../files/checkpoint-file.ts";
import { METADATA_TOPIC, partitionDirectoryName, VOTER_FILE } from "../files/file-names.ts";
import { OWN_FILES } from "../files/own-files.ts";
import type { Inventory } from "../inventory/inventory.ts";
import { isCopied, readInventory, replaceInventory } from "../inventory/inventory-file.ts";
import { WrittenEnds } from "../inventory/written-ends.ts";
import { JOURNAL_FOLDER } from "../journal/journal-format.ts";
import type { DirectoryEvidence } from "./directory-verdict.ts";
import { readText } from "./meta-properties.ts";

/** File that releases from before the inventory wrote while they ran. */
export const WRITTEN_POINTS: string = OWN_FILES["written-points"].name;
export const CLEAN_SHUTDOWN = ".kafka_cleanshutdown";
export const BROKER_EPOCH: string = OWN_FILES["broker-epoch"].name;
/**
 * Holdfast-specific marker file that exists as long as every sync has succeeded. If it is missing
 * after an unclean shutdown, a sync failed, and the operating system may have dropped data that it
 * had reported as written.
 *
 * Stopping is not enough, because the kernel marks those pages as clean: the next process would read them, and its
 * syncs would skip them. So the next start checks and rewrites the data above the recovery points. With durable
 * acknowledgement, it does so after every kill, because the process may have died before it removed this file. A
 * removal records the failure without disk space or a sync: a power loss that undoes it also discards those pages.
 */
export const SYNC_MARKER_FILE: string = OWN_FILES["sync-marker"].name;

export interface PreviousRun extends DirectoryEvidence {
  /** Broker epoch that the run has recorded; −1 if there is none. */
  readonly brokerEpoch: number;
  /** Whether any file shows that a broker has run, rather than only a controller or the formatter. */
  readonly hasRun: boolean;
}

/** The evidence of a directory that is empty or has not been read. */
export const NO_RUN: DirectoryEvidence = {
  inventory: "none",
  isCopy: false,
  isAdopted: false,
  wasListed: false,
  cleanMarker: "none",
  hasEarlierRelease: false,
  isSameBoot: false,
  hasSyncMarker: true,
  durableAcks: "none",
};

/** Gathers the evidence for `directoryVerdict`. Throws DiskError. */
export function readPreviousRun(
  disk: Disk,
  path: string,
  inventory: Inventory | null,
  wasListed: boolean,
): PreviousRun {
  const has = (name: string): boolean => disk.exists(`${path}/${name}`);
  const head = inventory?.head;
  const marker = readText(disk, `${path}/${CLEAN_SHUTDOWN}`);
  const markerEpoch = Number(/"brokerEpoch"\s*:\s*(-?\d+)/.exec(marker ?? "")?.[1] ?? -1);
  const epochFile = readText(disk, `${path}/${BROKER_EPOCH}`);
  const [epoch = "", bootId, ackAfter] = epochFile?.split("\n") ?? [];
  const bootIds = [head?.bootId, bootId].filter((each) => each !== undefined);
  return {
    inventory: head === undefined ? "none" : head.isStopped ? "stopped" : "running",
    isCopy: inventory !== null && isCopied(disk, path, inventory),
    isAdopted: head?.identity === "" && new WrittenEnds(disk, path).isAdopted(),
    wasListed,
    cleanMarker: marker === null ? "none" : head?.brokerEpoch === markerEpoch ? "own" : "foreign",
    hasEarlierRelease: has(WRITTEN_POINTS),
    isSameBoot: bootIds.length > 0 && bootIds.every((each) => each === disk.bootId()),
    hasSyncMarker: has(SYNC_MARKER_FILE),
    durableAcks: ackAfter === "fsync" ? "all" : has(JOURNAL_FOLDER) ? "some" : "none",
    brokerEpoch: marker === null && /^\d+$/.test(epoch) ? Number(epoch) : markerEpoch,
    hasRun: marker !== null || epochFile !== null || inventory !== null,
  };
}

export function formatEpochFile(brokerEpoch: number, bootId: string, alwaysSyncs: boolean): string {
  return `${brokerEpoch}\n${bootId}\n${alwaysSyncs ? "fsync" : "write"}\n`;
}

/**
 * Prepares a deliberate copy of a directory for its first startup. Some files are valid only during
 * the boot in which they were written, or only if they are not copies. The copy contains everything
 * that was written, so this function makes them valid. If the copy is to get a new metadata log,
 * that log must be removed first. Throws DiskError.
 */
export function adoptCopy(disk: Disk, path: string): void {
  const bootId = disk.bootId();
  const lines = readText(disk, `${path}/${BROKER_EPOCH}`)?.split("\n");
  if (lines !== undefined && lines[1] !== bootId) {
    lines[1] = bootId;
    disk.writeFileAtomicallySync(`${path}/${BROKER_EPOCH}`, asciiBytes(lines.join("\n")));
  }
  const inventory = readInventory(disk, path);
  if (inventory !== null) replaceInventory(disk, path, { ...inventory, head: { ...inventory.head, bootId } });
  new WrittenEnds(disk, path).adoptCopy();
  if (!disk.exists(`${path}/${partitionDirectoryName(METADATA_TOPIC, 0)}`))
    removeFile(disk, `${path}/${VOTER_FILE}`, "marker");
}
