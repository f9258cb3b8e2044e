import { createPrivateKey, type KeyObject, type X509Certificate } from "node:crypto";
import { Asn1, parseCertificate } from "./asn1.ts";
import { type KeyStore, KeyStoreError, WrongPasswordError } from "./key-store.ts";
import { decrypt, verifyMac } from "./password-encryption.ts";

const DATA = "1.2.840.113549.1.7.1";
const ENCRYPTED_DATA = "1.2.840.113549.1.7.6";
const KEY_BAG = "1.2.840.113549.1.12.10.1.1";
const ENCRYPTED_KEY_BAG = "1.2.840.113549.1.12.10.1.2";
const CERTIFICATE_BAG = "1.2.840.113549.1.12.10.1.3";
/** The attributes of a certificate that Java trusts, and of one that belongs to a key. */
const TRUSTED_ATTRIBUTES = ["2.16.840.1.113894.746875.1.1", "1.2.840.113549.1.9.21"];

/**
 * Reads a PKCS#12 file. Node's own reader cannot list the contents, and trusts the whole chain of a
 * key. Without a password, the file's integrity is not checked. Throws a WrongPasswordError or a
 * KeyStoreError.
 */
export function readPkcs12(file: Uint8Array, password: string | null): KeyStore {
  const pfx = Asn1.parse(file);
  const content = pfx.at(1, 1, 0).octets;
  const mac = pfx.children[2];
  if (mac !== undefined && password) verifyMac(mac, content, password);
  const keys: KeyStore["keys"][number][] = [];
  const certificates: X509Certificate[] = [];
  const trusted: X509Certificate[] = [];
  for (const bag of Asn1.parse(content).children.flatMap((part) => bagsOf(part, password ?? ""))) {
    const type = bag.at(0).objectId;
    const value = bag.at(1, 0);
    if (type === KEY_BAG) keys.push(() => parseKey(value.encoded));
    if (type === ENCRYPTED_KEY_BAG) keys.push((own) => parseKey(decrypt(value.at(0), value.at(1).octets, own ?? "")));
    if (type !== CERTIFICATE_BAG) continue;
    const certificate = parseCertificate(value.at(1, 0).octets);
    certificates.push(certificate);
    const attributes = bag.children[2]?.children ?? [];
    if (attributes.some((each) => TRUSTED_ATTRIBUTES.includes(each.at(0).objectId))) trusted.push(certificate);
  }
  // OpenSSL marks no certificate as trusted. Without a key, they can have no other purpose.
  return { keys, certificates, trusted: keys.length === 0 ? certificates : trusted };
}

function bagsOf(part: Asn1, password: string): Asn1[] {
  const type = part.at(0).objectId;
  if (type === DATA) return Asn1.parse(part.at(1, 0).octets).children;
  if (type !== ENCRYPTED_DATA) return [];
  const encrypted = part.at(1, 0, 1);
  const plain = decrypt(encrypted.at(1), encrypted.at(2).octets, password);
  try {
    return Asn1.parse(plain).children;
  } catch (error) {
    // A wrong password may produce valid padding by chance.
    throw error instanceof KeyStoreError ? new WrongPasswordError() : error;
  }
}

function parseKey(key: Buffer): KeyObject {
  try {
    return createPrivateKey({ key, format: "der", type: "pkcs8" });
  } catch {
    throw new WrongPasswordError();
  }
}
