import { isAscii } from "node:buffer";
import { accessSync, constants, readFileSync, renameSync, rmSync, statSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { Script } from "node:vm";

const CHECKSUM_BYTES = 4;
const NEWLINE = 10;
const MODULE_HEAD = Buffer.from('(function (exports, require, module, __filename) { "use strict";\n');
const MODULE_END = Buffer.from("\n})");

let engine: string | null = null;

// The library imports this file without using it, so these modules are loaded on first use.
const crc32 = (bytes: Buffer): number => process.getBuiltinModule("node:zlib").crc32(bytes);
const cachedDataVersionTag = (): number => process.getBuiltinModule("node:v8").cachedDataVersionTag();

/**
 * A script whose compiled code is cached, by default next to its file. That location is safe, because anyone who
 * can modify the cache can also modify the script. Node's own cache is not used, because it lacks
 * the functions that V8 compiles on their first call.
 */
export class CachedScript {
  /** Whether the script runs from cached code. */
  readonly isCached: boolean;
  private readonly script: Script;
  private readonly cacheFile: string;
  /** V8's flags when the script was compiled; null if it runs from cached code, whose flags V8 has checked. */
  private readonly flags: number | null;
  /** Identifies the engine and the source; null if no other process could use the code. */
  private readonly origin: string | null;

  /** The first line of `source` precedes the file's text, so that positions match those of the file. */
  constructor(path: string, source: Buffer, cacheFile = `${path}.code`) {
    engine ??= engineIdentity();
    this.cacheFile = cacheFile;
    this.origin = engine === null ? null : [engine, source.length, crc32(source)].join();
    const saved = this.read();
    // Decoding UTF-8 takes many times as long as copying.
    const text = source.toString(isAscii(source) ? "latin1" : "utf8");
    this.script = new Script(text, { filename: path, lineOffset: -1, ...(saved && { cachedData: saved }) });
    this.isCached = saved !== null && this.script.cachedDataRejected !== true;
    this.flags = this.isCached ? null : cachedDataVersionTag();
  }

  /** Reads a CommonJS file. The script's value is a function of `exports`, `require`, `module` and `__filename`. */
  static ofModule(path: string, cacheFile?: string): CachedScript {
    const source = Buffer.concat([MODULE_HEAD, readFileSync(path), MODULE_END]);
    return new CachedScript(path, source, cacheFile);
  }

  /** Runs the script, and returns the value of its last statement. */
  run(): unknown {
    return this.script.runInThisContext();
  }

  /**
   * Saves the functions compiled so far, unless the script runs from cached code. Takes about 20 ms
   * per MB of source. Does nothing once V8's flags have changed, because V8 would reject the code.
   */
  save(): void {
    const { origin, cacheFile } = this;
    if (this.isCached || origin === null || cachedDataVersionTag() !== this.flags) return;
    if (isWritable(dirname(cacheFile))) write(cacheFile, origin, this.script.createCachedData());
  }

  /**
   * Returns the cached code if it is intact and was saved for this engine and source, or null
   * otherwise. V8 itself checks only the length of the source, and would run corrupt code.
   */
  private read(): Buffer | null {
    try {
      const bytes = readFileSync(this.cacheFile);
      if (bytes.readUInt32BE() !== crc32(bytes.subarray(CHECKSUM_BYTES))) return null;
      const end = bytes.indexOf(NEWLINE, CHECKSUM_BYTES);
      return bytes.toString("utf8", CHECKSUM_BYTES, end) === this.origin ? bytes.subarray(end + 1) : null;
    } catch {
      // The file is missing, unreadable or truncated.
      return null;
    }
  }
}

/**
 * Returns a string that identifies the Node executable; null if it has been deleted. Compiled code
 * refers to objects inside the executable. V8 checks only its own version, and may crash if the code
 * comes from another release of Node.
 */
function engineIdentity(): string | null {
  const file = statSync(process.execPath, { throwIfNoEntry: false });
  return file === undefined ? null : [process.version, process.arch, file.size, file.mtimeMs].join();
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
 * Writes a checksum of the rest, a line with the origin, and the code. Several processes may do that at
 * once, so the file is replaced atomically. Ignores failures, such as a full disk or another process
 * reading the file on Windows. After a failure, the script is compiled again at the next start.
 */
function write(path: string, origin: string, code: Buffer): void {
  const temporary = `${path}.${Math.random().toString(36).slice(2)}.code`;
  const bytes = Buffer.concat([Buffer.alloc(CHECKSUM_BYTES), Buffer.from(`${origin}\n`), code]);
  bytes.writeUInt32BE(crc32(bytes.subarray(CHECKSUM_BYTES)));
  try {
    // Whatever the umask, other users must not be able to change the code.
    writeFileSync(temporary, bytes, { flag: "wx", mode: 0o644 });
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
