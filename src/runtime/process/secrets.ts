import { createHash, createHmac, pbkdf2 } from "node:crypto";
import type { HashName, KeyDerivation, Secrets } from "../../core/ports/index.ts";

const KEY_BYTES: Readonly<Record<HashName, number>> = { sha256: 32, sha512: 64 };

/** Cryptographic functions backed by OpenSSL. Keys are derived in Node's thread pool. */
export class NodeSecrets implements Secrets {
  hash(name: HashName, bytes: Uint8Array): Uint8Array {
    return toPlainBytes(createHash(name).update(bytes).digest());
  }

  hmac(name: HashName, key: Uint8Array, bytes: Uint8Array): Uint8Array {
    return toPlainBytes(createHmac(name, key).update(bytes).digest());
  }

  derive({ hash, password, salt, iterations }: KeyDerivation, onDerived: (key: Uint8Array) => void): void {
    pbkdf2(password, salt, iterations, KEY_BYTES[hash], hash, (error, key) => {
      if (error !== null) throw error;
      onDerived(toPlainBytes(key));
    });
  }
}

/** Converts a Buffer to a plain Uint8Array, because some Buffer methods behave differently. */
function toPlainBytes({ buffer, byteOffset, length }: Buffer): Uint8Array {
  return new Uint8Array(buffer, byteOffset, length);
}
