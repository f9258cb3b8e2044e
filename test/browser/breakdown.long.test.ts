import assert from "node:assert/strict";
import { readFile, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, before, test } from "node:test";
import type { Locator, Page } from "playwright-core";
import { describeTopics } from "../../src/admin/topics/topics.ts";
import { serveConsole } from "../../src/console/server/serve.ts";
import type { SavedRun } from "../../src/learn/story/run-file.ts";
import { leaderOf, untilInSync, withAdmin } from "../support/cluster.ts";
import { kafkaTool } from "../support/java.ts";
import { sample, unlessAllVariants } from "../support/variants.ts";
import { axe, lanes, openLab, openTab, predictRead, row, Stage, station } from "./browser.ts";
import { checkPagesAfterEachTest, expect } from "./fixture.ts";
import { checkEachLook } from "./looks.ts";
import { shoot } from "./pages.ts";

// Tests the Breakdown page's story against real broker processes. The tests wait for content on the
// page, never for a fixed time.

let stage: Stage;
let page: Page;
/** A second window, which shows saved runs. */
let other: Page;

checkPagesAfterEachTest();
before(async () => {
  stage = await Stage.open();
  page = await stage.breakdown();
});
after(() => stage.close());

/** Loads the page again, with the controls for experiments, in the window that all tests share. */
async function reopen(): Promise<void> {
  await page.setViewportSize({ width: 1280, height: 900 });
  await page.goto(stage.server.url);
  await page.waitForSelector("[data-feed=live]");
  await openLab(page);
}

function fact(name: string): Locator {
  return page.locator(`[data-fact=${name}]`).first();
}

test("pressing Run shows how the record is parsed, replicated and committed", async () => {
  await page.getByRole("button", { name: "Run", exact: true }).first().click();
  await page.waitForSelector(row(2));
  for (const number of [1, 2, 3]) await page.waitForSelector(station(number));
  await expect(page.locator(station(4, "dark"))).toHaveCount(1);
  await page.getByRole("button", { name: "Show the evidence of step 1" }).click();
  for (const text of [/Connection\s*\d+/, /Correlation id\s*\d+/, /acks\s*all/])
    await expect(page.locator(".evidence").first()).toHaveText(text);
  for (const mark of ["validated", "acknowledged"]) await page.waitForSelector(`[data-journey=${mark}]`);
  await page.waitForSelector("[data-journey=committed]");
  await expect(page.locator("[data-verdict]").first()).toHaveText(/any one broker/);
});

test("the partition state on the page matches the state that the brokers report", async () => {
  await untilInSync(stage.cluster, "breakdown");
  const [topic] = await withAdmin(stage.cluster, (admin) => describeTopics(admin, ["breakdown"]));
  const [partition] = topic.partitions;
  await expect(fact("leader")).toHaveText(String(partition.leader));
  await expect(fact("epoch")).toHaveText(String(partition.leaderEpoch));
  await expect(fact("isr")).toHaveText([...partition.isr].sort().join(", "));
  await expect(fact("hw")).toHaveText("1");
  for (const id of [1, 2, 3]) await expect(page.locator(`[data-end='${id}']`).first()).toHaveText("1");
});

test("the page shows that the record survives a kill -9 of the leader from a shell", async () => {
  const leader = await leaderOf(stage.cluster, "breakdown");
  await expect(page.locator(`[data-lane='${leader}'] code`)).toHaveText(`kill -9 ${stage.cluster.broker(leader).pid}`);
  process.kill(stage.cluster.broker(leader).pid as number, "SIGKILL");
  await page.waitForSelector(row(3));
  await page.waitForSelector(station(5));
  await page.getByRole("button", { name: "Show the evidence of step 3" }).click();
  const evidence = page.locator("tr.evidence-row", { hasText: "Without a leader" });
  await expect(evidence).toHaveText(new RegExp(`${leader}, SIGKILL`));
  await expect(fact("leader")).not.toHaveText(String(leader));

  await page.getByRole("button", { name: "Read it", exact: true }).click();
  await page.waitForSelector(row(4));
  await page.waitForSelector(station(7));
  await page.getByRole("button", { name: "Show the evidence of step 4" }).click();
  await page.getByText("equal to what was sent").first().waitFor();

  await page.getByRole("button", { name: "Read from each" }).click();
  await page.waitForSelector("[data-copies]");
  await expect(page.locator("[data-copies] .good")).toHaveCount(2);
  await shoot(page, "breakdown-failure");

  await lanes(page)
    .getByRole("button", { name: `Start broker ${leader}`, exact: true })
    .click();
  await page.waitForSelector(row(5));
  await untilInSync(stage.cluster, "breakdown");
  await expect(page.locator("[data-tracked='Final']")).toHaveText("Delivered");
  await page.getByRole("button", { name: "Show the evidence of step 5" }).click();
  const back = page.locator("tr.evidence-row", { hasText: `Broker ${leader} caught up` });
  await expect(back).toHaveText(/not truncated.* to 1, [\d.]+ ms after its process started/);
  await shoot(page, "breakdown-whole");
});

test("the timeline can be rewound to a past state and returned to the present", async () => {
  await page.getByRole("button", { name: "One event back" }).click();
  await page.getByRole("button", { name: /In the past/ }).waitFor();
  await page.getByRole("slider").fill("0");
  await page.waitForSelector(row(5, "dark"));
  await page.getByRole("button", { name: "LIVE", exact: true }).click();
  await page.waitForSelector(row(5));
});

test("a saved run can be reopened unless its file is damaged", async () => {
  const saving = page.waitForEvent("download");
  await page.getByRole("button", { name: "Save this run" }).click();
  const path = join(tmpdir(), "run.json");
  await (await saving).saveAs(path);
  other = await stage.breakdown();
  await other.getByRole("button", { name: /Open a run/ }).waitFor();
  await other.getByLabel("A saved run").setInputFiles(path);
  await other.waitForSelector(row(5));
  await other.getByRole("button", { name: /back to LIVE/ }).waitFor();
  const damaged = join(tmpdir(), "damaged.json");
  await writeFile(damaged, (await readFile(path, "utf8")).replace('"events":[', '"events":[{"seq":"x"},'));
  await other.getByLabel("A saved run").setInputFiles(damaged);
  await other.getByText("This saved run is damaged").waitFor();
});

test("the timeline's buttons skip the events that it does not show", async () => {
  const saved: SavedRun = JSON.parse(await readFile(join(tmpdir(), "run.json"), "utf8"));
  const events = saved.events.flatMap((event) => [
    { ...event, seq: 2 * event.seq },
    { kind: "topic", topic: "another", broker: 1, tNs: event.tNs, seq: 2 * event.seq + 1 },
  ]);
  const buffer = Buffer.from(JSON.stringify({ ...saved, events }));
  await other.getByLabel("A saved run").setInputFiles({ name: "run.json", mimeType: "application/json", buffer });
  await expect(other.getByText("This saved run is damaged")).toHaveCount(0);
  const slider = other.getByRole("slider", { name: "Scrub through the events" });
  await slider.fill("0");
  await other.waitForSelector(row(5, "dark"));
  for (const [name, position] of [
    ["One event forward", "1"],
    ["One event forward", "2"],
    ["One event back", "1"],
  ]) {
    await other.getByRole("button", { name }).click();
    await expect(slider).toHaveValue(position);
  }
});

test("a run saved from real brokers can be replayed on either a real or a simulated cluster's page", async () => {
  const path = join(tmpdir(), "run.json");
  for (const address of sample(["", "tab/"])) {
    if (address === "tab/") {
      await other.goto(`${stage.server.url}${address}`);
      await openLab(other);
    }
    await other.getByLabel("A saved run").setInputFiles(path);
    await other.waitForSelector(row(5));
    const slider = other.getByRole("slider", { name: "Scrub through the events" });
    await slider.fill("0");
    await other.waitForSelector(row(5, "dark"));
    await other.getByRole("button", { name: "One event forward" }).click();
    await expect(slider).toHaveValue("1");
    await slider.fill((await slider.getAttribute("max")) ?? "");
    await other.waitForSelector(row(5));
  }
  await other.context().close();
});

test("the quiz explains each answer and links to the relevant step", async () => {
  await openTab(page, "Check yourself");
  const first = page.locator("[data-question='1']");
  await first.getByRole("button", { name: "All brokers up" }).click();
  await first.getByText(/Not quite/).waitFor();
  await first.getByRole("button", { name: "One broker down" }).click();
  await first.getByText(/^Right/).waitFor();
  const third = page.locator("[data-question='3']");
  await third.getByRole("button", { name: "It would be lost immediately" }).click();
  await third.getByText(/^Not quite. The message is lost if that broker's disk is lost/).waitFor();
  await first.getByRole("link", { name: "Show row 3" }).click();
  await page.waitForSelector("[data-panel=steps] tr.is-highlighted[data-row='3']");
  await openLab(page);
});

test("the user's predictions are graded against the actual outcome", async () => {
  await expect(page.locator("[data-guess]")).toHaveCount(0);
  await page.getByRole("button", { name: "Predict first" }).first().click();
  await page.waitForURL(/predict=on/);
  const guess = (kind: string, name: string) =>
    page.locator(`[data-guess=${kind}]`).getByRole("button", { name, exact: true }).click();
  const end = String(await fact("hw").textContent());
  await guess("offset", end);
  await page.locator("[data-guess=offset]").getByText("Now press Run.").waitFor();
  await page.getByRole("button", { name: "Run again" }).click();
  await page.locator("[data-guess=offset]").getByText(`Right. It is at offset ${end}`).waitFor();
  const leader = await fact("leader").textContent();
  await guess("leader", "Nobody");
  await page.getByText(`Now kill broker ${leader}.`).waitFor();
  await lanes(page)
    .getByRole("button", { name: `Kill broker ${leader}`, exact: true })
    .click();
  await page
    .locator("[data-guess=leader]")
    .getByText(/Not quite. Broker \d is the leader in epoch \d+; in sync:/)
    .waitFor();
  await guess("read", "Yes, the same bytes");
  await page.getByRole("button", { name: "Read it", exact: true }).click();
  await page
    .locator("[data-guess=read]")
    .getByText(/Right. Broker \d served offset \d+, below high watermark/)
    .waitFor();
  await openTab(page, "Check yourself");
  await expect(page.locator("[data-score]")).toHaveText(/2 of 3 predictions were right/);
  await openLab(page);
  await lanes(page)
    .getByRole("button", { name: `Start broker ${leader}`, exact: true })
    .click();
  await page.waitForSelector(row(5));
  await untilInSync(stage.cluster, "breakdown");
  await page.getByRole("button", { name: "Predict first" }).first().click();
});

test("an unreplicated record is shown as unavailable until its broker restarts", async () => {
  await page.getByRole("combobox", { name: "topic", exact: true }).selectOption("breakdown-single");
  await page.waitForURL(/breakdown-single/);
  await page.waitForSelector("[data-feed=live]");
  await page.getByRole("button", { name: "Run", exact: true }).first().click();
  await page.waitForSelector(row(2, "amber"));
  await page.waitForSelector("[data-tracked='After step 2'].is-amber");
  await page.locator("[data-verdict=amber]", { hasText: "One replica, on broker" }).waitFor();
  const leader = Number(await fact("leader").textContent());
  await lanes(page)
    .getByRole("button", { name: `Kill broker ${leader}`, exact: true })
    .click();
  await page.waitForSelector(row(3, "red"));
  await page.waitForSelector(station(5, "red"));
  await lanes(page).getByText("The partition is offline: no replica that could lead is running.").waitFor();
  await page.locator("[data-gap]", { hasText: "No leader yet, so no writes." }).waitFor();
  await page.getByRole("button", { name: "Read it", exact: true }).click();
  await page.waitForSelector(row(4, "red"));
  await page.waitForSelector(station(6, "red"));
  await lanes(page)
    .getByRole("button", { name: `Start broker ${leader}`, exact: true })
    .click();
  await page.waitForSelector(row(5));
  await page.getByRole("button", { name: "Read it", exact: true }).click();
  await page.waitForSelector(row(4));
  await page.waitForSelector(station(6));
});

test("a record survives the loss of the quorum and a restart of all brokers", async () => {
  await reopen();
  await page.getByRole("button", { name: "Run", exact: true }).first().click();
  await page.waitForSelector(row(2));
  const leader = await page.textContent("[data-fact=leader]");
  for (const id of ["1", "2", "3"].filter((each) => each !== leader)) {
    await lanes(page)
      .getByRole("button", { name: `Kill broker ${id}`, exact: true })
      .click();
  }
  await page.locator("[data-quorum-lost]", { hasText: "can still be read from a running broker" }).waitFor();
  await page.getByRole("button", { name: "Read from each" }).click();
  await page.locator("[data-copies] .good").waitFor();
  await predictRead(page, "Yes, the same bytes");
  await page.getByRole("button", { name: "Kill all", exact: true }).click();
  await page.locator("[data-quorum-lost]", { hasText: "Nothing can be read until" }).waitFor();
  await page.getByRole("button", { name: "Start all" }).click();
  await untilInSync(stage.cluster, "breakdown");
  await page.getByRole("button", { name: "Read it", exact: true }).click();
  await page.waitForSelector(row(4));
  await page.getByText(/^Right\. .* with the bytes that were sent/).waitFor();
});

test("if the event feed is blocked, the page explains why no step is highlighted", async (t) => {
  await page.route("**/api/events*", (route) => route.abort());
  t.after(() => page.unrouteAll());
  await page.goto(stage.server.url);
  await page.getByText("The event feed is down.").waitFor();
  await openLab(page);
  await page.getByRole("button", { name: "Run", exact: true }).first().click();
  await page.getByText(/The producer got offset \d+\. The event feed is down/).waitFor();
  await expect(page.locator("[data-light=dark][data-row]")).toHaveCount(5);
  await expect(page.locator("[data-light=dark][data-station]")).toHaveCount(7);
});

test("keyboard shortcuts control the page, except while the user types in a field", async () => {
  await reopen();
  await page.keyboard.press("s");
  await page.waitForSelector(row(2));
  const leader = await page.textContent("[data-fact=leader]");
  await page.keyboard.press(leader as string);
  await page.waitForSelector(`[data-lane='${leader}'].is-selected`);
  await page.keyboard.press("k");
  await page.waitForSelector(row(3));
  await page.getByRole("button", { name: "Read it", exact: true }).focus();
  await page.keyboard.press("Enter");
  await page.waitForSelector(row(4));
  await page.keyboard.press("r");
  await page.waitForSelector(row(5));
  await page.keyboard.press("[");
  const past = page.getByRole("button", { name: /In the past/ });
  await past.waitFor();
  // Each key press moves the view forward by one event, and the brokers may report more events
  // meanwhile.
  while ((await past.count()) > 0) await page.keyboard.press("]");
  await page.keyboard.press("p");
  await page.getByRole("button", { name: "Resume", exact: true }).waitFor();
  await page.keyboard.press("p");
  await page.getByRole("button", { name: "Pause display" }).waitFor();
  await page.keyboard.press("?");
  await page.getByRole("dialog", { name: "Keys" }).waitFor();
  await page.keyboard.press("Escape");
  const field = page.getByRole("region", { name: "Producer" }).getByLabel("message");
  await field.fill("");
  await field.pressSequentially("sk1r");
  await expect(field).toHaveValue("sk1r");
  await expect(page.locator(row(5))).toHaveCount(1);
  await page.getByLabel("Single-letter keys").uncheck();
  await page.getByLabel("Single-letter keys").blur();
  await page.keyboard.press("?");
  // The page handles events in order, so it has handled the key once this click shows.
  await page.getByLabel("Single-letter keys").check();
  await expect(page.getByRole("dialog")).toHaveCount(0);
});

test("the Breakdown page is accessible and fits the window at desktop and phone widths", async () => {
  await reopen();
  await page.getByRole("button", { name: "Run", exact: true }).first().click();
  await page.waitForSelector(row(2));
  // Wait for the run to end, because axe would otherwise measure colours that are still changing.
  await page.waitForSelector("section[aria-label='Producer'] > .primary:not(:disabled)");
  await page.getByRole("button", { name: "Predict first" }).first().click();
  await page.locator("[data-guess=offset] button").first().click();
  await page.getByRole("button", { name: "Show the evidence of step 2" }).click();
  await checkEachLook(page, "breakdown", [
    { width: 1280, height: 900, colorScheme: "dark" },
    { width: 1280, height: 900, colorScheme: "light" },
    { width: 390, height: 900, colorScheme: "dark" },
  ]);
});

test("each tab of “What just happened” is at most two screens tall on a phone", async () => {
  // The browser remembers the answers of the test above, whose replies would count too.
  await page.evaluate("localStorage.clear()");
  await page.setViewportSize({ width: 390, height: 844 });
  await page.emulateMedia({ colorScheme: "light" });
  await page.goto(stage.server.url);
  for (const scene of ["write", "break", "read", "kept"]) {
    await page.waitForSelector(`[data-scene=${scene}]`);
    await page.locator(".act .go").click();
  }
  await page.waitForSelector("[data-scene=end]");
  for (const tab of ["Steps", "Evidence", "Check yourself"] as const) {
    await openTab(page, tab);
    await page.waitForSelector(`[data-panel='${tab.split(" ")[0].toLowerCase()}']`);
    const height = Number(await page.evaluate("document.documentElement.scrollHeight"));
    assert.ok(height <= 2 * 844, `${tab} is ${height} pixels high`);
    assert.equal(await axe(page), "", tab);
    assert.equal(await page.evaluate("document.documentElement.scrollWidth - innerWidth"), 0, tab);
    await shoot(page, `happened-${tab}-390`);
  }
  await openTab(page, "Steps");
  await page
    .getByRole("link", { name: /^#\d+$/ })
    .first()
    .click();
  await page.locator("[data-panel=evidence] .is-highlighted").waitFor();
  await page.getByRole("button", { name: "Back to the story" }).click();
  await page.waitForSelector("[data-scene=end]");
});

// test/sim/tab-stage.long.test.ts compares the page with the disks, and test/interop/ runs this tool.
test("Kafka's DumpLogSegments finds the record in every replica that the page lists", {
  skip: unlessAllVariants,
}, async () => {
  await reopen();
  await page.getByRole("region", { name: "Producer" }).getByLabel("message").fill("found by DumpLogSegments");
  await page.getByRole("button", { name: "Run", exact: true }).first().click();
  await page.waitForSelector(row(2));
  await untilInSync(stage.cluster, "breakdown");
  const offset = Number(await page.textContent("[data-fact=hw]")) - 1;
  const named = ((await page.locator("tr[data-row='2']").textContent()) ?? "").match(/Stored on brokers ([\d, and]+)/);
  const replicas = (named?.[1] ?? "").match(/\d+/g) ?? [];
  assert.ok(replicas.length >= 2);
  const folders = replicas.map((id) => join(stage.cluster.broker(Number(id)).plan.dataDir, "breakdown-0"));
  const files = folders.map((folder) => join(folder, "00000000000000000000.log"));
  const text = await kafkaTool("org.apache.kafka.tools.DumpLogSegments", [
    "--files",
    files.join(","),
    "--print-data-log",
  ]);
  const found = text
    .split("\n")
    .filter((line) => line.includes(`offset: ${offset} `) && line.includes("found by Dump"));
  assert.equal(found.length, replicas.length, text);
});

test("the page shows a follower's slow disk or network partition until the fault is healed", async () => {
  await reopen();
  const leader = Number(await page.textContent("[data-fact=leader]"));
  const follower = leader === 1 ? 2 : 1;
  const lane = page.locator(`[data-lane='${follower}']`);
  await lanes(page)
    .getByRole("button", { name: `Slow disk of broker ${follower}`, exact: true })
    .click();
  await lane.getByText("slow disk", { exact: true }).waitFor();
  await page.getByRole("button", { name: `Heal broker ${follower}` }).click();
  await lane.getByText("slow disk", { exact: true }).waitFor({ state: "detached" });
  await lanes(page)
    .getByRole("button", { name: `Partition broker ${follower}`, exact: true })
    .click();
  await lane.getByText("cut off", { exact: true }).waitFor();
  await lane.getByText("out of sync").first().waitFor();
  await page.getByRole("button", { name: `Heal broker ${follower}` }).click();
  await lane.getByText("follower", { exact: true }).first().waitFor();
});

test("the page reconnects after the console's server restarts", async () => {
  const first = await serveConsole(stage.cluster, "127.0.0.1", 0);
  await page.goto(first.url);
  await page.waitForSelector("[data-feed=live]");
  await openLab(page);
  await first.close();
  await page.getByText("The event feed is down.").waitFor();
  const second = await serveConsole(stage.cluster, "127.0.0.1", Number(new URL(first.url).port));
  await page.waitForSelector("[data-feed=live]");
  await page.goto("about:blank");
  await second.close();
});
