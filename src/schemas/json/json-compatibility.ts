import type { Patterns } from "../../core/ports/index.ts";
import { Comparison, type Conflict, conflict } from "../comparison.ts";
import { type Evaluation, merged, strictestForm } from "./json-evaluation.ts";
import { areDisjoint, narrowed, resolved } from "./json-narrowing.ts";
import type { ArrayShape, Bounds, CombinedShape, ObjectShape, Shape, UnevaluatedShape } from "./json-shapes.ts";
import { compareNumbers, type ExactNumber, isMultipleOf } from "./json-values.ts";
import { PropertyPatterns } from "./property-patterns.ts";

/**
 * How much a comparison assumes about writers. `exact` assumes nothing. `confluent` overlooks the few
 * changes that Confluent's registry allows on purpose. `lenient` also assumes that writers send only the
 * types and properties that they declare.
 */
export type Strictness = "exact" | "confluent" | "lenient";

/**
 * Checks that a reader's JSON Schema accepts what a writer's does. Like Confluent's registry, it
 * compares keyword by keyword, so it may reject a schema that says the same in another way.
 */
export class JsonComparison extends Comparison<Shape> {
  private readonly patterns: PropertyPatterns;
  private readonly strictness: Strictness;
  /** The comparison for schemas that select or exclude values, where every difference matters. */
  private readonly exact: JsonComparison;
  private readonly narrowedParts = new Map<CombinedShape, readonly Shape[]>();
  private readonly strictestForms = new Map<UnevaluatedShape, Shape>();

  constructor(patterns: Patterns, strictness: Strictness) {
    super();
    this.patterns = new PropertyPatterns(patterns, this.budget);
    this.strictness = strictness;
    this.exact = strictness === "exact" ? this : new JsonComparison(patterns, "exact");
  }

  protected *conflicts(reader: Shape, writer: Shape): Iterable<Conflict> {
    if (reader.kind === "anything" || writer.kind === "nothing") return;
    if (reader.kind === "ref") yield* this.compare(reader.target, writer);
    else if (writer.kind === "ref") yield* this.compare(reader, writer.target);
    else if (reader.kind === "nothing") yield conflict("the writer allows it, but the reader does not");
    else if (reader.kind === "allOf") {
      for (const [at, part] of reader.parts.entries())
        yield* writer.kind === "allOf" ? this.conjunctionConflicts(part, writer, at) : this.compare(part, writer);
    } else if (writer.kind === "allOf") yield* this.conjunctionConflicts(reader, writer, 0);
    else if ("parts" in reader) yield* this.alternativeConflicts(reader, writer);
    else if ("parts" in writer) {
      yield* writer.parts.length === 1 ? this.compare(reader, writer.parts[0]) : [mismatch(reader, writer)];
    } else if (reader.kind === "unevaluated") yield* this.unevaluatedConflicts(reader, writer);
    else if (reader.kind === writer.kind || (reader.kind === "number" && writer.kind === "integer"))
      yield* this.keywordConflicts(reader, writer);
    else yield mismatch(reader, writer);
  }

  private *keywordConflicts(reader: Shape, writer: Shape): Iterable<Conflict> {
    if ("bounds" in reader && "bounds" in writer) {
      if (writer.isImplied && !reader.isImplied && this.strictness !== "lenient")
        yield conflict(`only the reader has the type ${reader.kind}`);
      yield* boundConflicts(reader.bounds, writer.bounds);
    }
    if (reader.kind === "object" && writer.kind === "object") {
      yield* this.compareAt("propertyNames", reader.names, writer.names);
      if (this.strictness !== "lenient") yield* this.undeclaredConflicts(reader, writer);
      yield* this.propertyConflicts(reader, writer);
      yield* this.dependencyConflicts(reader, writer);
    } else if (reader.kind === "array" && writer.kind === "array") yield* this.itemConflicts(reader, writer);
    else if (reader.kind === "string" && writer.kind === "string") {
      if (reader.pattern !== undefined && reader.pattern !== writer.pattern)
        yield conflict(`only the reader has the pattern ${reader.pattern}`);
      if (this.exact === this && reader.format !== undefined && reader.format !== writer.format)
        yield conflict(`only the reader has the format ${reader.format}`);
    } else if (reader.kind === "enum" && writer.kind === "enum") {
      this.budget.spend(writer.values.size);
      for (const value of writer.values)
        if (!reader.values.has(value)) yield conflict(`the reader does not allow ${value}`);
    } else if (reader.kind === "not" && writer.kind === "not") {
      if (!this.exact.reads(writer.excluded, reader.excluded))
        yield conflict('the reader excludes more with "not" than the writer');
    } else if (reader.kind === "condition" && writer.kind === "condition") {
      if (!this.exact.reads(reader.when, writer.when) || !this.exact.reads(writer.when, reader.when))
        yield conflict('the reader has another "if" than the writer');
      yield* this.compareAt("then", reader.ifTrue, writer.ifTrue);
      yield* this.compareAt("else", reader.ifFalse, writer.ifFalse);
    } else if (reader.kind === "present" && writer.kind === "present" && reader.name !== writer.name)
      yield conflict("only the reader has a dependency for it", reader.name);
    else if (reader.kind === "unknown" && writer.kind === "unknown" && reader.text !== writer.text)
      yield mismatch(reader, writer);
  }

  /** Looks for a part of the writer's `allOf` that satisfies the reader. Most keep their position, `start`. */
  private conjunctionConflicts(reader: Shape, writer: CombinedShape, start: number): readonly Conflict[] {
    const wanted = resolved(reader, this.budget);
    if (wanted.kind === "anything") return [];
    const all = this.narrowedParts.get(writer) ?? narrowed(writer.parts, writer.parts, this.budget);
    this.narrowedParts.set(writer, all);
    let similar: Shape | undefined;
    for (let step = 0; step < all.length; step++) {
      const part = all[(start + step) % all.length];
      const found = resolved(part, this.budget);
      // Confluent's registry does not let a `oneOf` replace several constraints.
      if (wanted.kind === "oneOf" && wanted.parts.length > 1 && all.length > 1 && !("parts" in found)) continue;
      if (this.reads(wanted, part)) return [];
      if (found.kind === wanted.kind) similar ??= part;
    }
    // Each part of the reader may have its partner in another part of the writer.
    if (wanted.kind === "allOf" && wanted.parts.every((part) => this.reads(part, writer))) return [];
    const isChoice = wanted.kind === "anyOf" || (wanted.kind === "oneOf" && wanted.parts.length === 1);
    if (isChoice && wanted.parts.some((part) => this.reads(part, writer))) return [];
    return similar === undefined ? [mismatch(wanted, writer)] : this.compare(wanted, similar);
  }

  private *alternativeConflicts(reader: CombinedShape, writer: Shape): Iterable<Conflict> {
    const written = "parts" in writer ? writer.parts : [writer];
    if (reader.parts.length === 1 && written.length === 1) return yield* this.compare(reader.parts[0], written[0]);
    if (reader.kind === "oneOf" && writer.kind === "anyOf" && written.length > 1) return yield mismatch(reader, writer);
    if (reader.parts.length < written.length)
      return yield conflict("the reader has fewer alternatives than the writer");
    const partners = this.partnersOf(reader.parts, written);
    const paired = new Set(partners.values());
    const unpaired = written.find((_, at) => !paired.has(at));
    if (unpaired !== undefined) {
      const similar = reader.parts.find(({ kind }) => kind === unpaired.kind);
      const details = similar === undefined ? [] : this.compare(similar, unpaired);
      if (details.length > 0) yield* details;
      else if (unpaired === writer) yield mismatch(reader, writer);
      else yield conflict(`a part of the writer's ${writer.kind} has no partner in the reader`);
    } else if (reader.kind === "oneOf" && this.strictness !== "lenient")
      yield* this.overlapConflicts(
        reader.parts,
        written,
        ("parts" in writer && writer.declaredParts) || written,
        partners,
      );
  }

  /** Finds new or wider alternatives of a `oneOf` that may also match the values of another alternative. */
  private *overlapConflicts(
    readers: readonly Shape[],
    writers: readonly Shape[],
    declared: readonly Shape[],
    partners: ReadonlyMap<number, number>,
  ): Iterable<Conflict> {
    for (const [at, read] of readers.entries()) {
      const partner = partners.get(at);
      if (partner !== undefined && this.exact.reads(declared[partner], read)) continue;
      this.budget.spend(writers.length);
      const overlaps = (written: Shape): boolean =>
        !areDisjoint(read, written, this.exact !== this, this.budget) ||
        (partner === undefined && this.exact.reads(read, written));
      const rival = writers.findIndex((written, index) => index !== partner && overlaps(written));
      if (rival >= 0)
        yield conflict(`a value of the writer may match a second alternative of the reader's oneOf, number ${at + 1}`);
    }
  }

  /** Gives as many of the writer's parts as possible a reader of their own. Returns their indexes by the reader's. */
  private partnersOf(readers: readonly Shape[], writers: readonly Shape[]): Map<number, number> {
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
    for (const index of writers.keys()) pair(index, new Set());
    return partners;
  }

  private *propertyConflicts(reader: ObjectShape, writer: ObjectShape): Iterable<Conflict> {
    const isLenient = this.strictness === "lenient";
    this.budget.spend(reader.properties.size + writer.properties.size + reader.required.size);
    for (const name of reader.required) {
      const isOverlooked = this.exact !== this && (reader.withDefault.has(name) || !reader.properties.has(name));
      if (!isOverlooked && !writer.required.has(name))
        yield conflict("only the reader requires this property, and it has no default", name);
    }
    for (const name of new Set([...writer.properties.keys(), ...reader.properties.keys()])) {
      const [read, written] = [reader.properties.get(name), writer.properties.get(name)];
      if (isLenient) {
        if (read !== undefined && written !== undefined) yield* this.compareAt(name, read, written);
        continue;
      }
      const sources = written === undefined ? this.patterns.possibleShapes(writer, name) : [written];
      for (const demand of this.patterns.demands(reader, writer, name))
        for (const source of sources) {
          if (written !== undefined || source.kind !== "anything") yield* this.compareAt(name, demand, source);
          else if (!this.reads(demand, source))
            yield conflict('the writer allows any value here, because it lacks "additionalProperties": false', name);
        }
    }
  }

  /** Compares the schemas of the properties that neither side declares. */
  private *undeclaredConflicts(reader: ObjectShape, writer: ObjectShape): Iterable<Conflict> {
    yield* this.compareAt("additionalProperties", reader.additional, writer.additional);
    for (const [pattern, written] of writer.patterns)
      yield* this.compareAt(pattern, reader.patterns.get(pattern) ?? reader.additional, written);
    for (const [pattern, read] of reader.patterns) {
      if (writer.patterns.has(pattern)) continue;
      for (const written of this.patterns.overlappingShapes(writer, pattern))
        yield* this.compareAt(pattern, read, written);
    }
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
    const [read, written] = [reader.contains, writer.contains];
    if (read === undefined || (read.min === 0 && read.max === Number.POSITIVE_INFINITY)) return;
    if (written === undefined) return yield conflict('only the reader has "contains"');
    if (read.min > written.min)
      yield conflict(`minContains is ${read.min} for the reader, but ${written.min} for the writer`);
    if (read.min > 0) yield* this.compareAt("contains", read.shape, written.shape);
    if (read.max < written.max) yield conflict(`the reader has a lower maxContains, ${read.max}`);
    else if (Number.isFinite(read.max) && !this.exact.reads(written.shape, read.shape))
      yield conflict("more items count towards the reader's maxContains than the writer's");
  }

  private *unevaluatedConflicts(reader: UnevaluatedShape, writer: Shape): Iterable<Conflict> {
    if (writer.kind !== "unevaluated") {
      const strictest = this.strictestForms.get(reader) ?? strictestForm(reader, this.budget);
      this.strictestForms.set(reader, strictest);
      return yield* this.compare(strictest, writer);
    }
    if (reader.of !== writer.of) return yield mismatch(reader, writer);
    if (this.strictness === "lenient" && reader.of === "object") return;
    yield* this.compareAt(keywordOf(reader), reader.rest, writer.rest);
    const lost = this.lostEvaluation([reader.evaluation], writer.evaluation, writer);
    if (lost !== undefined)
      yield conflict(`only the writer evaluates it, so the reader's ${keywordOf(reader)} applies`, lost);
  }

  /** Returns a property, pattern or item that a part of `owner` may evaluate while the reader does not. */
  private lostEvaluation(
    readers: readonly Evaluation[],
    writer: Evaluation,
    owner: UnevaluatedShape,
  ): string | undefined {
    const [read, written] = [merged(readers, false, this.budget), merged([writer], false, this.budget)];
    if (read.isComplete) return undefined;
    if (written.isComplete) return owner.of === "object" ? "additionalProperties" : "items";
    if (written.contained.some((each) => !read.contained.some((shape) => this.exact.reads(shape, each))))
      return "contains";
    const lost =
      [...written.keys].find((key) => !read.keys.has(key)) ??
      [...written.patterns].find((each) => !read.patterns.has(each));
    if (lost !== undefined) return lost;
    const conditions = narrowed(
      written.branches.map(({ when }) => when),
      [owner],
      this.budget,
    );
    for (const [at, { evaluation }] of written.branches.entries()) {
      const counting = read.branches.filter(({ when }) => this.exact.reads(when, conditions[at]));
      const inner = this.budget.descend(() =>
        this.lostEvaluation([read, ...counting.map((each) => each.evaluation)], evaluation, owner),
      );
      if (inner !== undefined) return inner;
    }
    return undefined;
  }
}

function mismatch(reader: Shape, writer: Shape): Conflict {
  if (reader.kind === "unknown") return conflict(`it cannot be compared, because ${reader.problem}`);
  if (reader.kind === "unevaluated") return conflict(`only the reader has ${keywordOf(reader)}`);
  if (reader.kind === "condition") return conflict('only the reader has this "if"');
  return conflict(`${writer.kind} cannot be read as ${reader.kind}`);
}

function keywordOf({ of }: UnevaluatedShape): string {
  return of === "object" ? "unevaluatedProperties" : "unevaluatedItems";
}

function* boundConflicts(reader: Bounds, writer: Bounds): Iterable<Conflict> {
  for (const [keyword, read] of reader) {
    const written = writer.get(keyword);
    if (written === undefined) yield conflict(`only the reader has ${keyword} ${read}`);
    else if (compareNumbers(read, written) !== 0 && !isLooser(keyword, read, written))
      yield conflict(`${keyword} is ${read} for the reader, but ${written} for the writer`);
  }
}

function isLooser(keyword: string, read: ExactNumber, written: ExactNumber): boolean {
  if (keyword === "multipleOf") return isMultipleOf(written, read);
  const order = compareNumbers(read, written);
  return /max/i.test(keyword) ? order > 0 : order < 0;
}
