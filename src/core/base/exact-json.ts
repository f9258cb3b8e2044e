// JSON whose integers keep all their digits. `JSON.parse` rounds beyond 2^53, and `JSON.stringify` rejects a bigint.

/** An integer beyond 2^53 has at least 16 digits. */
export const MANY_DIGITS: RegExp = /\d{16}/;
const INTEGER = /^-?\d+$/;

/** Like `JSON.parse`, but an integer that a number cannot hold exactly becomes a bigint. */
export function parseExactJson(text: string): unknown {
  if (!MANY_DIGITS.test(text)) return JSON.parse(text);
  return JSON.parse(text, (_: string, value: unknown, context?: { source?: string }) => {
    const source = context?.source ?? "";
    return INTEGER.test(source) && !Number.isSafeInteger(value) ? BigInt(source) : value;
  });
}

/** Like `JSON.stringify`, but writes a bigint as a number. */
export function toExactJson(value: unknown): string {
  try {
    return JSON.stringify(value);
  } catch {
    // A replacer takes several times as long, and few values have a bigint. Any other error recurs.
    return JSON.stringify(value, (_, each: unknown) => (typeof each === "bigint" ? JSON.rawJSON(String(each)) : each));
  }
}

/** Returns whether `value` is a number that JSON shows as an integer, although its last digits may have been lost. */
export function mayBeRounded(value: unknown): value is number {
  return typeof value === "number" && !Number.isSafeInteger(value) && INTEGER.test(String(value));
}
