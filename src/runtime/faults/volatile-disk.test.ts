import assert from "node:assert/strict";
import { test } from "node:test";
import type { Disk } from "../../core/ports/index.ts";
import { MemoryDisk } from "../disk/memory-disk.ts";
import { VolatileDisk } from "./volatile-disk.ts";

const encode = (text: string): Uint8Array => new TextEncoder().encode(text);

/** Returns a disk with the durable file /data/old. */
function prepare(): { inner: MemoryDisk; disk: VolatileDisk } {
  const inner = new MemoryDisk("boot");
  inner.makeDirectory("/data");
  inner.writeFileAtomicallySync("/data/old", encode("before"));
  return { inner, disk: new VolatileDisk(inner, 0) };
}

function textOf(disk: Disk, path: string): string {
  return new TextDecoder().decode(disk.readFile(path));
}

test("a power loss discards appends and overwrites after the last sync", async () => {
  const { inner, disk } = prepare();
  const file = disk.open("/data/old", false);
  file.writeSync(encode(" synced"), 6);
  file.syncSync();
  file.writeSync(encode("BE"), 0);
  file.close();
  const completion = { onDiskDone: () => assert.fail("a write completed without power") };
  disk.open("/data/old", false).write(13, [encode(" lost")], completion);
  await disk.turnOff();
  assert.equal(textOf(inner, "/data/old"), "BEfore synced lost");
  assert.deepEqual(disk.discard(assert.fail), { files: 1, bytes: 7 });
  assert.equal(textOf(inner, "/data/old"), "before synced");
});

test("a new file or directory survives a power loss only if its parent was synced", () => {
  const { inner, disk } = prepare();
  const create = (path: string): void => {
    const file = disk.open(path, true);
    file.writeSync(encode("data"), 0);
    file.syncSync();
  };
  disk.makeDirectory("/data/kept");
  create("/data/kept/a");
  disk.syncDirectorySync("/data/kept");
  disk.syncDirectorySync("/data");
  create("/data/kept/b");
  disk.makeDirectory("/data/new");
  create("/data/new/c");
  disk.syncDirectorySync("/data/new");
  const removed: string[] = [];
  assert.deepEqual(
    disk.discard((path) => removed.push(path)),
    { files: 2, bytes: 8 },
  );
  assert.deepEqual(removed, ["/data/new"]);
  assert.deepEqual(inner.list("/data/kept"), [{ name: "a", isDirectory: false }]);
});

test("unsynced data is still discarded after its file was truncated and renamed", () => {
  const { inner, disk } = prepare();
  const file = disk.open("/data/old", false);
  file.truncate(3);
  disk.rename("/data/old", "/data/renamed");
  file.writeSync(encode("lost"), 3);
  disk.discard(assert.fail);
  assert.equal(textOf(inner, "/data/renamed"), "bef");
});

test("each power loss gives the disk another boot id", () => {
  const ids = [0, 1, 2].map((count) => new VolatileDisk(new MemoryDisk("boot"), count).bootId());
  assert.equal(ids[0], "boot");
  assert.equal(new Set(ids).size, 3);
});
