import { toExactJson } from "../core/base/exact-json.ts";
import { CODE_BY_EXIT_CODE, ExitCode, Failure, messageOf } from "../runtime/failure.ts";

/**
 * Kind of failure:
 *
 * - `INVALID_OPTION`: an option of `start` is invalid
 * - `INVALID_ARGUMENT`: an argument of another method is invalid
 * - `UNKNOWN_BROKER`: no broker has this id
 * - `BROKER_DOWN`: the operation needs a running broker
 * - `UNSUPPORTED`: the engine, mode or runtime does not support the operation
 * - `PORT_TAKEN`: a given port is in use
 * - `NOT_READY`: the cluster, a broker or a topic was not ready in time
 * - `TIMEOUT`: a condition did not become true in time
 * - `STOPPED`: the cluster was stopped
 * - `FAILED`: any other failure; the message says what to do
 */
export type HoldfastErrorCode =
  | "INVALID_OPTION"
  | "INVALID_ARGUMENT"
  | "UNKNOWN_BROKER"
  | "BROKER_DOWN"
  | "UNSUPPORTED"
  | "PORT_TAKEN"
  | "NOT_READY"
  | "TIMEOUT"
  | "STOPPED"
  | "FAILED";

/** The error thrown by all functions of this API. Codes are stable, but messages may change. */
export class HoldfastError extends Error {
  readonly code: HoldfastErrorCode;

  constructor(code: HoldfastErrorCode, message: string, options?: { cause?: unknown }) {
    super(message, options);
    this.name = "HoldfastError";
    this.code = code;
  }
}

/**
 * Converts a `Failure` to a `HoldfastError`, and returns any other error unchanged. `usageCode` is
 * the code for invalid usage.
 */
export function asHoldfastError(error: unknown, usageCode: HoldfastErrorCode = "INVALID_OPTION"): unknown {
  if (!(error instanceof Failure)) return error;
  const code = error.exitCode === ExitCode.usage ? usageCode : CODE_BY_EXIT_CODE[error.exitCode];
  return new HoldfastError(code, [error.message, error.advice].filter((text) => text !== "").join(" "));
}

/** Runs `work`, converting any `Failure` that it throws to a `HoldfastError`. */
export async function withHoldfastErrors<T>(work: () => Promise<T>, usageCode?: HoldfastErrorCode): Promise<T> {
  try {
    return await work();
  } catch (error) {
    throw asHoldfastError(error, usageCode);
  }
}

const MAX_VALUE_LENGTH = 500;

/** Formats a value for an error message, and shortens a long one. */
export function formatValue(value: unknown): string {
  return shortened(valueText(value), MAX_VALUE_LENGTH);
}

/** Returns at most `length` characters from the ends of a text, with the number of omitted ones between them. */
export function shortened(text: string, length: number): string {
  if (text.length <= length) return text;
  // Half of a surrogate pair cannot be encoded as UTF-8.
  const head = text.slice(0, length / 2).replace(/[\ud800-\udbff]$/, "");
  const tail = text.slice(-length / 2).replace(/^[\udc00-\udfff]/, "");
  return `${head}… (${text.length - head.length - tail.length} more characters) …${tail}`;
}

function valueText(value: unknown): string {
  if (typeof value === "string") return JSON.stringify(value);
  if (typeof value === "function") return "a function";
  // A larger bigint may come from JSON, where it had no suffix.
  if (typeof value === "bigint" && Number.isSafeInteger(Number(value))) return `${value}n`;
  try {
    return typeof value === "object" && value !== null ? String(toExactJson(value)) : String(value);
  } catch (error) {
    if (error instanceof RangeError) return "a value that is too large or too deeply nested to show";
    return `something that JSON cannot show (${messageOf(error)})`;
  }
}
