import { TaskQueue } from "../../cluster/task-queue.ts";
import { Failure } from "../../runtime/failure.ts";

/** The failure of a call that was in progress when a restore began. */
export class RestoredFailure extends Failure {
  constructor() {
    super("The cluster was restored during the call.");
  }
}

/** Runs restores in the order of their calls, and keeps other calls from starting during one. */
export class RestoreQueue {
  /** Number of restores that have begun. */
  begun = 0;
  /** Number of restores that were requested and have not ended, and of calls that wait behind them. */
  private pending = 0;
  private readonly queue = new TaskQueue();

  run(restore: () => Promise<void>): Promise<void> {
    return this.enqueue(() => {
      this.begun++;
      return restore();
    });
  }

  /** Starts `work` once the earlier restores have ended. Later restores do not wait for it, because it may be stuck. */
  after<T>(work: () => Promise<T>): Promise<T> {
    if (this.pending === 0) return work();
    return this.enqueue(async () => ({ running: work() })).then(({ running }) => running);
  }

  /** Like `after`, but repeats idempotent `work` if it fails and a restore began in the meantime. */
  async repeating<T>(work: () => Promise<T>): Promise<T> {
    for (;;) {
      let begunBefore = this.begun;
      try {
        return await this.after(() => {
          begunBefore = this.begun;
          return work();
        });
      } catch (error) {
        if (this.begun === begunBefore) throw error;
      }
    }
  }

  private enqueue<T>(task: () => Promise<T>): Promise<T> {
    this.pending++;
    return this.queue.run(task).finally(() => this.pending--);
  }
}
