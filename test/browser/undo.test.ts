import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import type { Page } from "playwright-core";
import { commitOffsets } from "../../src/admin/groups/groups.js";
import { deleteRecords } from "../../src/admin/records/delete-records.js";
import { deleteTopicAndWait } from "../../src/admin/topics/topics.js";
import { listUndoable } from "../../src/admin/undo.js";
import { makeTopic, withAdmin } from "../support/cluster.js";
import { kafkaJs } from "../support/kafkajs.js";
import { allRecords } from "../support/records.js";
import { Stage } from "./browser.js";
import { checkPagesAfterEachTest, expect } from "./fixture.js";
import { checkLooks } from "./operations.js";

// Tests the console's Undo page. The first test turns the undo on for the others.

let stage: Stage;

checkPagesAfterEachTest();
before(async () => {
  stage = await Stage.open({ brokers: 1, refreshesQuickly: true });
});
after(() => stage.close());

async function makeFilled(spec: string, values: readonly string[]): Promise<string> {
  const topic = await makeTopic(stage.cluster, spec);
  const producer = kafkaJs(stage.cluster.bootstrapServers).producer();
  await producer.connect();
  await producer.send({ topic, messages: values.map((value) => ({ value })) });
  await producer.disconnect();
  return topic;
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
    await deleteTopicAndWait(admin, topic);
  });
  await expect(page.getByRole("region", { name: /^orders, topic deleted/ })).toContainText(/User:ANONYMOUS.*Offsets2/);
  await pressWithKeys(page, "Restore orders");
  await expect(page.getByLabel("Name of the restored topic")).toBeFocused();
  await page.keyboard.press("Enter");
  await expect(page.locator(":focus")).toContainText(
    "Restored orders: 2 offsets in 1 partition, and the committed offsets of billing.",
  );
  assert.deepEqual(await valuesIn(topic), ["one", "two"]);
});

test("a recreated topic is replaced only after its name is typed, and can then be purged", async () => {
  const topic = await makeFilled("prices:1:1", ["old"]);
  await withAdmin(stage.cluster, (admin) => deleteTopicAndWait(admin, topic));
  const page = await stage.visit(`topics?topic=${topic}`);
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
