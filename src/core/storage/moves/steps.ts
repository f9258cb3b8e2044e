import { type DiskCompletion, DiskError, type Timers } from "../../ports/index.js";

/** Work that spans several turns. Any state may have changed after each `yield*`. */
export type Steps<T = void> = Generator<(resume: () => void) => void, T, void>;

export function* sleep(timers: Timers, ms: number): Steps {
  yield (resume) => timers.schedule(ms, { onTimer: resume });
}

/** Runs disk operations in parallel, and waits for all of them. Throws the first DiskError. */
export function* onDisk(...operations: ((completion: DiskCompletion) => void)[]): Steps {
  const errors: DiskError[] = [];
  let pending = operations.length;
  let onIdle = (): void => {};
  const onDiskDone = (error: DiskError | null): void => {
    if (error !== null) errors.push(error);
    if (--pending === 0) onIdle();
  };
  for (const start of operations) start({ onDiskDone });
  if (pending > 0) yield (resume) => (onIdle = resume);
  if (errors.length > 0) throw errors[0];
}

/** Runs steps until they end or are stopped. */
export class StepRunner {
  private isStopped = false;

  /** Calls `done` with the DiskError that ended the steps, or null. It is not called after `stop`. */
  run(steps: Steps, done: (error: DiskError | null) => void): void {
    const resume = (): void => {
      if (this.isStopped) return;
      let next: ReturnType<Steps["next"]>;
      try {
        next = steps.next();
      } catch (error) {
        if (!(error instanceof DiskError)) throw error;
        if (!this.isStopped) done(error);
        return;
      }
      if (this.isStopped) return;
      if (next.done === true) done(null);
      else next.value(resume);
    };
    resume();
  }

  stop(): void {
    this.isStopped = true;
  }
}
