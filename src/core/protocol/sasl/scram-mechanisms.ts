import type { HashName, Secrets } from "../../ports/index.ts";
import { textBytes } from "../text.ts";

/** A SCRAM mechanism (RFC 5802, RFC 7677). */
export interface ScramMechanism {
  readonly name: string;
  /** Id of the mechanism in requests and metadata records. */
  readonly id: number;
  readonly hash: HashName;
}

export const SCRAM_MECHANISMS: readonly ScramMechanism[] = [
  { name: "SCRAM-SHA-256", id: 1, hash: "sha256" },
  { name: "SCRAM-SHA-512", id: 2, hash: "sha512" },
];

export const MIN_ITERATIONS = 4096;
export const MAX_ITERATIONS = 16384;

/** Keys that a server stores for a user. They do not reveal the password. */
export interface ScramKeys {
  readonly storedKey: Uint8Array;
  readonly serverKey: Uint8Array;
}

export function findScramMechanism(name: string): ScramMechanism | null {
  return SCRAM_MECHANISMS.find((mechanism) => mechanism.name === name) ?? null;
}

export function deriveClientKey(secrets: Secrets, hash: HashName, saltedPassword: Uint8Array): Uint8Array {
  return secrets.hmac(hash, saltedPassword, textBytes("Client Key"));
}

export function deriveScramKeys(secrets: Secrets, hash: HashName, saltedPassword: Uint8Array): ScramKeys {
  return {
    storedKey: secrets.hash(hash, deriveClientKey(secrets, hash, saltedPassword)),
    serverKey: secrets.hmac(hash, saltedPassword, textBytes("Server Key")),
  };
}
