import { readFileSync } from "node:fs";
import { performance } from "./real-time.ts";
import type { LoopUsage } from "./turn-watch.ts";

/**
 * Linux file that reports this thread's run time and then the time spent waiting for a core, both
 * in ns.
 */
const SCHEDSTAT = "/proc/thread-self/schedstat";

/** Returns how long this thread has waited for a core, in ms; 0 if the system does not report it. */
export function starvedMs(): number {
  try {
    return Number(readFileSync(SCHEDSTAT, "latin1").split(" ")[1]) / 1e6;
  } catch {
    // The system is not Linux, or no descriptor is free.
    return 0;
  }
}

/** Time spent by this thread's event loop, as Node and the operating system measure it. */
export class ThreadUsage implements LoopUsage {
  busyMs(): number {
    return performance.eventLoopUtilization().active;
  }

  cpuMs(): number {
    const { user, system } = process.threadCpuUsage();
    return (user + system) / 1e3;
  }
}
