import { createDecipheriv, pbkdf2Sync } from "node:crypto";
import { ProtocolError } from "../../core/protocol/protocol-error.js";
import { type DerValue, decodeDerValues, objectIdText } from "../../core/security/der.js";

const DATA = "1.2.840.113549.1.7.1";
const ENCRYPTED_DATA = "1.2.840.113549.1.7.6";
const PBES2 = "1.2.840.113549.1.5.13";
const CERTIFICATE_BAG = "1.2.840.113549.1.12.10.1.3";
const DIGESTS: Readonly<Record<string, string>> = {
  "1.2.840.113549.2.7": "sha1",
  "1.2.840.113549.2.9": "sha256",
  "1.2.840.113549.2.11": "sha512",
};
const CIPHERS: Readonly<Record<string, readonly [name: string, keyBytes: number]>> = {
  "2.16.840.1.101.3.4.1.2": ["aes-128-cbc", 16],
  "2.16.840.1.101.3.4.1.22": ["aes-192-cbc", 24],
  "2.16.840.1.101.3.4.1.42": ["aes-256-cbc", 32],
};
const SEQUENCE = 0x30;

/** Thrown if the password for a PKCS#12 file is wrong. */
export class WrongPasswordError extends Error {}

/**
 * Returns the DER-encoded certificates in a PKCS#12 file. This is needed because Node cannot read
 * trust stores. Throws WrongPassword, or ProtocolError if the file is damaged or its encryption is
 * outdated.
 */
export function readPkcs12Certificates(file: Uint8Array, password: string): Uint8Array[] {
  const [, safe] = decodeDerValues(singleValueContent(file));
  return decodeDerValues(singleValueContent(explicitTagContent(decodeDerValues(safe.content)[1]))).flatMap((part) => {
    const [type, value] = decodeDerValues(part.content);
    const id = objectIdText(type.content);
    if (id === DATA) return certificatesIn(explicitTagContent(value));
    if (id === ENCRYPTED_DATA) return certificatesIn(decrypt(value, password));
    return [];
  });
}

/** Returns the content of the only DER value in `bytes`. */
function singleValueContent(bytes: Uint8Array): Uint8Array {
  return decodeDerValues(bytes)[0].content;
}

/** Returns the content of the octet string in an explicitly tagged value. */
function explicitTagContent(value: DerValue): Uint8Array {
  return singleValueContent(value.content);
}

function certificatesIn(contents: Uint8Array): Uint8Array[] {
  return decodeDerValues(singleValueContent(contents)).flatMap((bag) => {
    const [type, value] = decodeDerValues(bag.content);
    if (objectIdText(type.content) !== CERTIFICATE_BAG) return [];
    const [, certificate] = decodeDerValues(explicitTagContent(value));
    return [explicitTagContent(certificate)];
  });
}

function decrypt(value: DerValue, password: string): Uint8Array {
  const [, encrypted] = decodeDerValues(explicitTagContent(value));
  const [, algorithm, content] = decodeDerValues(encrypted.content);
  const [type, parameters] = decodeDerValues(algorithm.content);
  if (objectIdText(type.content) !== PBES2) throw new ProtocolError("its encryption is outdated");
  const [derivation, encryption] = decodeDerValues(parameters.content);
  const [salt, iterations, ...others] = decodeDerValues(decodeDerValues(derivation.content)[1].content);
  const digest = others.find(({ tag }) => tag === SEQUENCE);
  const hash = DIGESTS[digest === undefined ? "" : objectIdText(decodeDerValues(digest.content)[0].content)] ?? "sha1";
  const [cipher, iv] = decodeDerValues(encryption.content);
  const known = CIPHERS[objectIdText(cipher.content)];
  if (known === undefined) throw new ProtocolError("its cipher is not supported");
  const count = iterations.content.reduce((number, byte) => number * 256 + byte, 0);
  const key = pbkdf2Sync(password, salt.content, count, known[1], hash);
  const decipher = createDecipheriv(known[0], key, iv.content);
  try {
    const plain = Buffer.concat([decipher.update(content.content), decipher.final()]);
    // A wrong key may produce valid padding by chance, but not valid DER.
    decodeDerValues(plain);
    return plain;
  } catch {
    throw new WrongPasswordError("the password is wrong");
  }
}
