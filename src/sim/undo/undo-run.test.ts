import assert from "node:assert/strict";
import { test } from "node:test";
import { missingText } from "../../core/undo/missing.ts";
import { mayAcceptLoss, waitsForDeadNode } from "./undo-run.ts";

test("the restore of a deleted topic is forced only as a last resort, and never if records are known to be missing", () => {
  const unverified = { partition: 0, ranges: [] };
  assert.equal(mayAcceptLoss([unverified], true, 100), true);
  assert.equal(mayAcceptLoss([unverified], true, 1), false);
  assert.equal(mayAcceptLoss([unverified, { partition: 1, ranges: [{ from: 0, to: 1 }] }], true, 100), false);
  assert.equal(mayAcceptLoss([], true, 100), false);
});

test("a restore may wait only for a dead node, and only because no other copy is known to be complete", () => {
  const unproven = `restore: ${missingText([{ partition: 0, ranges: [] }])}`;
  assert.equal(waitsForDeadNode(unproven, 1, 15_000), true);
  assert.equal(waitsForDeadNode(unproven, 0, 15_000), false);
  assert.equal(waitsForDeadNode(unproven, 1, 1000), false);
  assert.equal(waitsForDeadNode("restore: the available copies lack offsets 0–4 of partition 0", 1, 15_000), false);
});
