import { toBase64 } from "../base/base64.ts";
import type { NodeConfig } from "../config/node-config.ts";
import type { MetadataImage } from "../metadata/image.ts";
import type { DelegationTokenRecord } from "../metadata/records.ts";
import type { Ports } from "../ports/index.ts";
import { constantTimeEquals } from "../protocol/sasl/constant-time.ts";
import { deriveScramKeys, MIN_ITERATIONS, type ScramMechanism } from "../protocol/sasl/scram-mechanisms.ts";
import type { ScramCredential, TokenLogins } from "../protocol/sasl/scram-server.ts";
import { textBytes } from "../protocol/text.ts";
import type { KafkaPrincipal } from "./principal.ts";

type TokenPorts = Pick<Ports, "clock" | "secrets">;

/**
 * Derives the secrets of delegation tokens (KIP-48) from `delegation.token.secret.key`. The metadata
 * log contains none of them.
 */
export class TokenSecrets implements TokenLogins {
  private readonly ports: TokenPorts;
  private readonly key: Uint8Array;
  private readonly image: () => MetadataImage;
  private readonly hmacs = new WeakMap<DelegationTokenRecord, Uint8Array>();
  private readonly credentials = new WeakMap<DelegationTokenRecord, Map<ScramMechanism, ScramCredential>>();

  constructor(ports: TokenPorts, key: string, image: () => MetadataImage) {
    this.ports = ports;
    this.key = textBytes(key);
    this.image = image;
  }

  hmacOf(token: DelegationTokenRecord): Uint8Array {
    const hmac = this.hmacs.get(token) ?? this.ports.secrets.hmac("sha512", this.key, textBytes(token.tokenId));
    this.hmacs.set(token, hmac);
    return hmac;
  }

  findByHmac(tokens: Iterable<DelegationTokenRecord>, hmac: Uint8Array): DelegationTokenRecord | null {
    for (const token of tokens) if (constantTimeEquals(this.hmacOf(token), hmac)) return token;
    return null;
  }

  deriveCredential(
    mechanism: ScramMechanism,
    tokenId: string,
    salt: Uint8Array,
    receive: (credential: ScramCredential | null) => void,
  ): void {
    const token = this.image().delegationTokens.get(tokenId);
    const known = token && this.credentials.get(token)?.get(mechanism);
    if (token === undefined || known !== undefined) {
      receive(known ?? null);
      return;
    }
    const { secrets } = this.ports;
    const { hash } = mechanism;
    const iterations = MIN_ITERATIONS;
    secrets.derive({ hash, password: toBase64(this.hmacOf(token)), salt, iterations }, (saltedPassword) => {
      const credential = { salt, iterations, ...deriveScramKeys(secrets, hash, saltedPassword) };
      this.credentials.set(token, (this.credentials.get(token) ?? new Map()).set(mechanism, credential));
      receive(credential);
    });
  }

  findOwner(tokenId: string): ReturnType<TokenLogins["findOwner"]> {
    const token = this.image().delegationTokens.get(tokenId);
    if (token === undefined) return null;
    const expiresInMs = token.expirationTimestamp - this.ports.clock.wallMs();
    return { user: parsePrincipal(token.owner).name, expiresInMs };
  }
}

/** Returns null if delegation tokens are disabled. */
export function createTokenSecrets(
  ports: TokenPorts,
  config: NodeConfig,
  image: () => MetadataImage,
): TokenSecrets | null {
  const key = config.optionalText("delegation.token.secret.key");
  return key ? new TokenSecrets(ports, key, image) : null;
}

/** Reverses `principalText`. */
export function parsePrincipal(text: string): KafkaPrincipal {
  const colon = text.indexOf(":");
  return { type: text.slice(0, Math.max(0, colon)), name: text.slice(colon + 1) };
}
