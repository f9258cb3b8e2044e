import { Apis } from "../protocol/apis.ts";
import { ErrorCode } from "../protocol/errors.ts";
import { SaslFailure, type SaslServer, type StoredCredential } from "../protocol/sasl/exchange.ts";
import type { AuthenticateResult, Authentication, HandshakeResult, Revocations } from "./authentication.ts";
import { ANONYMOUS, type KafkaPrincipal, userPrincipal } from "./principal.ts";

/** Timeout for authenticating on a new connection, in ms. */
const LOGIN_TIMEOUT_MS = 10_000;
/** Minimum time between two reauthentications on a connection, in ms. */
const REAUTHENTICATION_MIN_MS = 1_000;
const NO_TOKEN = new Uint8Array(0);

/** A SASL mechanism that is enabled on a listener. */
export interface OfferedMechanism {
  readonly name: string;
  /** Maximum time until the client must reauthenticate, in ms; 0 if there is no limit. */
  readonly sessionMs: number;
  /** The user as which the nodes log in to each other on this listener, if any. */
  readonly nodeUser?: string | undefined;
  start(): SaslServer;
}

/**
 * Authentication state on a SASL listener. The client sends ApiVersions, SaslHandshake, and then
 * SaslAuthenticate until the exchange is complete. After SaslHandshake version 0, it sends raw
 * tokens instead of SaslAuthenticate. If sessions have a limited lifetime, the client must repeat
 * the last two steps before its session expires (KIP-368).
 */
export class SaslAuthentication implements Authentication {
  principal: KafkaPrincipal = ANONYMOUS;
  isComplete = false;
  readonly deadlineMs: number;
  private readonly offered: readonly OfferedMechanism[];
  private mechanism: OfferedMechanism | null = null;
  /** Current SASL exchange; null unless SaslAuthenticate is expected. */
  private exchange: SaslServer | null = null;
  /** End of the session, in ms on the monotonic clock. */
  private sessionEndMs: number = Number.POSITIVE_INFINITY;
  private reauthenticatedMs: number = Number.NEGATIVE_INFINITY;
  private isPreparing = false;
  /** The credential of the last completed login. */
  private credential: StoredCredential | undefined;
  private isRevoked = false;

  constructor(offered: readonly OfferedMechanism[], nowMs: number) {
    this.deadlineMs = nowMs + LOGIN_TIMEOUT_MS;
    this.offered = offered;
  }

  get claim(): Authentication["claim"] {
    const user = this.exchange?.claimedUser ?? (this.isComplete ? this.principal.name : "");
    return { mechanism: this.mechanism?.name ?? null, user };
  }

  get isExchanging(): boolean {
    return this.exchange !== null;
  }

  allows(apiKey: number, nowMs: number): boolean {
    if (this.isRevoked) return false;
    if (this.exchange !== null) return apiKey === Apis.SaslAuthenticate.key && !this.isPreparing;
    if (apiKey === Apis.SaslHandshake.key) return true;
    return this.isComplete ? nowMs < this.sessionEndMs : apiKey === Apis.ApiVersions.key;
  }

  handshake(name: string, nowMs: number): HandshakeResult {
    const mechanisms = this.offered.map((each) => each.name);
    if (
      this.isComplete &&
      (this.sessionEndMs === Number.POSITIVE_INFINITY || nowMs - this.reauthenticatedMs < REAUTHENTICATION_MIN_MS)
    ) {
      return { errorCode: ErrorCode.ILLEGAL_SASL_STATE, mechanisms, failure: null };
    }
    const mechanism = this.offered.find((each) => each.name === name);
    if (mechanism === undefined) {
      const failure = `the client requested a SASL mechanism that is not enabled (enabled: ${mechanisms.join(", ")})`;
      return { errorCode: ErrorCode.UNSUPPORTED_SASL_MECHANISM, mechanisms, failure };
    }
    if (this.isComplete && mechanism !== this.mechanism) {
      const failure = "the client changed its SASL mechanism when it authenticated again";
      return { errorCode: ErrorCode.ILLEGAL_SASL_STATE, mechanisms, failure };
    }
    if (this.isComplete) this.reauthenticatedMs = nowMs;
    this.mechanism = mechanism;
    this.exchange = mechanism.start();
    return { errorCode: ErrorCode.NONE, mechanisms, failure: null };
  }

  prepare(token: Uint8Array, done: () => void): void {
    if (this.exchange?.prepare === undefined) {
      done();
      return;
    }
    this.isPreparing = true;
    this.exchange.prepare(token, () => {
      this.isPreparing = false;
      done();
    });
  }

  authenticate(token: Uint8Array, nowMs: number): AuthenticateResult {
    const { exchange, mechanism } = this;
    if (exchange === null || mechanism === null) {
      const errorMessage = "SaslAuthenticate request received after successful authentication";
      return { ...rejection(ErrorCode.ILLEGAL_SASL_STATE, errorMessage), failure: null };
    }
    let response: Uint8Array;
    try {
      response = exchange.evaluate(token);
    } catch (error) {
      if (!(error instanceof SaslFailure)) throw error;
      return {
        ...rejection(ErrorCode.SASL_AUTHENTICATION_FAILED, error.message),
        rejection: exchange.rejection ?? null,
      };
    }
    const isLast = exchange.user !== null;
    let sessionMs = 0;
    if (exchange.user !== null) {
      if (this.isComplete && exchange.user !== this.principal.name) {
        const errorMessage = "Cannot change principals during re-authentication";
        return rejection(ErrorCode.SASL_AUTHENTICATION_FAILED, errorMessage);
      }
      const { expiresInMs = Number.POSITIVE_INFINITY } = exchange;
      // Less than 1 ms cannot be granted, because clients read a lifetime of 0 as unlimited.
      if (!(expiresInMs >= 1)) {
        return rejection(ErrorCode.SASL_AUTHENTICATION_FAILED, "Authentication failed: the credential has expired");
      }
      const lifetimeMs = Math.min(mechanism.sessionMs || Number.POSITIVE_INFINITY, Math.floor(expiresInMs));
      if (Number.isFinite(lifetimeMs)) sessionMs = lifetimeMs;
      const principal = userPrincipal(exchange.user, exchange.groups);
      this.principal = exchange.usesToken === true ? { ...principal, isTokenAuthenticated: true } : principal;
      this.isComplete = true;
      this.credential = exchange.storedCredential;
      this.exchange = null;
      this.sessionEndMs = nowMs + lifetimeMs;
    }
    const outcome = { isLast, sessionMs, rejection: exchange.rejection ?? null, failure: null };
    return { errorCode: ErrorCode.NONE, errorMessage: null, token: response, ...outcome };
  }

  revoke({ credentialsRevoked, tokensRevoked }: Revocations): boolean {
    // Without their connections to each other, the nodes could not learn of their own next password.
    const isNode = this.isComplete && this.principal.name === this.mechanism?.nodeUser;
    // An unfinished exchange has already looked its credential up.
    this.isRevoked ||= [this.credential, this.exchange?.storedCredential].some(
      (each) =>
        each && (each.kind === "token" ? tokensRevoked.has(each.key) : !isNode && credentialsRevoked.has(each.key)),
    );
    return this.isRevoked;
  }
}

function rejection(errorCode: number, errorMessage: string): AuthenticateResult {
  return { errorCode, errorMessage, token: NO_TOKEN, isLast: false, sessionMs: 0, failure: errorMessage };
}
