import {
  invalid,
  type Json,
  JsonNumber,
  type JsonObject,
  printJson,
  requireStrings,
  withSortedKeys,
} from "../json-tree.js";
import { Budget } from "../limits.js";
import type { Reference } from "../typed-value.js";
import { JsonDocuments } from "./json-documents.js";

/** Numeric keywords, such as `maxLength`, and their values. */
export type Bounds = ReadonlyMap<string, number>;

export interface ObjectShape {
  readonly kind: "object";
  readonly bounds: Bounds;
  readonly properties: ReadonlyMap<string, Shape>;
  readonly patterns: ReadonlyMap<string, Shape>;
  readonly additional: Shape;
  readonly required: ReadonlySet<string>;
  readonly withDefault: ReadonlySet<string>;
  readonly dependentNames: ReadonlyMap<string, ReadonlySet<string>>;
  readonly dependentShapes: ReadonlyMap<string, Shape>;
}

export interface ArrayShape {
  readonly kind: "array";
  readonly bounds: Bounds;
  readonly tuple: readonly Shape[];
  /** Shape of the items after the tuple. */
  readonly additional: Shape;
  readonly isUnique: boolean;
}

export interface CombinedShape {
  readonly kind: (typeof COMBINATIONS)[number];
  readonly parts: readonly Shape[];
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
  | { readonly kind: "anything" | "nothing" | "null" | "boolean" | "condition" }
  | { readonly kind: "number" | "integer"; readonly bounds: Bounds }
  | { readonly kind: "string"; readonly bounds: Bounds; readonly pattern: string | undefined }
  | { readonly kind: "enum"; readonly values: ReadonlySet<string> }
  | { readonly kind: "not"; readonly excluded: Shape };

export interface JsonSchemaFile {
  readonly json: Json;
  readonly root: Shape;
}

const ANYTHING: Shape = { kind: "anything" };
const NOTHING: Shape = { kind: "nothing" };
const COMBINATIONS = ["allOf", "anyOf", "oneOf"] as const;
const BOUNDS = {
  array: ["minItems", "maxItems"],
  object: ["minProperties", "maxProperties"],
  number: ["minimum", "maximum", "exclusiveMinimum", "exclusiveMaximum", "multipleOf"],
  string: ["minLength", "maxLength"],
};
const DEPENDENCIES = ["dependencies", "dependentRequired", "dependentSchemas"];
/** Keywords that imply a type if a schema names none. */
const IMPLYING = Object.entries({
  array: [...BOUNDS.array, "items", "prefixItems", "additionalItems", "uniqueItems", "contains"],
  object: [...BOUNDS.object, ...DEPENDENCIES, "properties", "required", "patternProperties", "additionalProperties"],
  number: BOUNDS.number,
  string: [...BOUNDS.string, "pattern", "format"],
});

/** Parses a JSON Schema of any draft from 4 to 2020-12. Throws a `SchemaError` if it is invalid. */
export function parseJsonSchema(text: string, references: readonly Reference[]): JsonSchemaFile {
  const documents = new JsonDocuments(text, references, new Budget());
  return { json: documents.root, root: new ShapeReader(documents).readAll() };
}

class ShapeReader {
  private readonly documents: JsonDocuments;
  /** Whether keywords next to `$ref` apply, as they do from draft 2019-09 on. */
  private readonly hasRefSiblings: boolean;
  private readonly shapes = new Map<JsonObject, Shape>();
  private readonly refs: [RefShape, Json][] = [];

  constructor(documents: JsonDocuments) {
    this.documents = documents;
    this.hasRefSiblings = documents.root instanceof Map && /draft\/20/.test(String(documents.root.get("$schema")));
  }

  readAll(): Shape {
    const root = this.read(this.documents.root, "the schema");
    // The list grows while the targets are read.
    for (const [ref, target] of this.refs) ref.target = this.read(target, "the target of a $ref");
    return root;
  }

  private read(json: Json | undefined, what: string): Shape {
    if (json === undefined || typeof json === "boolean") return json === false ? NOTHING : ANYTHING;
    if (!(json instanceof Map)) throw invalid(what, json, "an object, true or false");
    let shape = this.shapes.get(json);
    if (shape === undefined) {
      const parts = [...this.constraints(json)];
      shape = parts.length > 1 ? { kind: "allOf", parts } : (parts[0] ?? ANYTHING);
      this.shapes.set(json, shape);
    }
    return shape;
  }

  private *constraints(json: JsonObject): Iterable<Shape> {
    const ref = textAt(json, "$ref");
    if (ref !== undefined) {
      const shape: RefShape = { kind: "ref", target: ANYTHING };
      this.refs.push([shape, this.documents.resolve(json, ref)]);
      yield shape;
      if (!this.hasRefSiblings) return;
    }
    if (json.has("enum")) yield enumOf(listAt(json, "enum"));
    if (json.has("const")) yield enumOf([json.get("const") as Json]);
    for (const kind of COMBINATIONS) if (json.has(kind)) yield { kind, parts: this.readList(json, kind) };
    if (json.has("not")) yield { kind: "not", excluded: this.read(json.get("not"), "not") };
    if (json.has("if")) {
      for (const key of ["if", "then", "else"]) this.read(json.get(key), key);
      yield { kind: "condition" };
    }
    const type = json.get("type");
    if (Array.isArray(type)) yield { kind: "anyOf", parts: [...new Set(type)].map((each) => this.readAs(each, json)) };
    else if (type !== undefined) yield this.readAs(type, json);
    else for (const [kind, keys] of IMPLYING) if (keys.some((key) => json.has(key))) yield this.readAs(kind, json);
  }

  private readAs(kind: Json, json: JsonObject): Shape {
    switch (kind) {
      case "null":
      case "boolean":
        return { kind };
      case "integer":
      case "number":
        return { kind, bounds: boundsOf(json, BOUNDS.number) };
      case "string": {
        const pattern = textAt(json, "pattern");
        if (pattern !== undefined) checkPattern(pattern);
        return { kind, bounds: boundsOf(json, BOUNDS.string), pattern };
      }
      case "array": {
        const [tuple, rest] = Array.isArray(json.get("items"))
          ? ["items", "additionalItems"]
          : ["prefixItems", "items"];
        return {
          kind,
          bounds: boundsOf(json, BOUNDS.array),
          tuple: this.readList(json, tuple),
          additional: this.read(json.get(rest), rest),
          isUnique: json.get("uniqueItems") === true,
        };
      }
      case "object":
        return this.readObject(json);
      default:
        throw invalid("type", kind, "null, boolean, integer, number, string, array or object");
    }
  }

  private readObject(json: JsonObject): ObjectShape {
    const properties = membersAt(json, "properties");
    const patterns = membersAt(json, "patternProperties");
    for (const [pattern] of patterns) checkPattern(pattern);
    const dependencies = DEPENDENCIES.flatMap((key) => membersAt(json, key));
    const lists = dependencies.filter(([, value]) => Array.isArray(value));
    const withDefault = properties.filter(([, value]) => value instanceof Map && value.has("default"));
    return {
      kind: "object",
      bounds: boundsOf(json, BOUNDS.object),
      properties: this.readMembers(properties),
      patterns: this.readMembers(patterns),
      additional: this.read(json.get("additionalProperties"), "additionalProperties"),
      required: namesIn(json.get("required") ?? [], "required"),
      withDefault: new Set(withDefault.map(([name]) => name)),
      dependentNames: new Map(lists.map(([name, value]) => [name, namesIn(value, `the dependency of ${name}`)])),
      dependentShapes: this.readMembers(dependencies.filter(([, value]) => !Array.isArray(value))),
    };
  }

  private readList(json: JsonObject, key: string): Shape[] {
    return listAt(json, key).map((each) => this.read(each, `an item of ${key}`));
  }

  private readMembers(members: readonly [string, Json][]): Map<string, Shape> {
    return new Map(members.map(([name, value]) => [name, this.read(value, `the schema of ${name}`)]));
  }
}

function enumOf(values: readonly Json[]): Shape {
  const printNumber = ({ isInteger, text, value }: JsonNumber): string => (isInteger ? text : String(value));
  return { kind: "enum", values: new Set(values.map((each) => printJson(withSortedKeys(each), printNumber))) };
}

function boundsOf(json: JsonObject, keys: readonly string[]): Bounds {
  const bounds = new Map<string, number>();
  for (const key of keys) {
    let value = json.get(key);
    // In draft 4, these keywords are flags of `minimum` and `maximum`.
    if (typeof value === "boolean" && key.startsWith("exclusive"))
      value = value ? json.get(key.replace("exclusiveM", "m")) : undefined;
    if (value instanceof JsonNumber) bounds.set(key, value.value);
    else if (value !== undefined) throw invalid(key, value, "a number");
  }
  return bounds;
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

function textAt(json: JsonObject, key: string): string | undefined {
  const value = json.get(key);
  if (value === undefined || typeof value === "string") return value;
  throw invalid(key, value, "a string");
}

function listAt(json: JsonObject, key: string): Json[] {
  const value = json.get(key) ?? [];
  if (Array.isArray(value)) return value;
  throw invalid(key, value, "a list");
}

function membersAt(json: JsonObject, key: string): [string, Json][] {
  const value = json.get(key);
  if (value === undefined || value instanceof Map) return [...(value ?? [])];
  throw invalid(key, value, "an object");
}

function namesIn(value: Json, what: string): Set<string> {
  return new Set(requireStrings(value, what));
}
