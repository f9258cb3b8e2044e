import { createDecipheriv, createHash, createHmac, pbkdf2Sync } from "node:crypto";
import { createRequire } from "node:module";
import { DerTag } from "../../../core/security/der.ts";
import type { Asn1 } from "./asn1.ts";
import { KeyStoreError, passwordBytes, WrongPasswordError } from "./key-store.ts";

// The password-based algorithms of PKCS#12 (RFC 7292) and PKCS#5 (RFC 8018).

const require = createRequire(import.meta.url);

const PBES2 = "1.2.840.113549.1.5.13";
const PBMAC1 = "1.2.840.113549.1.5.14";
/** Java's own limit. A higher count in a damaged file would block the process for minutes. */
const MAX_ITERATIONS = 5_000_000;

type Cipher = readonly [name: string, keyBytes: number];

const PBES2_CIPHERS: Readonly<Record<string, Cipher>> = {
  "2.16.840.1.101.3.4.1.2": ["aes-128-cbc", 16],
  "2.16.840.1.101.3.4.1.22": ["aes-192-cbc", 24],
  "2.16.840.1.101.3.4.1.42": ["aes-256-cbc", 32],
  "1.2.840.113549.3.7": ["des-ede3-cbc", 24],
};
/** The ciphers of Java before 11.0.12 and OpenSSL before 3. */
const LEGACY_CIPHERS: Readonly<Record<string, Cipher>> = {
  "1.2.840.113549.1.12.1.3": ["des-ede3-cbc", 24],
  "1.2.840.113549.1.12.1.4": ["des-ede-cbc", 16],
  "1.2.840.113549.1.12.1.5": ["rc2", 16],
  "1.2.840.113549.1.12.1.6": ["rc2", 5],
};
const HMAC_HASHES: Readonly<Record<string, string>> = {
  "1.2.840.113549.2.7": "sha1",
  "1.2.840.113549.2.8": "sha224",
  "1.2.840.113549.2.9": "sha256",
  "1.2.840.113549.2.10": "sha384",
  "1.2.840.113549.2.11": "sha512",
};
const HASHES: Readonly<Record<string, string>> = {
  "1.3.14.3.2.26": "sha1",
  "2.16.840.1.101.3.4.2.4": "sha224",
  "2.16.840.1.101.3.4.2.1": "sha256",
  "2.16.840.1.101.3.4.2.2": "sha384",
  "2.16.840.1.101.3.4.2.3": "sha512",
};
const Purpose = { key: 1, iv: 2, mac: 3 } as const;

interface ForgeRc2 {
  createDecryptionCipher(
    key: string,
    bits: number,
  ): { start(iv: string): void; update(input: object): void; finish(): boolean; output: { getBytes(): string } };
}

/** Decrypts `bytes`. A wrong password usually throws a WrongPasswordError, but may return garbage. */
export function decrypt(algorithm: Asn1, bytes: Buffer, password: string): Buffer {
  const parameters = algorithm.at(1);
  if (algorithm.at(0).objectId === PBES2) {
    const [name, keyBytes] = supported(PBES2_CIPHERS, parameters.at(1, 0));
    const derivation = parameters.at(0, 1);
    const hmac = derivation.children.find(({ tag }) => tag === DerTag.sequence);
    const hash = hmac === undefined ? "sha1" : supported(HMAC_HASHES, hmac.at(0));
    const key = pbkdf2Sync(password, derivation.at(0).octets, iterationsOf(derivation.at(1)), keyBytes, hash);
    return decipher(name, key, parameters.at(1, 1).octets, bytes);
  }
  const [name, keyBytes] = supported(LEGACY_CIPHERS, algorithm.at(0));
  const derive = (purpose: number, length: number): Buffer =>
    deriveBytes("sha1", password, parameters.at(0).octets, iterationsOf(parameters.at(1)), purpose, length);
  return decipher(name, derive(Purpose.key, keyBytes), derive(Purpose.iv, 8), bytes);
}

/** Throws a WrongPasswordError unless a PKCS#12 file's MAC matches its content. */
export function verifyMac(mac: Asn1, content: Buffer, password: string): void {
  const algorithm = mac.at(0, 0, 0);
  // With this newer MAC, a wrong password shows when the contents are decrypted.
  if (algorithm.objectId === PBMAC1) return;
  const hash = supported(HASHES, algorithm);
  const iterations = mac.children.length > 2 ? iterationsOf(mac.at(2)) : 1;
  const key = deriveBytes(hash, password, mac.at(1).octets, iterations, Purpose.mac, createHash(hash).digest().length);
  if (!createHmac(hash, key).update(content).digest().equals(mac.at(0, 1).octets)) throw new WrongPasswordError();
}

function supported<T>(known: Readonly<Record<string, T>>, { objectId }: Asn1): T {
  if (!Object.hasOwn(known, objectId)) throw new KeyStoreError(`its algorithm ${objectId} is not supported`);
  return known[objectId];
}

function iterationsOf({ integer }: Asn1): number {
  if (integer >= 1 && integer <= MAX_ITERATIONS) return integer;
  throw new KeyStoreError(`its iteration count is ${integer}, but must be from 1 to ${MAX_ITERATIONS}`);
}

function decipher(name: string, key: Buffer, iv: Buffer, bytes: Buffer): Buffer {
  if (name === "rc2") return decipherRc2(key, iv, bytes);
  try {
    const cipher = createDecipheriv(name, key, iv);
    return Buffer.concat([cipher.update(bytes), cipher.final()]);
  } catch {
    throw new WrongPasswordError();
  }
}

/** Node's OpenSSL lacks RC2. */
function decipherRc2(key: Buffer, iv: Buffer, bytes: Buffer): Buffer {
  const rc2 = require("node-forge/lib/rc2.js") as ForgeRc2;
  const util = require("node-forge/lib/util.js") as { createBuffer(bytes: string): object };
  const cipher = rc2.createDecryptionCipher(key.toString("latin1"), 8 * key.length);
  cipher.start(iv.toString("latin1"));
  cipher.update(util.createBuffer(bytes.toString("latin1")));
  if (!cipher.finish()) throw new WrongPasswordError();
  return Buffer.from(cipher.output.getBytes(), "latin1");
}

/** The key derivation of RFC 7292, appendix B.2. */
function deriveBytes(
  hash: string,
  password: string,
  salt: Buffer,
  iterations: number,
  purpose: number,
  length: number,
): Buffer {
  const blockBytes = hash === "sha384" || hash === "sha512" ? 128 : 64;
  const inBlocks = (bytes: Buffer): Buffer =>
    bytes.length === 0 ? bytes : Buffer.alloc(Math.ceil(bytes.length / blockBytes) * blockBytes, bytes);
  const input = Buffer.concat([inBlocks(salt), inBlocks(passwordBytes(`${password}\0`))]);
  let result = Buffer.alloc(0);
  while (result.length < length) {
    let digest = Buffer.concat([Buffer.alloc(blockBytes, purpose), input]);
    for (let i = 0; i < iterations; i++) digest = createHash(hash).update(digest).digest();
    result = Buffer.concat([result, digest]);
    // Add the repeated digest plus one to each block, as big-endian numbers.
    for (let block = 0; block < input.length; block += blockBytes) {
      for (let at = blockBytes - 1, carry = 1; at >= 0; at--, carry >>= 8) {
        carry += input[block + at] + digest[at % digest.length];
        input[block + at] = carry & 0xff;
      }
    }
  }
  return result.subarray(0, length);
}
