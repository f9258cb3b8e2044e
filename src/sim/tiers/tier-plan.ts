import { SeededRandom } from "../../core/base/random.ts";
import type { Scenario, StoreFault } from "../scenario.ts";

const KINDS: readonly StoreFault["kind"][] = [
  "slow",
  "failing",
  "failing",
  "down",
  "kill",
  "kill",
  "lost",
  "copied",
  "taken over",
];

/** Returns the scenario with tiered topics and faults of their store. It has no restore, which the store would not follow. */
export function withTiers(scenario: Scenario): Scenario {
  const { compaction, topics } = scenario;
  const random = new SeededRandom(scenario.seed + 19_000_013).fork();
  // Half of the faults begin just after another one, when a node is probably down or cut off.
  const timeOfFault = (): number => {
    const lastMs = scenario.chaosToMs - 1;
    if (scenario.faults.length === 0 || random.chance(0.5)) return random.between(scenario.chaosFromMs, lastMs);
    return Math.min(lastMs, random.pick(scenario.faults).atMs + random.below(500));
  };
  const faults = Array.from(
    { length: random.between(2, 10) },
    (): StoreFault => ({
      atMs: timeOfFault(),
      kind: random.pick(KINDS),
      durationMs: random.pick([500, 2000, 8000, 15_000]),
    }),
  ).sort((a, b) => a.atMs - b.atMs);
  const configs = [
    { name: "remote.storage.enable", value: "true" },
    random.pick([
      { name: "local.retention.bytes", value: "1" },
      { name: "local.retention.bytes", value: "8192" },
      { name: "local.retention.ms", value: "1500" },
    ]),
  ];
  return {
    ...scenario,
    restore: undefined,
    segmentBytes: random.pick([4096, 8192, 16_384]),
    // The first topic is always tiered, so it cannot be compacted.
    compaction: compaction && { ...compaction, topics: compaction.topics.filter((name) => name !== topics[0].name) },
    tiers: { configs, faults },
  };
}
