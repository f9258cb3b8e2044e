import assert from "node:assert/strict";
import { test } from "node:test";
import { sampleSize } from "../support/variants.ts";
import { allCases, coveringSample } from "./damage/cases.ts";
import { runCase } from "./damage/story.ts";

// One node's disk is damaged, and nothing that was acknowledged may be lost. By default, a sample of
// the matrix runs. Environment variables choose other cases:
//
//   HOLDFAST_DAMAGE_CASES   "all", or a regular expression for names; a single case prints its transcript
//   HOLDFAST_DAMAGE_SAMPLE  the size of a sample of those cases, optionally with a seed: 500 or 500:7

const DEFAULT_SAMPLE = String(sampleSize(40, 80));
const { HOLDFAST_DAMAGE_CASES: pattern, HOLDFAST_DAMAGE_SAMPLE: sample } = process.env;

const matching = allCases().filter(({ name }) => pattern === undefined || pattern === "all" || name.match(pattern));
assert.ok(matching.length > 0, `HOLDFAST_DAMAGE_CASES=${pattern} matches no case (target/damage/role/stop/order)`);
const size = sample ?? (pattern === undefined ? DEFAULT_SAMPLE : String(matching.length));
assert.match(size, /^[1-9]\d*(:\d+)?$/, `HOLDFAST_DAMAGE_SAMPLE=${size} must be a count, or count:seed`);
const [count, seed = 1] = size.split(":").map(Number);
const cases = coveringSample(matching, count, seed);

test(`damage to one node's disk loses nothing in ${cases.length} of ${matching.length} cases`, (t) => {
  let failed = 0;
  const undamaged: string[] = [];
  for (const each of cases) {
    const { damage, failure, transcript } = runCase(each, cases.length === 1);
    if (cases.length === 1) console.log(transcript());
    if (failure !== null) console.log(`FAILED ${each.name}\n    ${damage}\n    ${failure}`);
    if (failure !== null) failed++;
    else if (damage === null) undamaged.push(each.name);
  }
  t.diagnostic(`${undamaged.length} cases had no file to damage: ${undamaged.slice(0, 40).join(" ")}`);
  assert.equal(failed, 0, `${failed} cases failed; HOLDFAST_DAMAGE_CASES=<name> prints a case's transcript`);
  if (pattern === undefined)
    assert.ok(undamaged.length < cases.length / 4, `${undamaged.length} cases damaged nothing`);
});
