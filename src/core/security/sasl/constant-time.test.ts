import assert from "node:assert/strict";
import { test } from "node:test";
import { textBytes } from "../../protocol/text.js";
import { isSameSecret } from "./constant-time.js";

test("secrets are the same only if they have the same bytes and length", () => {
  const isSame = (a: string, b: string): boolean => isSameSecret(textBytes(a), textBytes(b));
  assert.equal(isSame("secret", "secret"), true);
  for (const other of ["Secret", "secreT", "secre", "secret\0", ""]) {
    assert.deepEqual([isSame("secret", other), isSame(other, "secret")], [false, false], other);
  }
});

// Apache Kafka stopped at the first difference before the fix for CVE-2021-38153.
test("a comparison reads every byte, regardless of where the first difference is", () => {
  for (const guess of ["secret", "Secret", "secreT"]) {
    const read: string[] = [];
    const watched = new Proxy(textBytes("secret"), {
      get(bytes, key: string) {
        if (key !== "length") read.push(key);
        return Reflect.get(bytes, key);
      },
    });
    isSameSecret(textBytes(guess), watched);
    assert.equal(read.join(""), "012345", guess);
  }
});
