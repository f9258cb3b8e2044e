import { invalid, type Json, JsonNumber, printJson, requireStrings, withSortedKeys } from "../json-tree.ts";
import { SchemaError } from "../limits.ts";
import type { Reference } from "../typed-value.ts";
import type { Branch, Evaluation } from "./json-evaluation.ts";
import { parseNodes, REFERENCE_KEYWORDS, type SchemaNode, type Subschema, UnsupportedError } from "./json-nodes.ts";
import { type ExactNumber, exactNumber } from "./json-values.ts";

/** Numeric keywords, such as `maxLength`, and their values. */
export type Bounds = ReadonlyMap<string, ExactNumber>;

interface Bounded {
  readonly bounds: Bounds;
  /** Whether the schema names no type, so that it also allows all values of other types. */
  readonly isImplied: boolean;
}

export interface ObjectShape extends Bounded {
  readonly kind: "object";
  /** Shape of the names of all properties. */
  readonly names: Shape;
  readonly properties: ReadonlyMap<string, Shape>;
  readonly patterns: ReadonlyMap<string, Shape>;
  readonly additional: Shape;
  readonly required: ReadonlySet<string>;
  readonly withDefault: ReadonlySet<string>;
  readonly dependentNames: ReadonlyMap<string, ReadonlySet<string>>;
  readonly dependentShapes: ReadonlyMap<string, Shape>;
}

export interface ArrayShape extends Bounded {
  readonly kind: "array";
  readonly contains: { readonly shape: Shape; readonly min: number; readonly max: number } | undefined;
  readonly tuple: readonly Shape[];
  /** Shape of the items after the tuple. */
  readonly additional: Shape;
  readonly isUnique: boolean;
}

export interface CombinedShape {
  readonly kind: (typeof COMBINATIONS)[number];
  readonly parts: readonly Shape[];
  /** The parts as the schema has them, if `parts` are narrowed. */
  readonly declaredParts?: readonly Shape[];
}

/** An `unevaluatedProperties` or `unevaluatedItems` that depends on other schemas for the same value. */
export interface UnevaluatedShape {
  readonly kind: "unevaluated";
  readonly of: "object" | "array";
  readonly rest: Shape;
  readonly evaluation: Evaluation;
}

interface RefShape {
  readonly kind: "ref";
  target: Shape;
}

/** A JSON Schema, reduced to what decides compatibility. Several kinds of constraints form an `allOf`. */
export type Shape =
  | ObjectShape
  | ArrayShape
  | CombinedShape
  | RefShape
  | UnevaluatedShape
  | { readonly kind: "anything" | "nothing" | "null" | "boolean" }
  | { readonly kind: "condition"; readonly when: Shape; readonly ifTrue: Shape; readonly ifFalse: Shape }
  | { readonly kind: "unknown"; readonly problem: string; readonly text: string }
  | (Bounded & { readonly kind: "number" | "integer" })
  | (Bounded & { readonly kind: "string"; readonly pattern: string | undefined; readonly format: Json | undefined })
  | { readonly kind: "present"; readonly name: string }
  | { readonly kind: "enum"; readonly values: ReadonlySet<string> }
  | { readonly kind: "not"; readonly excluded: Shape };

export interface JsonSchemaFile {
  readonly json: Json;
  readonly node: Subschema;
  readonly root: Shape;
}

export const ANYTHING: Shape = { kind: "anything" };
const NOTHING: Shape = { kind: "nothing" };
const COMBINATIONS = ["allOf", "anyOf", "oneOf"] as const;
export const BOUNDS = {
  array: ["minItems", "maxItems"],
  object: ["minProperties", "maxProperties"],
  number: ["minimum", "maximum", "exclusiveMinimum", "exclusiveMaximum", "multipleOf"],
  string: ["minLength", "maxLength"],
};
const DEPENDENCIES = ["dependencies", "dependentRequired", "dependentSchemas"];
const UNEVALUATED = { object: "unevaluatedProperties", array: "unevaluatedItems" } as const;
/** Keywords through which other schemas can evaluate a value's properties or items. */
const EVALUATING = [...REFERENCE_KEYWORDS, ...COMBINATIONS, "if", "dependentSchemas", "contains"];
/** Keywords that imply a type if a schema names none. */
const IMPLYING = Object.entries({
  array: [...BOUNDS.array, "items", "prefixItems", "additionalItems", "uniqueItems", "contains", UNEVALUATED.array],
  object: [
    ...BOUNDS.object,
    ...DEPENDENCIES,
    "properties",
    "required",
    "patternProperties",
    "additionalProperties",
    "propertyNames",
    UNEVALUATED.object,
  ],
  number: BOUNDS.number,
  string: [...BOUNDS.string, "pattern", "format"],
});

/**
 * Parses a JSON Schema of any draft from 4 to 2020-12. Throws a `SchemaError` if it is invalid. Unless
 * `isStrict`, some keywords may be invalid, because stored schemas have not been checked for them.
 */
export function parseJsonSchema(text: string, references: readonly Reference[], isStrict = false): JsonSchemaFile {
  const { json, root } = parseNodes(text, references);
  return { json, node: root, root: new ShapeReader(isStrict).readAll(root) };
}

class ShapeReader {
  private readonly isStrict: boolean;
  private readonly shapes = new Map<SchemaNode, Shape>();
  private readonly evaluations = { object: new Map<Subschema, Evaluation>(), array: new Map<Subschema, Evaluation>() };
  /** Parts that are read later, because references may form cycles and long chains. */
  private readonly deferred = { checked: [] as (() => void)[], tolerated: [] as (() => void)[] };
  private isTolerating = false;

  constructor(isStrict: boolean) {
    this.isStrict = isStrict;
  }

  readAll(node: Subschema): Shape {
    const root = this.read(node);
    // The lists grow while their parts are read.
    for (const readPart of this.deferred.checked) readPart();
    this.isTolerating = true;
    for (const readPart of this.deferred.tolerated) readPart();
    return root;
  }

  /** Returns a reference to a part of `owner` that is read later. If the part cannot be checked, it is unknown. */
  private defer(owner: SchemaNode, keyword: string, readPart: () => Shape): Shape {
    const shape: RefShape = { kind: "ref", target: ANYTHING };
    this.deferred[keyword === "$ref" && !this.isTolerating ? "checked" : "tolerated"].push(() => {
      try {
        shape.target = readPart();
      } catch (error) {
        const isTolerated = error instanceof UnsupportedError || (this.isTolerating && !this.isStrict);
        if (!(error instanceof SchemaError) || !isTolerated) throw error;
        shape.target = {
          kind: "unknown",
          problem: error.message,
          text: printJson(owner.keywords.get(keyword) ?? null),
        };
      }
    });
    return shape;
  }

  private readLater(node: SchemaNode, keyword: string): Shape {
    const value = node.keywords.get(keyword) ?? true;
    if (typeof value === "boolean") return this.read(value);
    return this.defer(node, keyword, () => this.read(node.schema(keyword)));
  }

  private read(node: Subschema): Shape {
    if (typeof node === "boolean") return node ? ANYTHING : NOTHING;
    let shape = this.shapes.get(node);
    if (shape === undefined) {
      const parts = [...this.constraints(node)];
      shape = parts.length > 1 ? { kind: "allOf", parts } : (parts[0] ?? ANYTHING);
      this.shapes.set(node, shape);
    }
    return shape;
  }

  private *constraints(node: SchemaNode): Iterable<Shape> {
    const problem = node.has("$schema") ? node.dialectProblem : undefined;
    if (problem !== undefined) yield { kind: "unknown", problem, text: printJson(node.keywords) };
    for (const key of REFERENCE_KEYWORDS)
      if (node.has(key)) yield this.defer(node, key, () => this.read(node.target(key)));
    if (node.has("enum")) yield enumOf(node.list("enum"));
    if (node.has("const")) yield enumOf([node.keywords.get("const") as Json]);
    for (const kind of COMBINATIONS) if (node.has(kind)) yield { kind, parts: this.readList(node, kind) };
    if (node.has("not")) yield { kind: "not", excluded: this.read(node.schema("not")) };
    if (node.has("if")) {
      const [when, ifTrue, ifFalse] = ["if", "then", "else"].map((key) => this.read(node.schema(key)));
      yield { kind: "condition", when, ifTrue, ifFalse };
    }
    const type = node.keywords.get("type");
    if (Array.isArray(type)) yield { kind: "anyOf", parts: [...new Set(type)].map((each) => this.readAs(each, node)) };
    else if (type !== undefined) yield this.readAs(type, node);
    else for (const [kind, keys] of IMPLYING) if (keys.some((key) => node.has(key))) yield this.readAs(kind, node);
    if (!EVALUATING.some((key) => node.has(key))) return;
    for (const kind of ["object", "array"] as const) {
      const rest = this.readLater(node, UNEVALUATED[kind]);
      if (rest !== ANYTHING)
        yield { kind: "unevaluated", of: kind, rest, evaluation: this.readEvaluation(node, kind, false) };
    }
  }

  private readAs(kind: Json, node: SchemaNode): Shape {
    const isImplied = !node.has("type");
    switch (kind) {
      case "null":
      case "boolean":
        return { kind };
      case "integer":
      case "number":
        return { kind, isImplied, bounds: boundsOf(node, BOUNDS.number) };
      case "string": {
        const pattern = node.text("pattern");
        if (pattern !== undefined) checkPattern(pattern);
        return { kind, isImplied, bounds: boundsOf(node, BOUNDS.string), pattern, format: node.keywords.get("format") };
      }
      case "array": {
        const [tuple, rest] = itemKeywords(node);
        const [min, max] = ["minContains", "maxContains"].map((key) => this.readCount(node, key));
        const shape = this.readLater(node, "contains");
        return {
          kind,
          isImplied,
          bounds: boundsOf(node, BOUNDS.array),
          tuple: this.readList(node, tuple),
          additional: this.readRest(node, rest, kind),
          isUnique: node.keywords.get("uniqueItems") === true,
          contains: node.has("contains") ? { shape, min: min ?? 1, max: max ?? Number.POSITIVE_INFINITY } : undefined,
        };
      }
      case "object":
        return this.readObject(node);
      default:
        throw invalid("type", kind, "null, boolean, integer, number, string, array or object");
    }
  }

  private readObject(node: SchemaNode): ObjectShape {
    for (const [pattern] of node.members("patternProperties")) checkPattern(pattern);
    const lists = DEPENDENCIES.flatMap((key) => node.members(key)).filter(([, value]) => Array.isArray(value));
    const withDefault = node.members("properties").filter(([, value]) => value instanceof Map && value.has("default"));
    return {
      kind: "object",
      isImplied: !node.has("type"),
      bounds: boundsOf(node, BOUNDS.object),
      names: this.readLater(node, "propertyNames"),
      properties: this.readMembers(node, "properties"),
      patterns: this.readMembers(node, "patternProperties"),
      additional: this.readRest(node, "additionalProperties", "object"),
      required: namesIn(node.keywords.get("required") ?? [], "required"),
      withDefault: new Set(withDefault.map(([name]) => name)),
      dependentNames: new Map(lists.map(([name, value]) => [name, namesIn(value, `the dependency of ${name}`)])),
      dependentShapes: this.readMembers(node, ...DEPENDENCIES),
    };
  }

  /** Reads the schema of the other properties or items. If no other schema applies, all those are unevaluated. */
  private readRest(node: SchemaNode, keyword: string, of: "object" | "array"): Shape {
    if (node.has(keyword) || EVALUATING.some((key) => node.has(key))) return this.read(node.schema(keyword));
    return this.readLater(node, UNEVALUATED[of]);
  }

  private readCount(node: SchemaNode, keyword: string): number | undefined {
    const isSkipped = !this.isStrict && !(node.keywords.get(keyword) instanceof JsonNumber);
    return isSkipped ? undefined : boundOf(node, keyword)?.value;
  }

  /** Returns what a schema evaluates. Its own `unevaluated…` counts only if it is `isInner` to the schema that asks. */
  private readEvaluation(node: Subschema, of: "object" | "array", isInner = true): Evaluation {
    const known = isInner ? this.evaluations[of].get(node) : undefined;
    if (known !== undefined) return known;
    const [keys, patterns, contained, branches] = [new Set<string>(), new Set<string>(), [] as Shape[], [] as Branch[]];
    const evaluation = { keys, patterns, contained, branches, isComplete: false };
    if (typeof node === "boolean") return evaluation;
    if (isInner) this.evaluations[of].set(node, evaluation);
    const [tuple, rest] = itemKeywords(node);
    evaluation.isComplete =
      node.has(of === "array" ? rest : "additionalProperties") || (isInner && node.has(UNEVALUATED[of]));
    const add = (when: Shape, inner: Subschema): void =>
      void branches.push({ when, evaluation: this.readEvaluation(inner, of) });
    this.defer(node, UNEVALUATED[of], () => {
      if (of === "array") {
        for (const at of node.list(tuple).keys()) keys.add(String(at));
        if (node.has("contains")) contained.push(this.readLater(node, "contains"));
      } else {
        for (const [name] of node.members("properties")) keys.add(name);
        for (const [pattern] of node.members("patternProperties")) patterns.add(pattern);
        for (const [name, each] of node.namedSchemas("dependentSchemas")) add({ kind: "present", name }, each);
      }
      for (const each of [...node.schemas("anyOf"), ...node.schemas("oneOf")]) add(this.read(each), each);
      if (node.has("if")) {
        const condition = this.read(node.schema("if"));
        for (const key of ["if", "then"]) add(condition, node.schema(key));
        add({ kind: "not", excluded: condition }, node.schema("else"));
      }
      for (const each of node.conjuncts()) add(ANYTHING, each);
      return ANYTHING;
    });
    return evaluation;
  }

  private readList(node: SchemaNode, keyword: string): Shape[] {
    return node.schemas(keyword).map((each) => this.read(each));
  }

  private readMembers(node: SchemaNode, ...keywords: string[]): Map<string, Shape> {
    return new Map(keywords.flatMap((key) => node.namedSchemas(key)).map(([name, each]) => [name, this.read(each)]));
  }
}

/** Returns the keywords for the first items and for the others, which differ between the drafts. */
export function itemKeywords(node: SchemaNode): [tuple: string, rest: string] {
  return Array.isArray(node.keywords.get("items")) ? ["items", "additionalItems"] : ["prefixItems", "items"];
}

function enumOf(values: readonly Json[]): Shape {
  return { kind: "enum", values: new Set(values.map(canonicalText)) };
}

/** Returns the same text for equal values, however they are written. */
export function canonicalText(json: Json): string {
  return printJson(withSortedKeys(json), ({ isInteger, text, value }) => (isInteger ? text : String(value)));
}

function boundsOf(node: SchemaNode, keys: readonly string[]): Bounds {
  const bounds = new Map<string, ExactNumber>();
  for (const key of keys) {
    const bound = boundOf(node, key);
    if (bound !== undefined) bounds.set(key, exactNumber(bound.text));
  }
  return bounds;
}

/** Returns the value of a numeric keyword. Throws a `SchemaError` if it is not a number. */
export function boundOf({ keywords: json }: SchemaNode, key: string): JsonNumber | undefined {
  let value = json.get(key);
  // In draft 4, these keywords are flags of `minimum` and `maximum`.
  if (typeof value === "boolean" && key.startsWith("exclusive"))
    value = value ? json.get(key.replace("exclusiveM", "m")) : undefined;
  if (value === undefined || value instanceof JsonNumber) return value;
  throw invalid(key, value, "a number");
}

function checkPattern(pattern: string): void {
  // Java's clients also use inline flags, atomic groups and possessive quantifiers.
  const portable = pattern
    .replace(/\(\?[a-zU-]{1,9}\)/g, "")
    .replace(/\(\?(?:>|[a-zU-]{1,9}:)/g, "(?:")
    .replace(/([*+?}])\+/g, "$1");
  try {
    new RegExp(portable);
  } catch {
    throw invalid("pattern", pattern, "a regular expression");
  }
}

function namesIn(value: Json, what: string): Set<string> {
  return new Set(requireStrings(value, what));
}
