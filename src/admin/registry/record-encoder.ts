import { isUtf8 } from "node:buffer";
import type { RecordInput } from "../../core/protocol/records/builder.ts";
import { ExitCode, Failure } from "../../runtime/failure.ts";
import { findRepeatedName } from "../../schemas/json-text.ts";
import type { Outline } from "../../schemas/outline.ts";
import { type SchemaPart, splitSchemaId } from "../../schemas/schema-id.ts";
import { DecodingError } from "../../schemas/shown-value.ts";
import { EncodingError } from "../../schemas/typed-value.ts";
import type { RegistryAccess } from "./registry-access.ts";
import { parseSchemaChoice } from "./schema-choice.ts";
import { type SchemaEncoder, SchemaRegistry } from "./schema-registry.ts";

const UTF8 = new TextDecoder();

/** Encodes the JSON in a record's key and value. Throws a `Failure` that names the record as `place`. */
export type RecordEncoder = <R extends RecordInput>(record: R, place: string) => R;

interface SchemaChoices {
  readonly schema?: string;
  readonly keySchema?: string;
}

export interface RecordSchemas {
  readonly encode: RecordEncoder;
  /** Returns the JSON that a consumer gets from the parts that `encode` has encoded. */
  decode(record: RecordInput): Promise<{ [part in SchemaPart]?: string }>;
  /** Returns the outline of the values' schema; undefined if they have none. Throws a `Failure` if it is invalid. */
  outline(): Outline | undefined;
  /** Returns whether the keys have a schema, and the JSON matches it. */
  takesKey(json: string): boolean;
}

/** Loads the chosen schemas. Throws a `Failure` if one cannot be used. */
export async function recordSchemas(
  access: RegistryAccess,
  { schema, keySchema }: SchemaChoices,
): Promise<RecordSchemas> {
  const registry = new SchemaRegistry(access);
  const [key, value] = await Promise.all([keySchema, schema].map((choice) => loadEncoder(registry, choice)));
  return {
    encode: (record, place) => ({
      ...record,
      key:
        key && record.key
          ? encodePart(key, record.key, `The key of ${place} does not match ${keySchema}.`)
          : record.key,
      value:
        value && record.value
          ? encodePart(value, record.value, `The value of ${place} does not match ${schema}.`)
          : record.value,
    }),
    decode: async (record) => ({
      key: await decodePart(registry, keySchema, record, "key"),
      value: await decodePart(registry, schema, record, "value"),
    }),
    outline() {
      try {
        return value?.outline();
      } catch (error) {
        throw error instanceof DecodingError ? new Failure(`${schema} cannot be used: ${error.message}.`) : error;
      }
    },
    takesKey(json) {
      try {
        return key?.encode(json) !== undefined;
      } catch (error) {
        if (!(error instanceof EncodingError)) throw error;
        return false;
      }
    },
  };
}

/** Like `recordSchemas`, for callers that have JSON already. */
export async function recordEncoder(access: RegistryAccess, choices: SchemaChoices): Promise<RecordEncoder> {
  return (await recordSchemas(access, choices)).encode;
}

async function loadEncoder(registry: SchemaRegistry, choice: string | undefined): Promise<SchemaEncoder | undefined> {
  if (choice === undefined) return undefined;
  return registry.encoder(parseSchemaChoice(choice)).catch((error: unknown) => {
    throw error instanceof EncodingError ? new Failure(error.message) : error;
  });
}

async function decodePart(
  registry: SchemaRegistry,
  choice: string | undefined,
  record: RecordInput,
  part: SchemaPart,
): Promise<string | undefined> {
  const named = record[part] && splitSchemaId(part, record[part], []);
  if (choice === undefined || named?.id == null) return undefined;
  const { subject } = parseSchemaChoice(choice);
  await registry.load([{ id: named.id, subject }]);
  const { json, problem } = registry.decodeToJson(named, subject);
  if (problem !== null) throw new Failure(`A ${part} that was encoded with ${choice} cannot be decoded. ${problem}`);
  return json;
}

function encodePart({ encode }: SchemaEncoder, json: Uint8Array, mismatch: string): Uint8Array {
  try {
    if (!isUtf8(json)) throw new EncodingError("It is not UTF-8.");
    const text = UTF8.decode(json);
    const encoded = encode(text);
    const repeated = findRepeatedName(text);
    if (repeated !== null)
      throw new EncodingError(`The field ${JSON.stringify(repeated)} repeats, so a value would be lost.`);
    return encoded;
  } catch (error) {
    if (!(error instanceof EncodingError)) throw error;
    throw new Failure(`${mismatch} ${error.message}`, "", ExitCode.usage);
  }
}
