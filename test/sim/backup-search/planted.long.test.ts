import assert from "node:assert/strict";
import { test } from "node:test";
import { PLANTED } from "./planted.ts";
import { runSeed } from "./run.ts";

const MAX_SEEDS = 60;

for (const { what, focus, found, plant } of PLANTED) {
  test(`seeds find that ${what}`, async (context) => {
    let [seed, problem]: [number, string | null] = [0, null];
    const remove = plant();
    try {
      while (problem === null && seed < MAX_SEEDS) ({ problem } = await runSeed(++seed, focus));
    } finally {
      remove();
    }
    context.diagnostic(`seed ${seed}: ${problem}`);
    assert.match(problem ?? `${MAX_SEEDS} seeds have passed`, found);
    assert.equal((await runSeed(seed, focus)).problem, null, `seed ${seed} passes with the fix`);
  });
}
