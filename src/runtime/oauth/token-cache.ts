import { decodeJwt, UnsecuredJWT } from "jose";
import type { IssuerSource, RetrievedToken, TokenRenewal, UnsignedSource } from "../../core/ports/index.ts";
import { clearTimeout, setTimeout, wallMs } from "../time/real-time.ts";
import { createAssertion } from "./assertions.ts";
import {
  type Endpoint,
  type IssuedToken,
  IssuerError,
  isFileUrl,
  readTokenFile,
  requestToken,
} from "./issuer-requests.ts";

/** Lifetime to assume if neither the response nor the token states one, in ms. */
const DEFAULT_LIFETIME_MS = 300_000;
/** A token is no longer used in the last tenth of its lifetime, or in this time before it expires, in ms. */
const MAX_MARGIN_MS = 10_000;
const MAX_TIMER_MS = 2 ** 31 - 1;

interface CachedToken {
  readonly token: string;
  /** Times from which the token is renewed, and is no longer used, in ms since 1970. */
  readonly renewAt: number;
  readonly usableUntil: number;
}

/**
 * A client's current token. While the token is in use, it is renewed in the background, so that a
 * slow or failing issuer delays no login before the token expires.
 */
export class TokenCache {
  private readonly endpoint: Endpoint;
  private readonly source: IssuerSource;
  private cached: CachedToken | null = null;
  private pending: Promise<RetrievedToken> | null = null;
  /** The last failure, which is repeated until `retryAt`; null if the last request succeeded. */
  private failure: RetrievedToken | null = null;
  private retryAt = 0;
  private failures = 0;
  /** Time before which a rejected token is kept, because the next one would probably be rejected too. */
  private discardAt = 0;
  private isUsed = false;
  private timer: NodeJS.Timeout | undefined;

  constructor(endpoint: Endpoint, source: IssuerSource) {
    this.endpoint = endpoint;
    this.source = source;
    endpoint.cancel?.addEventListener("abort", () => clearTimeout(this.timer));
  }

  async current(): Promise<RetrievedToken> {
    const { cached } = this;
    const isUsable = cached !== null && wallMs() < cached.usableUntil;
    if (isUsable && wallMs() >= cached.renewAt) void this.renew();
    const result = isUsable ? { token: cached.token } : await this.renew();
    this.isUsed = true;
    return result;
  }

  onRejected(token: string): void {
    if (token !== this.cached?.token || wallMs() < this.discardAt) return;
    this.cached = null;
    this.discardAt = wallMs() + this.source.endpoint.maxBackoffMs;
  }

  private async renew(): Promise<RetrievedToken> {
    if (this.failure !== null && wallMs() < this.retryAt) return this.failure;
    this.pending ??= this.load().finally(() => {
      this.pending = null;
    });
    return this.pending;
  }

  private async load(): Promise<RetrievedToken> {
    const startedAt = wallMs();
    try {
      const { token, lifetimeMs: statedMs } = await this.request();
      this.failure = null;
      this.failures = 0;
      // A file is read for each login, because another program may replace it at any time.
      if (isFileUrl(this.endpoint.url)) return { token };
      const lifetimeMs = statedMs ?? remainingMs(token) ?? DEFAULT_LIFETIME_MS;
      const renewAt = startedAt + renewalDelayMs(lifetimeMs, this.source.renewal);
      this.cached = { token, renewAt, usableUntil: startedAt + lifetimeMs - Math.min(lifetimeMs / 10, MAX_MARGIN_MS) };
      this.isUsed = false;
      this.renewInBackground(renewAt);
      return { token };
    } catch (error) {
      if (!(error instanceof IssuerError)) throw error;
      const { backoffMs, maxBackoffMs } = this.source.endpoint;
      this.failure = { problem: error.message };
      this.retryAt = wallMs() + Math.min(backoffMs * 2 ** Math.min(this.failures++, 30), maxBackoffMs);
      if (this.retryAt < (this.cached?.usableUntil ?? 0)) this.renewInBackground(this.retryAt + 1);
      return this.failure;
    }
  }

  private renewInBackground(at: number): void {
    clearTimeout(this.timer);
    if (this.endpoint.cancel?.aborted) return;
    // Only a token that was used is renewed, so that a client needs no method to end the renewals.
    const renew = (): void => void (this.isUsed && this.renew());
    this.timer = setTimeout(renew, Math.min(Math.max(0, at - wallMs()), MAX_TIMER_MS)).unref();
  }

  private async request(): Promise<IssuedToken> {
    const { endpoint } = this;
    const { grant, clientId, clientSecret, scope, assertion, encodesHeader } = this.source;
    if (isFileUrl(endpoint.url)) return { token: await readTokenFile(endpoint.url), lifetimeMs: null };
    const client = clientId ?? "this client";
    const credentials = { grant_type: "client_credentials", scope };
    if (assertion === null) {
      const parts = [client, clientSecret ?? ""].map((part) => (encodesHeader ? encodeURIComponent(part) : part));
      return requestToken(endpoint, { client, userInfo: parts.join(":"), form: credentials });
    }
    const signed = await createAssertion(assertion);
    const form =
      grant === "jwt-bearer"
        ? { grant_type: "urn:ietf:params:oauth:grant-type:jwt-bearer", assertion: signed, scope }
        : {
            ...credentials,
            client_id: clientId,
            client_assertion_type: "urn:ietf:params:oauth:client-assertion-type:jwt-bearer",
            client_assertion: signed,
          };
    return requestToken(endpoint, { client, userInfo: null, form });
  }
}

/** Returns the time after which a token is renewed, by the rules of `sasl.login.refresh.…`. */
export function renewalDelayMs(lifetimeMs: number, { fraction, jitter, minPeriodMs, bufferMs }: TokenRenewal): number {
  const delayMs = lifetimeMs * (fraction + Math.random() * jitter);
  if (minPeriodMs + bufferMs > lifetimeMs) return delayMs;
  return Math.max(minPeriodMs, Math.min(delayMs, lifetimeMs - bufferMs));
}

/** Returns the time until a token expires; null if it does not say. */
function remainingMs(token: string): number | null {
  try {
    const { exp } = decodeJwt(token);
    return typeof exp === "number" ? exp * 1000 - wallMs() : null;
  } catch {
    // Tokens need not be JSON Web Tokens.
    return null;
  }
}

export function createUnsignedToken({ claims, lifetimeSeconds }: UnsignedSource): string {
  const iat = Math.floor(wallMs() / 1000);
  return new UnsecuredJWT({ ...claims, iat, exp: iat + lifetimeSeconds }).encode();
}
