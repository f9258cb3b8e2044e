import { decodeAvro } from "./avro/avro-decoder.ts";
import { encodeAvro } from "./avro/avro-encoder.ts";
import { logicalValues } from "./avro/avro-logical-values.ts";
import { avroOutline } from "./avro/avro-outline.ts";
import { parseAvro } from "./avro/avro-parser.ts";
import { typeName } from "./avro/avro-types.ts";
import { parseNodes, type Subschema } from "./json/json-nodes.ts";
import { jsonOutline } from "./json/json-outline.ts";
import { JsonValidator } from "./json/json-validator.ts";
import { quoteLongNumbers } from "./json-text.ts";
import { type Json, parseJsonTree } from "./json-tree.ts";
import { SchemaError } from "./limits.ts";
import type { Outline } from "./outline.ts";
import { decodeProtobuf } from "./protobuf/proto-decoder.ts";
import { encodeProtobuf } from "./protobuf/proto-encoder.ts";
import { ProtoLayouts } from "./protobuf/proto-layouts.ts";
import { protoOutline } from "./protobuf/proto-outline.ts";
import { ProtoSchema } from "./protobuf/proto-schema.ts";
import { type DecodedValue, DecodingError, type ShownValue, toShownText } from "./shown-value.ts";
import { EncodingError, type Reference } from "./typed-value.ts";

/** Converts between JSON and the bytes after a schema id. Encoding a decoded value gives the same data. */
export interface Codec {
  /** Throws a `DecodingError` if the bytes do not match. */
  decode(bytes: Uint8Array): DecodedValue;
  /**
   * Throws an `EncodingError` if the JSON does not match. `message` selects a Protobuf message other
   * than the first.
   */
  encode(json: string, message?: string | null): Uint8Array;
  /**
   * Throws a `DecodingError` or `EncodingError` if the bytes violate the schema. `decode` is more
   * lenient, so that such a value can still be inspected.
   */
  validate(bytes: Uint8Array): void;
  /** Decodes only the times, decimals and UUIDs, as text. Absent if the schema has no logical types. */
  readonly logicalValues?: ((bytes: Uint8Array) => ShownValue) | undefined;
  /** Describes the values that `encode` takes. */
  outline(message?: string | null): Outline;
}

/** Returns the codec of a schema. Throws a `SchemaError` if the schema is invalid. */
export function createCodec(type: string, text: string, references: readonly Reference[] = []): Codec {
  if (type === "AVRO") return avroCodec(text, references);
  if (type === "PROTOBUF") return protobufCodec(text, references);
  if (type === "JSON") return jsonCodec(text, references);
  throw new SchemaError(`the type ${type} is not supported`);
}

function avroCodec(text: string, references: readonly Reference[]): Codec {
  // Some registries store the name of a type without quotes.
  const { root } = parseAvro(text.trim().replace(/^[\w.]+$/, '"$&"'), references);
  const hasLogicalTypes = [{ text }, ...references].some((each) => each.text.includes("logicalType"));
  return {
    decode: (bytes) => ({ name: typeName(root), value: decodeAvro(root, bytes) }),
    encode: (json) => encodeAvro(root, parseValue(json)),
    validate: (bytes) => void decodeAvro(root, bytes, true),
    logicalValues: hasLogicalTypes ? (bytes) => logicalValues(root, decodeAvro(root, bytes)) : undefined,
    outline: () => avroOutline(root),
  };
}

function protobufCodec(text: string, references: readonly Reference[]): Codec {
  const layouts = new ProtoLayouts(new ProtoSchema(text, references));
  return {
    decode: (bytes) => decodeProtobuf(layouts, bytes),
    encode: (json, message = null) => encodeProtobuf(layouts, message, parseValue(json)),
    validate: (bytes) => void decodeProtobuf(layouts, bytes, true),
    outline: (message = null) => protoOutline(layouts, message),
  };
}

function jsonCodec(text: string, references: readonly Reference[]): Codec {
  const validator = new JsonValidator();
  let root: Subschema | undefined;
  // Decoding does not need the schema, so it is parsed on first use.
  const schema = (): Subschema => {
    root ??= parseNodes(text, references).root;
    return root;
  };
  const check = (json: string): void => {
    parseValue(json);
    validator.check(schema(), JSON.parse(json), json.length);
  };
  return {
    decode(bytes) {
      const json = toShownText(bytes).replace(/^\uFEFF/, "");
      try {
        JSON.parse(json);
      } catch (error) {
        throw new DecodingError((error as Error).message);
      }
      return { name: "", value: JSON.parse(quoteLongNumbers(json)) as ShownValue };
    },
    encode(json) {
      check(json);
      // The text is sent unchanged, because parsing would round large numbers.
      return new TextEncoder().encode(json);
    },
    validate: (bytes) => check(toShownText(bytes)),
    outline: () => jsonOutline(schema(), validator),
  };
}

function parseValue(json: string): Json {
  try {
    return parseJsonTree(json);
  } catch (error) {
    throw new EncodingError(`Invalid JSON: ${(error as Error).message}.`);
  }
}
