import assert from "node:assert/strict";
import { test } from "node:test";
import { combineSamples, observedAt } from "./clock-bounds.ts";

test("the bounds on a remote time widen with its distance from the sample", () => {
  const sample = { tNs: 1_000_000, fromNs: 50_000, toNs: 60_000 };
  assert.deepEqual(observedAt([sample], 1_000_000), { low: 50_000, high: 60_000 });
  assert.deepEqual(observedAt([sample], 1_100_000), { low: 149_900, high: 160_100 });
  assert.deepEqual(observedAt([], 5), { low: Number.NEGATIVE_INFINITY, high: Number.POSITIVE_INFINITY });
});

test("additional samples narrow the bounds and never widen them", () => {
  const slow = { tNs: 100, fromNs: 0, toNs: 5_000 };
  const late = { tNs: 100, fromNs: 1_000, toNs: 2_000 };
  const early = { tNs: 100, fromNs: 500, toNs: 1_400 };
  assert.deepEqual(observedAt([slow, late, early], 100), { low: 1_000, high: 1_400 });
  assert.deepEqual(combineSamples([slow, late, early]), { tNs: 100, fromNs: 1_000, toNs: 1_400 });
});

test("a sample that contradicts newer samples is ignored", () => {
  const before = { tNs: 100, fromNs: 9_000, toNs: 9_100 };
  const after = { tNs: 100, fromNs: 1_000, toNs: 1_100 };
  assert.deepEqual(observedAt([before, after], 100), { low: 1_000, high: 1_100 });
});
