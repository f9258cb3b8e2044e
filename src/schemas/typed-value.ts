import { describeJson, type Json, JsonNumber } from "./json-tree.ts";

/**
 * An error in a value that the user entered, or in its schema. If the value is wrong, the message
 * names the field and the allowed values.
 */
export class EncodingError extends Error {}

/** A schema that another schema references by `name`. */
export interface Reference {
  readonly name: string;
  readonly text: string;
}

const SHOWN_CHARS = 60;
const DECIMAL = /^(-?\d{1,3000})(?:\.(\d{1,3000}))?(?:e([+-]?\d{1,3}))?$/i;

/** Returns the error for a value that is not allowed. `place` is "" for the outermost value. */
export function notAllowed(place: string, value: Json | undefined, allowed: string): EncodingError {
  const name = place === "" ? "The value" : place;
  return new EncodingError(`${name} is ${describeJson(value)}; expected ${allowed}.`);
}

export function throwTooSlow(limitMs: number): never {
  throw new EncodingError(
    `Checking the value takes more than ${limitMs} ms. A common cause is a pattern with nested repetition, such as (a+)*, and text that does not match it.`,
  );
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

// The functions that parse a value return undefined if it has another form. A JavaScript number must have at most 15
// digits, like those of `JsonIndex.numeric`.

/** Parses a string like "0x00ff". */
export function parseBytes(value: unknown): Buffer | undefined {
  const isHex = typeof value === "string" && value.length % 2 === 0 && /^0x[\da-f]*$/i.test(value);
  return isHex ? Buffer.from(value.slice(2), "hex") : undefined;
}

/** A decimal number: `unscaled` divided by 10 to the power of `scale`. */
export interface Decimal {
  readonly unscaled: bigint;
  readonly scale: number;
}

/** Parses a number or a numeric string with all its digits. */
export function parseDecimal(value: unknown): Decimal | undefined {
  const [, whole, part = "", exponent = 0] = DECIMAL.exec(numberText(value)) ?? [];
  return whole === undefined ? undefined : { unscaled: BigInt(whole + part), scale: part.length - Number(exponent) };
}

/** Returns a number times 10 to the power of `scale`, provided that the result is an integer. */
export function parseScaled(value: unknown, scale: number): bigint | undefined {
  const found = parseDecimal(value);
  if (found === undefined) return undefined;
  const factor = 10n ** BigInt(Math.abs(scale - found.scale));
  if (scale >= found.scale) return found.unscaled * factor;
  return found.unscaled % factor === 0n ? found.unscaled / factor : undefined;
}

/** Parses an integer of `bits` bits. The result is a bigint only if it is not a safe integer. */
export function parseInteger(value: unknown, bits: 32 | 64, isSigned: boolean): number | bigint | undefined {
  const short = typeof value === "number" ? value : shortDecimal(numberText(value));
  if (short !== undefined) {
    if (!Number.isInteger(short)) return undefined;
    const fits = bits === 64 ? isSigned || short >= 0 : short === (isSigned ? short | 0 : short >>> 0);
    // Adding 0 turns −0 into 0.
    return fits ? short + 0 : undefined;
  }
  const found = parseScaled(value, 0);
  if (found === undefined || found !== (isSigned ? BigInt.asIntN(bits, found) : BigInt.asUintN(bits, found)))
    return undefined;
  return Number.isSafeInteger(Number(found)) ? Number(found) : found;
}

/** Parses a number within the range of its type. JSON has neither NaN nor Infinity, so these are strings. */
export function parseFloatValue(value: unknown, type: "float" | "double"): number | undefined {
  if (typeof value === "number") return value;
  const text = numberText(value);
  const short = shortDecimal(text);
  if (short !== undefined) return short;
  const number = Number(text);
  if (Number.isFinite(type === "float" ? Math.fround(number) : number)) return DECIMAL.test(text) ? number : undefined;
  return /^(NaN|-?Infinity)$/.test(text) ? number : undefined;
}

/** Parses up to 15 digits with an optional sign and point. Both operands of the division are exact, so it rounds correctly. */
function shortDecimal(text: string): number | undefined {
  const { length } = text;
  const first = text.charCodeAt(0) === 45 ? 1 : 0;
  if (length === first || length > first + 15) return undefined;
  let digits = 0;
  let divisor = 0;
  for (let at = first; at < length; at++) {
    const code = text.charCodeAt(at);
    if (code >= 48 && code <= 57) {
      digits = digits * 10 + (code - 48);
      divisor *= 10;
    } else if (code === 46 && divisor === 0 && at > first && at < length - 1) divisor = 1;
    else return undefined;
  }
  return (first === 0 ? digits : -digits) / (divisor || 1);
}

function numberText(value: unknown): string {
  return value instanceof JsonNumber ? value.text : typeof value === "string" ? value : "";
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
