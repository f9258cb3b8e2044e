import { isUuid, randomUuid } from "../../base/uuid.ts";
import { type Disk, DiskError, type Ports } from "../../ports/index.ts";
import { asciiBytes } from "../files/checkpoint-file.ts";
import { isUsableDirectoryId } from "../files/file-names.ts";
import type { Inventory } from "../inventory/inventory.ts";
import { readInventory } from "../inventory/inventory-file.ts";
import { JOURNAL_FOLDER } from "../journal/journal-format.ts";
import { StorageError } from "../storage-error.ts";
import { findLegacySegments, legacyRecordsProblem, zooKeeperProblem } from "./legacy-data.ts";
import {
  encodeMetaProperties,
  formatVersionStamp,
  META_PROPERTIES,
  type MetaProperties,
  readMetaProperties,
  readVersionStamp,
  STORAGE_FORMAT,
  VERSION_STAMP,
} from "./meta-properties.ts";
import { rejectUnfinishedRestore } from "./unfinished-restore.ts";

/** The node that wants to use a directory. */
export interface DirectoryUser {
  /** Cluster id; null if the directory is to supply it. */
  readonly clusterId: string | null;
  readonly nodeId: number;
  readonly release: string;
}

export interface DirectoryOwner extends MetaProperties {
  /** Whether the directory has had an inventory and a voter file. */
  readonly wasListed: boolean;
  /** Whether its stamp says so from now on. */
  readonly isStamped: boolean;
  readonly isAdopting: boolean;
}

type StoredMeta = ReturnType<typeof readMetaProperties>;

/** Formats a directory for a cluster and node. Throws DiskError. */
export function formatDirectory(disk: Disk, path: string, meta: MetaProperties, release: string): void {
  disk.makeDirectory(path);
  disk.writeFileAtomicallySync(`${path}/${VERSION_STAMP}`, asciiBytes(formatVersionStamp(release, false, false)));
  disk.writeFileAtomicallySync(`${path}/${META_PROPERTIES}`, encodeMetaProperties(meta));
}

/**
 * Returns the ids with which a directory is formatted; null if it is not. If `meta.properties` is lost, the inventory
 * has them, and the next start restores that file. Throws DiskError.
 */
export function readFormat(disk: Disk, path: string): Omit<NonNullable<StoredMeta>, "version"> | null {
  if (!disk.exists(path)) return null;
  return readMetaProperties(disk, path) ?? readInventory(disk, path)?.head ?? null;
}

/**
 * Checks that a directory belongs to `user`, and formats it if it is new. `listed` is the owner in
 * the directory's inventory, from which a damaged `meta.properties` is restored. `hasRun` says whether
 * a broker has used the directory. Throws StorageError and DiskError.
 */
export function readOwner(
  ports: Ports,
  path: string,
  user: DirectoryUser,
  listed: MetaProperties | null,
  hasRun: boolean,
): DirectoryOwner {
  const { disk, logger } = ports;
  const stamp = readVersionStamp(disk, path);
  if (stamp !== null && stamp.format > STORAGE_FORMAT) {
    throw new StorageError(
      "LATER_RELEASE",
      path,
      `The data directory ${path} was written by release ${stamp.release} (storage format ${stamp.format}); this release reads up to format ${STORAGE_FORMAT}. Start the node with that release or a later one, or give this node another directory.`,
    );
  }
  const stored = readMetaProperties(disk, path);
  const isForeign = stamp === null && listed === null;
  if (isForeign && stored !== null) rejectLegacyData(disk, path, stored.version);
  const isAdopting = stamp?.isAdopting ?? (isForeign && hasRun);
  const isRestored = listed !== null && isDamaged(stored, listed, user);
  if (isRestored)
    logger.warn(`${META_PROPERTIES} is damaged or missing, and is restored from the inventory.`, { path });
  // Without the inventory, a ruined file is as good as none: the directory gets a new id.
  const isRuined = stamp?.isListed === true && user.clusterId !== null && stored?.clusterId === null;
  const meta = isRestored ? listed : checkOwner(ports, path, user, isRuined ? null : stored);
  const wasListed = listed !== null || stamp?.isListed === true;
  // If the first run on Apache Kafka's logs ends early, the next one must not miss an inventory.
  const isStamped = wasListed || !hasRun;
  const hasJournal = disk.exists(`${path}/${JOURNAL_FOLDER}`);
  if (stamp?.isListed !== isStamped || Number.isNaN(stamp.format) || hasJournal !== (stamp.format === STORAGE_FORMAT)) {
    const text = formatVersionStamp(user.release, isStamped, hasJournal, isAdopting);
    disk.writeFileAtomicallySync(`${path}/${VERSION_STAMP}`, asciiBytes(text));
  }
  if (isRestored || stored?.directoryId !== meta.directoryId) {
    disk.writeFileAtomicallySync(`${path}/${META_PROPERTIES}`, encodeMetaProperties(meta));
  }
  const { clusterId, nodeId, directoryId } = meta;
  return { clusterId, nodeId, directoryId, wasListed, isStamped, isAdopting };
}

/** Makes the checks of a first start on Apache Kafka's directory, and changes nothing. Throws like `readOwner`. */
export function checkAdoptable(ports: Ports, path: string, user: DirectoryUser, stored: StoredMeta): MetaProperties {
  if (stored !== null) rejectLegacyData(ports.disk, path, stored.version);
  return checkOwner(ports, path, user, stored);
}

function rejectLegacyData(disk: Disk, path: string, version: string | null): void {
  if (version === "0") throw new StorageError("LEGACY_DATA", path, zooKeeperProblem(path));
  const segments = findLegacySegments(disk, path);
  if (segments.length > 0) throw new StorageError("LEGACY_DATA", path, legacyRecordsProblem(segments));
}

/**
 * Returns a directory's inventory, unless it belongs to one of the `others`, as after their mounts were
 * swapped under the running node. Throws DiskError.
 */
export function readOwnInventory(disk: Disk, path: string, others: readonly string[]): Inventory | null {
  const inventory = readInventory(disk, path);
  if (inventory === null || others.length === 0) return inventory;
  const { directoryId } = inventory.head;
  if (readMetaProperties(disk, path)?.directoryId === directoryId) return inventory;
  return others.some((other) => directoryIdOf(disk, other) === directoryId) ? null : inventory;
}

function directoryIdOf(disk: Disk, path: string): string | null {
  try {
    return (readInventory(disk, path)?.head ?? readMetaProperties(disk, path))?.directoryId ?? null;
  } catch (error) {
    // The error is reported when that directory is opened.
    if (error instanceof DiskError) return null;
    throw error;
  }
}

/** Returns whether the inventory names this node, but `meta.properties` disagrees with it. */
function isDamaged(stored: StoredMeta, listed: MetaProperties, { clusterId, nodeId }: DirectoryUser): boolean {
  if (listed.nodeId !== nodeId || (clusterId !== null && listed.clusterId !== clusterId)) return false;
  if (stored === null || stored.version !== "1") return true;
  return stored.nodeId !== nodeId || stored.clusterId !== listed.clusterId || stored.directoryId !== listed.directoryId;
}

function checkOwner(
  { disk, random }: Ports,
  path: string,
  { clusterId, nodeId }: DirectoryUser,
  meta: StoredMeta,
): MetaProperties {
  if (meta === null) {
    rejectUnfinishedRestore(disk, path);
    if (clusterId === null) throw notFormattedError(path);
    return { clusterId, nodeId, directoryId: randomUuid(random) };
  }
  if (meta.version !== "1" || meta.clusterId === null || meta.nodeId === null) {
    throw new StorageError(
      "DAMAGED",
      path,
      `${path}/${META_PROPERTIES} is not readable: it must have version=1, cluster.id and node.id. Restore the file. If all its partitions have other replicas, you can give this node an empty directory instead.`,
    );
  }
  if (clusterId !== null && meta.clusterId !== clusterId) {
    throw new StorageError(
      "FOREIGN_CLUSTER",
      path,
      `The data directory ${path} belongs to cluster ${meta.clusterId}, not to ${clusterId}. Give this node a directory of its own, or start it in the cluster that the directory belongs to.`,
    );
  }
  if (meta.nodeId !== nodeId) {
    throw new StorageError(
      "FOREIGN_NODE",
      path,
      `The data directory ${path} belongs to node ${meta.nodeId}, not to node ${nodeId}. Set node.id=${meta.nodeId}, or give this node a directory of its own.`,
    );
  }
  if (meta.directoryId !== null && !(isUuid(meta.directoryId) && isUsableDirectoryId(meta.directoryId))) {
    throw new StorageError(
      "DAMAGED",
      path,
      `${path}/${META_PROPERTIES} has an invalid directory.id (${meta.directoryId}). Restore the file, or give this node an empty directory.`,
    );
  }
  return { clusterId: meta.clusterId, nodeId, directoryId: meta.directoryId ?? randomUuid(random) };
}

export function notFormattedError(path: string): StorageError {
  const text = `The data directory ${path} is not formatted. Run "holdfast format" with this node's configuration first, or give "holdfast serve" the cluster's id in --cluster-id or CLUSTER_ID.`;
  return new StorageError("NOT_FORMATTED", path, text);
}
