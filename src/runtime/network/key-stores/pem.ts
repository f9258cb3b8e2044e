import { createPrivateKey, type KeyObject, X509Certificate } from "node:crypto";
import { type KeyStore, KeyStoreError, WrongPasswordError } from "./key-store.ts";

const BLOCK = /-----BEGIN ([A-Z0-9 ]{1,40})-----((?:[^-]|-(?!-))*)-----END \1-----/g;

/** Reads the keys and certificates in PEM text. Throws a KeyStoreError. */
export function readPem(text: string): KeyStore {
  const keys: KeyStore["keys"][number][] = [];
  const certificates: X509Certificate[] = [];
  for (const [block, label, body] of text.matchAll(BLOCK)) {
    // Properties and environment variables lose their line breaks. Only old encrypted keys have
    // headers, which need them.
    const base64 = body.replace(/\s|\\[nr]/g, "");
    const pem = body.includes(":") ? block : `-----BEGIN ${label}-----\n${base64}\n-----END ${label}-----\n`;
    if (label.endsWith("PRIVATE KEY")) keys.push((password) => parseKey(pem, password));
    else if (label.endsWith("CERTIFICATE")) certificates.push(parseCertificate(pem, certificates.length + 1));
  }
  return { keys, certificates, trusted: certificates };
}

function parseKey(pem: string, password: string | null): KeyObject {
  try {
    return createPrivateKey({ key: pem, passphrase: password ?? undefined });
  } catch {
    throw pem.includes("ENCRYPTED") ? new WrongPasswordError() : new KeyStoreError("its private key cannot be read");
  }
}

function parseCertificate(pem: string, number: number): X509Certificate {
  try {
    return new X509Certificate(pem);
  } catch {
    throw new KeyStoreError(`its certificate number ${number} cannot be read`);
  }
}
