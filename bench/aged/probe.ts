// Runs inside a broker, through `--import`, and answers the benchmark on a socket next to the broker's config.

import { readFileSync, rmSync } from "node:fs";
import { createServer } from "node:net";
import { isMainThread } from "node:worker_threads";

const TICK_MS = 2;
const cpuMs = (): number => Number.parseInt(readFileSync("/proc/thread-self/schedstat", "latin1"), 10) / 1e6;
let longest = { ms: 0, cpuMs: 0 };
let timer: NodeJS.Timeout | undefined;

const ANSWERS = {
  /** Starts measuring the gaps between the ticks of a timer. Each contains at least one whole turn. */
  watch(): null {
    longest = { ms: 0, cpuMs: 0 };
    let last = { ms: performance.now(), cpuMs: cpuMs() };
    timer = setInterval(() => {
      const now = { ms: performance.now(), cpuMs: cpuMs() };
      longest = { ms: Math.max(longest.ms, now.ms - last.ms), cpuMs: Math.max(longest.cpuMs, now.cpuMs - last.cpuMs) };
      last = now;
    }, TICK_MS);
    return null;
  },
  longest(): typeof longest {
    clearInterval(timer);
    return longest;
  },
  /** Returns the bytes of all live objects, without compiled code. Needs `--expose-gc`. */
  heap(): number {
    globalThis.gc?.();
    const spaces = process.getBuiltinModule("node:v8").getHeapSpaceStatistics();
    return spaces.reduce((sum, each) => sum + (/^(code|trusted)_/.test(each.space_name) ? 0 : each.space_used_size), 0);
  },
};

export type Answers = typeof ANSWERS;

if (isMainThread) {
  const path = `${process.argv.at(-1)}.probe`;
  rmSync(path, { force: true });
  createServer((socket) =>
    socket.once("data", (name) => socket.end(JSON.stringify(ANSWERS[String(name) as keyof Answers]()))),
  )
    .listen(path)
    .unref();
}
