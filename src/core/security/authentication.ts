import type { MetadataDelta } from "../metadata/delta.ts";
import type { KafkaPrincipal } from "./principal.ts";

export type Revocations = Pick<MetadataDelta, "credentialsRevoked" | "tokensRevoked">;

/**
 * Authentication state of one connection: the client's principal, and the APIs that it may use now.
 */
export interface Authentication {
  /** Principal of the client; `ANONYMOUS` until `isComplete`. */
  readonly principal: KafkaPrincipal;
  /** Whether the client has authenticated. Stays true during reauthentication. */
  readonly isComplete: boolean;
  /** The latest SASL mechanism and user name that the client has given; absent without SASL. */
  readonly claim?: { readonly mechanism: string | null; readonly user: string };
  /** Whether the client has chosen a SASL mechanism, and has not finished its exchange. */
  readonly isExchanging?: boolean;
  /** Time by which the client must have authenticated, in ms on the monotonic clock. */
  readonly deadlineMs: number;
  /**
   * Returns whether the client may use the API now. Only a few APIs are allowed before
   * authentication.
   */
  allows(apiKey: number, nowMs: number): boolean;
  /** Handles SaslHandshake, in which the client selects a SASL mechanism. */
  handshake(mechanism: string, nowMs: number): HandshakeResult;
  /** Does the slow part of `authenticate` in advance, and then calls `done`, now or in a later turn. */
  prepare?(token: Uint8Array, done: () => void): void;
  /** Handles the client's next token in the SASL exchange. */
  authenticate(token: Uint8Array, nowMs: number): AuthenticateResult;
  /** Ends the login if it rests on one of these credentials, and returns whether it did. No API is allowed afterwards. */
  revoke?(revocations: Revocations): boolean;
}

export interface HandshakeResult {
  readonly errorCode: number;
  /** Names of the enabled mechanisms. */
  readonly mechanisms: readonly string[];
  /** Reason why the connection must be closed; null if it stays open. */
  readonly failure: string | null;
}

export interface AuthenticateResult {
  readonly errorCode: number;
  readonly errorMessage: string | null;
  readonly token: Uint8Array;
  /** Whether this response completes authentication. If so, no further token follows. */
  readonly isLast: boolean;
  /** Time until the client must reauthenticate, in ms; 0 if there is no limit. */
  readonly sessionMs: number;
  /** See `SaslServer.rejection`. It is set in the response that tells the client, and in the last one. */
  readonly rejection?: string | null;
  /** Reason why the connection must be closed; null if it stays open. */
  readonly failure: string | null;
}
