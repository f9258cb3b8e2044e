import assert from "node:assert/strict";
import { test } from "node:test";
import { filesBelow, read } from "./source.ts";

test("docs/development/storage.md lists Holdfast's own files (if not, run `node scripts/own-files.mjs`)", async () => {
  const { storageDocument } = await import(new URL("../../scripts/own-files.mjs", import.meta.url).href);
  assert.equal(read("docs/development/storage.md"), await storageDocument());
});

test("the core takes the names of its own files from their list", () => {
  const literal = /(FILE|FOLDER|MARKER|STAMP) = "holdfast\.|\}\/holdfast\./;
  const sources = filesBelow("src/core", /\.ts$/).filter((path) => !path.includes(".test."));
  assert.deepEqual(
    sources.filter((path) => literal.test(read(path))),
    [],
  );
});
