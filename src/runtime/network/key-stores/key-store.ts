// This folder parses JKS and PKCS#12 itself, and gives Node's TLS only a key, a chain and the trusted certificates. Node
// cannot read JKS or a trust store, rejects the RC2 of older PKCS#12 files, and trusts every authority in a key store.
// The libraries for these formats handle only RSA, or lack the synchronous API that replacing a store in a request needs.

import type { KeyObject, X509Certificate } from "node:crypto";

/** The contents of a JKS, PKCS#12 or PEM file. */
export interface KeyStore {
  /** Functions that decrypt each private key. They throw a WrongPasswordError or a KeyStoreError. */
  readonly keys: readonly ((password: string | null) => KeyObject)[];
  readonly certificates: readonly X509Certificate[];
  /** The certificates that count if the file is used as a trust store. */
  readonly trusted: readonly X509Certificate[];
}

/** Thrown if a store is damaged or unsupported. The message is a clause about the store: "it is …". */
export class KeyStoreError extends Error {}

/** Thrown if the password of a store or a key is wrong or missing. */
export class WrongPasswordError extends Error {}

/** Encodes a password as JKS and PKCS#12 do: UTF-16, big-endian. */
export function passwordBytes(password: string): Buffer {
  return Buffer.from(password, "utf16le").swap16();
}
