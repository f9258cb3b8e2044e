import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import type { Page } from "playwright-core";
import { describeTopics } from "../../src/admin/topics/topics.ts";
import { wiped } from "../../src/learn/chapters/disks.ts";
import { makeTopic, withAdmin } from "../support/cluster.ts";
import { openLab, Stage } from "./browser.ts";
import { checkPagesAfterEachTest, expect } from "./fixture.ts";
import { playWithEnter } from "./scenarios.ts";

// Tests that the console protects users' topics on a cluster with temporary data.

let stage: Stage;
let page: Page;

checkPagesAfterEachTest();
before(async () => {
  stage = await Stage.open();
  await makeTopic(stage.cluster, "orders:3:3");
  await makeTopic(stage.cluster, "single:3:1");
  page = await stage.breakdown();
});
after(() => stage.close());

async function wipe(broker: number | null): Promise<{ status: number; error: string }> {
  const headers = { "Content-Type": "application/json" };
  const body = JSON.stringify({ verb: "wipe", broker });
  const response = await fetch(new URL("/api/fault", stage.server.url), { method: "POST", headers, body });
  return { status: response.status, error: ((await response.json()) as { error?: string }).error ?? "" };
}

test("wiping all disks is allowed only on a scratch cluster", async () => {
  await expect(page.getByRole("button", { name: "Kill all and wipe" })).toBeDisabled();
  assert.equal((await wipe(null)).status, 409);
  await page.getByRole("button", { name: "Start a scratch cluster" }).click();
  await page.waitForURL(/cluster=scratch/);
  await page.waitForSelector("[data-scratch=here]");
  await page.waitForSelector("[data-feed=live]");
  await expect(page.getByRole("button", { name: "Kill all and wipe" })).toBeEnabled();
  await page.getByRole("button", { name: "Back to your cluster" }).click();
  await page.waitForSelector("[data-scratch=here]", { state: "detached" });
  await page.getByRole("button", { name: wiped.title }).click();
  await page.getByRole("heading", { name: wiped.title }).waitFor();
  await playWithEnter(page, wiped.steps.slice(0, 2));
  await expect(page.locator(".cast .lost")).toHaveCount(3);
  await openLab(page);
  await page.waitForSelector("[data-quorum-lost]");
  for (const { state } of stage.cluster.brokers) assert.equal(state, "running");
  const topics = await withAdmin(stage.cluster, (admin) => describeTopics(admin, ["orders"]));
  assert.equal(topics[0].partitions.length, 3);
  await page.getByRole("button", { name: "Delete it" }).click();
  await page.waitForURL((url) => !url.search.includes("chapter"));
});

test("a disk that holds the only complete copy of a partition cannot be wiped", async () => {
  const rejected = await wipe(1);
  assert.equal(rejected.status, 409);
  assert.match(rejected.error, /Broker 1's disk has the only complete copy of single-\d/);
  assert.equal(stage.cluster.broker(1).state, "running");
});
