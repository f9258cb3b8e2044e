import type { Api } from "../../core/protocol/apis.ts";
import { Failure } from "../../runtime/failure.ts";
import type { ClientRuntime, ScheduledCall } from "./client-runtime.ts";

export const MAX_TIMER_MS = 2 ** 31 - 1;
/** Longest throttle time that a request waits for, in ms. */
const MAX_WAIT_MS = 3_600_000;

/** Thrown instead of sending a request that would be throttled for more than an hour. */
export class ThrottledFailure extends Failure {}

/**
 * The throttle time of one connection (KIP-219). A broker reads nothing from a client that exceeds a
 * quota until this time has passed, so requests are held back and their timeouts are suspended.
 */
export class Throttle {
  /** API of the last response with a throttle time; null if there was none. */
  api: Api | null = null;
  private readonly runtime: ClientRuntime;
  private readonly broker: string;
  /** End of the throttle time on the monotonic clock, in ms. */
  private endMs = 0;
  private isReported = false;
  private readonly held: (() => void)[] = [];
  private timer: ScheduledCall | null = null;

  constructor(runtime: ClientRuntime, broker: string) {
    this.runtime = runtime;
    this.broker = broker;
  }

  /** Returns the time until `extraMs` after the end of the throttle time, in ms; 0 if it has passed. */
  remainingMs(extraMs = 0): number {
    if (this.api === null) return 0;
    return Math.min(MAX_TIMER_MS, Math.max(0, Math.ceil(this.endMs + extraMs - this.nowMs())));
  }

  /** Starts a response's throttle time. `isAwaited` is true if other requests are in flight. */
  start(api: Api, ms: number, isAwaited: boolean): void {
    this.api = api;
    this.endMs = Math.max(this.endMs, this.nowMs() + ms);
    this.isReported = false;
    if (isAwaited) this.report();
  }

  /** Returns the error for a request if the throttle time is too long to wait for; null otherwise. */
  excess(): ThrottledFailure | null {
    const ms = this.remainingMs();
    if (ms <= MAX_WAIT_MS) return null;
    return new ThrottledFailure(
      `Broker ${this.broker} throttles this client for ${Math.round(ms / 60_000)} minutes, because ${this.api?.name} requests exceed a quota.`,
      "A command waits for at most an hour. `holdfast quota list` shows the quotas.",
    );
  }

  /** Whether a new request must wait for `ended`. */
  get isHolding(): boolean {
    return this.held.length > 0 || this.remainingMs() > 0;
  }

  /** Resolves when the throttle time has passed, in the order of the calls. */
  ended(): Promise<void> {
    if (this.timer === null) this.wait();
    return new Promise((resolve) => this.held.push(resolve));
  }

  /** Ends the wait of all requests that are held back. */
  release(): void {
    this.timer?.cancel();
    this.timer = null;
    for (const resume of this.held.splice(0)) resume();
  }

  private wait(): void {
    this.report();
    this.timer = this.runtime.later(this.remainingMs(), () => (this.remainingMs() > 0 ? this.wait() : this.release()));
  }

  private report(): void {
    if (this.isReported || this.api === null) return;
    this.isReported = true;
    this.runtime.onThrottle?.({ broker: this.broker, api: this.api.name, ms: this.remainingMs() });
  }

  private nowMs(): number {
    return this.runtime.monotonicNs() / 1e6;
  }
}
