import { sleep, type Task, wait } from "../base/tasks.ts";
import type { Ports } from "../ports/index.ts";
import type { StoreCompletion } from "../ports/remote-store.ts";

/** An operating error that ends a task. The task can be tried again later. */
export class TierError extends Error {}

/** Waits for an operation of the store. Throws TierError if it fails. */
export function* inStore<T = void>(start: (done: StoreCompletion<T>) => void): Task<T> {
  const result = yield* wait<Parameters<StoreCompletion<T>>[0]>(start);
  if ("problem" in result) throw new TierError(result.problem);
  return result.value;
}

/** Longest wait after which a transfer looks at the rate again, in ms. */
const RECHECK_MS = 1000;

/** Spreads transfers over time, so that together they stay within a rate, which may change while they wait. */
export class Pace {
  /** Total size of all transfers, and the part of it that the rate has allowed by `updatedMs`. */
  private requestedBytes = 0;
  private allowedBytes = 0;
  private updatedMs = 0;

  /** Waits until the rate has allowed the earlier transfers. */
  *wait({ clock, timers }: Ports, bytes: number, currentRate: () => number): Task {
    const earlierBytes = this.requestedBytes;
    let waitMs = this.timeUntil(earlierBytes, currentRate(), clock.monotonicMs());
    this.requestedBytes += bytes;
    for (; waitMs > 0; waitMs = this.timeUntil(earlierBytes, currentRate(), clock.monotonicMs()))
      yield* sleep(timers, Math.min(waitMs, RECHECK_MS));
  }

  /** Returns the time until `totalBytes` are allowed, in ms. */
  private timeUntil(totalBytes: number, bytesPerSecond: number, nowMs: number): number {
    const addedBytes = ((nowMs - this.updatedMs) * bytesPerSecond) / 1000;
    this.allowedBytes = Math.min(this.requestedBytes, this.allowedBytes + addedBytes);
    this.updatedMs = nowMs;
    return Math.floor(((totalBytes - this.allowedBytes) * 1000) / bytesPerSecond);
  }
}
