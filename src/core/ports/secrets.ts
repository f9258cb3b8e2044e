/** Hash functions that SCRAM uses. */
export type HashName = "sha256" | "sha512";

/**
 * Cryptographic functions for authentication, implemented natively on a server and in plain
 * JavaScript elsewhere.
 */
export interface Secrets {
  hash(name: HashName, bytes: Uint8Array): Uint8Array;
  hmac(name: HashName, key: Uint8Array, bytes: Uint8Array): Uint8Array;
  /**
   * Derives a key from a password with PBKDF2 and passes it to `onDerived` in a later turn of the
   * event loop, because the derivation takes milliseconds.
   */
  derive(derivation: KeyDerivation, onDerived: (key: Uint8Array) => void): void;
}

export interface KeyDerivation {
  readonly hash: HashName;
  readonly password: string;
  readonly salt: Uint8Array;
  readonly iterations: number;
}
