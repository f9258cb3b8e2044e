import { fromBase64, toBase64 } from "../../base/base64.ts";
import type { Ports } from "../../ports/index.ts";
import { readText, textBytes } from "../text.ts";
import { constantTimeEquals } from "./constant-time.ts";
import { SaslFailure, type SaslServer, type StoredCredential } from "./exchange.ts";
import { MIN_ITERATIONS, type ScramKeys, type ScramMechanism } from "./scram-mechanisms.ts";

/** What a client gets before it has proved that it knows the password. */
export interface ScramChallenge {
  readonly salt: Uint8Array;
  readonly iterations: number;
}

export interface ScramCredential extends ScramKeys, ScramChallenge {}

/** Returns the challenge for a user who does not exist. */
export type FindDecoy = (mechanism: ScramMechanism, user: string) => ScramChallenge;

/** Returns a user's credential, or null if the user does not exist. */
export type FindCredential = (mechanism: ScramMechanism, user: string) => ScramCredential | null;

/** The delegation tokens that clients can log in with. The user name is a token's id, and the password is its HMAC. */
export interface TokenLogins {
  /** Passes the token's credential to `receive`, now or in a later turn, or null if the token does not exist. */
  deriveCredential(
    mechanism: ScramMechanism,
    tokenId: string,
    salt: Uint8Array,
    receive: (credential: ScramCredential | null) => void,
  ): void;
  /** Returns the name of the token's owner and its remaining lifetime, or null if the token does not exist. */
  findOwner(tokenId: string): { readonly user: string; readonly expiresInMs: number } | null;
}

const CLIENT_FIRST = /^n,(?:a=([^,]*))?,(n=([^,]+),r=([\x21-\x2b\x2d-\x7e]+)(?:,.*)?)$/;
/** The extension with which a client announces a delegation token. It follows the user name and the nonce. */
const TOKEN_EXTENSION = /,tokenauth=true(?:,|$)/i;
const CLIENT_FINAL = /^(c=([^,]+),r=([\x21-\x2b\x2d-\x7e]+)(?:,.*)?),p=([^,]+)$/;
/** Base64 of `n,,`, which a client without channel binding sends. */
const NO_BINDING = "biws";
const NONCE_BYTES = 24;
const SALT_BYTES = 24;
const INVALID = "Authentication failed during authentication due to invalid credentials with SASL mechanism ";
const LEGACY_NONCE =
  "Authentication failed: the password is right, but the client repeats its nonce, like librdkafka before 2.6.1. Upgrade the client, or set holdfast.scram.legacy.nonce.enable=true on the brokers";

/** Authenticates a client with SCRAM. The server never receives the password. */
export class ScramServer implements SaslServer {
  user: string | null = null;
  expiresInMs: number = Number.POSITIVE_INFINITY;
  usesToken = false;
  storedCredential: StoredCredential | undefined;
  private readonly mechanism: ScramMechanism;
  private readonly ports: Pick<Ports, "secrets" | "random">;
  private readonly find: FindCredential;
  private readonly findDecoy: FindDecoy;
  /** Secret from which the salts of delegation tokens and the keys of unknown users are derived. */
  private readonly saltKey: Uint8Array;
  private readonly tokens: TokenLogins | null;
  private readonly acceptsLegacyNonce: boolean;
  claimedUser = "";
  private credential: ScramCredential | null = null;
  private clientNonce = "";
  private nonce = "";
  private firstMessages = "";
  private channelBinding: string = NO_BINDING;

  constructor(
    mechanism: ScramMechanism,
    ports: Pick<Ports, "secrets" | "random">,
    find: FindCredential,
    findDecoy: FindDecoy,
    saltKey: Uint8Array,
    tokens: TokenLogins | null = null,
    acceptsLegacyNonce = false,
  ) {
    this.acceptsLegacyNonce = acceptsLegacyNonce;
    this.mechanism = mechanism;
    this.ports = ports;
    this.find = find;
    this.findDecoy = findDecoy;
    this.saltKey = saltKey;
    this.tokens = tokens;
  }

  /** Derives the credential of the delegation token that the client's first message names, if any. */
  prepare(token: Uint8Array, done: () => void): void {
    const match = this.nonce === "" ? CLIENT_FIRST.exec(readText(token, 0, token.length)) : null;
    if (match === null || this.tokens === null || !TOKEN_EXTENSION.test(match[2])) {
      done();
      return;
    }
    const tokenId = match[3];
    this.tokens.deriveCredential(this.mechanism, tokenId, this.saltOfToken(tokenId), (credential) => {
      this.credential = credential;
      done();
    });
  }

  evaluate(token: Uint8Array): Uint8Array {
    const message = readText(token, 0, token.length);
    return textBytes(this.nonce === "" ? this.onClientFirstMessage(message) : this.onClientFinalMessage(message));
  }

  private onClientFirstMessage(message: string): string {
    const match = CLIENT_FIRST.exec(message);
    const user = match === null ? null : unescapeName(match[3]);
    if (match === null || user === null) throw new SaslFailure(`Invalid ${this.mechanism.name} client first message.`);
    const [, authorizationId = "", bare, , clientNonce] = match;
    if (authorizationId !== "" && unescapeName(authorizationId) !== user) {
      throw new SaslFailure(
        "Authentication failed: Client requested an authorization id that is different from username",
      );
    }
    this.claimedUser = user;
    if (authorizationId !== "") this.channelBinding = toBase64(textBytes(`n,a=${authorizationId},`));
    this.usesToken = TOKEN_EXTENSION.test(bare);
    if (!this.usesToken) this.credential = this.find(this.mechanism, user);
    this.storedCredential = this.usesToken
      ? { kind: "token", key: user }
      : { kind: "user", key: `${this.mechanism.id}:${user}` };
    this.clientNonce = clientNonce;
    this.nonce = `${clientNonce}${this.newNonce()}`;
    // Neither the response nor its time may reveal which users exist.
    const decoy = this.usesToken
      ? { salt: this.saltOfToken(user), iterations: MIN_ITERATIONS }
      : this.findDecoy(this.mechanism, user);
    const { salt, iterations } = this.credential ?? decoy;
    const response = `r=${this.nonce},s=${toBase64(salt)},i=${iterations}`;
    this.firstMessages = `${bare},${response}`;
    return response;
  }

  private onClientFinalMessage(message: string): string {
    const match = CLIENT_FINAL.exec(message);
    if (match === null) throw new SaslFailure(`Invalid ${this.mechanism.name} client final message.`);
    const [, withoutProof, binding, nonce, proofText] = match;
    const { secrets } = this.ports;
    const { hash, name } = this.mechanism;
    const proof = fromBase64(proofText);
    const keys = this.credential ?? this.keysForUnknownUser();
    const authMessage = textBytes(`${this.firstMessages},${withoutProof}`);
    const signature = secrets.hmac(hash, keys.storedKey, authMessage);
    const isProofComplete = proof !== null && proof.length === signature.length;
    const clientKey = signature.map((byte, at) => byte ^ (isProofComplete ? proof[at] : 0));
    const isProofValid = constantTimeEquals(secrets.hash(hash, clientKey), keys.storedKey);
    // The proof covers the broker's nonce in either form, so neither can be replayed.
    const isLegacyNonce = nonce === `${this.clientNonce}${this.nonce}`;
    if (
      !isProofValid ||
      !isProofComplete ||
      this.credential === null ||
      (nonce !== this.nonce && !isLegacyNonce) ||
      binding !== this.channelBinding
    ) {
      throw new SaslFailure(`${INVALID}${name}`);
    }
    if (isLegacyNonce && !this.acceptsLegacyNonce) throw new SaslFailure(LEGACY_NONCE);
    // The token may have been removed or renewed since the first message.
    const owner = this.usesToken ? this.tokens?.findOwner(this.claimedUser) : null;
    if (this.usesToken && !owner) throw new SaslFailure(`${INVALID}${name}`);
    if (owner) this.expiresInMs = owner.expiresInMs;
    this.user = owner?.user ?? this.claimedUser;
    return `v=${toBase64(secrets.hmac(hash, keys.serverKey, authMessage))}`;
  }

  private newNonce(): string {
    const bytes = new Uint8Array(NONCE_BYTES);
    this.ports.random.fill(bytes);
    return toBase64(bytes);
  }

  private saltOfToken(tokenId: string): Uint8Array {
    // A decoy's salt must not be recognizable as that of a token with the same name.
    const name = textBytes(`token ${this.mechanism.name}:${tokenId}`);
    return this.ports.secrets.hmac("sha256", this.saltKey, name).subarray(0, SALT_BYTES);
  }

  private keysForUnknownUser(): ScramKeys {
    const key = this.ports.secrets.hmac(this.mechanism.hash, this.saltKey, this.saltKey);
    return { storedKey: key, serverKey: key };
  }
}

/** Decodes the user name in a SCRAM attribute. Returns null for an invalid escape sequence. */
export function unescapeName(escaped: string): string | null {
  if (/=(?!2C|3D)/.test(escaped)) return null;
  return escaped.replaceAll("=2C", ",").replaceAll("=3D", "=");
}
