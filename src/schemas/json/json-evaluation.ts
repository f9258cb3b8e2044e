// `unevaluatedProperties` and `unevaluatedItems` apply to what no schema for the same value has evaluated.
import type { Budget } from "../limits.ts";
import { ANYTHING, type ArrayShape, type ObjectShape, type Shape, type UnevaluatedShape } from "./json-shapes.ts";

/** The properties or items that a schema evaluates. */
export interface Evaluation {
  /** Names of properties, or indexes of items. */
  readonly keys: ReadonlySet<string>;
  readonly patterns: ReadonlySet<string>;
  /** Schemas of `contains`, which evaluate the items that they accept. */
  readonly contained: readonly Shape[];
  readonly isComplete: boolean;
  /** Evaluations of the other schemas for the same value. */
  readonly branches: readonly Branch[];
}

export interface Branch {
  /** Shape of the values for which the evaluation counts. */
  readonly when: Shape;
  readonly evaluation: Evaluation;
}

/**
 * Merges evaluations with the branches that count for every value, or with all their branches if
 * `isOptimistic`. The result has the remaining branches.
 */
export function merged(evaluations: readonly Evaluation[], isOptimistic: boolean, budget: Budget): Evaluation {
  const found = new Set(evaluations);
  const branches: Branch[] = [];
  for (const each of found) {
    budget.spend(1 + each.keys.size + each.patterns.size + each.branches.length);
    for (const branch of each.branches)
      if (isOptimistic || branch.when === ANYTHING) found.add(branch.evaluation);
      else branches.push(branch);
  }
  const all = [...found];
  return {
    keys: new Set(all.flatMap(({ keys }) => [...keys])),
    patterns: new Set(all.flatMap(({ patterns }) => [...patterns])),
    contained: all.flatMap(({ contained }) => contained),
    isComplete: all.some(({ isComplete }) => isComplete),
    branches,
  };
}

/** Returns a shape that allows only values which `unevaluated` allows, whichever branches count. */
export function strictestForm({ of, rest, evaluation }: UnevaluatedShape, budget: Budget): Shape {
  const sure = merged([evaluation], false, budget);
  if (sure.isComplete) return ANYTHING;
  const open = { bounds: new Map(), isImplied: true, additional: ANYTHING };
  if (of === "array") return closed({ ...open, kind: of, tuple: [], isUnique: false, contains: undefined }, sure, rest);
  const [none, nothing] = [new Map<never, never>(), new Set<never>()];
  const members = { properties: none, patterns: none, dependentNames: none, dependentShapes: none };
  return closed(
    { ...open, ...members, kind: of, names: ANYTHING, required: nothing, withDefault: nothing },
    sure,
    rest,
  );
}

/** Returns a copy of an open shape in which `rest` applies to all that neither the shape nor `evaluation` names. */
export function closed(shape: ObjectShape | ArrayShape, { keys, patterns }: Evaluation, rest: Shape): Shape {
  if (shape.kind === "array") {
    const length = Math.max(keys.size, shape.tuple.length);
    return { ...shape, additional: rest, tuple: Array.from({ length }, (_, at) => shape.tuple[at] ?? ANYTHING) };
  }
  const withAny = (names: ReadonlySet<string>, known: ReadonlyMap<string, Shape>): Map<string, Shape> =>
    new Map([...Array.from(names, (name) => [name, ANYTHING] as const), ...known]);
  return {
    ...shape,
    additional: rest,
    properties: withAny(keys, shape.properties),
    patterns: withAny(patterns, shape.patterns),
  };
}
