import { type Task, TaskRunner, wait } from "../core/base/tasks.ts";
import type { Ports } from "../core/ports/index.ts";

/** Time for which tasks may run before the broker gets a turn of the event loop, in ms. */
const SLICE_MS = 8;

/** Like `wait`, but calls `start` immediately, so that the caller can do other work before it waits. */
export function begin<T>(start: (resume: (value: T) => void) => void): Task<T> {
  let awaitValue: (resume: (value: T) => void) => void;
  let onValue = (value: T): void => {
    awaitValue = (resume) => resume(value);
  };
  awaitValue = (resume) => {
    onValue = resume;
  };
  start((value) => onValue(value));
  return wait((resume) => awaitValue(resume));
}

/** Lets other tasks and the broker run. */
export function giveWay(): Task {
  return wait((resume) => resume());
}

/** Runs tasks in turn, and pauses after each slice of time. */
export class Scheduler {
  private readonly ports: Pick<Ports, "clock" | "timers">;
  private readonly ready: (() => void)[] = [];
  private readonly runner = new TaskRunner<never>(null, (step) => {
    this.ready.push(step);
    if (!this.isActive) this.runReady();
  });
  private spentMs = 0;
  /** Whether the ready tasks are running, or a timer will run them. */
  private isActive = false;

  constructor(ports: Pick<Ports, "clock" | "timers">) {
    this.ports = ports;
  }

  start<T>(task: Task<T>, onDone: (result: T) => void, onFailed: (error: unknown) => void): void {
    this.runner.run(settle(task, onDone, onFailed), (report) => report());
  }

  onTimer(): void {
    this.spentMs = 0;
    this.runReady();
  }

  private runReady(): void {
    const { clock, timers } = this.ports;
    this.isActive = true;
    while (this.ready.length > 0 && this.spentMs < SLICE_MS) {
      const startMs = clock.monotonicMs();
      this.ready.shift()?.();
      this.spentMs += clock.monotonicMs() - startMs;
    }
    if (this.ready.length > 0) timers.schedule(0, this);
    else this.isActive = false;
  }
}

/** Returns the call that reports the outcome. No error may end the broker, even if it is not an `Error`. */
function* settle<T>(task: Task<T>, onDone: (result: T) => void, onFailed: (error: unknown) => void): Task<() => void> {
  try {
    const result = yield* task;
    return () => onDone(result);
  } catch (error) {
    return () => onFailed(error);
  }
}

/** Runs one task at a time, in the order of arrival. */
export class Mutex {
  private readonly queue: (() => void)[] = [];

  *run<T>(task: Task<T>): Task<T> {
    yield* wait((resume) => this.queue.push(resume) === 1 && resume());
    try {
      return yield* task;
    } finally {
      this.queue.shift();
      this.queue[0]?.();
    }
  }
}
