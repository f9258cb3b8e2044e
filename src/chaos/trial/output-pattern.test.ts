import assert from "node:assert/strict";
import { test } from "node:test";
import { learnPattern } from "./output-pattern.ts";

const learn = (countOf: (id: number) => number) =>
  learnPattern(new Map(Array.from({ length: 60 }, (_, id) => [id, countOf(id)])));

test("a filter and a split are learned, even next to a duplicate", () => {
  assert.deepEqual(
    learn((id) => (id === 7 ? 2 : 1)),
    [1],
  );
  assert.deepEqual(
    learn((id) => (id === 8 ? 3 : id % 3)),
    [0, 1, 2],
  );
  assert.deepEqual(
    learn((id) => 1 + (id % 2)),
    [1, 2],
  );
});

test("missing records are not taken for a filter", () => {
  for (const lost of [[7], [7, 27], [57, 58, 59], [0, 1, 2, 3]])
    assert.equal(
      learn((id) => (lost.includes(id) ? 0 : 1)),
      null,
    );
});
