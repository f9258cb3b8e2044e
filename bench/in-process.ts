import { execFile } from "node:child_process";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { median } from "../test/support/statistics.ts";
import { inTurnsWithBareNode, START_ENVIRONMENT } from "./bare-node.ts";
import { noteTurn } from "./longest-turns.ts";

export const LIBRARY = new URL("../dist/lib/index.js", import.meta.url).href;

/**
 * Code that measures event loop turns. It is part of each measured program, because the brokers run
 * in that program's event loop.
 */
export const WATCH_EVENT_LOOP = `
  import { monitorEventLoopDelay } from "node:perf_hooks";
  const delay = monitorEventLoopDelay({ resolution: 10 });
  delay.enable();
`;

const PROGRAMS = 7;

/**
 * Program that measures the import with the first start, and ten later starts. It runs in a new
 * process and imports the package as users do. Processor time includes all threads, but not Node's
 * own start.
 */
const STARTS_PROGRAM = `${WATCH_EVENT_LOOP}
  const starts = [];
  for (let i = 0; i <= 10; i++) {
    const [begin, usage] = [performance.now(), process.cpuUsage()];
    globalThis.library ??= await import(${JSON.stringify(new URL("../esm/index.js", import.meta.url))});
    const cluster = await library.Holdfast.start();
    const { user, system } = process.cpuUsage(usage);
    starts.push({ ms: performance.now() - begin, cpuSeconds: (user + system) / 1e6 });
    await cluster.stop();
  }
  console.log(JSON.stringify({ starts, turnMs: delay.max / 1e6 }));
`;

const CLUSTERS = 50;

/**
 * Program that starts and stops many clusters. It runs in a new process with its own temporary
 * directory. Memory is compared from the fifth cluster on, because the first clusters fill caches,
 * which is not a leak.
 */
const MANY_CLUSTERS_PROGRAM = `${WATCH_EVENT_LOOP}
  import { readdirSync } from "node:fs";
  import { tmpdir } from "node:os";
  import { Holdfast } from ${JSON.stringify(LIBRARY)};
  const tick = () => new Promise((resolve) => setImmediate(resolve));
  const memory = async () => {
    await tick();
    gc();
    const { heapUsed, arrayBuffers, external } = process.memoryUsage();
    return heapUsed + Math.max(arrayBuffers, external);
  };
  const descriptors = () => (process.platform === "linux" ? readdirSync("/proc/self/fd").length : 0);
  const handles = () => process.getActiveResourcesInfo().filter((name) => !["PipeWrap", "TTYWrap", "CloseReq"].includes(name));
  const took = [];
  let memoryBefore = 0;
  let descriptorsBefore = 0;
  for (let i = 1; i <= ${CLUSTERS}; i++) {
    const begin = performance.now();
    const cluster = await Holdfast.start({ topics: ["orders:3:3"] });
    took.push(performance.now() - begin);
    await cluster.stop();
    if (i === 5) {
      memoryBefore = await memory();
      descriptorsBefore = descriptors();
    }
  }
  const memoryAfter = await memory();
  const [first, ...others] = took;
  console.log(JSON.stringify({
    turnMs: delay.max / 1e6, first, others, memoryBefore, memoryAfter, handles: handles().length, descriptors: descriptors() - descriptorsBefore,
    files: readdirSync(tmpdir(), { recursive: true }).length,
  }));
`;

/**
 * Startup times of fifty clusters that ran in sequence in one program, and the resources that they
 * leaked.
 */
export interface ManyClusters {
  /** Time until the first cluster and its topic are ready, in ms. */
  readonly first: number;
  readonly others: readonly number[];
  /**
   * Memory in use after garbage collection, in bytes. `memoryBefore` is measured after the fifth
   * cluster, and `memoryAfter` after the last.
   */
  readonly memoryBefore: number;
  readonly memoryAfter: number;
  /** Number of handles that keep the program running. */
  readonly handles: number;
  /** Increase in the number of open file descriptors. */
  readonly descriptors: number;
  readonly files: number;
}

export async function manyClusters(): Promise<ManyClusters> {
  const scratch = await mkdtemp(join(tmpdir(), "holdfast-bench-"));
  try {
    const env = { ...process.env, TMPDIR: scratch, TEMP: scratch };
    const args = ["--expose-gc", "--input-type=module", "-e", MANY_CLUSTERS_PROGRAM];
    const { stdout } = await promisify(execFile)(process.execPath, args, { env });
    return parseFigures(stdout);
  } finally {
    await rm(scratch, { recursive: true, force: true });
  }
}

/** Returns the times from `Holdfast.start()` until three brokers are ready. */
export async function inProcessFigures(): Promise<Record<string, number>> {
  const { bare, samples } = await inTurnsWithBareNode(PROGRAMS, () =>
    runProgram<{ starts: { ms: number; cpuSeconds: number }[] }>(STARTS_PROGRAM, START_ENVIRONMENT),
  );
  const first = samples.map(({ starts }) => starts[0]);
  const later = samples.flatMap(({ starts }) => starts.slice(1));
  const multiple = (starts: typeof first): number => median(starts.map((each) => each.cpuSeconds)) / bare.cpuSeconds;
  return {
    "three brokers in a program: its first cluster is ready": median(first.map(({ ms }) => ms)),
    "three brokers in a program: its next ones": median(later.map(({ ms }) => ms)),
    "CPU of the import and the first start, as a multiple of `node -e 0`": multiple(first),
    "CPU of a later start, as a multiple of `node -e 0`": multiple(later),
  };
}

/** Runs a program in a new process, and returns the figures that it prints. */
export async function runProgram<T>(program: string, env: NodeJS.ProcessEnv = process.env): Promise<T> {
  const { stdout } = await promisify(execFile)(process.execPath, ["--input-type=module", "-e", program], { env });
  return parseFigures(stdout);
}

/** Parses a program's output, and records the program's longest event loop turn. */
function parseFigures<T>(output: string): T {
  const { turnMs, ...figures } = JSON.parse(output);
  noteTurn({ ms: turnMs, cpuMs: null });
  return figures;
}
