import { comparableTimeMs } from "../../metadata/controller/broker-clocks.js";
import type { Clock } from "../../ports/index.js";

/** Difference up to which this broker's clock counts as the other brokers' clock, in ms. */
export const CLOCK_SLACK_MS = 1000;

/**
 * The clock that stamps records and the coordinators' state. It is never far behind the clocks of a
 * majority of the brokers, by which those stamps expire.
 */
export class AgreedClock implements Clock {
  private readonly own: Clock;
  /** The majority's comparable time minus this broker's monotonic time. */
  private offsetMs: number = Number.NEGATIVE_INFINITY;

  constructor(own: Clock) {
    this.own = own;
  }

  /** Takes the times that the other brokers' clocks have reached. */
  compareWith(othersMs: readonly number[]): void {
    // While the others are down, the earlier majority still counts.
    if (othersMs.length === 0) return;
    const nowMs = this.own.monotonicMs();
    const offsets = [comparableTimeMs(this.own), ...othersMs].map((ms) => ms - nowMs).sort((a, b) => a - b);
    const [low, high] = [offsets[(offsets.length - 1) >> 1], offsets[offsets.length >> 1]];
    // In a tie, the earlier majority still counts.
    this.offsetMs = Math.min(Math.max(this.offsetMs, low), high);
  }

  wallMs(): number {
    const { own } = this;
    const ownMs = own.wallMs();
    const agreedMs = Math.floor(this.offsetMs + own.monotonicMs()) + own.skippedMs();
    return agreedMs - ownMs > CLOCK_SLACK_MS ? agreedMs : ownMs;
  }

  monotonicMs(): number {
    return this.own.monotonicMs();
  }

  skippedMs(): number {
    return this.own.skippedMs();
  }

  clusterTimeOf(timestamp: number): number {
    return this.own.clusterTimeOf(timestamp);
  }
}
