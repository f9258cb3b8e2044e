import type { KafkaPrincipal } from "../../security/principal.ts";

/**
 * Identity of the client that sent a request. It is set when the client's connection is accepted or
 * authenticated, or when an envelope is decoded.
 */
export interface RequestContext {
  /** Principal of the client; `User:ANONYMOUS` if it did not authenticate. */
  readonly principal: KafkaPrincipal;
  /** IP address of the client. */
  readonly host: string;
  /**
   * Name of the listener that the client uses. Responses contain the brokers' addresses on this
   * listener.
   */
  readonly listener: string;
}
