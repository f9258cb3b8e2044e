import type { InProcessCluster } from "../cluster/in-process/in-process-cluster.ts";
import type { LocalCluster } from "../cluster/local-cluster.ts";
import { HoldfastError } from "./error.ts";
import { invalidValue, isPlainObject } from "./options.ts";

/** Amount of time that `Holdfast.advance` skips. The duration fields are added together. */
export interface AdvanceSpec {
  readonly days?: number;
  readonly hours?: number;
  readonly minutes?: number;
  readonly seconds?: number;
  /**
   * Whether clients send heartbeats during the skipped time. With "silent", the sessions of all
   * group members expire first, and the members rejoin afterwards. Default: "alive".
   */
  readonly clients?: "alive" | "silent";
}

const UNITS_MS: ReadonlyMap<string, number> = new Map([
  ["days", 86_400_000],
  ["hours", 3_600_000],
  ["minutes", 60_000],
  ["seconds", 1000],
]);
const MAX_DAYS = 36_500;

/**
 * Returns the time to skip, in ms, and whether the sessions of group members expire. Throws a
 * `HoldfastError` if `spec` is invalid.
 */
export function resolveAdvance(spec: AdvanceSpec): { readonly ms: number; readonly areSilent: boolean } {
  const allowed = "an object with days, hours, minutes or seconds, such as { days: 8 }";
  if (!isPlainObject(spec)) throw invalidValue("The time", spec, allowed, "INVALID_ARGUMENT");
  const { clients = "alive", ...times } = spec;
  if (Object.keys(times).length === 0) throw invalidValue("The time", spec, allowed, "INVALID_ARGUMENT");
  if (clients !== "alive" && clients !== "silent")
    throw invalidValue("`clients`", clients, '"alive" or "silent"', "INVALID_ARGUMENT");
  let totalMs = 0;
  for (const [name, value] of Object.entries(times)) {
    const unit = UNITS_MS.get(name);
    if (unit === undefined) throw invalidValue("The time", spec, allowed, "INVALID_ARGUMENT");
    if (typeof value !== "number" || !(value >= 0) || value * unit > MAX_DAYS * 86_400_000) {
      throw invalidValue(
        `\`${name}\``,
        value,
        `a number from 0 to ${(MAX_DAYS * 86_400_000) / unit}`,
        "INVALID_ARGUMENT",
      );
    }
    totalMs += value * unit;
  }
  return { ms: Math.round(totalMs), areSilent: clients === "silent" };
}

/** Returns the cluster if its brokers run in this process. Throws a `HoldfastError` otherwise. */
export function requireInProcess(cluster: InProcessCluster | LocalCluster, method: string): InProcessCluster {
  if ("advance" in cluster) return cluster;
  const why =
    cluster.engine.name === "kafka"
      ? 'does not work with `engine: "kafka"`, because Apache Kafka runs in processes of its own'
      : 'does not work with `mode: "processes"`, because it needs direct access to the brokers';
  throw new HoldfastError("UNSUPPORTED", `\`${method}()\` ${why}. Use \`mode: "in-process"\`.`);
}
