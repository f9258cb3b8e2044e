import assert from "node:assert/strict";
import { test } from "node:test";
import { REGEXP_PATTERNS } from "../../core/base/regexp-patterns.ts";
import { RE2 } from "./re2.ts";

function matches(expression: string, text: string, patterns = RE2): boolean | string {
  const compiled = patterns.compile(expression);
  return typeof compiled === "string" ? compiled : compiled.matches(text);
}

test("a pattern must match the whole string", () => {
  assert.equal(matches("orders-.*", "orders-eu"), true);
  assert.equal(matches("orders", "orders-eu"), false);
  assert.equal(matches("(?i)[[:alpha:]]+", "Orders"), true);
});

test("a pattern that causes catastrophic backtracking in JavaScript is matched quickly", () => {
  assert.equal(matches("(a*)*(a*)*(a*)*b", "a".repeat(200)), false);
  assert.equal(matches("(a+)+b", "a".repeat(5000)), false);
  assert.equal(matches(`${"(".repeat(90)}a${")*".repeat(90)}`, "aaa"), true);
});

test("the error for an invalid pattern says what is wrong", () => {
  assert.match(String(matches("[", "")), /missing closing \]/);
  assert.match(String(matches("(?=a)", "")), /unsupported Perl syntax/);
  assert.match(String(matches(`${"(".repeat(4900)}a${")".repeat(4900)}`, "")), /nests too deeply/);
});

test("the simulator's patterns agree with RE2 on common syntax", () => {
  const ids = ["", "a", "ab", "abab", "app-1", "app-12", "app-x", "x_y", "a.b", "aaaa", "a b", "-", "]", "10"];
  const valid = String.raw`a* (ab)+ (?:ab|a)* app-[0-9]+ app\-\d{2} app-[^\d] .* . a\.b [a-z_]{1,3} ^a.*$ a?b?
    (a|b|)c* a{2,} (a*)* \w+\s\w+ x|app-.+?|1[\d-] b^a`.split(/\s+/);
  for (const pattern of ["", ...valid]) {
    for (const id of ids)
      assert.equal(matches(pattern, id, REGEXP_PATTERNS), matches(pattern, id), `${pattern} on "${id}"`);
  }
  for (const bad of ["(", ")", "a)(b", "[", "[a", "*", "a**", "a{3,1}", "\\", "(?=a)", "[b-a]", "a{9999}{9999}"]) {
    for (const patterns of [RE2, REGEXP_PATTERNS]) assert.equal(typeof patterns.compile(bad), "string", bad);
  }
});
