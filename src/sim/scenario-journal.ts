import { SeededRandom } from "../core/base/random.ts";
import { JOURNAL_FOLDER } from "../core/storage/journal/journal-format.ts";
import type { Fault, Scenario } from "./scenario.ts";

/** From a journal that is often full to one whose laps end only by age. */
const JOURNAL_SIZES = [16_384, 131_072, 131_072, 1 << 20, 1 << 29];
const DAMAGE_KINDS = ["remove", "empty", "cut", "flip", "flip", "restoreCopy", "rollBack"] as const;

/** Returns the value of `holdfast.journal.bytes`. A few runs without journal faults have no journal. */
export function journalBytesOf({ seed, hasJournalFaults, hasServeDefaults }: Scenario): number {
  const random = new SeededRandom(seed + 26_000_003).fork();
  return random.chance(0.15) && !hasJournalFaults && !hasServeDefaults ? 0 : random.pick(JOURNAL_SIZES);
}

/**
 * Returns the scenario with durable acknowledgement, and with power failures after which a journal is
 * damaged, or that strike again while the nodes replay their journals.
 */
export function withJournalFaults(scenario: Scenario): Scenario {
  const { seed, chaosFromMs, chaosToMs, nodeCount } = scenario;
  const random = new SeededRandom(seed + 27_000_007).fork();
  const drawn = Array.from({ length: random.between(1, 3) }, (): Fault => {
    const isDamaged = random.chance(0.5);
    return {
      atMs: random.between(chaosFromMs + 2000, chaosToMs - 4000),
      kind: isDamaged ? "damage-after-power-loss" : "power-loss-in-replay",
      target: random.pick(["controller", "leader", "node"] as const),
      node: random.below(nodeCount),
      durationMs: random.pick([20, 500, 2000]),
      a: random.below(1000),
      b: random.below(1000),
      ...(isDamaged && { damage: { kind: random.pick(DAMAGE_KINDS), path: `${JOURNAL_FOLDER}/` } }),
    };
  });
  const faults = [...scenario.faults, ...drawn].sort((x, y) => x.atMs - y.atMs);
  return { ...scenario, ackAfter: "fsync", restore: undefined, hasJournalFaults: true, faults };
}
