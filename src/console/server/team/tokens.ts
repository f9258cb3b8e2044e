import type { TokenEndpointResponse } from "openid-client";
import { Failure } from "../../../runtime/failure.ts";
import { signedOut } from "./logins.ts";

/** Connections log in again after 85 % of a token's lifetime, and must find a new one then. */
const RENEWAL_SHARE = 0.7;
const RETRY_MS = 5_000;
const DEFAULT_LIFETIME_S = 300;

/** One person's tokens. Only one refresh runs at a time, because a refresh token may be valid only once. */
export class Tokens {
  latest: TokenEndpointResponse;
  private readonly now: () => number;
  private readonly refresh: (token: string) => Promise<TokenEndpointResponse>;
  private renewMs = 0;
  private expiryMs = 0;
  private renewal: Promise<void> | null = null;
  private failure: Failure | null = null;

  constructor(first: TokenEndpointResponse, now: () => number, refresh: Tokens["refresh"]) {
    this.latest = first;
    this.now = now;
    this.refresh = refresh;
    this.accept(first);
  }

  /** Returns a valid access token. Throws a `Failure`, with the code SIGNED_OUT if there will never be one again. */
  async current(): Promise<string> {
    const { refresh_token } = this.latest;
    if (refresh_token !== undefined && this.now() >= this.renewMs) {
      this.renewal ??= this.renew(refresh_token);
      // After a failure, a valid token is not held up by an issuer that is probably still down.
      if (this.failure === null || this.now() >= this.expiryMs) await this.renewal;
    }
    if (this.now() < this.expiryMs) return this.latest.access_token;
    if (this.failure === null || this.failure.code === "SIGNED_OUT") throw signedOut();
    throw new Failure(
      `Your token cannot be renewed, so the cluster's state is unknown. ${this.failure.message}`,
      "Your session continues when the issuer is back.",
    ).withCode("ISSUER_UNAVAILABLE");
  }

  private async renew(token: string): Promise<void> {
    try {
      this.accept(await this.refresh(token));
    } catch (error) {
      this.failure = error as Failure;
      this.renewMs = this.now() + RETRY_MS;
      if (this.failure.code === "SIGNED_OUT") this.expiryMs = 0;
    }
    this.renewal = null;
  }

  private accept(response: TokenEndpointResponse): void {
    // Issuers round the expiry down to a second.
    const lifetimeMs = Math.max(1, (response.expires_in ?? DEFAULT_LIFETIME_S) - 1) * 1000;
    this.latest = { ...this.latest, ...response };
    this.renewMs = this.now() + lifetimeMs * RENEWAL_SHARE;
    this.expiryMs = this.now() + lifetimeMs;
    this.failure = null;
  }
}
