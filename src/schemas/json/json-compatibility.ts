import { expandedSize } from "../../core/base/regex-size.js";
import type { Pattern, Patterns } from "../../core/ports/index.js";
import { Comparison, type Conflict, conflict } from "../comparison.js";
import type { ArrayShape, Bounds, CombinedShape, ObjectShape, Shape } from "./json-shapes.js";

/** Steps that compiling a pattern costs for each of its characters. */
const COMPILE_STEPS = 40;

/**
 * Checks that a reader's JSON Schema accepts what a writer's does. Like Confluent's registry, it
 * compares keyword by keyword, so it may reject a schema that says the same in another way.
 */
export class JsonComparison extends Comparison<Shape> {
  private readonly patterns: Patterns;
  /** Whether to assume that writers send only the properties that they declare. */
  private readonly isLenient: boolean;
  private readonly compiled = new Map<string, Pattern | string>();

  constructor(patterns: Patterns, isLenient: boolean) {
    super();
    this.patterns = patterns;
    this.isLenient = isLenient;
  }

  protected *conflicts(reader: Shape, writer: Shape): Iterable<Conflict> {
    if (reader.kind === "anything" || writer.kind === "nothing") return;
    if (reader.kind === "ref") yield* this.compare(reader.target, writer);
    else if (writer.kind === "ref") yield* this.compare(reader, writer.target);
    else if (reader.kind === "nothing") yield conflict("the writer allows it, but the reader does not");
    else if ("parts" in reader && "parts" in writer) yield* this.combinationConflicts(reader, writer);
    else if ("parts" in reader) {
      if (reader.parts.length === 1) yield* this.compare(reader.parts[0], writer);
      else if (reader.kind === "allOf") yield conflict("the reader has more constraints than the writer");
      else if (!reader.parts.some((part) => this.reads(part, writer))) yield mismatch(reader, writer);
    } else if ("parts" in writer) {
      if (writer.parts.length === 1) yield* this.compare(reader, writer.parts[0]);
      else if (writer.kind !== "allOf" || !writer.parts.some((part) => this.reads(reader, part)))
        yield mismatch(reader, writer);
    } else if (reader.kind === writer.kind || (reader.kind === "number" && writer.kind === "integer"))
      yield* this.keywordConflicts(reader, writer);
    else yield mismatch(reader, writer);
  }

  private *keywordConflicts(reader: Shape, writer: Shape): Iterable<Conflict> {
    if ("bounds" in reader && "bounds" in writer) yield* boundConflicts(reader.bounds, writer.bounds);
    if (reader.kind === "object" && writer.kind === "object") {
      yield* this.propertyConflicts(reader, writer);
      yield* this.dependencyConflicts(reader, writer);
    } else if (reader.kind === "array" && writer.kind === "array") yield* this.itemConflicts(reader, writer);
    else if (reader.kind === "string" && writer.kind === "string") {
      if (reader.pattern !== undefined && reader.pattern !== writer.pattern)
        yield conflict(`only the reader has the pattern ${reader.pattern}`);
    } else if (reader.kind === "enum" && writer.kind === "enum") {
      this.budget.spend(writer.values.size);
      for (const value of writer.values)
        if (!reader.values.has(value)) yield conflict(`the reader does not allow ${value}`);
    } else if (reader.kind === "not" && writer.kind === "not" && !this.reads(writer.excluded, reader.excluded))
      yield conflict('the reader excludes more with "not" than the writer');
  }

  private *combinationConflicts(reader: CombinedShape, writer: CombinedShape): Iterable<Conflict> {
    const [readable, written] = [reader.parts.length, writer.parts.length];
    const isComparable =
      reader.kind === writer.kind ||
      reader.kind === "anyOf" ||
      (written === 1 && (readable === 1 || reader.kind === "oneOf")) ||
      (readable === 1 && writer.kind === "allOf");
    if (!isComparable) yield mismatch(reader, writer);
    else if (readable > written && reader.kind === "allOf")
      yield conflict("the reader has more constraints than the writer");
    else if (readable < written && writer.kind !== "allOf")
      yield conflict("the reader has fewer alternatives than the writer");
    else {
      const unpaired = this.unpairedParts(reader.parts, writer.parts);
      if (unpaired.length <= Math.max(0, written - readable)) return;
      const similar = reader.parts.find(({ kind }) => kind === unpaired[0].kind);
      const details = similar === undefined ? [] : this.compare(similar, unpaired[0]);
      yield* details.length > 0
        ? details
        : [conflict(`a part of the writer's ${writer.kind} has no partner in the reader`)];
    }
  }

  /** Gives as many of the writer's parts as possible a reader of their own, and returns the others. */
  private unpairedParts(readers: readonly Shape[], writers: readonly Shape[]): Shape[] {
    const partners = new Map<number, number>();
    const pair = (writer: number, visited: Set<number>): boolean => {
      for (let step = 0; step < readers.length; step++) {
        // Most parts keep their position, so the search starts there.
        const reader = (writer + step) % readers.length;
        if (!this.reads(readers[reader], writers[writer]) || visited.has(reader)) continue;
        visited.add(reader);
        const rival = partners.get(reader);
        if (rival !== undefined && !this.budget.descend(() => pair(rival, visited))) continue;
        partners.set(reader, writer);
        return true;
      }
      return false;
    };
    return writers.filter((_, index) => !pair(index, new Set()));
  }

  private *propertyConflicts(reader: ObjectShape, writer: ObjectShape): Iterable<Conflict> {
    const { isLenient } = this;
    this.budget.spend(reader.properties.size + writer.properties.size);
    if (!isLenient) yield* this.compareAt("additionalProperties", reader.additional, writer.additional);
    for (const [name, written] of writer.properties) {
      const read = reader.properties.get(name) ?? (isLenient ? null : this.undeclared(reader, name));
      if (read !== null) yield* this.compareAt(name, read, written);
    }
    for (const [name, read] of reader.properties) {
      const isDeclared = writer.properties.has(name);
      if (reader.required.has(name) && !reader.withDefault.has(name) && !(isDeclared && writer.required.has(name)))
        yield conflict("only the reader requires this property, and it has no default", name);
      if (isDeclared || isLenient) continue;
      const written = this.undeclared(writer, name);
      if (written.kind !== "anything") yield* this.compareAt(name, read, written);
      else if (!this.reads(read, written))
        yield conflict('the writer allows any value here, because it lacks "additionalProperties": false', name);
    }
  }

  /** Returns the shape of a property that the object does not declare. */
  private undeclared({ patterns, additional }: ObjectShape, name: string): Shape {
    for (const [source, shape] of patterns) {
      const size = 1 + Math.max(source.length, expandedSize(source));
      let pattern = this.compiled.get(source);
      this.budget.spend(size * (pattern === undefined ? COMPILE_STEPS : 0) + (size * (name.length + 1)) / 16);
      pattern ??= this.patterns.compile(`(?s:.*)(?:${source})(?s:.*)`);
      this.compiled.set(source, pattern);
      // A pattern that needs backtracking is not run, but assumed to match.
      if (typeof pattern === "string" || pattern.matches(name)) return shape;
    }
    return additional;
  }

  private *dependencyConflicts(reader: ObjectShape, writer: ObjectShape): Iterable<Conflict> {
    for (const [name, needed] of reader.dependentNames) {
      this.budget.spend(1 + needed.size);
      for (const other of needed)
        if (!writer.dependentNames.get(name)?.has(other))
          yield conflict(`only the reader requires ${other} with it`, name);
    }
    for (const [name, read] of reader.dependentShapes) {
      const written = writer.dependentShapes.get(name);
      if (written === undefined) yield conflict("only the reader has a dependency for it", name);
      else yield* this.compareAt(name, read, written);
    }
  }

  private *itemConflicts(reader: ArrayShape, writer: ArrayShape): Iterable<Conflict> {
    if (reader.isUnique && !writer.isUnique) yield conflict("only the reader requires unique items");
    for (let at = 0; at < Math.max(reader.tuple.length, writer.tuple.length); at++)
      yield* this.compareAt(String(at), reader.tuple[at] ?? reader.additional, writer.tuple[at] ?? writer.additional);
    yield* this.compareAt("items", reader.additional, writer.additional);
  }
}

function mismatch(reader: Shape, writer: Shape): Conflict {
  return conflict(`${writer.kind} cannot be read as ${reader.kind}`);
}

function* boundConflicts(reader: Bounds, writer: Bounds): Iterable<Conflict> {
  for (const [keyword, read] of reader) {
    const written = writer.get(keyword);
    if (written === undefined) yield conflict(`only the reader has ${keyword} ${read}`);
    else if (read !== written && !isLooser(keyword, read, written))
      yield conflict(`${keyword} is ${read} for the reader, but ${written} for the writer`);
  }
}

function isLooser(keyword: string, read: number, written: number): boolean {
  // Rounding hides the error of a division such as 0.3 / 0.1.
  if (keyword === "multipleOf") return Number.isInteger(Number((written / read).toPrecision(15)));
  return /max/i.test(keyword) ? read > written : read < written;
}
