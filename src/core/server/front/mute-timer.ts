import type { Clock, Timer, Timers, TimerTask } from "../../ports/index.ts";

/** A timer that runs while a throttled client is muted. */
export class MuteTimer implements TimerTask {
  private readonly clock: Clock;
  private readonly timers: Timers;
  private readonly onEnd: () => void;
  private timer: Timer | null = null;
  private untilMs = 0;

  constructor(clock: Clock, timers: Timers, onEnd: () => void) {
    this.clock = clock;
    this.timers = timers;
    this.onEnd = onEnd;
  }

  get isRunning(): boolean {
    return this.timer !== null;
  }

  /** Ensures that the timer runs for at least `ms` from now. */
  extendTo(ms: number): void {
    const untilMs = this.clock.monotonicMs() + ms;
    if (this.timer !== null && untilMs <= this.untilMs) return;
    this.cancel();
    this.untilMs = untilMs;
    this.timer = this.timers.schedule(ms, this);
  }

  cancel(): void {
    this.timer?.cancel();
    this.timer = null;
  }

  onTimer(): void {
    this.timer = null;
    this.onEnd();
  }
}
