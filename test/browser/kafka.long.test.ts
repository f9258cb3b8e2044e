import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { after, before, test } from "node:test";
import type { Locator, Page } from "playwright-core";
import { kafkaJars, runProgram } from "../../src/cluster/engines/kafka.ts";
import { type ConsoleServer, serveConsoleForCluster } from "../../src/console/server/serve.ts";
import { messageOf } from "../../src/runtime/failure.ts";
import { untilInSync } from "../support/cluster.ts";
import { chooseKafkaJvm } from "../support/kafka-jvm.ts";
import { lanes, predictRead, row, Stage, station } from "./browser.ts";
import { checkPagesAfterEachTest, expect } from "./fixture.ts";
import { shoot } from "./pages.ts";
import { loseRecordByHand, playUncleanElection } from "./scenarios.ts";

// Tests the console with Apache Kafka brokers, which do not publish events. One console belongs to
// the supervisor, and another accesses the cluster only through the Kafka protocol.

const skipReason = await reasonToSkip();
let stage: Stage;
let separateConsole: ConsoleServer;

checkPagesAfterEachTest();
before(async () => {
  if (skipReason !== null) return;
  await chooseKafkaJvm();
  // With the default of fifty partitions, __consumer_offsets would take a long time to recover
  // after each failure.
  stage = await Stage.open({ engine: "kafka", properties: { "offsets.topic.num.partitions": "3" } });
  separateConsole = await serveConsoleForCluster(stage.cluster.bootstrapServers, { host: "127.0.0.1", port: 0 });
});
after(async () => {
  await separateConsole?.close();
  await stage?.close();
});

/** Returns the reason to skip these tests, or null. In CI they must run. */
async function reasonToSkip(): Promise<string | null> {
  if (process.env.CI === "true") return null;
  if ((await runProgram("java", ["-version"])).code !== 0) return "Java is not on the PATH";
  return kafkaJars().then(() => null, messageOf);
}

test("with Apache Kafka, both the supervisor's console and a standalone console show that a record survives a failover", {
  skip: skipReason ?? false,
}, async () => {
  const page = await stage.breakdown();
  await page.getByText("This cluster has no event feed").waitFor();
  await send(page);
  const other = await stage.breakdown({ server: separateConsole });
  await send(other);
  const leader = Number(await other.textContent("[data-fact=leader]"));

  await expect(lanes(other).locator(`[data-lane='${leader}']`)).toBeVisible();
  await expect(lanes(other).getByRole("button", { name: `Kill broker ${leader}`, exact: true })).toHaveCount(0);
  await lanes(page)
    .getByRole("button", { name: `Kill broker ${leader}`, exact: true })
    .click();
  for (const each of [page, other]) {
    await each.waitForSelector(row(3));
    await each.waitForSelector(station(5));
  }
  await expect(await evidence(page, 3)).toHaveText(new RegExp(`Broker${leader}, .*SIGKILL`));
  await expect(await evidence(other, 3)).toHaveText(new RegExp(`Broker${leader}, fenced`));

  for (const each of [page, other]) {
    await each.getByRole("button", { name: "Read it", exact: true }).click();
    await each.waitForSelector(row(4));
    await each.waitForSelector(station(7));
    await each.getByRole("button", { name: "Read from each" }).click();
    const copies = await each.locator("[data-copies]").textContent();
    await expect(each.locator("[data-copies] .good"), String(copies)).toHaveCount(2);
  }
  await shoot(page, "kafka-failure");

  await lanes(page)
    .getByRole("button", { name: `Start broker ${leader}`, exact: true })
    .click();
  for (const each of [page, other]) await each.waitForSelector(row(5));
  await untilInSync(stage.cluster, "breakdown");
  for (const each of [page, other]) await expect(each.locator("[data-tracked='Final']")).toHaveText("Delivered");
  await other.getByRole("button", { name: "Show the evidence of step 5" }).click();
  await other.getByText(`Broker ${leader} caught up`).waitFor();
  await shoot(other, "kafka-whole");
  await checkOperatorPages(other);
});

test("with Apache Kafka, an out-of-sync replica becomes leader only through an unclean election, which loses records", {
  skip: skipReason ?? false,
}, async () => {
  const page = await stage.breakdown();
  await playUncleanElection(page);
  await shoot(page, "kafka-unclean");
  await loseRecordByHand(page, false);
});

test("with Apache Kafka, a scratch cluster restarts empty after all its disks are wiped", {
  skip: skipReason ?? false,
}, async () => {
  await scratch(true);
  const page = await stage.page("?cluster=scratch");
  await page.waitForSelector("[data-scratch=here]");
  await page.waitForSelector("[data-feed=live]");
  await send(page);
  const response = await fetch(new URL("/scratch/api/status", stage.server.url));
  const { processes } = (await response.json()) as { processes: { dataDir: string }[] };
  for (const { dataDir } of processes) assert.ok(existsSync(join(dataDir, "breakdown-0")), dataDir);
  await predictRead(page, "No");
  await page.getByRole("button", { name: "Kill all and wipe" }).click();
  await page.waitForSelector("[data-quorum-lost]");
  await page.waitForSelector(row(3, "red"));
  await page.waitForSelector(station(5, "red"));
  for (const { dataDir } of processes) assert.equal(existsSync(join(dataDir, "breakdown-0")), false, dataDir);
  await page.getByRole("button", { name: "Start all" }).click();
  for (const id of [1, 2, 3]) await page.waitForSelector(`[data-lane='${id}'][data-state=running]`);
  await page.getByRole("button", { name: "Read it", exact: true }).click();
  await page.waitForSelector(row(4, "red"));
  await page.locator("[data-guess=read]", { hasText: "Right. The consumer got nothing" }).waitFor();
  await send(page);
  await shoot(page, "kafka-scratch");
  await scratch(false);
  for (const { dataDir } of processes) assert.equal(existsSync(dataDir), false, dataDir);
});

async function scratch(on: boolean): Promise<void> {
  const headers = { "Content-Type": "application/json" };
  const body = JSON.stringify({ on });
  const response = await fetch(new URL("/api/scratch", stage.server.url), { method: "POST", headers, body });
  assert.equal(response.status, 200, await response.text());
}

/**
 * Checks the operator pages of a console that accesses the cluster only through the Kafka protocol.
 * Each page must show the effects of the story that the test has just played.
 */
async function checkOperatorPages(page: Page): Promise<void> {
  const open = (name: string) => page.locator(".top").getByRole("link", { name, exact: true }).click();
  await open("Console");
  await page.getByText(/All 3 brokers are up/).waitFor();
  await open("Topics");
  await page.getByRole("link", { name: "breakdown", exact: true }).click();
  await page.waitForSelector("[data-partition='0']");
  await page.getByRole("link", { name: "Messages" }).last().click();
  await page.locator(".record .value", { hasText: "Dear future me" }).first().waitFor();
  await page.goto(new URL("/topics?tab=messages&topic=__consumer_offsets", page.url()).href);
  await page.getByText(/^(The newest 100 of about )?[1-9][0-9,]* records?\.$/).waitFor();
  await page.locator(".record[data-partition]").first().waitFor();
  await open("Groups");
  await page.locator("tr", { hasText: "breakdown-reader" }).locator("[data-lag]").waitFor();
  await page.getByRole("link", { name: "breakdown-reader" }).click();
  await page.locator("[data-lag]").first().waitFor();
  await open("Brokers");
  await page.waitForSelector("[data-broker='3']");
  await page.getByText(stage.cluster.broker(3).plan.dataDir).waitFor();
  await page.locator("[data-broker='3'] [data-software]", { hasText: "Unknown software" }).waitFor();
  await page
    .getByText(/or the vendor\. .* metadata\.version up to 4\.4-IV2/)
    .first()
    .waitFor();
  await open("Events");
  await page.locator("tr[data-kind=fenced]").first().waitFor();
  await page.locator("tr[data-kind=unfenced]").first().waitFor();
}

async function send(page: Page): Promise<void> {
  await page.getByRole("button", { name: /^Run/ }).first().click();
  await page.waitForSelector(row(2));
  for (const number of [1, 2, 3]) await page.waitForSelector(station(number));
}

async function evidence(page: Page, step: number): Promise<Locator> {
  await page.getByRole("button", { name: `Show the evidence of step ${step}` }).click();
  return page.locator("tr.evidence-row").last();
}
