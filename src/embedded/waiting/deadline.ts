import { clearInterval, performance, setInterval } from "../../runtime/time/real-time.ts";
import { servedMs } from "../../runtime/time/served-time.ts";
import { invalidValue } from "../options.ts";
import { type TimeLeft, testClock } from "./test-time.ts";

/** Time allowed for a look at the cluster that is in progress at the timeout, in ms. */
export const LAST_LOOK_MS = 5_000;
/** Least and most time that a wait leaves its test for the explanation and for `finally` blocks, in ms. */
const MIN_RESERVE_MS = 500;
const MAX_RESERVE_MS = 1_500;
export const CHECK_MS = 20;
/** Least uncounted time that a failed wait mentions, in ms. */
const NOTABLE_DELAY_MS = 1_000;

/** Something to wait for. */
export interface Condition<T> {
  /** Resolves with the result, or with null at the deadline. Looks at the cluster at least once. */
  run(deadline: Deadline): Promise<T | null>;
  /** Returns the beginning of the timeout's message, from the last state that was seen. */
  describe(within: string): string;
}

/** The end of a wait: its timeout or, if that comes first, a moment shortly before its test's. */
export class Deadline {
  /** Whether the wait has been given up, so that its work must stop. */
  isAbandoned = false;
  private readonly timeoutMs: number;
  readonly testTimeLeft: TimeLeft;
  private readonly reserveMs: number;
  private readonly startMs = servedMs();
  private readonly realStartMs = performance.now();

  /** Throws a `HoldfastError` if `timeoutMs` is invalid. */
  constructor(timeoutMs: number, testTimeLeft = testClock()) {
    if (typeof timeoutMs !== "number" || !(timeoutMs >= 0))
      throw invalidValue("`timeoutMs`", timeoutMs, "a number of milliseconds", "INVALID_ARGUMENT");
    const leftMs = testTimeLeft();
    this.timeoutMs = timeoutMs;
    // A test that is out of time has already failed, so the caller is cleaning up.
    this.testTimeLeft = leftMs > 0 && leftMs < Infinity ? testTimeLeft : () => Infinity;
    this.reserveMs = Math.min(leftMs / 2, Math.max(MIN_RESERVE_MS, Math.min(MAX_RESERVE_MS, leftMs / 10)));
  }

  /** Time until the wait ends, in ms. The timeout excludes stalls, but a test runner's limit does not. */
  get leftMs(): number {
    return this.isAbandoned ? 0 : Math.min(this.timeoutMs - this.elapsedMs, this.testTimeLeft() - this.reserveMs);
  }

  get elapsedMs(): number {
    return servedMs() - this.startMs;
  }

  /** The words that say how long a failed wait lasted. */
  get within(): string {
    if (this.elapsedMs >= this.timeoutMs) return `within ${this.timeoutMs} ms`;
    return `within ${Math.round(performance.now() - this.realStartMs)} ms (the test was about to time out)`;
  }

  /** A line with the true duration, if a wait that has reached its timeout took clearly longer; otherwise no lines. */
  get overrunLines(): string[] {
    const { elapsedMs, timeoutMs } = this;
    const realMs = Math.round(performance.now() - this.realStartMs);
    if (elapsedMs < timeoutMs || realMs - elapsedMs < Math.max(NOTABLE_DELAY_MS, timeoutMs / 4)) return [];
    return [
      `The wait took ${realMs} ms, because time in which the process is stalled or waits for a core does not count.`,
    ];
  }

  /**
   * Resolves like `work`, or with null if that is still running `graceMs` after the timeout, or when the test is about
   * to time out. A request to a broken cluster can take much longer than either.
   */
  limit<T>(work: Promise<T | null>, graceMs: number, onAbandoned?: () => void): Promise<T | null> {
    let timer: NodeJS.Timeout;
    return new Promise<T | null>((resolve, reject) => {
      timer = setInterval(() => {
        if (this.elapsedMs < this.timeoutMs + graceMs && this.testTimeLeft() > this.reserveMs) return;
        this.isAbandoned = true;
        onAbandoned?.();
        resolve(null);
      }, CHECK_MS);
      work.then(resolve, reject);
    }).finally(() => clearInterval(timer));
  }
}
