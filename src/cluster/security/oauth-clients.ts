// The settings with which clients and brokers use a local cluster's token issuer.

import { quoteJaasValue } from "../../core/config/security/jaas.ts";

export const AUDIENCE = "kafka";
/** System property that must list the URLs that Apache Kafka's clients and brokers may request, since 4.0. */
export const ALLOWED_URLS = "org.apache.kafka.sasl.oauthbearer.allowed.urls";
const PACKAGE = "org.apache.kafka.common.security.oauthbearer";
const TOKEN_TIMEOUT_MS = 30_000;

export const TOKEN_PROBLEMS = [
  "expired-token",
  "future-token",
  "wrong-audience",
  "wrong-issuer",
  "unknown-key",
  "wrong-signature",
  "unsigned-token",
] as const;

/**
 * A reason why brokers reject a token:
 *
 * - `expired-token`, `future-token`: it expired an hour ago, or becomes valid in an hour
 * - `wrong-audience`, `wrong-issuer`: its claim `aud` or `iss` is not the expected one
 * - `unknown-key`: it is signed with a key that the issuer does not publish
 * - `wrong-signature`: it names the issuer's key, but is signed with another one
 * - `unsigned-token`: it has no signature
 */
export type TokenProblem = (typeof TOKEN_PROBLEMS)[number];

/** The values that an application needs to get tokens itself. */
export interface OAuthSettings {
  /** Address of the issuer, and the tokens' claim `iss`. */
  readonly issuer: string;
  /** Token endpoint, for the grant `client_credentials`. */
  readonly tokenUrl: string;
  /** Address of the issuer's public keys. */
  readonly jwksUrl: string;
  readonly audience: string;
  readonly clientId: string;
  readonly clientSecret: string;
}

export function issuerUrls(issuer: string): Pick<OAuthSettings, "issuer" | "tokenUrl" | "jwksUrl"> {
  return { issuer, tokenUrl: `${issuer}/token`, jwksUrl: `${issuer}/keys` };
}

/** Returns the broker properties that make these listeners accept the issuer's tokens. */
export function oauthBrokerProperties(issuer: string, listeners: readonly string[]): Record<string, string> {
  const properties: Record<string, string> = {
    "sasl.oauthbearer.jwks.endpoint.url": issuerUrls(issuer).jwksUrl,
    "sasl.oauthbearer.expected.issuer": issuer,
    "sasl.oauthbearer.expected.audience": AUDIENCE,
  };
  for (const listener of listeners) {
    const prefix = `listener.name.${listener.toLowerCase()}.oauthbearer.sasl`;
    properties[`${prefix}.jaas.config`] = `${PACKAGE}.OAuthBearerLoginModule required;`;
    properties[`${prefix}.server.callback.handler.class`] = `${PACKAGE}.OAuthBearerValidatorCallbackHandler`;
  }
  return properties;
}

type Client = Pick<OAuthSettings, "tokenUrl" | "clientId" | "clientSecret">;

/** Returns the login of Java clients. The credentials are JAAS options, because clients before 4.1 know no others. */
export function javaOAuth({ tokenUrl, clientId, clientSecret }: Client): Record<string, string> {
  const options = `clientId=${quoteJaasValue(clientId)} clientSecret=${quoteJaasValue(clientSecret)}`;
  return {
    "sasl.mechanism": "OAUTHBEARER",
    "sasl.jaas.config": `${PACKAGE}.OAuthBearerLoginModule required ${options};`,
    "sasl.login.callback.handler.class": `${PACKAGE}.OAuthBearerLoginCallbackHandler`,
    "sasl.oauthbearer.token.endpoint.url": tokenUrl,
  };
}

export function librdkafkaOAuth({ tokenUrl, clientId, clientSecret }: Client): Record<string, string> {
  return {
    "sasl.mechanism": "OAUTHBEARER",
    "sasl.oauthbearer.method": "oidc",
    "sasl.oauthbearer.client.id": clientId,
    "sasl.oauthbearer.client.secret": clientSecret,
    "sasl.oauthbearer.token.endpoint.url": tokenUrl,
  };
}

/** Returns an `oauthBearerProvider` for kafkajs, which requests a token for each login. */
export function kafkajsProvider({ tokenUrl, clientId, clientSecret }: Client): () => Promise<{ value: string }> {
  return async () => {
    const { requestToken } = await import("../../runtime/oauth/issuer-requests.ts");
    const form = { grant_type: "client_credentials", client_id: clientId, client_secret: clientSecret };
    const endpoint = { url: tokenUrl, timeoutMs: TOKEN_TIMEOUT_MS };
    return { value: (await requestToken(endpoint, { client: clientId, userInfo: null, form })).token };
  };
}
