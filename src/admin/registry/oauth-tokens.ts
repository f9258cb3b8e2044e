import { wallMs } from "../../runtime/time/real-time.js";
import { exchange, retryAdvice } from "../client/http-exchange.js";
import { basicAuthorization, serviceAddress } from "../client/service-address.js";
import { Failure } from "../failure.js";
import type { OAuthClient } from "./registry-access.js";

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
    const request = {
      method: "POST",
      headers: {
        Authorization: basicAuthorization(`${id}:${secret}`),
        "Content-Type": "application/x-www-form-urlencoded",
      },
      body: String(
        new URLSearchParams({ grant_type: "client_credentials", ...(scope === undefined ? {} : { scope }) }),
      ),
    };
    const url = `${endpoint.origin}${endpoint.pathname}${endpoint.search}`;
    const outcome = await exchange(url, request, { timeoutMs: TIMEOUT_MS });
    this.renewAt = 0;
    const where = `The OAuth server at ${serviceAddress(endpoint).shownUrl}`;
    if ("reason" in outcome) throw new Failure(`${where} is not responding: ${outcome.reason}.`);
    const issued = (outcome.json ?? {}) as { access_token?: string; expires_in?: number; error?: string };
    if (issued.access_token === undefined) {
      const reason = issued.error === undefined ? "" : ` (${issued.error})`;
      throw new Failure(`${where} issued no token for ${id}: HTTP ${outcome.status}${reason}.`, retryAdvice(outcome));
    }
    this.renewAt = wallMs() + (issued.expires_in ?? DEFAULT_LIFETIME_S) * 1000 * RENEWAL_SHARE;
    return issued.access_token;
  }
}
