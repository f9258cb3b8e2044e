import assert from "node:assert/strict";
import { test } from "node:test";
import { MemoryDisk } from "./memory-disk.ts";

test("an atomic write stores the bytes of the call, even if the caller reuses its buffer", async () => {
  const disk = new MemoryDisk("boot");
  disk.makeDirectory("/data");
  const bytes = Uint8Array.of(1, 2);
  const written = new Promise((onDiskDone) => disk.writeFileAtomically("/data/file", bytes, { onDiskDone }));
  bytes.fill(0);
  assert.equal(await written, null);
  assert.deepEqual([...disk.readFile("/data/file")], [1, 2]);
});
