import assert from "node:assert/strict";
import { test } from "node:test";
import { ReadBuffers } from "./read-buffers.ts";

test("released memory is reused for reads of a similar size, and freed if it stays unused", () => {
  const buffers = new ReadBuffers();
  const first = buffers.take(1000);
  const second = buffers.take(1000);
  assert.notEqual(second, first, "the first buffer is still in use");
  first.release();
  assert.notEqual(buffers.take(1001), first, "too small");
  assert.notEqual(buffers.take(100), first, "too large");
  assert.equal(buffers.take(900), first);
  first.release();
  buffers.shrink();
  assert.notEqual(buffers.take(900), first);
});
