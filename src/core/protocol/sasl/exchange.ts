/** The server side of one SASL exchange. */
export interface SaslServer {
  /** Name of the authenticated user; null until the exchange is complete. */
  readonly user: string | null;
  /** Name that the client has given; empty until it has. */
  readonly claimedUser: string;
  /** Time from the end of the exchange until the credential expires, in ms; absent if it never expires. */
  readonly expiresInMs?: number;
  /** Returns the response to the client's token. Throws SaslFailure if the token is rejected. */
  evaluate(token: Uint8Array): Uint8Array;
}

/** The client side of one SASL exchange. */
export interface SaslClient {
  /** Passes the first token to `send`. */
  start(send: SendToken): void;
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
