import type { SeededRandom } from "../../core/base/random.js";
import type { Fault, OperatorAction, Scenario } from "../scenario.js";

/** Returns the scenario with an operator, and with outages during which a partition has no leader. */
export function withOperator(scenario: Scenario, random: SeededRandom): Scenario {
  const { faults, hasMoves, chaosFromMs, chaosToMs } = scenario;
  const allReturn = faults.every(({ kind }) => kind !== "death");
  const sparesDisks = hasMoves === true || random.chance(0.4);
  const isPossible: Record<OperatorAction, boolean> = {
    "set the minimum ISR of a topic": true,
    "set the default minimum ISR": true,
    "set ack.after": true,
    elect: true,
    reassign: allReturn,
    "unregister a broker": allReturn,
    // One bad disk can be half of the remaining voters.
    "change the voters": allReturn && sparesDisks,
  };
  const possible = (Object.keys(isPossible) as OperatorAction[]).filter((action) => isPossible[action]);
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
    operator: { sparesDisks, actions: random.shuffle(possible).slice(0, random.between(3, 6)) },
    faults: [...faults, ...outages],
  };
}
