import assert from "node:assert/strict";
import { test } from "node:test";
import { configurationDocument } from "../../src/core/config/documentation.ts";
import { read } from "./source.ts";

test("docs/configuration.md matches the definitions (if not, run `node scripts/configuration.mjs`)", () => {
  assert.equal(read("docs/configuration.md"), configurationDocument());
});
