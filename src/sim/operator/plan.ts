import type { SeededRandom } from "../../core/base/random.ts";
import type { Fault, OperatorAction, Scenario } from "../scenario.ts";

const ALL_ACTIONS: readonly OperatorAction[] = [
  "set the minimum ISR of a topic",
  "set the default minimum ISR",
  "set ack.after",
  "elect",
  "reassign",
  "unregister a broker",
  "change the voters",
];

/** Returns the scenario with an operator, and with outages during which a partition has no leader. */
export function withOperator(scenario: Scenario, random: SeededRandom): Scenario {
  const { faults, chaosFromMs, chaosToMs } = scenario;
  const outages = Array.from(
    { length: random.between(1, 3) },
    (): Fault => ({
      atMs: random.between(chaosFromMs, chaosToMs - 8000),
      kind: "strand",
      target: "follower",
      node: 0,
      durationMs: random.pick([2000, 5000]),
      a: random.below(1000),
      b: random.below(1000),
    }),
  );
  return {
    ...scenario,
    // Five voters keep their quorum while two replicas of a partition are down.
    nodeCount: random.chance(0.4) ? 5 : scenario.nodeCount,
    operator: { actions: random.shuffle([...ALL_ACTIONS]).slice(0, random.between(3, 6)) },
    faults: [...faults, ...outages],
  };
}
