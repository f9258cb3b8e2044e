import assert from "node:assert/strict";
import { test } from "node:test";
import { protocolDocument, withSupportedApis } from "../../src/core/server/handlers/documentation.ts";
import { read } from "./source.ts";

test("README and docs/protocol.md match the API registry (if not, run `node scripts/supported.mjs`)", () => {
  assert.equal(read("README.md"), withSupportedApis(read("README.md")));
  assert.equal(read("docs/protocol.md"), protocolDocument());
});
