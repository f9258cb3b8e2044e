// What shapes reveal about each other's values.
import type { Budget } from "../limits.ts";
import { closed, merged } from "./json-evaluation.ts";
import type { Bounds, Shape } from "./json-shapes.ts";
import { compareNumbers } from "./json-values.ts";

const TYPES: readonly string[] = ["null", "boolean", "integer", "number", "string", "array", "object"];

/** Returns the shape behind any references. */
export function resolved(shape: Shape, budget: Budget): Shape {
  let found = shape;
  for (; found.kind === "ref"; found = found.target) budget.spend(1);
  return found;
}

/**
 * Returns `shapes` for values that also match all of `neighbours`, which may fix their type or forbid
 * further properties and items.
 */
export function narrowed(shapes: readonly Shape[], neighbours: readonly Shape[], budget: Budget): readonly Shape[] {
  budget.spend(neighbours.length);
  const type = neighbours.map((each) => (each.kind === "ref" ? each.target : each)).find(isTyped)?.kind;
  const limits = neighbours
    .filter((each) => each.kind === "unevaluated")
    .map((each) => ({ ...each, evaluation: merged([each.evaluation], true, budget) }))
    .filter(({ evaluation }) => !evaluation.isComplete && evaluation.contained.length === 0);
  if (type === undefined && limits.length === 0) return shapes;
  const results = new Map<Shape, Shape>();

  function narrow(shape: Shape): Shape {
    if (!results.has(shape)) {
      // References may form a cycle, within which the shape stays unchanged.
      results.set(shape, shape);
      results.set(
        shape,
        budget.descend(() => copy(shape)),
      );
    }
    return results.get(shape) as Shape;
  }

  function copy(shape: Shape): Shape {
    if (shape.kind === "ref") return narrow(shape.target) === shape.target ? shape : narrow(shape.target);
    if ("parts" in shape) {
      const parts = shape.parts.map(narrow);
      return parts.every((each, at) => each === shape.parts[at])
        ? shape
        : { declaredParts: shape.parts, ...shape, parts };
    }
    if (!("isImplied" in shape)) return shape;
    const isOfType = shape.kind === type || (shape.kind === "number" && type === "integer");
    const typed = (shape.isImplied && isOfType ? { ...shape, kind: type, isImplied: false } : shape) as Shape;
    if ((typed.kind !== "object" && typed.kind !== "array") || typed.additional.kind !== "anything") return typed;
    const limit = limits.find(({ of }) => of === typed.kind);
    if (limit === undefined) return typed;
    budget.spend(limit.evaluation.keys.size);
    return closed(typed, limit.evaluation, limit.rest);
  }

  return shapes.map(narrow);
}

/** Returns whether no value can match both shapes. If `objectsDiffer`, that is assumed for two objects. */
export function areDisjoint(first: Shape, second: Shape, objectsDiffer: boolean, budget: Budget): boolean {
  const [a, b] = [resolved(first, budget), resolved(second, budget)];
  if (a.kind === "nothing" || b.kind === "nothing") return true;
  const [combined, other] = "parts" in a ? [a, b] : [b, a];
  if ("parts" in combined) {
    const isDisjoint = (part: Shape): boolean => budget.descend(() => areDisjoint(part, other, objectsDiffer, budget));
    return combined.kind === "allOf" ? combined.parts.some(isDisjoint) : combined.parts.every(isDisjoint);
  }
  if (a.kind === "object" && b.kind === "object") return objectsDiffer;
  const [listed, rival] = a.kind === "enum" ? [a, b] : [b, a];
  if (listed.kind === "enum") {
    budget.spend(listed.values.size >> 3);
    const mayMatch = (value: string): boolean =>
      rival.kind === "enum" ? rival.values.has(value) : !isTyped(rival) || typeOfText(value) === typeOf(rival);
    return ![...listed.values].some(mayMatch);
  }
  if (!isTyped(a) || !isTyped(b)) return false;
  if (typeOf(a) !== typeOf(b)) return true;
  return "bounds" in a && "bounds" in b && (endsBefore(a.bounds, b.bounds) || endsBefore(b.bounds, a.bounds));
}

/** Returns whether all values of a shape have the type that is its kind. */
function isTyped(shape: Shape): boolean {
  return TYPES.includes(shape.kind) && !("isImplied" in shape && shape.isImplied);
}

function typeOf({ kind }: Shape): string {
  return kind === "integer" ? "number" : kind;
}

function typeOfText(json: string): string {
  return { '"': "string", "[": "array", "{": "object", t: "boolean", f: "boolean", n: "null" }[json[0]] ?? "number";
}

function endsBefore(lower: Bounds, upper: Bounds): boolean {
  return [...lower].some(([end, last]) =>
    [...upper].some(([start, first]) => {
      const order = compareNumbers(last, first);
      const touches = order === 0 && (end.startsWith("exclusive") || start.startsWith("exclusive"));
      return /max/i.test(end) && /min/i.test(start) && (order < 0 || touches);
    }),
  );
}
