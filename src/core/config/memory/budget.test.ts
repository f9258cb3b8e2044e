import assert from "node:assert/strict";
import { test } from "node:test";
import { brokerSettings, NO_OVERRIDES } from "../settings.ts";
import { brokerConfigOf } from "../testing/broker-config.ts";
import { budgetWarning, type MemoryBudget, memoryBudget } from "./budget.ts";

const MIB = 2 ** 20;
const GIB = 2 ** 30;
const LIMIT = "holdfast.memory.limit.bytes";
const CLEANER = "log.cleaner.dedupe.buffer.size";

function inContainer(
  bytes: number,
  properties: Record<string, string> = {},
  heapBytes: number | null = null,
): MemoryBudget {
  return memoryBudget(-1, new Map(Object.entries(properties)), { memoryBytes: bytes, heapBytes });
}

test("the default shares fit into every allowed limit", () => {
  for (let bytes = 256 * MIB; bytes < 1024 * GIB; bytes = Math.ceil(bytes * 1.1))
    assert.equal(budgetWarning(inContainer(bytes), bytes), null);
});

test("the config takes precedence over the control group, and must be a usable size", () => {
  const budget = memoryBudget(2 * GIB, new Map(), { memoryBytes: GIB, heapBytes: null });
  assert.deepEqual(budget, inContainer(2 * GIB));
  assert.match(budgetWarning(budget, GIB) ?? "", /is 2.* GB, but the node has only 1.* GB/);
  assert.throws(() => brokerConfigOf({ [LIMIT]: "512" }), /holdfast.memory.limit.bytes=512.*268435456/);
});

test("a node in a tiny container has the smallest shares, and a warning", () => {
  assert.deepEqual(inContainer(90 * MIB).shares, inContainer(256 * MIB).shares);
  assert.match(budgetWarning(inContainer(90 * MIB), 90 * MIB) ?? "", /needs at least 256/);
});

test("settings keep their meaning, and the warning names those that do not fit", () => {
  assert.equal(budgetWarning(inContainer(GIB, { [CLEANER]: String(128 * MIB) }), GIB), null);
  const budget = inContainer(GIB, { "queued.max.request.bytes": "-1", [CLEANER]: "2000000" }, 900 * MIB);
  const { heap, requests, cleaner } = budget.shares;
  assert.deepEqual([heap, requests, cleaner], [900 * MIB, Number.POSITIVE_INFINITY, 2_000_000]);
  assert.match(
    budgetWarning(budget, GIB) ?? "",
    /fit: --max-old-space-size is 900.*; queued.max.request.bytes is unlimited[^;]*$/,
  );
});

test("the cleaner's buffer follows the limit until a dynamic config sets it", () => {
  const sizeOf = (properties: Record<string, string>, cluster = NO_OVERRIDES): number =>
    brokerSettings({ cluster, broker: NO_OVERRIDES }, brokerConfigOf(properties)).number(CLEANER);
  assert.equal(sizeOf({}), 128 * MIB);
  assert.equal(sizeOf({ [LIMIT]: String(GIB) }), 55 * MIB);
  assert.equal(sizeOf({ [LIMIT]: String(GIB) }, new Map([[CLEANER, String(128 * MIB)]])), 128 * MIB);
});

test("the limit on responses sets their share", () => {
  const sizeOf = (properties: Record<string, string>): number => brokerConfigOf(properties).memory.shares.responses;
  assert.equal(sizeOf({}), 256 * MIB);
  assert.equal(sizeOf({ "holdfast.buffered.responses.max.bytes": "2000000" }), 2_000_000);
});
