// A local cluster's token issuer checks a client's secret by logging in to a broker with SCRAM.

import type { NodeConfig } from "../config/node-config.ts";

/** Client id of the issuer's logins. */
export const ISSUER_CLIENT_ID = "holdfast-token-issuer";

/** How the logs describe such a login, because the application itself has not used SCRAM. */
export const ISSUER_CHECK = {
  mechanism: "client_credentials",
  failure: "the token issuer was given a wrong OAuth client id or client secret",
} as const;

/** Returns whether a login comes from the issuer. Any client may use its id, so the node must have a local issuer. */
export function isIssuerCheck(clientId: string | null, { properties }: NodeConfig): boolean {
  const issuer = properties.get("sasl.oauthbearer.expected.issuer") ?? "";
  return clientId === ISSUER_CLIENT_ID && issuer.startsWith("http://127.0.0.1:");
}
