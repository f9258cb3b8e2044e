import { SeededRandom } from "../core/base/random.ts";
import type { Fault, Scenario } from "./scenario.ts";

/** Damage that leaves a node with a wrong idea of its configs or of its logs. */
const MISLEADING_DAMAGE: readonly Fault["damage"][] = [
  { kind: "flip", path: "__cluster_metadata.*\\.(log|checkpoint)$" },
  { kind: "rollBack", path: "__cluster_metadata-0$" },
  { kind: "remove", path: "holdfast\\.inventory$" },
  undefined,
];

/**
 * Returns the scenario with records that expire, and with faults that mislead retention. Wrong
 * clocks and configs hit only one node, because the promise needs a good majority. For the same
 * reason, all topics get at least three replicas.
 */
export function withRetention(scenario: Scenario): Scenario {
  const random = new SeededRandom(scenario.seed + 23_000_009).fork();
  const oddNode = random.below(scenario.nodeCount);
  const drawn = Array.from({ length: random.between(4, 8) }, (): Fault => {
    const kind = random.pick([
      "set-retention",
      "set-retention",
      "full-disk-start",
      "full-disk-start",
      "damage-on-full-disk",
      "wrong-config",
      "wrong-clock",
    ] as const);
    return {
      atMs: random.between(scenario.chaosFromMs, scenario.chaosToMs - 1),
      kind,
      target: "node",
      node: kind.startsWith("wrong-") || random.chance(0.5) ? oddNode : random.below(scenario.nodeCount),
      durationMs: random.pick([500, 4000, 8000]),
      a: random.below(1000),
      b: random.below(1000),
      damage: kind === "damage-on-full-disk" ? random.pick(MISLEADING_DAMAGE) : undefined,
    };
  });
  const others = scenario.faults.map(
    (fault): Fault => (fault.kind === "clock-jump" ? { ...fault, target: "node", node: oddNode } : fault),
  );
  return {
    ...scenario,
    hasRetention: true,
    restore: undefined,
    segmentBytes: Math.min(scenario.segmentBytes, 16_384),
    topics: scenario.topics.map((topic) => ({
      ...topic,
      replicationFactor: Math.max(3, topic.replicationFactor),
      minInsync: Math.max(2, topic.minInsync),
    })),
    faults: [...others, ...drawn].sort((x, y) => x.atMs - y.atMs),
  };
}
