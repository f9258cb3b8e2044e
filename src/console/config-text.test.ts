import assert from "node:assert/strict";
import { test } from "node:test";
import { diffConfigs, formatConfig, parseConfig } from "./config-text.ts";

test("values with line breaks, quotation marks and backslashes round-trip through the text form", () => {
  const config = { query: "SELECT *\n\nWHERE a=1\n", script: 'a\n"""\nb', fence: '"""', regex: "a\\.b", name: '"A"' };
  assert.deepEqual(parseConfig(formatConfig(config)), config);
});

test("only edited, added and removed configs are reported as changes", () => {
  const before = { pem: "a\r\nb", file: "a", topic: "t" };
  const after = parseConfig(formatConfig(before).replace("file=a", "file=b").replace("topic=t", "topics=t"));
  assert.deepEqual(diffConfigs(before, after), { file: "b", topic: null, topics: "t" });
});

test("a parse error names the invalid line or the unterminated value", () => {
  assert.throws(() => parseConfig("a=1\nb"), /“b” is not NAME=VALUE/);
  assert.throws(() => parseConfig('query="""\nSELECT'), /The value of query must end with a line/);
});
