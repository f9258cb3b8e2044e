import assert from "node:assert/strict";
import { test } from "node:test";
import { commandFor, runSeed } from "./run.js";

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
