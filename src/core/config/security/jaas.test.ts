import assert from "node:assert/strict";
import { test } from "node:test";
import { type JaasEntry, parseJaas, parseJaasFile } from "./jaas.ts";

const PLAIN = "org.apache.kafka.common.security.plain.PlainLoginModule";

test("`parseJaas` returns the login module and its options", () => {
  const { module, options } = parseJaas(
    `${PLAIN} required username="admin" /* the admin */ password='it\\'s "me"' user_bob="a;b=c" bare=word-1;`,
  ) as JaasEntry;
  assert.equal(module, "plain");
  assert.deepEqual(Object.fromEntries(options), {
    username: "admin",
    password: 'it\'s "me"',
    user_bob: "a;b=c",
    bare: "word-1",
  });
});

test("a malformed JAAS line is rejected without revealing its secrets", () => {
  const lines: readonly [string, RegExp][] = [
    ["", /empty/],
    [`${PLAIN} required password="canary"`, /semicolon/],
    [`${PLAIN} required password="canary;`, /form/],
    [`${PLAIN} required password=7canary;`, /password begins with a digit/],
    [`${PLAIN} required password;`, /NAME="VALUE"/],
    [`${PLAIN} required password=;`, /password has no value/],
    [`${PLAIN} password="canary";`, /required/],
    [`${PLAIN} required password="canary"; ${PLAIN} required;`, /only one/],
    ['com.sun.security.auth.module.JndiLoginModule required password="canary";', /must be one of/],
  ];
  for (const [line, reason] of lines) {
    const result = parseJaas(line);
    assert.equal(typeof result, "string", line);
    assert.match(result as string, reason);
    assert.doesNotMatch(result as string, /canary/);
  }
});

test("a comment ends at any kind of line end", () => {
  for (const end of ["\n", "\r\n", "\r"]) {
    const entry = parseJaas(["// users", `${PLAIN} required // user_old="x"`, 'user_new="y";'].join(end));
    assert.deepEqual(entry, { module: "plain", options: new Map([["user_new", "y"]]) });
    assert.match(parseJaasFile(["A {", "// a", "# b", "};"].join(end), () => undefined) as string, /^line 3: /);
  }
});
