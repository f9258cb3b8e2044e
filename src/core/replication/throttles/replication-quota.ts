import type { Clock } from "../../ports/index.ts";

/** A fetch may take at least the bytes that the rate allows in this time, in ms. */
const STEP_MS = 100;
/** Unused budget is kept for this long, in ms, to make up for fetches that come late. */
const CREDIT_MS = 500;
/** Longest wait before the budget is checked again, in ms, because the rate may have changed. */
export const RECHECK_MS = 250;

/**
 * A broker's budget for throttled replication in one direction (Kafka: ReplicationQuotaManager). It
 * is a token bucket, because an average over windows would let a move start with a burst of ten
 * seconds' worth. Batches cannot be split, so a fetch may overdraw the budget, and the next one waits.
 */
export class ReplicationQuota {
  /** Bytes per second; infinite if no rate is set. */
  rate: number = Number.POSITIVE_INFINITY;
  /** Bytes that have counted against the rate since the broker started. */
  totalBytes = 0;
  private readonly clock: Pick<Clock, "monotonicMs">;
  /** Longest time for which earlier traffic of in-sync replicas holds back the others, in seconds. */
  private readonly windowSeconds: number;
  /** Unused bytes at `updatedMs`; negative if the budget is overdrawn. */
  private balance = 0;
  private updatedMs = 0;

  constructor(clock: Pick<Clock, "monotonicMs">, windowSeconds: number) {
    this.clock = clock;
    this.windowSeconds = windowSeconds;
  }

  get isLimited(): boolean {
    return this.rate !== Number.POSITIVE_INFINITY;
  }

  setRate(rate: number): void {
    if (rate === this.rate) return;
    this.rate = rate;
    this.balance = 0;
    this.updatedMs = this.clock.monotonicMs();
  }

  /** Returns how many bytes a fetch may take now for replicas that are not in sync; 0 if it must wait. */
  allowedBytes(): number {
    this.refill();
    return this.balance < 0 ? 0 : Math.ceil(Math.max(this.balance, (this.rate * STEP_MS) / 1000));
  }

  /** Returns when to ask `allowedBytes` again after it has returned 0, in ms from now. */
  waitMs(): number {
    if (this.rate === 0) return RECHECK_MS;
    return Math.min(RECHECK_MS, Math.max(1, Math.ceil((-this.balance * 1000) / this.rate)));
  }

  /** Counts replicated bytes. Nothing limits those of in-sync replicas, so their debt is capped. */
  record(bytes: number, isInSync: boolean): void {
    this.refill();
    this.totalBytes += bytes;
    const floor = isInSync ? Math.min(this.balance, -this.rate * this.windowSeconds) : Number.NEGATIVE_INFINITY;
    this.balance = Math.max(floor, this.balance - bytes);
  }

  private refill(): void {
    if (!this.isLimited) return;
    const nowMs = this.clock.monotonicMs();
    const perMs = this.rate / 1000;
    this.balance = Math.min(perMs * CREDIT_MS, this.balance + perMs * (nowMs - this.updatedMs));
    this.updatedMs = nowMs;
  }
}
