import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { anchorsOf, filesBelow, read, root } from "./source.ts";

/** The guides that the last release names. Its installed alerts, units and programs still link to them. */
const GUIDES = `backup chaos concepts containers control crashes disaster-recovery kubernetes placement runbook s3
  seed-file sizing team three-machines`;

test("every page and section that the product names, or that the last release named, exists", () => {
  const addresses = [...filesBelow("src", /\.tsx?$/), ...filesBelow("deploy", /./)]
    .flatMap((path): string[] => read(path).match(/\bdocs\/[\w/-]+\.md(#[\w-]+)?/g) ?? [])
    .concat(GUIDES.split(/\s+/).map((name) => `docs/guide/${name}.md`));
  for (const address of new Set(addresses)) {
    const [path, anchor] = address.split("#");
    assert.ok(existsSync(join(root, path)) && (anchor === undefined || anchorsOf(path).includes(anchor)), address);
  }
});
