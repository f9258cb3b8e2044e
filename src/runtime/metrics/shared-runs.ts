/**
 * Shares runs of a slow task between callers. A call made during a run gets the result of the next
 * run, because the current one may have missed recent changes.
 */
export class SharedRuns<T> {
  private readonly task: () => Promise<T>;
  private running: Promise<T> | null = null;
  private next: Promise<T> | null = null;

  constructor(task: () => Promise<T>) {
    this.task = task;
  }

  /** Returns the result of a run that starts now or later. */
  run(): Promise<T> {
    if (this.running === null) return this.begin();
    const begin = () => {
      this.next = null;
      return this.begin();
    };
    this.next ??= this.running.then(begin, begin);
    return this.next;
  }

  private begin(): Promise<T> {
    const end = () => {
      this.running = null;
    };
    const run = this.task();
    this.running = run;
    run.then(end, end);
    return run;
  }
}
