import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { after, before, test } from "node:test";
import type { Locator } from "playwright-core";
import { Admin } from "../../src/admin/admin.ts";
import { commitOffsets, committedOffsets } from "../../src/admin/groups/groups.ts";
import { DeadLetterTopic } from "../support/dead-letters.ts";
import { sample, unlessAllVariants } from "../support/variants.ts";
import { Stage } from "./browser.ts";
import { checkPagesAfterEachTest, expect } from "./fixture.ts";
import { checkEachLook, type Look } from "./looks.ts";

// Tests the two ways to process records again: resending dead letters, and resetting offsets.

const LOOKS: readonly Look[] = sample(
  [390, 1280].flatMap((width) =>
    (["light", "dark"] as const).map((colorScheme) => ({ width, height: 900, colorScheme })),
  ),
);
let stage: Stage;
let admin: Admin;

checkPagesAfterEachTest();
before(async () => {
  stage = await Stage.open({ brokers: 1, properties: { "offsets.topic.num.partitions": "1" } });
  admin = await Admin.connect(stage.cluster.bootstrapServers);
});
after(() => {
  admin.close();
  return stage.close();
});

/** Presses Tab until `target` has the focus, and then `key`. */
async function reach(target: Locator, key: string): Promise<void> {
  const page = target.page();
  await expect(target).toBeEnabled();
  for (let presses = 0; (await target.and(page.locator(":focus")).count()) === 0; presses++) {
    assert.ok(presses < 40, `the keyboard does not reach ${target}`);
    await page.keyboard.press("Tab");
  }
  await page.keyboard.press(key);
}

test("the dead letters with one error are previewed and sent back with the keyboard", async () => {
  const dlq = await DeadLetterTopic.create(admin, "orders", 1);
  const errors = ["timeout after 30 ms", "<b>no total</b>", "timeout after 45 ms"];
  await dlq.add(errors.map((error, id) => ({ value: `{"id":${id}}`, error })));
  const page = await stage.visit("topics?topic=orders-dlt");
  await page.getByRole("link", { name: "Dead letters" }).press("Enter");
  await reach(page.getByLabel("All errors"), "ArrowDown");
  await page.getByRole("heading", { name: "2 dead letters" }).waitFor();
  await reach(page.getByRole("button", { name: "Send these back" }), "Enter");
  await page.getByText("Would send 2 dead letters to orders.").waitFor();
  await expect(page.locator("dialog:focus-within")).toBeVisible();
  await expect(page.getByRole("dialog")).toContainText("--error-group 'DataException: timeout after # ms'");
  await dlq.add([{ value: "after the preview", error: errors[0] }]);
  await reach(page.getByRole("button", { name: "Send 2 records" }), "Enter");
  await expect(page.locator(":focus")).toHaveText("Sent 2 dead letters to orders.");
  await page.keyboard.press("Escape");
  await expect(page.locator(".error-groups label")).toHaveText([
    /^All/,
    /1 waiting, 2 sent/,
    /<b>no total<\/b> 1 waiting/,
  ]);
  assert.deepEqual(await dlq.arrived(), ['{"id":0} {"id":2}', ""]);
  await checkEachLook(page, "dead-letters", LOOKS);

  await page.getByLabel("Condition").fill("json.id == 1");
  await page.keyboard.press("Enter");
  await page.getByRole("heading", { name: "1 dead letter" }).waitFor();
  await reach(page.getByLabel("Select 0@1"), "Space");
  await page.getByRole("button", { name: "Send 1 selected" }).press("Enter");
  await reach(page.getByLabel("Correct the value"), "Space");
  await page.getByLabel("New value").fill("fixed");
  await reach(page.getByRole("button", { name: "Send 1 record" }), "Enter");
  await expect(page.locator(":focus")).toHaveText(/^Sent 1 dead letter to orders\..* but its correction is not\.$/);
  assert.deepEqual(await dlq.arrived(), ['{"id":0} {"id":2} fixed', ""]);
});

test("Spring's dead letter is readable among the messages, and is sent twice only by force", {
  skip: unlessAllVariants,
}, async () => {
  const dlq = await DeadLetterTopic.create(admin, "jobs", 1);
  const headers = {
    "kafka_dlt-original-topic": "jobs",
    "kafka_dlt-original-partition": Uint8Array.of(0, 0, 0, 1),
    "kafka_dlt-original-offset": Uint8Array.of(0, 0, 0, 0, 0, 0, 4, 14),
    "kafka_dlt-exception-stacktrace": "Listener failed\nCaused by: java.lang.IllegalStateException: No customer 7",
  };
  await dlq.write(dlq.topic, [{ value: "job", headers }]);
  await dlq.resend();
  const page = await stage.visit("topics?topic=jobs-dlt&tab=messages&record=0-0");
  await expect(page.locator(".record-headers")).toContainText("1038");
  await page.getByRole("button", { name: "Send again" }).click();
  await expect(page.getByLabel("To topic")).toHaveValue("jobs");
  await page.getByText("Already sent: 1 dead letter.").waitFor();
  await page.getByLabel("Send even if sent before").check();
  await page.getByRole("button", { name: "Send 1 record" }).click();
  await page.getByText("Sent 1 dead letter to jobs.").waitFor();
  assert.deepEqual(await dlq.arrived(), ["", "job job"]);
  await page.getByRole("link", { name: "Show all dead letters" }).click();
  await page.getByRole("button", { name: "Open 0@0" }).click();
  await page.getByLabel("Correct the value").check();
  await page.getByText("Already sent: 1 dead letter.").waitFor();
  await checkEachLook(page, "dead-letter", LOOKS);
});

test("the pages count what a filter cannot tell, and correct the original of a changed key only on request", async () => {
  const dlq = await DeadLetterTopic.create(admin, "prices", 1, { "cleanup.policy": "compact" });
  await dlq.write(
    dlq.origin,
    ['{"n":1,"unit":"kg"}', "sold out"].map((value) => ({ key: "tea", value })),
  );
  const headers = { src: "prices", p: "0", at: "0", why: "status 503" };
  await dlq.write(dlq.topic, [{ key: "tea", value: '{"n":1}', headers }, { value: "{" }]);
  const page = await stage.visit("topics?topic=prices-dlt&tab=messages");
  const note = page.getByText("Left out 1 record (0@1) for which the filter cannot tell: The value is not valid JSON.");
  await page.getByLabel("Filter by").selectOption("field");
  await page.getByLabel("Condition").fill("json.n != 2");
  await note.waitFor();
  await page.keyboard.press("Enter");
  await page.getByText("Searched about 2 records in partition 0: 1 match.").waitFor();
  await note.waitFor();
  if (!unlessAllVariants) await checkEachLook(page, "undecided", LOOKS);
  await page.getByRole("link", { name: "Dead letters" }).click();
  await page.getByLabel("Own headers").fill("topic=src partition=p offset=at message=why");
  await page.getByLabel("Condition").fill('json.unit == "kg"');
  await page.keyboard.press("Enter");
  await note.waitFor();
  await page.getByRole("button", { name: "Open 0@0" }).click();
  await page.getByText("prices is compacted, and the key now has another value.").waitFor();
  await page.getByLabel("Correct the value").check();
  await expect(page.getByLabel("New value")).toHaveValue('{"n":1,"unit":"kg"}');
  await page.getByLabel("New value").fill("fixed");
  await page.getByLabel("Replace newer values").check();
  await page.getByText("headers from the origin").waitFor();
  if (!unlessAllVariants) await checkEachLook(page, "overwrite", LOOKS);
  await page.getByRole("button", { name: "Send 1 record" }).click();
  await page.getByText("Sent 1 dead letter to prices.").waitFor();
  assert.deepEqual(await dlq.arrived(), ['{"n":1,"unit":"kg"} sold out fixed', ""]);
});

test("a group's offsets are exported, reset in one topic, copied from another group and imported", async () => {
  const dlq = await DeadLetterTopic.create(admin, "bills", 1);
  const topics = [dlq.origin, dlq.topic];
  for (const topic of topics)
    await dlq.write(
      topic,
      ["a", "b"].map((value) => ({ value, headers: {} })),
    );
  for (const [group, after] of Object.entries({ billing: 2, audit: 1 }))
    await commitOffsets(
      admin,
      group,
      topics.map((topic) => ({ topic, partition: 0, before: null, after })),
    );
  const page = await stage.visit("groups?group=billing");
  const form = page.getByRole("region", { name: "Reset offsets" });
  const choose = (name: string, label: string) =>
    form.getByRole("combobox", { name, exact: true }).selectOption({ label });
  const reset = async (): Promise<unknown[]> => {
    await form.getByRole("button", { name: "Dry run" }).press("Enter");
    await reach(form.getByRole("button", { name: "Reset", exact: true }), "Enter");
    await expect(form.getByRole("status")).toContainText("Done.");
    const offsets = await committedOffsets(admin, "billing");
    return topics.map((topic) => offsets.get(`${topic}-0`));
  };
  const saving = page.waitForEvent("download");
  await form.getByRole("button", { name: "Export" }).press("Enter");
  const buffer = await readFile(await (await saving).path());
  await choose("Of", "topic bills");
  assert.deepEqual(await reset(), [0, 2]);
  await choose("Of", "all partitions");
  await choose("To", "another group's offsets");
  await form.getByRole("textbox", { name: "Group" }).fill("audit");
  assert.deepEqual(await reset(), [1, 1]);
  await choose("To", "the offsets in a file");
  await form.locator("[type=file]").setInputFiles({ name: "billing.csv", mimeType: "text/csv", buffer });
  assert.deepEqual(await reset(), [2, 2]);
  if (!unlessAllVariants) await checkEachLook(page, "reset", LOOKS, () => form.scrollIntoViewIfNeeded());
});
