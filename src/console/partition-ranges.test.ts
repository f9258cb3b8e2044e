import assert from "node:assert/strict";
import { test } from "node:test";
import { groupByTopic } from "./partition-ranges.ts";

test("partitions are grouped by topic into ranges of consecutive numbers", () => {
  assert.deepEqual(groupByTopic(["a-b-10", "a-b-0", "a-b-2", "a-b-1", "c-7", "a-b-9"]), [
    { topic: "a-b", ranges: "0–2, 9–10" },
    { topic: "c", ranges: "7" },
  ]);
});
