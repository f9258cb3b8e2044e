import { OWN_SOFTWARE } from "../../core/protocol/messages/18-api-versions.ts";
import { Failure } from "../../runtime/failure.ts";
import {
  type ExchangeOptions,
  exchange,
  type HttpOutcome,
  type HttpRequest,
  type HttpResponse,
  requestsRetry,
  retryAdvice,
} from "../../runtime/http/http-exchange.ts";
import { wallMs } from "../../runtime/time/real-time.ts";
import { CURL_PASSWORD_LOGIN, type ServiceAddress, serviceAddress } from "../client/service-address.ts";
import { OAuthTokens } from "./oauth-tokens.ts";
import type { RegistryAccess } from "./registry-access.ts";

const MEDIA_TYPE = "application/vnd.schemaregistry.v1+json";
/** Time limit for a read, in ms. It is short because a page of records waits for its schemas. */
const READ_TIMEOUT_MS = 3_000;
/** Time limit for checking, registering or deleting a schema, in ms. */
const CHANGE_TIMEOUT_MS = 60_000;
/** Bounds of the time without requests after retries have not helped against a rate limit, in ms. */
const MIN_QUIET_MS = 5_000;
const MAX_QUIET_MS = 60_000;
/** Values of `error_code` that mean an unknown subject, version or schema. */
const UNKNOWN_CODES: ReadonlySet<number> = new Set([40401, 40402, 40403]);

/** Statuses with which a gateway in front of a registry may respond, often without JSON. */
const GATEWAY_STATUSES: ReadonlySet<number> = new Set([401, 403, 429, 502, 503, 504]);

/** Thrown if the registry rejects a request. */
export class RegistryFailure extends Failure {
  /** HTTP status of the response. */
  readonly status: number;
  /**
   * Whether the request failed because the registry does not have the subject, version or schema.
   */
  readonly isUnknown: boolean;

  constructor(message: string, advice: string, status: number, isUnknown = false) {
    super(message, advice);
    this.status = status;
    this.isUnknown = isUnknown;
    if (status === 403) this.code = "REGISTRY_AUTHORIZATION_FAILED";
  }
}

/** Returns whether a request failed because the registry was slow, unreachable or overloaded. */
export function isUnavailable(failure: Failure): boolean {
  if (failure instanceof RegistryFailure)
    return failure.status >= 500 || failure.status === 408 || failure.status === 429;
  if (failure.code === "CLUSTER_AUTHORIZATION_FAILED") return false;
  // Without a status, either the registry or the issuer of its tokens has not served the request.
  return true;
}

/** Sends requests to a schema registry through Confluent's REST API. */
export class RegistryHttp {
  private readonly access: RegistryAccess;
  private readonly tokens: Pick<OAuthTokens, "current"> | null;
  /** The registry's servers, starting with the one that responded most recently. */
  private servers: readonly ServiceAddress[];
  /**
   * The last rejection that retries did not overcome; null if there was none. Requests fail with it
   * until `until`, because each of a page's hundreds of requests would otherwise wait in turn.
   */
  private rateLimit: { readonly response: HttpResponse; readonly until: number } | null = null;
  private redirects = false;

  constructor(access: RegistryAccess) {
    this.access = access;
    const { oauth, currentToken: current } = access;
    this.tokens = oauth === undefined ? ((current && { current }) ?? null) : new OAuthTokens(oauth);
    this.servers = access.urls.map(serviceAddress);
  }

  /** Address of the server in use, without credentials. */
  get shownUrl(): string {
    return this.servers[0].shownUrl;
  }

  /** Options that curl needs to log in, with placeholders for the credentials. */
  get curlLogin(): readonly string[] {
    const { headers: { Authorization = this.servers[0].authorization, Connection: _, ...others } = {}, tls } =
      this.access;
    const hasToken = this.tokens !== null || Authorization?.startsWith("Bearer ");
    return [
      ...(hasToken ? ["--oauth2-bearer", "TOKEN"] : Authorization === null ? [] : CURL_PASSWORD_LOGIN),
      ...Object.entries(others).flatMap(([name, value]) => ["--header", `${name}: ${value}`]),
      ...(tls?.ca === undefined ? [] : ["--cacert", "CA_FILE"]),
      ...(tls?.key === undefined ? [] : ["--cert", "CERTIFICATE_FILE", "--key", "KEY_FILE"]),
    ];
  }

  /**
   * Sends a request and returns the response. If the request fails, throws a `Failure` that names
   * the requested item (`what`).
   */
  async request<T>(what: string, path: string, method = "GET", body?: object): Promise<T> {
    await this.access.permit?.();
    const [{ shownUrl }, outcome] = await this.sendToAny(path, method, body);
    const where = `The schema registry at ${shownUrl}`;
    if ("reason" in outcome) throw new Failure(`${where} is not responding: ${outcome.reason}.`);
    const { status, json } = outcome;
    const { error_code: code = 0, message } = (json ?? {}) as { error_code?: number; message?: string };
    // The registry's own error codes have five digits, unlike those of its web server.
    const advice = status === 404 && code < 10_000 ? "Check the path in its address." : retryAdvice(outcome);
    if (json === undefined && !GATEWAY_STATUSES.has(status)) {
      const message = `${shownUrl} is not a schema registry: the response is HTTP ${status} without JSON.`;
      throw new RegistryFailure(message, advice, status);
    }
    if (status < 300) return json as T;
    if (status === 404 && UNKNOWN_CODES.has(code))
      throw new RegistryFailure(`${where} has no ${what}.`, "", status, true);
    const reason = message === undefined ? "" : ` (${message})`;
    throw new RegistryFailure(`${where} rejected the request for ${what}: HTTP ${status}${reason}.`, advice, status);
  }

  /**
   * Tries each server in turn until one responds with a status below 500. Returns the last server
   * that was tried, with the outcome.
   */
  private async sendToAny(path: string, method: string, body?: object): Promise<[ServiceAddress, HttpOutcome]> {
    const { servers, tokens, access, rateLimit } = this;
    if (rateLimit !== null && wallMs() < rateLimit.until) return [servers[0], rateLimit.response];
    const timeoutMs = method === "GET" ? (access.readTimeoutMs ?? READ_TIMEOUT_MS) : CHANGE_TIMEOUT_MS;
    const common = {
      Accept: `${MEDIA_TYPE}, application/json`,
      "User-Agent": OWN_SOFTWARE,
      ...(body === undefined ? {} : { "Content-Type": MEDIA_TYPE }),
      ...access.headers,
      ...(tokens === null ? {} : { Authorization: `Bearer ${await tokens.current()}` }),
    };
    for (let at = 0; ; at++) {
      const server = servers[at];
      const headers = server.authorization === null ? common : { Authorization: server.authorization, ...common };
      const request = { method, headers, body: body === undefined ? null : JSON.stringify(body) };
      const isLast = at === servers.length - 1;
      // Do not wait for an unavailable server if there is another one.
      const isTransient = (response: HttpResponse): boolean =>
        requestsRetry(response) && (isLast || response.status < 500);
      const outcome = await this.send(`${server.shownUrl}${path}`, request, {
        timeoutMs,
        tls: access.tls,
        isTransient,
      });
      if ("status" in outcome && isTransient(outcome)) {
        const quietMs = Math.min(MAX_QUIET_MS, Math.max(MIN_QUIET_MS, outcome.retryAfterMs ?? 0));
        this.rateLimit = { response: outcome, until: wallMs() + quietMs };
      }
      const isWorking = "status" in outcome && outcome.status < 500;
      if (isWorking) this.servers = [...servers.slice(at), ...servers.slice(0, at)];
      if (isWorking || isLast) return [server, outcome];
    }
  }

  /** Reads without `fetch` unless the registry redirects, because loading `fetch` takes a command 0.1 s. */
  private async send(url: string, request: HttpRequest, options: ExchangeOptions): Promise<HttpOutcome> {
    if (request.method === "GET" && url.startsWith("http:") && !this.redirects) {
      const outcome = await exchange(url, request, { ...options, maxBytes: Number.POSITIVE_INFINITY });
      if ("reason" in outcome || outcome.location === undefined) return outcome;
      this.redirects = true;
    }
    return exchange(url, request, options);
  }
}

/** Encodes a subject for a path. URLs drop the segments "." and "..", so these subjects get the default context's prefix. */
export function subjectSegment(subject: string): string {
  return encodeURIComponent(subject === "." || subject === ".." ? `:.:${subject}` : subject);
}
