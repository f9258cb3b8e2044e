import assert from "node:assert/strict";
import { test } from "node:test";
import { StoryDriver } from "./story.test.support.ts";
import { readSummary, summarize } from "./summary.ts";

function finishedStory(): StoryDriver {
  const driver = new StoryDriver();
  driver.run();
  driver.replicate();
  driver.process(1, "killed");
  driver.partition("leader", 2, 1, [2]);
  return driver;
}

test("a stored summary comes back whole, also if it has only the board", () => {
  const summary = summarize(finishedStory().story);
  assert.deepEqual(readSummary(JSON.parse(JSON.stringify(summary))), summary);
  const { stations, rows, tracker } = summary;
  const board = readSummary({ stations, rows, tracker });
  assert.deepEqual([board?.rows, board?.run, board?.transcript], [rows, null, []]);
});

test("a damaged summary is not shown", () => {
  const summary = summarize(finishedStory().story);
  for (const damage of [{ rows: [] }, { run: {} }, { holders: 3 }, { transcript: [null] }, { failure: {} }])
    assert.equal(readSummary({ ...summary, ...damage }), null, JSON.stringify(damage));
});

test("a leader that died before the message was sent is not called a follower", () => {
  const driver = finishedStory();
  driver.run();
  assert.match(summarize(driver.story).failure, /^Broker 1 was already down when this message was sent\./);
});
