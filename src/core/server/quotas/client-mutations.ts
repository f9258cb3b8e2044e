import type { MutationQuota } from "../../metadata/controller/mutation-quota.ts";
import type { ApiError } from "../../metadata/controller/options.ts";
import type { Clock } from "../../ports/index.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import { MAX_THROTTLE_TIME_MS, type RateWindows } from "./rate.ts";

/**
 * Permits that accumulate while a client does not use them (Kafka: TokenBucket). A request may take
 * more permits than are left. The next request must then wait until the deficit is made up.
 */
export class TokenBucket {
  private readonly windows: RateWindows;
  private tokens: number = Number.POSITIVE_INFINITY;
  private updatedMs = 0;

  constructor(windows: RateWindows) {
    this.windows = windows;
  }

  take(count: number): void {
    this.tokens -= count;
  }

  /** Returns how long the client must wait, in ms. */
  throttleTimeMs(perSecond: number, nowMs: number): number {
    const max = (perSecond * this.windows.count * this.windows.ms) / 1000;
    this.tokens = Math.min(max, this.tokens + (perSecond * (nowMs - this.updatedMs)) / 1000);
    this.updatedMs = nowMs;
    return this.tokens >= 0 ? 0 : Math.min(MAX_THROTTLE_TIME_MS, Math.round((-this.tokens * 1000) / perSecond));
  }

  /** Returns whether the bucket is idle, so that it can be discarded. */
  isIdle(nowMs: number): boolean {
    return nowMs - this.updatedMs > this.windows.count * this.windows.ms && this.tokens >= 0;
  }
}

/** Applies a client's quota to one request that changes topics (Kafka: ControllerMutationQuota). */
export class ClientMutationQuota implements MutationQuota {
  /** Throttle time of this request, in ms. */
  throttleTimeMs = 0;
  private readonly clock: Clock;
  private readonly bucket: TokenBucket;
  private readonly perSecond: number;
  /**
   * Whether the request's version supports THROTTLING_QUOTA_EXCEEDED. Older clients are only
   * throttled.
   */
  private readonly isStrict: boolean;

  constructor(clock: Clock, bucket: TokenBucket, perSecond: number, isStrict: boolean) {
    this.clock = clock;
    this.bucket = bucket;
    this.perSecond = perSecond;
    this.isStrict = isStrict;
  }

  take(partitions: number): ApiError | null {
    this.throttleTimeMs = this.currentThrottleTimeMs;
    if (this.isStrict && this.throttleTimeMs > 0) {
      const message = `The client may create and delete ${this.perSecond} partitions per second (controller_mutation_rate). Try again in ${this.throttleTimeMs} ms.`;
      return { code: ErrorCode.THROTTLING_QUOTA_EXCEEDED, message };
    }
    this.bucket.take(partitions);
    if (!this.isStrict) this.throttleTimeMs = this.currentThrottleTimeMs;
    return null;
  }

  private get currentThrottleTimeMs(): number {
    return this.bucket.throttleTimeMs(this.perSecond, this.clock.monotonicMs());
  }
}
