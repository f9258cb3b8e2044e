import assert from "node:assert/strict";
import { after, before, describe, test } from "node:test";
import {
  abandonClients,
  type Libraries,
  librariesSkipReason,
  openLibraries,
} from "./combinations/clients/libraries.ts";
import {
  formatSequence,
  type Outcome,
  parseSequence,
  runSequence,
  type Sequence,
  sequenceFromSeed,
} from "./combinations/sequence.ts";
import { shrink } from "./combinations/shrink.ts";

// Runs sequences of the embedded API's calls while real clients are connected, and compares what
// they see with a model. HOLDFAST_COMBINATIONS=100 runs the seeds 1 to 100, and =20-30 runs that
// range. HOLDFAST_COMBINATION runs the steps that a failure prints.

/** Chosen because they are short and together combine restores and skipped time with most faults. */
const FIXED_SEEDS = [78, 95, 217];
/** Time limit for one step, in ms. It only has to tell a hang from a busy machine. */
const STEP_LIMIT_MS = 90_000;
/** Time limits while a failure is shrunk, in ms: for the step that failed, and for all attempts. */
const SHRINK_STEP_LIMIT_MS = 10_000;
const SHRINK_LIMIT_MS = 120_000;

function chosenSequences(): [title: string, Sequence][] {
  const { HOLDFAST_COMBINATION: steps, HOLDFAST_COMBINATIONS: range } = process.env;
  if (steps) return [[steps, parseSequence(steps)]];
  return (range ? parseSeeds(range) : FIXED_SEEDS).map((seed) => [`seed ${seed}`, sequenceFromSeed(seed)]);
}

function parseSeeds(range: string): number[] {
  const [, first = "1", last = "0"] = /^(?:(\d+)-)?(\d+)$/.exec(range) ?? [];
  const length = Number(last) - Number(first) + 1;
  assert.ok(length > 0, `HOLDFAST_COMBINATIONS is "${range}", but must be a count or a range such as 20-30.`);
  return Array.from({ length }, (_, index) => Number(first) + index);
}

function commandFor(isSecure: boolean, steps: readonly string[]): string {
  return `HOLDFAST_COMBINATION="${formatSequence(isSecure, steps)}" node test/embedded/combinations.slow.test.ts`;
}

describe("clients see what the model predicts in combinations of features", { skip: librariesSkipReason() }, () => {
  let libraries: Libraries;
  /** Only the first failure is shrunk, so that the file ends within its time limit. */
  let mayShrink = !process.env.HOLDFAST_COMBINATION;

  before(async () => {
    libraries = await openLibraries();
  });
  after(() => libraries && abandonClients(libraries));

  function shrinkFailure(isSecure: boolean, { steps }: Outcome): Promise<readonly string[]> {
    const deadline = performance.now() + SHRINK_LIMIT_MS;
    const limitMsOf = (step: string) => (step === steps.at(-1) ? SHRINK_STEP_LIMIT_MS : STEP_LIMIT_MS);
    const failingSteps = async (candidate: readonly string[]) => {
      const outcome = await runSequence({ isSecure, steps: () => candidate }, libraries, limitMsOf);
      return outcome.error !== null && outcome.steps.at(-1) === steps.at(-1) ? outcome.steps : null;
    };
    return shrink(steps, failingSteps, () => performance.now() > deadline);
  }

  test("a token with a wrong signature, which no fixed seed draws, is rejected as the model predicts", async () => {
    const { error } = await runSequence(parseSequence("secure, login wrong-signature"), libraries, () => STEP_LIMIT_MS);
    assert.ifError(error);
  });

  for (const [title, sequence] of chosenSequences()) {
    test(title, async () => {
      const { isSecure } = sequence;
      const outcome = await runSequence(sequence, libraries, () => STEP_LIMIT_MS);
      const { steps, error } = outcome;
      if (error === null) return;
      const lines = [`The step "${steps.at(-1)}" failed: ${error.message}`, "To repeat:", commandFor(isSecure, steps)];
      if (mayShrink) {
        mayShrink = false;
        const shrunk = await shrinkFailure(isSecure, outcome);
        if (shrunk.length < steps.length) lines.push("Shrunk:", commandFor(isSecure, shrunk));
      }
      throw new Error(lines.join("\n"), { cause: error });
    });
  }
});
