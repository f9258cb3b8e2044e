import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { after, before, test } from "node:test";
import { promisify } from "node:util";
import type { Page } from "playwright-core";
import { type Move, movesOf } from "../../src/learn/chapters/chapter.ts";
import { learn } from "../../src/learn/chapters/learn.ts";
import { failingDisk } from "../../src/learn/chapters/repair.ts";
import { SEND } from "../../src/learn/lessons/code-steps.ts";
import { makeTopic } from "../support/cluster.ts";
import { repositoryRoot } from "../support/repository.ts";
import { sample } from "../support/variants.ts";
import { moveResult, Stage, sentencePattern } from "./browser.ts";
import { checkPagesAfterEachTest, expect } from "./fixture.ts";
import { checkEachLook } from "./looks.ts";

// Tests the lessons on a phone-sized screen, using only the keyboard. The tests share one page.

let stage: Stage;
let page: Page;

checkPagesAfterEachTest();
before(async () => {
  stage = await Stage.open();
  page = await stage.page("learn?way=nowhere", { width: 390, height: 844, theme: "light" });
});
after(() => stage.close());

/** Returns the button that continues the lesson. It stays in place and keeps the focus. */
const go = () => page.locator(".act .go");
const untilProved = (text: string | RegExp) => page.locator(".proof.good", { hasText: text }).waitFor();

/** Replaces the code in the editor, and runs it. */
async function run(code: string): Promise<void> {
  await page.getByLabel("Your lines").fill(code);
  await page.keyboard.press("Control+Enter");
}

const unfold = (title: string) => page.locator("summary", { hasText: title }).press("Enter");

async function open(name: string): Promise<void> {
  await unfold("Other ways to learn");
  await page.getByRole("link", { name: new RegExp(`^${name.replace("?", "\\?")}`) }).focus();
  await page.keyboard.press("Enter");
  await page.locator(".way-name", { hasText: name }).waitFor();
  // The previous lesson's button stays in the document, but hidden, until the new lesson's code has
  // loaded.
  await go().waitFor();
}

/**
 * Asserts that the page fits the window's width, and that axe finds no problems in either theme.
 */
async function checkPage(name: string): Promise<void> {
  const looks = (["light", "dark"] as const).map((colorScheme) => ({ width: 390, height: 844, colorScheme }));
  await checkEachLook(page, `learn-${name}`, looks);
}

/** Asserts that the main button keeps its distance from the answers above it on a wide screen. */
async function checkButtonDistance(): Promise<void> {
  await page.setViewportSize({ width: 1280, height: 800 });
  const [question, button] = [await page.locator(".guess").boundingBox(), await go().boundingBox()];
  assert.ok(question !== null && button !== null && button.y - (question.y + question.height) >= 12);
}

test("a link to an unknown lesson shows an error", async () => {
  await page.getByRole("heading", { name: "There is no lesson called “nowhere”." }).waitFor();
  await checkPage("nowhere");
});

test("the protocols lesson shows a killed consumer's partitions as unowned under both group protocols", async () => {
  await open("One death, two protocols");
  await go().focus();
  await page.keyboard.press("Enter");
  await page.locator("[data-phase=shared]").waitFor();
  await page.keyboard.press("Enter");
  // test/sim/tab-protocols.slow.test.ts covers the takeover of the partitions, which happens after 45
  // seconds.
  for (const protocol of ["classic", "consumer"])
    await page.locator(`[data-protocol=${protocol}] .is-orphan`).nth(1).waitFor();
  await checkPage("protocols");
});

test("the coding lesson runs the learner's code and reports its errors", async () => {
  await open("Write code");
  const lines = page.getByLabel("Your lines");
  await lines.focus();
  await page.keyboard.press("Control+Enter");
  await untilProved(/Broker \d acknowledged it.* is 0\./);
  await page.getByRole("button", { name: "Run again" }).press("Enter");
  await untilProved(/Broker \d acknowledged it.* is 1\./);
  await expect(page.locator(".next-chapter a")).toBeHidden();
  await checkPage("code");
  await lines.fill("const one = 1;\nwhile (one === 1) {}");
  await page.keyboard.press("Control+Enter");
  await page.getByText("This loop never ends, so your code was stopped.").waitFor();
  await expect(page.locator("#line-problem")).toHaveText(/^Line 2:/);
  await lines.fill("nobody();");
  await page.keyboard.press("Control+Enter");
  await page.getByText("nobody is not defined.").waitFor();
  await go().focus();
  await page.keyboard.press("Enter");
  await page.getByRole("heading", { name: "Change acks from -1 to 0." }).waitFor();
});

test("the coding lesson accepts producer.send(topic, message), and its copy runs with kafkajs", async () => {
  await run('\nproducer.send("mine", 42)');
  await expect(page.locator("#line-problem")).toHaveText(/^Line 2: A message must be a string.* 42/);
  await run('await producer.send("other", "hello")');
  await page.getByText("the lesson watches only “mine”").waitFor();
  await run("producer.send(topic, message)");
  await page.getByText("That message was acknowledged.").waitFor();
  await run('await producer.send("mine", "hello", { acks: 0 })');
  await untilProved("The message was stored anyway");

  await page.getByLabel("Your lines").fill("console.log((await producer.send(topic, message))[0].baseOffset)");
  await page.context().grantPermissions(["clipboard-read", "clipboard-write"]);
  await page.getByRole("button", { name: "Copy for kafkajs" }).press("Enter");
  await page.getByRole("button", { name: "Copied" }).waitFor();
  const code = `${await page.evaluate<string>("navigator.clipboard.readText()")}await producer.disconnect();`;
  const options = { cwd: repositoryRoot() };
  const { stdout } = await promisify(execFile)(process.execPath, ["--input-type=module", "-e", code], options);
  assert.match(stdout, /^4$/m);
});

test("the coding lesson lists what its consumer read, and says that acks 0 was not acknowledged", async () => {
  await run(SEND.replace("acks: -1", "acks: 0"));
  await expect(page.locator(".beside li")).toHaveText([/sent, but not acknowledged$/]);
  await go().press("Enter");
  // Two runs, so that the leader dies between the messages however slow the machine is.
  await run('for (let n = 1; n <= 10; n++) await producer.send("mine", "hello " + n);');
  await page.getByText("10 of 20").waitFor();
  await page.locator(".brokers li", { hasText: "leader" }).getByRole("button").press("Enter");
  await page.locator(".brokers .is-dead").waitFor();
  await run('for (let n = 11; n <= 20; n++) await producer.send("mine", "hello " + n);');
  await untilProved(/20 messages/);
  await go().press("Enter");
  await page.getByRole("button", { name: "Show consumer code" }).press("Enter");
  await page.keyboard.press("Enter");
  const numbered = Array.from({ length: 20 }, (_, index) => `hello ${index + 1}`);
  await expect(page.locator(".output li")).toHaveText([...Array(6).fill("hello"), ...numbered]);
  await untilProved("All 26 messages");
  await checkPage("consumer");
  await go().press("Enter");
  await expect(page.locator(".told")).toHaveText(/With acks: -1, each .* With acks: 0, nothing was acknowledged/);
  await expect(page.locator(".next-chapter a")).toBeVisible();
});

test("the “Build a proof” lesson detects a topic that is created outside the lesson", async () => {
  await open("Build a proof");
  await page.getByText(/^(npx --no-install )?holdfast topic create proof:1:3 --bootstrap-server \S+$/).waitFor();
  await checkPage("prove");
  const headers = { "Content-Type": "application/json" };
  const body = JSON.stringify({ name: "proof", partitions: 1, replicas: 3, configs: {} });
  assert.ok((await fetch(`${stage.server.url}api/topics`, { method: "POST", headers, body })).ok);
  await untilProved("It exists, with 3 replicas.");
  await go().focus();
  await page.keyboard.press("Enter");
  await page.getByText(/\| (npx --no-install )?holdfast produce proof --bootstrap-server \S+$/).waitFor();
});

test("the “Look inside” lesson shows that all replicas of a message have the same checksum", async () => {
  await open("Look inside");
  await go().focus();
  await page.keyboard.press("Enter");
  await page.getByRole("button", { name: "Follow another" }).waitFor();
  await go().filter({ hasText: "Next" }).waitFor();
  await page.locator(".stops li").nth(11).waitFor();
  await expect(page.locator(".stops li")).toHaveCount(12);
  await checkButtonDistance();
  await checkPage("inside");
  for (const name of ["Open the files", "Next"]) {
    await page.keyboard.press("Enter");
    await go().filter({ hasText: name }).waitFor();
  }
  const checksums = page.locator(".files .mono", { hasText: "checksum" });
  await expect(checksums).toHaveCount(3);
  await expect.poll(async () => new Set(await checksums.allTextContents()).size).toBe(1);
  for (const name of ["Send", "Kill broker"]) {
    await page.keyboard.press("Enter");
    await go().filter({ hasText: name }).waitFor();
  }
  for (const index of [0, 1, 2])
    await page.locator(".logs-inside tr").nth(index).getByText("high watermark 1").waitFor();
  await expect(page.locator(".logs-inside li").first().locator("> *")).toHaveText([
    "Everybody has this.",
    "offset 0 · leader epoch 0",
  ]);
});

test("the lesson about the cost of replication works even if a broker is down at the start", async () => {
  await stage.cluster.brokers[1].kill();
  await open("What does it cost?");
  await go().focus();
  await page.keyboard.press("Enter");
  await go().filter({ hasText: "Next" }).waitFor();
  await page.getByRole("row", { name: /^3 / }).getByText("3 ×").waitFor();
  await checkButtonDistance();
  await checkPage("cost");
});

test("leaving a lesson deletes its topics and leaves all brokers running", async () => {
  await makeTopic(stage.cluster, "orders:1:3");
  await page.getByRole("link", { name: "Back to the story" }).click();
  const operator = await stage.page("topics");
  await operator.getByRole("link", { name: "orders" }).waitFor();
  for (const name of ["mine", "proof", "story", "lesson-line", "breakdown-cost-1", "breakdown-cost-3"])
    await operator.getByRole("link", { name, exact: true }).waitFor({ state: "detached" });
  for (const { state } of stage.cluster.brokers) assert.equal(state, "running");
  await operator.context().close();
  await page.getByRole("link", { name: "All chapters" }).click();
});

test("flashcards work even if the browser's storage is damaged or full", async () => {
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

test("the guessing and repair lessons can be completed with the keyboard", async () => {
  const press = async (name: string | RegExp, role: "button" | "link" = "button"): Promise<void> => {
    await page.getByRole(role, { name }).focus();
    await page.keyboard.press("Enter");
  };
  const heading = (text: string | RegExp) => page.getByRole("heading", { name: text, level: 1 }).waitFor();
  /**
   * Plays the moves by pressing only Enter, which works because the main button keeps the focus.
   */
  const play = async (moves: readonly Move[]): Promise<void> => {
    await go().focus();
    for (const { say } of moves) {
      await page.keyboard.press("Enter");
      await moveResult(page, say).waitFor();
    }
  };

  // The previous test disabled the page's storage, so the page is loaded again.
  await page.goto(`${stage.server.url}learn`);
  await press(/^Guess what happens/, "link");
  await heading("Who gets your message first?");
  await page.keyboard.press("1");
  const [firstMove, ...laterMoves] = learn.steps;
  await play([firstMove]);
  await page.getByText("All get it, but not from you").waitFor();
  await checkPage("learn");
  await press("Next question");
  await heading(sentencePattern(laterMoves[0].ask ?? ""));
  // The later moves kill and restart brokers, as the repair below does.
  const moves = sample(laterMoves);
  await play(moves);
  if (moves.length === laterMoves.length) await page.getByText(learn.end).waitFor();

  await page.goto(`${stage.server.url}learn`);
  await unfold("Repair a cluster");
  await press(/^A failing disk/, "link");
  await heading(failingDisk.title);
  const [begin, [right, trap], end] = failingDisk.steps.map(movesOf);
  await play(begin);
  await press(sentencePattern(trap.button));
  await heading(sentencePattern(trap.say));
  await press("Undo it, and start again");
  await heading(failingDisk.title);
  await play([begin[0], right, end[0]]);
  await page.getByText(failingDisk.end).waitFor();
  await expect(page.locator(".topic")).toHaveText(/lesson-sixty.*lesson-safe/);
  await expect(page.locator("[data-copy] .tile")).toHaveText(Array(3).fill(/Only copy\./));
  await expect(page.locator(".cast .lost")).toHaveCount(1);
  await checkPage("repaired");

  await page.goto(`${stage.server.url}learn`);
  await unfold("Other ways to learn");
  await press(/^What did I get wrong\?/, "link");
  await heading("0 of 1 right on the first try.");
  await page.getByText("Who gets your message first?").waitFor();
  await page.getByText("The leader", { exact: true }).waitFor();
  await checkPage("guesses");
  await press("Delete them");
  await heading("You have not guessed yet.");
});
