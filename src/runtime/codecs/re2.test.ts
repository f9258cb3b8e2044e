import assert from "node:assert/strict";
import { test } from "node:test";
import { RE2 } from "./re2.js";

function matches(expression: string, text: string): boolean | string {
  const compiled = RE2.compile(expression);
  return typeof compiled === "string" ? compiled : compiled.matches(text);
}

test("a pattern must match the whole string", () => {
  assert.equal(matches("orders-.*", "orders-eu"), true);
  assert.equal(matches("orders", "orders-eu"), false);
  assert.equal(matches("(?i)[[:alpha:]]+", "Orders"), true);
});

test("a pattern that causes catastrophic backtracking in JavaScript is matched quickly", () => {
  assert.equal(matches("(a*)*(a*)*(a*)*b", "a".repeat(200)), false);
});

test("the error for an invalid pattern says what is wrong", () => {
  assert.match(String(matches("[", "")), /missing closing \]/);
  assert.match(String(matches("(?=a)", "")), /unsupported Perl syntax/);
});
