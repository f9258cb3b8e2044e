import type { Ports } from "../core/ports/index.js";

/** Time for which tasks may run before the broker gets a turn of the event loop, in ms. */
const SLICE_MS = 8;

/**
 * Work that can wait, like an async function with `yield*` for `await`. Unlike promises, tasks
 * continue only when a port calls back, so the simulator controls them.
 */
export type Task<T = void> = Generator<(resume: (value: unknown) => void) => void, T, unknown>;

/** Waits until `start` has called `resume`. Further calls of `resume` are ignored. */
export function* waitFor<T = void>(start: (resume: (value: T) => void) => void): Task<T> {
  return (yield start) as T;
}

/** Like `waitFor`, but calls `start` immediately, so that the caller can do other work before it waits. */
export function begin<T>(start: (resume: (value: T) => void) => void): Task<T> {
  let wait: (resume: (value: T) => void) => void;
  let onValue = (value: T): void => {
    wait = (resume) => resume(value);
  };
  wait = (resume) => {
    onValue = resume;
  };
  start((value) => onValue(value));
  return waitFor((resume) => wait(resume));
}

/** Lets other tasks and the broker run. */
export function giveWay(): Task {
  return waitFor((resume) => resume());
}

export function sleep({ timers }: Pick<Ports, "timers">, ms: number): Task {
  return waitFor((resume) => timers.schedule(ms, { onTimer: resume }));
}

/** Runs tasks in turn, and pauses after each slice of time. */
export class Scheduler {
  private readonly ports: Pick<Ports, "clock" | "timers">;
  private readonly ready: (() => void)[] = [];
  private spentMs = 0;
  /** Whether the ready tasks are running, or a timer will run them. */
  private isActive = false;

  constructor(ports: Pick<Ports, "clock" | "timers">) {
    this.ports = ports;
  }

  start<T>(task: Task<T>, onDone: (result: T) => void, onFailed: (error: unknown) => void): void {
    this.run(settle(task, onDone, onFailed));
  }

  private run(task: Task, value?: unknown): void {
    this.ready.push(() => {
      let isResumed = false;
      task.next(value).value?.((result) => {
        if (isResumed) return;
        isResumed = true;
        this.run(task, result);
      });
    });
    if (!this.isActive) this.runReady();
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

function* settle<T>(task: Task<T>, onDone: (result: T) => void, onFailed: (error: unknown) => void): Task {
  let result: T;
  try {
    result = yield* task;
  } catch (error) {
    onFailed(error);
    return;
  }
  onDone(result);
}

/** Runs one task at a time, in the order of arrival. */
export class Mutex {
  private readonly queue: (() => void)[] = [];

  *run<T>(task: Task<T>): Task<T> {
    yield* waitFor((resume) => this.queue.push(resume) === 1 && resume());
    try {
      return yield* task;
    } finally {
      this.queue.shift();
      this.queue[0]?.();
    }
  }
}
