import { isAscii } from "node:buffer";
import { accessSync, constants, readFileSync, renameSync, rmSync, statSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { cachedDataVersionTag } from "node:v8";
import { Script } from "node:vm";
import { crc32 } from "node:zlib";

const CHECKSUM_BYTES = 4;
const NEWLINE = 10;

/** The contents of a cache file: a checksum of the rest, a line of JSON, and the code. */
interface SavedCode {
  /** Identifies the engine and the source that the code belongs to. */
  readonly origin: string;
  /** The uses of the script whose functions the code contains. */
  readonly uses: readonly string[];
  readonly code: Buffer;
}

/**
 * A script whose compiled code is cached next to its file. That location is safe, because anyone who
 * can modify the cache can also modify the script. Node's own cache is not used, because it requires
 * Node 22.1 or later, and lacks the functions that V8 compiles on their first call.
 */
export class CachedScript {
  /** Whether the script runs from cached code. */
  readonly isCached: boolean;
  private readonly script: Script;
  private readonly cacheFile: string;
  private readonly flags = cachedDataVersionTag();
  /** See `SavedCode.origin`; null if no other process could use the code. */
  private readonly origin: string | null;
  private uses: readonly string[] = [];

  /** The first line of `source` precedes the file's text, so that positions match those of the file. */
  constructor(path: string, source: Buffer) {
    const engine = engineIdentity();
    this.cacheFile = `${path}.code`;
    this.origin = engine === null ? null : [engine, this.flags, source.length, crc32(source)].join();
    const saved = this.read();
    // Decoding UTF-8 takes many times as long as copying.
    const text = source.toString(isAscii(source) ? "latin1" : "utf8");
    this.script = new Script(text, { filename: path, lineOffset: -1, ...(saved && { cachedData: saved.code }) });
    this.isCached = saved !== null && this.script.cachedDataRejected !== true;
    if (saved !== null && this.isCached) this.uses = saved.uses;
  }

  /** Runs the script, and returns the value of its last statement. */
  run(): unknown {
    return this.script.runInThisContext();
  }

  /**
   * Saves the functions compiled so far, unless the cache already has those of this `use`. Takes about
   * 20 ms per MB of source. Does nothing once V8's flags have changed, because V8 would reject the code.
   */
  save(use: string): void {
    const { origin, cacheFile } = this;
    if (this.uses.includes(use) || origin === null) return;
    this.uses = [...this.uses, use];
    if (cachedDataVersionTag() !== this.flags || !isWritable(dirname(cacheFile))) return;
    const compiled = this.script.createCachedData();
    // V8 discards functions that have not run for a long time, so the file may have more of them.
    const before = this.isCached ? this.read() : null;
    const code = before !== null && before.code.length > compiled.length ? before.code : compiled;
    write(cacheFile, { origin, uses: this.uses, code });
  }

  /**
   * Returns the cached code if it is intact and was saved for this engine and source, or null
   * otherwise. V8 itself checks only the length of the source, and would run corrupt code.
   */
  private read(): SavedCode | null {
    try {
      const bytes = readFileSync(this.cacheFile);
      if (bytes.readUInt32BE() !== crc32(bytes.subarray(CHECKSUM_BYTES))) return null;
      const end = bytes.indexOf(NEWLINE, CHECKSUM_BYTES);
      const { origin, uses } = JSON.parse(bytes.toString("utf8", CHECKSUM_BYTES, end)) as SavedCode;
      return origin === this.origin ? { origin, uses, code: bytes.subarray(end + 1) } : null;
    } catch {
      // The file is missing, unreadable or truncated.
      return null;
    }
  }
}

let identity: string | null | undefined;

/**
 * Returns a string that identifies the Node executable; null if it has been deleted. Compiled code
 * refers to objects inside the executable. V8 checks only its own version, and crashes if the code
 * comes from another release of Node 20.
 */
export function engineIdentity(): string | null {
  if (identity !== undefined) return identity;
  const file = statSync(process.execPath, { throwIfNoEntry: false });
  identity = file === undefined ? null : [process.version, process.arch, file.size, file.mtimeMs].join();
  return identity;
}

export function isWritable(folder: string): boolean {
  try {
    accessSync(folder, constants.W_OK);
    return true;
  } catch {
    return false;
  }
}

/**
 * Replaces the cache file atomically, because several processes and threads may write it at the same
 * time. Ignores failures, such as a full disk or another process reading the file on Windows. After a
 * failure, the script is compiled again at the next start.
 */
function write(path: string, { code, ...header }: SavedCode): void {
  const temporary = `${path}.${Math.random().toString(36).slice(2)}.code`;
  const bytes = Buffer.concat([Buffer.alloc(CHECKSUM_BYTES), Buffer.from(`${JSON.stringify(header)}\n`), code]);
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
