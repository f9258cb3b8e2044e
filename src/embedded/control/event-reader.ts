import { TaskQueue } from "../../cluster/task-queue.ts";
import { afterAwakeMs } from "../../runtime/time/awake-time.ts";
import { WAIT_TIMEOUT_MS } from "../default-timeout.ts";
import { HoldfastError } from "../error.ts";
import type { HoldfastEvent } from "../events.ts";
import type { Holdfast } from "../holdfast.ts";
import { invalidValue } from "../options.ts";

/** Returns a cluster's events one at a time, so that a slow caller causes no backlog. */
export class EventReader {
  private readonly closing = new AbortController();
  private readonly reads = new TaskQueue();
  private readonly events: AsyncIterator<HoldfastEvent>;
  /** The read that outlasted its timeout, which the next call continues; null if there is none. */
  private pending: Promise<IteratorResult<HoldfastEvent>> | null = null;

  constructor(cluster: Holdfast, options: { since?: number }) {
    this.events = cluster.events({ ...options, signal: this.closing.signal })[Symbol.asyncIterator]();
  }

  /** Returns the next event, or null once the cluster has stopped or the reader is closed. */
  next(timeoutMs = WAIT_TIMEOUT_MS): Promise<HoldfastEvent | null> {
    if (typeof timeoutMs !== "number" || timeoutMs < 0)
      throw invalidValue("`timeoutMs`", timeoutMs, "a number of milliseconds", "INVALID_ARGUMENT");
    return this.reads.run(async () => {
      const pending = (this.pending ??= this.events.next());
      const { done, value } = await new Promise<IteratorResult<HoldfastEvent>>((resolve, reject) => {
        const fail = (): void => reject(new HoldfastError("TIMEOUT", `No event arrived within ${timeoutMs} ms.`));
        const timer = afterAwakeMs(timeoutMs, fail);
        pending.then(resolve, reject).finally(() => timer.cancel());
      });
      this.pending = null;
      return done ? null : value;
    });
  }

  close(): void {
    this.closing.abort();
  }
}
