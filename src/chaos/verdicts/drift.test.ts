import assert from "node:assert/strict";
import { test } from "node:test";
import { driftsOf } from "./drift.ts";

function directions(actual: readonly number[], expected: readonly number[]): (string | null)[] {
  const states = (totals: readonly number[]): string[][] => totals.map((total) => [`c-1|${total}`]);
  return driftsOf(states(actual), states(expected)).map((drift) => drift?.direction ?? null);
}

test("a difference is charged to the scenario that added it", () => {
  assert.deepEqual(directions([10, 19, 29, 42], [10, 20, 30, 40]), [null, "behind", null, "ahead"]);
});

test("a falling balance that is too high is behind", () => {
  assert.deepEqual(directions([90, 81], [90, 80]), [null, "behind"]);
});

test("a difference that disappears again is only a delay", () => {
  assert.deepEqual(directions([10, 19, 30], [10, 20, 30]), [null, null, null]);
});

test("rows that differ are found even if their sums agree", () => {
  const before = ["c-1|1", "c-2|1"];
  assert.notEqual(driftsOf([before, ["c-1|2", "c-2|4"]], [before, ["c-1|3", "c-2|3"]])[1], null);
});

test("a row that no valid record changes is neither behind nor ahead, but does not hide a loss", () => {
  const directionOf = (total: number) =>
    driftsOf([["total 10"], ["rejected 4", `total ${total}`]], [["total 10"], ["total 20"]])[1]?.direction;
  assert.deepEqual([directionOf(20), directionOf(19)], ["aside", "behind"]);
});
