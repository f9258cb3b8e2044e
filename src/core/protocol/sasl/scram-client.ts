import { fromBase64, toBase64 } from "../../base/base64.ts";
import type { Ports } from "../../ports/index.ts";
import { readText, textBytes } from "../text.ts";
import { constantTimeEquals } from "./constant-time.ts";
import { type SaslClient, SaslFailure, type SendToken } from "./exchange.ts";
import { deriveClientKey, deriveScramKeys, MIN_ITERATIONS, type ScramMechanism } from "./scram-mechanisms.ts";

const SERVER_FIRST = /^r=([\x21-\x2b\x2d-\x7e]+),s=([^,]+),i=(\d{1,9})$/;
const NONCE_BYTES = 24;

export interface Login {
  readonly username: string;
  readonly password: string;
  /** Whether `username` and `password` are the id and the HMAC of a delegation token. */
  readonly isToken?: boolean;
}

/** Caches salted passwords, because deriving one takes milliseconds. */
export class SaltedPasswords {
  private readonly cache = new Map<string, Uint8Array>();
  private readonly secrets: Ports["secrets"];

  constructor(secrets: Ports["secrets"]) {
    this.secrets = secrets;
  }

  get(
    { hash }: ScramMechanism,
    password: string,
    salt: Uint8Array,
    iterations: number,
    receive: (saltedPassword: Uint8Array) => void,
  ): void {
    const key = `${hash} ${toBase64(salt)} ${iterations} ${password}`;
    const known = this.cache.get(key);
    if (known !== undefined) receive(known);
    else {
      this.secrets.derive({ hash, password, salt, iterations }, (derived) => {
        // A changed password has a new salt, so the old entries are no longer needed.
        this.cache.clear();
        this.cache.set(key, derived);
        receive(derived);
      });
    }
  }
}

/**
 * Authenticates this node to another node with SCRAM. Also verifies that the server knows the
 * password.
 */
export class ScramClient implements SaslClient {
  private readonly mechanism: ScramMechanism;
  private readonly ports: Pick<Ports, "secrets" | "random">;
  private readonly login: Login;
  private readonly passwords: SaltedPasswords;
  private readonly nonce: string;
  private readonly firstMessage: string;
  private serverSignature: Uint8Array | null = null;

  constructor(
    mechanism: ScramMechanism,
    ports: Pick<Ports, "secrets" | "random">,
    login: Login,
    passwords: SaltedPasswords,
  ) {
    this.mechanism = mechanism;
    this.ports = ports;
    this.login = login;
    this.passwords = passwords;
    const nonce = new Uint8Array(NONCE_BYTES);
    ports.random.fill(nonce);
    this.nonce = toBase64(nonce);
    this.firstMessage = `n=${login.username.replaceAll("=", "=3D").replaceAll(",", "=2C")},r=${this.nonce}`;
    if (login.isToken === true) this.firstMessage += ",tokenauth=true";
  }

  start(send: SendToken): void {
    send(textBytes(`n,,${this.firstMessage}`));
  }

  evaluate(token: Uint8Array, send: SendToken): void {
    const message = readText(token, 0, token.length);
    if (this.serverSignature === null) this.onServerFirstMessage(message, send);
    else {
      const signature = fromBase64(message.replace(/^v=/, ""));
      if (signature === null || !constantTimeEquals(signature, this.serverSignature)) {
        throw new SaslFailure(`the server does not know the password of ${this.login.username}`);
      }
      send(null);
    }
  }

  private onServerFirstMessage(message: string, send: SendToken): void {
    const match = SERVER_FIRST.exec(message);
    const salt = match === null ? null : fromBase64(match[2]);
    if (match === null || salt === null || !match[1].startsWith(this.nonce)) {
      throw new SaslFailure("the server's SCRAM message is invalid");
    }
    const iterations = Number(match[3]);
    if (iterations < MIN_ITERATIONS) {
      throw new SaslFailure(`the server requests ${iterations} iterations; at least ${MIN_ITERATIONS} are required`);
    }
    this.passwords.get(this.mechanism, this.login.password, salt, iterations, (saltedPassword) => {
      const { secrets } = this.ports;
      const { hash } = this.mechanism;
      const withoutProof = `c=biws,r=${match[1]}`;
      const authMessage = textBytes(`${this.firstMessage},${message},${withoutProof}`);
      const { storedKey, serverKey } = deriveScramKeys(secrets, hash, saltedPassword);
      const signature = secrets.hmac(hash, storedKey, authMessage);
      const proof = deriveClientKey(secrets, hash, saltedPassword).map((byte, at) => byte ^ signature[at]);
      this.serverSignature = secrets.hmac(hash, serverKey, authMessage);
      send(textBytes(`${withoutProof},p=${toBase64(proof)}`));
    });
  }
}
