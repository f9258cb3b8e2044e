import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import type { Page } from "playwright-core";
import { describeTopics } from "../../src/admin/topics.js";
import type { Chapter, Step } from "../../src/learn/chapters/chapter.js";
import { findChapter } from "../../src/learn/chapters/chapters.js";
import { until, withAdmin } from "../support/cluster.js";
import { sample } from "../support/variants.js";
import { axe, Stage, sentencePattern } from "./browser.js";
import { checkPagesAfterEachTest, expect } from "./fixture.js";
import { checkEachLook } from "./looks.js";

// test/sim/tab-chapters.test.ts plays every chapter on simulated brokers. This file plays some of
// them on real processes, using the page's own buttons. They cover network partitions, broker restarts
// and an unclean election; their variants add a lost folder, a consumer group, log compaction and a
// crash during a transaction.

let stage: Stage;
let page: Page;

checkPagesAfterEachTest();
before(async () => {
  stage = await Stage.open();
  page = await stage.page("learn");
});
after(() => stage.close());

/** Opens a chapter in the window that all tests share. */
async function open(id: string): Promise<Chapter> {
  const chapter = findChapter(id);
  assert.ok(chapter);
  await page.goto(`${stage.server.url}?chapter=${id}`);
  await page.getByRole("heading", { name: chapter.title, level: 1 }).waitFor();
  return chapter;
}

/** Guesses the step's first answer, and makes the move number `choice`, or the last one. */
async function play({ moves, answers, showsIndicators }: Step, choice: number): Promise<void> {
  const at = Math.min(choice, moves.length - 1);
  const [guess] = answers ?? [];
  if (guess !== undefined) {
    await page.getByRole("button", { name: guess.say, exact: true }).click();
    await page.getByText(showsIndicators ? guess.reply : "Now try it, and see whether you are right.").waitFor();
    assert.equal(await axe(page), "");
  }
  const button = at === 0 ? page.locator(".act .go") : page.locator(".act > .quiet").nth(at - 1);
  await button.click();
  await page.getByRole("heading", { name: sentencePattern(moves[at].say), level: 1 }).waitFor({ timeout: 60_000 });
  if (guess !== undefined && !showsIndicators) await expect(page.locator(".settled-guess")).toContainText(guess.reply);
}

/** Asserts that the former leader shows its lost message struck through, next to its successor. */
async function expectReplaced(lost: string, successor: string): Promise<void> {
  const cell = page.locator(".cell", { has: page.locator("s", { hasText: lost }) });
  await cell.locator(".tile", { hasText: successor }).waitFor();
  await expect(page.locator(".clock strong")).toHaveText("1 lost");
  await page.getByText(`Who has “${successor}”?`).waitFor();
}

const PLAYED = [
  { id: "early", choice: 0 },
  { id: "late", choice: 1 },
  { id: "empty", choice: 0 },
  { id: "group", choice: 0 },
  { id: "last", choice: 0 },
  { id: "half", choice: 0 },
];

for (const { id, choice } of sample(PLAYED)) {
  test(`the chapter “${id}” can be played to its end`, async () => {
    const { steps, end } = await open(id);
    for (const step of steps) await play(step, choice);
    await page.getByText(end).waitFor();
    if (id === "early" || id === "late") await expectReplaced("Ann paid 20", "Bob paid 50");
    await expect(page.locator(".failure")).toHaveCount(0);
    await checkEachLook(page, `chapter-${id}`, [{ width: 390, height: 844, colorScheme: "light" }]);
    await page.setViewportSize({ width: 1280, height: 900 });
  });
}

test("the chapter “lying” marks the lost message only after its puzzle is solved", async () => {
  const { steps } = await open("lying");
  await play(steps[0], 0);
  await expect(page.locator(".witnesses .good")).toHaveCount(4);
  await expect(page.locator(".reader")).toHaveText(/nothing new to read/);
  await expect(page.locator(".cast .lost, .clock .bad, [data-cast] :text('piano')")).toHaveCount(0);
  await play(steps[1], 1);
  await expectReplaced("A piano", "A pencil");
  await expect(page.locator(".lede")).toHaveText(/^An unclean election lost the piano/);
});

test("the chapter about acks=1 says that only the leader must have the message", async () => {
  await open("early");
  const answer = page.locator(".three div", { hasText: "How many replicas must have it before it is acknowledged?" });
  await expect(answer.locator("dd")).toHaveText("one, the leader");
  await page.keyboard.press("Enter");
  await page.getByRole("heading", { name: "All three replicas have it.", level: 1 }).waitFor();
});

test("leaving the console mid-chapter restarts the killed broker and deletes the chapter's topic", async () => {
  await open("alone");
  await page.getByRole("button", { name: "Send" }).click();
  await page.getByRole("button", { name: "Kill broker" }).click();
  await page.locator("[data-is=dead]").waitFor();
  // Like closing or reloading the tab, this discards the document without unmounting any component.
  await page.goto("about:blank");
  await until("the chapter is cleaned up", 60_000, async () => {
    const topics = await withAdmin(stage.cluster, (admin) => describeTopics(admin, null));
    return stage.cluster.brokers.every(({ isUp }) => isUp) && !topics.some(({ name }) => name === "lesson-alone");
  });
});
