import assert from "node:assert/strict";
import { test } from "node:test";
import { productionParts, runSeed } from "../../../src/sim/index.js";

/** Seeds that once failed. */
const SEEDS = [{ seed: 1000, story: "a marker that is written after skipped time expires" }];

for (const { seed, story } of SEEDS) {
  test(`mistakes are undone under random faults: ${story}`, () => {
    const result = runSeed(seed, productionParts(), { verbose: false, hasUndo: true }, () => false);
    assert.equal(result.violation?.message, undefined, `npm run sim -- --undo --seed ${seed}`);
    assert.ok(result.counters.has("restored records checked"));
  });
}
