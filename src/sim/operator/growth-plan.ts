import type { SeededRandom } from "../../core/base/random.ts";
import type { Fault, Scenario } from "../scenario.ts";

/** Returns the scenario with a quorum that begins with node 1 alone, and with bad disks for its voters. */
export function withGrowth(scenario: Scenario, random: SeededRandom): Scenario {
  const { chaosFromMs, chaosToMs, nodeCount } = scenario;
  const hasAutoJoin = random.chance(0.5);
  const atMs = hasAutoJoin ? 0 : random.pick([1000, 2000, chaosFromMs + 2000]);
  const disks = Array.from(
    { length: random.between(2, 4) },
    (): Fault => ({
      atMs: random.between(chaosFromMs, chaosToMs - 4000),
      kind: random.pick(["wipe", "empty-disk", "old-copy", "first-copy"] as const),
      target: "node",
      node: random.chance(0.7) ? 0 : random.below(nodeCount),
      durationMs: random.pick([20, 500, 2000, 5000]),
      a: random.below(1000),
      b: random.below(1000),
    }),
  );
  return {
    ...scenario,
    growth: { atMs, hasAutoJoin, isFirstUnaware: random.chance(0.5) },
    faults: [...scenario.faults, ...disks],
  };
}
