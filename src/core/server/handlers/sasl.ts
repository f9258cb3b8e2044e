import { javaAddress } from "../../base/network-address.js";
import { Apis } from "../../protocol/apis.js";
import { ErrorCode } from "../../protocol/errors.js";
import { userPrincipal } from "../../security/principal.js";
import { sharedHandler } from "../front/handler.js";
import type { ClientConnection } from "../front/request.js";
import type { ServerScope } from "../front/scope.js";

/**
 * First version in which tokens are sent in SaslAuthenticate requests. In earlier versions, tokens
 * have no header.
 */
const FRAMED_TOKENS_FROM = 1;

export const saslHandshake = sharedHandler({
  api: Apis.SaslHandshake,
  handle(request, scope) {
    const { connection, body, version } = request;
    const { errorCode, mechanisms, failure } = connection.authentication.handshake(
      body.mechanism,
      scope.ports.clock.monotonicMs(),
    );
    const respond = (): void => request.respond({ errorCode, mechanisms: [...mechanisms] });
    if (failure !== null) {
      rejectLater(connection, scope, failure, respond);
      return;
    }
    respond();
    if (version >= FRAMED_TOKENS_FROM || errorCode !== ErrorCode.NONE) return;
    connection.onToken = (token) => onToken(token, connection, scope);
  },
});

/**
 * Handles a token without a header. If the token is rejected, the connection is closed, because the
 * protocol has no response for this case.
 */
function onToken(received: Uint8Array, connection: ClientConnection, scope: ServerScope): void {
  const result = connection.authentication.authenticate(received, scope.ports.clock.monotonicMs());
  const { token, isLast, failure } = result;
  if (failure !== null) {
    connection.onToken = IGNORE_TOKEN;
    rejectLater(connection, scope, failure, () => undefined);
    return;
  }
  if (isLast) {
    connection.onToken = null;
    auditLogin(connection, scope, null);
  }
  connection.onAuthenticated();
  connection.sendToken(token);
}

const IGNORE_TOKEN = (): void => undefined;

export const saslAuthenticate = sharedHandler({
  api: Apis.SaslAuthenticate,
  handle(request, scope) {
    const { connection, body } = request;
    const result = connection.authentication.authenticate(body.authBytes, scope.ports.clock.monotonicMs());
    const { errorCode, errorMessage, token: authBytes, sessionMs: sessionLifetimeMs, failure } = result;
    const respond = (): void => request.respond({ errorCode, errorMessage, authBytes, sessionLifetimeMs });
    if (failure !== null) {
      rejectLater(connection, scope, failure, respond);
      return;
    }
    if (result.isLast) auditLogin(connection, scope, null);
    connection.onAuthenticated();
    respond();
  },
});

/**
 * Responds to a failed login and closes the connection. Waits first, to slow down password
 * guessing.
 */
function rejectLater(connection: ClientConnection, scope: ServerScope, reason: string, respond: () => void): void {
  auditLogin(connection, scope, reason);
  scope.ports.timers.schedule(scope.config.number("connection.failed.authentication.delay.ms"), {
    onTimer: () => {
      if (!connection.isOpen) return;
      respond();
      connection.reject(`the login failed: ${reason}`);
    },
  });
}

function auditLogin(connection: ClientConnection, scope: ServerScope, failure: string | null): void {
  const { mechanism = null, user = "" } = connection.authentication.claim ?? {};
  scope.services.audit?.login({
    principal: user === "" ? null : userPrincipal(user),
    address: javaAddress(connection.remoteAddress),
    listener: connection.listener.name,
    mechanism,
    failure,
  });
}
