import { generateKeyPairSync } from "node:crypto";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import type { OAuthSettings } from "../../src/cluster/security/oauth-clients.ts";

/** An issuer that other people wrote, on loopback. Its tokens are signed with RS256. */
export interface ForeignIssuer {
  /** Settings of the client "admin", which has a secret. */
  readonly settings: OAuthSettings;
  /** PEM key with which the client "signer" signs its assertions, with ES256. */
  readonly signerKey: string;
  close(): Promise<void>;
}

export async function startOidcProvider(): Promise<ForeignIssuer> {
  // The package has no type declarations.
  const { default: Provider } = await import(String("oidc-provider"));
  const server = createServer();
  await once(server.listen(0, "127.0.0.1"), "listening");
  const issuer = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const [audience, clientId, clientSecret] = ["urn:example:kafka", "admin", "secret-of-another-issuer"];
  const signer = generateKeyPairSync("ec", { namedCurve: "P-256" });
  const common = { grant_types: ["client_credentials"], redirect_uris: [], response_types: [] };
  const provider = new Provider(issuer, {
    jwks: { keys: [generateKeyPairSync("rsa", { modulusLength: 2048 }).privateKey.export({ format: "jwk" })] },
    clients: [
      { ...common, client_id: clientId, client_secret: clientSecret },
      {
        ...{ ...common, client_id: "signer", token_endpoint_auth_method: "private_key_jwt" },
        jwks: { keys: [signer.publicKey.export({ format: "jwk" })] },
      },
    ],
    ttl: { ClientCredentials: 600 },
    features: {
      devInteractions: { enabled: false },
      clientCredentials: { enabled: true },
      resourceIndicators: {
        defaultResource: () => audience,
        getResourceServerInfo: () => ({ scope: "kafka", audience, accessTokenFormat: "jwt" }),
      },
    },
  });
  server.on("request", provider.callback());
  return {
    settings: { issuer, tokenUrl: `${issuer}/token`, jwksUrl: `${issuer}/jwks`, audience, clientId, clientSecret },
    signerKey: String(signer.privateKey.export({ type: "pkcs8", format: "pem" })),
    async close() {
      const closed = once(server.close(), "close");
      server.closeAllConnections();
      await closed;
    },
  };
}
