import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { after, before, test } from "node:test";
import type { Page } from "playwright-core";
import { describeTopics } from "../../src/admin/topics/topics.ts";
import type { Chapter, ChapterStep } from "../../src/learn/chapters/chapter.ts";
import { movesOf } from "../../src/learn/chapters/chapter.ts";
import { findChapter } from "../../src/learn/chapters/chapters.ts";
import { refused } from "../../src/learn/chapters/machines.ts";
import { OPENING_STEPS } from "../../src/learn/chapters/opening.ts";
import { until, untilInSync, withAdmin } from "../support/cluster.ts";
import { sample } from "../support/variants.ts";
import { axe, moveResult, Stage, sentencePattern } from "./browser.ts";
import { checkPagesAfterEachTest, expect } from "./fixture.ts";
import { checkEachLook, type Look, MOVED } from "./looks.ts";
import { shoot } from "./pages.ts";

// Tests the first page's story and chapters as a newcomer plays them. The tests share one window.

let stage: Stage;
let page: Page;

checkPagesAfterEachTest();
before(async () => {
  stage = await Stage.open();
  page = await stage.page();
});
after(() => stage.close());

async function open(path = ""): Promise<void> {
  await page.setViewportSize({ width: 1280, height: 900 });
  await page.emulateMedia({ reducedMotion: "reduce" });
  await page.goto(`${stage.server.url}${path}`);
}

const scene = (page: Page, name: string) => page.waitForSelector(`[data-scene='${name}']`);
const next = (page: Page) => page.locator(".act .go");
/** The page's explanation of why a stopped broker must be restarted before the leader is killed. */
const REASON =
  /(^Broker 2 is down|^Start it first)\. If one more broker fails, too few are left to choose a new leader\.$/;

const DESKTOP = { width: 1280, height: 800 };
const PHONE = { width: 390, height: 844 };
/** The desktop's window at a zoom of 200 %, which halves its size in CSS pixels. */
const ZOOMED = { width: 640, height: 400 };
const ZOOMED_SCENES = sample(["break", "write", "read", "kept"]);
const LOOKS: readonly Look[] = [
  { ...PHONE, colorScheme: "light" },
  { ...DESKTOP, colorScheme: "light" },
  { ...DESKTOP, colorScheme: "dark" },
];

/**
 * Checks the current scene on a desktop in both themes and on a phone: axe finds no problems, and
 * the page fits the window's width and shows `parts` without scrolling.
 */
async function checkLooks(page: Page, name: string, parts: readonly string[]): Promise<void> {
  await checkEachLook(page, `stage-${name}`, LOOKS, async (look) => {
    for (const part of parts) assert.ok(await isInSight(page, part), `${look}: ${part} is not in sight`);
  });
}

/** Checks that each of `parts` can be read at 200 % zoom without horizontal scrolling. */
async function checkZoomed(page: Page, name: string, parts: readonly string[]): Promise<void> {
  await page.setViewportSize(ZOOMED);
  // The label of the high watermark slides to its new place.
  await page.evaluate(MOVED);
  await page.evaluate("scrollTo(0, 0)");
  for (const part of ["h1", ".lede"]) assert.ok(await isInSight(page, part), `${name}: ${part} is not in sight`);
  assert.equal(await page.evaluate("document.documentElement.scrollWidth - innerWidth"), 0, name);
  await shoot(page, `stage-${name}-zoomed`);
  for (const part of parts) {
    await page
      .locator(part)
      .first()
      .evaluate((element) => element.scrollIntoView({ block: "center", behavior: "instant" }));
    assert.ok(await isInSight(page, part), `${name}: ${part} cannot be brought into sight at 200 %`);
  }
}

/** Returns whether an element is completely within the window and not covered by the action bar. */
async function isInSight(page: Page, selector: string): Promise<boolean> {
  const box = await page.locator(selector).first().boundingBox();
  const act = await page.locator(".act").boundingBox();
  const { width, height } = page.viewportSize() ?? DESKTOP;
  if (box === null || act === null) return false;
  const bottom = box.y + box.height;
  const isCovered =
    !selector.startsWith(".act") && width < DESKTOP.width && bottom > act.y + 1 && box.y < act.y + act.height;
  return box.x >= 0 && box.x + box.width <= width && box.y >= 0 && bottom <= height && !isCovered;
}

test("the story can be completed by pressing only the suggested button", async () => {
  for (const [name, heading, step, stations, rows] of [
    ["write", "Send a message that survives a broker crash.", 1, 0, 0],
    ["break", "All three replicas have it. Kill the leader.", 2, 3, 2],
    ["read", "Is your message still there?", 3, 5, 3],
    ["kept", "Still there, byte for byte.", 4, 7, 4],
  ] as const) {
    await scene(page, name);
    await expect(page.locator("h1")).toHaveText(heading);
    const parts = [".you", ".broker >> nth=2", ".reader", ".act .go"];
    await expect(page.locator("[data-station][data-light=lit]")).toHaveCount(stations);
    await expect(page.locator("[data-row][data-light=lit]")).toHaveCount(rows);
    await checkLooks(page, name, name === "write" ? parts : [...parts, "[data-station='1']"]);
    await expect(page.locator(".chapter-header")).toHaveText(`Chapter 1 of 25 Kill the leader Step ${step} of 4`);
    await expect(page.locator(".reader .who")).toHaveText("Consumer");
    if (name === "break") {
      await expect(page.locator(".topic")).toHaveText("Topic breakdown partition 0");
      await expect(page.locator(".flag")).toHaveText(/^high watermark \d+$/);
      await expect(page.locator(".broker", { hasText: "leader · in sync" })).toHaveCount(1);
      await expect(page.locator(".broker", { hasText: "follower · in sync" })).toHaveCount(2);
    }
    if (ZOOMED_SCENES.includes(name)) await checkZoomed(page, name, parts);
    await page.setViewportSize(PHONE);
    await page.locator("[data-row='5']").scrollIntoViewIfNeeded();
    await next(page).click();
  }
  await scene(page, "end");
  await expect(page.locator("h1")).toHaveText("It survived. Here is how.");
  await expect(page.locator("h1")).toBeInViewport();
  await expect(page.locator(".ways a:visible, .path a:visible")).toHaveCount(0);
  await expect(page.locator(".next-chapter")).toContainText("1 of 25 chapters done");
  await page.locator("summary", { hasText: "Your receipt" }).press("Enter");
  await checkZoomed(page, "end", [".terms > div >> nth=7", ".slip .sum", ".act .go"]);
  await checkLooks(page, "end", []);
  await expect(page.locator("[data-station][data-light=lit]")).toHaveCount(7);
  await expect(page.locator("[data-row][data-light=lit]")).toHaveCount(5);
  await expect(next(page)).toHaveText(/^Take the quiz/);
  await expect(page.locator(".recap h2")).toContainText([
    ...["Process flow", "Process table", "Status tracker", "Execution sample"],
    ...["Key moments", "Concept snapshot", "Quiz", "Full transcript"],
  ]);
  await page.locator("summary", { hasText: "Full transcript" }).press("Enter");
  await expect(page.locator(".transcript-text").getByText("acknowledged the record at offset 0")).toBeVisible();
  const numbers = page.locator(".transcript-text .muted");
  await expect(numbers).toHaveText(Array.from({ length: await numbers.count() }, (_, index) => `${index + 1}.`));
  await expect(page.locator("#quiz a")).toHaveCount(0);
  await checkEachLook(page, "recap", LOOKS, async (look) => {
    if (look.endsWith(String(PHONE.width))) await page.locator("summary", { hasText: "Status tracker" }).click();
    await page
      .locator(".tracker")
      .evaluate((element) => element.scrollIntoView({ block: "center", behavior: "instant" }));
    await expect(page.locator(".tracker td").last()).toBeInViewport({ ratio: 0.9 });
  });
  await next(page).press("Enter");
  await page.keyboard.press("Enter");
  await expect(page.locator("#quiz .is-right")).toBeInViewport();
  await shoot(page, "stage-quiz");
  const terms = page.locator(".terms dd");
  await expect(terms).toHaveCount(8);
  await expect(terms.nth(2)).toHaveText(/^Broker \d, until it was killed\. Then broker \d\.$/);
  for (const text of [/Dear future me/, /which was the leader/, /bytes equal 14 of 14/])
    await expect(page.locator(".slip")).toHaveText(text);
  const saved = page.waitForEvent("download");
  await page.getByRole("button", { name: "Save as picture" }).click();
  const picture = await readFile(await (await saved).path());
  assert.equal(picture.subarray(1, 4).toString(), "PNG");
  await open();
  await page.getByRole("button", { name: "Your last table and quiz" }).press("Enter");
  await expect(page.locator("[data-row][data-light=lit]")).toHaveCount(5);
  await expect(page.locator("#quiz .is-right")).toContainText("In your run");
  await untilInSync(stage.cluster, "breakdown");
});

test("the story shows the learner's message as a line of code, quoted and as plain text", async () => {
  await open();
  const line = page.locator(".write .send-line");
  await expect(line).toHaveText('producer.send("breakdown", "Dear future me")');
  await page.getByLabel("Your message").fill('<b>"a"</b> \\n');
  await expect(line).toHaveText(String.raw`producer.send("breakdown", "<b>\"a\"</b> \\n")`);
  await page.getByLabel("Your message").fill("w".repeat(500));
  await expect(line).toHaveText(/^producer\.send\("breakdown", "w+…"\)$/);
  await checkLooks(page, "long-line", [".act .send-line", ".act .go"]);
});

test("the story can be advanced with the Enter key", async () => {
  await open();
  await scene(page, "write");
  await expect(page.getByLabel("Your message")).toBeFocused();
  await page.keyboard.type("Twenty-one letters ok");
  await expect(page.getByLabel("Your message")).toHaveValue("Twenty-one letters ok");
  for (const name of ["break", "read", "kept"]) {
    await page.keyboard.press("Enter");
    await scene(page, name);
  }
  await expect(page.locator(".bytes .eq span")).toHaveText("20 of 21 letters shown");
  await page.getByRole("button", { name: "or send one more first" }).click();
  await page.keyboard.type("While you were away");
  await page.keyboard.press("Enter");
  await scene(page, "missed");
  await page.locator("[data-is=dead]", { hasText: "missing" }).waitFor();
  await page.keyboard.press("Enter");
  await scene(page, "end");
  await page.getByRole("button", { name: "Start over" }).click();
  await scene(page, "write");
  await expect(page.locator("[data-row][data-light=dark]")).toHaveCount(5);
  await untilInSync(stage.cluster, "breakdown");
});

test("after a reload in the middle of the story, it starts over with every broker running", async () => {
  await open();
  for (const name of ["write", "break"]) {
    await scene(page, name);
    await page.keyboard.press("Enter");
  }
  await scene(page, "read");
  await page.reload();
  await scene(page, "write");
  await expect(page.locator("[data-is=dead]")).toHaveCount(0);
  for (const [index, name] of ["write", "break", "read", "kept"].entries()) {
    await scene(page, name);
    await expect(page.locator(".pips")).toHaveText(`Step ${index + 1} of 4`);
    await page.keyboard.press("Enter");
  }
  await scene(page, "end");
  await untilInSync(stage.cluster, "breakdown");
});

test("a reload does not start a broker that was killed from outside the page", async () => {
  await open();
  await scene(page, "write");
  await page.keyboard.press("Enter");
  await scene(page, "break");
  await stage.cluster.broker(2).kill();
  await page.locator("[data-broker='2'][data-is=dead]").waitFor();
  await page.reload();
  await scene(page, "write");
  try {
    assert.equal(stage.cluster.broker(2).isUp, false);
  } finally {
    await stage.cluster.broker(2).start();
    await untilInSync(stage.cluster, "breakdown");
  }
});

test("if a broker is already down, the page suggests starting it before killing the leader", async () => {
  await stage.cluster.broker(2).kill();
  await open();
  await scene(page, "write");
  await expect(page.locator("[data-broker='2'] .job")).toHaveText("killed");
  await expect(page.locator("[data-cast] tbody td:nth-child(2)")).toHaveText(["ready", "killed", "ready"]);
  await expect(page.locator(".lede")).toHaveText(REASON);
  await page.getByRole("button", { name: "or start broker 2 first" }).waitFor();
  await checkLooks(page, "down-write", [".broker >> nth=2"]);
  await next(page).click();
  await scene(page, "break");
  await expect(page.locator("h1")).toHaveText("Two replicas have it. Broker 2 is down.");
  await expect(page.locator(".lede")).toHaveText(REASON);
  await expect(next(page)).toHaveText(/^Start broker 2/);
  await expect(page.getByRole("button", { name: /Kill/ })).toHaveCount(0);
  await checkLooks(page, "down-break", [".broker >> nth=2"]);
  await next(page).click();
  await page.getByRole("heading", { name: "All three replicas have it. Kill the leader." }).waitFor();
  await expect(page.locator(".pips")).toHaveText("Step 2 of 4");
  await expect(page.locator(".lede")).toHaveText(
    /^Broker (\d), the leader, stored it\. Broker (?!\1)[13] copied it\. Then it was acknowledged \(confirmed to you\)\. Broker 2 copied it later\.$/,
  );
  // Another broker can take over now, so the story can be played to its end.
  for (const name of ["read", "kept", "end"]) {
    await next(page).click();
    await scene(page, name);
  }
  await untilInSync(stage.cluster, "breakdown");
});

test("killing a follower does not interrupt the story", async () => {
  await open();
  await page.getByLabel("Your message").fill("");
  await page.getByText("One word is enough.").waitFor();
  await page.getByRole("button", { name: "Send" }).click();
  await scene(page, "write");
  await page.getByLabel("Your message").fill("Dear reader");
  await page.keyboard.press("Enter");
  await scene(page, "break");
  await page
    .getByRole("button", { name: /^Kill broker \d$/ })
    .filter({ hasText: /^Kill$/ })
    .first()
    .click();
  await scene(page, "unmoved");
  await next(page).click();
  await scene(page, "break");
  await expect(page.locator("h1")).toHaveText(/Kill the leader|Kill the new leader/);
});

test("a link to an unknown chapter shows an error that links to the chapter list", async () => {
  await open("?chapter=nowhere");
  await page.getByText("There is no chapter called “nowhere”.").waitFor();
  await page.getByRole("link", { name: "Show all chapters" }).click();
  await page.locator("summary", { hasText: "Part 2" }).press("Enter");
  await page.getByRole("link", { name: "Acknowledged too early" }).waitFor();
});

test("a newcomer's path leads from the opening through the story and its quiz to the next chapter", async () => {
  await page.evaluate("localStorage.clear()");
  await open("learn");
  await page.getByRole("link", { name: "Begin: Why Kafka?" }).press("Enter");
  await page.getByRole("link", { name: "Skip to the story" }).press("Enter");
  await page.getByRole("link", { name: "New to Kafka?" }).press("Enter");
  for (const [index, { heading, email }] of OPENING_STEPS.entries()) {
    await expect(page.locator("h1")).toHaveText(heading);
    await expect(page.locator(".shop-picture li", { hasText: "Email" })).toContainText(email);
    if (index % 2 === 0) await checkLooks(page, `opening-${index}`, [".shop-picture", ".act .go"]);
    await page.keyboard.press("Enter");
  }
  for (const name of ["write", "break", "read", "kept", "end"]) {
    await scene(page, name);
    await page.keyboard.press("Enter");
  }
  await expect(page.locator("#quiz button").first()).toBeFocused();
  await page.getByRole("link", { name: "Next chapter" }).press("Enter");
  await expect(page.locator(".chapter-header")).toContainText("Chapter 2 of 25 A whole cluster, alive");
  await open("learn");
  await expect(page.locator(".path .is-done b")).toHaveText(["Why Kafka?", "Kill the leader"]);
  const firstPart = page.locator(".path .folded", { hasText: "Part 1" });
  await expect(firstPart.locator("summary")).toContainText("1 of 3 done");
  await expect(firstPart.locator("li")).toHaveCount(3);
  await expect(page.locator(".next-chapter a")).toHaveText("Next chapter: A whole cluster, alive");
  await page.locator("summary", { hasText: "Other ways to learn" }).press("Enter");
  await expect(page.locator(".ways a:visible")).toHaveCount(9);
  await checkEachLook(page, "contents", LOOKS);
  await untilInSync(stage.cluster, "breakdown");
});

test("a slow-motion animation can be skipped", async () => {
  await open();
  await page.emulateMedia({ reducedMotion: "no-preference" });
  await scene(page, "write");
  await next(page).click();
  await page.getByText(/Shown [\d,]+ times slower/).waitFor();
  await page.getByRole("button", { name: "Skip to the acknowledgement" }).click();
  await scene(page, "break");
});

// test/sim/tab-chapters.slow.test.ts plays every chapter on simulated brokers. The next tests play some of
// them on real processes, using the page's own buttons. They cover network partitions, broker restarts
// and an unclean election; their variants add a lost folder, a consumer group, a share group, log compaction and a
// crash during a transaction.

async function openChapter(id: string): Promise<Chapter> {
  const chapter = findChapter(id);
  assert.ok(chapter);
  await open(`?chapter=${id}`);
  await page.locator(".chapter-header", { hasText: chapter.title }).waitFor();
  return chapter;
}

/** Guesses the step's first answer, and makes the move number `choice`, or the last one. */
async function play(step: ChapterStep, choice: number): Promise<void> {
  const { answers, showsIndicators } = step;
  const moves = movesOf(step);
  const at = Math.min(choice, moves.length - 1);
  const [guess] = answers ?? [];
  if (guess !== undefined) {
    if (await page.locator(".settled-guess").isVisible()) {
      await expect(page.locator(".guess")).toHaveCount(0);
      await page.getByRole("button", { name: "Next question" }).press("Enter");
    }
    await page.getByRole("heading", { name: sentencePattern(step.ask ?? ""), level: 1 }).waitFor();
    await page.keyboard.press("1");
    await page.getByText(showsIndicators ? guess.reply : "Now try it, and see whether you are right.").waitFor();
    assert.equal(await axe(page), "");
  }
  const button = at === 0 ? page.locator(".act .go") : page.locator(".act > .quiet").nth(at - 1);
  await button.click();
  await moveResult(page, moves[at].say).waitFor();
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
  { id: "queue", choice: 0 },
  { id: "last", choice: 0 },
  { id: "half", choice: 0 },
  { id: "quorum", choice: 0 },
];

for (const { id, choice } of sample(PLAYED)) {
  test(`the chapter “${id}” can be played to its end`, async () => {
    const { steps, end, difference } = await openChapter(id);
    for (const step of steps) await play(step, choice);
    await page.getByText(end).waitFor();
    await expect(page.locator(".difference")).toContainText(difference === undefined ? [] : [difference]);
    if (id === "early" || id === "late") await expectReplaced("Ann paid 20", "Bob paid 50");
    await expect(page.locator(".failure")).toHaveCount(0);
    await checkEachLook(page, `chapter-${id}`, [{ width: 390, height: 844, colorScheme: "light" }]);
  });
}

test("the chapter “lying” marks the lost message only after its puzzle is solved", async () => {
  const { steps } = await openChapter("lying");
  await play(steps[0], 0);
  await expect(page.locator(".witnesses .good")).toHaveCount(4);
  await expect(page.locator(".reader")).toHaveText(/nothing new to read/);
  await expect(page.locator(".cast .lost, .clock .bad, [data-cast] :text('piano')")).toHaveCount(0);
  await play(steps[1], 1);
  await expectReplaced("A piano", "A pencil");
  await expect(page.locator(".lede")).toHaveText(/^An unclean election lost the piano/);
});

test("a verdict keeps its step's number, and the next question does not repeat the result", async () => {
  const { steps } = await openChapter("learn");
  await play(steps[0], 0);
  await expect(page.locator(".pips")).toHaveText("Step 1 of 5");
  await page.getByRole("button", { name: "Next question" }).press("Enter");
  await expect(page.locator(".pips")).toHaveText("Step 2 of 5");
  await expect(page.locator(".say")).not.toContainText("got it first");
});

test("the chapter about acks=1 says that only the leader must have the message", async () => {
  await openChapter("early");
  const answer = page.locator(".three div", { hasText: "How many replicas must have it before it is acknowledged?" });
  await expect(answer.locator("dd")).toHaveText("one, the leader");
  await page.keyboard.press("Enter");
  await moveResult(page, "All three replicas have it.").waitFor();
});

test("a chapter has its own picture and its own account, and the path shows it as done", async () => {
  const { steps, title } = await openChapter("queue");
  for (const step of steps.slice(0, 4)) await play(step, 0);
  await expect(page.locator("[data-box='Partition 0'] li")).toHaveText([
    "0 cake locked for Ben delivery count 2",
    "1 tea done by Ben delivery count 1",
  ]);
  await page.keyboard.press("w");
  await page.locator(".chapter-steps").getByText("Ben has locked “cake” at offset 0, on delivery 2.").waitFor();
  await page.keyboard.press("Escape");
  await play(steps[4], 0);
  await page.keyboard.press("w");
  await expect(page.getByText("Ben is done with “cake”")).toHaveCount(1);
  await expect(page.locator(".breakdown > [role=status]")).toBeEmpty();
  await page.keyboard.press("l");
  await expect(page.locator(".path .is-done", { hasText: title })).toContainText("done");
});

test("leaving the console mid-chapter restarts the killed broker and deletes the chapter's topic", async () => {
  await openChapter("late");
  await page.getByRole("button", { name: "Send" }).click();
  await page.getByRole("button", { name: "Kill broker" }).click();
  await page.locator("[data-is=dead]").waitFor();
  // Like closing or reloading the tab, this discards the document without unmounting any component.
  await page.goto("about:blank");
  await until("the chapter is cleaned up", 60_000, async () => {
    const topics = await withAdmin(stage.cluster, (admin) => describeTopics(admin, null));
    return stage.cluster.brokers.every(({ isUp }) => isUp) && !topics.some(({ name }) => name === "lesson-late");
  });
});

test("a chapter that fails to open, or a move that fails halfway, can be tried again", async () => {
  const failOnce = (path: string) =>
    page.route(
      `**/api/${path}`,
      (route) => route.fulfill({ status: 409, json: { error: "No response.", advice: "" } }),
      {
        times: 1,
      },
    );
  await failOnce("chapter");
  await open("?chapter=refused");
  await page.getByRole("button", { name: "Try again" }).press("Enter");
  await play(refused.steps[0], 0);
  await failOnce("run");
  await page.keyboard.press("Enter");
  await expect(page.locator("h1")).toHaveText("That move did not finish.");
  await expect(page.locator(".failure")).toContainText("No response.");
  await checkLooks(page, "failed-move", [".act .go"]);
  await page.keyboard.press("Enter");
  await expect(next(page)).toHaveText(/^Start broker/);
  await play(refused.steps[1], 0);
  await expect(page.locator(".failure")).toHaveCount(0);
});

test("a move whose events never come can be tried again", async () => {
  const { steps, title } = await openChapter("mistake");
  await page.route("**/api/run", (route) => route.fulfill({ json: {} }), { times: 1 });
  // The deadline of the next move passes at once.
  await page.evaluate(`{
    const original = setTimeout;
    globalThis.setTimeout = (work, ms) => {
      if (ms === 40000) globalThis.setTimeout = original;
      return original(work, ms === 40000 ? 0 : ms);
    };
    undefined
  }`);
  await Promise.all([page.waitForResponse("**/api/run"), next(page).click()]);
  await page.getByRole("button", { name: "Try again" }).click();
  await page.getByRole("heading", { name: title }).waitFor();
  await play(steps[0], 0);
});

// This test is the last, because its fake clock stays in the page.
test("a hint explains the suggested button after a period of inactivity", async () => {
  await open();
  await page.clock.install();
  await next(page).click();
  await scene(page, "break");
  const hint = page.getByText("This stops one broker, as a crash would. You can start it again.");
  await page.clock.fastForward(15_000);
  await expect(hint).toHaveCount(0);
  await page.clock.fastForward(10_000);
  await hint.waitFor();
  await page.locator("[data-thing=message]").first().click();
  await page.getByText("at its offset in that broker's log").waitFor();
});
