import { readFileSync } from "node:fs";
import { resolve } from "node:path";
import type { RegistryAccess } from "../../admin/registry/registry-access.ts";
import { detectSchemaType, parseReference } from "../../admin/registry/schema-choice.ts";
import { registerIfNew, type WantedSchema } from "../../admin/registry/wanted-schemas.ts";
import { decodeTextFile } from "../../core/config/file-text.ts";
import { messageOf } from "../../runtime/failure.ts";
import { parseMembers } from "../../schemas/json-text.ts";
import { COMPATIBILITY_LEVELS } from "../../schemas/levels.ts";
import { HoldfastError } from "../error.ts";
import { invalidValue, isPlainObject } from "../options.ts";
import { requireFields } from "../secure-options.ts";

const FIELDS = ["subject", "schema", "file", "type", "references", "compatibility"];
const TYPES = ["AVRO", "PROTOBUF", "JSON"] as const;
const CODE = "INVALID_OPTION";

/** Parses an item of `schemas`, whose `file` is relative to `folder`. Throws a `HoldfastError` if it is invalid. */
export function parseSeedSchema(place: string, text: string, folder: string): WantedSchema {
  const given: unknown = JSON.parse(text);
  if (!isPlainObject(given) || "schema" in given === "file" in given)
    throw invalidValue(place, given, "an object with a `subject`, and either `schema` or `file`");
  requireFields(place, given, FIELDS, CODE);
  const [file, named, compatibility] = ["file", "type", "compatibility"].map((name) =>
    optionalText(`${place}.${name}`, given[name]),
  );
  const inline = typeof given.schema === "string" ? given.schema : (parseMembers(text).get("schema") as string);
  const schema = file === undefined ? inline : readSchemaFile(place, resolve(folder, file));
  const type =
    named === undefined ? detectSchemaType(schema, file) : TYPES.find((each) => each === named.toUpperCase());
  if (!type) throw invalidValue(`${place}.type`, named, '"avro", "protobuf" or "json"');
  if (compatibility !== undefined && !COMPATIBILITY_LEVELS.includes(compatibility))
    throw invalidValue(`${place}.compatibility`, compatibility, `one of ${COMPATIBILITY_LEVELS.join(", ")}`);
  const { references: targets = {} } = given;
  if (!isPlainObject(targets)) throw invalidValue(`${place}.references`, targets, "an object with subjects by name");
  const references = Object.entries(targets).map(([name, target]) =>
    parseReference(name, requireText(`${place}.references.${name}`, target)),
  );
  return { subject: requireText(`${place}.subject`, given.subject), type, schema, references, compatibility };
}

/** Registers the schemas in order. A schema that its subject has or has had changes nothing. */
export async function registerSchemas(schemas: readonly WantedSchema[], access: RegistryAccess): Promise<void> {
  const { subjects } = new (await import("../../admin/registry/schema-registry.ts")).SchemaRegistry(access);
  for (const each of schemas) await registerIfNew(subjects, each);
}

export function optionalText(place: string, value: unknown): string | undefined {
  return value === undefined ? undefined : requireText(place, value);
}

function requireText(place: string, value: unknown): string {
  if (typeof value === "string" && value !== "") return value;
  throw invalidValue(place, value, "a string that is not empty");
}

function readSchemaFile(place: string, path: string): string {
  try {
    return decodeTextFile(readFileSync(path));
  } catch (error) {
    throw new HoldfastError(CODE, `${place}.file ${path} cannot be read: ${messageOf(error)}.`);
  }
}
