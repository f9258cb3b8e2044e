import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import type { Page } from "playwright-core";
import { serveConsole } from "../../src/console/server/serve.ts";
import { READ } from "../../src/learn/lessons/code-steps.ts";
import { sample } from "../support/variants.ts";
import { moveResult, Stage } from "./browser.ts";
import { checkPagesAfterEachTest, expect } from "./fixture.ts";
import { checkEachLook, type Look } from "./looks.ts";

// Leaves the course's intended path, and checks that it reports only what happened. The tests share one window.

const LOOKS: readonly Look[] = sample<Look>([
  { width: 390, height: 844, colorScheme: "dark" },
  { width: 1280, height: 800, colorScheme: "light" },
  { width: 390, height: 844, colorScheme: "light" },
  { width: 1280, height: 800, colorScheme: "dark" },
]);

let stage: Stage;
let page: Page;

checkPagesAfterEachTest();
before(async () => {
  stage = await Stage.open();
  page = await stage.page();
});
after(() => stage.close());

const open = (path = "") => page.goto(`${stage.server.url}${path}`);
const scene = (name: string) => page.waitForSelector(`[data-scene='${name}']`);
const go = () => page.locator(".act .go");

/** Makes the second click of a double click. It may come after the first one has changed the page. */
async function clickAgain(): Promise<void> {
  await go().hover();
  await page.mouse.down({ clickCount: 2 });
  await page.mouse.up({ clickCount: 2 });
}

async function checkRecap(killed: string): Promise<void> {
  await expect(page.locator(".recap .send-line")).toContainText('"My own words"');
  await expect(page.locator(".recap [data-row][data-light=lit]")).toHaveCount(5);
  await expect(page.locator("[data-row='3']")).toContainText(`One broker down (broker ${killed})`);
  await expect(page.locator("[data-row='3']")).toContainText(/Brokers \d and \d still have it/);
  await expect(page.locator(".recap")).toContainText(`Broker ${killed}, the leader, failed.`);
  await expect(page.locator(".transcript-text p").first()).toContainText("A producer sends 12 bytes");
  await expect(page.locator("#quiz .question")).toHaveCount(3);
}

test("after one more message, the recap is about the learner's message, also after a reload", async () => {
  await scene("write");
  await expect(page.getByLabel("Your message")).toBeFocused();
  await page.keyboard.type("My own words");
  await page.keyboard.press("Enter");
  await scene("break");
  const [killed] = /\d/.exec(await go().innerText()) ?? [""];
  for (const name of ["read", "kept"]) {
    await page.keyboard.press("Enter");
    await scene(name);
  }
  for (const key of ["Tab", "Enter"]) await page.keyboard.press(key);
  await expect(page.getByLabel("Your message")).toBeFocused();
  for (const name of ["missed", "end"]) {
    await page.keyboard.press("Enter");
    await scene(name);
  }
  await checkRecap(killed);
  await checkEachLook(page, "outcomes-recap", LOOKS);
  await page.keyboard.press("Enter");
  for (const key of ["Tab", "Enter"]) await page.keyboard.press(key);
  await expect(page.locator("#quiz .is-wrong")).toHaveCount(1);
  await page.reload();
  await page.getByRole("button", { name: "Your last table and quiz" }).press("Enter");
  await checkRecap(killed);
  await checkEachLook(page, "outcomes-review", LOOKS);
});

test("the first wrong answer in the quiz is listed among the mistakes", async () => {
  await page.locator("#quiz").getByRole("button", { name: "One broker down" }).click();
  await open("learn?way=guesses");
  await expect(page.locator("h1")).toHaveText("0 of 1 right on the first try.");
  await expect(page.locator(".guesses dd b")).toHaveText(["All brokers up", "One broker down"]);
  await checkEachLook(page, "outcomes-guesses", LOOKS);
  await page.getByRole("link", { name: "Play “Kill the leader” again" }).click();
  await scene("write");
  await expect(page.getByRole("alert")).toHaveCount(0);
});

test("a double click takes one step, although the button is ready for the next", async () => {
  const changes: string[] = [];
  page.on("request", (request) => {
    if (request.method() === "POST") changes.push(new URL(request.url()).pathname);
  });
  await go().dblclick();
  await scene("break");
  await clickAgain();
  await open("?chapter=why");
  assert.deepEqual(changes, ["/api/run"]);
  await go().dblclick();
  await expect(page.locator(".pips")).toHaveText(/^Step 2 /);
  await open("learn?way=remember");
  await go().dblclick();
  await expect(go()).toHaveText(/^I knew it/);
});

test("opening the challenge completes no chapter", async () => {
  await open("learn?way=challenge");
  await page.getByRole("heading", { name: "Can you lose an acknowledged message?" }).waitFor();
  await open("learn");
  await expect(page.locator(".path .is-done b")).toHaveText(["Kill the leader"]);
});

test("while the next chapter loads, the previous one is not shown", async () => {
  await open("?chapter=twice");
  await page.locator(".chapter-header", { hasText: "Sent twice" }).waitFor();
  const created = Promise.withResolvers<void>();
  await page.route("**/api/chapter", (route) => created.promise.then(() => route.continue()), { times: 1 });
  await page.evaluate("history.pushState(null, '', '/?chapter=early')");
  await expect(page.locator(".scene")).toHaveCount(0);
  created.resolve();
  await page.locator(".chapter-header", { hasText: "Acknowledged too early" }).waitFor();
  await go().click();
  await moveResult(page, "All three replicas have it.").waitFor();
  await go().click();
  await moveResult(page, "The message was acknowledged, but no other replica has it.").waitFor();
});

test("“Write code” counts only the messages that the learner's consumer has handled", async () => {
  const run = async (code: string): Promise<void> => {
    await page.getByLabel("Your lines").fill(code);
    await page.keyboard.press("Control+Enter");
  };
  const goOn = async (): Promise<void> => {
    await page.locator(".proof.good").waitFor();
    await go().press("Enter");
  };
  const sendTen = 'for (let n = 0; n < 10; n++) await producer.send("mine", "more");';
  await open("learn?way=code");
  await expect(go()).toHaveText(/^Run/);
  await run('await producer.send("mine", "first")');
  await goOn();
  await run('await producer.send("mine", "second", { acks: 0 })');
  await goOn();
  await run(sendTen);
  await page.getByText("10 of 20").waitFor();
  await page.locator(".brokers li", { hasText: "leader" }).getByRole("button").click();
  await page.locator(".brokers .is-dead").waitFor();
  await run(sendTen);
  await goOn();
  await run(READ.replace(", fromBeginning: true", ""));
  await page.getByText("subscribe with fromBeginning: true").waitFor();
  await checkEachLook(page, "outcomes-from-end", LOOKS);
  await run(READ.replace("message.value", "mesage.value"));
  await page.getByText("mesage is not defined").waitFor();
  await expect(page.locator(".proof")).toHaveText(/^0 of 22 messages were read\..* crashed/);
  await expect(go()).toHaveText(/^Run/);
  await checkEachLook(page, "outcomes-crash", LOOKS);
  await run(READ);
  await expect(page.locator(".proof.good")).toHaveText(/^All 22 messages/);
  await expect(page.locator(".output li")).toHaveText(["first", "second", ...Array(20).fill("more")]);
});

test("the commands of “Build a proof” name the cluster", async () => {
  await open("learn?way=prove");
  await expect(page.locator(".commands")).toContainText(/topic create proof:1:3 --bootstrap-server \S+/);
  for (const { plan } of stage.cluster.brokers) await expect(page.locator(".commands")).toContainText(`:${plan.port}`);
  await checkEachLook(page, "outcomes-prove", LOOKS);
});

test("a read-only console says why nothing can be sent", async () => {
  const server = await serveConsole(stage.cluster, "127.0.0.1", 0, { readOnly: true });
  try {
    await page.goto(server.url);
    await expect(go()).toBeDisabled();
    await expect(page.locator(".note")).toContainText("This console is read-only, so it cannot send");
    await checkEachLook(page, "outcomes-read-only", LOOKS);
    await page.getByRole("link", { name: "Play with simulated brokers" }).click();
    await expect(go()).toBeEnabled();
  } finally {
    await page.goto("about:blank");
    await server.close();
  }
});
