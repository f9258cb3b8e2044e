import { expandedSize } from "../../core/base/regex-size.ts";
import type { Pattern, Patterns } from "../../core/ports/index.ts";
import type { Budget } from "../limits.ts";
import type { ObjectShape, Shape } from "./json-shapes.ts";

/** Steps that compiling a pattern costs for each of its characters. */
const COMPILE_STEPS = 40;

/** Finds the shapes that `patternProperties` gives to properties. */
export class PropertyPatterns {
  private readonly patterns: Patterns;
  private readonly budget: Budget;
  private readonly compiled = new Map<string, Pattern | string>();

  constructor(patterns: Patterns, budget: Budget) {
    this.patterns = patterns;
    this.budget = budget;
  }

  /** Returns the shapes that the reader may apply to a property, except some that the writer's patterns cover. */
  demands(reader: ObjectShape, writer: ObjectShape, name: string): Shape[] {
    const declared = reader.properties.get(name);
    const demands: Shape[] = [];
    let isMatched = declared !== undefined;
    // Confluent's registry checks a property that only the writer declares against all of the reader's patterns.
    const skipsShared = isMatched || writer.properties.get(name)?.kind === "anything";
    this.budget.spend(reader.patterns.size);
    for (const [source, shape] of reader.patterns) {
      const isShared = skipsShared && writer.patterns.has(source);
      if (isShared && isMatched) continue;
      const matches = this.matches(source, name);
      if (matches !== false && !isShared) demands.push(shape);
      isMatched ||= matches === true;
    }
    return declared !== undefined ? [declared, ...demands] : isMatched ? demands : [reader.additional, ...demands];
  }

  /** Returns shapes of which at least one applies to a property that the object does not declare. */
  possibleShapes({ patterns, additional }: ObjectShape, name: string): Shape[] {
    const possible = [additional];
    for (const [source, shape] of patterns) {
      const matches = this.matches(source, name);
      if (matches === true) return [shape];
      if (matches === undefined) possible.push(shape);
    }
    return possible;
  }

  /** Like `possibleShapes`, for any undeclared property that matches `pattern`. */
  overlappingShapes({ patterns, additional }: ObjectShape, pattern: string): Shape[] {
    this.budget.spend(patterns.size);
    const start = literalStart(pattern);
    const mayOverlap = (other: string): boolean => other.startsWith(start) || start.startsWith(other);
    return [
      additional,
      ...[...patterns].filter(([source]) => mayOverlap(literalStart(source))).map(([, each]) => each),
    ];
  }

  /** Returns whether a name matches; undefined if the pattern needs backtracking, and is therefore not run. */
  private matches(source: string, name: string): boolean | undefined {
    const size = 1 + Math.max(source.length, expandedSize(source));
    let pattern = this.compiled.get(source);
    this.budget.spend(size * (pattern === undefined ? COMPILE_STEPS : 0) + (size * (name.length + 1)) / 16);
    pattern ??= this.patterns.compile(`(?s:.*)(?:${source})(?s:.*)`);
    this.compiled.set(source, pattern);
    return typeof pattern === "string" ? undefined : pattern.matches(name);
  }
}

/** Returns text with which every name that matches the pattern begins. */
function literalStart(pattern: string): string {
  return pattern.length > 200 || pattern.includes("|") ? "" : (/^\^([\w-]*)(?![*?{])/.exec(pattern)?.[1] ?? "");
}
