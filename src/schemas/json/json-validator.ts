import { format, type OutputUnit, type Schema, validate } from "@cfworker/json-schema";
import { type Json, JsonNumber } from "../json-tree.js";
import { EncodingError } from "../typed-value.js";
import { toEncodingError } from "./json-errors.js";
import { REFERENCE_KEYWORDS, type SchemaNode, type Subschema, UnsupportedError } from "./json-nodes.js";
import { BOUNDS, boundsOf } from "./json-shapes.js";
import { unicodePattern } from "./unicode-pattern.js";

const DATA_KEYWORDS = ["type", "const", "enum", "required", "dependentRequired", "uniqueItems"];
const NUMBER_KEYWORDS = [...Object.values(BOUNDS).flat(), "minContains", "maxContains"];
const SCHEMA_KEYWORDS = [
  ...["not", "propertyNames", "additionalProperties", "unevaluatedProperties"],
  ...["contains", "additionalItems", "unevaluatedItems"],
];

// The library lacks the international formats, which also allow characters beyond ASCII.
for (const [name, plain] of Object.entries({
  iri: "uri",
  "iri-reference": "uri-reference",
  "idn-email": "email",
  "idn-hostname": "hostname",
}))
  format[name] = (text) => format[plain](text.replace(/[\u{a0}-\u{10ffff}]/gu, "x"));

/** Checks values against a JSON Schema and its parts. */
export class JsonValidator {
  private readonly converted = new Map<SchemaNode, Schema>();
  private readonly targets: Record<string, Schema> = {};
  private references = 0;

  /** Throws an `EncodingError` if the value does not match, or if it reaches a part that cannot be checked. */
  check(schema: Subschema, value: unknown): void {
    const errors = this.errorsOf(schema, value);
    if (errors.length > 0) throw toEncodingError(errors, value);
  }

  /** Returns whether the value matches; false also if that cannot be checked, for which `check` gives the reason. */
  accepts(schema: Subschema, value: unknown): boolean {
    try {
      return this.errorsOf(schema, value).length === 0;
    } catch (error) {
      if (!(error instanceof EncodingError)) throw error;
      return false;
    }
  }

  private errorsOf(schema: Subschema, value: unknown): OutputUnit[] {
    try {
      return validate(value, this.convert(schema), "2020-12", this.targets, false).errors;
    } catch (error) {
      // For example, the schema contains a reference that cannot be resolved.
      throw new EncodingError(`The schema cannot be used: ${(error as Error).message.split("\n", 1)[0]}.`);
    }
  }

  /** Converts a schema of any draft to draft 2020-12 without dynamic references, which the library lacks. */
  private convert(node: Subschema): Schema {
    // The library reports no location for the schema `false`.
    if (typeof node === "boolean") return node ? {} : { enum: [] };
    let schema = this.converted.get(node);
    if (schema !== undefined) return schema;
    if (node.dialectProblem !== undefined) throw new UnsupportedError(node.dialectProblem);
    schema = Object.fromEntries(boundsOf(node, NUMBER_KEYWORDS)) as Schema;
    for (const key of DATA_KEYWORDS) if (node.has(key)) schema[key] = plainValue(node.keywords.get(key) as Json);
    for (const key of SCHEMA_KEYWORDS) if (node.has(key)) schema[key] = this.convert(node.schema(key));
    if (node.has("format") && !node.annotatesFormat) schema.format = String(node.keywords.get("format"));
    if (node.has("pattern")) schema.pattern = unicodePattern(node.text("pattern") as string);
    if (node.has("prefixItems")) schema.prefixItems = this.convertList(node, "prefixItems");
    if (Array.isArray(node.keywords.get("items"))) schema.items = this.convertList(node, "items");
    else if (node.has("items")) schema.items = this.convert(node.schema("items"));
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
    this.converted.set(node, schema);
    return schema;
  }

  /** Yields a schema for each keyword that applies other schemas to the same value. */
  private *inPlaceSchemas(node: SchemaNode): Iterable<Schema> {
    for (const keyword of REFERENCE_KEYWORDS) if (node.has(keyword)) yield this.reference(() => node.target(keyword));
    yield* this.convertList(node, "allOf");
    for (const key of ["anyOf", "oneOf"]) if (node.has(key)) yield { [key]: this.convertList(node, key) };
    for (const [name, each] of node.namedSchemas("dependentSchemas"))
      yield { dependentSchemas: { [name]: this.convert(each) } };
    if (!node.has("if")) return;
    const condition = this.convert(node.schema("if"));
    const outcomes = Object.fromEntries(["then", "else"].map((key) => [key, this.convert(node.schema(key))]));
    yield { if: condition };
    // The double negation hides from `then` what the condition has evaluated.
    yield { if: { not: { not: condition } }, ...outcomes };
  }

  /** Returns a reference whose target is converted on first use, because references may form cycles. */
  private reference(target: () => Subschema): Schema {
    const address = String(this.references++);
    const get = (): string => {
      this.targets[address] ??= this.convert(target());
      return address;
    };
    // The library expects the resolved address in this hidden property.
    return Object.defineProperty({ $ref: address }, "__absolute_ref__", { get });
  }

  private convertList(node: SchemaNode, keyword: string): Schema[] {
    return node.schemas(keyword).map((each) => this.convert(each));
  }

  private convertMembers(node: SchemaNode, keyword: string, rename = (name: string) => name): Record<string, Schema> {
    return Object.fromEntries(node.namedSchemas(keyword).map(([name, each]) => [rename(name), this.convert(each)]));
  }
}

function plainValue(json: Json): unknown {
  if (json instanceof JsonNumber) return json.value;
  if (Array.isArray(json)) return json.map(plainValue);
  return json instanceof Map ? Object.fromEntries(Array.from(json, ([name, each]) => [name, plainValue(each)])) : json;
}
