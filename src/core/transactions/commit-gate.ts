import type { Timer, Timers, TimerTask } from "../ports/index.ts";

/** Longest delay of a commit, in ms. It applies if a backup dies before it releases the gate. */
export const MAX_HOLD_MS = 2_000;

/**
 * Delays the commits of transactions while a backup notes the ends of all logs. The backup does not
 * rely on the delay: it compares `count` before and after.
 */
export class CommitGate implements TimerTask {
  /** Number of transactions whose commit markers this broker has begun to write. */
  count = 0;
  private readonly timers: Timers;
  private readonly waiting: (() => void)[] = [];
  private timer: Timer | null = null;

  constructor(timers: Timers) {
    this.timers = timers;
  }

  /** Closes the gate. Further calls do not extend the delay. */
  hold(): void {
    this.timer ??= this.timers.schedule(MAX_HOLD_MS, this);
  }

  release(): void {
    this.timer?.cancel();
    this.onTimer();
  }

  /** Calls `commit` now, or when the gate opens. */
  pass(commit: () => void): void {
    if (this.timer === null) commit();
    else this.waiting.push(commit);
  }

  onTimer(): void {
    this.timer = null;
    for (const commit of this.waiting.splice(0)) commit();
  }
}
