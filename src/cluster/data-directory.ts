import { existsSync } from "node:fs";
import { access, constants, copyFile, mkdir, readdir, readFile, rm, stat, writeFile } from "node:fs/promises";
import { tmpdir, userInfo } from "node:os";
import { join, resolve } from "node:path";
import { decodeTextFile } from "../core/config/file-text.ts";
import type { DiskLock } from "../core/ports/index.ts";
import { lockDirectory } from "../runtime/disk/directory-lock.ts";
import { makeDirectoriesDurably, replaceFileDurably } from "../runtime/disk/durable-files.ts";
import { modesAt } from "../runtime/disk/file-modes.ts";
import { isHeld } from "../runtime/disk/held-files.ts";
import { makeDirectories } from "../runtime/disk/make-directories.ts";
import { Failure, messageOf } from "../runtime/failure.ts";
import { wallMs } from "../runtime/time/real-time.ts";
import { readRemains } from "./cluster-remains.ts";
import type { EngineName } from "./engine.ts";
import type { ClusterPorts } from "./port-plan.ts";
import { identifyProcess, isAlive, isExact, type ProcessIdentity } from "./process-identity.ts";
import { asFailure } from "./system-failure.ts";

/** The cluster state that is saved in a persistent data directory. */
export interface SavedClusterState {
  readonly format: 1;
  readonly engine: EngineName;
  readonly clusterId: string;
  readonly ports: ClusterPorts;
}

/** A cluster that a data directory already holds. */
export interface ExistingCluster extends Omit<SavedClusterState, "ports"> {
  readonly brokerCount: number;
  /** The cluster's ports; null if they were lost, so that new ones must be chosen. */
  readonly ports: ClusterPorts | null;
}

export interface OpenedDirectory {
  readonly directory: string;
  /** The cluster in the directory; null if the directory is new. */
  readonly saved: ExistingCluster | null;
  /** Warning for the user if `saved` was rebuilt from the brokers' files; null otherwise. */
  readonly warning: string | null;
}

const STATE_FILE = "cluster.json";
/** Marks a directory that was restored from a backup. Its first start chooses the ports. */
export const RESTORED_FILE = ".restored";
const OWNER_FILE = "owner.json";
/** Matches the names that a cluster creates in its data directory. */
const OWN_NAMES = /^(\..*|(cluster|owner|power-losses)\.json(\.tmp|\.damaged)?|broker-\d+|config|logs|security)$/;

/**
 * Creates a temporary directory for a cluster, and deletes any directories left behind by killed
 * processes. Calls `announce` with the path before the directory exists, so that the cleanup cannot
 * miss it.
 */
export async function createTemporaryDirectory(announce: (directory: string) => void): Promise<string> {
  const parent = join(tmpdir(), `holdfast-${userName()}`);
  try {
    await createPrivateDirectory(parent);
    await deleteAbandoned(parent);
    const { randomBytes } = process.getBuiltinModule("node:crypto");
    const directory = join(parent, `cluster-${randomBytes(6).toString("hex")}`);
    announce(directory);
    await mkdir(directory, { mode: 0o700 });
    await writeOwner(directory);
    return directory;
  } catch (error) {
    if (error instanceof Failure) throw error;
    const advice = "Set TMPDIR to a writable directory, or choose another one with --data-dir.";
    throw unusableDirectoryFailure(`The directory for temporary files, ${tmpdir()},`, error, parent, advice);
  }
}

function unusableDirectoryFailure(what: string, error: unknown, path: string, advice: string): Failure {
  const known = asFailure(error, path);
  if (!(known instanceof Failure)) return new Failure(`${what} cannot be used: ${messageOf(error)}.`, advice);
  return new Failure(`${what} cannot be used. ${known.message}`, [known.advice, advice].join(" ").trim());
}

/** Returns the user's name, or the user id for an account without a name, as in some containers. */
export function userName(): string {
  try {
    return userInfo().username.replace(/[^\w.-]/g, "_");
  } catch {
    return String(process.getuid?.() ?? "user");
  }
}

/**
 * Creates a directory that only this user can access. Rejects a directory that another user created
 * at the same path.
 */
export async function createPrivateDirectory(path: string): Promise<void> {
  makeDirectories(path, 0o700);
  const { uid } = await stat(path);
  if (process.getuid !== undefined && uid !== process.getuid()) {
    throw new Failure(
      `${path} belongs to another user.`,
      "Remove it, or set TMPDIR (or XDG_RUNTIME_DIR) to one of your own directories.",
    );
  }
}

async function deleteAbandoned(parent: string): Promise<void> {
  for (const name of await readdir(parent)) {
    if (!name.startsWith("cluster-")) continue;
    const directory = join(parent, name);
    const owner = await readOwner(directory);
    // A directory without an owner may have just been created, so it counts as abandoned only after
    // a minute.
    const isAbandoned = owner === null ? wallMs() - (await modifiedMs(directory)) > 60_000 : !isAlive(owner);
    if (isAbandoned) await removeTemporary(directory);
  }
}

/**
 * Deletes a temporary directory. If Windows cannot delete it yet, it is deleted on a later startup.
 */
export async function removeTemporary(directory: string): Promise<void> {
  try {
    await rm(directory, { recursive: true, force: true, maxRetries: 5 });
  } catch (error) {
    if (!isHeld(error)) throw error;
  }
}

async function modifiedMs(path: string): Promise<number> {
  try {
    return (await stat(path)).mtimeMs;
  } catch (error) {
    // Another process deleted the directory at the same time.
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return wallMs();
    throw error;
  }
}

/**
 * Creates or opens the directory of a persistent cluster. Rejects a directory that is in use, has
 * other contents or is not writable.
 */
export async function openPersistentDirectory(path: string): Promise<OpenedDirectory> {
  const directory = resolve(path);
  try {
    await makeDirectoriesDurably(directory);
    await access(directory, constants.R_OK | constants.W_OK | constants.X_OK);
  } catch (error) {
    const advice = "Choose a writable directory with --data-dir.";
    throw unusableDirectoryFailure(`The data directory ${directory}`, error, directory, advice);
  }
  const owner = await readOwner(directory);
  if (owner !== null && isExact(owner) && isAlive(owner)) throw inUseFailure(directory, owner);
  const state = await readClusterState(directory);
  const found =
    typeof state === "string"
      ? await rebuildClusterState(directory, state)
      : { saved: { ...state, brokerCount: state.ports.brokers.length }, warning: null };
  // Without process start times, a reused process id cannot be distinguished from the owner's, so
  // use a lock to detect whether the directory is in use.
  if (!isExact(identifyProcess(process.pid))) lock(directory, owner);
  await writeOwner(directory);
  return { directory, ...found };
}

/** Locks of persistent directories, by path. */
const locks = new Map<string, DiskLock>();

function lock(directory: string, owner: ProcessIdentity | null): void {
  try {
    locks.set(directory, lockDirectory(directory));
  } catch (error) {
    throw (error as { code?: string }).code === "ELOCKED" ? inUseFailure(directory, owner) : error;
  }
}

function inUseFailure(directory: string, owner: ProcessIdentity | null): Failure {
  return new Failure(
    `The data directory ${directory} is in use by ${owner === null ? "another process" : `process ${owner.pid}`}.`,
    "Stop that cluster first (`holdfast stop`), or choose another directory with --data-dir.",
  );
}

const EMPTY = "is empty";

/** Returns the saved state, or the reason why there is none, such as `EMPTY`. */
async function readClusterState(directory: string): Promise<SavedClusterState | string> {
  const path = join(directory, STATE_FILE);
  if (!existsSync(path)) return "is missing";
  let saved: Partial<SavedClusterState> | null;
  try {
    // Users edit the ports in this file, and some editors save it in another encoding.
    const text = decodeTextFile(await readFile(path));
    if (/^[\s\0]*$/.test(text)) return EMPTY;
    saved = JSON.parse(text) as Partial<SavedClusterState> | null;
  } catch (error) {
    if (error instanceof SyntaxError) return "is not valid JSON";
    throw new Failure(
      `${path} cannot be read: ${messageOf(error)}.`,
      "Restore it, or choose another directory with --data-dir.",
    );
  }
  if (typeof saved?.format === "number" && saved.format !== 1) {
    throw new Failure(
      `${path} was written by another release of Holdfast (format ${saved.format}; this release reads format 1).`,
      "Use that release, or choose another directory with --data-dir.",
    );
  }
  return saved !== null && isComplete(saved) ? saved : "is incomplete";
}

function isComplete(saved: Partial<SavedClusterState>): saved is SavedClusterState {
  const { format, engine, clusterId, ports } = saved;
  return (
    format === 1 &&
    (engine === "holdfast" || engine === "kafka") &&
    typeof clusterId === "string" &&
    [ports?.brokers, ports?.controllers, ports?.http, ports?.advertised].every(Array.isArray)
  );
}

/**
 * Derives the state of a cluster from its brokers' files, because `cluster.json` has the given
 * `problem`. Throws a `Failure` if the files are not Holdfast's, or do not identify one cluster.
 */
async function rebuildClusterState(directory: string, problem: string): Promise<Omit<OpenedDirectory, "directory">> {
  const path = join(directory, STATE_FILE);
  const names = await readdir(directory);
  const foreign = new Failure(
    `The data directory ${directory} contains files that do not belong to Holdfast.`,
    "Choose an empty or new directory with --data-dir. For the directory of a single Apache Kafka broker, use `holdfast serve`.",
  );
  const hasStateFile = names.includes(STATE_FILE);
  if (!hasStateFile && !names.every((name) => OWN_NAMES.test(name))) throw foreign;
  const { clusterIds, engine, brokerCount, ports } = readRemains(directory);
  if (clusterIds.length === 1) {
    if (hasStateFile) await copyFile(path, `${path}.damaged`);
    const isFirstStart = names.includes(RESTORED_FILE) && !names.includes("config");
    const rest = ports === null ? " The cluster's ports are chosen again." : "";
    return {
      saved: { format: 1, engine, clusterId: clusterIds[0], brokerCount, ports },
      warning: isFirstStart ? null : `${path} ${problem}, so it was rebuilt from the brokers' files.${rest}`,
    };
  }
  // The first start ended before any broker had data, so there is nothing to lose.
  const hasData = names.some((name) => name.startsWith("broker-"));
  const isOwn = names.every((name) => OWN_NAMES.test(name));
  const isUnused = problem === EMPTY || (!hasStateFile && !names.includes("config") && !names.includes("logs"));
  if (!hasData && isOwn && isUnused) return { saved: null, warning: null };
  if (!hasData && !hasStateFile) throw foreign;
  const reason =
    clusterIds.length === 0
      ? "no broker's directory has a cluster id"
      : `the brokers' directories belong to different clusters (${clusterIds.join(", ")})`;
  throw new Failure(`${path} ${problem}, and ${reason}.`, "Restore it, or choose another directory with --data-dir.");
}

/** Returns whether a cluster has saved its ports in `directory`, or configs from which they are rebuilt. */
export function hasSavedPorts(directory: string): boolean {
  return [STATE_FILE, "config"].some((name) => existsSync(join(directory, name)));
}

export async function saveClusterState(directory: string, saved: SavedClusterState): Promise<void> {
  await replaceFileDurably(join(directory, STATE_FILE), `${JSON.stringify(saved, null, 2)}\n`);
}

async function writeOwner(directory: string): Promise<void> {
  const path = join(directory, OWNER_FILE);
  await writeFile(path, JSON.stringify(identifyProcess(process.pid)), { mode: modesAt(path).file });
}

/** Releases a persistent cluster's directory for the next start. */
export async function release(directory: string): Promise<void> {
  await rm(join(directory, OWNER_FILE), { force: true });
  locks.get(directory)?.release();
  locks.delete(directory);
}

async function readOwner(directory: string): Promise<ProcessIdentity | null> {
  try {
    return JSON.parse(await readFile(join(directory, OWNER_FILE), "utf8")) as ProcessIdentity;
  } catch (error) {
    // The file is missing or incomplete, so the directory has no owner.
    if (
      error instanceof SyntaxError ||
      (error as NodeJS.ErrnoException).code === "ENOENT" ||
      (error as NodeJS.ErrnoException).code === "ENOTDIR"
    )
      return null;
    throw error;
  }
}
