// Rejects arguments that would not reach their JSON unchanged.

import { MANY_DIGITS, mayBeRounded, toExactJson } from "../core/base/exact-json.ts";
import { HoldfastError } from "./error.ts";

/** Rejects numbers beyond 2^53, because JavaScript has rounded such a literal before any function sees it. */
export function requireExactIntegers(place: string, data: unknown): void {
  rejectFields(place, data, (given) =>
    mayBeRounded(given)
      ? `${given}, which is beyond 2^53 and may have lost digits. Use a bigint, such as 9007199254740993n.`
      : null,
  );
}

/** Returns `data` as JSON, after the check of `requireExactIntegers`. */
export function exactJsonOf(place: string, data: unknown): string {
  // A function has no JSON.
  const text = toExactJson(data) ?? "";
  if (MANY_DIGITS.test(text)) requireExactIntegers(place, data);
  return text;
}

/** Rejects what `JSON.stringify` would turn into another value, which a schema might then accept. */
export function requireJson(place: string, data: unknown): void {
  rejectFields(place, data, (given) => {
    const isNumber = typeof given === "number" && !Number.isFinite(given);
    if (!isNumber && !(given instanceof Uint8Array)) return null;
    const [kind, text] = isNumber ? [given, given] : ["bytes", "0x00ff"];
    return `${kind}, which JSON cannot represent. Send a string such as "${text}".`;
  });
}

/** Throws a `HoldfastError` for the first value in `data` for which `problemOf` returns a text. */
function rejectFields(place: string, data: unknown, problemOf: (given: unknown) => string | null): void {
  if (typeof data === "string" || data instanceof Uint8Array) return;
  JSON.stringify(data, function (this: Record<string, unknown>, name, value) {
    const given = this[name];
    const problem = problemOf(given);
    if (problem === null) return typeof value === "bigint" || given instanceof Uint8Array ? null : value;
    const what = name === "" ? `\`${place}\`` : `The field \`${name}\` of \`${place}\``;
    throw new HoldfastError("INVALID_ARGUMENT", `${what} is ${problem}`);
  });
}
