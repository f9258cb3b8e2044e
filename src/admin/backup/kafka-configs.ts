import { topicDefinitions } from "../../core/config/catalogue.ts";
import { INT_MAX, LONG_MAX } from "../../core/config/definition.ts";
import { usableText } from "../../core/config/settings.ts";
import { SOURCES } from "../configs.ts";

/** The configs that each topic gets, because other defaults in the new brokers' files would delete its records. */
const PINNED = ["cleanup.policy", "retention.ms", "retention.bytes"];
/** The configs that refer to the old brokers or their remote store. */
const OF_OLD_BROKERS = /^(remote\.|local\.retention\.)|\.throttled\.replicas$/;
/** Our values for the configs in which another Kafka means "no limit" by a negative number. */
const UNLIMITED: Readonly<Record<string, string>> = {
  "retention.ms": "-1",
  "retention.bytes": "-1",
  "delete.retention.ms": LONG_MAX,
  "max.compaction.lag.ms": LONG_MAX,
};

export interface DescribedConfig {
  readonly name: string;
  readonly value: string | null;
  readonly configSource: number;
}

export interface CarriedConfigs {
  /** The configs that make the topic behave as before, sorted by name. */
  readonly carried: readonly { readonly name: string; readonly value: string }[];
  /** The names of those that Holdfast cannot take. */
  readonly dropped: readonly string[];
  /** A clause for each that gets another value. */
  readonly changed: readonly string[];
}

/** Returns a config of another Kafka's topic as Holdfast takes it; null if it is absent, or has no such form. */
export function usableValue(configs: readonly DescribedConfig[], name: string): string | null {
  const definition = topicDefinitions.get(name);
  const given = configs.find((each) => each.name === name)?.value ?? null;
  if (definition === undefined || given === null) return null;
  const usable = usableText(definition, given);
  if (usable !== null || !/^-?\d+$/.test(given)) return usable;
  const highest = definition.type === "long" ? LONG_MAX : definition.type === "int" ? INT_MAX : null;
  const isHuge = highest !== null && BigInt(given) > BigInt(highest);
  if (isHuge) return UNLIMITED[name] ?? String(definition.max ?? highest);
  return given.startsWith("-") ? (UNLIMITED[name] ?? null) : null;
}

/** Decides what becomes of a topic's configs in the new cluster. */
export function carriedConfigs(configs: readonly DescribedConfig[]): CarriedConfigs {
  const values = new Map<string, string>();
  const dropped: string[] = [];
  const changed: string[] = [];
  for (const config of configs) {
    const { name, value, configSource } = config;
    const isWanted = value !== null && !OF_OLD_BROKERS.test(name) && matters(config);
    const usable = isWanted ? usableValue(configs, name) : null;
    if (usable !== null) values.set(name, usable);
    else if (isWanted || SOURCES[configSource] === "topic") dropped.push(name);
    if (usable !== null && usable !== value) changed.push(`${name}=${value} becomes ${usable}`);
  }
  // A limit that is unknown, or that may not have applied, must not delete records.
  const policy = values.get("cleanup.policy");
  for (const name of ["retention.ms", "retention.bytes"]) {
    if (policy !== undefined && (values.has(name) || !policy.includes("delete"))) continue;
    values.set(name, "-1");
    changed.push(`${name} becomes -1, because ${policy === undefined ? "cleanup.policy" : "it"} is unknown`);
  }
  const carried = [...values].sort().map(([name, value]) => ({ name, value }));
  return { carried, dropped, changed };
}

/** Returns whether the new cluster's default may differ from a config. */
function matters({ name, value, configSource }: DescribedConfig): boolean {
  const source = SOURCES[configSource];
  // The old cluster's default may suit only its number of brokers.
  if (name === "min.insync.replicas") return source === "topic";
  const definition = topicDefinitions.get(name);
  if (PINNED.includes(name) || source !== "default") return true;
  return definition !== undefined && value !== definition.defaultValue;
}
