import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate as nextTurn } from "node:timers/promises";
import { MIN_WRITE_BYTES, TlsMemory } from "./tls-memory.ts";
import { WritePacer } from "./write-pacer.ts";

const MIB = 2 ** 20;

test("any number of connections stay within the memory for TLS, and return it when they close", () => {
  const memory = new TlsMemory(55 * MIB);
  const sizes = Array.from({ length: 2000 }, () => memory.grow(MIN_WRITE_BYTES, 50 * MIB));
  assert.deepEqual([sizes[0], sizes.at(-1)], [MIB, MIN_WRITE_BYTES]);
  assert.ok(memory.bytes <= 55 * MIB);
  for (const size of sizes) memory.release(size);
  assert.equal(memory.bytes, 0);
  assert.equal(memory.grow(MIN_WRITE_BYTES, 100), MIN_WRITE_BYTES);
});

test("large writes take turns that are short, but grow with the node's other work", async () => {
  let nowMs = 0;
  const pacer = new WritePacer(() => nowMs);
  const written: number[] = [];
  for (let id = 0; id < 12; id++) {
    pacer.add({
      writePiece() {
        written.push(id);
        nowMs += 1.5;
      },
    });
  }
  assert.deepEqual(written.splice(0), [0, 1]);
  await nextTurn();
  assert.deepEqual(written.splice(0), [2, 3]);
  pacer.onAccepted();
  await nextTurn();
  assert.deepEqual(written.splice(0), [4]);
  pacer.onAccepted();
  nowMs += 14;
  await nextTurn();
  assert.deepEqual(written, [5, 6, 7, 8, 9]);
});
