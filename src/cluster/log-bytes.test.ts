import assert from "node:assert/strict";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { hasLogBytes } from "./log-bytes.ts";

test("a partition has records only if one of its segments is not empty", async (t) => {
  const folder = await mkdtemp(join(tmpdir(), "holdfast-log-bytes-"));
  t.after(() => rm(folder, { recursive: true }));
  assert.equal(await hasLogBytes(join(folder, "missing")), false);
  await writeFile(join(folder, "00000000000000000000.log"), "");
  await writeFile(join(folder, "partition.metadata"), "version: 0");
  assert.equal(await hasLogBytes(folder), false);
  await writeFile(join(folder, "00000000000000000007.log"), "a batch");
  assert.equal(await hasLogBytes(folder), true);
});
