import { Failure } from "../../runtime/failure.ts";
import { type IssuerError, requestToken } from "../../runtime/oauth/issuer-requests.ts";
import { wallMs } from "../../runtime/time/real-time.ts";
import type { OAuthClient } from "./registry-access.ts";

const TIMEOUT_MS = 3_000;
/** Fraction of a token's lifetime after which the token is replaced. */
const RENEWAL_SHARE = 0.8;
/** Token lifetime to assume if the server specifies none, in seconds. */
const DEFAULT_LIFETIME_S = 300;

/** Gets bearer tokens from an OAuth server, and renews them before they expire. */
export class OAuthTokens {
  private readonly client: OAuthClient;
  private token: Promise<string> | null = null;
  /** Time at which the token must be renewed, in ms since 1970. */
  private renewAt = 0;

  constructor(client: OAuthClient) {
    this.client = client;
  }

  /** Returns a valid token. Throws a `Failure` if the server issues none. */
  current(): Promise<string> {
    if (this.token === null || wallMs() >= this.renewAt) {
      // Callers share the pending request.
      this.renewAt = Number.POSITIVE_INFINITY;
      this.token = this.request();
    }
    return this.token;
  }

  private async request(): Promise<string> {
    const { endpoint, id, secret, scope } = this.client;
    const url = `${endpoint.origin}${endpoint.pathname}${endpoint.search}`;
    const request = { client: id, userInfo: `${id}:${secret}`, form: { grant_type: "client_credentials", scope } };
    try {
      const { token, lifetimeMs } = await requestToken({ url, timeoutMs: TIMEOUT_MS }, request);
      this.renewAt = wallMs() + (lifetimeMs ?? DEFAULT_LIFETIME_S * 1000) * RENEWAL_SHARE;
      return token;
    } catch (error) {
      this.renewAt = 0;
      const { message, advice } = error as IssuerError;
      throw new Failure(`${message.replace(/^the/, "The")}.`, advice);
    }
  }
}
