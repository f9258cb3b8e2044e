import assert from "node:assert/strict";
import { test } from "node:test";
import { countDestroyed } from "./stored-batches.ts";

test("a returning node may truncate only metadata that it does not know to be committed", () => {
  const before = new Map(Object.entries({ covered: 5, committed: 19, last: 20, records: Number.POSITIVE_INFINITY }));
  const without = (batch: string) =>
    countDestroyed(before, new Map([...before].filter(([each]) => each !== batch)), {
      startOffset: 10,
      highWatermark: 20,
    });
  assert.deepEqual(
    [...before.keys()].filter((batch) => without(batch) > 0),
    ["committed", "records"],
  );
});
