import * as fs from "node:fs";
import { rm, writeFile } from "node:fs/promises";
import { block } from "../time/block.ts";
import { setTimeout } from "../time/real-time.ts";
import { modesAt } from "./file-modes.ts";

/**
 * Error codes that Windows returns on an attempt to create, rename or delete a file that a program
 * has open. Virus scanners and search indexers briefly open new files, and a deleted file keeps its
 * name until it is closed.
 */
const HELD_CODES = new Set(["EPERM", "EACCES", "EBUSY", "ENOTEMPTY"]);
/**
 * Maximum time to retry a synchronous operation, in ms. It is short because retries block the event
 * loop.
 */
const MAX_BLOCK_MS = 1_000;
const MAX_WAIT_MS = 10_000;
const RETRY_MS = 10;

type Callback = (error: NodeJS.ErrnoException | null) => void;

/** Returns whether `error` is a Windows error caused by a program holding the file open. */
export function isHeld(error: unknown): boolean {
  return process.platform === "win32" && HELD_CODES.has((error as NodeJS.ErrnoException).code ?? "");
}

/**
 * Runs an operation that creates, renames or deletes a file. Retries while another program has the
 * file open.
 */
export function retryWhileHeld<T>(run: () => T): T {
  for (let waitedMs = 0; ; waitedMs += RETRY_MS) {
    try {
      return run();
    } catch (error) {
      if (!isHeld(error) || waitedMs >= MAX_BLOCK_MS) throw error;
      block(RETRY_MS);
    }
  }
}

/** Like `retryWhileHeld`, for asynchronous operations. */
export function retryWhileHeldAsync(run: (callback: Callback) => void, callback: Callback, waitedMs = 0): void {
  run((error) => {
    if (error === null || !isHeld(error) || waitedMs >= MAX_WAIT_MS) callback(error);
    else setTimeout(() => retryWhileHeldAsync(run, callback, waitedMs + RETRY_MS), RETRY_MS);
  });
}

/** Renames a file or directory as soon as no other program has it open. */
export function renameWhenReleased(from: string, to: string): Promise<void> {
  return new Promise((resolve, reject) => {
    retryWhileHeldAsync(
      (done) => fs.rename(from, to, done),
      (error) => (error === null ? resolve() : reject(error)),
    );
  });
}

/** Replaces a small file, so that readers see either the old or the new contents. */
export async function replaceFile(path: string, text: string, mode: number = modesAt(path).file): Promise<void> {
  const temporary = `${path}.tmp`;
  try {
    // A file that is already there would keep its owner and its mode.
    await rm(temporary, { force: true });
    await writeFile(temporary, text, { mode, flag: "wx" });
    await renameWhenReleased(temporary, path);
  } catch (error) {
    await rm(temporary, { force: true });
    throw error;
  }
}

/** Renames a file or directory, even if this process still has files open inside the directory. */
export function renameWithOpenFiles(from: string, to: string): void {
  try {
    fs.renameSync(from, to);
  } catch (error) {
    if (!isHeld(error)) throw error;
    if (fs.statSync(from).isDirectory()) moveEntries(from, to);
    else retryWhileHeld(() => fs.renameSync(from, to));
  }
}

/**
 * Moves a directory's files one by one, because Windows cannot rename a directory that contains
 * open files. The files are moved in name order, so that `partition.metadata` goes last. If the
 * process dies halfway, the remaining files still have their topic id on restart.
 */
function moveEntries(from: string, to: string): void {
  fs.mkdirSync(to, modesAt(to).folder);
  for (const name of fs.readdirSync(from).sort()) renameWithOpenFiles(`${from}/${name}`, `${to}/${name}`);
  retryWhileHeld(() => fs.rmdirSync(from));
}
