import { open } from "node:fs/promises";
import type { SecureContextOptions } from "node:tls";
import { fileURLToPath } from "node:url";
import { decodeTextFile } from "../../core/config/file-text.ts";
import {
  type ExchangeOptions,
  exchange,
  type HttpOutcome,
  type HttpRequest,
  retryAdvice,
} from "../http/http-exchange.ts";
import { type HttpProxy, proxyFor } from "../http/proxy.ts";

/** Maximum size of a key set, a token response or a file, in bytes. */
const MAX_BYTES = 1024 * 1024;
/** A bearer token (RFC 6750, section 2.1). */
const TOKEN = /^[\w.~+/-]+=*$/;
/** Error codes of OAuth. Other text in a response is not shown, because it could repeat a secret. */
const ERROR_CODE = /^[a-z_]{1,40}$/;
const REDIRECTS = [300, 301, 302, 303, 307, 308];
/** Java's limit. */
const MAX_REDIRECTS = 20;

/** How to reach an issuer. */
export interface Endpoint {
  readonly url: string;
  readonly timeoutMs: number;
  readonly tls?: SecureContextOptions | undefined;
  readonly cancel?: AbortSignal;
}

/** A failure to get keys or a token. Its message contains no secret. */
export class IssuerError extends Error {
  readonly advice: string;

  constructor(message: string, advice = "") {
    super(message);
    this.advice = advice;
  }
}

export interface IssuedToken {
  readonly token: string;
  /** Lifetime that the issuer has stated, in ms; null if it has stated none. */
  readonly lifetimeMs: number | null;
}

export function isFileUrl(url: string): boolean {
  return /^file:/i.test(url);
}

/** Returns a URL without its query, which may contain a secret. */
export function shownUrl(url: string): string {
  return url.replace(/\/\/[^/]*@/, "//").replace(/\/?([?#].*)?$/, "");
}

/** Reads a text file, given as a path or a URL. Throws an `IssuerError`. */
export async function readSmallFile(location: string): Promise<string> {
  try {
    const file = await open(isFileUrl(location) ? fileURLToPath(location) : location);
    try {
      if ((await file.stat()).size > MAX_BYTES) throw new Error(`it is larger than ${MAX_BYTES} bytes`);
      return decodeTextFile(await file.readFile());
    } finally {
      await file.close();
    }
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    throw new IssuerError(`${location} cannot be read: ${code ?? message}`);
  }
}

/** Reads a file that contains a token or an assertion. Throws an `IssuerError`. */
export async function readTokenFile(location: string): Promise<string> {
  const token = (await readSmallFile(location)).trim();
  if (TOKEN.test(token)) return token;
  throw new IssuerError(`${location} must contain one token and nothing else`);
}

/** Returns the text at a URL. Throws an `IssuerError`. */
export async function readDocument({ url, ...options }: Endpoint): Promise<string> {
  if (isFileUrl(url)) return readSmallFile(url);
  const request = { method: "GET", headers: { Accept: "application/json", Connection: "close" }, body: null };
  const { outcome, where } = await send(url, request, { ...options, isTransient: () => false });
  if ("reason" in outcome) throw new IssuerError(`${where} is not responding: ${outcome.reason}`);
  if (outcome.status !== 200) throw new IssuerError(`${where} responds with HTTP ${outcome.status}`);
  return outcome.text;
}

export interface TokenRequest {
  /** Name of the client in errors. */
  readonly client: string;
  /** ID:SECRET, for HTTP Basic authentication; null if the form proves the client's identity. */
  readonly userInfo: string | null;
  /** Parameters of the request. Those that are null or undefined are omitted. */
  readonly form: Readonly<Record<string, string | null | undefined>>;
}

/** Requests a token from a token endpoint (RFC 6749, section 4.4). Throws an `IssuerError`. */
export async function requestToken(
  { url, ...options }: Endpoint,
  { client, userInfo, form }: TokenRequest,
): Promise<IssuedToken> {
  const headers = {
    Accept: "application/json",
    Connection: "close",
    "Content-Type": "application/x-www-form-urlencoded",
    ...(userInfo === null ? {} : { Authorization: `Basic ${Buffer.from(userInfo).toString("base64")}` }),
  };
  const given = Object.entries(form).filter((entry): entry is [string, string] => typeof entry[1] === "string");
  const request = { method: "POST", headers, body: String(new URLSearchParams(given)) };
  const { outcome, where } = await send(url, request, options);
  if ("reason" in outcome) throw new IssuerError(`the OAuth server at ${where} is not responding: ${outcome.reason}`);
  const { access_token, id_token, expires_in, error } = (outcome.json ?? {}) as Record<string, unknown>;
  // Some issuers, such as Google's, respond with an id token.
  const token = access_token ?? id_token;
  if (typeof token !== "string" || !TOKEN.test(token)) {
    const reason = typeof error === "string" && ERROR_CODE.test(error) ? ` (${error})` : "";
    const message = `the OAuth server at ${where} issued no token for ${client}: HTTP ${outcome.status}${reason}`;
    throw new IssuerError(message, retryAdvice(outcome));
  }
  const seconds = Number(expires_in ?? Number.NaN);
  return { token, lifetimeMs: Number.isFinite(seconds) ? seconds * 1000 : null };
}

interface Sent {
  readonly outcome: HttpOutcome;
  /** The server and the proxy, for messages. */
  readonly where: string;
}

/** Sends a request, and repeats it wherever a response redirects to. Throws an `IssuerError`. */
async function send(first: string, request: HttpRequest, options: ExchangeOptions): Promise<Sent> {
  let url = first;
  for (let redirects = 0; redirects <= MAX_REDIRECTS; redirects++) {
    const { outcome, where } = await sendOnce(url, request, options);
    if ("reason" in outcome || !REDIRECTS.includes(outcome.status) || outcome.location === undefined)
      return { outcome, where };
    url = redirectTarget(new URL(url), outcome.location, request);
  }
  throw new IssuerError(`${shownUrl(first)} redirects more than ${MAX_REDIRECTS} times`);
}

/** Returns the URL that a redirect names. Throws an `IssuerError` if following it would be unsafe. */
function redirectTarget(from: URL, location: string, { body }: HttpRequest): string {
  const source = shownUrl(from.href);
  if (!URL.canParse(location, from.href)) throw new IssuerError(`${source} redirects to an invalid URL`);
  const target = new URL(location, from);
  const redirect = `${source} redirects to ${shownUrl(target.href)}`;
  if (target.protocol !== "https:" && target.protocol !== from.protocol)
    throw new IssuerError(
      `${redirect}, but only ${from.protocol === "http:" ? "HTTP and HTTPS are" : "HTTPS is"} followed`,
    );
  // Only token requests have a body, and they contain a secret.
  if (body !== null && target.origin !== from.origin)
    throw new IssuerError(`${redirect}, but credentials are sent only to the configured server`);
  return target.href;
}

/** Sends a request, through a proxy if the environment names one. */
async function sendOnce(url: string, request: HttpRequest, options: ExchangeOptions): Promise<Sent> {
  let proxy: HttpProxy | null;
  try {
    proxy = proxyFor(url, process.env);
  } catch (error) {
    throw new IssuerError(`${shownUrl(url)} cannot be reached: ${(error as Error).message}`);
  }
  const agent = proxy?.createAgent({ timeout: options.timeoutMs });
  const outcome = await exchange(url, request, { ...options, agent, maxBytes: MAX_BYTES });
  return { outcome, where: shownUrl(url) + (proxy === null ? "" : ` (through ${proxy.name})`) };
}
