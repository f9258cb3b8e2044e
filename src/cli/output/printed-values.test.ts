import assert from "node:assert/strict";
import { test } from "node:test";
import { formatKey, keyBytes } from "../input/number-keys.ts";
import { table } from "./output.ts";
import { textOrBase64 } from "./record-text.ts";

test("negative number keys are printed as they were written", () => {
  for (const [text, format] of [
    ["-2147483648", "int"],
    ["-9223372036854775808", "long"],
  ] as const)
    assert.equal(Buffer.from(formatKey(keyBytes(Buffer.from(text), format), format)).toString(), text);
});

test("a value in JSON output keeps its byte order mark", () => {
  assert.equal(textOrBase64(Buffer.from("\uFEFFtea")), "\uFEFFtea");
});

test("a table aligns numbers on the right and text on the left", () => {
  const rows = [
    ["a", 7],
    ["orders", 1200],
  ];
  assert.equal(table(["topic", "lag"], rows), "topic    lag\na          7\norders  1200");
});
