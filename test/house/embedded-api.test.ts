import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { pathToFileURL } from "node:url";
import { read, root } from "./source.ts";

test("docs/guide/embedded-api.md matches the types (if not, run `node scripts/embedded-api.mjs`)", async () => {
  const script = pathToFileURL(join(root, "scripts", "embedded-api.mjs")).href;
  const { embeddedApiDocument } = (await import(script)) as { embeddedApiDocument(): string };
  assert.equal(read("docs/guide/embedded-api.md"), embeddedApiDocument());
});
