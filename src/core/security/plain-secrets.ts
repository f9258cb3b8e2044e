import { writeInt32 } from "../base/bytes.ts";
import { hmacWith, sha256, sha512 } from "../base/sha2.ts";
import type { HashName, KeyDerivation, Secrets, Timers } from "../ports/index.ts";
import { textBytes } from "../protocol/text.ts";

/** Cryptography in plain JavaScript, for the simulator, unit tests and browsers. */
export class PlainSecrets implements Secrets {
  private readonly timers: Timers;

  constructor(timers: Timers) {
    this.timers = timers;
  }

  hash(name: HashName, bytes: Uint8Array): Uint8Array {
    return name === "sha256" ? sha256(bytes) : sha512(bytes);
  }

  hmac(name: HashName, key: Uint8Array, bytes: Uint8Array): Uint8Array {
    return name === "sha256" ? hmacWith(sha256, 64, key, bytes) : hmacWith(sha512, 128, key, bytes);
  }

  derive({ hash, password, salt, iterations }: KeyDerivation, onDerived: (key: Uint8Array) => void): void {
    const key = textBytes(password);
    const first = new Uint8Array(salt.length + 4);
    first.set(salt);
    writeInt32(first, salt.length, 1);
    let block = this.hmac(hash, key, first);
    const derived = block.slice();
    for (let i = 1; i < iterations; i++) {
      block = this.hmac(hash, key, block);
      for (let at = 0; at < block.length; at++) derived[at] ^= block[at];
    }
    this.timers.schedule(0, { onTimer: () => onDerived(derived) });
  }
}
