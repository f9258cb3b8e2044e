import { majorityView } from "../../base/majority.ts";
import type { Clock } from "../../ports/index.ts";
import type { ControllerState } from "./state.ts";

/** How far a clock may be ahead of the others and still decide what is old, in ms. */
export const CLOCK_TOLERANCE_MS = 300000;

/** How long a new controller waits for the clocks of fenced brokers, in ms. */
const FENCED_WAIT_MS = 60000;

/** Values of `BrokerHeartbeatResponse.clockVerdict`. Apache Kafka's controller sends none. */
export const ClockVerdict = { none: 0, undecided: 1, agrees: 2, ahead: 3 } as const;

/** Returns the time that brokers compare. Time that a test has skipped is left out. */
export function comparableTimeMs(clock: Clock): number {
  return clock.wallMs() - clock.skippedMs();
}

/** Compares the wall clocks that brokers report in their heartbeats, and the controller's own. */
export class BrokerClocks {
  private readonly clock: Clock;
  /** Each broker's time minus this node's monotonic time; null if the broker reports none. */
  private readonly offsets = new Map<number, number | null>();
  private readonly activatedMs: number;

  constructor(clock: Clock) {
    this.clock = clock;
    this.activatedMs = clock.monotonicMs();
  }

  /** Records a broker's time, which is −1 if it sent none. Returns the `ClockVerdict` for it. */
  judge(brokerId: number, timeMs: number, controllerId: number, state: ControllerState): number {
    const { clock, offsets } = this;
    const now = clock.monotonicMs();
    offsets.set(controllerId, comparableTimeMs(clock) - now);
    offsets.set(brokerId, timeMs < 0 ? null : timeMs - now);
    if (timeMs < 0) return ClockVerdict.none;
    // After a restart of the cluster, the first broker must not confirm its own clock.
    const awaitsFenced = now - this.activatedMs < FENCED_WAIT_MS;
    const electorate = [...new Set([controllerId, ...state.brokers.keys()])].filter((id) =>
      offsets.has(id) ? offsets.get(id) !== null : awaitsFenced || state.isActive(id),
    );
    const agreesIfUnknownAre = (offset: number): boolean =>
      majorityView(electorate.map((id) => offsets.get(id) ?? offset)).lower >= timeMs - now - CLOCK_TOLERANCE_MS;
    if (agreesIfUnknownAre(Number.NEGATIVE_INFINITY)) return ClockVerdict.agrees;
    return agreesIfUnknownAre(Number.POSITIVE_INFINITY) ? ClockVerdict.undecided : ClockVerdict.ahead;
  }
}
