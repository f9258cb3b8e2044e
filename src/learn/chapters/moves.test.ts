import assert from "node:assert/strict";
import { test } from "node:test";
import { ChapterRun, movesOf } from "./chapter.ts";
import { refused } from "./machines.ts";
import { makeMove } from "./moves.ts";
import { blocked, failingDisk } from "./repair.ts";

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
    isSimulated: false,
    nameRun: () => "run",
    messageAt: () => null,
  });
  assert.equal(problem, failure);
  assert.deepEqual(requests.at(-1), ["/api/fault", "wipe"], "the move stops at the rejected action");
});

test("a move sends only once its restarted broker is in the ISR, and not at all after it was given up", async () => {
  for (const chapter of [refused, blocked]) {
    for (const isGivenUp of [false, true]) {
      const run = new ChapterRun(chapter, { leader: 1, copy: 2, third: 3 });
      const order: string[] = [];
      await makeMove(run, chapter.steps[1], {
        command: async (path) => order.push(path),
        waitUntil: async (holds) => {
          if (holds()) return;
          run.isAborted = isGivenUp;
          run.apply({ seq: 1, tNs: 0, broker: 1, kind: "isr", isr: [1, 2, 3] });
          if (holds()) order.push("in sync");
        },
        isSimulated: false,
        nameRun: () => "run",
        messageAt: () => null,
      });
      assert.deepEqual(order.slice(0, 3), ["/api/fault", "in sync", ...(isGivenUp ? [] : ["/api/run"])]);
    }
  }
});
