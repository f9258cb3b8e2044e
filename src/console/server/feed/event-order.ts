import type { ClientRuntime, ScheduledCall } from "../../../admin/client/client-runtime.ts";

/** Time to wait for earlier events from other brokers, in ms. */
const SETTLE_MS = 40;

/**
 * Sorts events that arrive close together into the order in which they happened. Events with the
 * same timestamp stay in order of arrival.
 */
export class EventOrder<T extends { readonly tNs: number }> {
  private readonly runtime: ClientRuntime;
  private readonly onNext: (event: T) => void;
  private waiting: T[] = [];
  private timer: ScheduledCall | null = null;

  constructor(runtime: ClientRuntime, onNext: (event: T) => void) {
    this.runtime = runtime;
    this.onNext = onNext;
  }

  add(event: T): void {
    this.waiting.push(event);
    this.timer ??= this.runtime.later(SETTLE_MS, () => this.flush());
  }

  /** Emits all buffered events. */
  flush(): void {
    this.timer?.cancel();
    this.timer = null;
    const events = this.waiting;
    this.waiting = [];
    for (const event of events.sort((a, b) => a.tNs - b.tNs)) this.onNext(event);
  }
}
