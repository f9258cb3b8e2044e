import assert from "node:assert/strict";
import { test } from "node:test";
import { regexRejection } from "../groups/consumer/regexes.ts";
import { SeededRandom } from "./random.ts";
import { expandedSize, MAX_REGEX_SIZE } from "./regex-size.ts";

test("counted repetitions multiply, unless their braces are quoted", () => {
  const sizes = {
    "orders.*": 8,
    "a{3}": 3,
    "(ab){2,10}c": 41,
    "(a{10}){10,}": 120,
    "[{]{2}": 2,
    "\\{100}": 5,
    "[(]a": 2,
  };
  for (const [regex, size] of Object.entries(sizes)) assert.equal(expandedSize(regex), size, regex);
});

test("an expression that is too large is rejected before it is compiled", () => {
  const patterns = { compile: () => assert.fail("compiled") };
  for (const regex of [
    ".{0,1000}".repeat(100),
    "(((a{1000}){1000}){1000})",
    "\\pL{1000}",
    "a".repeat(MAX_REGEX_SIZE + 1),
  ])
    assert.match(regexRejection(regex, patterns)?.errorMessage ?? "", /too large: .* at most 10000 is allowed/);
});

test("the size of any text is finite, and repeating a group multiplies it", () => {
  const random = new SeededRandom(1);
  const pieces = [
    "a",
    ".",
    "(",
    ")",
    "[",
    "]",
    "\\",
    "{",
    "}",
    "{2}",
    "{999999999999}",
    "{1,}",
    "\\Q",
    "\\E",
    "\\p{Greek}",
    "|",
    "*",
  ];
  for (let round = 0; round < 1000; round++) {
    const regex = Array.from({ length: random.below(20) }, () => random.pick(pieces)).join("");
    assert.ok(Number.isFinite(expandedSize(regex)), regex);
    const plain = regex.replace(/[()[\]\\]|9{2,}/g, "");
    assert.equal(expandedSize(`(${plain}){5}`), 5 * expandedSize(`(${plain})`), plain);
  }
});
