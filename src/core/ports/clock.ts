/** A clock for measuring durations. */
export interface MonotonicClock {
  /**
   * Returns the time in ms since an arbitrary starting point. The value never decreases and may be
   * fractional.
   */
  monotonicMs(): number;
}

/**
 * The clocks of the core. Both may jump: the monotonic clock only forwards, the wall clock in
 * either direction.
 */
export interface Clock extends MonotonicClock {
  /** Returns the time in whole milliseconds since 1970-01-01 UTC. */
  wallMs(): number;
  /**
   * Returns the part of `wallMs` that a test skipped, in ms. Liveness checks must ignore this time,
   * because it never actually passed.
   */
  skippedMs(): number;
  /**
   * Converts a record's timestamp to this clock's time. If a test has skipped time, this clock is
   * ahead of the clients' clocks, so their new records would otherwise seem old. Stored timestamps
   * never change.
   */
  clusterTimeOf(timestamp: number): number;
}

/**
 * Called when a timer fires. This is an interface rather than a callback so that pooled operations
 * can be their own timers.
 */
export interface TimerTask {
  onTimer(): void;
}

export interface Timer {
  /** Cancels the timer. Does nothing if the timer has already fired or been cancelled. */
  cancel(): void;
}

export interface Timers {
  /**
   * Calls `task.onTimer()` once, at least `delayMs` later and never synchronously. `delayMs` must
   * not be negative.
   */
  schedule(delayMs: number, task: TimerTask): Timer;
}

/** Work to run at the end of a turn of the event loop, after the turn's input has been handled. */
export interface TurnTask {
  onTurnEnd(): void;
}

/** The event loop, which runs tasks at the end of a turn and measures its own stalls. */
export interface Loop {
  /**
   * Calls `task.onTurnEnd()` once at the end of this turn, after handling the input that is ready
   * now and before the loop sleeps. The caller must not add a task that is already scheduled for
   * this turn.
   */
  atTurnEnd(task: TurnTask): void;
  /**
   * Labels the work that is starting, such as a client's Metadata request, so that the log message
   * about a slow turn can name it. The label applies until the next call or the end of the turn.
   * Pass existing strings, because this method is called for each request.
   */
  beginWork(kind: string, name: string, clientId: string | null): void;
  /**
   * Returns the total time in ms during which the loop was stalled (garbage collection, a debugger,
   * a sleeping laptop). Liveness deadlines are extended by the stalls since they were set, because
   * a stalled node must not fence others.
   */
  stalledMs(): number;
  /**
   * Returns the total time in ms of all stalls of at least `LONG_STALL_MS`. On a busy machine, the
   * loop is often slightly late but still receives data in between, so such short delays must not
   * extend timeouts of several seconds.
   */
  longStallsMs(): number;
}

export const LONG_STALL_MS = 500;
