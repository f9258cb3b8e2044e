import type { Attempt } from "../../attempts";
import { type Dated, READ_ONLY_POSTS } from "../../shapes";
import { backend } from "./backend";
import { signInAgain, withOwnPrincipal } from "./signed-in";

export interface ErrorBody {
  readonly error: string;
  /** Kind of error, such as a `FailureCode`. Pages decide by this code, never by the message. */
  readonly code?: string;
  readonly advice: string;
  /**
   * Name of the invalid field, next to which the page shows the error; omitted if the error does
   * not concern a particular field.
   */
  readonly field?: string;
  /** Present if a topic or group does not exist: the name that was probably meant, or null. */
  readonly similar?: string | null;
  /** Present if brokers do not respond: the previous response to this request. */
  readonly lastKnown?: Dated<unknown>;
}

/** An error returned by the server, with the server's advice. */
export class ApiError extends Error {
  readonly code: string;
  readonly advice: string;
  readonly field: string | null;
  readonly similar: ErrorBody["similar"];
  readonly lastKnown: ErrorBody["lastKnown"];
  /** Time of the data that the page shows in spite of this error, in ms since 1970; null if it shows none. */
  shownFrom: number | null = null;

  constructor({ error, code = "FAILED", advice, field, similar, lastKnown }: ErrorBody) {
    super(error);
    this.code = code;
    this.advice = advice && withOwnPrincipal(advice);
    this.field = field ?? null;
    this.similar = similar;
    this.lastKnown = lastKnown;
  }
}

export function isDenial(error: unknown): boolean {
  return error instanceof ApiError && error.code.endsWith("_AUTHORIZATION_FAILED");
}

/** Returns a message that says what went wrong and what to do about it. */
export function describeError(error: unknown): string {
  const message = error instanceof Error ? error.message : String(error);
  return error instanceof ApiError && error.advice !== "" ? `${message} ${error.advice}` : message;
}

/** Error code for a request that has had no response from the console's server. */
export const NO_CONSOLE = "NO_CONSOLE";

/** Reads something. A request with a body must be one that changes nothing. */
export async function ask<T>(path: string, body?: object): Promise<T> {
  return parseResponse<T>(askRaw(path, body));
}

/** Like `ask`, for a response that need not be JSON. */
export function askRaw(path: string, body?: object): Promise<Response> {
  if (body === undefined) return backend.ask(path);
  const isPreview = /(-preview|\/check)$/.test(path) || ("dryRun" in body && body.dryRun === true);
  if (!isPreview && !READ_ONLY_POSTS.has(path.split("?")[0])) throw new Error(`${path} needs useChange.`);
  return backend.command(path, body);
}

/** Sends a request that changes something. The console's pages use `useChange` instead. */
export async function command<T>(path: string, body: unknown, attempt?: Attempt): Promise<T> {
  return parseResponse<T>(backend.command(path, body, attempt));
}

function noConsole(): ApiError {
  return new ApiError({
    error: "The console's server is not responding.",
    code: NO_CONSOLE,
    advice: "Check that `holdfast up` or `holdfast console` is still running.",
  });
}

async function parseResponse<T>(pending: Promise<Response>): Promise<T> {
  let response: Response;
  let text: string;
  try {
    response = await pending;
    text = await response.text();
  } catch {
    throw noConsole();
  }
  // These come from a proxy, because the console's routes do not use them.
  if ([502, 503, 504].includes(response.status)) throw noConsole();
  let body: unknown = null;
  try {
    body = JSON.parse(text);
  } catch {
    throw new ApiError({ error: text.trim() || `HTTP ${response.status}`, advice: "" });
  }
  if (response.status === 401) signInAgain();
  if (!response.ok) throw new ApiError(body as ErrorBody);
  return body as T;
}
