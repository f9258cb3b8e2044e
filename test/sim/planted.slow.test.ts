import assert from "node:assert/strict";
import { test } from "node:test";
import { Partition } from "../../src/core/replication/partition.ts";
import { PLANTED_BUGS, productionParts, runScenario, scenarioFor, scenarioFromSeed } from "../../src/sim/index.ts";
import { REPLICAS_FORGET_ALONE } from "../../src/sim/planted/compaction.ts";
import { replaceMethod } from "../../src/sim/planted/plant.ts";
import { unlessAllVariants } from "../support/variants.ts";

/** Number of seeds that should be enough to find each bug. planted-stories.slow.test.ts has the rare bugs. */
const SEEDS = 20;
/** Seeds to try first, because they found the bug last time. They only save time. */
const LIKELY_SEEDS: Record<string, number> = {
  "isr-expansion-before-epoch-start": 3,
  "high-watermark-ignores-pending-isr": 3,
  "notice-counts-all-fetched-records": 2,
  "commit-acknowledged-out-of-order": 2,
  "peer-not-identified": 2,
  "own-voters-trusted": 5,
  "memory-given-back-early": 3,
  "late-end-not-fenced": 5,
  "markers-before-decision": 4,
  "revocation-not-awaited": 4,
  "unlisted-taken-for-none": 4,
  "heartbeat-answered-early": 4,
  "epoch-without-targets": 4,
  "old-epoch-commits": 4,
  "no-leader-taken-for-deleted": 2,
  "isr-ignored-in-a-restore": 2,
  "switch-without-last-records": 5,
};

for (const bug of PLANTED_BUGS.filter(({ isRare }) => !isRare)) {
  test(`a planted bug is found: ${bug.name}`, () => {
    const parts = productionParts();
    const remove = bug.plant();
    try {
      // Try more seeds than are usually needed, so that the test does not fail when the random
      // draws change.
      const all = Array.from({ length: 3 * SEEDS }, (_, index) => index + 1);
      for (const seed of new Set([LIKELY_SEEDS[bug.name] ?? 1, ...all])) {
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

test("seeds without a focus find replicas that forget alone", { skip: unlessAllVariants }, (t) => {
  const run = (seed: number) => runScenario(scenarioFromSeed(seed), productionParts(), { verbose: false }).violation;
  const remove = REPLICAS_FORGET_ALONE.plant();
  t.after(remove);
  const seed = Array.from({ length: 1500 }, (_, index) => index + 1)
    .filter((each) => scenarioFromSeed(each).faults.some(({ kind }) => kind === "interrupted-copy"))
    .find((each) => REPLICAS_FORGET_ALONE.invariants.includes(run(each)?.invariant ?? -1));
  assert.ok(seed !== undefined);
  remove();
  assert.equal(run(seed), null);
});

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
