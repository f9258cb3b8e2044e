import { spawn } from "node:child_process";
import { once } from "node:events";
import { appendFileSync, readdirSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { cachedDataVersionTag } from "node:v8";
import { crc32 } from "node:zlib";
import { ExitCode } from "../../admin/failure.js";
import { NO_CACHED_CODE } from "../../runtime/process/bundled-program.js";
import { engineIdentity } from "../../runtime/process/code-cache.js";
import { wallMs } from "../../runtime/time/real-time.js";

const CHECKSUM_BYTES = 4;
/** Time for which an unfinished or failed build prevents another one, in ms. */
const RETRY_MS = 600_000;
/** Number of snapshots to keep. Each fits one Node executable, and has about 9 MB. */
const MAX_SNAPSHOTS = 3;

/**
 * Returns whether brokers can start from a snapshot. From Node 22 on, its builder rejects cached code,
 * which leaves no gain. Options could change V8's flags or the modules that the snapshot has already
 * loaded, and a single executable takes no options at all.
 */
export function supportsSnapshots(environment: NodeJS.ProcessEnv = process.env): boolean {
  if (!process.version.startsWith("v20.") || environment.NODE_OPTIONS || environment.NODE_V8_COVERAGE) return false;
  return !process.getBuiltinModule("node:sea").isSea();
}

/**
 * A copy of Node's heap with the broker's program already loaded. Its file is next to the program, and
 * ends with a checksum that also covers the identities of the program and of Node, because Node crashes
 * on a snapshot that is damaged or foreign.
 */
export class StartupSnapshot {
  private readonly folder: string;
  /** Identity of the file when its checksum was last found correct. */
  private verified = "";

  /** `folder` contains the bundled program. */
  constructor(folder: string) {
    this.folder = folder;
  }

  /** Returns the options that make Node start from the snapshot; none unless it is intact and current. */
  nodeOptions(environment: NodeJS.ProcessEnv = {}): string[] {
    if (!supportsSnapshots(environment)) return [];
    try {
      const { path, origin } = this.locate();
      const identity = fileIdentity(path);
      if (identity !== this.verified) {
        const bytes = readFileSync(path);
        const end = bytes.length - CHECKSUM_BYTES;
        if (bytes.readUInt32BE(end) !== crc32(bytes.subarray(0, end), origin)) return [];
        this.verified = identity;
      }
      return ["--snapshot-blob", path];
    } catch {
      // The file is missing, unreadable or empty.
      return [];
    }
  }

  /**
   * Builds the snapshot in another process, unless it exists or another program is building it. Does
   * not keep this process running, and never rejects, because brokers also start without a snapshot.
   */
  async build(cancel: AbortSignal): Promise<void> {
    if (cancel.aborted || this.nodeOptions().length > 0) return;
    try {
      const { path, origin } = this.locate();
      const draft = `${path}.draft.code`;
      const draftMs = statSync(draft, { throwIfNoEntry: false })?.mtimeMs;
      if (draftMs !== undefined && Math.abs(wallMs() - draftMs) > RETRY_MS) rmSync(draft);
      // Whatever the umask, other users must not be able to change the code.
      writeFileSync(draft, "", { flag: "wx", mode: 0o644 });
      const run = (...args: string[]): Promise<number | null> => runNode(["--snapshot-blob", draft, ...args], cancel);
      const discard = (): void => removeIfPossible(draft);
      const building = run("--build-snapshot", join(this.folder, "snapshot.cjs"));
      cancel.addEventListener("abort", discard);
      const code = await building;
      if (code === NO_CACHED_CODE) discard();
      if (code !== 0) return;
      const checksum = Buffer.alloc(CHECKSUM_BYTES);
      checksum.writeUInt32BE(crc32(readFileSync(draft), origin));
      appendFileSync(draft, checksum);
      // An option without a value is a usage error, which shows that the program runs.
      if ((await run(join(this.folder, "main.cjs"), "--config")) !== ExitCode.usage) return;
      renameSync(draft, path);
      cancel.removeEventListener("abort", discard);
      this.removeOldSnapshots();
    } catch {
      // The folder is read-only or full, another program has the draft, or the build was cancelled.
    }
  }

  /** Returns the file for the current program and Node executable, and a checksum of their identities. */
  private locate(): { path: string; origin: number } {
    const program = join(this.folder, "serve-node.cjs");
    const origin = crc32([engineIdentity(), cachedDataVersionTag(), fileIdentity(program)].join());
    return { path: join(this.folder, `snapshot-${origin}.code`), origin };
  }

  private removeOldSnapshots(): void {
    const paths = readdirSync(this.folder)
      .filter((name) => /^snapshot-.*\.code$/.test(name))
      .map((name) => join(this.folder, name));
    paths.sort((a, b) => statSync(b).mtimeMs - statSync(a).mtimeMs);
    for (const path of paths.slice(MAX_SNAPSHOTS)) removeIfPossible(path);
  }
}

function fileIdentity(path: string): string {
  const { ino, size, mtimeMs, ctimeMs } = statSync(path);
  return [path, ino, size, mtimeMs, ctimeMs].join();
}

function removeIfPossible(path: string): void {
  try {
    rmSync(path, { force: true });
  } catch {
    // On Windows, another process may still have the file open.
  }
}

/** Runs Node without any variables of this process, and returns its exit code. */
async function runNode(args: readonly string[], signal: AbortSignal): Promise<number | null> {
  const child = spawn(process.execPath, args, {
    env: {},
    stdio: "ignore",
    windowsHide: true,
    signal,
    killSignal: "SIGKILL",
  });
  child.unref();
  return (await once(child, "exit"))[0];
}
