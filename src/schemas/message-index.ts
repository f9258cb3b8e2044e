import { concatBytes } from "../core/base/bytes.ts";
import { ByteSource } from "./byte-source.ts";
import type { DataWithSchemaId } from "./schema-id.ts";
import { DecodingError } from "./shown-value.ts";

/**
 * Returns the index of the Protobuf message followed by the message. Throws a `DecodingError` if
 * the header contains no index.
 */
export function protobufBody({ inHeader, body, rest }: DataWithSchemaId): Uint8Array {
  if (!inHeader) return body;
  if (rest.length === 0) throw new DecodingError("the header lacks the index of the message");
  return concatBytes([rest, body]);
}

/** Returns the length of the index that precedes a Protobuf message. */
export function indexBytes(bytes: Uint8Array): number {
  const source = new ByteSource(bytes);
  for (let left = Number(source.zigzag()); left > 0; left--) source.zigzag();
  return bytes.length - source.left;
}
