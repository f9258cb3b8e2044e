import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import type { Page } from "playwright-core";
import type { Move } from "../../src/learn/chapters/chapter.js";
import { learn } from "../../src/learn/chapters/learn.js";
import { failingDisk } from "../../src/learn/chapters/repair.js";
import { makeTopic } from "../support/cluster.js";
import { axe, Stage, sentencePattern } from "./browser.js";

// Tests the lessons at the size of a phone and with the keyboard only. The tests share one page.

let stage: Stage;
let page: Page;

before(async () => {
  stage = await Stage.open();
  page = await stage.page("learn?way=nowhere", { width: 390, height: 844, theme: "light" });
});
after(() => stage.close());

/** Returns the button that continues the lesson. It stays in place and keeps the focus. */
const go = () => page.locator(".act .go");
const untilProved = (text: string | RegExp) => page.locator(".proof.good", { hasText: text }).waitFor();

async function open(name: string): Promise<void> {
  await page.getByRole("link", { name: new RegExp(`^${name.replace("?", "\\?")}`) }).focus();
  await page.keyboard.press("Enter");
  await page.locator(".way-name", { hasText: name }).waitFor();
  // The previous lesson's button stays in the document, but hidden, until the new lesson's code has
  // loaded.
  await go().waitFor();
}

/** Asserts that the page fits its width, and that axe finds no problems in either theme. */
async function checkPage(name: string): Promise<void> {
  for (const colorScheme of ["light", "dark"] as const) {
    await page.emulateMedia({ colorScheme });
    assert.equal(await axe(page), "", `${name}, ${colorScheme}`);
  }
  assert.equal(await page.evaluate("document.documentElement.scrollWidth - innerWidth"), 0, name);
  await stage.shot(page, `learn-${name}`);
}

test("an unknown way to learn is reported with a list of the existing ways", async () => {
  await page.getByRole("heading", { name: "There is no lesson called “nowhere”." }).waitFor();
  await checkPage("nowhere");
});

test("a consumer is killed in a group of each protocol, and its partitions lose their owner in both", async () => {
  await open("One death, two protocols");
  await go().focus();
  await page.keyboard.press("Enter");
  await page.locator("[data-phase=shared]").waitFor();
  await page.keyboard.press("Enter");
  // test/sim/tab-protocols.test.ts covers the takeover, which comes after 45 seconds.
  for (const protocol of ["classic", "consumer"])
    await page.locator(`[data-protocol=${protocol}] .is-orphan`).nth(1).waitFor();
  await checkPage("protocols");
});

test("the learner's code can send to the cluster; code that never ends is stopped and reported with its line", async () => {
  await open("Write code");
  const lines = page.getByLabel("Your lines");
  await lines.focus();
  await page.keyboard.press("Control+Enter");
  await untilProved(/Broker \d acknowledged it/);
  await checkPage("code");
  await lines.fill("const one = 1;\nwhile (one === 1) {}");
  await page.keyboard.press("Control+Enter");
  await page.getByText("This loop never ends, so your code was stopped.").waitFor();
  assert.match((await page.locator("#line-problem").textContent()) ?? "", /^Line 2:/);
  await lines.fill("nobody();");
  await page.keyboard.press("Control+Enter");
  await page.getByText("nobody is not defined.").waitFor();
  await go().focus();
  await page.keyboard.press("Enter");
  await page.getByRole("heading", { name: "Change -1 to 0." }).waitFor();
});

test("the proof starts once the topic exists, however it was created", async () => {
  await open("Build a proof");
  await page.getByText("npx holdfast topic create proof:1:3").waitFor();
  await checkPage("prove");
  const headers = { "Content-Type": "application/json" };
  const body = JSON.stringify({ name: "proof", partitions: 1, replicas: 3, configs: {} });
  assert.ok((await fetch(`${stage.server.url}api/topics`, { method: "POST", headers, body })).ok);
  await untilProved("It exists, with 3 replicas.");
  await go().focus();
  await page.keyboard.press("Enter");
  await page.getByText("| npx holdfast produce proof").waitFor();
});

test("a message can be followed inside the cluster, and its copies have the same bytes", async () => {
  await open("Look inside");
  await go().focus();
  await page.keyboard.press("Enter");
  await page.getByRole("button", { name: "Follow another" }).waitFor();
  assert.equal(await page.locator(".stops li").count(), 12);
  await checkPage("inside");
  for (const name of ["Open the files", "Next"]) {
    await page.keyboard.press("Enter");
    await go().filter({ hasText: name }).waitFor();
  }
  const checksums = await page.locator(".files .mono", { hasText: "checksum" }).allTextContents();
  assert.equal(checksums.length, 3);
  assert.equal(new Set(checksums).size, 1);
  for (const name of ["Send", "Kill broker"]) {
    await page.keyboard.press("Enter");
    await go().filter({ hasText: name }).waitFor();
  }
  for (const index of [0, 1, 2])
    await page.locator(".logs-inside tr").nth(index).getByText("high watermark 1").waitFor();
});

test("the lesson about the cost of copies works even if a broker is down when it starts", async () => {
  await stage.cluster.brokers[1].kill();
  await open("What does it cost?");
  await go().focus();
  await page.keyboard.press("Enter");
  await go().filter({ hasText: "Next" }).waitFor();
  await page.getByRole("row", { name: /^3 / }).getByText("3 ×").waitFor();
  await checkPage("cost");
});

test("at the end of a lesson, its topics are deleted and all brokers are running", async () => {
  await makeTopic(stage.cluster, "orders:1:3");
  await page.getByRole("link", { name: "Back to your message" }).click();
  const operator = await stage.page("topics");
  await operator.getByRole("link", { name: "orders" }).waitFor();
  for (const name of ["mine", "proof", "story", "lesson-line", "breakdown-cost-1", "breakdown-cost-3"])
    await operator.getByRole("link", { name, exact: true }).waitFor({ state: "detached" });
  for (const { state } of stage.cluster.brokers) assert.equal(state, "running");
  await operator.context().close();
  await page.getByRole("link", { name: "Nine ways to learn" }).click();
});

test("cards ask about completed lessons, and work even if the browser cannot store anything", async () => {
  await page.evaluate("localStorage.setItem('holdfast.seen', 'idea'); localStorage.setItem('holdfast.cards', '{')");
  await open("Remember it");
  await page.getByText("are damaged, so the cards start over.").waitFor();
  await page.evaluate("Storage.prototype.setItem = () => { throw new DOMException('', 'QuotaExceededError'); }");
  await go().focus();
  for (const text of ["It was replicated before it was acknowledged.", "Who receives a message first?"]) {
    await page.keyboard.press("Enter");
    await page.getByText(text).waitFor();
  }
  await page.getByText("no storage left").waitFor();
  await checkPage("remember");
  for (let press = 0; press < 2; press++) await page.keyboard.press("Enter");
  await page.getByRole("heading", { name: "You knew 2 of 2." }).waitFor();
});

test("five guesses and a repair can be played with the keyboard, and wrong guesses are listed with the right answers", async () => {
  const press = async (name: string | RegExp, role: "button" | "link" = "button"): Promise<void> => {
    await page.getByRole(role, { name }).focus();
    await page.keyboard.press("Enter");
  };
  const heading = (text: string | RegExp) =>
    page.getByRole("heading", { name: text, level: 1 }).waitFor({ timeout: 30_000 });
  /** Plays the moves by pressing only Enter, because the button that continues keeps the focus. */
  const play = async (moves: readonly Move[]): Promise<void> => {
    await go().focus();
    for (const { say } of moves) {
      await page.keyboard.press("Enter");
      await heading(sentencePattern(say));
    }
  };

  // The previous test disabled the page's storage, so the page is loaded again.
  await page.goto(`${stage.server.url}learn`);
  await press(/^Learn it/, "link");
  await heading("Guess what happens");
  await press("All three");
  await page.getByText("All get it, but not from you").waitFor();
  await checkPage("learn");
  await play(learn.steps.map(({ moves }) => moves[0]));
  await page.getByText(learn.end).waitFor();

  await page.goto(`${stage.server.url}learn`);
  await press(/^Repair a cluster/, "link");
  await heading(failingDisk.title);
  const [begin, [right, trap], end] = failingDisk.steps.map(({ moves }) => moves);
  await play(begin);
  await press(sentencePattern(trap.button));
  await heading(sentencePattern(trap.say));
  await press("Take it back");
  await heading(failingDisk.title);
  await play([begin[0], right, end[0]]);
  await page.getByText(failingDisk.end).waitFor();
  await checkPage("repaired");

  await page.goto(`${stage.server.url}learn`);
  await press(/^What did I get wrong\?/, "link");
  await heading("0 of 1 right on the first try.");
  await page.getByText("Who gets your message first?").waitFor();
  await page.getByText("The leader", { exact: true }).waitFor();
  await checkPage("guesses");
  await press("Delete them");
  await heading("You have not guessed yet.");
});

test("no page logged an error", () => {
  assert.deepEqual(stage.pageErrors, []);
});
