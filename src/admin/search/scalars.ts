// Reads numbers and times in text, without rounding.

import { NANOS_PER_DAY, parseIsoDate, parseIsoInstant, parseIsoLocal, parseIsoTime } from "../../schemas/iso-times.ts";

/** A decimal number: its sign, whole part, fraction and exponent. */
export const DECIMAL = /^([-+]?)(?=\.?\d)(\d*)(?:\.(\d+))?(?:[eE]([+-]?\d+))?$/;
const ZONE = / ?(?:Z|UTC|[+-]\d\d(?::?\d\d)?)$/i;
const MAX_TIME_CHARS = 80;

export interface Time {
  readonly kind: "date" | "time of day" | "duration";
  /** The time as it is written, ignoring any zone, in ns. */
  readonly nanos: bigint;
  /** Time since 1970 in UTC, in ns; undefined without a zone. */
  readonly instant?: bigint | undefined;
}

/** Reads a date or time in ISO 8601, or a duration as Protobuf writes it. Returns null for any other text. */
export function parseTime(text: string): Time | null {
  if (text.length > MAX_TIME_CHARS || !/^-?\d/.test(text)) return null;
  const [, seconds, fraction = ""] = /^(-?\d+)(?:\.(\d{1,9}))?s$/.exec(text) ?? [];
  if (seconds !== undefined) return { kind: "duration", nanos: BigInt(seconds + fraction.padEnd(9, "0")) };
  const [days, ofDay] = [parseIsoDate(text), parseIsoTime(text)];
  if (days !== undefined) return { kind: "date", nanos: days * NANOS_PER_DAY };
  if (ofDay !== undefined) return { kind: "time of day", nanos: ofDay };
  // Java appends the name of the zone to its offset.
  const iso = text.replace(/\[[\w/+-]+\]$/, "");
  const instant = parseIsoInstant(iso);
  const nanos = parseIsoLocal(instant === undefined ? text : iso.replace(ZONE, ""));
  return nanos === undefined ? null : { kind: "date", nanos, instant };
}

/** Returns a negative number, zero or a positive number. Both texts must match `DECIMAL`. */
export function compareDecimals(left: string, right: string): number {
  const [a, b] = [normalize(left), normalize(right)];
  if (a.sign !== b.sign || a.sign === 0) return a.sign - b.sign;
  const [x, y] = [a.digits.padEnd(b.digits.length, "0"), b.digits.padEnd(a.digits.length, "0")];
  return a.sign * (a.exponent - b.exponent || (x === y ? 0 : x < y ? -1 : 1));
}

/** Returns a decimal as sign × 0.digits × 10 ^ exponent. */
export function normalize(text: string): { sign: number; digits: string; exponent: number } {
  const [, sign, whole, fraction = "", power = "0"] = DECIMAL.exec(text) as RegExpExecArray;
  const digits = (whole + fraction).replace(/^0+/, "");
  return {
    sign: digits === "" ? 0 : sign === "-" ? -1 : 1,
    digits,
    exponent: digits.length - fraction.length + Number(power),
  };
}

const MAX_ESCAPE_LEVELS = 4;

/**
 * Returns the text after each round of resolving JSON's escapes. Python, for one, writes them for every character
 * outside ASCII, and JSON within a JSON string has them twice.
 */
export function unescaped(text: string, levels = MAX_ESCAPE_LEVELS): string[] {
  if (levels === 0 || !text.includes("\\")) return [];
  const plain = text.replace(/\\(?:u[\da-fA-F]{4}|["\\/bfnrt])/g, (sequence) => JSON.parse(`"${sequence}"`));
  return plain === text ? [] : [plain, ...unescaped(plain, levels - 1)];
}
