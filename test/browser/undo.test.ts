import assert from "node:assert/strict";
import { cpSync, existsSync, readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { after, before, test } from "node:test";
import type { Page } from "playwright-core";
import { alterConfigs } from "../../src/admin/configs.ts";
import { commitOffsets } from "../../src/admin/groups/groups.ts";
import { deleteRecords } from "../../src/admin/records/delete-records.ts";
import { deleteTopicAndWait } from "../../src/admin/topics/topics.ts";
import { listUndoable } from "../../src/admin/undo.ts";
import { makeTopic, until, untilInSync, withAdmin } from "../support/cluster.ts";
import { kafkaJs } from "../support/kafkajs.ts";
import { allRecords } from "../support/records.ts";
import { Stage } from "./browser.ts";
import { checkPagesAfterEachTest, expect } from "./fixture.ts";
import { checkLooks } from "./operations.ts";

// Tests the console's Undo page. The first test turns the undo on for the others.

let stage: Stage;

checkPagesAfterEachTest();
before(async () => {
  const properties = { "log.retention.check.interval.ms": "200" };
  stage = await Stage.open({ brokers: 1, refreshesQuickly: true, properties });
});
after(() => stage.close());

async function makeFilled(spec: string, values: readonly string[]): Promise<string> {
  const topic = await makeTopic(stage.cluster, spec);
  await fill(topic, values);
  return topic;
}

async function fill(topic: string, values: readonly string[]): Promise<void> {
  const producer = kafkaJs(stage.cluster.bootstrapServers).producer();
  await producer.connect();
  await producer.send({ topic, messages: values.map((value) => ({ value })) });
  await producer.disconnect();
}

async function valuesIn(topic: string): Promise<string[]> {
  return (await allRecords(stage.cluster, topic)).map(({ value }) => value);
}

/** Presses Tab until the button with this name has the focus, and then Enter. */
async function pressWithKeys(page: Page, name: string): Promise<void> {
  const button = page.getByRole("button", { name });
  await expect(button).toBeEnabled();
  for (let presses = 0; (await button.and(page.locator(":focus")).count()) === 0; presses++) {
    assert.ok(presses < 40, `the keyboard does not reach ${name}`);
    await page.keyboard.press("Tab");
  }
  await page.keyboard.press("Enter");
}

test("the undo can be turned on, and a deleted topic restored, with the keyboard alone", async () => {
  const page = await stage.visit("undo");
  await expect(page.locator("h1")).toHaveText("The undo is off");
  await checkLooks(page, "undo-off");
  await pressWithKeys(page, "Keep them for a day");
  await expect(page.locator("h1")).toHaveText("Nothing to undo");

  const topic = await makeFilled("orders:1:1", ["one", "two"]);
  await withAdmin(stage.cluster, async (admin) => {
    await commitOffsets(admin, "billing", [{ topic, partition: 0, before: null, after: 1 }]);
  });
  await stage.visit(`topics?topic=${topic}&tab=partitions`);
  await pressWithKeys(page, "Delete …");
  await expect(page.getByRole("dialog")).toContainText("You can undo this for 1 day");
  await page.keyboard.type(topic);
  await page.keyboard.press("Enter");
  await page.getByRole("link", { name: "Undo the deletion" }).press("Enter");
  await expect(page.getByRole("region", { name: /^orders, topic deleted/ })).toContainText(/User:ANONYMOUS.*Offsets2/);
  await pressWithKeys(page, "Restore orders");
  await expect(page.getByLabel("Name of the restored topic")).toBeFocused();
  await page.keyboard.press("Enter");
  await expect(page.locator(":focus")).toContainText(
    "Restored orders: 2 offsets in 1 partition, and the committed offsets of billing.",
  );
  assert.deepEqual(await valuesIn(topic), ["one", "two"]);
  await expect(page.getByRole("region", { name: /^orders, topic deleted/ })).toContainText("Restored as orders.");
  await checkLooks(page, "undo-restored");
  await pressWithKeys(page, "Restore orders again");
  await expect(page.getByRole("dialog")).toContainText("restored as orders already");
  await expect(page.getByRole("dialog").getByRole("radio")).toHaveCount(0);
  await checkLooks(page, "undo-again");
  await page.keyboard.press("Escape");
});

test("a recreated topic is replaced only after its name is typed, and can then be purged", async () => {
  const topic = await makeFilled("prices:1:1", ["old"]);
  await withAdmin(stage.cluster, (admin) => deleteTopicAndWait(admin, topic));
  const page = await stage.visit(`topics?topic=${topic}&tab=partitions`);
  await page.getByRole("link", { name: "Undo may have it" }).click();
  await makeFilled("prices:1:1", ["interim"]);
  await page.reload();
  await pressWithKeys(page, "Restore prices");
  await expect(page.getByLabel("Name of the restored topic")).toHaveValue("prices-old");
  await page.keyboard.press("ArrowDown");
  await expect(page.getByRole("button", { name: "Replace it" })).toBeDisabled();
  await checkLooks(page, "undo-replace");
  await page.getByLabel("Type the topic's name").fill(topic);
  await page.keyboard.press("Enter");
  await expect(page.locator(":focus")).toContainText("Restored prices: 1 offset");
  assert.deepEqual(await valuesIn(topic), ["old"]);

  const keptIds = async () => (await withAdmin(stage.cluster, listUndoable)).entries.map(({ id }) => id);
  const [interim, ...others] = await keptIds();
  await page.getByRole("button", { name: "Purge prices" }).first().click();
  await expect(page.getByRole("dialog")).toContainText(`holdfast undo purge ${interim}`);
  await page.keyboard.type(topic);
  await page.keyboard.press("Enter");
  await expect(page.locator(":focus")).toHaveText("Purged prices.");
  assert.deepEqual(await keptIds(), others);
});

test("deleted records come back as a new topic, whose name must be valid and free", async () => {
  const topic = await makeFilled("clicks:1:1", ["gone", "kept"]);
  await withAdmin(stage.cluster, (admin) => deleteRecords(admin, [{ topic, partition: 0, start: 0, before: 1 }]));
  const page = await stage.visit("undo");
  await page
    .getByRole("region", { name: /^clicks, records deleted/ })
    .getByText("Partitions")
    .click();
  await checkLooks(page, "undo");
  await page.getByRole("button", { name: "Restore clicks" }).click();
  const name = page.getByLabel("Name of the restored topic");
  await expect(name).toHaveValue("clicks-restored");
  for (const [given, problem] of [
    ["a b", /a b/],
    [topic, /exists/],
  ] as const) {
    await name.fill(given);
    await name.press("Enter");
    await expect(page.getByRole("dialog").getByRole("alert")).toContainText(problem);
  }
  await name.fill("found");
  await name.press("Enter");
  await expect(page.locator(":focus")).toContainText("Restored found");
  assert.deepEqual([await valuesIn("found"), await valuesIn(topic)], [["gone"], ["kept"]]);
});

test("all retained copies are listed with their commands, and a stray log is erased with the keyboard", async () => {
  const topic = await makeFilled("ledger:1:1", ["entry"]);
  const broker = stage.cluster.broker(1);
  const stray = join(broker.plan.dataDir, `invoices-0.${"0".repeat(32)}-stray`);
  await broker.stop();
  cpSync(join(broker.plan.dataDir, `${topic}-0`), stray, { recursive: true });
  await broker.start();
  await untilInSync(stage.cluster, topic);
  await withAdmin(stage.cluster, (admin) => deleteTopicAndWait(admin, topic));
  const page = await stage.page("undo");
  const rowOf = (name: string) => page.getByRole("region", { name: "Retained copies" }).getByRole("row", { name });
  await expect(rowOf("ledger-0")).toContainText(/\d+ B.*undo.*\d\d:\d\d/);
  await expect(rowOf("invoices-0")).toContainText(/\d+ B.*may be the last copy.*no date/);
  await checkLooks(page, "copies");

  await page.getByLabel("Find").fill("ledger");
  await expect(rowOf("invoices-0")).toHaveCount(0);
  await pressWithKeys(page, "Manage ledger-0");
  await expect(page.getByRole("dialog")).toContainText(/recover export .*undo restore ledger.*undo purge ledger/);
  await page.keyboard.press("Escape");
  await expect(page.getByRole("button", { name: "Manage ledger-0" })).toBeFocused();
  await page.getByLabel("Find").fill("invoices");
  await pressWithKeys(page, "Manage invoices-0");
  await expect(page.getByRole("button", { name: "Erase it for good" })).toBeDisabled();
  await checkLooks(page, "copies-erase");
  await page.keyboard.type("invoices");
  await page.keyboard.press("Enter");
  await expect(page.locator(":focus")).toHaveText("Erased the copy of invoices-0 on broker 1.");
  await expect(rowOf("invoices-0")).toHaveCount(0);
  assert.equal(existsSync(stray), false);
});

test("a partial restore names what is missing, and needs that loss accepted", async () => {
  const topic = await makeFilled("views:1:1", ["lost"]);
  await withAdmin(stage.cluster, async (admin) => {
    await alterConfigs(admin, { type: "topic", name: topic }, [{ name: "segment.ms", value: "1" }]);
    await fill(topic, ["found", "live"]);
    await deleteRecords(admin, [{ topic, partition: 0, start: 0, before: 2 }]);
  });
  const broker = stage.cluster.broker(1);
  const keptFiles = () =>
    readdirSync(broker.plan.dataDir)
      .filter((name) => name.startsWith("views-0."))
      .map((name) => join(broker.plan.dataDir, name))
      .flatMap((folder) => readdirSync(folder).flatMap((name) => (/^\d.*kept$/.test(name) ? join(folder, name) : [])));
  await until("the first segment is kept", 30_000, async () => keptFiles().length > 0);
  await broker.stop();
  rmSync(keptFiles()[0]);
  await broker.start();
  await untilInSync(stage.cluster, topic);
  const page = await stage.page("undo?q=views");
  await pressWithKeys(page, "Restore views");
  await expect(page.getByRole("dialog").getByRole("button", { name: "Restore", exact: true })).toBeDisabled();
  await page.getByLabel(/although the available copies lack offset 0 of partition 0/).press("Space");
  await page.keyboard.press("Enter");
  await expect(page.locator(":focus")).toContainText(/Restored views-restored: 1 offset.*partial.*lack offset 0/);
  assert.deepEqual(await valuesIn("views-restored"), ["found"]);
});
