#!/usr/bin/env node
// Takes the manual's screenshots from a real cluster of the current build: `node scripts/run.mjs
// build && node scripts/screenshots.mjs`. Requires Chromium, like the browser tests.
import { join } from "node:path";
import { recordPorts } from "../src/admin/client/record-ports.ts";
import { RecordSender } from "../src/admin/records/record-sender.ts";
import { openTab, Stage } from "../test/browser/browser.ts";
import { makeTopic, withAdmin } from "../test/support/cluster.ts";
import { root } from "./build.mjs";

const WIDE = { width: 1600, height: 1000 };
const STAGE = { width: 1280, height: 808 };
const PLAIN = { width: 1280, height: 860 };
const folder = join(root, "docs", "screenshots");

const stage = await Stage.open();
try {
  for (const topic of ["orders:3:3", "payments:6:3", "clicks:12:3"]) await makeTopic(stage.cluster, topic);
  await produceOrders();
  await captureOverview();
  await captureMessages();
  await captureBreakdown();
} finally {
  await stage.close();
}

async function takeScreenshot(page, name, size) {
  await page.setViewportSize(size);
  await page.waitForTimeout(500);
  await page.screenshot({ path: join(folder, `${name}.jpg`), type: "jpeg", quality: 82 });
}

async function withSender(topic, work) {
  await withAdmin(stage.cluster, async (admin) => {
    const sender = new RecordSender(admin, topic, await recordPorts(), 0);
    await sender.open();
    await work(sender);
  });
}

async function produceOrders() {
  const encoder = new TextEncoder();
  const records = Array.from({ length: 40 }, (_, index) => ({
    key: encoder.encode(`customer-${index % 7}`),
    value: encoder.encode(
      JSON.stringify({
        id: 1000 + index,
        total: ((index * 37) % 200) + 0.5,
        status: index % 3 === 0 ? "open" : "paid",
      }),
    ),
    headers: [{ key: encoder.encode("trace"), value: encoder.encode(`7f${index}`) }],
  }));
  await withSender("orders", (sender) => sender.sendTo(0, records));
}

/**
 * Takes a screenshot of the overview, after producing records at a varying rate to fill the charts.
 */
async function captureOverview() {
  const page = await stage.page("overview");
  await withSender("clicks", async (sender) => {
    const end = Date.now() + 25_000;
    for (let sent = 0; Date.now() < end; sent++) {
      const count = 20 + Math.round(15 * Math.sin(sent / 60));
      await sender.sendTo(sent % 12, new Array(count).fill({ key: null, value: new Uint8Array(100) }));
      await page.waitForTimeout(20);
    }
  });
  await takeScreenshot(page, "overview", PLAIN);
  await page.context().close();
}

async function captureMessages() {
  const page = await stage.page("topics?topic=orders&mode=field&search=all&q=json.total%20%3E%20100");
  await page.locator(".records td.value").nth(1).click();
  await page.locator("pre.json").waitFor();
  await takeScreenshot(page, "messages", PLAIN);
  await page.context().close();
}

/**
 * Takes a screenshot of the first page in each theme after the message has been read, and another
 * of the message's journey.
 */
async function captureBreakdown() {
  const page = await openPlayedBreakdown("dark");
  await takeScreenshot(page, "breakdown", STAGE);
  await openTab(page, "Evidence");
  await page.waitForSelector("[data-journey=committed]");
  await page.setViewportSize(WIDE);
  await page.evaluate("document.querySelector('.waterfall').closest('section').scrollIntoView()");
  await takeScreenshot(page, "journey", WIDE);
  await page.getByRole("button", { name: "Back to the story" }).click();
  await page.locator(".act .go").click();
  await page.waitForSelector("[data-scene=end]");
  await page.context().close();
  const light = await openPlayedBreakdown("light");
  await takeScreenshot(light, "breakdown-light", STAGE);
  await light.context().close();
}

async function openPlayedBreakdown(theme) {
  const page = await stage.page("", { theme });
  await page.setViewportSize(STAGE);
  for (const scene of ["write", "break", "read"]) {
    await page.waitForSelector(`[data-scene=${scene}]`);
    await page.locator(".act .go").click();
  }
  await page.waitForSelector("[data-scene=kept]");
  return page;
}
