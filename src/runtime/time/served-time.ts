// A clock for the limits on what a test's cluster does. A busy machine slows that work, so its delays do not count.
import { awakeMs } from "./awake-time.ts";
import { performance } from "./real-time.ts";
import { starvedMs } from "./thread-usage.ts";

/** Resolution of the clock, in ms. Each step reads a file. */
const STEP_MS = 5;

/** Counts the time in which a thread has neither stalled nor waited for a core. */
export class ServedClock {
  private readonly awakeMs: () => number;
  private readonly unstarvedMs: () => number;
  private totalMs = 0;
  private lastAwakeMs: number;
  private lastUnstarvedMs: number;

  constructor(awakeMs: () => number, unstarvedMs: () => number) {
    this.awakeMs = awakeMs;
    this.unstarvedMs = unstarvedMs;
    this.lastAwakeMs = awakeMs();
    this.lastUnstarvedMs = unstarvedMs();
  }

  read(): number {
    const awakeMs = this.awakeMs();
    if (awakeMs - this.lastAwakeMs < STEP_MS) return this.totalMs;
    const unstarvedMs = this.unstarvedMs();
    // A stall may be a wait for a core, so the two cannot be subtracted together.
    this.totalMs += Math.max(0, Math.min(awakeMs - this.lastAwakeMs, unstarvedMs - this.lastUnstarvedMs));
    this.lastAwakeMs = awakeMs;
    this.lastUnstarvedMs = unstarvedMs;
    return this.totalMs;
  }
}

let clock: ServedClock | undefined;

/** Returns the monotonic time in ms, excluding stalls and waits for a core. */
export function servedMs(): number {
  clock ??= new ServedClock(awakeMs, () => performance.now() - starvedMs());
  return clock.read();
}
