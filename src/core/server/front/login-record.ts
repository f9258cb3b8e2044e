import { javaAddress } from "../../base/network-address.ts";
import { ISSUER_CHECK, isIssuerCheck } from "../../security/issuer-check.ts";
import { userPrincipal } from "../../security/principal.ts";
import { isOwnSoftware } from "../clients/own-requests.ts";
import type { ClientConnection } from "./request.ts";
import type { ServerScope } from "./scope.ts";

/** The end of a login, or a refusal before it. */
export interface LoginOutcome {
  readonly clientId: string | null;
  /** Reason for the refusal; null if the client has logged in. */
  readonly failure: string | null;
  /** Whether the client had logged in on this connection before. */
  readonly isRepeated?: boolean;
}

/** Adds a login to the metrics, the audit log and the failures of applications. A connection fails only once. */
export function recordLogin(
  connection: ClientConnection,
  { services, config }: ServerScope,
  { clientId, failure, isRepeated = false }: LoginOutcome,
): void {
  if (connection.hasFailedLogin) return;
  connection.hasFailedLogin = failure !== null;
  const { authentications, reauthentications } = services.metrics;
  (isRepeated ? reauthentications : authentications)[failure === null ? "successful" : "failed"]++;
  const { claim, principal } = connection.authentication;
  const { mechanism = null, user = "" } = claim ?? {};
  const [host, listener] = [javaAddress(connection.remoteAddress), connection.listener.name];
  const isIssuer = isIssuerCheck(clientId, config);
  if (failure !== null && !isIssuer && !isOwnSoftware(connection, clientId)) {
    const client = { user: user && `User:${user}`, host, clientId: clientId ?? "" };
    services.clientFailures.onLoginFailed("login-failed", client, listener, failure);
  }
  services.audit?.login({
    principal: user === "" ? null : userPrincipal(user, principal.groups),
    address: host,
    listener,
    mechanism: isIssuer ? ISSUER_CHECK.mechanism : mechanism,
    failure: isIssuer && failure !== null ? ISSUER_CHECK.failure : failure,
  });
}
