import { chmodSync, existsSync } from "node:fs";
import { mkdir, readdir, rm } from "node:fs/promises";
import { join, resolve } from "node:path";
import { RESTORED_FILE } from "../cluster/data-directory.ts";
import { MAX_LOCAL_BROKERS } from "../cluster/local-cluster-options.ts";
import { BROKER_USER, CLIENT_USER } from "../cluster/security/cluster-security.ts";
import { asFailure } from "../cluster/system-failure.ts";
import type { NodeConfig } from "../core/config/node-config.ts";
import { DiskError, type DiskLock, type Ports } from "../core/ports/index.ts";
import type { MetadataRecord } from "../core/protocol/metadata-records.ts";
import type { SourceProtection } from "../core/security/recorded-protection.ts";
import { isProtected, protectionOf } from "../core/security/source-protection.ts";
import { STAGING } from "../core/storage/directories/unfinished-restore.ts";
import { StorageError } from "../core/storage/storage-error.ts";
import { lockDirectory } from "../runtime/disk/directory-lock.ts";
import { makeDirectoriesDurably, replaceFileDurably } from "../runtime/disk/durable-files.ts";
import { ExitCode, Failure } from "../runtime/failure.ts";
import { createNodePorts } from "../runtime/process/ports.ts";
import { NewCluster, type NewNode } from "./new-cluster.ts";
import { brokerIdsOf, restoredRecords } from "./restored-records.ts";
import type { SavedCluster } from "./saved-cluster.ts";
import { moveEntries, type Restrict } from "./staging/disk-steps.ts";
import { directoriesOf, type NodeLayout, publish, StagedNode, stagingOf } from "./staging/staged-node.ts";

export interface Restored {
  readonly nodes: readonly number[];
  readonly directories: readonly string[];
  /** Null if all nodes were written. */
  readonly cluster: NewCluster | null;
}

export const restrict: Restrict = (path, isDirectory) => chmodSync(path, isDirectory ? 0o700 : 0o600);

export function filePorts(): Ports {
  return createNodePorts({ logLevel: "error", logFormat: "text", logDescriptor: 2 });
}

export function layoutOf({ nodeId, logDirs, metadataLogDir }: NodeConfig): NodeLayout {
  return { nodeId, savedId: nodeId, logDirs, metadataLogDir };
}

/** Returns the file that makes a directory a standby's. */
export function standbyFileOf(directory: string): string {
  return `${stagingOf(directory)}/standby`;
}

/** Restores all brokers into a new data directory for `holdfast up`, which numbers them from 1. */
export async function restoreCluster(backup: SavedCluster, path: string): Promise<Restored> {
  const ids = brokerIdsOf(backup.image);
  if (ids.length > MAX_LOCAL_BROKERS) {
    const text = `The backup has ${ids.length} brokers, but \`holdfast up\` runs at most ${MAX_LOCAL_BROKERS}.`;
    throw new Failure(text, "Restore each node with --config.", ExitCode.usage);
  }
  const source = protectionOf(backup.image);
  const records = [...restoredRecords(backup.image, ids)].filter((each) => !grantsSuperUser(each, source));
  const nodes = ids.map((_, index) => index + 1);
  const root = resolve(path);
  const ports = filePorts();
  await fillDirectories([root], async () => {
    for (const nodeId of nodes) {
      const directory = `${stagingOf(root)}/broker-${nodeId}`;
      const layout = { nodeId, savedId: ids[nodeId - 1], logDirs: [directory], metadataLogDir: directory };
      const node = await StagedNode.open(ports, layout);
      await node.advance(backup);
      // Nobody keeps a password for the super users of `up`, so their names do not matter.
      await node.finish(backup, records, null, { principals: [] });
      await publish(ports.disk, layout, await node.sync(), restrict);
    }
    await replaceFileDurably(join(stagingOf(root), RESTORED_FILE), "");
    await backup.commit();
    moveEntries(ports.disk, stagingOf(root), root, restrict);
  });
  return { nodes, directories: [root], cluster: null };
}

/** Returns whether a record is the password of an ordinary user who has the name of a super user of `up`. */
function grantsSuperUser({ kind, value }: MetadataRecord, source: SourceProtection): boolean {
  if (kind !== "UserScramCredentialRecord" || ![BROKER_USER, CLIENT_USER].includes(value.name)) return false;
  return isProtected(source) && !source.rules?.superUsers.includes(`User:${value.name}`);
}

/** Restores one node of `holdfast serve` into the empty directories that its configuration names. */
export async function restoreNode(
  backup: SavedCluster,
  own: NewNode & { readonly config: NodeConfig },
  users: readonly MetadataRecord[],
  say: (text: string) => void,
): Promise<Restored> {
  const { config, initialVoters = null } = own;
  const [layout, ports] = [layoutOf(config), filePorts()];
  const cluster = new NewCluster(backup.image, own);
  cluster.requireRole();
  cluster.requireProtection("Nothing was written.");
  for (const text of [cluster.describeNodes(), ...cluster.describeProtection()]) say(text);
  const directories = directoriesOf(layout);
  await fillDirectories(directories, async () => {
    const node = await StagedNode.open(ports, layout);
    await node.advance(backup);
    const records = [...restoredRecords(backup.image), ...users];
    await node.finish(backup, records, initialVoters, { accepted: cluster.acceptedLosses });
    const logs = await node.sync();
    await backup.commit();
    await publish(ports.disk, layout, logs, restrict);
  });
  return { nodes: [config.nodeId], directories, cluster };
}

/** Runs `write` with empty staging folders, and removes these afterwards. */
async function fillDirectories(directories: readonly string[], write: () => Promise<void>): Promise<void> {
  const standby = directories.find((directory) => existsSync(standbyFileOf(directory)));
  if (standby !== undefined)
    throw new Failure(`${standby} is a standby.`, "Use `holdfast backup promote`, or empty the directory first.");
  const clear = (directory: string): Promise<void> => rm(stagingOf(directory), { recursive: true, force: true });
  await withEmptyDirectories(directories, async () => {
    try {
      for (const directory of directories) await clear(directory).then(() => mkdir(stagingOf(directory), 0o700));
      await write();
    } finally {
      for (const directory of directories) await clear(directory);
    }
  });
}

/** Creates and locks directories that have at most a staging folder, for the duration of `work`. */
export async function withEmptyDirectories<R>(directories: readonly string[], work: () => Promise<R>): Promise<R> {
  const locks: DiskLock[] = [];
  try {
    await requireEmpty(directories);
    for (const directory of directories) {
      await makeDirectoriesDurably(directory, 0o700);
      locks.push(lockDirectory(directory));
    }
    return await work();
  } catch (error) {
    throw asDiskFailure(error, directories[0]);
  } finally {
    for (const lock of locks) lock.release();
  }
}

/** Returns a `Failure` for an error of the disk, and any other error unchanged. */
export function asDiskFailure(error: unknown, directory: string): unknown {
  const known = asFailure(error, directory);
  return known instanceof StorageError || known instanceof DiskError ? new Failure(known.message) : known;
}

/** Throws a `Failure` unless each directory is empty or missing. */
export async function requireEmpty(directories: readonly string[]): Promise<void> {
  for (const directory of directories) {
    const listing = existsSync(directory) ? readdir(directory) : Promise.resolve([]);
    requireNoData(directory, await listing.catch((error: unknown) => Promise.reject(asFailure(error, directory))));
  }
}

/** Throws a `Failure` if one of a directory's entries may hold data. */
export function requireNoData(directory: string, names: readonly string[]): void {
  const found = names.find((name) => ![STAGING, ".lock", "lost+found"].includes(name));
  if (found === undefined) return;
  const advice = "A restore overwrites nothing. Move the directory aside, or choose another one.";
  throw new Failure(`${directory} is not empty: it contains ${found}.`, advice);
}
