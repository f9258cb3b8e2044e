import assert from "node:assert/strict";
import { test } from "node:test";
import { PartitionChecker } from "./partition-checker.ts";
import { checkStart } from "./repairs.ts";

test("a damaged replica may start above the others only just after a deletion", () => {
  const checker = new PartitionChecker("t-0");
  for (const node of [1, 2, 3]) checker.shadow(node).start = 5;
  const lack = { invariant: 34, message: /node 1 still lacks the records below offset 9/ };
  assert.throws(() => checkStart(checker, 1, 9, 60_000_000), lack);
  checker.shadow(1).startMovedAtUs = 59_500_000;
  checkStart(checker, 1, 9, 60_000_000);
  assert.throws(() => checkStart(checker, 1, 9, 62_000_000), lack);
  checker.shadow(2).start = 9;
  checkStart(checker, 1, 9, 62_000_000);
});
