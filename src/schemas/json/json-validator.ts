import { type OutputUnit, type SchemaObject, Validator } from "@cfworker/json-schema";
import { type Json, JsonNumber } from "../json-tree.ts";
import { withTimeLimit } from "../time-limit.ts";
import { EncodingError, throwTooSlow } from "../typed-value.ts";
import { costDegree } from "./json-costs.ts";
import { toEncodingError } from "./json-errors.ts";
import { REFERENCE_KEYWORDS, type SchemaNode, type Subschema, UnsupportedError } from "./json-nodes.ts";
import { BOUNDS, boundsOf, itemKeywords } from "./json-shapes.ts";
import { unicodePattern } from "./unicode-pattern.ts";

const DATA_KEYWORDS = ["type", "const", "enum", "required", "dependentRequired", "uniqueItems"];
const NUMBER_KEYWORDS = [...Object.values(BOUNDS).flat(), "minContains", "maxContains"];
const SCHEMA_KEYWORDS = [
  ...["not", "propertyNames", "additionalProperties", "unevaluatedProperties"],
  ...["contains", "unevaluatedItems"],
];
/** Keywords besides those of `inPlaceSchemas` through which several schemas can apply to one value. */
const OVERLAPPING_KEYWORDS = ["not", "patternProperties", "dependencies", "contains"];
/** A value that takes at most this many steps gets no time limit, which costs twenty times as much as a usual check. */
const CHEAP_STEPS = 1e8;
/** Matches the library's error for a reference to a schema that it does not have. */
const UNRESOLVED = /^Unresolved \$ref "([^"]*)"/;
const HOST_LABEL = /^(?!-)[a-z\d-]{1,63}(?<!-)$/i;
const MAX_HOST_CHARS = 253;
const FORMATS = { hostname: isHostName };

/** Checks values against a JSON Schema and its parts. */
export class JsonValidator {
  private readonly validator = new Validator(true, { defaultDraft: "2020-12", shortCircuit: false, formats: FORMATS });
  /** The address of each schema that was checked against, or that a reference points to. */
  private readonly addresses = new Map<Subschema, string>();
  /** The schemas that have an address, but are not converted yet. */
  private readonly pending: [string, Subschema][] = [];
  /** Why the library has no schema at an address. That matters only to a value which reaches it. */
  private readonly problems = new Map<string, Error>();
  private count = 0;
  private references = 0;
  /** The highest `costDegree` of the converted schemas. */
  private degree = 1;

  /**
   * Throws an `EncodingError` if the value does not match, reaches a part that cannot be checked, or takes too long for
   * the `size` of its text.
   */
  check(schema: Subschema, value: unknown, size: number): void {
    const errors = this.errorsOf(schema, value, size);
    if (errors.length > 0) throw toEncodingError(errors, value);
  }

  /** Returns whether the value matches; false also if that cannot be checked, for which `check` gives the reason. */
  accepts(schema: Subschema, value: unknown): boolean {
    try {
      return this.errorsOf(schema, value, String(value).length).length === 0;
    } catch (error) {
      if (!(error instanceof EncodingError)) throw error;
      return false;
    }
  }

  private errorsOf(schema: Subschema, value: unknown, size: number): OutputUnit[] {
    const address = this.addressOf(() => schema);
    this.addPending();
    const validate = (): OutputUnit[] => this.errorsAt(address, value);
    return Math.max(2, size) ** this.degree > CHEAP_STEPS ? withTimeLimit(size, validate, throwTooSlow) : validate();
  }

  private errorsAt(address: string, value: unknown): OutputUnit[] {
    try {
      const problem = this.problems.get(address);
      if (problem !== undefined) throw problem;
      return this.validator.validateAt(value, address).errors.map((each) => this.withExpectedValues(each));
    } catch (error) {
      // For example, the schema contains a reference that cannot be resolved.
      const { message } = this.problems.get(UNRESOLVED.exec((error as Error).message)?.[1] ?? "") ?? (error as Error);
      throw new EncodingError(`The schema cannot be used: ${message.split("\n", 1)[0]}.`);
    }
  }

  /** The library's errors for `const` and `enum` do not say what is allowed. */
  private withExpectedValues(unit: OutputUnit): OutputUnit {
    const { keyword, absoluteKeywordLocation: location = "" } = unit;
    if (keyword !== "const" && keyword !== "enum") return unit;
    const schema = this.validator.resolve(location.replace(/#?\/\w+$/, "")) as SchemaObject;
    const expected = `${keyword === "enum" ? "any of " : ""}${JSON.stringify(schema[keyword])}`;
    return { ...unit, error: `Instance does not match ${expected}.` };
  }

  /** Returns the address of a schema, which `addPending` converts later, because references may form cycles. */
  private addressOf(find: () => Subschema): string {
    const unused = `schema://holdfast/${this.count}`;
    try {
      const schema = find();
      const known = this.addresses.get(schema);
      if (known !== undefined) return known;
      this.addresses.set(schema, unused);
      this.pending.push([unused, schema]);
    } catch (error) {
      this.problems.set(unused, error as Error);
    }
    this.count++;
    return unused;
  }

  private addPending(): void {
    for (const [address, schema] of this.pending) {
      try {
        this.validator.addSchema(this.convert(schema), { retrievalURI: address });
      } catch (error) {
        this.problems.set(address, error as Error);
      }
    }
    this.pending.length = 0;
  }

  /** Converts a schema of any draft to draft 2020-12 without dynamic references, which the nodes have resolved. */
  private convert(node: Subschema): SchemaObject {
    // An empty `enum` lets the errors treat the schema `false` like any other list of values.
    if (typeof node === "boolean") return node ? {} : { enum: [] };
    if (node.dialectProblem !== undefined) throw new UnsupportedError(node.dialectProblem);
    const earlierReferences = this.references;
    const schema: Record<string, unknown> = Object.fromEntries(boundsOf(node, NUMBER_KEYWORDS));
    for (const key of DATA_KEYWORDS) if (node.has(key)) schema[key] = plainValue(node.keywords.get(key) as Json);
    for (const key of SCHEMA_KEYWORDS) if (node.has(key)) schema[key] = this.convert(node.schema(key));
    if (node.has("format") && !node.annotatesFormat) schema.format = String(node.keywords.get("format"));
    if (node.has("pattern")) schema.pattern = unicodePattern(node.text("pattern") as string);
    const [tuple, rest] = itemKeywords(node);
    if (node.has(tuple)) schema.prefixItems = this.convertList(node, tuple);
    if (node.has(rest)) schema.items = this.convert(node.schema(rest));
    if (node.has("properties")) schema.properties = this.convertMembers(node, "properties");
    if (node.has("patternProperties"))
      schema.patternProperties = this.convertMembers(node, "patternProperties", unicodePattern);
    if (node.has("dependencies")) {
      const lists = node.members("dependencies").filter(([, value]) => Array.isArray(value));
      schema.dependencies = { ...(plainValue(new Map(lists)) as object), ...this.convertMembers(node, "dependencies") };
    }
    // Only within `allOf` does the library hide from a schema's `unevaluated…` what its neighbours have evaluated.
    const allOf = [...this.inPlaceSchemas(node)];
    if (allOf.length > 0) schema.allOf = allOf;
    // References that apply to the same value can double the time at each level.
    const overlaps = allOf.length > 0 || OVERLAPPING_KEYWORDS.some((key) => node.has(key));
    const multiplies = overlaps && this.references - earlierReferences > 1;
    this.degree = multiplies ? Number.POSITIVE_INFINITY : Math.max(this.degree, costDegree(node));
    return schema as SchemaObject;
  }

  /** Yields a schema for each keyword that applies other schemas to the same value. */
  private *inPlaceSchemas(node: SchemaNode): Iterable<SchemaObject> {
    for (const keyword of REFERENCE_KEYWORDS.filter((each) => node.has(each))) {
      this.references++;
      yield { $ref: this.addressOf(() => node.target(keyword)) };
    }
    yield* this.convertList(node, "allOf");
    for (const key of ["anyOf", "oneOf"]) if (node.has(key)) yield { [key]: this.convertList(node, key) };
    for (const [name, each] of node.namedSchemas("dependentSchemas"))
      yield { dependentSchemas: { [name]: this.convert(each) } };
    if (node.has("if"))
      yield Object.fromEntries(["if", "then", "else"].map((key) => [key, this.convert(node.schema(key))]));
  }

  private convertList(node: SchemaNode, keyword: string): SchemaObject[] {
    return node.schemas(keyword).map((each) => this.convert(each));
  }

  private convertMembers(
    node: SchemaNode,
    keyword: string,
    rename = (name: string) => name,
  ): Record<string, SchemaObject> {
    return Object.fromEntries(node.namedSchemas(keyword).map(([name, each]) => [rename(name), this.convert(each)]));
  }
}

/** Follows RFC 1123. The library also applies the rules of international names, which reject `db--1.example.com`. */
function isHostName(text: string): boolean {
  const name = text.replace(/\.$/, "");
  return name.length <= MAX_HOST_CHARS && name.split(".").every((label) => HOST_LABEL.test(label));
}

function plainValue(json: Json): unknown {
  if (json instanceof JsonNumber) return json.value;
  if (Array.isArray(json)) return json.map(plainValue);
  return json instanceof Map ? Object.fromEntries(Array.from(json, ([name, each]) => [name, plainValue(each)])) : json;
}
