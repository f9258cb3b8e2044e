import type { SeededRandom } from "../../../src/core/base/random.ts";

/** What stays the same throughout a seed. */
export interface Plan {
  /** Numbers of brokers at the start, and of those among them that are controllers too. One more may join. */
  readonly brokers: number;
  readonly voters: number;
  readonly internalReplicas: number;
  /** Whether topics have a replica on each broker, one on broker 1, or one on any broker. */
  readonly spread: "all" | "first" | "any";
  /** Whether the writers use only Kafka's public APIs, as with `--new-brokers`. */
  readonly isForeign: boolean;
  readonly places: readonly string[];
  readonly hasConditionalWrites: boolean;
  readonly keepMs: number;
  readonly hasLargeValues: boolean;
  readonly hasStandby: boolean;
  /** Whether all faults heal before the site is lost. */
  readonly endsCalmly: boolean;
  /** The error of every wrong clock, in ms. By default, each has a random one. */
  readonly clockErrorMs?: number;
  /** The folder in all of whose objects each fault flips a bit. By default, most faults hit one object of any kind. */
  readonly flippedFolder?: string;
}

export function drawPlan(random: SeededRandom): Plan {
  const brokers = random.pick([1, 2, 2, 3]);
  const hasStandby = random.chance(0.5);
  return {
    brokers,
    voters: brokers === 3 ? 3 : 1,
    internalReplicas: random.pick([1, brokers]),
    spread: random.pick(["all", "first", "any"] as const),
    isForeign: random.chance(0.2),
    places: random.chance(0.2) ? ["offsite", "local"] : ["offsite"],
    hasConditionalWrites: random.chance(0.7),
    keepMs: random.pick([10_000, 60_000, Number.POSITIVE_INFINITY]),
    hasLargeValues: random.chance(0.25),
    hasStandby,
    endsCalmly: random.chance(hasStandby ? 0.2 : 0.8),
  };
}
