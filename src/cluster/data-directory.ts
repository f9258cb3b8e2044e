import { randomBytes } from "node:crypto";
import { existsSync } from "node:fs";
import { access, constants, mkdir, readdir, readFile, rm, stat, writeFile } from "node:fs/promises";
import { tmpdir, userInfo } from "node:os";
import { join, resolve } from "node:path";
import { Failure, messageOf } from "../admin/failure.js";
import { decodeTextFile } from "../core/config/file-text.js";
import type { DiskLock } from "../core/ports/index.js";
import { lockDirectory } from "../runtime/disk/directory-lock.js";
import { isHeld, replaceFile } from "../runtime/disk/held-files.js";
import { makeDirectories } from "../runtime/disk/make-directories.js";
import { wallMs } from "../runtime/time/real-time.js";
import type { EngineName } from "./engine.js";
import type { ClusterPorts } from "./port-plan.js";
import { identifyProcess, isAlive, isExact, type ProcessIdentity } from "./process-identity.js";
import { asFailure } from "./system-failure.js";

/** The cluster state that is saved in a persistent data directory. */
export interface SavedClusterState {
  readonly format: 1;
  readonly engine: EngineName;
  readonly clusterId: string;
  readonly ports: ClusterPorts;
}

const STATE_FILE = "cluster.json";
const OWNER_FILE = "owner.json";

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
export async function openPersistentDirectory(
  path: string,
): Promise<{ directory: string; saved: SavedClusterState | null }> {
  const directory = resolve(path);
  try {
    makeDirectories(directory);
    await access(directory, constants.R_OK | constants.W_OK | constants.X_OK);
  } catch (error) {
    const advice = "Choose a writable directory with --data-dir.";
    throw unusableDirectoryFailure(`The data directory ${directory}`, error, directory, advice);
  }
  const owner = await readOwner(directory);
  if (owner !== null && isExact(owner) && isAlive(owner)) throw inUseFailure(directory, owner);
  const saved = await readClusterState(directory);
  if (saved === null && (await readdir(directory)).some((name) => name !== OWNER_FILE && !name.startsWith("."))) {
    throw new Failure(
      `The data directory ${directory} contains files that do not belong to Holdfast.`,
      "Choose an empty or new directory with --data-dir. For the directory of a single Apache Kafka broker, use `holdfast serve`.",
    );
  }
  // Without process start times, a reused process id cannot be distinguished from the owner's, so
  // use a lock to detect whether the directory is in use.
  if (!isExact(identifyProcess(process.pid))) lock(directory, owner);
  await writeOwner(directory);
  return { directory, saved };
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

async function readClusterState(directory: string): Promise<SavedClusterState | null> {
  const path = join(directory, STATE_FILE);
  if (!existsSync(path)) return null;
  let saved: SavedClusterState;
  try {
    // Users edit the ports in this file, and some editors save it in another encoding.
    saved = JSON.parse(decodeTextFile(await readFile(path))) as SavedClusterState;
  } catch (error) {
    throw new Failure(
      `${path} cannot be read: ${messageOf(error)}.`,
      "Restore it, or choose another directory with --data-dir.",
    );
  }
  if (saved.format !== 1) {
    throw new Failure(
      `${path} was written by another release of Holdfast (format ${String(saved.format)}; this release reads format 1).`,
      "Use that release, or choose another directory with --data-dir.",
    );
  }
  return saved;
}

export async function saveClusterState(directory: string, saved: SavedClusterState): Promise<void> {
  await replaceFile(join(directory, STATE_FILE), `${JSON.stringify(saved, null, 2)}\n`);
}

async function writeOwner(directory: string): Promise<void> {
  await writeFile(join(directory, OWNER_FILE), JSON.stringify(identifyProcess(process.pid)));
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
