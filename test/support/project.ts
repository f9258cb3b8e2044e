import assert from "node:assert/strict";
import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setImmediate } from "node:timers/promises";
import { until } from "./cluster.ts";
import { NO_NAMED_CLUSTERS } from "./main-process.ts";
import { withRegistryAccess } from "./registry-access.ts";
import { repositoryRoot } from "./repository.ts";

/** Reason to skip tests that look for processes; false if they can run. */
export const skipWithoutProc =
  process.platform === "linux" ? false : "processes are found through /proc, which only Linux has";

const TIMEOUT_MS = 60_000;

/** A fresh npm project with the package archive installed, as a user would have it. */
export class Project {
  readonly folder: string;
  /** Standard error of `npm install`. */
  readonly warnings: string;
  private readonly programs = new Set<Program>();

  private constructor(folder: string, warnings: string) {
    this.folder = folder;
    this.warnings = warnings;
  }

  static open(): Project {
    const folder = mkdtempSync(join(tmpdir(), "holdfast project "));
    writeFileSync(join(folder, "package.json"), '{ "private": true }');
    const root = repositoryRoot();
    run(root, "npm", "pack", "--silent", "--pack-destination", folder);
    const archive = readdirSync(folder).find((name) => name.endsWith(".tgz")) ?? "";
    return new Project(folder, run(folder, "npm", "install", "--no-audit", "--no-fund", join(folder, archive)));
  }

  /** Starts a command line in the project, in a shell that has `node_modules/.bin` on its PATH. */
  start(command: string, environment: Readonly<Record<string, string>> = {}): Program {
    const program = new Program(this.folder, command, environment);
    this.programs.add(program);
    return program;
  }

  /** Runs a command line to completion. */
  async run(command: string, environment: Readonly<Record<string, string>> = {}): Promise<Program> {
    const program = this.start(command, environment);
    await program.ended;
    return program;
  }

  /** Kills the programs that a failed test has left running. */
  endAll(): void {
    for (const program of this.programs) program.discard();
    this.programs.clear();
  }

  close(): void {
    this.endAll();
    rmSync(this.folder, { recursive: true, force: true, maxRetries: 5 });
  }
}

export interface FoundProcess {
  readonly pid: number;
  readonly parent: number;
  readonly command: string;
}

/**
 * A running command line. It has its own process group, and its own directories for temporary
 * files. An environment variable marks all processes that it starts.
 */
export class Program {
  readonly child: ChildProcess;
  readonly ended: Promise<number | null>;
  /** Like `ended`, but also waits for all output. */
  readonly closed: Promise<number | null>;
  /** Directory with the program's temporary files and runtime files. */
  readonly scratch: string;
  stdout = "";
  stderr = "";
  private readonly mark = `HOLDFAST_TEST_MARK=${randomBytes(8).toString("hex")}`;

  constructor(folder: string, command: string, environment: Readonly<Record<string, string>>) {
    this.scratch = mkdtempSync(join(tmpdir(), "h-"));
    for (const name of ["t", "r"]) mkdirSync(join(this.scratch, name), { mode: 0o700 });
    const [markName, markValue] = this.mark.split("=");
    const inherited = Object.entries(process.env).filter(([name]) => !/^(npm_|KAFKA_|HOLDFAST_)/.test(name));
    this.child = spawn("/bin/sh", ["-c", `exec ${command}`], {
      cwd: folder,
      detached: true,
      env: {
        ...Object.fromEntries(inherited),
        PATH: `${join(folder, "node_modules", ".bin")}:${process.env.PATH}`,
        ...NO_NAMED_CLUSTERS,
        NO_COLOR: "1",
        TMPDIR: join(this.scratch, "t"),
        XDG_RUNTIME_DIR: join(this.scratch, "r"),
        [markName]: markValue,
        ...environment,
      },
      stdio: ["ignore", "pipe", "pipe"],
    });
    this.child.stdout?.on("data", (chunk: Buffer) => {
      this.stdout += chunk.toString();
    });
    this.child.stderr?.on("data", (chunk: Buffer) => {
      this.stderr += chunk.toString();
    });
    this.ended = new Promise((resolve) => this.child.once("exit", (code) => resolve(code)));
    this.closed = new Promise((resolve) => this.child.once("close", (code) => resolve(code)));
  }

  /** Returns all running processes of this program, excluding zombies. */
  processes(): FoundProcess[] {
    return readdirSync("/proc")
      .filter((name) => /^\d+$/.test(name))
      .flatMap((name) => {
        try {
          if (!readFileSync(`/proc/${name}/environ`, "utf8").includes(this.mark)) return [];
          const stat = readFileSync(`/proc/${name}/stat`, "utf8");
          const [state, parent] = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
          const command = readFileSync(`/proc/${name}/cmdline`, "utf8").replaceAll("\0", " ").trim();
          return state === "Z" ? [] : [{ pid: Number(name), parent: Number(parent), command }];
        } catch {
          // The process has just exited.
          return [];
        }
      });
  }

  /** Waits until the program has `count` processes, and returns them. */
  async untilProcesses(count: number): Promise<FoundProcess[]> {
    let found: FoundProcess[] = [];
    await until(`${count} processes of ${this.child.spawnargs.join(" ")}`, TIMEOUT_MS, async () => {
      found = this.processes();
      return found.length >= count;
    });
    return found;
  }

  /**
   * Waits for the first line of standard output, and returns it. By then, `stderr` contains
   * everything that was printed before that line.
   */
  async line(): Promise<string> {
    await until(`a line of ${this.child.spawnargs.join(" ")}`, TIMEOUT_MS, async () => {
      assert.ok(this.stdout.includes("\n") || this.child.exitCode === null || this.stderr === "", this.stderr);
      return this.stdout.includes("\n");
    });
    await setImmediate();
    return this.stdout.split("\n")[0];
  }

  /**
   * Waits until all processes of the program have exited. Asserts that they left no files behind.
   */
  async untilGone(): Promise<void> {
    await until("all its processes end", TIMEOUT_MS, async () => {
      const left = this.processes();
      if (left.length > 0) throw new Error(JSON.stringify(left));
      return true;
    });
    assert.deepEqual(this.files(), []);
  }

  /** Returns the files in which Holdfast records running clusters. */
  files(): string[] {
    const names = existsSync(this.scratch) ? readdirSync(this.scratch, { recursive: true }).map(String) : [];
    return names.filter((name) => /cluster-|\.sock$|\.json$/.test(name) && !name.includes("compile-cache"));
  }

  discard(): void {
    const pids = skipWithoutProc === false ? this.processes().map(({ pid }) => pid) : [];
    for (const pid of pids) {
      try {
        process.kill(pid, "SIGKILL");
      } catch {
        // The process has just exited.
      }
    }
    rmSync(this.scratch, { recursive: true, force: true, maxRetries: 5 });
  }
}

/** Runs a command, and returns its standard error output. */
function run(cwd: string, command: string, ...args: string[]): string {
  const { status, stdout, stderr } = spawnSync(command, args, { cwd, env: withRegistryAccess(), encoding: "utf8" });
  assert.equal(status, 0, `${command} ${args.join(" ")}: ${stdout}${stderr}`);
  return stderr;
}
