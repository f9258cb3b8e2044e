import assert from "node:assert/strict";
import { test } from "node:test";
import { meetsMinimum, productionParts, runSeed } from "../../src/sim/index.js";

test("the production core upholds every invariant and runs deterministically", () => {
  const parts = productionParts();
  let counted = 0;
  for (let seed = 1; seed <= 7; seed++) {
    const result = runSeed(seed, parts, { verbose: false });
    const { violation } = result;
    assert.equal(violation, null, `seed ${seed}: invariant ${violation?.invariant}: ${violation?.message}`);
    assert.ok(result.deterministic, `the second run of seed ${seed} differed`);
    if (meetsMinimum(result)) counted++;
  }
  assert.ok(counted >= 5, `${counted} of 7 seeds meet the minimum of time, load and faults`);
});
