import { type OutputUnit, type Schema, type SchemaDraft, validate } from "@cfworker/json-schema";
import { type Json, JsonNumber, type JsonObject } from "../json-tree.js";
import { Budget } from "../limits.js";
import { abbreviatedJson, EncodingError, isObject, type Reference } from "../typed-value.js";
import { JsonDocuments } from "./json-documents.js";
import { unicodePattern } from "./unicode-pattern.js";

/**
 * Drafts of JSON Schema, by the text that identifies them in `$schema`. Confluent's serializers use
 * draft 7 if `$schema` is missing.
 */
const DRAFTS: readonly (readonly [named: string, draft: SchemaDraft])[] = [
  ["2020-12", "2020-12"],
  ["2019-09", "2019-09"],
  ["draft-04", "4"],
];
/** The hidden properties in which the library expects the resolved address of a reference. */
const ADDRESS_PROPERTIES = { $ref: "__absolute_ref__", $recursiveRef: "__absolute_recursive_ref__" };

/** Returns a function that throws an `EncodingError` if a value does not match the JSON Schema in `text`. */
export function jsonValidator(text: string, references: readonly Reference[]): (value: unknown) => void {
  const documents = new JsonDocuments(text, references, new Budget());
  const converted = new Map<JsonObject, object>();
  const targets: Record<string, Schema> = {};

  /** Converts a schema for the library. Its references resolve as they do in the registry. */
  function convert(json: Json, isData = false): unknown {
    if (json instanceof JsonNumber) return json.value;
    if (Array.isArray(json)) return json.map((each) => convert(each, isData));
    if (!(json instanceof Map)) return json;
    if (converted.has(json)) return converted.get(json);
    const object = Object.fromEntries(
      Array.from(json, ([name, each]) => [name, convert(each, isData || name === "const" || name === "enum")]),
    );
    converted.set(json, object);
    if (!isData) convertPatterns(object);
    for (const [keyword, property] of Object.entries(ADDRESS_PROPERTIES)) {
      const [ref, address] = [json.get(keyword), keyword + converted.size];
      if (typeof ref !== "string") continue;
      const get = (): string => {
        targets[address] ??= convert(documents.resolve(json, ref)) as Schema;
        return address;
      };
      Object.defineProperty(object, property, { get });
    }
    return object;
  }

  const schema = convert(documents.root) as Schema;
  const draft = DRAFTS.find(([each]) => String(schema?.$schema).includes(each))?.[1] ?? "7";
  return (value) => {
    let errors: readonly OutputUnit[];
    try {
      ({ errors } = validate(value, schema, draft, targets, false));
    } catch (error) {
      // For example, the schema contains a reference that cannot be resolved.
      throw new EncodingError(`The schema cannot be used: ${(error as Error).message.split("\n", 1)[0]}`);
    }
    if (errors.length > 0) throw toEncodingError(errors, value);
  };
}

function convertPatterns(schema: Record<string, unknown>): void {
  const { pattern, patternProperties } = schema;
  if (typeof pattern === "string") schema.pattern = unicodePattern(pattern);
  if (!isObject(patternProperties)) return;
  const members = Object.entries(patternProperties).map(([name, each]) => [unicodePattern(name), each]);
  schema.patternProperties = Object.fromEntries(members);
}

/**
 * Returns the error for the innermost invalid value. The validator also reports all enclosing
 * values.
 */
function toEncodingError(errors: readonly OutputUnit[], value: unknown): EncodingError {
  const depth = ({ instanceLocation }: OutputUnit): number => instanceLocation.split("/").length;
  const deepest = errors.reduce((max, each) => Math.max(max, depth(each)), 0);
  const { error, instanceLocation } = errors.findLast((each) => depth(each) === deepest) as OutputUnit;
  const names = instanceLocation
    .split("/")
    .slice(1)
    .map((each) => decodeURIComponent(each).replaceAll("~1", "/").replaceAll("~0", "~"));
  let found = value;
  let place = "";
  for (const name of names) {
    place += Array.isArray(found) ? `[${name}]` : place === "" ? name : `.${name}`;
    found = (found as Record<string, unknown>)?.[name];
  }
  const shown = found === undefined ? "missing" : abbreviatedJson(found);
  return new EncodingError(`${place === "" ? "The value" : place} is ${shown}. ${error}`);
}
