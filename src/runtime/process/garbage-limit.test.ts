import assert from "node:assert/strict";
import { test } from "node:test";
import { GarbageLimit } from "./garbage-limit.ts";

const MIB = 2 ** 20;

test("buffers that have outlived several collections are freed before they pile up", () => {
  const limit = new GarbageLimit(4 * MIB);
  const before = limit.enforce();
  const inUse: Uint8Array[] = [];
  for (let i = 0; i < 60; i++) {
    inUse[i % 8] = new Uint8Array(MIB);
    const grown = (limit.enforce() - before) / MIB;
    assert.ok(grown < 24, `${grown} MiB more`);
  }
});
