import { SeededRandom } from "../core/base/random.ts";
import { GROUP_COORDINATOR, TRANSACTION_COORDINATOR } from "../core/metadata/coordinator-types.ts";
import type { CompactionPlan, Scenario } from "./scenario.ts";
import { LEDGER } from "./workload/ledger.ts";

const INTERNAL_TOPICS = [GROUP_COORDINATOR.topic, TRANSACTION_COORDINATOR.topic];
/** A compaction lag that still protects records when the judge reads them. */
const LONG_LAG_MS = 20_000;
const MAX_NODES = 5;
/** A slow cleaner looks at its logs rarely. A lazy one cleans only when another replica waits for it. */
const PACES = {
  eager: {},
  slow: { "log.cleaner.backoff.ms": "17000" },
  lazy: {
    "log.cleaner.min.cleanable.ratio": "1",
    "log.cleaner.max.compaction.lag.ms": String(Number.MAX_SAFE_INTEGER),
  },
};

/** Returns the scenario with a cleaner that compacts the internal topics and some others every few seconds. */
export function withCompaction(scenario: Scenario): Scenario {
  const random = new SeededRandom(scenario.seed + 29_000_039).fork();
  const names = [...scenario.topics.map(({ name }) => name), LEDGER];
  const compaction = {
    topics: names.filter(() => random.chance(0.65)),
    policy: random.pick(["compact", "compact,delete"] as const),
    deleteRetentionMs: random.pick([1000, 5000, 86_400_000]),
    minLagMs: random.pick([0, 0, 0, 0, 3000, LONG_LAG_MS]),
    paces: random.chance(0.6) ? drawPaces(random, scenario.nodeCount) : undefined,
  };
  // Jumps can put most clocks ahead, and then no lag is promised. `withRetention` still makes one clock wrong.
  const faults = scenario.faults.filter(({ kind }) => kind !== "clock-jump" || compaction.minLagMs < LONG_LAG_MS);
  return { ...scenario, compaction, faults };
}

/** One node is always eager, because lazy ones alone would never clean. */
function drawPaces(random: SeededRandom, nodeCount: number): CompactionPlan["paces"] {
  const paces = Array.from({ length: MAX_NODES }, () => random.pick(["eager", "slow", "lazy"] as const));
  return paces.with(random.below(nodeCount), "eager");
}

/** Returns whether tombstones expire within the run, while the cleaners are far apart. */
export function forgetsUnevenly({ compaction, topics }: Scenario): boolean {
  if (compaction?.paces === undefined || compaction.deleteRetentionMs + compaction.minLagMs >= LONG_LAG_MS)
    return false;
  return topics.some(({ name }) => compaction.topics.includes(name));
}

export function isCompacted({ compaction }: Scenario, topic: string): boolean {
  return compaction !== undefined && (compaction.topics.includes(topic) || INTERNAL_TOPICS.includes(topic));
}

/** Returns the configs that make a topic compacted or tiered. It cannot be both. */
export function storageConfigsOf(
  { compaction, tiers }: Scenario,
  topic: string,
): readonly { name: string; value: string }[] {
  if (!compaction?.topics.includes(topic)) return tiers?.configs ?? [];
  return [
    { name: "cleanup.policy", value: compaction.policy },
    { name: "delete.retention.ms", value: String(compaction.deleteRetentionMs) },
    { name: "min.compaction.lag.ms", value: String(compaction.minLagMs) },
  ];
}

export function cleanerProperties({ compaction }: Scenario): Record<string, string> {
  if (compaction === undefined) return { "log.cleaner.enable": "false" };
  return {
    "log.cleaner.backoff.ms": "700",
    "log.cleaner.min.cleanable.ratio": "0.2",
    "log.cleaner.min.compaction.lag.ms": String(compaction.minLagMs),
    "log.cleaner.max.compaction.lag.ms": String(Math.max(5000, compaction.minLagMs)),
    "log.cleaner.delete.retention.ms": String(compaction.deleteRetentionMs),
    "log.segment.delete.delay.ms": "1000",
  };
}

/** Returns the properties that let a node's cleaner drift away from the others, in all compacted topics. */
export function paceProperties({ compaction }: Scenario, nodeId: number): Record<string, string> {
  return PACES[compaction?.paces?.[nodeId - 1] ?? "eager"];
}
