import assert from "node:assert/strict";
import { test } from "node:test";
import { parseDuration } from "./time.ts";

test("a duration with several units is the sum of its parts", () => {
  for (const [text, minutes] of [
    ["8d", 8 * 1440],
    ["1d12h", 36 * 60],
    ["90m", 90],
    ["30s", 0.5],
  ] as const)
    assert.equal(parseDuration(text), minutes * 60_000, text);
});

test("the error for an invalid duration quotes the input", () => {
  for (const [text, message] of [
    ["", /^"" is not a duration/],
    ["8", /^"8" is not a duration/],
    ["-1d", /^"-1d" is not a duration/],
    ["8w", /^"8w" is not a duration/],
    ["36501d", /^"36501d" is more than 36500 days/],
  ] as const)
    assert.throws(() => parseDuration(text), { message });
});
