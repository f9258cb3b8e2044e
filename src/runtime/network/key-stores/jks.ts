import { createHash, createPrivateKey, type KeyObject, type X509Certificate } from "node:crypto";
import { Asn1, parseCertificate } from "./asn1.ts";
import { type KeyStore, KeyStoreError, passwordBytes, WrongPasswordError } from "./key-store.ts";

const KEY_ENTRY = 1;
const CERTIFICATE_ENTRY = 2;
const DIGEST_BYTES = 20;
const DATE_BYTES = 8;
/** The format hashes these words between the password and the content. */
const DIGEST_PHRASE = "Mighty Aphrodite";

/**
 * Reads a file in Java's own format, JKS. Without a password, the file's integrity is not checked.
 * Throws a WrongPasswordError or a KeyStoreError.
 */
export function readJks(file: Buffer, password: string | null): KeyStore {
  let at = 0;
  const take = (count: number): Buffer => {
    if (at + count > file.length) throw new KeyStoreError("it is damaged or incomplete");
    at += count;
    return file.subarray(at - count, at);
  };
  const takeNumber = (): number => take(4).readUInt32BE();
  const skipText = (): void => void take(take(2).readUInt16BE());
  const [, version, count] = [takeNumber(), takeNumber(), takeNumber()];
  const takeCertificate = (): X509Certificate => {
    if (version > 1) skipText();
    return parseCertificate(take(takeNumber()));
  };
  const keys: KeyStore["keys"][number][] = [];
  const certificates: X509Certificate[] = [];
  const trusted: X509Certificate[] = [];
  for (let entry = 0; entry < count; entry++) {
    const type = takeNumber();
    if (type !== KEY_ENTRY && type !== CERTIFICATE_ENTRY) throw new KeyStoreError("it has an entry of an unknown type");
    skipText();
    take(DATE_BYTES);
    if (type === KEY_ENTRY) {
      const encrypted = take(takeNumber());
      keys.push((own) => decryptKey(encrypted, own ?? ""));
    }
    const length = type === KEY_ENTRY ? takeNumber() : 1;
    for (let index = 0; index < length; index++) {
      const certificate = takeCertificate();
      certificates.push(certificate);
      if (index === 0) trusted.push(certificate);
    }
  }
  const content = file.subarray(0, at);
  const digest = take(DIGEST_BYTES);
  if (password !== null && !sha1(password, Buffer.from(DIGEST_PHRASE), content).equals(digest))
    throw new WrongPasswordError();
  return { keys, certificates, trusted };
}

/** A key is stored as a salt, the key XORed with a chain of hashes, and a hash of the key. */
function decryptKey(info: Buffer, password: string): KeyObject {
  const stored = Asn1.parse(info).at(1).octets;
  const key = Buffer.from(stored.subarray(DIGEST_BYTES, -DIGEST_BYTES));
  let mask = stored.subarray(0, DIGEST_BYTES);
  for (let at = 0; at < key.length; at++) {
    if (at % DIGEST_BYTES === 0) mask = sha1(password, mask);
    key[at] ^= mask[at % DIGEST_BYTES];
  }
  if (!sha1(password, key).equals(stored.subarray(-DIGEST_BYTES))) throw new WrongPasswordError();
  try {
    return createPrivateKey({ key, format: "der", type: "pkcs8" });
  } catch {
    throw new KeyStoreError("its private key cannot be read");
  }
}

function sha1(password: string, ...parts: readonly Buffer[]): Buffer {
  return createHash("sha1")
    .update(Buffer.concat([passwordBytes(password), ...parts]))
    .digest();
}
