import { isUtf8 } from "node:buffer";
import type { RecordInput } from "../../core/protocol/records/builder.ts";
import { ExitCode, Failure } from "../../runtime/failure.ts";
import { withoutByteOrderMark } from "../../schemas/json-bytes.ts";
import { JsonInput } from "../../schemas/json-input.ts";
import type { Outline } from "../../schemas/outline.ts";
import { type SchemaPart, splitSchemaId } from "../../schemas/schema-id.ts";
import { DecodingError } from "../../schemas/shown-value.ts";
import { EncodingError } from "../../schemas/typed-value.ts";
import type { RegistryAccess } from "./registry-access.ts";
import { parseSchemaChoice } from "./schema-choice.ts";
import { type SchemaEncoder, SchemaRegistry } from "./schema-registry.ts";

const SCHEMA_FILE = /\.(avsc|proto|json)$/i;

export type JsonRecord = Omit<RecordInput, "value"> & { readonly value: Uint8Array | JsonInput | null };

/** Encodes the JSON in a record's key and value. Throws a `Failure` that names the record as `place`, which may be its number. */
export type RecordEncoder = <R extends JsonRecord>(record: R, place: string | number) => Encoded<R>;
type Encoded<R extends JsonRecord> = Omit<R, "value"> & { value: Uint8Array | Extract<R["value"], null> };

interface SchemaChoices {
  readonly schema?: string;
  readonly keySchema?: string;
}

type ChosenEncoder = SchemaEncoder & { readonly choice: string };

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
      key: key && record.key ? encodePart(key, record.key, "key", place) : record.key,
      value:
        value && record.value
          ? encodePart(value, record.value, "value", place)
          : (record.value as Encoded<typeof record>["value"]),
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
        return key?.encode(new JsonInput(json)) !== undefined;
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

async function loadEncoder(registry: SchemaRegistry, choice: string | undefined): Promise<ChosenEncoder | undefined> {
  if (choice === undefined) return undefined;
  const encoder = await registry.encoder(parseSchemaChoice(choice)).catch((error: unknown) => {
    if (!(error instanceof EncodingError)) throw error;
    const advice = `If this is a file, run \`holdfast schema register SUBJECT ${choice}\`, and name the subject instead.`;
    throw new Failure(error.message, SCHEMA_FILE.test(choice) ? advice : "");
  });
  return { ...encoder, choice };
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

function encodePart(
  { encode, choice }: ChosenEncoder,
  json: Uint8Array | JsonInput,
  part: SchemaPart,
  place: string | number,
): Uint8Array {
  try {
    const input = json instanceof JsonInput ? json : inputOf(json);
    const encoded = encode(input);
    const repeated = input.repeatedName;
    if (repeated !== null)
      throw new EncodingError(`The field ${JSON.stringify(repeated)} repeats, so a value would be lost.`);
    return encoded;
  } catch (error) {
    if (!(error instanceof EncodingError)) throw error;
    const record = typeof place === "number" ? `record ${place}` : place;
    throw new Failure(`The ${part} of ${record} does not match ${choice}. ${error.message}`, "", ExitCode.usage);
  }
}

function inputOf(json: Uint8Array): JsonInput {
  if (!isUtf8(json)) throw new EncodingError("It is not UTF-8.");
  return new JsonInput(withoutByteOrderMark(json));
}
