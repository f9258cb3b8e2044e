import assert from "node:assert/strict";
import { test } from "node:test";
import { productionParts, runSeed } from "../../../src/sim/index.js";

/** Seeds that once failed. */
const SEEDS = [
  { seed: 1000, isTiered: false, story: "a marker that is written after skipped time expires" },
  { seed: 1344, isTiered: false, story: "a log that starts within a batch is truncated" },
  { seed: 2044, isTiered: true, story: "only a former leader has deleted records" },
  { seed: 2045, isTiered: true, story: "the retention of a tiered topic is lowered" },
  { seed: 2096, isTiered: true, story: "an outdated file of ends denies a new log whose start has risen" },
];

for (const { seed, isTiered, story } of SEEDS) {
  test(`mistakes are undone under random faults: ${story}`, () => {
    const result = runSeed(seed, productionParts(), { verbose: false, hasUndo: true, isTiered }, () => false);
    assert.equal(
      result.violation?.message,
      undefined,
      `npm run sim -- --undo --seed ${seed}${isTiered ? " --tiered" : ""}`,
    );
    assert.ok(result.counters.has("restored records checked"));
  });
}
