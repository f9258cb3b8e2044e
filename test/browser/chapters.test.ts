import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { describeTopics } from "../../src/admin/topics.js";
import { findChapter } from "../../src/learn/chapters/chapters.js";
import { until, withAdmin } from "../support/cluster.js";
import { axe, Stage, sentencePattern } from "./browser.js";
import { checkPagesAfterEachTest, expect } from "./fixture.js";

// test/sim/tab-chapters.test.ts plays every chapter on simulated brokers. This file plays some of
// them on real processes, using the page's own buttons. Together, these chapters cover network
// partitions, broker restarts, an unclean election, a lost folder, a consumer group, log compaction and a crash
// during a transaction.

let stage: Stage;

checkPagesAfterEachTest();
before(async () => {
  stage = await Stage.open();
});
after(() => stage.close());

for (const { id, choice } of [
  { id: "early", choice: 0 },
  { id: "late", choice: 1 },
  { id: "empty", choice: 0 },
  { id: "group", choice: 0 },
  { id: "last", choice: 0 },
  { id: "half", choice: 0 },
]) {
  test(`the chapter “${id}” can be played to its end`, async () => {
    const chapter = findChapter(id);
    assert.ok(chapter);
    const { title, steps, end } = chapter;
    const page = await stage.page(`?chapter=${id}`);
    await page.getByRole("heading", { name: title, level: 1 }).waitFor();
    for (const { moves, answers } of steps) {
      const at = Math.min(choice, moves.length - 1);
      if (answers !== undefined) {
        await page.getByRole("button", { name: answers[0].say, exact: true }).click();
        await page.getByText(answers[0].reply).waitFor();
        assert.equal(await axe(page), "");
      }
      const button = at === 0 ? page.locator(".act .go") : page.locator(".act > .quiet").nth(at - 1);
      await button.click();
      await page.getByRole("heading", { name: sentencePattern(moves[at].say), level: 1 }).waitFor({ timeout: 60_000 });
    }
    await page.getByText(end).waitFor();
    if (id === "early" || id === "late") {
      // The former leader shows its lost message struck through, next to the message that now has
      // that offset.
      const cell = page.locator(".cell", { has: page.locator("s", { hasText: "Ann paid 20" }) });
      await cell.locator(".tile", { hasText: "Bob paid 50" }).waitFor();
      await expect(page.locator(".clock strong")).toHaveText("1 lost");
    }
    await expect(page.locator(".failure")).toHaveCount(0);
    await page.context().close();
  });
}

test("the chapter about acks=1 says that only the leader must have the message", async () => {
  const page = await stage.page("?chapter=early");
  await page.getByRole("heading", { name: "Acknowledged too early", level: 1 }).waitFor();
  const answer = page.locator(".three div", { hasText: "How many replicas must have it before it is acknowledged?" });
  await expect(answer.locator("dd")).toHaveText("one, the leader");
  await page.keyboard.press("Enter");
  await page.getByRole("heading", { name: "All three replicas have it.", level: 1 }).waitFor();
  await page.context().close();
});

test("leaving the console mid-chapter restarts the killed broker and deletes the chapter's topic", async () => {
  const page = await stage.page("?chapter=alone");
  await page.getByRole("heading", { name: "Only one replica", level: 1 }).waitFor();
  await page.getByRole("button", { name: "Send" }).click();
  await page.getByRole("button", { name: "Kill broker" }).click();
  await page.locator("[data-is=dead]").waitFor();
  // Like closing or reloading the tab, this discards the document without unmounting any component.
  await page.goto("about:blank");
  await until("the chapter is cleaned up", 60_000, async () => {
    const topics = await withAdmin(stage.cluster, (admin) => describeTopics(admin, null));
    return stage.cluster.brokers.every(({ isUp }) => isUp) && !topics.some(({ name }) => name === "lesson-alone");
  });
  await page.context().close();
});
