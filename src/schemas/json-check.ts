import type { OutputUnit, Schema, SchemaDraft } from "@cfworker/json-schema";
import { abbreviatedJson, EncodingError, type Reference } from "./typed-value.js";

/**
 * Drafts of JSON Schema, by the text that identifies them in `$schema`. Confluent's serializers use
 * draft 7 if `$schema` is missing.
 */
const DRAFTS: readonly (readonly [named: string, draft: SchemaDraft])[] = [
  ["2020-12", "2020-12"],
  ["2019-09", "2019-09"],
  ["draft-04", "4"],
];

/**
 * Returns a function that throws an `EncodingError` if a value does not match the JSON Schema in
 * `text`. Throws an `EncodingError` itself if the schema is invalid.
 */
export async function jsonValidator(text: string, references: readonly Reference[]): Promise<(value: unknown) => void> {
  const { Validator } = await import("@cfworker/json-schema");
  const schema = parseSchema(text);
  const named = String((schema as { $schema?: unknown }).$schema);
  const draft = DRAFTS.find(([each]) => named.includes(each))?.[1] ?? "7";
  const validator = new Validator(schema, draft, false);
  for (const each of references) validator.addSchema(parseSchema(each.text), each.name);
  return (value) => {
    let errors: readonly OutputUnit[];
    try {
      ({ errors } = validator.validate(value));
    } catch (error) {
      // For example, the schema contains a reference that cannot be resolved.
      throw new EncodingError(`The schema cannot be used: ${(error as Error).message.split("\n", 1)[0]}`);
    }
    if (errors.length > 0) throw toEncodingError(errors, value);
  };
}

function parseSchema(text: string): Schema {
  try {
    return JSON.parse(text) as Schema;
  } catch (error) {
    throw new EncodingError(`The schema is not valid JSON: ${(error as Error).message}.`);
  }
}

/**
 * Returns the error for the innermost invalid value. The validator also reports all enclosing
 * values.
 */
function toEncodingError(errors: readonly OutputUnit[], value: unknown): EncodingError {
  const depth = ({ instanceLocation }: OutputUnit): number => instanceLocation.split("/").length;
  const deepest = Math.max(...errors.map(depth));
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
