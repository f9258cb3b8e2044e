import assert from "node:assert/strict";
import { test } from "node:test";
import { Partition } from "../../src/core/replication/partition.js";
import { PLANTED_BUGS, productionParts, runScenario, scenarioFor, scenarioFromSeed } from "../../src/sim/index.js";
import { replaceMethod } from "../../src/sim/planted/plant.js";

/** Number of seeds that should be enough to find each bug. planted-stories.test.ts has the rare bugs. */
const SEEDS = 20;

for (const bug of PLANTED_BUGS.filter(({ isRare }) => !isRare)) {
  test(`a planted bug is found: ${bug.name}`, () => {
    const parts = productionParts();
    const remove = bug.plant();
    try {
      // Try more seeds than are usually needed, so that the test does not fail when the random
      // draws change.
      for (let seed = 1; seed <= 3 * SEEDS; seed++) {
        const { violation } = runScenario(scenarioFor(bug, seed), parts, { verbose: false });
        if (violation === null) continue;
        assert.ok(bug.invariants.includes(violation.invariant), `seed ${seed}: ${violation.message}`);
        return;
      }
      assert.fail(`not found in ${3 * SEEDS} seeds`);
    } finally {
      remove();
    }
  });
}

test("an exception in a request handler is reported as a violation, even though the broker itself would only close the connection", () => {
  const remove = replaceMethod(Partition, "onFollowerFetch", () => {
    return function onFollowerFetch(): never {
      throw new TypeError("a planted error");
    };
  });
  try {
    const { violation } = runScenario(scenarioFromSeed(1), productionParts(), { verbose: false });
    assert.equal(violation?.invariant, 0);
    assert.match(violation.message, /a planted error/);
  } finally {
    remove();
  }
});
