import type { NodeConfig } from "../../config/node-config.ts";
import { DiskError, type Ports } from "../../ports/index.ts";
import { readVoterFile } from "../../raft/voters/voter-file.ts";
import { readMetaProperties } from "../../storage/directories/meta-properties.ts";
import { readInventory } from "../../storage/inventory/inventory-file.ts";
import type { FileDamage } from "./log-walk.ts";
import { metadataLogPath, type SalvagedMetadata, salvageMetadata } from "./metadata-salvage.ts";
import { withExpectedEnd } from "./stored-logs.ts";

/** The directories of a node that is not running. */
export interface NodeFiles {
  readonly id: number;
  /** Absolute paths of all its directories, including the metadata log's. */
  readonly directories: readonly string[];
  readonly metadataDirectory: string;
  /** The node's configuration; null if only its directories are known. */
  readonly config: NodeConfig | null;
}

export interface DirectoryState {
  readonly path: string;
  readonly clusterId: string | null;
  readonly nodeId: number | null;
  readonly directoryId: string | null;
  readonly isReadable: boolean;
  /** Whether the directory is missing or has never been formatted. */
  readonly isNew: boolean;
  /** Description of what is wrong with the directory itself; "" if nothing is. */
  readonly problem: string;
}

/** The identity and the metadata of a stopped node. */
export interface NodeContents {
  readonly files: NodeFiles;
  readonly clusterId: string | null;
  readonly directories: readonly DirectoryState[];
  readonly metadata: SalvagedMetadata;
  /** Damage of the metadata log, including a missing end. */
  readonly damage: readonly FileDamage[];
  /** Highest epoch and end offset that the node is known to have reached. */
  readonly knownEpoch: number;
  readonly knownEnd: number;
}

/** Reads a node's identity and metadata. Changes no file. Throws DiskError. */
export function readNode(ports: Ports, files: NodeFiles): NodeContents {
  const directories = files.directories.map((path) => directoryState(ports, path));
  const metadata = salvageMetadata(ports, files.metadataDirectory);
  const voter = readVoterFile(ports, files.metadataDirectory);
  const path = metadataLogPath(files.metadataDirectory);
  return {
    files,
    clusterId: directories.find(({ clusterId }) => clusterId !== null)?.clusterId ?? null,
    directories,
    metadata,
    damage: withExpectedEnd(metadata.damage, path, metadata.endOffset, voter?.endOffset ?? null),
    // No CRC covers the epoch of a batch, so the voter file is the better source.
    knownEpoch: voter === null ? metadata.lastEpoch : Math.max(voter.election.epoch, voter.lastEpoch),
    knownEnd: Math.max(metadata.endOffset, voter?.endOffset ?? 0),
  };
}

function directoryState({ disk }: Ports, path: string): DirectoryState {
  const unknown = { path, clusterId: null, nodeId: null, directoryId: null, isReadable: false, isNew: false };
  try {
    if (!disk.exists(path)) return { ...unknown, isNew: true, problem: "it is missing" };
    const meta = readMetaProperties(disk, path);
    const isIntact = meta !== null && meta.clusterId !== null && meta.nodeId !== null;
    // At its next start, the node restores meta.properties from the inventory.
    const owner = isIntact ? meta : (readInventory(disk, path)?.head ?? null);
    if (owner === null && meta === null)
      return { ...unknown, isReadable: true, isNew: true, problem: "it is not formatted" };
    const { clusterId, nodeId, directoryId } = owner ?? unknown;
    const problem = isIntact ? "" : "meta.properties is damaged or missing";
    return { path, clusterId, nodeId, directoryId, isReadable: true, isNew: false, problem };
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
    return { ...unknown, problem: `it cannot be read (${error.code})` };
  }
}
