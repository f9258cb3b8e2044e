import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { test } from "node:test";
import { qrCode } from "./qr-code.ts";

const LINK = "http://127.0.0.1/#0.1.0/1k/-/5q2M3.16uhsSSGVsbG8.z2K1/m3a/9f03ab12";
/**
 * Texts that need the smallest, a medium-sized and the largest QR code. Each comes with the code's
 * width and a hash of the modules that python-qrcode 8.3.1 generates.
 */
const REFERENCE_CODES = [
  ["Hi", 21, "1a8771aa669bfebd"],
  [LINK, 33, "7f1b482ae8f9d136"],
  [LINK.repeat(50).slice(0, 2953), 177, "d2baf286f9ea9150"],
] as const;

test("QR codes match those of python-qrcode, module by module", () => {
  for (const [text, size, digest] of REFERENCE_CODES) {
    const code = qrCode(text) ?? [];
    const rows = code.map((row) => row.map(Number).join(""));
    assert.equal(rows.length, size);
    assert.equal(createHash("sha256").update(rows.join("\n")).digest("hex").slice(0, 16), digest);
  }
  assert.equal(qrCode("x".repeat(2954)), null);
});
