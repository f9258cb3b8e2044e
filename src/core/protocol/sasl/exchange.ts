/** A credential in the metadata: a SCRAM user's, as `MECHANISM-ID:USER`, or a delegation token, by its id. */
export interface StoredCredential {
  readonly kind: "user" | "token";
  readonly key: string;
}

/** The server side of one SASL exchange. */
export interface SaslServer {
  /** Name of the authenticated user; null until the exchange is complete. */
  readonly user: string | null;
  /** Groups of `user`, if the credential names any. */
  readonly groups?: readonly string[];
  /** Name that the client has given; empty until it has. */
  readonly claimedUser: string;
  /** Time from the end of the exchange until the credential expires, in ms; absent if it never expires. */
  readonly expiresInMs?: number;
  /** Whether the client logs in with a delegation token of `user`. */
  readonly usesToken?: boolean;
  /** The credential that the client has named; absent if it has named none that the metadata can revoke. */
  readonly storedCredential?: StoredCredential | undefined;
  /**
   * Reason why the login has failed, if the mechanism first tells the client in a regular response;
   * null or absent otherwise. It is logged, but not sent.
   */
  readonly rejection?: string | null;
  /** Does the slow part of `evaluate` in advance, and then calls `done`, now or in a later turn. */
  prepare?(token: Uint8Array, done: () => void): void;
  /** Returns the response to the client's token. Throws SaslFailure if the token is rejected. */
  evaluate(token: Uint8Array): Uint8Array;
}

/** The client side of one SASL exchange. */
export interface SaslClient {
  /** Passes the first token to `send`, or the reason why there is none to `fail`, now or in a later turn. */
  start(send: SendToken, fail?: (reason: string) => void): void;
  /**
   * Handles a token from the server. Calls `send`, now or in a later turn of the event loop, with
   * the response, or with null if the exchange is complete. Throws SaslFailure if the token is
   * invalid.
   */
  evaluate(token: Uint8Array, send: SendToken): void;
}

export type SendToken = (token: Uint8Array | null) => void;

/** An authentication failure. Its message is sent to the client, so it must not contain secrets. */
export class SaslFailure extends Error {
  constructor(message: string) {
    super(message);
    this.name = "SaslFailure";
  }
}
