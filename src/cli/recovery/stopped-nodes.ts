import { existsSync, readdirSync, statSync } from "node:fs";
import { join, resolve } from "node:path";
import { asFailure } from "../../cluster/system-failure.ts";
import { type Disk, DiskError, type Ports } from "../../core/ports/index.ts";
import { ProtocolError } from "../../core/protocol/protocol-error.ts";
import { metadataLogPath } from "../../core/server/recovery/metadata-salvage.ts";
import type { NodeFiles } from "../../core/server/recovery/node-contents.ts";
import { readMetaProperties } from "../../core/storage/directories/meta-properties.ts";
import { StorageError } from "../../core/storage/storage-error.ts";
import { ReadOnlyDisk } from "../../runtime/disk/read-only-disk.ts";
import { ExitCode, Failure } from "../../runtime/failure.ts";
import { createNodePorts } from "../../runtime/process/ports.ts";
import { loadConfig } from "../../runtime/process/properties-file.ts";
import { StartFailure } from "../../runtime/process/start-failure.ts";
import type { NodeChoice } from "./recover-options.ts";

export interface ChosenNodes {
  /** The nodes, ordered by id. */
  readonly nodes: readonly NodeFiles[];
  /** Chosen directories that belong to `holdfast up`. */
  readonly upDirectories: readonly string[];
  /** Files that were given with --config. */
  readonly configFiles: readonly string[];
}

export function filePorts(): Ports {
  return createNodePorts({ logLevel: "error", logFormat: "text", logDescriptor: 2 });
}

export function readOnlyPorts(): Ports {
  return { ...filePorts(), disk: new ReadOnlyDisk() };
}

/** Returns a path in the form that the core uses: absolute, and with forward slashes. */
export function corePath(path: string): string {
  return process.platform === "win32" ? resolve(path).replaceAll("\\", "/") : resolve(path);
}

/** Runs `work`, and converts errors of files and configurations to a `Failure`. */
export async function withFileFailures(work: () => Promise<void>): Promise<void> {
  try {
    await work();
  } catch (error) {
    if (error instanceof StartFailure) throw new Failure(error.message, "", error.exitCode);
    if (error instanceof StorageError) throw new Failure(error.message);
    if (error instanceof ProtocolError)
      throw new Failure(
        `The metadata log has a record that this release cannot read: ${error.message}`,
        "Use the release that wrote it.",
      );
    const explained = asFailure(error);
    throw explained instanceof DiskError ? new Failure(explained.message) : explained;
  }
}

/** Finds the directories of the nodes that the options name. */
export function chooseNodes(disk: Disk, { config: files, dataDir }: NodeChoice): ChosenNodes {
  if (files.length + dataDir.length === 0)
    throw new Failure("No node is specified.", "Use --config FILE or --data-dir DIR.", ExitCode.usage);
  const nodes = files.map((file): NodeFiles => {
    const { config } = loadConfig({ config: file, set: [] });
    const directories = [...new Set([...config.logDirs, config.metadataLogDir])];
    return { id: config.nodeId, directories, metadataDirectory: config.metadataLogDir, config };
  });
  const upDirectories: string[] = [];
  const directoriesById = new Map<number, string[]>();
  for (const path of new Set(dataDir.map(corePath))) {
    if (statSync(path, { throwIfNoEntry: false })?.isDirectory() !== true)
      throw new Failure(`--data-dir ${path}: no such directory.`, "", ExitCode.usage);
    if (existsSync(join(path, "cluster.json"))) {
      upDirectories.push(path);
      for (const id of brokerIdsOfUp(path)) nodes.push(nodeIn(disk, id, [`${path}/broker-${id}`]));
      continue;
    }
    const id = readMetaProperties(disk, path)?.nodeId ?? null;
    if (id === null)
      throw new Failure(
        `--data-dir ${path}: the directory has no cluster.json, and no meta.properties with a node.id.`,
        "Use a node's log directory, the directory of `up --data-dir`, or --config FILE.",
        ExitCode.usage,
      );
    directoriesById.set(id, [...(directoriesById.get(id) ?? []), path]);
  }
  for (const [id, directories] of directoriesById) nodes.push(nodeIn(disk, id, directories));
  const repeated = nodes.find((node, index) => nodes.findIndex(({ id }) => id === node.id) < index);
  if (repeated !== undefined) throw new Failure(`Node ${repeated.id} is specified twice.`, "", ExitCode.usage);
  return { nodes: nodes.sort((a, b) => a.id - b.id), upDirectories, configFiles: files };
}

function nodeIn(disk: Disk, id: number, directories: readonly string[]): NodeFiles {
  const withMetadata = directories.filter((path) => disk.exists(metadataLogPath(path)));
  if (withMetadata.length > 1)
    throw new Failure(
      `${withMetadata.join(" and ")} both have a metadata log of node ${id}.`,
      "Specify only one of them.",
      ExitCode.usage,
    );
  return { id, directories, metadataDirectory: withMetadata[0] ?? directories[0], config: null };
}

/** Returns the ids of the brokers of `up`, including those whose directories are lost. */
function brokerIdsOfUp(path: string): number[] {
  const configs = join(path, "config");
  const names = [...readdirSync(path), ...(existsSync(configs) ? readdirSync(configs) : [])];
  return [...new Set(names.flatMap((name) => /^broker-(\d+)(?:\.properties)?$/.exec(name)?.[1] ?? []).map(Number))];
}
