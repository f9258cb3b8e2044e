// The values that a JSON Schema checks: those of `JSON.parse`, with a `LargeNumber` for each number beyond ±2^53.
import { type Json, JsonNumber } from "../json-tree.ts";

const NUMBER = /^-?(\d+)(?:\.(\d+))?(?:e([+-]?\d+))?$/i;

/** The magnitude of a number, as `digits` times 10 to the power of `exponent`. The digits have no outer zeros. */
interface Magnitude {
  readonly digits: string;
  readonly exponent: number;
}

/** A number beyond ±2^53, where doubles lack some integers. */
export class LargeNumber {
  readonly rounded: number;
  readonly magnitude: Magnitude;
  private readonly text: string;

  constructor(text: string) {
    this.rounded = Number(text);
    this.magnitude = magnitudeOf(text);
    this.text = text;
  }

  toString(): string {
    return this.text;
  }

  toJSON(): unknown {
    return JSON.rawJSON(this.text);
  }
}

export type ExactNumber = number | LargeNumber;

export function exactNumber(text: string): ExactNumber {
  const value = Number(text);
  return Math.abs(value) > Number.MAX_SAFE_INTEGER ? new LargeNumber(text) : value;
}

export function exactValue(json: Json): unknown {
  if (json instanceof JsonNumber) return exactNumber(json.text);
  if (Array.isArray(json)) return json.map(exactValue);
  return json instanceof Map ? Object.fromEntries(Array.from(json, ([name, each]) => [name, exactValue(each)])) : json;
}

function roundedOf(number: ExactNumber): number {
  return typeof number === "number" ? number : number.rounded;
}

/** Returns a negative number if `a` is less than `b`, 0 if they are equal, and otherwise a positive number. */
export function compareNumbers(a: ExactNumber, b: ExactNumber): number {
  const difference = roundedOf(a) - roundedOf(b);
  // The difference of two equal infinities is NaN.
  if (difference || typeof a === "number" || typeof b === "number") return difference || 0;
  const [left, right] = [a.magnitude, b.magnitude];
  const byLength = left.digits.length + left.exponent - (right.digits.length + right.exponent);
  const byDigits = left.digits < right.digits ? -1 : Number(left.digits > right.digits);
  return Math.sign(a.rounded) * (byLength || byDigits);
}

/** Divides in decimal, in which 0.3 is a multiple of 0.1. */
export function isMultipleOf(value: ExactNumber, divisor: ExactNumber): boolean {
  if (roundedOf(divisor) <= 0) return false;
  if (Number.isSafeInteger(value) && Number.isSafeInteger(divisor)) return Number(value) % Number(divisor) === 0;
  const [whole, part] = [magnitudeOf(String(value)), magnitudeOf(String(divisor))];
  if (whole.digits === "") return true;
  // A further factor of 10 matters only while the divisor has a 2 or a 5 left, and each digit has fewer than four.
  const shift = Math.min(whole.exponent - part.exponent, 4 * part.digits.length);
  return shift >= 0 && BigInt(whole.digits + "0".repeat(shift)) % BigInt(part.digits) === 0n;
}

function magnitudeOf(text: string): Magnitude {
  const [, whole = "", fraction = "", power = 0] = NUMBER.exec(text) ?? [];
  const all = whole + fraction;
  let end = all.length;
  while (end > 0 && all[end - 1] === "0") end--;
  return { digits: all.slice(0, end).replace(/^0+/, ""), exponent: Number(power) + whole.length - end };
}

/** Returns whether equal values are also identical, so that the value can be the key of a `Map`. */
export function isSimple(value: unknown): boolean {
  return value === null || typeof value !== "object";
}

/** Returns the same text for equal values. */
export function equalityKey(value: unknown): string {
  if (typeof value === "string") return JSON.stringify(value);
  if (typeof value !== "object" || value === null) return String(value);
  if (value instanceof LargeNumber)
    return `${value.rounded < 0 ? "-" : ""}${value.magnitude.digits}e${value.magnitude.exponent}`;
  let key = Array.isArray(value) ? "[" : "{";
  if (Array.isArray(value)) for (const each of value) key += `${equalityKey(each)},`;
  else
    for (const name of Object.keys(value).sort())
      key += `${equalityKey(name)}${equalityKey((value as Record<string, unknown>)[name])},`;
  return `${key})`;
}
