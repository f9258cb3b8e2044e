import assert from "node:assert/strict";
import { open, readFile } from "node:fs/promises";
import { join } from "node:path";
import { after, before, test } from "node:test";
import type { Page } from "playwright-core";
import { recordPorts } from "../../src/admin/client/record-ports.ts";
import { serveConsole } from "../../src/console/server/serve.ts";
import { batchBytes, computeCrc } from "../../src/core/protocol/records/batch.ts";
import { until, untilInSync } from "../support/cluster.ts";
import { lanes, row, Stage, station } from "./browser.ts";
import { checkPagesAfterEachTest, expect } from "./fixture.ts";
import { shoot } from "./pages.ts";

// Tests the Breakdown page's amber and red states that do not occur in its story. The tests trigger
// each state on a real cluster.

let stage: Stage;
let page: Page;

checkPagesAfterEachTest();
before(async () => {
  stage = await Stage.open();
  page = await stage.breakdown();
});
after(() => stage.close());

/** Presses a button in the brokers' lanes. The button's name contains the broker's id. */
async function press(name: string): Promise<void> {
  await lanes(page).getByRole("button", { name, exact: true }).click();
}

async function run(message: string): Promise<number> {
  await page.getByRole("region", { name: "Producer" }).getByLabel("message").fill(message);
  await page.locator("section[aria-label=Producer] > .primary").click();
  await page.waitForSelector(row(1));
  return Number(await page.textContent("[data-fact=leader]"));
}

function logOf(broker: number, topic: string): string {
  return join(stage.cluster.broker(broker).plan.dataDir, `${topic}-0`, "00000000000000000000.log");
}

/**
 * Replaces the first letter of `text` in a replica's file. If `forges` is true, also updates the
 * batch's CRC, so that the change cannot be detected.
 */
async function damage(path: string, text: string, forges: boolean): Promise<void> {
  const bytes = new Uint8Array(await readFile(path));
  const at = Buffer.from(bytes).lastIndexOf(text);
  assert.ok(at > 0, `${text} is not in ${path}`);
  bytes[at]++;
  if (forges) {
    const { digest } = await recordPorts();
    let start = 0;
    while (start + batchBytes(bytes, start) <= at) start += batchBytes(bytes, start);
    new DataView(bytes.buffer).setUint32(start + 17, computeCrc(digest, bytes, start));
  }
  const file = await open(path, "r+");
  await file.write(bytes);
  await file.close();
}

test("a restarted follower replaces a corrupt batch with the leader's copy", async () => {
  const leader = await run("bad byte");
  await page.waitForSelector(row(2));
  await untilInSync(stage.cluster, "breakdown");
  const follower = leader === 1 ? 2 : 1;
  await damage(logOf(follower, "breakdown"), "bad byte", false);
  const { pid } = stage.cluster.broker(follower);
  await press(`Restart broker ${follower}`);
  await page.locator(`[data-lane='${follower}'][data-state=running]`, { hasNotText: `kill -9 ${pid}` }).waitFor();
  await untilInSync(stage.cluster, "breakdown");
  await page.getByRole("button", { name: "Read from each" }).click();
  await page.locator("[data-copies] .good").nth(2).waitFor();
  assert.ok((await readFile(logOf(follower, "breakdown"))).includes("bad byte"));
});

test("with too few in-sync replicas, a message is shown in amber, then in red when the producer gives up", async () => {
  await page.getByLabel("min.insync.replicas").selectOption("3");
  await page.getByText("acknowledged with at least 3 in-sync replicas").waitFor();
  const leader = Number(await page.textContent("[data-fact=leader]"));
  const follower = leader === 1 ? 2 : 1;
  await press(`Kill broker ${follower}`);
  await page.locator("[data-fact=isr]", { hasNotText: String(follower) }).waitFor();
  // The producer gives up soon after sending, so the test starts waiting for the amber state first.
  await Promise.all([page.waitForSelector(row(2, "amber")), run("refused")]);
  await page.waitForSelector(row(2, "red"));
  await page.waitForSelector(station(3, "red"));
  await page.waitForSelector("[data-tracked='After step 2'].is-red");
  await page.waitForSelector("[data-tracked-brokers='After step 2'].is-red");
  const producer = page.getByRole("region", { name: "Producer" });
  await producer
    .getByRole("alert")
    .getByText(/NOT_ENOUGH_REPLICAS/)
    .waitFor();
  await expect(page.getByRole("region", { name: "Producer" }).getByLabel("message")).toHaveValue("refused");
  await shoot(page, "refused");
  await press(`Start broker ${follower}`);
  await page.getByLabel("min.insync.replicas").selectOption("1");
  await untilInSync(stage.cluster, "breakdown");
});

test("the page shows a broker as paused until it is resumed", async () => {
  const leader = Number(await page.textContent("[data-fact=leader]"));
  const follower = leader === 1 ? 2 : 1;
  await run("paused");
  await page.waitForSelector(row(2));
  await press(`Pause broker ${follower}`);
  await page.waitForSelector(`[data-lane='${follower}'][data-state=paused].is-down`);
  await page.waitForSelector(row(3));
  await press(`Resume broker ${follower}`);
  await page.waitForSelector(`[data-lane='${follower}'][data-state=running].is-up`);
});

test("the page flags a record that differs from the one it sent, even if the CRC is valid", async () => {
  await page.getByRole("combobox", { name: "topic", exact: true }).selectOption("breakdown-single");
  await page.waitForURL(/breakdown-single/);
  await lanes(page).getByRole("heading", { name: "breakdown-single-0" }).waitFor();
  await page.waitForSelector("[data-feed=live]");
  let leader = 0;
  // A broker would notice that one of a segment's first two batches has another CRC.
  for (const message of ["first", "second", "forged"]) {
    leader = await run(message);
    await until("the record is on disk", 30_000, async () =>
      (await readFile(logOf(leader, "breakdown-single"))).includes(message),
    );
    await page.waitForSelector(row(2, "amber"));
  }
  await damage(logOf(leader, "breakdown-single"), "forged", true);
  await press(`Restart broker ${leader}`);
  await page.waitForSelector(row(5));
  await page.getByRole("button", { name: "Read it", exact: true }).click();
  await page.waitForSelector(row(4, "red"));
  await page.waitForSelector(station(6, "red"));
  await page.waitForSelector("[data-tracked='After step 4'].is-red");
  await page.getByRole("button", { name: "Show the evidence of step 4" }).click();
  await page.locator(".evidence dd", { hasText: "NOT what was sent" }).waitFor();
  await page.getByRole("button", { name: "Read from each" }).click();
  await page.locator("[data-copies] .bad", { hasText: "other bytes" }).waitFor();
  await shoot(page, "forged");
});

test("a read-only console disables the controls that send messages or inject faults", async () => {
  const readOnly = await serveConsole(stage.cluster, "127.0.0.1", 0, { readOnly: true });
  const watching = await stage.breakdown({ server: readOnly });
  await watching.waitForSelector("[data-read-only]");
  await expect(watching.getByRole("button", { name: "Run", exact: true }).first()).toBeDisabled();
  await watching.getByText("Faults cannot be injected here: This console is read-only.").waitFor();
  await expect(lanes(watching).locator("[data-lane]")).toHaveCount(3);
  await expect(lanes(watching).getByRole("button", { name: /^Kill/ })).toHaveCount(0);
  await watching.context().close();
  await readOnly.close();
});

test("the page uses labelled slow motion unless the user prefers reduced motion", async () => {
  const moving = await stage.breakdown({ still: false });
  await moving.getByRole("button", { name: "Run", exact: true }).first().click();
  await moving.locator(".slowed", { hasText: /shown [\d,]+ times slower/ }).waitFor();
  await moving.context().close();
  const still = await stage.breakdown();
  await still.evaluate(
    "new MutationObserver(() => { if (document.querySelector('.slowed')) window.slowed = true; }).observe(document.body, { childList: true, subtree: true })",
  );
  await still.getByRole("button", { name: "Run", exact: true }).first().click();
  await still.waitForSelector(row(2));
  assert.equal(await still.evaluate("window.slowed"), undefined);
  await still.context().close();
});
