import type { Timers } from "../ports/index.ts";
import { assert } from "./assert.ts";

/**
 * Work that spans several turns, like an async function with `yield*` for `await`. Any state may have changed after
 * each `yield*`. Unlike a promise, a task continues only when a port calls back, so the simulator controls it.
 */
export type Task<T = void> = Generator<(resume: (value: unknown) => void) => void, T, unknown>;

type ErrorClass<E> = abstract new (...args: never[]) => E;

/** Waits until `start` has called `resume`, which it may do at once. Further calls are ignored. */
export function* wait<T = void>(start: (resume: (value: T) => void) => void): Task<T> {
  return (yield start) as T;
}

export function sleep(timers: Timers, ms: number): Task {
  return wait((resume) => timers.schedule(ms, { onTimer: resume }));
}

/** Returns the result of `task`, or the error of this class that it throws. */
export function* attempt<T, E>(task: Task<T>, expected: ErrorClass<E>): Task<T | E> {
  try {
    return yield* task;
  } catch (error) {
    if (!(error instanceof expected)) throw error;
    return error;
  }
}

/** Runs tasks. An error of the `expected` class ends its task, and any other error is a bug. */
export class TaskRunner<E> {
  isStopped = false;
  private readonly expected: ErrorClass<E> | null;
  private readonly schedule: (step: () => void) => void;
  private readonly waiting = new Set<Task<unknown>>();

  /** `schedule` decides when a task that is ready continues. By default, it does at once. */
  constructor(expected: ErrorClass<E> | null, schedule = (step: () => void): void => step()) {
    this.expected = expected;
    this.schedule = schedule;
  }

  /** Runs `task`, and calls `done` with its result or its error, possibly before returning. */
  run<T>(task: Task<T>, done: (result: T | E) => void): void {
    const caught: Task<T | E> = this.expected === null ? task : attempt(task, this.expected);
    const step = (value: unknown, isError = false): void => {
      if (this.isStopped) return;
      this.waiting.delete(caught);
      const next = isError ? caught.throw(value) : caught.next(value);
      if (this.isStopped) abandon(caught);
      else if (next.done === true) done(next.value);
      else {
        this.waiting.add(caught);
        let isResumed = false;
        const resume = (result: unknown): void => {
          if (isResumed) return;
          isResumed = true;
          this.schedule(() => step(result));
        };
        try {
          next.value(resume);
        } catch (error) {
          // Starting the operation is a step of the task, so the task gets its error.
          if (isResumed || this.isStopped) throw error;
          isResumed = true;
          step(error, true);
        }
      }
    };
    this.schedule(() => step(undefined));
  }

  /** Ends each task at its current or next wait. Its `finally` blocks run, but its `done` is not called. */
  stop(): void {
    this.isStopped = true;
    const tasks = [...this.waiting];
    this.waiting.clear();
    for (const task of tasks) abandon(task);
  }
}

function abandon(task: Task<unknown>): void {
  assert(task.return(undefined).done === true, "a finally block of a task must not wait");
}
