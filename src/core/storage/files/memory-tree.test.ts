import assert from "node:assert/strict";
import { test } from "node:test";
import { FileBytes, MemoryTree } from "./memory-tree.ts";

/** Size of a file that needs more than two blocks. */
const BYTES = 150_000;

test("changing, renaming or removing files does not affect a fork of the disk, and vice versa", () => {
  for (const [changesFork, cut] of [
    [false, 70_000],
    [true, 0],
  ] as const) {
    const tree = new MemoryTree();
    tree.makeDirectory("/logs");
    for (const name of ["written", "truncated", "renamed", "removed"]) {
      tree.replace(`/logs/${name}`, new Uint8Array(BYTES).fill(1), 0);
    }
    const fork = tree.fork();
    const [changed, kept] = changesFork ? [fork, tree] : [tree, fork];
    changed.requireFile("/logs/written").write(new Uint8Array(10).fill(2), 65_530);
    changed.requireFile("/logs/truncated").resize(cut);
    changed.requireFile("/logs/truncated").resize(BYTES);
    changed.rename("/logs/renamed", "/logs/other");
    changed.remove("/logs/removed");
    for (const name of ["written", "truncated", "renamed", "removed"]) {
      const bytes = kept.requireFile(`/logs/${name}`).copy();
      assert.ok(bytes.length === BYTES && bytes.every((byte) => byte === 1), name);
    }
    const written = changed.requireFile("/logs/written").copy();
    assert.deepEqual([...written.subarray(65_528, 65_542)], [1, 1, 2, 2, 2, 2, 2, 2, 2, 2, 2, 2, 1, 1]);
    const truncated = changed.requireFile("/logs/truncated").copy();
    assert.ok(truncated.every((byte, at) => byte === (at < cut ? 1 : 0)));
  }
});

test("a small file grows independently of its fork", () => {
  const file = new FileBytes(0);
  file.write(new Uint8Array(100).fill(1), 0);
  const fork = file.fork();
  file.write(new Uint8Array(5000).fill(2), 100);
  fork.write(new Uint8Array(1).fill(3), 100);
  assert.equal(fork.copy()[100], 3);
  assert.equal(file.copy()[100], 2);
  assert.equal(fork.length, 101);
});
