import assert from "node:assert/strict";
import { test } from "node:test";
import { missingText } from "../../core/undo/missing.js";
import { waitsForDeadNode } from "./undo-run.js";

test("a restore may wait only for a dead node, and only because no other copy is known to be complete", () => {
  const unproven = `restore: ${missingText([{ partition: 0, ranges: [] }])}`;
  assert.equal(waitsForDeadNode(unproven, 1, 15_000), true);
  assert.equal(waitsForDeadNode(unproven, 0, 15_000), false);
  assert.equal(waitsForDeadNode(unproven, 1, 1000), false);
  assert.equal(waitsForDeadNode("restore: the available copies lack offsets 0–4 of partition 0", 1, 15_000), false);
});
