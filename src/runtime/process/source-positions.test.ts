import assert from "node:assert/strict";
import { mkdtempDisposableSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { pathToFileURL } from "node:url";
import { mapStackTrace } from "./source-positions.ts";

test("only positions in bundles are mapped to the sources", () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), "holdfast-map-"));
  const bundle = join(folder.path, "main.cjs");
  // The bundle's second line comes from the source's fourth line, at the third column.
  const map = { version: 3, sources: ["../../src/log.ts"], names: [], mappings: "AAAA;AAGE" };
  writeFileSync(`${bundle}.map`, JSON.stringify(map));
  const others = "\n    at node:internal/main:1:2\n    at x (/no/such/file.js:1:2)";
  const stack = `Error: no\n    at append (${pathToFileURL(bundle)}:2:1)${others}`;
  assert.equal(mapStackTrace(stack), `Error: no\n    at append (src/log.ts:4:3)${others}`);
});
