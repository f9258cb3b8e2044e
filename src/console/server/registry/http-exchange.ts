import type { IncomingMessage } from "node:http";
import type { SecureContextOptions } from "node:tls";

const TIMEOUT_MS = 3_000;

export interface HttpRequest {
  readonly method: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string | null;
}

/** A response with its parsed body, or the reason why no response arrived. */
export type HttpOutcome =
  | {
      readonly status: number;
      /** Body of the response; undefined if it is not JSON. */
      readonly json: unknown;
    }
  | { readonly reason: string };

/** Sends a request and reads the whole response. Never throws. */
export async function exchange(url: string, request: HttpRequest, tls?: SecureContextOptions): Promise<HttpOutcome> {
  const signal = AbortSignal.timeout(TIMEOUT_MS);
  try {
    if (tls !== undefined && url.startsWith("https:")) return await exchangeWithTls(url, request, tls, signal);
    const response = await fetch(url, { ...request, signal });
    return { status: response.status, json: parseJson(await response.text()) };
  } catch (error) {
    if (signal.aborted) return { reason: `no response within ${TIMEOUT_MS / 1000} s` };
    // `fetch` reports the reason only in the error's cause.
    const { code, message } = ((error as Error).cause ?? error) as NodeJS.ErrnoException;
    return { reason: code ?? message };
  }
}

/** Sends a request with Node's own client, because `fetch` accepts no key store or trust store. */
async function exchangeWithTls(
  url: string,
  { method, headers, body }: HttpRequest,
  tls: SecureContextOptions,
  signal: AbortSignal,
): Promise<HttpOutcome> {
  const [https, { text }] = await Promise.all([import("node:https"), import("node:stream/consumers")]);
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    https
      .request(url, { ...tls, method, headers, signal }, resolve)
      .on("error", reject)
      .end(body ?? undefined);
  });
  return { status: response.statusCode ?? 0, json: parseJson(await text(response)) };
}

function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}
