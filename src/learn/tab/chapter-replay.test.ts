import assert from "node:assert/strict";
import { test } from "node:test";
import type { ConsoleEvent } from "../../console/event.ts";
import { ChapterRun } from "../chapters/chapter.ts";
import { findChapter } from "../chapters/chapters.ts";
import { replayChapter } from "./chapter-replay.ts";

const event = (us: number, rest: Partial<ConsoleEvent>) => ({
  us,
  event: { seq: us, tNs: us * 1000, broker: 1, kind: "leader", ...rest } as ConsoleEvent,
});

test("replaying a run's actions restores the chapter's progress", () => {
  const chapter = findChapter("alone");
  assert.ok(chapter !== null);
  const run = new ChapterRun(chapter, { leader: 2, copy: 1, third: 3 });
  const send = {
    path: "/api/run",
    body: { topic: "lesson-alone", partition: 0, value: "My only copy.", key: null, acks: -1 },
  };
  const kill = { path: "/api/fault", body: { verb: "kill", broker: 2 } };
  const read = { path: "/api/read", body: { topic: "lesson-alone", partition: 0, offset: 0 } };
  replayChapter(
    run,
    [
      { at: 10, ...send },
      { at: 30, ...kill },
      { at: 40, ...read },
    ],
    // This event arrives before the move that waits for an event of the same kind.
    [
      event(5, { kind: "acknowledged", offset: 0 }),
      event(20, { kind: "acknowledged", offset: 0 }),
      event(35, { leader: -1 }),
    ],
  );
  assert.equal(run.completedSteps, 1);
  assert.equal(run.move, chapter.steps[1]);
  assert.equal(run.isReadyFor("read"), true);
});
