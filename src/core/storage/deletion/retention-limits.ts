import type { Clock } from "../../ports/index.ts";
import type { ValidationRules } from "../../protocol/records/validate.ts";
import type { LogConfig } from "../log-config.ts";

/** The limits by which a log's contents expire. Durations are in ms, and infinity means never. */
export interface RetentionLimits {
  /** Time at which ages are measured, in ms since 1970. */
  readonly nowMs: number;
  readonly retentionMs: number;
  readonly retentionBytes: number;
  readonly compact: boolean;
  readonly minCompactionLagMs: number;
  readonly deleteRetentionMs: number;
  /** Lower bounds for a coordinator's own `offsets.retention.minutes` and `transactional.id.expiration.ms`. */
  readonly offsetsRetentionMs: number;
  readonly transactionalIdExpirationMs: number;
}

/** The part of `Log` that determines its limits. */
export interface RetainedLog {
  readonly topic: string;
  readonly partition: number;
  readonly config: LogConfig;
}

/** Decides what may expire. In a broker, that needs the agreement of the other replicas. */
export interface RetentionSource {
  /** Value of `holdfast.retention.hold`. */
  readonly isHeld: boolean;
  /** The clock for timestamps by which something expires. */
  readonly clock: Clock;
  /** Returns null while nothing in the log may expire. */
  limitsOf(log: RetainedLog): RetentionLimits | null;
  /** Returns the rules for a leader's appends, which decide whether and when a record expires. */
  appendRulesOf(log: RetainedLog): ValidationRules;
  /** Returns the widest limits that any broker has for the log, or would have with these configs of its topic. */
  widestLimitsOf(log: RetainedLog, topicConfigs?: ReadonlyMap<string, string>): SizeAndAge;
}

export type SizeAndAge = Pick<RetentionLimits, "retentionMs" | "retentionBytes">;

/** Returns the limits of size and age that a config sets. */
export function sizeAndAgeOf(config: Pick<LogConfig, "delete" | "retentionMs" | "retentionBytes">): SizeAndAge {
  const limit = (value: number): number => (config.delete && value >= 0 ? value : Number.POSITIVE_INFINITY);
  return { retentionMs: limit(config.retentionMs), retentionBytes: limit(config.retentionBytes) };
}

/**
 * Returns whether retention deletes the oldest segment. `laterBytes` is the size of the log without
 * it. `ageMs` may read an index, so it is called only if the age matters.
 */
export function exceedsRetention(limits: SizeAndAge, ageMs: () => number, laterBytes: number): boolean {
  return laterBytes >= limits.retentionBytes || (Number.isFinite(limits.retentionMs) && ageMs() > limits.retentionMs);
}

/** Returns the source for logs that are not replicas in a cluster, and so follow their own config. */
export function ownRetention(clock: Clock): RetentionSource {
  return {
    isHeld: false,
    clock,
    appendRulesOf: ({ config }) => config,
    widestLimitsOf: ({ config }) => sizeAndAgeOf(config),
    limitsOf: ({ config }) => ({
      ...sizeAndAgeOf(config),
      nowMs: clock.wallMs(),
      compact: config.compact,
      minCompactionLagMs: config.minCompactionLagMs,
      deleteRetentionMs: config.deleteRetentionMs,
      offsetsRetentionMs: 0,
      transactionalIdExpirationMs: 0,
    }),
  };
}
