import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, before, test } from "node:test";
import type { Page } from "playwright-core";
import { until } from "../support/cluster.ts";
import { unlessAllVariants } from "../support/variants.ts";
import { axe, openLab, predictRead, row, Stage, station } from "./browser.ts";
import { checkPagesAfterEachTest, expect } from "./fixture.ts";
import { checkEachLook } from "./looks.ts";
import { shoot } from "./pages.ts";
import { loseRecordByHand, playUncleanElection } from "./scenarios.ts";

// Tests the experiments that lose data on purpose. The main cluster's data is persistent, so the
// experiments run only on a scratch cluster.

let stage: Stage;
let page: Page;
let directory = "";

checkPagesAfterEachTest();
before(async () => {
  directory = await mkdtemp(join(tmpdir(), "holdfast-kept-"));
  stage = await Stage.open({ dataDir: join(directory, "data") });
  page = await stage.breakdown();
});
after(async () => {
  await stage.close();
  await rm(directory, { recursive: true, force: true });
});

async function post(path: string, body: object): Promise<number> {
  const headers = { "Content-Type": "application/json" };
  const response = await fetch(new URL(path, stage.server.url), {
    method: "POST",
    headers,
    body: JSON.stringify(body),
  });
  return response.status;
}

async function directoriesOfScratch(): Promise<string[]> {
  const response = await fetch(new URL("/scratch/api/status", stage.server.url));
  const { processes } = (await response.json()) as { processes: { dataDir: string }[] };
  return processes.map(({ dataDir }) => dataDir);
}

async function press(name: string | RegExp): Promise<void> {
  await page.getByRole("button", { name }).first().click();
}

test("destructive experiments are disabled on a cluster with persistent data", async () => {
  await expect(page.getByRole("button", { name: "Kill all and wipe" })).toBeDisabled();
  assert.equal(await post("/api/fault", { verb: "wipe", broker: 1 }), 409);
  assert.equal(await post("/api/experiment/stale", {}), 409);
  assert.equal(await post("/api/experiment/unclean", { topic: "breakdown-stale", partition: 0 }), 409);
  assert.equal(await post("/api/experiment/erase", { topic: "lesson-empty", broker: 1 }), 409);
  assert.ok(existsSync(join(stage.cluster.broker(1).plan.dataDir, "meta.properties")));
});

test("with acks=0 the record is stored but not acknowledged", async () => {
  await page.getByLabel("acks").selectOption("0");
  await page.getByRole("button", { name: "Run", exact: true }).first().click();
  await page.getByText("With acks=0 there is no response").waitFor();
  await page.waitForSelector(row(2));
  await expect(page.locator("[data-journey=acknowledged]")).toHaveCount(0);
  await page.getByLabel("acks").selectOption("-1");
});

test("min.insync.replicas can be changed on the page", async () => {
  await page.getByLabel("min.insync.replicas").selectOption("3");
  await page.getByText("acknowledged with at least 3 in-sync replicas").waitFor();
  await page.getByLabel("min.insync.replicas").selectOption("2");
  await page.getByText("acknowledged with at least 2 in-sync replicas").waitFor();
});

test("an out-of-sync replica becomes leader only through an unclean election, which loses acknowledged records", async () => {
  await press("Start a scratch cluster");
  await page.waitForURL(/cluster=scratch/);
  await page.waitForSelector("[data-scratch=here]:focus");
  await page.waitForSelector("[data-feed=live]");
  await playUncleanElection(page);
  assert.equal(await axe(page), "");
  await shoot(page, "stale-lost");
});

test("the process table shows that a returning leader cannot undo an unclean election", async () => {
  await loseRecordByHand(page, true);
  await press("Start broker 1");
  await page.waitForSelector(row(5, "red"));
});

test("without replication, the page reports the record as lost after the leader's disk is wiped", async () => {
  await page.getByRole("combobox", { name: "topic", exact: true }).selectOption("breakdown-single");
  await page.waitForURL(/breakdown-single/);
  await page.waitForSelector("[data-feed=live]");
  await page.getByRole("button", { name: "Run", exact: true }).first().click();
  await page.waitForSelector(row(2, "amber"));
  const leader = await page.textContent("[data-fact=leader]");
  await press(`Kill broker ${leader}`);
  await page.waitForSelector(row(3, "red"));
  await press(`Wipe the disk of broker ${leader}`);
  await page.getByText("Lost: every disk that had it was wiped", { exact: true }).waitFor();
  await shoot(page, "wiped");
});

test("when all brokers are killed and wiped, the predicted loss is shown in red", async () => {
  await page.getByRole("combobox", { name: "topic", exact: true }).selectOption("breakdown");
  await page.waitForURL((url) => !url.search.includes("single"));
  await page.waitForSelector("[data-feed=live]");
  await press("Start all");
  for (const id of [1, 2, 3]) await page.waitForSelector(`[data-lane='${id}'][data-state=running]`);
  await page.getByRole("button", { name: "Run", exact: true }).first().click();
  await page.waitForSelector(row(2));
  const directories = await directoriesOfScratch();
  await until("every broker has a replica", 60_000, async () =>
    directories.every((each) => existsSync(join(each, "breakdown-0"))),
  );
  await predictRead(page, "No");
  await press("Kill all and wipe");
  await page.waitForSelector("[data-quorum-lost]");
  await page.waitForSelector(row(3, "red"));
  await page.waitForSelector(station(5, "red"));
  await page.locator("[data-verdict=red]", { hasText: "every disk that had it was wiped" }).waitFor();
  for (const each of directories) assert.equal(existsSync(join(each, "breakdown-0")), false, each);
  await shoot(page, "all-wiped");
  await press("Start all");
  for (const id of [1, 2, 3]) await page.waitForSelector(`[data-lane='${id}'][data-state=running]`);
  await press("Read it");
  await page.waitForSelector(row(4, "red"));
  await page.locator("[data-guess=read]", { hasText: "Right. The consumer got nothing" }).waitFor();
  await page.getByText("starts as a new one").waitFor();
  await press("Run again");
  await page.waitForSelector(row(2));
});

test("deleting the scratch cluster leaves the main cluster unchanged", async () => {
  await press("Delete it");
  await page.waitForURL((url) => !url.search.includes("scratch"));
  await page.waitForSelector("[data-scratch=none]");
  for (const { state } of stage.cluster.brokers) assert.equal(state, "running");
  assert.equal(await post("/scratch/api/fault", { verb: "kill", broker: 1 }), 409);
});

test("the experiments are accessible and fit the window in both themes", { skip: unlessAllVariants }, async () => {
  await page.goto(stage.server.url);
  await page.waitForSelector("[data-feed=live]");
  await openLab(page);
  await checkEachLook(page, "experiments", [
    { width: 390, height: 900, colorScheme: "dark" },
    { width: 1280, height: 900, colorScheme: "light" },
  ]);
});
