import assert from "node:assert/strict";
import { test } from "node:test";
import { mayAcceptLoss } from "./undo-run.js";

test("the restore of a deleted topic is forced only as a last resort, and never if records are known to be missing", () => {
  const unverified = { partition: 0, ranges: [] };
  assert.equal(mayAcceptLoss([unverified], true, 100), true);
  assert.equal(mayAcceptLoss([unverified], true, 1), false);
  assert.equal(mayAcceptLoss([unverified, { partition: 1, ranges: [{ from: 0, to: 1 }] }], true, 100), false);
  assert.equal(mayAcceptLoss([], true, 100), false);
});
