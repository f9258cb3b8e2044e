import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { alterConfigs } from "../../src/admin/configs.js";
import { recordPorts } from "../../src/admin/record-ports.js";
import { RecordSender } from "../../src/admin/record-sender.js";
import { addPartitions, deleteTopicAndWait } from "../../src/admin/topics.js";
import { makeTopic, withAdmin } from "../support/cluster.js";
import { axe, Stage } from "./browser.js";
import { checkPagesAfterEachTest, expect } from "./fixture.js";

let stage: Stage;

checkPagesAfterEachTest();
before(async () => {
  stage = await Stage.open();
  await makeTopic(stage.cluster, "letters:1:3");
  await makeTopic(stage.cluster, "parts:3:3");
});
after(() => stage.close());

async function send(topic: string, partition: number, records: readonly { value: string; timestamp?: number }[]) {
  await withAdmin(stage.cluster, async (admin) => {
    const sender = new RecordSender(admin, topic, await recordPorts(), 0);
    await sender.open();
    const encoder = new TextEncoder();
    await sender.sendTo(
      partition,
      records.map(({ value, ...rest }) => ({ key: null, value: encoder.encode(value), ...rest })),
    );
  });
}

test("choosing another topic on the page shows its messages", async () => {
  await send("letters", 0, [{ value: "of letters" }]);
  await send("parts", 2, [{ value: "of parts" }]);
  const page = await stage.page("overview");
  await page.getByRole("link", { name: "Messages" }).click();
  // The overview stays until the next page has loaded, and it also has a label with "topic".
  const topic = page.getByRole("combobox", { name: /^Topic/ });
  await topic.selectOption("letters");
  await page.locator(".record .value", { hasText: "of letters" }).waitFor();
  await topic.selectOption("parts");
  await page.locator(".record .value", { hasText: "of parts" }).waitFor();
  await page.getByLabel(/^Partition/).selectOption("0");
  await page.getByText("The partition is empty.").waitFor();
  await topic.selectOption("letters");
  await page.locator(".record .value", { hasText: "of letters" }).waitFor();
  await page.context().close();
});

test("a value is shown without altering its large numbers, key order or byte order mark", async () => {
  const stored = '{"userId":1712238412889623552,"10":"b","2":"a","price":1e400,"total":1.10}';
  await makeTopic(stage.cluster, "stored:1:3");
  await send("stored", 0, [{ value: stored }, { value: "\uFEFFmarked" }]);
  const page = await stage.page("messages?topic=stored");
  await page.locator("[data-offset='0'] button").first().click();
  const opened = page.locator("[data-offset='0'] .record-open pre");
  // Unlike `toHaveText`, this compares white space too.
  await expect(opened).toHaveJSProperty(
    "textContent",
    '{\n  "userId": 1712238412889623552,\n  "10": "b",\n  "2": "a",\n  "price": 1e400,\n  "total": 1.10\n}',
  );
  const marked = page.locator("[data-offset='1']");
  await marked.getByRole("button").first().click();
  await marked.getByText("The value begins with a byte order mark").waitFor();
  await marked.getByRole("button", { name: "hex", exact: true }).click();
  await marked.getByText("ef bb bf 6d").waitFor();
  await page.context().close();
});

test("a timestamp outside the range of valid dates is shown as a number", async () => {
  await makeTopic(stage.cluster, "clocks:1:3");
  await withAdmin(stage.cluster, (admin) =>
    alterConfigs(admin, { type: "topic", name: "clocks" }, [
      { name: "message.timestamp.after.max.ms", value: "9223372036854775807" },
    ]),
  );
  await send("clocks", 0, [{ value: "microseconds", timestamp: 8_797_531_652_521_813 }]);
  const page = await stage.page("messages?topic=clocks");
  await page.locator("[data-offset='0'] time", { hasText: "8797531652521813" }).waitFor();
  await page.getByText(`Times are in ${Intl.DateTimeFormat().resolvedOptions().timeZone}.`).waitFor();
  await page.context().close();
});

test("the live tail keeps working when partitions are added or the topic is recreated", async () => {
  await makeTopic(stage.cluster, "again:1:3");
  await send("again", 0, [{ value: "old 0" }, { value: "old 1" }, { value: "old 2" }]);
  const pages = await Promise.all(
    ["0", "all"].map((partition) => stage.page(`messages?topic=again&partition=${partition}`)),
  );
  for (const page of pages) {
    await page.getByRole("button", { name: "Live tail" }).click();
    await page.getByText("Live: 3 records").waitFor();
  }
  await withAdmin(stage.cluster, (admin) => addPartitions(admin, "again", 2));
  await send("again", 1, [{ value: "in the second" }]);
  await pages[1].locator(".record .value", { hasText: "in the second" }).waitFor();
  await withAdmin(stage.cluster, (admin) => deleteTopicAndWait(admin, "again"));
  await makeTopic(stage.cluster, "again:1:3");
  await send("again", 0, [{ value: "new 0" }, { value: "new 1" }]);
  for (const page of pages) {
    for (const value of ["new 0", "new 1"]) await page.locator(".record .value", { hasText: value }).waitFor();
    await expect(page.locator(".record .value", { hasText: "old" })).toHaveCount(0);
    await page.context().close();
  }
});

test("in a topic with hundreds of partitions, a partition can be chosen by typing its number", async () => {
  await makeTopic(stage.cluster, "wide:301:1");
  await send("wide", 300, [{ value: "in the last" }]);
  await send("wide", 30, [{ value: "in another" }]);
  const page = await stage.page("messages?topic=wide&partition=0");
  await page.getByText("The partition is empty.").waitFor();
  await page.getByLabel("Partition, or all 301").focus();
  await page.keyboard.press("ControlOrMeta+A");
  await page.keyboard.type("300");
  await page.keyboard.press("Enter");
  await page.locator(".record .value", { hasText: "in the last" }).waitFor();
  await expect(page.locator(".record")).toHaveCount(1);
  assert.equal(await axe(page), "");
  await page.context().close();
});

test("a JavaScript filter works even if its worker takes longer to load than a filter may run", async () => {
  await makeTopic(stage.cluster, "filtered:1:1");
  await send("filtered", 0, [{ value: "tea" }, { value: "coffee" }]);
  const page = await stage.page("messages?topic=filtered&partition=0");
  await page.clock.install();
  await page.route("**/filter-worker*", async (route) => {
    await page.clock.fastForward(10_000);
    await route.continue();
  });
  await page.getByLabel("Filter by").selectOption("javascript");
  await page.getByLabel("Expression").fill("value === 'tea'");
  await page.getByText("1 of 2 loaded records match").waitFor();
  await page.context().close();
});
