import { BROKERS, ExploredController } from "./controller.ts";
import type { Invariant } from "./invariants.ts";
import { PRODUCT_RULES, type Rules } from "./rules.ts";
import { keyOf, withoutBadDisk } from "./state-key.ts";
import { type Bounds, faults, freeSteps, REBALANCE, type Step } from "./steps.ts";
import { World } from "./world.ts";

export interface Exploration {
  readonly states: number;
  /** The steps to the first violation, which is the last line; "" if there is none. */
  readonly violation: string;
}

/** Visits every state within the bounds, those with fewer faults first. */
export function explore(bounds: Bounds, invariants: readonly Invariant[], rules: Rules = PRODUCT_RULES): Exploration {
  const initial = new World(new ExploredController(), rules);
  for (const id of BROKERS) initial.applyMetadata(id, initial.metadata.partition);
  initial.settle();
  const parents = new Map<string, string | null>([[keyOf(initial), null]]);
  let found: [string, World][] = [[keyOf(initial), initial]];
  let violation = "";
  const expand = (states: readonly [string, World][], stepsOf: typeof faults): void => {
    found = [];
    for (const [parent, world] of states) {
      const steps = [...stepsOf(world, bounds)].filter(([text]) => !bounds.without?.test(text));
      for (const [, next] of outcomes(world, steps)) {
        const key = keyOf(next);
        if (parents.has(key) || parents.has(withoutBadDisk(key))) continue;
        parents.set(key, parent);
        found.push([key, next]);
        for (const invariant of invariants) {
          const text = invariant(next);
          if (text === null) continue;
          violation = [...history(initial, bounds, parents, key), text].join("\n");
          return;
        }
      }
    }
  };
  for (let left = bounds.faults; left >= 0 && violation === ""; left--) {
    const layer: [string, World][][] = [];
    while (found.length > 0 && violation === "") {
      if (left > 0) layer.push(found);
      expand(found, freeSteps);
    }
    if (violation === "") expand(layer.flat(), faults);
  }
  return { states: parents.size, violation };
}

/** The keys ignore the order of the replicas, so a step that elects a leader is tried with each one first. */
function outcomes(world: World, steps: Iterable<Step>): [string, World][] {
  const results: [string, World][] = [];
  for (const [text, apply] of steps) {
    for (let rotation = 0; rotation < BROKERS.length; rotation++) {
      const next = world.clone();
      next.rotation = rotation;
      apply(next);
      next.settle();
      results.push([text, next]);
      const { leader, leaderEpoch } = next.metadata.partition;
      if (text !== REBALANCE && (leader < 0 || leaderEpoch === world.metadata.partition.leaderEpoch)) break;
    }
  }
  return results;
}

/** Repeats the steps that led to a state, and describes each. */
function* history(
  initial: World,
  bounds: Bounds,
  parents: ReadonlyMap<string, string | null>,
  last: string,
): Iterable<string> {
  const keys: string[] = [];
  for (let key: string | null = last; key !== null; key = parents.get(key) ?? null) keys.unshift(key);
  let world = initial;
  for (const key of keys.slice(1)) {
    const steps = [...freeSteps(world, bounds), ...faults(world, bounds)];
    const [[text, next]] = outcomes(world, steps).filter(([, each]) => keyOf(each) === key);
    world = next;
    const { leader, isr, elr, lastKnownElr } = world.metadata.partition;
    const logs = world.replicas.map(({ log, highWatermark }) => `[${log}]^${highWatermark}`).join(" ");
    yield `${text.padEnd(50)} leader ${leader}, ISR [${isr}], ELR [${elr}], last [${lastKnownElr}], logs ${logs}, committed [${world.committed}]`;
  }
}
