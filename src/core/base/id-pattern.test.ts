import assert from "node:assert/strict";
import { test } from "node:test";
import { IdPattern, PatternError } from "./id-pattern.js";
import { SeededRandom } from "./random.js";

const IDS = ["", "a", "ab", "abab", "app-1", "app-12", "app-x", "x_y", "a.b", "aaaa", "😀", "a b", "-", "]", "10"];
const PATTERNS = [
  "",
  "a*",
  "(ab)+",
  "(?:ab|a)*",
  "app-[0-9]+",
  "app-\\d{2}",
  "app-[^\\d]",
  ".*",
  ".",
  "a\\.b",
  "[a-z_]{1,3}",
  "^a.*$",
  "a?b?",
  "(a|b|)c*",
  "[]a]+",
  "a{2,}",
  "(a*)*",
  "\\w+\\s\\w+",
  "x|app-.+?|1[\\d-]",
  "b^a",
];

test("a pattern matches whole ids exactly as JavaScript's RegExp does", () => {
  for (const pattern of PATTERNS) {
    const expected = new RegExp(`^(?:${pattern.replace("[]a]", "[\\]a]")})$`, "u");
    const actual = new IdPattern(pattern);
    for (const id of IDS) assert.equal(actual.matches(id), expected.test(id), `${pattern} on "${id}"`);
  }
});

test("random patterns match the same ids as JavaScript's RegExp", () => {
  const random = new SeededRandom(5);
  const parts = ["a", "b", ".", "[ab]", "[^a]", "(a|b)", "(ab)", "\\w", "(a|)"];
  const repeats = ["", "", "*", "+", "?", "{2}", "{1,2}"];
  for (let i = 0; i < 2000; i++) {
    let pattern = "";
    for (let remaining = random.below(5); remaining >= 0; remaining--) {
      pattern += parts[random.below(parts.length)] + repeats[random.below(repeats.length)];
      if (random.below(6) === 0) pattern += "|";
    }
    const expected = new RegExp(`^(?:${pattern})$`, "u");
    const actual = new IdPattern(pattern);
    for (let j = 0; j < 10; j++) {
      const id = Array.from({ length: random.below(7) }, () => "abc"[random.below(3)]).join("");
      assert.equal(actual.matches(id), expected.test(id), `${pattern} on "${id}"`);
    }
  }
});

test("invalid, oversized and too deeply nested patterns are rejected", () => {
  for (const bad of [
    "(",
    ")",
    "a)",
    "[",
    "[a",
    "*",
    "a**",
    "a{3,1}",
    "\\",
    "\\q",
    "(?=a)",
    "(?i)a",
    "[b-a]",
    "a{9999}{9999}",
  ]) {
    assert.throws(() => new IdPattern(bad), PatternError, bad);
  }
  assert.throws(() => new IdPattern("((((a{99}){99}){99}){99})"), /too large/);
  assert.throws(() => new IdPattern("(".repeat(30_000)), /nested groups/);
});

test("a pattern that makes other engines backtrack is matched quickly", () => {
  assert.ok(new IdPattern(`${"(".repeat(90)}a${")*".repeat(90)}`).matches("aaa"));
  assert.equal(new IdPattern("(a+)+b").matches("a".repeat(5000)), false);
});
