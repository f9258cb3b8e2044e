import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import type { Locator, Page } from "playwright-core";
import { commitOffsets, groupPositions } from "../../src/admin/groups/groups.ts";
import { avroRecord, MockRegistry } from "../../src/admin/registry/mock-registry.test.support.ts";
import { mockService } from "../../src/console/server/mock-service.test.support.ts";
import { serveConsole } from "../../src/console/server/serve.ts";
import type { Slice } from "../../src/console/shapes.ts";
import { produceRecords } from "../../src/embedded/records.ts";
import { makeTopic, withAdmin } from "../support/cluster.ts";
import { DeadLetterTopic } from "../support/dead-letters.ts";
import { navigate, Stage } from "./browser.ts";
import { checkPagesAfterEachTest, expect } from "./fixture.ts";
import { checkLooks } from "./operations.ts";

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

test("Send shows an invalid field that was folded away", async () => {
  const topic = await makeTopic(stage.cluster, "folded:1:1");
  const page = await stage.visit(`topics?topic=${topic}&tab=messages&produce=1`);
  await page.getByLabel("Number of records").fill("0");
  await page.locator("summary", { hasText: "Partition, headers" }).click();
  await button(page, "Send").click();
  await expect(page.getByLabel("Number of records")).toBeFocused();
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
  await expect(page.getByRole("region", { name: "Reset offsets" })).not.toContainText("The group will");
});

test("a reset whose response is lost is made once, and reported as done", async () => {
  await makeGroup("lost", 11);
  const page = await previewShift("lost", 10);
  await page.route("**/reset", (route) => route.fetch().then(() => route.abort()), { times: 2 });
  await button(page, "Reset").click();
  await page.getByText(/^Done\./).waitFor();
  assert.equal(await offsetOf("lost"), 21);
  // The group has no members, so the jump of its offset is no rate of reading.
  await expect(page.getByRole("region", { name: "Lag per partition" }).getByRole("cell").nth(3)).toHaveText("–");
});

test("Undo stays with its group: after a link, on the Undo page, and not on another group's page", async () => {
  await Promise.all([makeGroup("first", 1), makeGroup("second", 2)]);
  const page = await stage.visit("groups?group=first");
  await page.getByRole("main").getByRole("link", { name: "Groups" }).click();
  await page.getByRole("link", { name: "second", exact: true }).first().click();
  const to = page.getByRole("combobox", { name: "To", exact: true });
  await to.selectOption("time");
  await page.getByLabel(/^At or after \(.+\)/).waitFor();
  await to.selectOption("latest");
  for (const name of ["Dry run", "Reset"]) await button(page, name).click();
  await button(page, "Undo").waitFor();

  await page.evaluate("history.go(-2)");
  await page.getByRole("heading", { name: "first" }).waitFor();
  await expect(to).toHaveValue("earliest");
  await expect(button(page, "Undo")).toHaveCount(0);
  await page.evaluate("history.go(2)");
  await button(page, "Undo").waitFor();

  await withAdmin(stage.cluster, (admin) =>
    commitOffsets(admin, "second", [{ topic: "second", partition: 0, before: null, after: 30 }]),
  );
  await page.getByRole("navigation", { name: "Pages" }).getByRole("link", { name: "Undo" }).click();
  const card = page.getByRole("region", { name: "of group second" });
  await expect(card.getByRole("listitem")).toHaveText("second-0: 2 → 50");
  await card.getByRole("button", { name: "Undo" }).press("Enter");
  await expect(card.getByRole("alert")).toContainText("it now has offset 30");
  await checkLooks(page, "undo-reset");
  await expect(button(page, "Undo anyway")).toBeFocused();
  await page.keyboard.press("Enter");
  await card.getByText("The previous offsets are back.").waitFor();
  assert.deepEqual([await offsetOf("first"), await offsetOf("second")], [1, 2]);
});

test("a dry run whose response comes after an edit does not enable Reset", async () => {
  await makeGroup("edited", 11);
  const page = await previewShift("edited", 10);
  const isEdited = Promise.withResolvers<void>();
  await page.route("**/reset", (route) => isEdited.promise.then(() => route.continue()), { times: 1 });
  await button(page, "Dry run").click();
  await page.getByLabel("By (may be negative)").fill("30");
  isEdited.resolve();
  await (await page.waitForResponse("**/reset")).finished();
  await page.waitForResponse("**/api/groups/edited");
  await expect(button(page, "Reset")).toBeDisabled();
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

test("deleting all records empties the list, a search's results and the open record", async () => {
  for (const [topic, view] of Object.entries({ emptied: "", searched: "&q=a&search=yes&record=0-49" })) {
    await makeGroup(topic, 0);
    const page = await stage.visit(`topics?topic=${topic}&tab=messages${view}`);
    await page.locator(".record").first().waitFor();
    await page.getByRole("button", { name: /^Delete records/ }).click();
    const dialog = page.getByRole("dialog", { name: /^Delete/ });
    await dialog.getByLabel("Type the topic's name to confirm").fill(topic);
    await button(page, "Delete records").click();
    await dialog.waitFor({ state: "detached" });
    await expect(page.locator(".record, .record-part")).toHaveCount(0);
  }
});

test("links keep the names of topics that look like numbers or JSON", async () => {
  const page = await stage.visit("topics");
  for (const topic of ["2024.10", "1e3", "null"]) {
    await makeTopic(stage.cluster, `${topic}:1:1`);
    await withAdmin(stage.cluster, (admin) => produceRecords(admin, topic, [`in ${topic}`], {}));
    await navigate(page, `topics?topic=${topic}&tab=messages&partition=0&from=0&record=0-0`);
    await expect(page.locator(".record-part pre")).toHaveText(`in ${topic}`);
  }
});

test("a dead letter's correction is checked before it is sent, and a double click sends it once", async () => {
  await withAdmin(stage.cluster, async (admin) => {
    const dlq = await DeadLetterTopic.create(admin, "orders", 1);
    await dlq.add([{ value: '{"id":0}', error: "no total" }]);
    const page = await stage.visit("topics?topic=orders-dlt&tab=dead-letters");
    const dialog = page.getByRole("dialog");
    const correct = async (value: string): Promise<void> => {
      await button(page, "Open 0@0").click();
      await dialog.getByLabel("Correct the value").check();
      await dialog.getByLabel("New value").fill(value);
    };
    await correct("");
    await expect(dialog.getByRole("alert")).toHaveText(
      "The correction is empty. “Send the text as it is” sends an empty value.",
    );
    await dialog.getByLabel("New value").fill('{"id":1');
    await button(page, "Send 1 record anyway").waitFor();
    await expect(dialog.getByRole("status")).toContainText("but its correction is not.");
    await checkLooks(page, "correction");
    await dialog.getByLabel("New value").fill('{"id":1}');
    await expect(button(page, "Send 1 record")).toBeEnabled();
    await clickTwiceAtOnce(button(page, "Send 1 record"));
    await expect(dialog.getByRole("status")).toHaveText("Sent 1 dead letter to orders.");
    await button(page, "Done").click();

    await correct('{"id":2}');
    await dialog.getByText("“Send even if sent before” also sends this correction.").waitFor();
    await dialog.getByLabel("Send even if sent before").check();
    await button(page, "Send 1 record").dblclick();
    await expect(dialog.getByRole("status")).toHaveText("Sent 1 dead letter to orders.");
    assert.deepEqual(await dlq.arrived(), ['{"id":1} {"id":2}', ""]);
  });
});

test("a config's error goes when its change is cancelled", async () => {
  const topic = await makeTopic(stage.cluster, "configured:1:1", { "segment.ms": "600000" });
  const page = await stage.visit(`topics?topic=${topic}&tab=configs`);
  await button(page, "Change segment.ms").click();
  await page.getByLabel("New value for segment.ms").fill("often");
  await button(page, "Set").click();
  await expect(page.getByRole("alert")).toContainText("often");
  await button(page, "Cancel").click();
  await expect(page.getByRole("alert")).toHaveCount(0);
});

test("a change that fails after its dialog was closed is still reported", async () => {
  const topic = await makeTopic(stage.cluster, "taken:1:1");
  const page = await stage.visit("topics");
  const isClosed = Promise.withResolvers<void>();
  await page.getByRole("button", { name: "Create a topic" }).click();
  await page.getByRole("dialog").getByLabel("Name").fill(topic);
  await page.route("**/api/topics", (route) => isClosed.promise.then(() => route.continue()));
  await page.keyboard.press("Enter");
  await button(page, "Working …").waitFor();
  await page.keyboard.press("Escape");
  await page.getByRole("dialog").waitFor({ state: "detached" });
  isClosed.resolve();
  await expect(page.getByRole("region", { name: "Your last change" })).toContainText("already exists");
  await page.unrouteAll({ behavior: "wait" });
  await checkLooks(page, "late-failure");
  await button(page, "Dismiss").press("Enter");
  await expect(page.getByRole("alert")).toHaveCount(0);
});

test("nothing is sent while the registry is down, and an old schema is not reported as new", async (t) => {
  const topic = await makeTopic(stage.cluster, "typed:1:1");
  const registry = new MockRegistry();
  for (const fields of [["id"], ["id", "note"]]) registry.add("typed-value", { schema: avroRecord(...fields) });
  let isDown = true;
  const service = await mockService((request) => (isDown ? { status: 503, answer: {} } : registry.respond(request)));
  const server = await serveConsole(stage.cluster, "127.0.0.1", 0, { schemaRegistry: service.url });
  const page = await stage.page(`topics?topic=${topic}&tab=messages&produce=yes`, { server });
  t.after(async () => {
    await page.context().close();
    await server.close();
    service.close();
  });
  await page.getByLabel("Value", { exact: true }).fill('{"id":"7","note":"tea"}');
  await button(page, "Send").click();
  await page.getByText("Nothing was sent").waitFor();
  assert.deepEqual(await valuesOf(topic), []);
  await checkLooks(page, "no-registry");
  isDown = false;
  await expect(page.getByLabel("Value as")).toHaveValue("schema:typed-value");

  await navigate(page, "schemas?subject=typed-value");
  await page.getByRole("button", { name: "Register a new version" }).click();
  await page.getByLabel("Schema", { exact: true }).fill(avroRecord("id"));
  await button(page, "Register").click();
  await expect(page.getByRole("dialog").getByRole("alert")).toContainText("This is already version 1 of typed-value");
});

test("a new subject is registered without the spaces around its name", async (t) => {
  const registry = new MockRegistry();
  const service = await mockService((request) => registry.respond(request));
  const server = await serveConsole(stage.cluster, "127.0.0.1", 0, { schemaRegistry: service.url });
  const page = await stage.page("schemas", { server });
  t.after(async () => {
    await page.context().close();
    await server.close();
    service.close();
  });
  await button(page, "Register a schema").click();
  await page.getByLabel("Subject", { exact: true }).fill(" padded-value ");
  await page.getByLabel("Schema", { exact: true }).fill(avroRecord("id"));
  await button(page, "Register").click();
  await expect(page).toHaveURL(/subject=padded-value$/);
  await expect(page.locator(".lede")).toContainText("1 version");
});
