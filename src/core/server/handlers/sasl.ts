import { Apis } from "../../protocol/apis.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import type { AuthenticateResult } from "../../security/authentication.ts";
import { ISSUER_CHECK, isIssuerCheck } from "../../security/issuer-check.ts";
import { sharedHandler } from "../front/handler.ts";
import { recordLogin } from "../front/login-record.ts";
import type { ClientConnection } from "../front/request.ts";
import type { ServerScope } from "../front/scope.ts";

/**
 * First version in which tokens are sent in SaslAuthenticate requests. In earlier versions, tokens
 * have no header.
 */
const FRAMED_TOKENS_FROM = 1;
const NO_SASL = "the client uses SASL, but this listener does not";

export const saslHandshake = sharedHandler({
  api: Apis.SaslHandshake,
  handle(request, scope) {
    const { connection, body, version, clientId } = request;
    const { errorCode, mechanisms, failure } = connection.authentication.handshake(
      body.mechanism,
      scope.ports.clock.monotonicMs(),
    );
    const respond = (): void => request.respond({ errorCode, mechanisms: [...mechanisms] });
    if (failure !== null) {
      recordLogin(connection, scope, { clientId, failure, isRepeated: connection.authentication.isComplete });
      rejectLater(connection, scope, failure, respond);
      return;
    }
    // As in Apache Kafka, the connection stays open, but clients give up.
    if (connection.authentication.claim === undefined) recordLogin(connection, scope, { clientId, failure: NO_SASL });
    respond();
    if (version >= FRAMED_TOKENS_FROM || errorCode !== ErrorCode.NONE) return;
    connection.onToken = (token) => onToken(token, connection, scope, clientId);
  },
});

/**
 * Handles a token without a header. If the token is rejected, the connection is closed, because the
 * protocol has no response for this case.
 */
function onToken(
  received: Uint8Array,
  connection: ClientConnection,
  scope: ServerScope,
  clientId: string | null,
): void {
  const { onToken: onNextToken } = connection;
  connection.onToken = () => connection.reject("the client sent a SASL token before the response to the previous one");
  authenticate(received, connection, scope, clientId, (result) => {
    if (result.failure !== null) {
      connection.onToken = IGNORE_TOKEN;
      rejectLater(connection, scope, result.rejection ?? result.failure, () => undefined);
      return;
    }
    connection.onToken = result.isLast ? null : onNextToken;
    connection.sendToken(result.token);
  });
}

const IGNORE_TOKEN = (): void => undefined;

export const saslAuthenticate = sharedHandler({
  api: Apis.SaslAuthenticate,
  handle(request, scope) {
    const { connection, body } = request;
    const isIssuer = isIssuerCheck(request.clientId, scope.config);
    authenticate(body.authBytes, connection, scope, request.clientId, (result) => {
      const { errorCode, errorMessage, token: authBytes, sessionMs: sessionLifetimeMs, failure } = result;
      const respond = (): void => request.respond({ errorCode, errorMessage, authBytes, sessionLifetimeMs });
      if (failure === null) respond();
      else rejectLater(connection, scope, isIssuer ? ISSUER_CHECK.failure : (result.rejection ?? failure), respond);
    });
  },
});

/** Evaluates a client's token and records the outcome. Calls `done`, unless the connection has closed meanwhile. */
function authenticate(
  token: Uint8Array,
  connection: ClientConnection,
  scope: ServerScope,
  clientId: string | null,
  done: (result: AuthenticateResult) => void,
): void {
  const { authentication } = connection;
  const evaluate = (): void => {
    if (!connection.isOpen) return;
    const isRepeated = authentication.isComplete;
    const result = authentication.authenticate(token, scope.ports.clock.monotonicMs());
    const { isLast, failure, rejection = null } = result;
    if (rejection === null) {
      if (isLast || failure !== null) recordLogin(connection, scope, { clientId, failure, isRepeated });
    } else if (failure === null) {
      // Some clients never acknowledge a rejection, so it is recorded when it is sent.
      recordLogin(connection, scope, { clientId, failure: rejection, isRepeated });
      const { listener, remoteAddress } = connection;
      scope.services.denials.warn("Rejecting a login.", { listener: listener.name, remoteAddress, reason: rejection });
    }
    if (failure === null) connection.onAuthenticated();
    done(result);
  };
  if (authentication.prepare === undefined) evaluate();
  else authentication.prepare(token, evaluate);
}

/**
 * Responds to a failed login and closes the connection. Waits first, to slow down password
 * guessing.
 */
function rejectLater(connection: ClientConnection, scope: ServerScope, reason: string, respond: () => void): void {
  scope.ports.timers.schedule(scope.config.number("connection.failed.authentication.delay.ms"), {
    onTimer: () => {
      if (!connection.isOpen) return;
      respond();
      connection.reject(`the login failed: ${reason}`);
    },
  });
}
