import { avroCodec } from "./avro/avro-codec.ts";
import type { ByteWriter } from "./byte-writer.ts";
import { codecIn } from "./codec-loader.ts";
import { jsonCodec } from "./json/json-codec.ts";
import type { JsonInput } from "./json-input.ts";
import type { Outline } from "./outline.ts";
import { protobufCodec } from "./protobuf/proto-codec.ts";
import type { DecodedValue, ShownValue } from "./shown-value.ts";
import type { Reference } from "./typed-value.ts";

/** Converts between JSON and the bytes after a schema id. Encoding a decoded value gives the same data. */
export interface FormatCodec {
  /** Throws a `DecodingError` if the bytes do not match. */
  decode(bytes: Uint8Array): DecodedValue;
  /**
   * Appends the encoded value to `out`. Throws an `EncodingError` if the JSON does not match, and may
   * then leave a part of the value in `out`. `message` selects a Protobuf message other than the first.
   */
  write(input: JsonInput, out: ByteWriter, message: string | null): void;
  /**
   * Throws a `DecodingError` or `EncodingError` if the bytes violate the schema. `decode` is more
   * lenient, so that such a value can still be inspected.
   */
  validate(bytes: Uint8Array): void;
  /**
   * Returns whether `validate` surely ends, or calls `requireTimeLimit`, within tens of ms for any bytes of this size.
   * Default: false.
   */
  isQuick?(size: number): boolean;
  /** Decodes only the times, decimals and UUIDs, as text. Absent if the schema has no logical types. */
  readonly logicalValues?: ((bytes: Uint8Array) => ShownValue) | undefined;
  /** Describes the values that `write` takes. */
  outline(message?: string | null): Outline;
}

export interface Codec extends FormatCodec {
  /** Like `write`, for a single value. */
  encode(json: string, message?: string | null): Uint8Array;
}

const FORMATS = new Map([
  ["AVRO", avroCodec],
  ["PROTOBUF", protobufCodec],
  ["JSON", jsonCodec],
]);

/** Returns the codec of a schema. Throws a `SchemaError` if the schema is invalid. */
export function createCodec(type: string, text: string, references: readonly Reference[] = []): Codec {
  return codecIn(FORMATS.get(type), type, text, references);
}
