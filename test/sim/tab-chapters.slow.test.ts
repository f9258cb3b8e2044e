import assert from "node:assert/strict";
import { test } from "node:test";
import { early } from "../../src/learn/chapters/machines.ts";
import { readLink, writeLink } from "../../src/learn/tab/link.ts";
import { ChapterPlayer, moveSequencesOf, SIMULATED_CHAPTERS } from "../support/chapter-player.ts";
import { sample } from "../support/variants.ts";

// Plays every move of each chapter on simulated brokers, as the page does.

/** Seeds to play. Seed 1 is covered by tab-stage.long.test.ts. */
const SEEDS = [2, 3, 4, 18];

// All chapters use the same cluster, as on a page that stays open.
for (const seed of sample(SEEDS)) {
  test(`each chapter can be played to the end, whichever moves are chosen (seed ${seed})`, async () => {
    const player = new ChapterPlayer(seed);
    for (const chapter of SIMULATED_CHAPTERS) {
      for (const moves of moveSequencesOf(chapter)) {
        const run = await player.begin(chapter);
        for (const move of moves) {
          try {
            await player.take(run, move);
          } catch (error) {
            throw new Error(`${chapter.id}, “${move.button}”`, { cause: error });
          }
        }
        assert.ok(run.step === null || run.isTrapped, chapter.id);
      }
    }
    const { script } = player;
    const link = { release: "0.1.0", seed, chapter: null, script, us: script.at(-1)?.at ?? 0, hash: "00000000" };
    assert.deepEqual(readLink(writeLink(link)), link);
  });
}

test("only the cut-off leader gets the message, even if each request takes longer than an election", async () => {
  const player = new ChapterPlayer(2);
  const run = await player.begin(early);
  player.commandDelayUs = 5_000_000;
  for (const move of early.steps) await player.take(run, move);
  assert.equal(player.play.lostCount, 1);
});
