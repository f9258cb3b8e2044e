import { after, before, test } from "node:test";
import type { Locator, Page } from "playwright-core";
import { Stage } from "./browser.ts";
import { checkPagesAfterEachTest, expect } from "./fixture.ts";
import { checkEachLook, type Look } from "./looks.ts";

const LOOKS: readonly Look[] = [
  { width: 1280, height: 800, colorScheme: "dark" },
  { width: 390, height: 844, colorScheme: "light" },
  { width: 1280, height: 800, colorScheme: "light" },
  { width: 390, height: 844, colorScheme: "dark" },
];

let stage: Stage;

checkPagesAfterEachTest();
before(async () => {
  stage = await Stage.open();
});
after(() => stage?.close());

const counter = (page: Page, name: string): Locator => page.locator(`[data-count=${name}]`);

async function press(page: Page, name: string): Promise<void> {
  await page.locator(".scene[aria-busy=false]").waitFor();
  await page.getByRole("button", { name, exact: true }).press("Enter");
}

/** Waits until a counter has risen by `amount`. */
async function rises(page: Page, name: string, amount: number): Promise<void> {
  const value = async (): Promise<number> => Number(await counter(page, name).textContent());
  const start = await value();
  await expect.poll(value).toBeGreaterThanOrEqual(start + amount);
}

/** Asserts that one of the three brokers is drawn as failed, and that no wire crosses a part of it, or a button. */
async function checkWires(page: Page): Promise<void> {
  await expect(page.locator(".flow-card")).toHaveCount(2);
  await expect(page.locator("[data-fault]")).toHaveCount(4);
  const crossed = await page.evaluate(`{
    const boxes = (selector) => [...document.querySelectorAll(selector)].map((each) => each.getBoundingClientRect());
    boxes("[data-fault], .flow button").filter((a) => boxes(".flow-wire").some((b) =>
      a.left + 1 < b.right && b.left + 1 < a.right && a.top + 1 < b.bottom && b.top + 1 < a.bottom)).length
  }`);
  expect(crossed).toBe(0);
}

/** Asserts that the footer covers neither the counters nor the picture. */
async function checkFooter(page: Page): Promise<void> {
  const footer = await page.locator(".flow-fold").boundingBox();
  for (const selector of [".flow-counters", ".flow"]) {
    const box = await page.locator(selector).boundingBox();
    expect(Number(box?.y) + Number(box?.height), selector).toBeLessThanOrEqual(Number(footer?.y));
  }
}

test("the chapter is played with the keyboard: a third stops, a leader and a member move, and keys keep their order", async () => {
  const page = await stage.page("?chapter=cluster");
  const step = async (heading: RegExp, ...keys: string[]): Promise<void> => {
    await expect(page.locator("h1")).toHaveText(heading);
    for (const key of keys) await page.keyboard.press(key);
  };
  await step(/split into three partitions/);
  await expect(page.locator(".flow")).not.toContainText(/lag|committed/);
  await page.keyboard.press("Enter");
  await step(/How much traffic stops/, "2", "Enter");
  await step(/Only a third/);
  await expect(page.getByText("Your guess “A third” was right.")).toBeVisible();
  await rises(page, "read", 4);
  await expect(page.locator("[data-lane]")).toHaveText([/keys/, /\d waiting for broker 2/, /keys/]);
  await checkEachLook(page, "cluster-third", LOOKS);
  await step(/Only a third/, "Enter");
  await step(/waiting messages have arrived/, "Enter");
  await step(/every broker has every partition/, "Enter");
  await step(/dies again/, "1", "Enter");
  await step(/Broker 3 now leads partition 1/);
  await expect(page.locator(".told")).toHaveText(
    /simulated.*real.*was wrong.*in the first crash.*Apache Kafka differs.*9 seconds/,
  );
  await expect(page.locator(".flow-wire.is-copy")).toHaveCount(3);
  await checkEachLook(page, "cluster-failover", LOOKS, async () => {
    await checkWires(page);
    await checkFooter(page);
  });
  await page.keyboard.press("Enter");
  await step(/Ben crashes/, "Enter");
  await step(/(Ann|Eve) has taken over/, "Enter");
  await step(/Joe has been given a partition/, "Enter");
  await step(/Joe is falling behind/);
  await expect(page.locator(".lede")).toHaveText(/^His lag is now \d+ messages/);
  await expect(page.locator(".is-reader:has(.flow-lag .warn)")).toHaveText(/^Joe slow.*committed \d+ lag \d+$/);
  const [joe, ...others] = await page.evaluate<number[]>(
    `[".warn", "strong:not(.warn)"].flatMap((each) =>
      [...document.querySelectorAll(".flow-lag " + each + " [data-lag]")].map((lag) => Number(lag.textContent)))`,
  );
  expect(joe).toBeGreaterThan(Math.max(...others));
  await checkEachLook(page, "cluster-lag", LOOKS);
  await page.keyboard.press("Enter");
  await step(/Joe has caught up/, "Enter");
  await step(/Each key has kept its order/);
  await expect(counter(page, "lost")).toHaveText("0");
  await checkEachLook(page, "cluster-order", LOOKS);
  await page.keyboard.press("Enter");
  await step(/Can you lose an acknowledged message/, "Enter");
  await expect(page.locator(".flow-meanings")).toHaveText(/min.insync.replicas is how many.*Racks are groups/);
  await checkEachLook(page, "cluster-challenge", LOOKS);
  await page.getByRole("link", { name: "Next chapter: Guess what happens" }).press("Enter");
  await expect(page.locator(".chapter-header b")).toHaveText("Guess what happens");
  await page.goto(`${stage.server.url}learn?way=guesses`);
  await expect(page.locator(".guesses li")).toHaveText([/dies again.*It stays down.*A whole cluster, alive/]);
  await expect(page.locator(".next-chapter")).toContainText("1 of 25 chapters done");
  await page.context().close();
});

test("with safe settings, cutting off one leader and wiping another loses nothing", async () => {
  const page = await stage.page("?chapter=cluster&mode=sandbox");
  await press(page, "Cut off broker 1");
  await expect(page.locator("[data-role='out of sync']")).toHaveCount(3);
  await press(page, "Wipe broker 2");
  await expect(page.getByRole("button", { name: "Wipe broker 3" })).toBeDisabled();
  await press(page, "Connect broker 1");
  await press(page, "Start broker 2");
  await expect(page.locator("[data-role=follower]")).toHaveCount(6);
  await rises(page, "read", 5);
  await expect(page.locator("h1")).toHaveText(/Nothing is lost/);
  await expect(counter(page, "lost")).toHaveText("0");
  await page.context().close();
});

test("with acks=1, a cut-off leader loses a message, which the page explains and a link reproduces", async () => {
  const page = await stage.page("?chapter=cluster&mode=sandbox");
  await page.getByRole("combobox", { name: "acks", exact: true }).selectOption("1");
  await press(page, "Cut off broker 1");
  const reason = /You lost \d.*With acks=1, broker 1 acknowledged [DF]\d+ .* broker 2 became the leader without it/;
  await expect(page.locator(".told")).toHaveText(reason);
  await expect(page.locator(".flow-lost")).toHaveText(/^[DF]\d+Partition 0, offset \d+/);
  await expect(page.locator(".flow-cell:has(.is-lost)")).toHaveText(/^Broker 1: \d+ lost/);
  await checkEachLook(page, "cluster-lost", LOOKS, () => checkWires(page));

  await page.context().grantPermissions(["clipboard-read", "clipboard-write"]);
  await press(page, "Copy a link to this run");
  await page.getByText("Link copied").waitFor();
  const lost = String(await page.locator(".flow-lost s").textContent());
  const link = await page.evaluate<string>("navigator.clipboard.readText()");
  await page.goto(link);
  await page.locator("[data-compared=equal]").waitFor();
  await expect(page.locator(".flow-lost s")).toHaveText(lost);
  await page.goto(link.replace("-cut-", "-kill-"));
  await page.locator("[data-compared=different]").waitFor();
  await page.goto(link.replace("-cut-1", "-cut-9"));
  await expect(page.getByRole("alert")).toContainText('is "9", but must be one of 1, 2, 3.');
  await page.context().close();
});

test("the sandbox adds and slows down consumers, at a chosen speed, and steps back", async () => {
  const page = await stage.page("?chapter=cluster&mode=sandbox", { height: 800 });
  await expect(page.getByRole("button", { name: "Pause" })).toBeInViewport({ ratio: 1 });
  await page.getByLabel("Speed").selectOption("4");
  await press(page, "Add a consumer");
  await expect(page.locator(".flow-others")).toContainText(/Joe\s*idle/);
  await press(page, "Slow down Ann");
  const lag = page.locator(".is-reader", { hasText: "Ann" }).locator("[data-lag]");
  await expect.poll(async () => Number(await lag.textContent())).toBeGreaterThan(15);
  await press(page, "Back 2 s");
  await page.locator(".scene.is-paused[aria-busy=false]").waitFor();
  const sent = Number(await counter(page, "sent").textContent());
  await press(page, "Back 2 s");
  await expect(counter(page, "sent")).toHaveText(String(sent - 10));
  await checkEachLook(page, "cluster-consumers", LOOKS);
  await page.context().close();
});

test("the chapter about the quorum shows an election's timeout, votes and new epoch", async () => {
  const page = await stage.page("?chapter=quorum");
  await page.getByRole("button", { name: "Watch an election" }).waitFor();
  await checkEachLook(page, "quorum", LOOKS);
  await page.getByRole("button", { name: "Watch an election" }).press("Enter");
  const dialog = page.getByRole("dialog");
  const leader = dialog.locator("[data-role=leader]");
  const epoch = Number(await leader.locator("[data-epoch]").textContent());
  const next = dialog.getByRole("button", { name: "Next" });
  for (const text of [/loses power/, /times out/, /votes for itself/, /gives its only vote/, /has two of three/])
    while (!text.test(String(await dialog.getByRole("status").textContent()))) await next.click();
  await expect(leader.locator("[data-epoch], [data-votes]")).toHaveText([String(epoch + 1), "2 of 3"]);
  await expect(dialog.locator(".election-messages span")).toHaveText(["I lead (lost)", "I lead"]);
  await checkEachLook(page, "election", LOOKS);
  await page.keyboard.press("Escape");
  await expect(page.getByRole("button", { name: "Watch an election" })).toBeFocused();
  await page.context().close();
});
