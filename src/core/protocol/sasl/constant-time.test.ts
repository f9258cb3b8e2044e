import assert from "node:assert/strict";
import { test } from "node:test";
import { textBytes } from "../text.ts";
import { constantTimeEquals } from "./constant-time.ts";

test("secrets are equal only if their lengths and all their bytes match", () => {
  const isSame = (a: string, b: string): boolean => constantTimeEquals(textBytes(a), textBytes(b));
  assert.equal(isSame("secret", "secret"), true);
  for (const other of ["Secret", "secreT", "secre", "secret\0", ""]) {
    assert.deepEqual([isSame("secret", other), isSame(other, "secret")], [false, false], other);
  }
});

// Until CVE-2021-38153 was fixed, Apache Kafka stopped at the first difference.
test("a comparison reads every byte, regardless of where the first difference is", () => {
  for (const guess of ["secret", "Secret", "secreT"]) {
    const read: string[] = [];
    const watched = new Proxy(textBytes("secret"), {
      get(bytes, key: string) {
        if (key !== "length") read.push(key);
        return Reflect.get(bytes, key);
      },
    });
    constantTimeEquals(textBytes(guess), watched);
    assert.equal(read.join(""), "012345", guess);
  }
});
