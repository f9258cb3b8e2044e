import { type Scenario, scenarioWithoutMoves } from "../scenario.ts";

/**
 * A known bug that can be planted in the production code at run time, without any hooks in that
 * code. If the simulator misses the bug, the checkers have a gap.
 */
export interface PlantedBug {
  readonly name: string;
  readonly what: string;
  /** Invariants that the bug may break. */
  readonly invariants: readonly number[];
  /** Number of seeds that usually suffice to find the bug; at most 2,000. */
  readonly within: number;
  /** Whether the tests use a fixed scenario for the bug, because random faults need too many seeds. */
  readonly isRare?: boolean;
  /** Changes a scenario so that the conditions of a rare bug occur often. */
  readonly focus?: (scenario: Scenario) => Scenario;
  /** Plants the bug and returns a function that removes it. */
  plant(): () => void;
}

/** Returns the scenario that is run for `seed` when searching for the bug. */
export function scenarioFor({ focus }: PlantedBug, seed: number): Scenario {
  const scenario = scenarioWithoutMoves(seed);
  return focus === undefined ? scenario : focus(scenario);
}

type Method = (this: unknown, ...args: never[]) => unknown;

/**
 * Replaces a method of a class and returns a function that restores it. Throws if the method does
 * not exist.
 */
export function replaceMethod(
  type: { readonly prototype: object },
  name: string,
  make: (original: Method) => (this: never, ...args: never[]) => unknown,
): () => void {
  const prototype = type.prototype as Record<string, unknown>;
  const original = prototype[name];
  if (typeof original !== "function") throw new Error(`cannot replace ${name}: there is no such method`);
  prototype[name] = make(original as Method);
  return () => {
    prototype[name] = original;
  };
}

/** Combines several undo functions, such as those from `replaceMethod`, into one. */
export function combineRemovals(removals: readonly (() => void)[]): () => void {
  return () => {
    for (const remove of removals.toReversed()) remove();
  };
}
