import assert from "node:assert/strict";
import { test } from "node:test";
import { ChapterRun, movesOf } from "./chapter.js";
import { makeMove } from "./moves.js";
import { failingDisk } from "./repair.js";

test("a rejected disk wipe is reported, even in a move that is meant to lose a message", async () => {
  const run = new ChapterRun(failingDisk, { leader: 1, copy: 2, third: 3 });
  const failure = new Error("Broker 1's disk has the only complete copy of orders-0.");
  const requests: unknown[] = [];
  const trap = movesOf(failingDisk.steps[1])[1];
  const problem = await makeMove(run, trap, {
    command: async (path, body) => {
      requests.push([path, (body as { verb?: string }).verb]);
      if ((body as { verb?: string }).verb === "wipe") throw failure;
    },
    waitUntil: async () => undefined,
    nameRun: () => "run",
    messageAt: () => null,
  });
  assert.equal(problem, failure);
  assert.deepEqual(requests.at(-1), ["/api/fault", "wipe"], "the move stops at the rejected action");
});
