import { ErrorCode } from "../protocol/errors.ts";
import type { AuthenticateResult, Authentication, HandshakeResult } from "./authentication.ts";
import type { KafkaPrincipal } from "./principal.ts";

const NO_TOKEN = new Uint8Array(0);

/**
 * Authentication state on a listener without SASL, where the principal is known when the connection
 * is accepted.
 */
export class FixedAuthentication implements Authentication {
  readonly principal: KafkaPrincipal;
  readonly isComplete: boolean = true;
  readonly deadlineMs: number = Number.POSITIVE_INFINITY;

  constructor(principal: KafkaPrincipal) {
    this.principal = principal;
  }

  allows(_apiKey: number): boolean {
    return true;
  }

  handshake(): HandshakeResult {
    return { errorCode: ErrorCode.ILLEGAL_SASL_STATE, mechanisms: [], failure: null };
  }

  authenticate(): AuthenticateResult {
    return {
      errorCode: ErrorCode.ILLEGAL_SASL_STATE,
      errorMessage: "SaslAuthenticate request received after successful authentication",
      token: NO_TOKEN,
      isLast: false,
      sessionMs: 0,
      failure: null,
    };
  }
}
