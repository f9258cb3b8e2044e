import assert from "node:assert/strict";
import { test } from "node:test";
import { codeOnly, filesBelow, read } from "./source.ts";

// TypeScript has no fields that only their class may assign, except through a getter for each.
test("the core changes a log and its offsets only through their methods", () => {
  const assignment = /\blog\.(offsets\.|reader\.)?\w+(\+\+|--| (\+|-|\?\?|\|\||&&)?=\s)/;
  const writers = filesBelow("src/core", /\.ts$/).filter(
    (path) => !path.includes(".test.") && assignment.test(codeOnly(read(path))),
  );
  assert.deepEqual(writers, []);
});
