/**
 * An error in a value that the user entered, or in its schema. If the value is wrong, the message
 * names the field and the allowed values.
 */
export class EncodingError extends Error {}

/**
 * Encodes a value that was parsed from JSON. Throws an `EncodingError` if the value does not match
 * the schema.
 */
export type Encoder = (value: unknown) => Uint8Array;

/** A schema that another schema references by `name`. */
export interface Reference {
  readonly name: string;
  readonly text: string;
}

const SHOWN_CHARS = 60;

/** Returns the error for a value that is not allowed. `place` is "" for the outermost value. */
export function notAllowed(place: string, value: unknown, allowed: string): EncodingError {
  const name = place === "" ? "The value" : place;
  if (value === undefined) return new EncodingError(`${name} is missing; expected ${allowed}.`);
  return new EncodingError(`${name} is ${abbreviatedJson(value)}; expected ${allowed}.`);
}

/** Returns a value as JSON for an error message, truncated if it is long. */
export function abbreviatedJson(value: unknown): string {
  const text = JSON.stringify(value);
  return text.length > SHOWN_CHARS ? `${text.slice(0, SHOWN_CHARS)}…` : text;
}

/** Returns the error for a field that the schema does not have. */
export function unknownField(place: string, name: string, fields: readonly string[]): EncodingError {
  const known = fields.length === 0 ? "there are no fields" : `the fields are ${fields.join(", ")}`;
  return new EncodingError(`Unknown field: ${fieldPath(place, name)}; ${known}.`);
}

export function fieldPath(place: string, name: string): string {
  return place === "" ? name : `${place}.${name}`;
}

export function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

/** Returns the bytes of a string like "0x00ff", or null if `value` is anything else. */
export function parseBytes(value: unknown): Buffer | null {
  const [, digits] = /^0x((?:[\da-f]{2})*)$/i.exec(typeof value === "string" ? value : "") ?? [];
  return digits === undefined ? null : Buffer.from(digits, "hex");
}

/** A decimal number: `unscaled` divided by 10 to the power of `scale`. */
export interface Decimal {
  readonly unscaled: bigint;
  readonly scale: number;
}

/** Converts a number or a numeric string to a decimal. Returns null for other values. */
export function parseDecimal(value: unknown): Decimal | null {
  if (typeof value !== "number" && typeof value !== "string") return null;
  const [, whole, part = ""] = /^(-?\d+)(?:\.(\d+))?$/.exec(String(value)) ?? [];
  return whole === undefined ? null : { unscaled: BigInt(whole + part), scale: part.length };
}

/**
 * Encodes an integer in big-endian two's complement, using `size` bytes, or as few as possible if
 * `size` is null. Returns null if the integer does not fit.
 */
export function twosComplement(value: bigint, size: number | null = null): Buffer | null {
  let bits = 8;
  while (BigInt.asIntN(bits, value) !== value) bits += 8;
  if (size !== null && bits > size * 8) return null;
  const length = size ?? bits / 8;
  const digits = BigInt.asUintN(length * 8, value).toString(16);
  return Buffer.from(digits.padStart(length * 2, "0"), "hex");
}
