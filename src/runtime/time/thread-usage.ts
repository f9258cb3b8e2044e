import { closeSync, openSync, readFileSync, readSync } from "node:fs";
import { performance } from "./real-time.js";
import type { LoopUsage } from "./turn-watch.js";

/**
 * Linux file that reports this thread's run time and then the time spent waiting for a core, both
 * in ns.
 */
const SCHEDSTAT = "/proc/thread-self/schedstat";
const MAX_SCHEDSTAT_BYTES = 128;

/** Returns how long this thread has waited for a core, in ms; 0 if the system does not report it. */
export function starvedMs(): number {
  try {
    return Number(readFileSync(SCHEDSTAT, "latin1").split(" ")[1]) / 1e6;
  } catch {
    // The system is not Linux, or no descriptor is free.
    return 0;
  }
}

/** Available in Node 23.9 and later. */
interface ThreadCpu {
  threadCpuUsage?(): { readonly user: number; readonly system: number };
}

/** Time spent by this thread's event loop, as Node and the operating system measure it. */
export class ThreadUsage implements LoopUsage {
  private readonly text: Buffer;
  /**
   * Descriptor for `SCHEDSTAT`, kept open because the file is read several times a second; −1 if
   * the file is closed or does not exist.
   */
  private descriptor = -1;

  constructor() {
    this.text = Buffer.alloc(MAX_SCHEDSTAT_BYTES);
  }

  busyMs(): number {
    return performance.eventLoopUtilization().active;
  }

  cpuMs(): number | null {
    const usage = (process as ThreadCpu).threadCpuUsage?.();
    if (usage !== undefined) return (usage.user + usage.system) / 1e3;
    if (this.descriptor < 0) return null;
    const length = readSync(this.descriptor, this.text, 0, MAX_SCHEDSTAT_BYTES, 0);
    return Number.parseInt(this.text.toString("latin1", 0, length), 10) / 1e6;
  }

  open(): void {
    if (this.descriptor >= 0 || (process as ThreadCpu).threadCpuUsage !== undefined) return;
    try {
      this.descriptor = openSync(SCHEDSTAT, "r");
    } catch {
      // The system is not Linux, or no descriptor is free. Reports then lack the CPU time.
    }
  }

  close(): void {
    if (this.descriptor >= 0) closeSync(this.descriptor);
    this.descriptor = -1;
  }
}
