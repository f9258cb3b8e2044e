import assert from "node:assert/strict";
import { pbkdf2Sync } from "node:crypto";
import { test } from "node:test";
import { deriveScramKeys } from "../../core/protocol/sasl/scram-mechanisms.ts";
import { parseScramArguments } from "./scram-arguments.ts";
import { NodeSecrets } from "./secrets.ts";
import { StartFailure } from "./start-failure.ts";

test("--add-scram derives the keys from the password", () => {
  const [record] = parseScramArguments(['SCRAM-SHA-512=[name=alice,password="a b=c",iterations=8192]']);
  assert.ok(record.kind === "UserScramCredentialRecord");
  const { name, mechanism, iterations, salt, storedKey, serverKey } = record.value;
  assert.deepEqual([name, mechanism, iterations], ["alice", 2, 8192]);
  const expected = deriveScramKeys(new NodeSecrets(), "sha512", pbkdf2Sync("a b=c", salt, 8192, 64, "sha512"));
  assert.deepEqual({ storedKey, serverKey }, expected);
});

test("--add-scram accepts a salted password", () => {
  const salt = Buffer.from("salt");
  const salted = pbkdf2Sync("secret", salt, 4096, 32, "sha256");
  const text = `SCRAM-SHA-256=[name=bob,salt=${salt.toString("base64")},saltedpassword=${salted.toString("base64")}]`;
  const [{ value }] = parseScramArguments([text]) as unknown as [{ value: object }];
  assert.deepEqual(value, {
    name: "bob",
    mechanism: 1,
    iterations: 4096,
    salt,
    ...deriveScramKeys(new NodeSecrets(), "sha256", salted),
  });
});

test("a malformed --add-scram argument is rejected without revealing the password", () => {
  const wrong: readonly [string, RegExp][] = [
    ["", /mechanism must be SCRAM-SHA-256 or SCRAM-SHA-512/],
    ["PLAIN=[name=a,password=canary]", /mechanism/],
    ["SCRAM-SHA-256=[password=canary]", /name is missing/],
    ["SCRAM-SHA-256=[name=a]", /password or saltedpassword/],
    ["SCRAM-SHA-256=[name=a,password=can,ary]", /no comma/],
    ["SCRAM-SHA-256=[name=a,password=canary,iterations=1]", /from 4096 to 16384/],
    ["SCRAM-SHA-256=[name=a,saltedpassword=Y2FuYXJ5]", /saltedpassword requires salt/],
  ];
  for (const [text, reason] of wrong) {
    assert.throws(
      () => parseScramArguments([text]),
      (error) => error instanceof StartFailure && reason.test(error.message) && !/canary|Y2Fu/.test(error.message),
      text,
    );
  }
  const alice = "SCRAM-SHA-256=[name=a,password=canary]";
  assert.throws(() => parseScramArguments([alice, alice]), /number 2: a has two passwords/);
});
