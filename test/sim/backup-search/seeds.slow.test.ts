import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom } from "../../../src/core/base/random.ts";
import { drawPlan } from "./plan.ts";
import { commandFor, runSeed } from "./run.ts";
import { Sites } from "./sites.ts";
import { Steps } from "./steps.ts";

for (let seed = 1; seed <= 8; seed++) {
  test(`seed ${seed} finds no fault in a backup`, async () => {
    const { problem, story, restores } = await runSeed(seed);
    assert.equal(problem, null, `${story.slice(-40).join("\n")}\n${problem}\nrepeat: ${commandFor(seed)}`);
    assert.ok(restores > 0);
  });
}

test("a seed tells the same story each time", async () => {
  assert.deepEqual(await runSeed(7), await runSeed(7));
});

test("the operator removes nothing from a full place that cannot be opened", async () => {
  const sites = new Sites(1, drawPlan(new SeededRandom(1)), []);
  await sites.world.play((operator) => new Steps(sites, operator).fillPlace(), 60_000);
  assert.deepEqual(
    sites.world.story.filter((line) => line.includes("removes")),
    [],
  );
});
