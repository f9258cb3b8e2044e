import { access, constants, readdir, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { isAbsolute, join } from "node:path";
import { replaceFile } from "../runtime/disk/held-files.ts";
import { Failure, messageOf } from "../runtime/failure.ts";
import { acceptsControl } from "./control.ts";
import { createPrivateDirectory, userName } from "./data-directory.ts";
import type { EngineName } from "./engine.ts";
import { isAlive, isExact, type ProcessIdentity } from "./process-identity.ts";
import { asFailure } from "./system-failure.ts";

/** Describes a cluster started by `holdfast up` or `exec`, so that other commands can find it. */
export interface ClusterRecord {
  readonly clusterId: string;
  readonly engine: EngineName;
  readonly supervisor: ProcessIdentity;
  readonly bootstrapServers: string;
  /**
   * Addresses and directories of the brokers. `httpPort` is null if the engine does not serve HTTP.
   */
  readonly brokers: readonly { id: number; host: string; port: number; httpPort: number | null; dataDir: string }[];
  /** The listeners that the brokers took over from a compose file. */
  readonly clientListeners?: readonly { readonly protocol: string; readonly port: number }[];
  readonly console: string | null;
  /** Addresses of the built-in schema registry; empty or absent if there is none. */
  readonly registryUrls?: readonly string[];
  readonly ephemeral: boolean;
  readonly directory: string;
  /** Path of the socket (a named pipe on Windows) that accepts the commands in `control.ts`. */
  readonly controlSocket: string;
  /** Path of the client properties file; absent if the cluster is not secured. */
  readonly clientProperties?: string;
  /** Bearer token that reads the brokers' events; absent if they publish none over HTTP. */
  readonly httpToken?: string;
  /**
   * Whether `exec` started the cluster to run a command. Other commands use such a cluster only if
   * it is selected by name.
   */
  readonly isForCommand?: boolean;
}

/**
 * Maximum length of a socket's path on all supported systems (macOS: 104 including the terminating
 * null byte).
 */
const MAX_SOCKET_PATH = 103;
const reportedDirectories = new Set<string>();

/**
 * Returns the directory with information about running clusters. Only its owner may access it,
 * because anybody who can write to the control socket can kill brokers. If XDG_RUNTIME_DIR is
 * unusable, reports the problem once and returns a fallback directory shared by all commands.
 */
export async function runtimeDirectory(): Promise<string> {
  const base = process.env.XDG_RUNTIME_DIR;
  if (base) {
    try {
      return await requireUsable(join(base, "holdfast"), base);
    } catch (error) {
      const directory = await temporaryRuntimeDirectory();
      if (!reportedDirectories.has(base)) {
        const why = messageOf(error).replace(/\.$/, "");
        process.stderr.write(`XDG_RUNTIME_DIR ${base} cannot be used: ${why}. Using ${directory} instead.\n`);
      }
      reportedDirectories.add(base);
      return directory;
    }
  }
  return temporaryRuntimeDirectory();
}

async function temporaryRuntimeDirectory(): Promise<string> {
  const userDirectory = join(tmpdir(), `holdfast-${userName()}`);
  try {
    await createPrivateDirectory(userDirectory);
    return await requireUsable(join(userDirectory, "run"));
  } catch (error) {
    throw new Failure(
      `Cannot save the list of running clusters in ${userDirectory}: ${messageOf(error).replace(/\.$/, "")}.`,
      "Set XDG_RUNTIME_DIR or TMPDIR to a writable directory of your own.",
    );
  }
}

async function requireUsable(directory: string, base = directory): Promise<string> {
  if (!isAbsolute(base)) throw new Error("it is not an absolute path");
  await createPrivateDirectory(directory);
  await access(directory, constants.R_OK | constants.W_OK | constants.X_OK);
  return directory;
}

/**
 * Returns the path of a cluster's control socket. The socket is next to the cluster's record, or in
 * `/tmp` if that path is too long, which is common on macOS. On Windows it is a named pipe.
 */
export async function controlSocketPath(name: string): Promise<string> {
  if (process.platform === "win32") return `\\\\.\\pipe\\holdfast-${name}`;
  const file = `${name}.sock`;
  const path = join(await runtimeDirectory(), file);
  if (Buffer.byteLength(path) <= MAX_SOCKET_PATH) return path;
  const short = `/tmp/holdfast-${process.getuid?.()}`;
  try {
    await createPrivateDirectory(short);
  } catch (error) {
    throw new Failure(
      `${path} is too long for a socket, and ${short} cannot be used: ${messageOf(error).replace(/\.$/, "")}.`,
      "Set XDG_RUNTIME_DIR to a directory of your own with a shorter path.",
    );
  }
  return join(short, file);
}

/**
 * Returns the base name of a cluster's files in the runtime directory. The name is the cluster id,
 * unless that id is taken by `twin`, a running cluster that uses a copy of the data directory.
 */
export function runtimeFileName(clusterId: string, twin: ClusterRecord | undefined): string {
  return twin === undefined ? clusterId : `${clusterId.slice(0, 12)}-${process.pid}`;
}

/** Saves a cluster's record. Returns the path of the record's file. */
export async function recordCluster(record: ClusterRecord, name: string): Promise<string> {
  const path = join(await runtimeDirectory(), `${name}.json`);
  try {
    await replaceFile(path, JSON.stringify(record, null, 2), 0o600);
  } catch (error) {
    throw asFailure(error, path);
  }
  return path;
}

export async function forgetCluster(name: string): Promise<void> {
  await rm(join(await runtimeDirectory(), `${name}.json`), { force: true });
}

/** Returns the clusters whose supervisor is alive, and deletes the records of all others. */
export async function runningClusters(): Promise<ClusterRecord[]> {
  const directory = await runtimeDirectory();
  const found: ClusterRecord[] = [];
  for (const name of await readdir(directory)) {
    if (!name.endsWith(".json")) continue;
    const record = await readRecord(join(directory, name));
    if (record === null) continue;
    if (await isRunning(record)) found.push(record);
    else {
      await rm(join(directory, name), { force: true });
      if (process.platform !== "win32") await rm(record.controlSocket, { force: true });
    }
  }
  return found.sort((a, b) => (a.clusterId < b.clusterId ? -1 : 1));
}

async function isRunning({ supervisor, controlSocket }: ClusterRecord): Promise<boolean> {
  return isAlive(supervisor) && (isExact(supervisor) || (await acceptsControl(controlSocket)));
}

async function readRecord(path: string): Promise<ClusterRecord | null> {
  try {
    return JSON.parse(await readFile(path, "utf8")) as ClusterRecord;
  } catch (error) {
    // The file was just deleted, or another program wrote it.
    if (error instanceof SyntaxError || (error as NodeJS.ErrnoException).code === "ENOENT") return null;
    throw error;
  }
}
