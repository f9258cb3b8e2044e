import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import type { Locator, Page } from "playwright-core";
import { commitOffsets, groupPositions } from "../../src/admin/groups/groups.ts";
import type { Slice } from "../../src/console/shapes.ts";
import { produceRecords } from "../../src/embedded/records.ts";
import { makeTopic, withAdmin } from "../support/cluster.ts";
import { Stage } from "./browser.ts";
import { checkPagesAfterEachTest, expect } from "./fixture.ts";

// Tests that a change is made once, to the thing that the page shows, and that the page says what happened.

let stage: Stage;

checkPagesAfterEachTest();
before(async () => {
  stage = await Stage.open({ brokers: 1 });
});
after(() => stage.close());

const button = (page: Page, name: string): Locator => page.getByRole("button", { name, exact: true });

async function valuesOf(topic: string): Promise<unknown[]> {
  const slice = (await (await fetch(`${stage.server.url}api/messages?topic=${topic}&from=oldest`)).json()) as Slice;
  return slice.records.map(({ value }) => value?.text);
}

/** Creates a topic with 50 records, and a group of the same name that has committed `offset`. */
async function makeGroup(name: string, offset: number): Promise<void> {
  const topic = await makeTopic(stage.cluster, `${name}:1:1`);
  await withAdmin(stage.cluster, async (admin) => {
    await produceRecords(admin, topic, Array(50).fill("a"), {});
    await commitOffsets(admin, name, [{ topic, partition: 0, before: null, after: offset }]);
  });
}

async function offsetOf(group: string): Promise<number> {
  return (await withAdmin(stage.cluster, (admin) => groupPositions(admin, group)))[0].committed;
}

/** Opens a group's page, and previews a shift of its offsets. */
async function previewShift(group: string, by: number): Promise<Page> {
  const page = await stage.visit(`groups?group=${group}`);
  await page.getByRole("combobox", { name: "To", exact: true }).selectOption("shift");
  await page.getByLabel("By (may be negative)").fill(String(by));
  await button(page, "Dry run").click();
  await page.getByText("Nothing has changed yet.").waitFor();
  return page;
}

/** Clicks twice before the page can render again. */
function clickTwiceAtOnce(target: Locator): Promise<void> {
  return target.evaluate((element: { click(): void }) => {
    element.click();
    element.click();
  });
}

test("Send writes one record for a quick or slow double click, and for a held key", async () => {
  const topic = await makeTopic(stage.cluster, "clicked:1:1");
  const page = await stage.visit(`topics?topic=${topic}&tab=messages&produce=1`);
  const [value, send] = [page.getByLabel("Value", { exact: true }), button(page, "Send")];
  const acknowledged = (offset: number) => page.getByText(`Acknowledged at offset ${offset}.`).waitFor();
  await value.fill("quick");
  await clickTwiceAtOnce(send);
  await acknowledged(0);

  await value.fill("slow");
  await send.click();
  await acknowledged(1);
  await page.mouse.down({ clickCount: 2 });
  await page.mouse.up({ clickCount: 2 });

  await value.fill("held");
  await send.focus();
  await page.keyboard.down("Enter");
  await acknowledged(2);
  await page.keyboard.down("Enter");
  await page.keyboard.up("Enter");
  await expect(send).toBeFocused();

  await page.keyboard.press("Enter");
  await acknowledged(3);
  assert.deepEqual(await valuesOf(topic), ["quick", "slow", "held", "held"]);
});

test("a double click shifts a group once", async () => {
  await makeGroup("shifted", 11);
  const page = await previewShift("shifted", 10);
  await clickTwiceAtOnce(button(page, "Reset"));
  await page.getByText(/^Done\./).waitFor();
  assert.equal(await offsetOf("shifted"), 21);
  await button(page, "Undo").click();
  await page.getByText("The previous offsets are back.").waitFor();
  assert.equal(await offsetOf("shifted"), 11);
});

test("a reset whose response is lost is made once, and reported as done", async () => {
  await makeGroup("lost", 11);
  const page = await previewShift("lost", 10);
  await page.route("**/reset", (route) => route.fetch().then(() => route.abort()), { times: 2 });
  await button(page, "Reset").click();
  await page.getByText(/^Done\./).waitFor();
  assert.equal(await offsetOf("lost"), 21);
});

test("without any response, the page says that the outcome is unknown, and another try sends no second record", async () => {
  const topic = await makeTopic(stage.cluster, "silent:1:1");
  const page = await stage.visit(`topics?topic=${topic}&tab=messages&produce=1`);
  await page.getByLabel("Value", { exact: true }).fill("one");
  await page.route("**/send", (route) => route.fetch().then(() => route.abort()));
  await button(page, "Send").click();
  await expect(page.getByRole("alert")).toContainText("it is unknown whether the change was made");
  await page.unroute("**/send");
  await button(page, "Send").click();
  await page.getByText("Acknowledged at offset 0.").waitFor();
  assert.deepEqual(await valuesOf(topic), ["one"]);
});

test("deleting all records empties the list behind the dialog", async () => {
  await makeGroup("emptied", 0);
  const page = await stage.visit("topics?topic=emptied&tab=messages");
  await page.locator(".record").first().waitFor();
  await page.getByRole("button", { name: /^Delete records/ }).click();
  const dialog = page.getByRole("dialog");
  await dialog.getByLabel(/name/i).fill("emptied");
  await dialog.locator("[type=submit]").click();
  await expect(page.locator(".record")).toHaveCount(0);
});
