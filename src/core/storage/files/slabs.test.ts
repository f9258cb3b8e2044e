import assert from "node:assert/strict";
import { test } from "node:test";
import { Slabs } from "./slabs.ts";

const SLAB_BYTES = 4096;
const HALF = new Uint8Array(SLAB_BYTES / 2);

test("a memory block is reused only after all of its contents have been released", () => {
  const slabs = new Slabs(SLAB_BYTES);
  const first = slabs.withRoom(HALF.length);
  const record = first.put(HALF.fill(1));
  first.use();
  first.put(HALF);
  first.use();
  // A reader is still using the first record when the log drops both records.
  first.use();
  const second = slabs.withRoom(1);
  assert.notEqual(second, first);
  first.release();
  first.release();
  second.put(new Uint8Array(SLAB_BYTES));
  const third = slabs.withRoom(1);
  assert.ok(third !== first && third !== second);
  third.put(new Uint8Array(SLAB_BYTES));
  first.release();
  assert.equal(slabs.withRoom(HALF.length), first);
  assert.equal(record[0], 1);
  assert.equal(first.put(HALF.fill(2)).buffer, record.buffer);
  assert.equal(record[0], 2);
});

test("unused memory is freed gradually", () => {
  const slabs = new Slabs(SLAB_BYTES);
  const full = Array.from({ length: 8 }, () => {
    const slab = slabs.withRoom(SLAB_BYTES);
    slab.put(new Uint8Array(SLAB_BYTES));
    slab.use();
    return slab;
  });
  slabs.withRoom(1);
  for (const slab of full) slab.release();
  slabs.shrink();
  const again = Array.from({ length: 8 }, () => {
    const slab = slabs.withRoom(SLAB_BYTES);
    slab.put(new Uint8Array(SLAB_BYTES));
    return slab;
  });
  assert.equal(again.filter((slab) => full.includes(slab)).length, 4);
});
