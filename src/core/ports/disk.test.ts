import assert from "node:assert/strict";
import { test } from "node:test";
import { DiskError } from "./disk.js";

test("a disk error is recognized by a bundle that has its own copy of the class", async () => {
  const other = await import(new URL("./disk.js?copy", import.meta.url).href);
  assert.notEqual(other.DiskError, DiskError);
  assert.ok(new DiskError("ENOENT", "gone", "no such file") instanceof other.DiskError);
  assert.ok(!(new Error("no such file") instanceof other.DiskError));
});
