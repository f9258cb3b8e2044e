/** Runs asynchronous tasks one at a time, in the order in which they were added. */
export class TaskQueue {
  private last: Promise<unknown> = Promise.resolve();

  /** Runs `task` once all earlier tasks have ended, even if they failed. Returns its result. */
  run<T>(task: () => Promise<T>): Promise<T> {
    const result = this.last.then(task);
    // The caller receives the error.
    this.last = result.catch(() => undefined);
    return result;
  }
}
