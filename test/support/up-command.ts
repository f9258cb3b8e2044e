import type { ChildProcess } from "node:child_process";
import { after, afterEach } from "node:test";
import { CommandLine } from "./command-line.ts";
import type { Outcome, Running } from "./main-process.ts";

export interface ReadyLine {
  readonly clusterId: string;
  readonly bootstrapServers: string;
  readonly brokers: readonly { id: number; pid: number; host: string; port: number; dataDir: string }[];
  readonly console?: string;
  readonly readyMs: number;
}

/** Opens a shell for the tests of a file. Commands that a test leaves running are killed after it. */
export async function openUpCommand() {
  const started = new Set<ChildProcess>();
  afterEach(() => {
    for (const child of started) if (child.exitCode === null) child.kill("SIGKILL");
    started.clear();
  });
  after(() => shell.close());
  const shell = await CommandLine.open();

  function start(args: readonly string[], input = ""): Running {
    const running = shell.start(args, input);
    started.add(running.child);
    return running;
  }

  function holdfast(args: readonly string[], input = ""): Promise<Outcome> {
    return args[0] === "up" ? start(args, input).ended : shell.run(args, input);
  }

  /** Starts `up --json` and waits until it has printed its ready line. */
  async function up(...args: string[]): Promise<Running & { ready: ReadyLine }> {
    const running = start(["up", "--any-port", "--json", ...args]);
    const [line] = await running.lines(1);
    return { ready: JSON.parse(line) as ReadyLine, ...running };
  }

  return { shell, scratch: shell.scratch, start, holdfast, up };
}

export function isGone(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return false;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === "ESRCH";
  }
}
