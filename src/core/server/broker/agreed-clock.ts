import { majorityView } from "../../base/majority.ts";
import { comparableTimeMs } from "../../metadata/controller/broker-clocks.ts";
import type { Clock } from "../../ports/index.ts";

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
  /** Whether the later of two clocks applies, which it may only until the brokers have had a majority. */
  private prefersLater: boolean;

  constructor(own: Clock, withoutMajority: "earlier" | "later") {
    this.own = own;
    this.prefersLater = withoutMajority === "later";
  }

  /** Takes the times that the other brokers' clocks and the quorum's have reached. The latter is −1 if unknown. */
  compareWith(othersMs: readonly number[], quorumMs: number): void {
    const nowMs = this.own.monotonicMs();
    const { lower, upper } = majorityView([comparableTimeMs(this.own), ...othersMs].map((ms) => ms - nowMs));
    if (othersMs.length > 0 && upper - lower <= CLOCK_SLACK_MS && this.prefersLater) {
      this.prefersLater = false;
      this.offsetMs = lower;
    } else if (this.prefersLater) this.offsetMs = Math.max(upper, quorumMs - nowMs);
    // In a tie, and while the others are down, the earlier majority still counts.
    else if (othersMs.length > 0) this.offsetMs = Math.min(Math.max(this.offsetMs, lower), upper);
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
