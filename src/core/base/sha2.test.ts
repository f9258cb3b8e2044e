import assert from "node:assert/strict";
import { createHash, createHmac } from "node:crypto";
import { test } from "node:test";
import { hmacWith, sha256, sha512 } from "./sha2.ts";

const lengths = [0, 1, 55, 56, 63, 64, 111, 112, 127, 128, 300];
const bytesOf = (length: number): Uint8Array => Uint8Array.from({ length }, (_, i) => i * 7 + length);

test("SHA-256 and SHA-512 return the same hashes as Node", () => {
  for (const bytes of lengths.map(bytesOf)) {
    assert.deepEqual(Buffer.from(sha256(bytes)), createHash("sha256").update(bytes).digest());
    assert.deepEqual(Buffer.from(sha512(bytes)), createHash("sha512").update(bytes).digest());
  }
});

test("HMAC matches Node's result for short and long keys", () => {
  const bytes = bytesOf(40);
  for (const key of lengths.map(bytesOf)) {
    assert.deepEqual(Buffer.from(hmacWith(sha256, 64, key, bytes)), createHmac("sha256", key).update(bytes).digest());
    assert.deepEqual(Buffer.from(hmacWith(sha512, 128, key, bytes)), createHmac("sha512", key).update(bytes).digest());
  }
});
