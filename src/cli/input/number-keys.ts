import { Failure } from "../../runtime/failure.ts";

/**
 * Key formats. Text is used unchanged; numbers are big-endian, as in Kafka's `IntegerSerializer`
 * and `LongSerializer`.
 */
export const KEY_FORMATS = ["text", "int", "long"] as const;
export type KeyFormat = (typeof KEY_FORMATS)[number];

const BITS = { int: 32, long: 64 } as const;

/**
 * Converts a key from text to bytes. Throws a `Failure` if the text is not valid in this format.
 */
export function keyBytes(text: Uint8Array, format: KeyFormat): Uint8Array {
  if (format === "text") return text;
  const bits = BITS[format];
  const word = new TextDecoder().decode(text);
  const value = /^-?\d+$/.test(word) ? BigInt(word) : null;
  if (value === null || BigInt.asIntN(bits, value) !== value)
    throw new Failure(`key ${JSON.stringify(word)}: --key-format ${format} requires a ${bits}-bit integer.`);
  const view = new DataView(new ArrayBuffer(bits / 8));
  if (format === "int") view.setInt32(0, Number(value));
  else view.setBigInt64(0, value);
  return new Uint8Array(view.buffer);
}

export function fitsFormat(bytes: Uint8Array, format: KeyFormat): boolean {
  return format === "text" || bytes.length === BITS[format] / 8;
}

/** Converts a key to text. Throws a `Failure` if its length does not match the format. */
export function formatKey(bytes: Uint8Array, format: KeyFormat): Uint8Array {
  if (format === "text") return bytes;
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  if (!fitsFormat(bytes, format))
    throw new Failure(`A key has ${bytes.length} bytes, but --key-format ${format} requires ${BITS[format] / 8}.`);
  return new TextEncoder().encode(String(format === "int" ? view.getInt32(0) : view.getBigInt64(0)));
}
