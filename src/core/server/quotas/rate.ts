/** The period over which a rate is measured, as a number of windows of equal length. */
export interface RateWindows {
  readonly count: number;
  readonly ms: number;
}

interface Window {
  readonly startMs: number;
  amount: number;
}

/** Longest throttle time that a response can represent, in ms. */
export const MAX_THROTTLE_TIME_MS = 2 ** 31 - 1;

/** An amount per second, measured over the most recent windows (Kafka: Rate). */
export class Rate {
  private readonly windows: RateWindows;
  /** Windows that have not expired yet, oldest first. */
  private recent: Window[] = [];
  /** Time until which an amount is paid for that was too large for the windows, in ms. */
  private debtEndMs = 0;

  constructor(windows: RateWindows) {
    this.windows = windows;
  }

  add(amount: number, nowMs: number): void {
    const last = this.recent.at(-1);
    if (last !== undefined && nowMs - last.startMs < this.windows.ms) last.amount += amount;
    else this.recent.push({ startMs: nowMs, amount });
  }

  /**
   * Adds an amount only if the rate then stays within `limit`. Returns whether it did, and the time
   * in ms that the client must wait. An amount that no window has room for is added once the windows
   * are empty, and is paid for afterwards, in waits no longer than the measured period. A client that
   * shares the connection with its heartbeats would otherwise be expelled from its group.
   */
  admit(amount: number, limit: number, nowMs: number): { readonly isAdmitted: boolean; readonly waitMs: number } {
    const periodMs = this.windows.count * this.windows.ms;
    if (nowMs < this.debtEndMs)
      return { isAdmitted: false, waitMs: Math.min(periodMs, Math.ceil(this.debtEndMs - nowMs)) };
    this.expireWindows(nowMs);
    const isFirst = this.recent.every((window) => window.amount === 0);
    this.add(amount, nowMs);
    const waitMs = this.throttleTimeMs(limit, nowMs);
    if (waitMs > 0 && isFirst) this.debtEndMs = nowMs + waitMs;
    else if (waitMs > 0) this.subtract(amount);
    return { isAdmitted: waitMs === 0 || isFirst, waitMs: isFirst ? Math.min(periodMs, waitMs) : waitMs };
  }

  /** Subtracts an amount that was just added. */
  subtract(amount: number): void {
    const last = this.recent.at(-1);
    if (last !== undefined) last.amount -= amount;
  }

  /**
   * Returns the time in ms until the rate falls back to `limit`, assuming that nothing more is
   * added.
   */
  throttleTimeMs(limit: number, nowMs: number): number {
    this.expireWindows(nowMs);
    if (this.recent.length === 0) return 0;
    const lengthMs = this.lengthMs(nowMs);
    const rate = (this.recent.reduce((sum, { amount }) => sum + amount, 0) * 1000) / lengthMs;
    return rate <= limit ? 0 : Math.min(MAX_THROTTLE_TIME_MS, Math.round(((rate - limit) / limit) * lengthMs));
  }

  /** Returns whether the rate is 0, so that this object can be discarded. */
  isIdle(nowMs: number): boolean {
    this.expireWindows(nowMs);
    return this.recent.length === 0 && nowMs >= this.debtEndMs;
  }

  private expireWindows(nowMs: number): void {
    const { count, ms } = this.windows;
    while (this.recent.length > 0 && nowMs - this.recent[0].startMs >= count * ms) this.recent.shift();
  }

  /**
   * Returns the length of the measured period, in ms. The period is never shorter than N − 1 of the
   * N windows, so that a client may start with a burst.
   */
  private lengthMs(nowMs: number): number {
    const { count, ms } = this.windows;
    const elapsedMs = nowMs - this.recent[0].startMs;
    const missing = Math.max(0, count - 1 - Math.floor(elapsedMs / ms));
    return Math.max(ms, elapsedMs + missing * ms);
  }
}
