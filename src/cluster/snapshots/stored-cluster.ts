import { existsSync, readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { parseProperties } from "../../core/config/properties.ts";
import { readStoredMetadata, type StoredMetadata } from "../../core/server/stored-metadata.ts";
import { MemoryTree } from "../../core/storage/files/memory-tree.ts";
import { MemoryDisk } from "../../runtime/disk/memory-disk.ts";
import { ExitCode, Failure } from "../../runtime/failure.ts";
import { createNodePorts } from "../../runtime/process/ports.ts";
import type { TimeSkip } from "../../runtime/time/skipping-clock.ts";
import { clusterDefaults } from "../cluster-defaults.ts";
import { openPersistentDirectory, release } from "../data-directory.ts";
import { type ClusterSnapshot, memoryDirectoryOf } from "./cluster-snapshot.ts";
import { MAX_CONTENT_BYTES } from "./manifest.ts";
import { portableProperties } from "./portable.ts";
import { tooLargeFailure } from "./snapshot-file.ts";
import { requireUntiered } from "./untiered.ts";

/** Some systems prevent other processes from reading this file while it is locked. */
const LOCK_FILE = ".lock";

export interface StoredCluster {
  readonly clusterId: string;
  readonly properties: Readonly<Record<string, string>>;
  readonly brokerIds?: readonly number[];
  /** Log directory of each broker. */
  readonly directories: readonly string[];
  /** Time on the brokers' clocks, in ms since 1970; null to use the time of the last write. */
  readonly takenAt: number | null;
  readonly skips: readonly TimeSkip[];
}

/**
 * Reads the state of a cluster from its files. The brokers must not change the files during the
 * call.
 */
export function snapshotFromFiles(cluster: StoredCluster): ClusterSnapshot {
  const { clusterId, properties, directories, skips, brokerIds } = cluster;
  const bytes = directories.reduce((sum, directory) => sum + directorySize(directory), 0);
  // Most files are identical on all brokers and are stored only once, so only the average size per
  // broker can be checked here.
  if (bytes > MAX_CONTENT_BYTES * directories.length) throw tooLargeFailure(bytes / directories.length);
  const ports = createNodePorts({ logLevel: "error", logFormat: "text", logDescriptor: 2 });
  let metadata: StoredMetadata | null = null;
  let writtenMs = 0;
  const disks = directories.map((directory, index) => {
    const tree = new MemoryTree();
    const root = memoryDirectoryOf(index + 1);
    tree.makeDirectory(root);
    if (existsSync(directory)) writtenMs = Math.max(writtenMs, copyTree(directory, tree, root));
    const disk = new MemoryDisk("");
    disk.restore(tree);
    const found = readStoredMetadata({ ...ports, disk }, root);
    if (found !== null && (metadata === null || isLater(found, metadata))) metadata = found;
    return tree;
  });
  // TypeScript does not see that the callback above assigns this variable.
  const latest = metadata as StoredMetadata | null;
  if (latest === null) {
    throw new Failure("The cluster has no metadata yet.", "Wait until it is ready, and try again.", ExitCode.notReady);
  }
  const takenAt = cluster.takenAt ?? writtenMs;
  const { image } = latest;
  requireUntiered(image);
  return { clusterId, properties, security: null, takenAt, skips, disks, brokerIds, image };
}

/** Reads the state of a stopped cluster from its data directory. */
export async function snapshotFromDirectory(path: string): Promise<ClusterSnapshot> {
  if (!existsSync(join(path, "cluster.json"))) {
    const text = `The directory ${path} is not a \`holdfast up\` data directory: cluster.json is missing.`;
    throw new Failure(text, "Use the directory that you passed to `up --data-dir`.", ExitCode.usage);
  }
  const { directory, saved } = await openPersistentDirectory(path);
  try {
    if (saved?.engine !== "holdfast") {
      throw new Failure(
        `The directory ${path} belongs to an Apache Kafka cluster.`,
        "Snapshots require the holdfast engine.",
      );
    }
    const ids = Array.from({ length: saved.brokerCount }, (_, index) => index + 1);
    return snapshotFromFiles({
      clusterId: saved.clusterId,
      properties: readProperties(directory, ids.length),
      directories: ids.map((id) => join(directory, `broker-${id}`)),
      takenAt: null,
      skips: [],
    });
  } finally {
    await release(directory);
  }
}

/** Returns the broker properties that the user set at the last start. */
function readProperties(directory: string, brokers: number): Record<string, string> {
  const file = join(directory, "config", "broker-1.properties");
  if (!existsSync(file)) return {};
  const defaults: Record<string, string> = { ...clusterDefaults(brokers), "metadata.max.idle.interval.ms": "5000" };
  const all = [...parseProperties(readFileSync(file, "utf8"))].map(([name, { value }]) => [name, value]);
  return portableProperties(Object.fromEntries(all.filter(([name, value]) => defaults[name] !== value)));
}

function isLater(a: StoredMetadata, b: StoredMetadata): boolean {
  return a.lastEpoch === b.lastEpoch ? a.lastOffset > b.lastOffset : a.lastEpoch > b.lastEpoch;
}

function directorySize(directory: string): number {
  if (!existsSync(directory)) return 0;
  return readdirSync(directory, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .reduce((sum, { parentPath, name }) => sum + statSync(join(parentPath, name)).size, 0);
}

/**
 * Copies all files under `from` into the tree. Returns the time of the last change, in ms since
 * 1970.
 */
function copyTree(from: string, tree: MemoryTree, to: string): number {
  let writtenMs = 0;
  for (const entry of readdirSync(from, { withFileTypes: true })) {
    const [source, target] = [join(from, entry.name), `${to}/${entry.name}`];
    if (entry.isDirectory()) {
      tree.makeDirectory(target);
      writtenMs = Math.max(writtenMs, copyTree(source, tree, target));
    } else if (entry.isFile() && entry.name !== LOCK_FILE) {
      const { mtimeMs } = statSync(source);
      tree.replace(target, readFileSync(source), mtimeMs);
      writtenMs = Math.max(writtenMs, mtimeMs);
    }
  }
  return Math.round(writtenMs);
}
