// Compares what a topic keeps under two sets of configs. The controller rejects such changes to a protected topic, and
// commands and the console show what they would delete.

import { brokerDefinitions, topicDefinitions } from "../config/catalogue.ts";
import type { ConfigDefinition } from "../config/definition.ts";
import { parseValue } from "../config/values.ts";

/** The effective configs that decide which records a topic keeps. A negative limit means none. */
export interface Retention {
  readonly delete: boolean;
  readonly compact: boolean;
  readonly retentionMs: number;
  readonly retentionBytes: number;
  readonly minCompactionLagMs: number;
  readonly deleteRetentionMs: number;
  readonly isTiered?: boolean;
}

/** The topic configs of `Retention`, each with the dynamic broker config that is its default. */
export const RETENTION_CONFIGS = {
  "cleanup.policy": "log.cleanup.policy",
  "retention.ms": "log.retention.ms",
  "retention.bytes": "log.retention.bytes",
  "min.compaction.lag.ms": "log.cleaner.min.compaction.lag.ms",
  "delete.retention.ms": "log.cleaner.delete.retention.ms",
  "remote.storage.enable": null,
} as const;
export type RetentionConfig = keyof typeof RETENTION_CONFIGS;

/** A config whose new value lets a topic keep less. */
export interface Shortening {
  readonly config: RetentionConfig;
  readonly from: string;
  readonly to: string;
}

/** Returns whether a config of a topic or of a broker affects which records are kept. */
export function affectsRetention(scope: "topic" | "broker", name: string): boolean {
  return Object.entries(RETENTION_CONFIGS).some((names) => names[scope === "topic" ? 0 : 1] === name);
}

/** Returns `base` with the overrides of a topic or broker applied. Ignores invalid values, as brokers do. */
export function withOverrides(
  base: Retention,
  scope: "topic" | "broker",
  overrides: ReadonlyMap<string, string>,
): Retention {
  const read = <T>(config: RetentionConfig): T | undefined => {
    const name = scope === "topic" ? config : RETENTION_CONFIGS[config];
    const text = name === null ? undefined : overrides.get(name);
    if (name === null || text === undefined) return undefined;
    const definition = (scope === "topic" ? topicDefinitions : brokerDefinitions).get(name) as ConfigDefinition;
    const { value, reason } = parseValue(definition, text);
    return reason === null ? (value as T) : undefined;
  };
  const policy = read<readonly string[]>("cleanup.policy");
  return {
    delete: policy?.includes("delete") ?? base.delete,
    compact: policy?.includes("compact") ?? base.compact,
    retentionMs: read<number>("retention.ms") ?? base.retentionMs,
    retentionBytes: read<number>("retention.bytes") ?? base.retentionBytes,
    minCompactionLagMs: read<number>("min.compaction.lag.ms") ?? base.minCompactionLagMs,
    deleteRetentionMs: read<number>("delete.retention.ms") ?? base.deleteRetentionMs,
    isTiered: read<boolean>("remote.storage.enable") ?? base.isTiered === true,
  };
}

/** Returns the age in ms or the size in bytes beyond which records are deleted; infinity if there is none. */
export function limitOf(retention: Retention, limit: "retentionMs" | "retentionBytes"): number {
  return retention.delete ? orInfinity(retention[limit]) : Number.POSITIVE_INFINITY;
}

/** Returns the configs by which `after` may remove a record that `before` keeps. */
export function shortenings(before: Retention, after: Retention): Shortening[] {
  const found: Shortening[] = [];
  const lowers = (
    config: RetentionConfig,
    field: Exclude<keyof Retention, "delete" | "compact" | "isTiered">,
  ): void => {
    if (orInfinity(after[field]) < orInfinity(before[field]))
      found.push({ config, from: String(before[field]), to: String(after[field]) });
  };
  const hasLimit = Number.isFinite(Math.min(limitOf(after, "retentionMs"), limitOf(after, "retentionBytes")));
  if ((after.compact && !before.compact) || (hasLimit && !before.delete))
    found.push({ config: "cleanup.policy", from: policyText(before), to: policyText(after) });
  if (before.delete && after.delete) {
    lowers("retention.ms", "retentionMs");
    lowers("retention.bytes", "retentionBytes");
  }
  if (before.compact && after.compact) {
    lowers("min.compaction.lag.ms", "minCompactionLagMs");
    lowers("delete.retention.ms", "deleteRetentionMs");
  }
  if (before.isTiered && !after.isTiered) found.push({ config: "remote.storage.enable", from: "true", to: "false" });
  return found;
}

export function shorteningsText(found: readonly Shortening[]): string {
  return found.map(({ config, from, to }) => `${config} from ${from} to ${to}`).join(", ");
}

function orInfinity(value: number): number {
  return value < 0 || value >= Number.MAX_SAFE_INTEGER ? Number.POSITIVE_INFINITY : value;
}

function policyText({ compact, delete: deletes }: Retention): string {
  return [...(compact ? ["compact"] : []), ...(deletes ? ["delete"] : [])].join() || "(empty)";
}
