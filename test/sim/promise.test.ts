import assert from "node:assert/strict";
import { test } from "node:test";
import { read } from "../house/source.ts";
import { Narrator } from "./promise-narrator.ts";

const PAGE = "docs/development/replication.md";

/** Plays the story that the page on replication follows, and returns its trace by step. */
function playStory(seed: number): string[] {
  const story = new Narrator(seed);

  story.step("1. A write");
  story.pause(3);
  story.send("tea");
  story.show();
  story.resume(3);
  story.awaitOutcome();
  story.show();

  story.step("2. The leader is killed");
  story.isolate(1);
  story.send("jam");
  story.show();
  story.kill(1);
  story.awaitIsr(2, 3);
  story.send("egg");
  story.awaitOutcome();
  story.show();

  story.step("3. The former leader returns");
  story.start(1);
  story.awaitIsr(1, 2, 3);
  story.show();

  story.step("4. All nodes lose power");
  story.kill(1);
  story.awaitIsr(2, 3);
  story.send("fig");
  story.awaitOutcome();
  story.show();
  story.cutPower();
  story.start(1, 2);
  story.wait(60);
  story.show();
  story.start(3);
  story.awaitIsr(1, 2, 3);
  story.show();

  story.step("5. A read");
  assert.deepEqual(story.consume(), ["tea", "egg", "fig"]);
  return story.steps;
}

test("acknowledged records survive a killed leader, its return and a power cut of all nodes", (t) => {
  const steps = playStory(1);
  for (const line of steps.join("\n").split("\n")) t.diagnostic(line);
  const quoted = Array.from(
    read(PAGE).matchAll(/^## (\d\. .*)\n\n```text\n([^`]*)```/gm),
    ([, title, lines]) => `${title}\n${lines}`,
  );
  assert.deepEqual(quoted, steps);
});

test("the story's trace does not depend on the seed", () => {
  const steps = playStory(1);
  for (let seed = 2; seed <= 5; seed++) assert.deepEqual(playStory(seed), steps, `seed ${seed}`);
});

for (const [title, isrBefore, returning] of [
  ["the two holders do not wait for the outsider", [2, 3], [2, 3]],
  ["any two replicas elect a leader if all were in sync at the power cut", [1, 2, 3], [1, 3]],
] as const) {
  test(title, () => {
    const story = new Narrator(1);
    story.step(title);
    if (isrBefore.length < 3) story.kill(1);
    story.awaitIsr(...isrBefore);
    story.send("fig");
    story.awaitOutcome();
    story.cutPower();
    story.start(...returning);
    story.awaitIsr(...returning);
    story.wait(1);
    assert.deepEqual(story.consume(), ["fig"]);
  });
}
