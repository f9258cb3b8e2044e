import type { Context } from "hono";
import { Failure } from "../../../runtime/failure.ts";

/** An error in a field that the user filled in. The page shows the message next to that field. */
export class FieldFailure extends Failure {
  readonly field: string;

  constructor(field: string, message: string, advice = "") {
    super(message, advice);
    this.code = "INVALID_OPTION";
    this.field = field;
  }
}

/** Throws a `Failure` if a request has another field than `known`, because its sender expects it to have an effect. */
export function rejectUnknownFields(body: unknown, known: readonly string[]): void {
  const unknown = Object.keys(Object(body)).find((name) => !known.includes(name));
  if (unknown !== undefined) throw new FieldFailure(unknown, `Unknown field: ${unknown}. Use ${known.join(", ")}.`);
}

/**
 * Returns a whole number from the query string, or `fallback` if it is missing. Throws a `Failure`
 * that names the field if the number is invalid.
 */
export function wholeNumberParam(context: Context, name: string, fallback: number): number {
  const value = Number(context.req.query(name) ?? fallback);
  if (!Number.isSafeInteger(value) || value < 0) throw new FieldFailure(name, `${name} must be a whole number.`);
  return value;
}

/**
 * Throws a `Failure` unless the user typed the item's name, which is required before an
 * irreversible change.
 */
export function requireTypedName(
  typed: string,
  name: string,
  kind: "group" | "topic" | "subject" | "connector" | "user",
): void {
  if (typed !== name) throw new Failure(`To confirm, type the ${kind}'s name: ${name}`);
}
