import assert from "node:assert/strict";
import { test } from "node:test";
import { allCases, mayBeUndetectable, ORDERS_OF_RESTART } from "./cases.ts";

const excused = (isBehind: boolean) => allCases().filter((each) => mayBeUndetectable(each, () => isBehind));

test("a rollback is excused only if a node that lacks metadata can form a quorum with the victim", () => {
  assert.deepEqual(excused(false), []);
  assert.ok(excused(true).some(({ order }) => order === "together-healthy-last"));
  for (const { name, order } of excused(true)) {
    assert.match(name, /^directory\/(old|recent)-rollback\//);
    const [first] = ORDERS_OF_RESTART[order].starts;
    assert.ok(first.includes("V") && first.includes("B"), name);
  }
});
