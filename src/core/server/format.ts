import { describeDiskError } from "../base/system-error.ts";
import { randomUuid, type Uuid } from "../base/uuid.ts";
import { bootstrapRecords } from "../metadata/bootstrap.ts";
import { DEFAULT_METADATA_VERSION } from "../metadata/feature-levels.ts";
import { DiskError, type Random } from "../ports/index.ts";
import type { MetadataRecord } from "../protocol/metadata-records.ts";
import { formatDirectory, readFormat } from "../storage/directories/directory-owner.ts";
import { makeDurableDirectory } from "../storage/directories/durable-directory.ts";
import { META_PROPERTIES } from "../storage/directories/meta-properties.ts";
import { rejectUnfinishedRestore } from "../storage/directories/unfinished-restore.ts";
import { StorageError } from "../storage/storage-error.ts";
import {
  BOOTSTRAP_FILE,
  encodeBootstrap,
  encodeInitialVoters,
  FIRST_SNAPSHOT,
  type FilePorts,
  type InitialVoter,
} from "./bootstrap-file.ts";

export interface FormatPorts extends FilePorts {
  readonly random: Random;
}

export interface FormatOptions {
  readonly clusterId: string;
  readonly nodeId: number;
  /** Absolute paths of all the node's directories, including the metadata log's. */
  readonly directories: readonly string[];
  readonly metadataDirectory: string;
  readonly release: string;
  /** Creation time to record in the files, in ms since the Unix epoch. */
  readonly timestamp: number;
  /** Whether to skip directories that are already formatted for this cluster and node. */
  readonly ignoreFormatted: boolean;
  readonly metadataVersion?: number;
  /** Feature levels that differ from the defaults; level 0 omits a feature. */
  readonly features?: ReadonlyMap<string, number>;
  /**
   * Voters of a dynamic quorum; null for a static quorum, or for a node that joins an existing
   * quorum. If this node is one of the voters, it uses the directory id from its entry.
   */
  readonly initialVoters?: InitialVoters | null;
  /** Additional initial records of the metadata log, such as users' SCRAM credentials. */
  readonly records?: readonly MetadataRecord[];
  /** Metadata of a restored cluster. It replaces `metadataVersion` and `features`. */
  readonly restored?: readonly MetadataRecord[];
}

/**
 * The initial voters of a dynamic quorum. Their addresses belong to `listenerName`, the first
 * controller listener.
 */
export interface InitialVoters {
  readonly listenerName: string;
  readonly voters: readonly InitialVoter[];
}

export interface FormattedDirectory {
  readonly path: string;
  readonly directoryId: Uuid;
  /** Whether the directory was already formatted, and therefore left unchanged. */
  readonly wasFormatted: boolean;
}

/**
 * Formats the directories for a cluster and node, like Apache Kafka's storage tool. Throws a
 * StorageError whose message explains the remedy.
 */
export function formatNode(options: FormatOptions, ports: FormatPorts): FormattedDirectory[] {
  const { disk } = ports;
  const paths = [...new Set([...options.directories, options.metadataDirectory])];
  let currentPath = "";
  try {
    const formatted = new Map<string, Uuid>();
    for (const path of paths) {
      currentPath = path;
      rejectUnfinishedRestore(disk, path);
      const id = checkDirectory(path, options, ports);
      if (id !== null) formatted.set(path, id);
    }
    const bootstrap = encodeBootstrap(
      [
        ...(options.restored ??
          bootstrapRecords(options.metadataVersion ?? DEFAULT_METADATA_VERSION, options.features)),
        ...(options.records ?? []),
      ],
      options.timestamp,
      ports,
    );
    const directories: FormattedDirectory[] = [];
    for (const path of paths) {
      currentPath = path;
      const existingId = formatted.get(path);
      if (existingId !== undefined) {
        directories.push({ path, directoryId: existingId, wasFormatted: true });
        continue;
      }
      const directoryId = directoryIdFor(path, options, ports);
      makeDurableDirectory(disk, path);
      disk.writeFileAtomicallySync(`${path}/${BOOTSTRAP_FILE}`, bootstrap);
      if (path === options.metadataDirectory) writeInitialVoters(options, directoryId, ports);
      // This call must come last, because it marks the directory as formatted.
      formatDirectory(
        disk,
        path,
        { clusterId: options.clusterId, nodeId: options.nodeId, directoryId },
        options.release,
      );
      directories.push({ path, directoryId, wasFormatted: false });
    }
    return directories;
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
    const why = describeDiskError(error);
    throw new StorageError("UNUSABLE", currentPath, `Cannot format the data directory ${currentPath}. ${why}`);
  }
}

/**
 * Returns the directory's id if it is already formatted and can be left unchanged, or null if it
 * must be formatted.
 */
function checkDirectory(path: string, options: FormatOptions, ports: FormatPorts): Uuid | null {
  const { disk } = ports;
  const meta = readFormat(disk, path);
  if (meta === null) return null;
  if (!options.ignoreFormatted) {
    throw new StorageError(
      "ALREADY_FORMATTED",
      path,
      `The data directory ${path} is already formatted for cluster ${meta.clusterId}. Use --ignore-formatted to keep it, or choose an empty directory.`,
    );
  }
  if (meta.clusterId !== options.clusterId) {
    throw new StorageError(
      "FOREIGN_CLUSTER",
      path,
      `The data directory ${path} belongs to cluster ${meta.clusterId}, not to ${options.clusterId}. Pass that cluster id, or choose an empty directory.`,
    );
  }
  if (meta.nodeId !== options.nodeId) {
    throw new StorageError(
      "FOREIGN_NODE",
      path,
      `The data directory ${path} belongs to node ${meta.nodeId}, not to node ${options.nodeId}. Set node.id=${meta.nodeId}, or choose an empty directory.`,
    );
  }
  if (meta.directoryId === null) {
    throw new StorageError(
      "DAMAGED",
      path,
      `${path}/${META_PROPERTIES} has no directory.id. Start the node once to add it, or choose an empty directory.`,
    );
  }
  return meta.directoryId;
}

function directoryIdFor(path: string, options: FormatOptions, ports: FormatPorts): Uuid {
  if (path === options.metadataDirectory) {
    const voter = options.initialVoters?.voters.find(({ id }) => id === options.nodeId);
    if (voter !== undefined && voter.directoryId !== "") return voter.directoryId;
  }
  return randomUuid(ports.random);
}

/**
 * Writes the snapshot that lists the initial voters. The voter of a standalone quorum may have an
 * empty directory id, which is filled in here.
 */
function writeInitialVoters(options: FormatOptions, directoryId: Uuid, ports: FormatPorts): void {
  const initial = options.initialVoters ?? null;
  if (initial === null) return;
  const { disk } = ports;
  const voters = initial.voters.map((voter) => (voter.id === options.nodeId ? { ...voter, directoryId } : voter));
  disk.makeDirectory(`${options.metadataDirectory}/__cluster_metadata-0`);
  disk.writeFileAtomicallySync(
    `${options.metadataDirectory}/${FIRST_SNAPSHOT}`,
    encodeInitialVoters(voters, initial.listenerName, options.timestamp, ports),
  );
}
