import assert from "node:assert/strict";
import { test } from "node:test";
import { LagHistory } from "./lag-history.ts";

test("a person gets a group's shared history only after reading the offsets of all its partitions", () => {
  const [orders, payroll] = ["orders", "payroll"].map((topic) => ({
    topic,
    partition: 0,
    committed: 0,
    start: 0,
    end: 7,
    unread: 7,
  }));
  const shared = new LagHistory();
  shared.add("g", 0, [orders, payroll]);
  const lagsOf = (...seen: (typeof orders)[]): number[] =>
    new LagHistory(10, shared).observe("g", 5000, seen).totals.map(([, lag]) => lag);
  assert.deepEqual(lagsOf(orders), [7]);
  assert.deepEqual(lagsOf(orders, { ...payroll, committed: -1, end: -1, unread: -1 }), []);
  assert.deepEqual(lagsOf(orders, payroll), [14, 14]);
});
