import { type ChildProcess, spawnSync } from "node:child_process";
import type { Readable } from "node:stream";
import { spawn } from "cross-spawn";
import type { Guardian } from "../../cluster/guardian.ts";
import { ExitCode, Failure } from "../../runtime/failure.ts";

export const HAS_SIGNALS = process.platform !== "win32";
const MAX_LINE_LENGTH = 65_536;

export interface ProgramSpec {
  readonly command: readonly string[];
  readonly cwd: string | undefined;
  readonly env: NodeJS.ProcessEnv;
  readonly guardian: Guardian;
  onLine(line: string, isStandardOutput: boolean): void;
}

/** One run of a command, in a process group of its own so that signals also reach its children. */
export class Program {
  /** How the program ended, such as "exited with code 1"; null while it runs. */
  end: string | null = null;
  /** Whether the program and all children that share its output have ended. */
  isGone = false;
  private readonly child: ChildProcess;
  private readonly pid: number;
  private readonly guardian: Guardian;
  private readonly exited: Promise<void>;
  private isKilled = false;

  private constructor(child: ChildProcess, pid: number, { guardian, onLine }: ProgramSpec) {
    this.child = child;
    this.pid = pid;
    this.guardian = guardian;
    guardian.addProcessGroup(pid);
    // A write fails if the program has exited, which the `exit` event reports.
    child.stdin?.on("error", () => undefined);
    readLines(child.stdout as Readable, (line) => onLine(line, true));
    readLines(child.stderr as Readable, (line) => onLine(line, false));
    this.exited = new Promise((resolve) => {
      const onEnd = (end: string): void => {
        this.end ??= end;
        resolve();
      };
      child.once("exit", (code, signal) => onEnd(signal ? `was ended by ${signal}` : `exited with code ${code}`));
      // On Windows, a missing command is only reported after its shell has started.
      child.once("error", (error) => onEnd(`could not be started (${error.message})`));
    });
    child.once("close", () => {
      this.isGone = true;
    });
  }

  /** Throws a usage `Failure` if the command cannot be started. */
  static async start(spec: ProgramSpec): Promise<Program> {
    const { command, cwd, env } = spec;
    const child = spawn(command[0], command.slice(1), { cwd, env, detached: HAS_SIGNALS, stdio: "pipe" });
    if (child.pid !== undefined) return new Program(child, child.pid, spec);
    const { code, message } = await new Promise<NodeJS.ErrnoException>((resolve) => child.once("error", resolve));
    const reasons: Record<string, string> = {
      ENOENT: cwd === undefined ? "it was not found" : `it or the directory ${cwd} was not found`,
      EACCES: "it is not executable",
    };
    throw new Failure(`${command[0]} could not be started: ${reasons[code ?? ""] ?? message}.`, "", ExitCode.usage);
  }

  writeLine(line: string): void {
    this.child.stdin?.write(`${line}\n`);
  }

  /** Sends a signal to the whole group. On Windows, every signal kills. */
  signal(signal: "SIGTERM" | "SIGKILL" | "SIGSTOP" | "SIGCONT"): void {
    if (this.isKilled) return;
    if (!HAS_SIGNALS) {
      if (this.end === null) spawnSync("taskkill", ["/pid", String(this.pid), "/t", "/f"]);
      this.child.kill("SIGKILL");
      return;
    }
    try {
      process.kill(-this.pid, signal);
    } catch (error) {
      // The group has no processes left. macOS reports EPERM if only unreaped ones remain.
      if (!["ESRCH", "EPERM"].includes((error as NodeJS.ErrnoException).code ?? "")) throw error;
    }
  }

  /** Kills the program and the children that it has left behind. Further calls do nothing. */
  async kill(): Promise<void> {
    this.signal("SIGKILL");
    if (!this.isKilled) this.guardian.forget(-this.pid);
    this.isKilled = true;
    await this.exited;
  }

  /** Closes the pipes, which a child that left the process group could keep open. */
  close(): void {
    for (const stream of this.child.stdio) stream?.destroy();
  }
}

function readLines(stream: Readable, onLine: (line: string) => void): void {
  let rest = "";
  stream.setEncoding("utf8").on("data", (text: string) => {
    const lines = (rest + text).split(/\r?\n/);
    rest = lines.pop() ?? "";
    if (rest.length > MAX_LINE_LENGTH) {
      lines.push(rest);
      rest = "";
    }
    for (const line of lines) onLine(line);
  });
  stream.on("end", () => {
    if (rest !== "") onLine(rest);
  });
}
