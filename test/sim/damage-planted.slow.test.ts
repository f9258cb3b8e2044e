import assert from "node:assert/strict";
import { test } from "node:test";
import { MATRIX_BUGS } from "../../src/sim/planted/damage-matrix.ts";
import { allCases, coveringSample } from "./damage/cases.ts";
import { runCase } from "./damage/story.ts";

/** Number of cases that should be enough to find each bug. */
const CASES = 10;

for (const { name, cases: pattern, plant } of MATRIX_BUGS) {
  test(`the damage matrix finds a planted bug: ${name}`, () => {
    const matching = allCases().filter((each) => pattern.test(each.name));
    const remove = plant();
    let finder: (typeof matching)[number] | undefined;
    try {
      finder = coveringSample(matching, CASES, 1).find((each) => runCase(each).failure !== null);
    } finally {
      remove();
    }
    assert.ok(finder !== undefined, `not found in ${CASES} cases`);
    assert.equal(runCase(finder).failure, null, `${finder.name} also fails without the bug`);
  });
}
