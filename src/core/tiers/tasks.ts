import type { Timers } from "../ports/index.js";
import type { StoreCompletion } from "../ports/remote-store.js";

/** Work that spans several turns. Any state may have changed after each `yield*`. */
export type Task<T = void> = Generator<(resume: (value: unknown) => void) => void, T, unknown>;

/** An operating error that ends a task. The task can be tried again later. */
export class TierError extends Error {}

/** Waits until `start` calls its argument. */
export function* wait<T = void>(start: (done: (value: T) => void) => void): Task<T> {
  return (yield start) as T;
}

export function sleep(timers: Timers, ms: number): Task {
  return wait((done) => timers.schedule(ms, { onTimer: done }));
}

/** Waits for an operation of the store. Throws TierError if it fails. */
export function* inStore<T = void>(start: (done: StoreCompletion<T>) => void): Task<T> {
  const result = yield* wait<Parameters<StoreCompletion<T>>[0]>(start);
  if ("problem" in result) throw new TierError(result.problem);
  return result.value;
}

/** Returns the result of `task`, or its TierError. */
export function* attempt<T>(task: Task<T>): Task<T | TierError> {
  try {
    return yield* task;
  } catch (error) {
    if (!(error instanceof TierError)) throw error;
    return error;
  }
}

/** Runs tasks until the broker stops. */
export class Tasks {
  isStopped = false;

  /** Runs `task`, and calls `done` with its result or its TierError, possibly before returning. */
  run<T>(task: Task<T>, done: (result: T | TierError) => void): void {
    const resume = (value: unknown): void => {
      if (this.isStopped) return;
      let next: ReturnType<Task<T>["next"]>;
      try {
        next = task.next(value);
      } catch (error) {
        if (!(error instanceof TierError)) throw error;
        done(error);
        return;
      }
      if (next.done === true) done(next.value);
      else next.value(resume);
    };
    resume(undefined);
  }
}

/** Spreads transfers over time, so that together they stay within a rate. */
export class Pace {
  private freeAtMs = 0;

  /** Reserves time for `bytes`. Returns how long the transfer must wait for the earlier ones, in ms. */
  reserve(bytes: number, bytesPerSecond: number, nowMs: number): number {
    const startMs = Math.max(nowMs, this.freeAtMs);
    this.freeAtMs = startMs + (bytes * 1000) / bytesPerSecond;
    return Math.floor(startMs - nowMs);
  }
}
