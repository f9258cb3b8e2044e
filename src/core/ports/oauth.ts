/** The services of OAuth issuers. Callbacks run in a later turn of the event loop, unless stated otherwise. */
export interface OAuth {
  /** Returns a validator, which starts to load its keys. Equal rules share one validator. */
  validator(rules: TokenRules): TokenValidator;
  /** Returns a retriever. Equal sources share one retriever, and so one token. */
  retriever(source: TokenSource): TokenRetriever;
  /**
   * Calls `done` when all validators have their first keys, or with the reason why one cannot get
   * any. Calls it immediately if there is no validator.
   */
  whenReady(done: (problem: string | null) => void): void;
}

export interface TokenValidator {
  validate(token: string, done: (verdict: TokenVerdict) => void): void;
}

/** The owner of a valid token, or the reason why a token is rejected. The reason quotes no part of the token. */
export type TokenVerdict =
  | { readonly user: string; readonly groups?: readonly string[]; readonly expiresInMs: number }
  | { readonly problem: string };

export interface TokenRetriever {
  /** Passes a current token to `done`, or the reason why there is none. */
  retrieve(done: (result: RetrievedToken) => void): void;
  /** Reports that a server has rejected this token, so that it is replaced. */
  onRejected(token: string): void;
}

export type RetrievedToken = { readonly token: string } | { readonly problem: string };

/** An address of an issuer. */
export interface IssuerEndpoint {
  /** URL with the scheme http, https or file. */
  readonly url: string;
  /** The `ssl.…` options of the JAAS line, for https. */
  readonly tls: Readonly<Record<string, string>>;
  readonly timeoutMs: number;
  /** First and maximum delay after a failed request, in ms. */
  readonly backoffMs: number;
  readonly maxBackoffMs: number;
}

/** The conditions that a token must meet. */
export type TokenRules = SignedTokenRules | UnsignedTokenRules;

export interface SignedTokenRules {
  readonly kind: "signed";
  readonly keys: IssuerEndpoint;
  readonly refreshMs: number;
  readonly issuer: string;
  /** Accepted audiences. If there are none, a token must not name any. */
  readonly audiences: readonly string[];
  readonly userClaim: string;
  /** Claim that lists the user's groups, if they count. */
  readonly groupsClaim?: string | null;
  readonly clockSkewMs: number;
}

export interface UnsignedTokenRules {
  readonly kind: "unsigned";
  readonly userClaim: string;
  readonly groupsClaim?: string | null;
  readonly scopeClaim: string;
  readonly requiredScopes: readonly string[];
  readonly clockSkewMs: number;
}

/** Where a client gets its tokens. */
export type TokenSource = IssuerSource | UnsignedSource;

export interface IssuerSource {
  readonly kind: "issuer";
  /** The token endpoint, or a file that contains the token. */
  readonly endpoint: IssuerEndpoint;
  readonly grant: "client-credentials" | "jwt-bearer";
  readonly clientId: string | null;
  readonly clientSecret: string | null;
  /** Whether the id and the secret are URL-encoded in the header, as RFC 6749 requires but few clients do. */
  readonly encodesHeader: boolean;
  readonly scope: string | null;
  /** Signed proof of the client's identity (RFC 7523), which replaces the secret; null if there is none. */
  readonly assertion: { readonly file: string } | OwnAssertion | null;
  readonly renewal: TokenRenewal;
}

/** An assertion that the client signs for each request. */
export interface OwnAssertion {
  readonly keyFile: string;
  readonly passphrase: string | null;
  readonly algorithm: string;
  /** JSON file with further claims in `payload` and headers in `header`; null if there is none. */
  readonly templateFile: string | null;
  readonly claims: Readonly<Record<string, string>>;
  readonly hasId: boolean;
  /** Time for which the assertion is valid after and before its creation, in seconds. */
  readonly secondsAfter: number;
  readonly secondsBefore: number;
}

/** When a token is replaced: after a fraction of its lifetime, but within two bounds if it lives long enough. */
export interface TokenRenewal {
  readonly fraction: number;
  readonly jitter: number;
  readonly minPeriodMs: number;
  readonly bufferMs: number;
}

/** Tokens that the client makes up itself, for servers that accept unsigned tokens. */
export interface UnsignedSource {
  readonly kind: "unsigned";
  readonly claims: Readonly<Record<string, unknown>>;
  readonly lifetimeSeconds: number;
}
