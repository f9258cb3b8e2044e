import type { Agent, IncomingMessage } from "node:http";
import type { SecureContextOptions } from "node:tls";
import { setTimeout, wallMs } from "../time/real-time.ts";
import { tunnelStatusOf } from "./proxy.ts";

/** Maximum total time to wait between the attempts of one request, in ms. */
const MAX_RETRY_WAIT_MS = 10_000;
/** Delay before the first retry, in ms. It doubles with each retry, unless the service requests more. */
const FIRST_RETRY_MS = 100;

export interface HttpRequest {
  readonly method: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string | null;
}

export interface HttpResponse {
  readonly status: number;
  readonly text: string;
  /** Parsed body; undefined if it is not JSON. */
  readonly json: unknown;
  /** Delay that the `Retry-After` header requests, in ms; null if there is no valid header. */
  readonly retryAfterMs: number | null;
  /** The `Location` header of a response to a request with `maxBytes`, if it has one. */
  readonly location?: string | undefined;
}

/** A response, or the reason why no response arrived. */
export type HttpOutcome = HttpResponse | { readonly reason: string };

export interface ExchangeOptions {
  /** Time limit of each attempt, in ms. */
  readonly timeoutMs: number;
  readonly tls?: SecureContextOptions | undefined;
  /** Maximum size of the response, in bytes. If set, redirects are not followed. */
  readonly maxBytes?: number;
  /** Signal that ends a request with `maxBytes`. */
  readonly cancel?: AbortSignal | undefined;
  /** Agent that connects for a request with `maxBytes`. Default: a direct connection. */
  readonly agent?: Agent | undefined;
  /** Returns whether to retry after a response. Default: `requestsRetry`. */
  readonly isTransient?: (response: HttpResponse) => boolean;
}

/** Returns whether the service has not processed the request, and asks for it to be sent again. */
export function requestsRetry({ status, retryAfterMs }: HttpResponse): boolean {
  return status === 429 || (status === 503 && retryAfterMs !== null);
}

/** Returns advice for a response after which `exchange` has stopped retrying, or "" for any other. */
export function retryAdvice(response: HttpResponse): string {
  if (!requestsRetry(response)) return "";
  const when = response.retryAfterMs ? `in ${Math.ceil(response.retryAfterMs / 1000)} s` : "later";
  return `${response.status === 429 ? "It limits the rate of requests" : "It is unavailable"}; try again ${when}.`;
}

/**
 * Sends a request to another service and reads the whole response. Retries after transient errors,
 * unless the next delay would exceed `MAX_RETRY_WAIT_MS`. Never throws.
 */
export async function exchange(url: string, request: HttpRequest, options: ExchangeOptions): Promise<HttpOutcome> {
  const { isTransient = requestsRetry } = options;
  for (let waitedMs = 0, backoffMs = FIRST_RETRY_MS; ; backoffMs *= 2) {
    const outcome = await exchangeOnce(url, request, options);
    if ("reason" in outcome || !isTransient(outcome)) return outcome;
    const delayMs = Math.max(backoffMs, outcome.retryAfterMs ?? 0);
    waitedMs += delayMs;
    if (waitedMs > MAX_RETRY_WAIT_MS) return outcome;
    await new Promise((resolve) => setTimeout(resolve, delayMs));
  }
}

async function exchangeOnce(url: string, request: HttpRequest, options: ExchangeOptions): Promise<HttpOutcome> {
  const { timeoutMs, tls, maxBytes } = options;
  const signal = AbortSignal.timeout(timeoutMs);
  try {
    if (maxBytes !== undefined || (tls !== undefined && url.startsWith("https:")))
      return await exchangeWithoutFetch(url, request, options, signal);
    const response = await fetch(url, { ...request, signal });
    return toResponse(response.status, await response.text(), response.headers.get("Retry-After") ?? "");
  } catch (error) {
    if (signal.aborted) return { reason: `no response within ${timeoutMs / 1000} s` };
    const tunnelStatus = tunnelStatusOf(error);
    if (tunnelStatus !== null) return toResponse(tunnelStatus, "", "");
    // `fetch` reports the reason only in the error's cause.
    const { code, message } = ((error as Error).cause ?? error) as NodeJS.ErrnoException;
    return { reason: code ?? message };
  }
}

/** Sends a request with Node's own client, because `fetch` accepts no key store, trust store or size limit. */
async function exchangeWithoutFetch(
  url: string,
  { method, headers, body }: HttpRequest,
  { tls, agent, cancel, maxBytes = Number.POSITIVE_INFINITY }: ExchangeOptions,
  signal: AbortSignal,
): Promise<HttpOutcome> {
  cancel?.throwIfAborted();
  const client = process.getBuiltinModule(
    /^https:/i.test(url) ? "node:https" : "node:http",
  ) as typeof import("node:https");
  const request = client.request(url, { ...tls, method, headers, agent, signal });
  const abort = (): void => void request.destroy(new Error("cancelled"));
  cancel?.addEventListener("abort", abort);
  try {
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      request
        .on("response", resolve)
        .on("error", reject)
        .end(body ?? undefined);
    });
    const chunks: Buffer[] = [];
    let bytes = 0;
    for await (const chunk of response as AsyncIterable<Buffer>) {
      bytes += chunk.length;
      if (bytes > maxBytes) return { reason: `the response is larger than ${maxBytes} bytes` };
      chunks.push(chunk);
    }
    const text = new TextDecoder().decode(Buffer.concat(chunks));
    const { location, "retry-after": retryAfter = "" } = response.headers;
    return { ...toResponse(response.statusCode ?? 0, text, retryAfter), location };
  } finally {
    cancel?.removeEventListener("abort", abort);
  }
}

function toResponse(status: number, text: string, retryAfter: string): HttpResponse {
  // The header contains either a number of seconds or a date (RFC 9110, section 10.2.3).
  const ms = /^\d+(\.\d+)?$/.test(retryAfter) ? Number(retryAfter) * 1000 : Date.parse(retryAfter) - wallMs();
  return { status, text, json: parseJson(text), retryAfterMs: Number.isNaN(ms) ? null : Math.max(0, ms) };
}

function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}
