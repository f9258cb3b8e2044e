import assert from "node:assert/strict";
import { test } from "node:test";
import { mapStackTrace } from "./source-positions.js";

test("only positions in compiled code are mapped to the sources", () => {
  const compiled = new URL("./source-positions.js", import.meta.url);
  const stack = `Error: no\n    at mapStackTrace (${compiled}:12:5)\n    at node:internal/main:1:2\n    at x (/no/such/file.js:1:2)`;
  const [message, first, ...rest] = mapStackTrace(stack).split("\n");
  assert.equal(message, "Error: no");
  assert.match(first, /source-positions\.ts:\d+:\d+\)$/);
  assert.deepEqual(rest, ["    at node:internal/main:1:2", "    at x (/no/such/file.js:1:2)"]);
});
