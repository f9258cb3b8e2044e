import { CLOCK_TOLERANCE_MS, ClockVerdict, comparableTimeMs } from "../../metadata/controller/broker-clocks.ts";
import type { Ports } from "../../ports/index.ts";

/**
 * Decides whether this broker's wall clock may be used to delete old data. Followers delete what
 * their leader deletes, so one clock that is days ahead would empty every replica.
 */
export class ClockCheck {
  private readonly ports: Ports;
  /** Wall time minus monotonic time when the controller last confirmed the clock; NaN if it has not. */
  private confirmedOffsetMs: number = Number.NaN;
  private sentOffsetMs: number = Number.NaN;
  /** Whether the controller found this clock ahead of the others. */
  isAhead = false;

  constructor(ports: Ports) {
    this.ports = ports;
  }

  /** Whether the clock was confirmed and has not jumped forward since. */
  get isTrusted(): boolean {
    return this.offsetMs - this.confirmedOffsetMs <= CLOCK_TOLERANCE_MS;
  }

  /** Whether a further heartbeat is needed to decide. */
  get isUndecided(): boolean {
    return !this.isTrusted && !this.isAhead;
  }

  private get offsetMs(): number {
    const { clock } = this.ports;
    return comparableTimeMs(clock) - clock.monotonicMs();
  }

  /** Returns the time to send in a heartbeat. */
  takeTime(): number {
    this.sentOffsetMs = this.offsetMs;
    return comparableTimeMs(this.ports.clock);
  }

  onVerdict(verdict: number): void {
    if (verdict === ClockVerdict.undecided) return;
    const isAhead = verdict === ClockVerdict.ahead;
    this.confirmedOffsetMs = isAhead ? Number.NaN : this.sentOffsetMs;
    if (isAhead === this.isAhead) return;
    this.isAhead = isAhead;
    const { logger } = this.ports;
    if (isAhead)
      logger.warn(
        "This broker's clock is more than 5 minutes ahead of the other nodes' clocks. It deletes nothing by age until the clock is corrected.",
      );
    else logger.info("This broker's clock agrees with the other nodes' clocks again.");
  }
}
