import type { ClientAuth, Configuration, CustomFetch, TokenEndpointResponse } from "openid-client";
import { Failure, messageOf, NoResponseFailure } from "../../../runtime/failure.ts";
import { exchange } from "../../../runtime/http/http-exchange.ts";
import { proxyFor } from "../../../runtime/http/proxy.ts";
import { loadLibrary } from "../../../runtime/libraries/load-library.ts";
import type { Target } from "../target.ts";
import { type Login, rejectionOf, runtimeOf, signedOut } from "./logins.ts";
import { Tokens } from "./tokens.ts";

const TIMEOUT_MS = 10_000;
const MAX_RESPONSE_BYTES = 1024 * 1024;
/** The refusals that say nothing about the person. Issuers disagree on the others, so each of those ends a session. */
const PASSING_ERRORS = /^(temporarily_unavailable|server_error|slow_down|invalid_client)$/;
const PASSING_STATUSES: readonly unknown[] = [408, 429];

export interface IssuerOptions {
  readonly url: URL;
  readonly clientId: string;
  /** Absent for a public client. */
  readonly clientSecret?: string | undefined;
  /** Parameters of the authorization request, such as `scope` or `audience`. */
  readonly parameters?: Readonly<Record<string, string>>;
}

/** The random values that tie the issuer's response to the browser that has started the sign-in. */
export interface Attempt {
  readonly state: string;
  readonly nonce: string;
  readonly verifier: string;
}

/** Signs people in with OpenID Connect's code flow and PKCE. Its methods throw a `Failure`. */
export class SingleSignOn {
  private readonly openid = loadLibrary("openid");
  private readonly options: IssuerOptions;
  private discovered: Promise<Configuration> | null = null;

  constructor(options: IssuerOptions) {
    this.options = options;
  }

  /** Reads the issuer's metadata, so that a wrong address shows before anybody signs in. */
  check(): Promise<void> {
    return this.withIssuer(async () => {});
  }

  authorizationUrl(callbackUrl: string, { state, nonce, verifier }: Attempt): Promise<URL> {
    return this.withIssuer(async (config) =>
      this.openid.buildAuthorizationUrl(config, {
        scope: "openid profile email",
        ...this.options.parameters,
        ...{ redirect_uri: callbackUrl, state, nonce, code_challenge_method: "S256" },
        code_challenge: await this.openid.calculatePKCECodeChallenge(verifier),
      }),
    );
  }

  /** Returns the login for the issuer's response in `url`. */
  async complete(url: URL, { state, nonce, verifier }: Attempt, target: Target): Promise<Login> {
    const { openid } = this;
    const checks = { expectedState: state, expectedNonce: nonce, pkceCodeVerifier: verifier };
    const { resource } = this.options.parameters ?? {};
    const parameters: Record<string, string> = resource === undefined ? {} : { resource };
    const first = await this.withIssuer((config) => openid.authorizationCodeGrant(config, url, checks, parameters));
    const claims = { ...first.claims() };
    const tokens = new Tokens(
      first,
      () => target.runtime.wallMs(),
      async (token) => {
        const next = await this.withIssuer((config) => openid.refreshTokenGrant(config, token, parameters));
        // To the brokers, a renamed person may be another user.
        if (nameIn({ ...claims, ...next.claims() }) !== nameIn(claims)) throw signedOut();
        return next;
      },
    );
    const currentToken = (): Promise<string> => tokens.current();
    const runtime = runtimeOf(target, { mechanism: "OAUTHBEARER", currentToken });
    const rejection = await rejectionOf(target, runtime);
    if (rejection !== null)
      throw new Failure(
        `The issuer has signed you in, but the brokers reject its access token. ${rejection}`,
        "Their listener needs OAUTHBEARER in its sasl.enabled.mechanisms. If it has that, their log says what is wrong with the token.",
      );
    return {
      name: nameIn(claims),
      id: `sso:${claims.sub}`,
      runtime,
      verify: currentToken,
      signOut: (returnUrl) => this.signOut(tokens.latest, returnUrl),
    };
  }

  private signOut({ refresh_token, id_token = "" }: TokenEndpointResponse, returnUrl: string): Promise<string | null> {
    return this.withIssuer(async (config) => {
      const { revocation_endpoint, end_session_endpoint } = config.serverMetadata();
      if (refresh_token && revocation_endpoint) await this.openid.tokenRevocation(config, refresh_token);
      const parameters = { id_token_hint: id_token, post_logout_redirect_uri: returnUrl };
      return end_session_endpoint ? this.openid.buildEndSessionUrl(config, parameters).href : null;
    });
  }

  private async withIssuer<R>(work: (config: Configuration) => Promise<R>): Promise<R> {
    const { ResponseBodyError, AuthorizationResponseError } = this.openid;
    const issuer = `The issuer ${this.options.url}`;
    try {
      this.discovered ??= this.discover().catch((error: unknown) => {
        this.discovered = null;
        throw error;
      });
      return await work(await this.discovered);
    } catch (error) {
      const { cause, status } = error as { cause?: unknown; status?: number };
      if (status === 401 && !(error instanceof ResponseBodyError && error.error === "invalid_grant"))
        throw new Failure(`${issuer} rejects this console.`, "Check --oidc-client-id and HOLDFAST_OIDC_CLIENT_SECRET.");
      if (error instanceof ResponseBodyError || error instanceof AuthorizationResponseError) {
        const failure = new Failure(`${issuer} refuses: ${error.error_description ?? error.error}`);
        const isPassing = PASSING_ERRORS.test(error.error) || PASSING_STATUSES.includes(status);
        throw isPassing ? failure : failure.withCode("SIGNED_OUT");
      }
      throw new NoResponseFailure(
        `${issuer} cannot be used: ${messageOf(cause instanceof Error ? cause : error)}.`,
        "Check that it runs, and that --oidc-issuer is exactly the claim iss of its tokens.",
      );
    }
  }

  private discover(): Promise<Configuration> {
    const { openid } = this;
    const { url, clientId, clientSecret } = this.options;
    const withSecret: ClientAuth = (server, ...rest) => {
      // Issuers disagree on how a secret is encoded in a header.
      const takesForm = server.token_endpoint_auth_methods_supported?.includes("client_secret_post");
      return (takesForm ? openid.ClientSecretPost : openid.ClientSecretBasic)(clientSecret)(server, ...rest);
    };
    return openid.discovery(url, clientId, undefined, clientSecret ? withSecret : openid.None(), {
      execute: url.protocol === "http:" ? [openid.allowInsecureRequests] : [],
      [openid.customFetch]: fetchThroughProxy,
    });
  }
}

function nameIn({ preferred_username, email, sub }: Readonly<Record<string, unknown>>): string {
  return String(preferred_username ?? email ?? sub);
}

const fetchThroughProxy: CustomFetch = async (url, { method, headers, body }) => {
  const agent = proxyFor(url, process.env)?.createAgent({});
  const limits = { timeoutMs: TIMEOUT_MS, maxBytes: MAX_RESPONSE_BYTES, agent };
  const outcome = await exchange(url, { method, headers, body: body ? String(body) : null }, limits);
  if ("reason" in outcome) throw new Error(outcome.reason);
  return new Response(outcome.text || null, {
    status: outcome.status,
    headers: { "Content-Type": "application/json" },
  });
};
