/** A decoded value as human-readable JSON. Numbers that JavaScript cannot represent are strings. */
export type ShownValue =
  null | boolean | number | string | readonly ShownValue[] | { readonly [name: string]: ShownValue };

/** Maximum nesting depth of a value. It is limited because a schema may reference itself. */
const MAX_DEPTH = 64;
/**
 * Maximum number of array and map elements per record. It is limited because a few bytes can
 * declare any number of empty elements.
 */
export const MAX_ELEMENTS = 1_000_000;

export const MAX_SCALE = 1000;
export const MAX_DECIMAL_BYTES = 1024;
/** The powers of ten whose product with a four-byte number is exact. */
const EXACT_FACTORS = [1, 10, 100, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9, 1e10, 1e11, 1e12];
const UTF8 = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

/** An error in the data or its schema. */
export class DecodingError extends Error {}

export function nextDepth(depth: number): number {
  if (depth >= MAX_DEPTH) throw new DecodingError(`it is nested more than ${MAX_DEPTH} levels deep`);
  return depth + 1;
}

export function toShownText(bytes: Uint8Array): string {
  try {
    return UTF8.decode(bytes);
  } catch {
    throw new DecodingError("a string is not valid UTF-8");
  }
}

export function toShownBytes(bytes: Uint8Array): string {
  return `0x${Buffer.from(bytes).toString("hex")}`;
}

export function toShownInteger(value: number | bigint): number | string {
  if (typeof value === "number") return value;
  const number = Number(value);
  return Number.isSafeInteger(number) ? number : value.toString();
}

/**
 * Returns a finite number unchanged, and infinity, NaN or −0 as a string, because JSON cannot represent
 * them.
 */
export function toShownFloat(value: number): number | string {
  if (Object.is(value, -0)) return "-0";
  return Number.isFinite(value) ? value : String(value);
}

/** Returns the shortest decimal number that has the same four-byte representation. */
export function toShownFloat32(value: number): number | string {
  for (let digits = 6; digits < 9; digits++) {
    const shorter = rounded(value, digits);
    if (Object.is(Math.fround(shorter), value)) return toShownFloat(shorter);
  }
  return toShownFloat(value);
}

/** Rounds a four-byte number to significant digits. */
function rounded(value: number, digits: number): number {
  const size = Math.abs(value);
  const factor = EXACT_FACTORS[digits - 1 - Math.floor(Math.log10(size))];
  if (factor === undefined) return Number(value.toPrecision(digits));
  return (Math.sign(value) * Math.round(size * factor)) / factor;
}

/** V8 would keep the result of `Object.create(null)` as a hash table, which is slow to fill and to print. */
const NO_MEMBERS: object = Object.create(null);

/** Returns an object that inherits nothing, because a schema may name a field `__proto__`. */
export function newObject(): Record<string, ShownValue> {
  return Object.create(NO_MEMBERS) as Record<string, ShownValue>;
}

/** Returns an equal string in the form in which V8 keeps the keys of objects, and compares them by identity. */
export function interned(name: string): string {
  return Object.keys({ [name]: true })[0];
}

/** Formats a decimal, given its unscaled value in two's complement and its scale. */
export function toShownDecimal(bytes: Uint8Array, scale: number): string {
  if (bytes.length === 0) return "0";
  if (bytes.length > MAX_DECIMAL_BYTES) throw new DecodingError(`a decimal has more than ${MAX_DECIMAL_BYTES} bytes`);
  const unscaled = BigInt.asIntN(bytes.length * 8, BigInt(toShownBytes(bytes)));
  // A record may have any scale, so use an exponent instead of up to two billion zeros.
  if (Math.abs(scale) > MAX_SCALE) return `${unscaled}e${-scale}`;
  const digits = (unscaled < 0n ? -unscaled : unscaled).toString();
  const text =
    scale < 0 && unscaled !== 0n ? digits.padEnd(digits.length - scale, "0") : digits.padStart(scale + 1, "0");
  const point = text.length - Math.max(0, scale);
  return `${unscaled < 0n ? "-" : ""}${text.slice(0, point)}${scale <= 0 ? "" : `.${text.slice(point)}`}`;
}

/** A value, and the name of its type. */
export interface DecodedValue {
  readonly name: string;
  /** May be a getter, which spreading the object does not copy. */
  readonly value: ShownValue;
  /** The data as it was written, without the spaces between its tokens; absent unless it is JSON. */
  readonly text?: string;
  /** Why the bytes may mean something else; absent if they cannot. */
  readonly doubt?: string;
  /** Present if the record names its Protobuf message by another index than protoc's. */
  readonly isRenumbered?: true;
}
