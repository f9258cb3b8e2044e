import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom } from "../../../core/base/random.ts";
import { decodeDerValues } from "../../../core/security/der.ts";
import { KEY_STORES } from "./examples.test.support.ts";
import { readJks } from "./jks.ts";
import { type KeyStore, KeyStoreError, WrongPasswordError } from "./key-store.ts";
import { readPem } from "./pem.ts";
import { readPkcs12 } from "./pkcs12.ts";

const bytesOf = (name: keyof typeof KEY_STORES): Buffer => Buffer.from(KEY_STORES[name], "base64");
const jks = readJks(bytesOf("jks"), "canary");
const pem = Buffer.from(`${jks.keys[0]("canary").export({ type: "pkcs8", format: "pem" })}${jks.certificates[0]}`);

/** Without a password, a file's MAC or digest does not reject the damage before the parser sees it. */
const FORMATS: Readonly<Record<string, readonly [Buffer, number, (bytes: Buffer) => KeyStore]>> = {
  JKS: [bytesOf("jks"), 150, (bytes) => readJks(bytes, null)],
  PEM: [pem, 150, (bytes) => readPem(bytes.toString())],
  "PKCS#12": [withoutMac(bytesOf("openssl")), 60, (bytes) => readPkcs12(bytes, "canary")],
  "legacy PKCS#12": [withoutMac(bytesOf("legacy")), 15, (bytes) => readPkcs12(bytes, "canary")],
};

/** Also gives the file an indefinite length, as Windows does. */
function withoutMac(file: Buffer): Buffer {
  const [version, content] = decodeDerValues(decodeDerValues(file)[0].content);
  return Buffer.concat([Buffer.of(0x30, 0x80), version.encoded, content.encoded, Buffer.of(0, 0)]);
}

for (const [format, [intact, rounds, read]] of Object.entries(FORMATS)) {
  test(`a damaged ${format} store is either read or rejected with a reason`, () => {
    const store = read(intact);
    assert.ok(store.certificates[0].checkPrivateKey(store.keys[0]("canary")));
    const random = new SeededRandom(1);
    for (let round = 0; round < rounds; round++) {
      const bytes = Buffer.from(random.chance(0.2) ? intact.subarray(0, random.below(intact.length)) : intact);
      bytes[random.below(intact.length)] = random.pick([0, 0x80, 0x84, 0xff, random.below(256)]);
      try {
        for (const decrypt of read(bytes).keys) decrypt("canary");
      } catch (error) {
        assert.ok(error instanceof KeyStoreError || error instanceof WrongPasswordError, `round ${round}: ${error}`);
      }
    }
  });
}
