import { createHash, randomUUID } from "node:crypto";
import { accessSync, constants, readFileSync, renameSync, rmSync, statSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname } from "node:path";
import { cachedDataVersionTag } from "node:v8";
import { Script } from "node:vm";

const DIGEST = "sha256";
const DIGEST_BYTES = 32;

/** A CommonJS file that runs from code compiled by an earlier process. */
export interface CachedProgram<Exports> {
  readonly exports: Exports;
  /** Whether the program runs from cached code. */
  readonly isCached: boolean;
  /**
   * Saves the functions compiled so far, unless `isCached` is true. Takes about 30 ms. V8's flags
   * must not have changed since startup, because V8 rejects code that was saved with different
   * flags.
   */
  save(): void;
}

/**
 * Runs a CommonJS file and caches its compiled code next to it. That location is safe, because
 * anyone who can modify the cache can also modify the program. Node's own cache is not used,
 * because it requires Node 22.1 or later.
 */
export function runCached<Exports>(path: string): CachedProgram<Exports> {
  // The wrapper is on a separate line, so that the program's columns match those of its file.
  const source = `(function (exports, require, module, __filename) { "use strict";\n${readFileSync(path)}\n})`;
  const saved = `${path}.code`;
  const origin = Buffer.from(engineIdentity() + source);
  const cachedData = readCode(saved, origin);
  const script = new Script(source, {
    filename: path,
    lineOffset: -1,
    ...(cachedData === null ? {} : { cachedData }),
  });
  const module = { exports: {} };
  script.runInThisContext()(module.exports, createRequire(path), module, path);
  const isCached = cachedData !== null && script.cachedDataRejected !== true;
  return {
    exports: module.exports as Exports,
    isCached,
    save: () => {
      if (!isCached && isWritable(dirname(path))) writeCode(saved, origin, script.createCachedData());
    },
  };
}

/**
 * Returns a string that identifies the Node executable and V8's flags. Compiled code refers to
 * objects inside the executable. V8 checks only its own version, and crashes if the code comes from
 * another release of Node 20.
 */
function engineIdentity(): string {
  const file = statSync(process.execPath, { throwIfNoEntry: false });
  // If the executable has been replaced since this process started, no other process can use the
  // compiled code.
  const identity = file === undefined ? [randomUUID()] : [file.size, file.mtimeMs];
  return [process.version, process.arch, ...identity, cachedDataVersionTag()].join();
}

/**
 * Returns the cached code if it was saved for exactly this `origin`, or null otherwise. `origin`
 * identifies the engine and the source. V8 itself checks only the length of the source, and would
 * run corrupt code.
 */
function readCode(path: string, origin: Uint8Array): Buffer | null {
  let bytes: Buffer;
  try {
    bytes = readFileSync(path);
  } catch {
    return null;
  }
  const code = bytes.subarray(DIGEST_BYTES);
  return computeDigest(origin, code).equals(bytes.subarray(0, DIGEST_BYTES)) ? code : null;
}

function isWritable(folder: string): boolean {
  try {
    accessSync(folder, constants.W_OK);
    return true;
  } catch {
    return false;
  }
}

/**
 * Replaces the cache file atomically, because several brokers may write it at the same time.
 * Ignores failures, such as a full disk or another process reading the file on Windows. After a
 * failure, the program is compiled again at the next start.
 */
function writeCode(path: string, origin: Uint8Array, code: Uint8Array): void {
  const temporary = `${path}.${process.pid}`;
  try {
    writeFileSync(temporary, Buffer.concat([computeDigest(origin, code), code]));
    renameSync(temporary, path);
  } catch {
    remove(temporary);
  }
}

function remove(path: string): void {
  try {
    rmSync(path, { force: true });
  } catch {
    // A virus scanner may have the file open on Windows. A leftover file is never read.
  }
}

function computeDigest(origin: Uint8Array, code: Uint8Array): Buffer {
  return createHash(DIGEST).update(origin).update(code).digest();
}
