import type { ConsoleEvent } from "../../console/event.ts";
import { type Bounds, type ClockSample, intersection, observedAt, UNBOUNDED } from "../../core/base/clock-bounds.ts";

const MAX_SAMPLES = 16;

/** A time on a broker's clock. */
export interface BrokerTime {
  readonly broker: number;
  readonly tNs: number;
  /**
   * Id of the broker's clock; "" if no broker reported a clock, in which case all brokers share
   * one.
   */
  readonly clock: string;
}

/**
 * The clocks of the brokers, and how far apart they may be, according to `clock` events.
 *
 * Two timestamps give a duration only if they come from one clock, and nobody knows how far apart wall clocks are. So a
 * duration across clocks is a pair of guaranteed bounds. Their midpoint only orders events, and is never shown.
 */
export class Clocks {
  private readonly current = new Map<number, string>();
  private readonly samples = new Map<string, ClockSample[]>();

  add({ broker, detail = {} }: ConsoleEvent): void {
    const clock = String(detail.clock);
    const sample = { tNs: Number(detail.tNs), fromNs: Number(detail.fromNs), toNs: Number(detail.toNs) };
    this.current.set(broker, clock);
    // If the broker's time could not be measured, the event contains only the id of its clock.
    if (!Object.values(sample).every(Number.isFinite)) return;
    const key = `${broker} ${clock}`;
    const known = this.samples.get(key) ?? [];
    this.samples.set(key, [...known.slice(-MAX_SAMPLES), sample]);
  }

  /** Returns the id of a broker's clock, or "" if it is unknown. */
  of(broker: number): string {
    return this.current.get(broker) ?? "";
  }

  /** Returns whether two times are from the same clock, so that they can be compared directly. */
  shareClock(a: BrokerTime, b: BrokerTime): boolean {
    if (a.broker === b.broker && a.clock === b.clock) return true;
    if (a.clock !== b.clock) return false;
    if (a.clock === "") return this.current.size === 0;
    // Clones of a virtual machine report the same clock id even if their clocks differ, but their
    // measured times then contradict each other.
    return intersection(this.toObserverTime(a, a.tNs), this.toObserverTime(b, a.tNs)) !== null;
  }

  /**
   * Returns the time from `a` to `b`. If they come from different clocks, only lower and upper
   * bounds are known.
   */
  between(a: BrokerTime, b: BrokerTime): Bounds {
    if (this.shareClock(a, b)) return { low: b.tNs - a.tNs, high: b.tNs - a.tNs };
    const from = this.toObserverTime(a, a.tNs);
    const to = this.toObserverTime(b, b.tNs);
    return { low: to.low - from.high, high: to.high - from.low };
  }

  /**
   * Converts a broker's time to the observer's clock, against which all brokers' clocks were
   * measured.
   */
  private toObserverTime({ broker, clock }: BrokerTime, tNs: number): Bounds {
    const samples = this.samples.get(`${broker} ${clock}`);
    return samples === undefined ? UNBOUNDED : observedAt(samples, tNs);
  }
}
