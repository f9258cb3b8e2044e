import { majorityView } from "../../base/majority.ts";
import { GUARDED_CONFIGS } from "../../config/guarded-configs.ts";
import type { Overrides } from "../../config/settings.ts";
import { CLOCK_TOLERANCE_MS } from "../../metadata/controller/broker-clocks.ts";
import type { RetentionDefaults } from "../../protocol/messages/63-broker-heartbeat.ts";
import type { ValidationRules } from "../../protocol/records/validate.ts";

export const TIMESTAMP_TYPES = ["CreateTime", "LogAppendTime"] as const;

/**
 * The majority's defaults for appends, where this broker's differ. Otherwise one leader could accept
 * records without keys, which the others compact away, or keep old timestamps, by which they expire at once.
 */
export class AgreedAppendRules {
  private needsKeys = false;
  private timestampType: ValidationRules["messageTimestampType"] | null = null;
  private hadMajority = false;
  /** Whether as many brokers stamp records as do not, so that an old timestamp may not be meant to count. */
  private doubtsTimestamps = false;
  private own: RetentionDefaults | null = null;
  /** Monotonic time at which this broker's own defaults last changed, in ms. */
  private changedMs = Number.NEGATIVE_INFINITY;
  private readonly maxAgeMs: number;

  /** `maxAgeMs` is the time within which the other brokers report a change. */
  constructor(maxAgeMs: number) {
    this.maxAgeMs = maxAgeMs;
  }

  get isOutvoted(): boolean {
    return this.needsKeys || this.timestampType !== null || this.doubtsTimestamps;
  }

  /**
   * Compares the defaults. In a tie, the earlier majority counts. If there was none, and one of the `brokers` is
   * missing to break the tie, the stricter rules apply.
   */
  compare(own: RetentionDefaults, others: readonly RetentionDefaults[], brokers: number, nowMs: number): void {
    const before = this.own ?? own;
    this.own = own;
    if (before.compact !== own.compact || before.timestampType !== own.timestampType) this.changedMs = nowMs;
    // A cluster-wide change reaches the brokers in turn.
    const witnesses = nowMs - this.changedMs < this.maxAgeMs ? [] : others;
    const otherType = 1 - own.timestampType;
    const keys = majorityView([false, ...witnesses.map(({ compact }) => compact && !own.compact)]);
    const type = majorityView([false, ...witnesses.map(({ timestampType }) => timestampType === otherType)]);
    const [areKeysTied, isTypeTied] = [keys, type].map(({ lower, upper }) => lower < upper);
    this.hadMajority ||= witnesses.length > 0 && !areKeysTied && !isTypeTied;
    const isOpen = !this.hadMajority && witnesses.length + 1 < brokers;
    if (!areKeysTied || isOpen) this.needsKeys = keys.upper > 0;
    if (!isTypeTied) this.timestampType = type.lower > 0 ? TIMESTAMP_TYPES[otherType] : null;
    this.doubtsTimestamps = isTypeTied && isOpen;
  }

  /** Applies the majority's defaults, except for those that the topic, or the metadata for this broker, sets. */
  apply(rules: ValidationRules, topic: Overrides, broker: Overrides): ValidationRules {
    const isDefault = (field: "timestampType" | "compact"): boolean =>
      !topic.has(GUARDED_CONFIGS.brokers[field].topic) && !broker.has(GUARDED_CONFIGS.brokers[field].name);
    const timestampType = isDefault("timestampType") ? this.timestampType : null;
    const isDoubted = this.doubtsTimestamps && isDefault("timestampType");
    const maxAgeMs = isDoubted ? CLOCK_TOLERANCE_MS : Number.POSITIVE_INFINITY;
    return {
      ...rules,
      messageTimestampBeforeMaxMs: Math.min(rules.messageTimestampBeforeMaxMs, maxAgeMs),
      compact: rules.compact || (this.needsKeys && isDefault("compact")),
      messageTimestampType: timestampType ?? rules.messageTimestampType,
    };
  }
}
