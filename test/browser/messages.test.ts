import assert from "node:assert/strict";
import { mkdtemp, readFile, rm, stat, writeFile } from "node:fs/promises";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { recordPorts } from "../../src/admin/client/record-ports.ts";
import { alterConfigs } from "../../src/admin/configs.ts";
import { committedEnds } from "../../src/admin/records/committed-ends.ts";
import { RecordSender } from "../../src/admin/records/record-sender.ts";
import { addPartitions, deleteTopicAndWait } from "../../src/admin/topics/topics.ts";
import { formatTimestampInput } from "../../src/console/moment.ts";
import { serveConsole } from "../../src/console/server/serve.ts";
import { partitionForKey } from "../../src/core/base/partitioner.ts";
import type { RecordInput } from "../../src/core/protocol/records/builder.ts";
import { produceRecords } from "../../src/embedded/records.ts";
import { makeTopic, withAdmin } from "../support/cluster.ts";
import { holdfast } from "../support/node-group.ts";
import { axe, navigate, Stage } from "./browser.ts";
import { checkPagesAfterEachTest, expect } from "./fixture.ts";
import { checkLooks } from "./operations.ts";
import { shoot } from "./pages.ts";

// Tests the message list, the search and the panels next to the list.

let stage: Stage;

checkPagesAfterEachTest();
before(async () => {
  stage = await Stage.open({ brokers: 1 });
  await makeTopic(stage.cluster, "orders:3:1");
  await makeTopic(stage.cluster, "letters:1:1");
  await makeTopic(stage.cluster, "parts:3:1");
});
after(() => stage.close());

const encode = (text: string): Uint8Array => new TextEncoder().encode(text);

async function sendRecords(topic: string, partition: number, records: readonly RecordInput[]): Promise<void> {
  await withAdmin(stage.cluster, async (admin) => {
    const sender = new RecordSender(admin, topic, await recordPorts(), 0);
    await sender.open();
    await sender.sendTo(partition, records);
  });
}

function send(topic: string, partition: number, records: readonly { value: string; timestamp?: number }[]) {
  return sendRecords(
    topic,
    partition,
    records.map(({ value, ...rest }) => ({ key: null, value: encode(value), ...rest })),
  );
}

test("choosing another topic on the page shows its messages", async () => {
  await send("letters", 0, [{ value: "of letters" }]);
  await send("parts", 2, [{ value: "of parts" }]);
  const page = await stage.visit("overview");
  const choose = async (topic: string): Promise<void> => {
    await page.getByRole("navigation", { name: "Pages" }).getByRole("link", { name: "Topics" }).click();
    await page.getByRole("link", { name: topic }).click();
    await page.locator(".record .value", { hasText: `of ${topic}` }).waitFor();
  };
  await choose("letters");
  await choose("parts");
  await page.getByLabel(/^Partition/).selectOption("0");
  await page.getByText("Partition 0 is empty").waitFor();
  await choose("letters");
});

test("produced records can be browsed, filtered and tailed", async () => {
  const page = await stage.visit("topics?tab=messages&topic=orders&partition=0");
  await page.getByText("Partition 0 is empty").waitFor();
  await page.getByRole("button", { name: "Produce" }).click();
  for (const value of ['{"id":1}', "second"]) {
    await page.getByLabel("Value", { exact: true }).fill(value);
    await page.getByRole("button", { name: "Send", exact: true }).click();
    await page.locator(".record .value", { hasText: value }).waitFor();
  }
  await page.locator("[data-offset='0'] button").first().click();
  await page.getByRole("button", { name: "json", exact: true }).click();
  await page.getByText('"id": 1').waitFor();
  await page.getByRole("searchbox").fill("second");
  await page.getByText("1 match in 2 records").waitFor();
  await page.getByRole("searchbox").fill("");
  await page.getByRole("button", { name: "Live tail" }).click();
  await page.getByRole("button", { name: "Produce" }).click();
  await expect(page.getByLabel("Value", { exact: true })).toHaveValue("second");
  await page.getByLabel("Value", { exact: true }).fill("while live");
  await page.getByRole("button", { name: "Send", exact: true }).click();
  await page.locator(".record .value", { hasText: "while live" }).waitFor();
  await page.getByText("Live: 3 records").waitFor();
  await shoot(page, "messages");
  await navigate(page, `topics?tab=messages&topic=orders&from=999`);
  await page
    .locator("div.field", { hasText: "Offset" })
    .getByRole("alert")
    .getByText(/999 is out of range/)
    .waitFor();
  const offset = page.getByRole("textbox", { name: "Offset" });
  await expect(offset).toHaveValue("999");
  await expect(offset).toHaveAttribute("aria-invalid", "true");
  await offset.fill("1");
  await offset.press("Enter");
  await page.locator(".record .value", { hasText: "second" }).waitFor();
});

test("records that match a JavaScript filter can be exported and resent", async () => {
  const page = await stage.visit("topics?tab=messages&topic=orders&partition=0", { theme: "light" });
  await page.getByLabel("Filter by").selectOption("javascript");
  const expression = page.getByLabel("Expression");
  await expression.fill("json?.id === 1");
  await page.getByText("1 match in 3 records").waitFor();
  const bad = [
    ["json.id === 1", /The filter failed at offset 2 of partition 0: TypeError/],
    ["json.id ===", /Invalid JavaScript expression/],
    ["(() => { for (;;); })()", /did not finish within 2 s/],
  ] as const;
  for (const [text, message] of bad) {
    await expression.fill(text);
    await page.getByRole("alert").getByText(message).waitFor();
    await expect(expression).toHaveValue(text);
  }
  await expression.fill("value.length > 6");
  await page.getByText("2 matches in 3 records").waitFor();
  await expression.press("Enter");
  await page.getByText("Searched about 3 records in partition 0: 2 matches.").waitFor();
  const saving = page.waitForEvent("download");
  await page.getByRole("button", { name: "Export JSON lines" }).click();
  const lines = (await readFile(await (await saving).path(), "utf8")).trim().split("\n");
  assert.deepEqual(
    lines.map((line) => (JSON.parse(line) as { value: { text: string } }).value.text),
    ["while live", '{"id":1}'],
  );
  await page.locator("[data-offset='0'] button").first().click();
  await page.getByRole("button", { name: "Send again" }).click();
  await page.getByLabel("To partition").fill("9");
  await page.getByRole("button", { name: "Send it" }).click();
  await page.getByRole("dialog").getByRole("alert").getByText("has no partition 9").waitFor();
  assert.equal(await axe(page), "");
  await page.getByRole("dialog").getByLabel("To partition").fill("2");
  await page.getByRole("button", { name: "Send it" }).click();
  await page.getByText("Acknowledged at offset 0 of orders, partition 2.").waitFor();
  await navigate(page, `topics?tab=messages&topic=orders&partition=2`);
  await page.locator(".record .value", { hasText: '{"id":1}' }).waitFor();
});

test("records from all partitions are merged in timestamp order", async () => {
  // The records have old timestamps, so retention would delete them 30 s after the cluster starts.
  await makeTopic(stage.cluster, "spread:3:1", { "retention.ms": "-1" });
  const day = Date.UTC(2026, 0, 2);
  // Record n of 240 is in partition n mod 3, one minute after the previous record.
  await withAdmin(stage.cluster, async (admin) => {
    const sender = new RecordSender(admin, "spread", await recordPorts(), 0);
    await sender.open();
    for (const partition of [0, 1, 2]) {
      const records = Array.from({ length: 80 }, (_, at) => ({
        key: null,
        value: new TextEncoder().encode(`n-${at * 3 + partition}`),
        timestamp: day + (at * 3 + partition) * 60_000,
      }));
      await sender.sendTo(partition, records);
    }
  });
  const page = await stage.visit("topics?tab=messages&topic=spread", { theme: "light" });
  await page.context().grantPermissions(["clipboard-read", "clipboard-write"]);
  const lines = page.locator(".record");
  const seen = async (from: number, step: 1 | -1) => {
    await lines.first().locator(".value").getByText(`n-${from}`, { exact: true }).waitFor();
    for (let at = 0; at < 8; at++) {
      const number = from + at * step;
      await expect(lines.nth(at).locator(".value")).toHaveText(`n-${number}`);
      await expect(lines.nth(at)).toHaveAttribute("data-partition", String(number % 3));
    }
  };
  await page.getByText("The newest 100 of about 240 records.").waitFor();
  await expect(page.getByLabel(/^Partition/)).toHaveValue("all");
  await seen(239, -1);
  await shoot(page, "messages-all");
  await page.getByRole("button", { name: "Copy as a table" }).click();
  await page.getByText("Copied").waitFor();
  const table = (await page.evaluate<string>("navigator.clipboard.readText()")).split("\n");
  assert.deepEqual(table.slice(0, 2), [
    "partition\toffset\ttime\tkey\tvalue",
    `2\t79\t${new Date(day + 239 * 60_000).toISOString()}\t\tn-239`,
  ]);
  await page.getByRole("button", { name: "Older" }).click();
  await seen(139, -1);
  // The page's link contains the offset of each partition, so a reload must show the same records.
  await page.reload();
  await seen(139, -1);
  await page.getByRole("button", { name: "Newer" }).click();
  await seen(140, 1);
  await page.getByLabel(/^From/).selectOption("oldest");
  await seen(0, 1);
  const time = new Date(day + 200 * 60_000);
  await navigate(page, `topics?tab=messages&topic=spread&from=time:${time.getTime()}`);
  await seen(200, 1);
  await page.getByRole("searchbox").fill("n-7");
  await page.getByRole("heading", { name: "Not among the newest 40" }).waitFor();
  await page.keyboard.press("Enter");
  await page.getByText("Searched about 40 records in 3 partitions: 0 matches.").waitFor();
  await page.getByRole("heading", { name: "No match from this position on" }).waitFor();
  await page.getByRole("button", { name: "Search the whole topic" }).click();
  const found = async (numbers: readonly number[]) => {
    await page.getByText("Searched about 240 records in 3 partitions: 11 matches.").waitFor();
    await expect(lines.locator(".value")).toHaveText(numbers.map((n) => `n-${n}`));
  };
  const matches = [7, ...Array.from({ length: 10 }, (_, at) => 70 + at)];
  await found(matches.toReversed());
  await page.getByLabel(/^From/).selectOption("oldest");
  await found(matches);
  await page.getByRole("link", { name: "Partitions" }).click();
  await page.getByText("Topic id").waitFor();
  await page.goBack();
  await found(matches);
  await page.getByRole("searchbox").fill("");
  await page.getByLabel(/^From/).selectOption("offset");
  await page.getByText("Offsets belong to one partition. Choose a partition first.").waitFor();
  await page.getByRole("button", { name: "Live tail" }).click();
  await page.getByText("240 records, the newest 240 shown, 0 skipped.").waitFor();
  await withAdmin(stage.cluster, async (admin) => {
    const sender = new RecordSender(admin, "spread", await recordPorts(), 0);
    await sender.open();
    for (const partition of [2, 0, 1])
      await sender.sendTo(partition, [{ key: null, value: new TextEncoder().encode(`live ${partition}`) }]);
  });
  await page.getByText("243 records, the newest 243 shown, 0 skipped.").waitFor();
  for (const partition of [0, 1, 2])
    await page.locator(`[data-partition='${partition}'] .value`, { hasText: `live ${partition}` }).waitFor();
  await page.getByRole("button", { name: "Produce" }).click();
  await page.getByLabel("Key (optional)").fill("a key");
  await page.getByLabel("Value", { exact: true }).fill("by its key");
  await page.getByRole("button", { name: "Send", exact: true }).click();
  await page.getByText(/Acknowledged at offset 81 of partition [012]\./).waitFor();
  await page.locator(".record .value", { hasText: "by its key" }).waitFor();
});

test("in one partition, Older and Newer keep the newest record first", async () => {
  const topic = await makeTopic(stage.cluster, "paged:1:1");
  const records = Array.from({ length: 250 }, (_, at) => ({ value: `n-${at}` }));
  await withAdmin(stage.cluster, (admin) => produceRecords(admin, topic, records, {}));
  const page = await stage.visit(`topics?tab=messages&topic=${topic}`);
  const values = page.locator(".record .value");
  await expect(values.first()).toHaveText("n-249");
  for (const [name, first] of [
    ["Older", 149],
    ["Older", 49],
    ["Newer", 149],
    ["Newer", 249],
  ] as const) {
    await page.getByRole("button", { name }).click();
    for (const at of [0, 1]) await expect(values.nth(at)).toHaveText(`n-${first - at}`);
  }
});

test("values are decoded with their schemas from the registry", async () => {
  const schema = JSON.stringify({ type: "record", name: "Order", fields: [{ name: "total", type: "int" }] });
  const guid = "89791762-2336-4186-9674-299b90a802e2";
  const registry = createServer((request, response) => {
    const isKnown = request.url === "/schemas/ids/1" || request.url === `/schemas/guids/${guid}`;
    response.writeHead(isKnown ? 200 : 404, { "Content-Type": "application/json" });
    response.end(JSON.stringify(isKnown ? { schema } : { error_code: 40403 }));
  });
  await new Promise<void>((resolve) => registry.listen(0, "127.0.0.1", resolve));
  const { port } = registry.address() as AddressInfo;
  const server = await serveConsole(stage.cluster, "127.0.0.1", 0, {
    schemaRegistry: new URL(`http://127.0.0.1:${port}`),
  });
  await makeTopic(stage.cluster, "typed:1:1");
  await withAdmin(stage.cluster, async (admin) => {
    const sender = new RecordSender(admin, "typed", await recordPorts(), 0);
    await sender.open();
    const long = new TextEncoder().encode(`${"x".repeat(100_000)} the needle`);
    const values = [Uint8Array.of(0, 0, 0, 0, 1, 0xac, 0x02), Uint8Array.of(0, 0, 0, 0, 99, 1), long];
    await sender.sendTo(
      0,
      values.map((value) => ({ key: null, value })),
    );
    const key = new TextEncoder().encode("__value_schema_id");
    const named = (...bytes: number[]) => ({
      key: null,
      value: Uint8Array.of(0x0e),
      headers: [{ key, value: Uint8Array.from(bytes) }],
    });
    await sender.sendTo(0, [named(1, ...Buffer.from(guid.replaceAll("-", ""), "hex")), named(1, 2, 3)]);
  });
  const page = await stage.page("topics?tab=messages&topic=typed", { server });
  await page.locator("[data-offset='0'] .value", { hasText: '{"total":150}' }).waitFor();
  await page.locator("[data-offset='0'] button").first().click();
  await page.getByText("The value: Avro, schema 1, Order.").waitFor();
  await page.locator("[data-offset='1'] .value", { hasText: "not decoded" }).click();
  await page.locator(".record-open .note", { hasText: `127.0.0.1:${port} has no schema 99.` }).waitFor();
  await page.locator("[data-offset='3'] .value", { hasText: '{"total":7}' }).click();
  await page.getByText(`The value: Avro, schema ${guid}, Order, named by a header.`).waitFor();
  await page.locator("[data-offset='4'] .value", { hasText: "not decoded" }).click();
  await page
    .locator(".record-open .note", { hasText: "The header __value_schema_id has no valid schema id" })
    .waitFor();
  assert.equal(await axe(page), "");
  await shoot(page, "messages-decoded");
  await page.getByLabel("Filter by").selectOption("javascript");
  await page.getByLabel("Expression").fill("json?.total > 100");
  await page.getByText("1 match in 5 records").waitFor();
  await page.getByLabel("Filter by").selectOption("contains");
  await page.getByRole("searchbox").fill("the needle");
  await page.getByText("1 match in 5 records").waitFor();
  await page.locator("[data-offset='2']").waitFor();
  await page.keyboard.press("Enter");
  await page.getByText("Searched about 5 records in partition 0: 1 match.").waitFor();
  await page.context().close();
  await server.close();
  registry.close();
});

test("the page handles values of several megabytes", async () => {
  const size = 20 * 1024 * 1024;
  await makeTopic(stage.cluster, "big:1:1", { "max.message.bytes": String(size + 1024 * 1024) });
  const value = new TextEncoder().encode(`begin ${"0123456789\n".repeat(size / 11 - 2)} the very end`);
  await withAdmin(stage.cluster, async (admin) => {
    const sender = new RecordSender(admin, "big", await recordPorts(), 0);
    await sender.open();
    await sender.sendTo(0, [{ key: null, value }]);
  });
  const page = await stage.visit("topics?tab=messages&topic=big");
  await page.locator("[data-offset='0'] button").first().click();
  await page.getByRole("button", { name: "Show all 20 MB" }).click();
  const text = page.getByRole("region", { name: "The value as text" });
  await text.getByText("begin 0123456789").waitFor();
  await page.evaluate("document.querySelector('.long-text').scrollTo(0, 1e9)");
  await text.getByText("the very end").waitFor();
  const saving = page.waitForEvent("download");
  await page.getByRole("link", { name: "Download" }).click();
  assert.equal((await stat(await (await saving).path())).size, value.length);

  await navigate(page, `topics?tab=messages&topic=orders&partition=0&produce=yes`);
  const field = page.getByLabel("Value", { exact: true });
  await field.fill("x".repeat(2_000_000));
  await page.getByRole("button", { name: "Send", exact: true }).click();
  await page.getByRole("dialog", { name: "Produce" }).getByRole("alert").getByText("MESSAGE_TOO_LARGE").waitFor();
  await expect.poll(async () => (await field.inputValue()).length).toBe(2_000_000);
});

test("the tabs, the list and the panel can be used with the keyboard alone", async () => {
  const page = await stage.visit("overview");
  await page.getByRole("heading", { name: "Quorum" }).waitFor();
  const { keyboard } = page;
  const reach = async (selector: string): Promise<void> => {
    const focused = page.locator(`${selector}:focus`);
    for (let steps = 0; steps < 60 && (await focused.count()) === 0; steps++) await keyboard.press("Tab");
    await expect(focused).toHaveCount(1);
  };
  const row = (text: string) =>
    page.locator(".record", { has: page.getByText(text, { exact: true }) }).locator(".offset button");
  await page.locator(".skip").focus();
  await reach("a[href='/topics']");
  await keyboard.press("Enter");
  await page.getByRole("link", { name: "spread", exact: true }).waitFor();
  await reach("input[type=search]");
  await keyboard.type("spre");
  await expect(page.locator("td a")).toHaveCount(1);
  await reach("td a");
  await keyboard.press("Enter");
  await page.waitForSelector("[data-partition='2']");
  await reach(".topic-tabs a");
  await keyboard.press("Enter");
  await row("by its key").waitFor();
  await reach(".record button");
  await keyboard.press("End");
  await expect(row("n-144")).toBeFocused();
  await keyboard.press("ArrowUp");
  await keyboard.press("Enter");
  const panel = page.getByRole("region", { name: "Record", exact: true });
  await expect(panel).toBeFocused();
  await panel.getByText("n-145").waitFor();
  // The buttons before the record are Previous, Next and Close.
  for (let steps = 0; steps < 3; steps++) await keyboard.press("Shift+Tab");
  await keyboard.press("Enter");
  await panel.getByText("n-146").waitFor();
  await keyboard.press("Escape");
  await expect(row("n-146")).toBeFocused();
  await expect(panel).toHaveCount(0);
  // The whole list is one tab stop.
  await keyboard.press("Tab");
  await expect(page.getByRole("button", { name: "Older" })).toBeFocused();
  await keyboard.press("Enter");
  await expect(page.getByRole("button", { name: "Newer" })).toBeEnabled();
  await expect(page.getByRole("button", { name: "Older" })).toBeFocused();
  const from = page.getByRole("combobox", { name: "From" });
  await from.focus();
  await keyboard.press("o");
  await expect(page).toHaveURL(/from=oldest/);
  await expect(page.getByRole("button", { name: "Newer" })).toBeEnabled();
  await expect(from).toBeFocused();
});

test("a dead letter's link opens it with its headers first, and it is resent by its key", async () => {
  await makeTopic(stage.cluster, "orders.dlq:1:1");
  const headers = [{ key: encode("error"), value: encode("card declined") }];
  await sendRecords("orders.dlq", 0, [{ key: encode("ord-7"), value: encode('{"items":[1,2]}'), headers }]);
  const page = await stage.visit("topics?tab=messages&topic=orders.dlq", { width: 390 });
  await page.context().grantPermissions(["clipboard-read", "clipboard-write"]);
  for (const part of [".key", "time"]) await expect(page.locator(`.record ${part}`)).toBeInViewport();
  await checkLooks(page);
  await page.locator(".record .value").click();
  await page.getByRole("button", { name: "Copy link" }).click();
  await page.getByText("Copied").waitFor();
  await page.goto(await page.evaluate<string>("navigator.clipboard.readText()"));
  await expect(page.locator(".record-open h3")).toHaveText([/^Headers/, /^Key/, /^Value/]);
  await expect(page.getByText("card declined")).toBeInViewport();
  await page.getByRole("button", { name: 'Fold "items"' }).click();
  await expect(page.locator(".json")).toHaveText('{ "items": [ … ] }');
  await checkLooks(page);
  await page.getByRole("button", { name: "Send again" }).click();
  await page.getByLabel("To topic").selectOption("orders");
  await expect(page.getByLabel("To partition")).toHaveValue("");
  await page.getByRole("button", { name: "Send it" }).click();
  await page.getByText(`of orders, partition ${partitionForKey(encode("ord-7"), 3)}.`).waitFor();
});

test("a value is shown without altering its large numbers, key order or byte order mark", async () => {
  const stored = '{"userId":1712238412889623552,"10":"b","2":"a","price":1e400,"total":1.10}';
  await makeTopic(stage.cluster, "stored:1:1");
  await send("stored", 0, [{ value: stored }, { value: "\uFEFFmarked" }]);
  const page = await stage.visit("topics?tab=messages&topic=stored");
  await page.locator("[data-offset='0'] button").first().click();
  const opened = page.locator(".record-open pre");
  // Unlike `toHaveText`, this compares white space too.
  await expect(opened).toHaveJSProperty(
    "textContent",
    '{\n  "userId": 1712238412889623552,\n  "10": "b",\n  "2": "a",\n  "price": 1e400,\n  "total": 1.10\n}',
  );
  await page.locator("[data-offset='1']").click();
  const marked = page.locator(".record-open");
  await marked.getByText("The value begins with a byte order mark").waitFor();
  await marked.getByRole("button", { name: "hex", exact: true }).click();
  await marked.getByText("ef bb bf 6d").waitFor();
});

test("a timestamp outside the range of valid dates is shown as a number", async () => {
  await makeTopic(stage.cluster, "clocks:1:1");
  await withAdmin(stage.cluster, (admin) =>
    alterConfigs(admin, { type: "topic", name: "clocks" }, [
      { name: "message.timestamp.after.max.ms", value: "9223372036854775807" },
    ]),
  );
  await send("clocks", 0, [{ value: "microseconds", timestamp: 8_797_531_652_521_813 }]);
  const page = await stage.visit("topics?tab=messages&topic=clocks");
  await page.locator("[data-offset='0'] time", { hasText: "8797531652521813" }).waitFor();
  await page
    .getByRole("columnheader", { name: `Time (${Intl.DateTimeFormat().resolvedOptions().timeZone})` })
    .waitFor();
});

test("the live tail keeps working when partitions are added or the topic is recreated", async () => {
  await makeTopic(stage.cluster, "again:1:1");
  await send("again", 0, [{ value: "old 0" }, { value: "old 1" }, { value: "old 2" }]);
  const pages = [
    await stage.visit("topics?tab=messages&topic=again&partition=0"),
    await stage.page("topics?tab=messages&topic=again&partition=all"),
  ];
  for (const page of pages) {
    await page.getByRole("button", { name: "Live tail" }).click();
    await page.getByText("Live: 3 records").waitFor();
  }
  await withAdmin(stage.cluster, (admin) => addPartitions(admin, "again", 2));
  await send("again", 1, [{ value: "in the second" }]);
  await pages[1].locator(".record .value", { hasText: "in the second" }).waitFor();
  await withAdmin(stage.cluster, (admin) => deleteTopicAndWait(admin, "again"));
  await makeTopic(stage.cluster, "again:1:1");
  await send("again", 0, [{ value: "new 0" }, { value: "new 1" }]);
  for (const page of pages) {
    for (const value of ["new 0", "new 1"]) await page.locator(".record .value", { hasText: value }).waitFor();
    await expect(page.locator(".record .value", { hasText: "old" })).toHaveCount(0);
  }
  await pages[1].context().close();
});

test("in a topic with hundreds of partitions, a partition can be chosen by typing its number", async () => {
  await makeTopic(stage.cluster, "wide:301:1");
  await send("wide", 300, [{ value: "in the last" }]);
  await send("wide", 30, [{ value: "in another" }]);
  const page = await stage.visit("topics?tab=messages&topic=wide&partition=0");
  await page.getByText("Partition 0 is empty").waitFor();
  await page.getByLabel("Partition, or all 301").focus();
  await page.keyboard.press("ControlOrMeta+A");
  await page.keyboard.type("300");
  await page.keyboard.press("Enter");
  await page.locator(".record .value", { hasText: "in the last" }).waitFor();
  await expect(page.locator(".record")).toHaveCount(1);
  assert.equal(await axe(page), "");
});

test("a JavaScript filter works even if its worker takes longer to load than a filter may run", async () => {
  await makeTopic(stage.cluster, "filtered:1:1");
  await send("filtered", 0, [{ value: "tea" }, { value: "coffee" }]);
  const page = await stage.page("topics?tab=messages&topic=filtered&partition=0");
  await page.clock.install();
  await page.route("**/filter-worker*", async (route) => {
    await page.clock.fastForward(10_000);
    await route.continue();
  });
  await page.getByLabel("Filter by").selectOption("javascript");
  await page.getByLabel("Expression").fill("value === 'tea'");
  await page.getByText("1 match in 2 records").waitFor();
  await page.context().close();
});

test("a field of an open record can be searched for, and the search can be limited in time and stopped", async () => {
  await makeTopic(stage.cluster, "parcels:1:1");
  const firstMs = Math.floor(Date.now() / 60_000 - 60) * 60_000;
  const parcels = Array.from({ length: 2000 }, (_, n) => ({
    key: encode(`k${n % 500}`),
    value: encode(`{"id":${2n ** 60n + BigInt(n % 1000)},"items":[{"sku":"tea"},{"sku":"s${n % 400}"}]}`),
    headers: [{ key: encode("trace-id"), value: encode(`t${n}`) }],
    timestamp: firstMs + n * 1000,
  }));
  // With two batches, a search takes two steps.
  for (const half of [parcels.slice(0, 1000), parcels.slice(1000)]) await sendRecords("parcels", 0, half);
  const page = await stage.page("topics?topic=parcels&tab=messages");
  const searched = (matches: string) => page.getByText(`Searched about 2,000 records in partition 0: ${matches}.`);
  for (const [name, condition, matches, key] of [
    ["t1999", 'headers["trace-id"] == "t1999"', "1 match", null],
    ["k499", 'key == "k499"', "4 matches", "Space"],
    ["s399", 'json.items[*].sku == "s399"', "5 matches", null],
    ["1152921504606847975", "json.id == 1152921504606847975", "2 matches", "Enter"],
  ] as const) {
    await page.locator("[data-offset='1999'] button").first().press("Enter");
    const field = page.getByRole("region", { name: "Record", exact: true }).getByRole("button", { name });
    await (key === null ? field.click() : field.press(key));
    await expect(page.getByLabel("Condition")).toHaveValue(condition);
    await expect(searched(matches)).toBeFocused();
  }
  await page.getByLabel(/^Until/).selectOption("time");
  await page.getByLabel(/^Before/).fill(formatTimestampInput(firstMs + 1_500_000));
  await searched("1 match").waitFor();
  await page.reload();
  await searched("1 match").waitFor();

  // Only the first step has no topic id. The second is held back, so the search is still running.
  await page.route("**/api/messages/search", (route) =>
    route.request().postDataJSON().topicId ? undefined : route.continue(),
  );
  await page.getByLabel("Condition").fill('key === "k1"');
  await page.keyboard.press("Enter");
  await expect(page.getByRole("progressbar")).toHaveAttribute("value", "1000");
  await shoot(page, "search-running");
  await page.getByRole("button", { name: "Stop", exact: true }).press("Enter");
  await expect(page.getByText("Stopped at 1,000 of about 2,000 records in partition 0: 1 match.")).toBeFocused();
  await page.getByLabel("Filter by").selectOption("javascript");
  await page.getByLabel("Expression").fill("offset % 100 === 1");
  await page.keyboard.press("Enter");
  await searched("15 matches").waitFor();
  await page.locator("[data-offset='1401'] button").first().click();
  await page.getByTitle('Search for key == "k401"').waitFor();
  await checkLooks(page, "search-field");
  await page.context().close();
});

test("a field becomes a column that a link keeps, a hit shows its match, and a search goes on after 1,000", async () => {
  const topic = await makeTopic(stage.cluster, "envelopes:2:1");
  const envelope = { specversion: "1.0", source: `https://shop.example/${"checkout/".repeat(30)}` };
  for (const partition of [0, 1])
    await send(
      topic,
      partition,
      Array.from({ length: 600 }, (_, at) => ({
        value: JSON.stringify({ ...envelope, data: { order: 2 * at + partition, state: "Refunded" } }),
        timestamp: Date.now() - 3_600_000 + 2000 * at + 1000 * partition,
      })),
    );
  const page = await stage.visit(`topics?topic=${topic}`);
  await page.locator("[data-id='1-599'] .offset button").press("Enter");
  for (const name of ["order", "state"])
    await page.getByRole("button", { name: `"${name}"`, exact: true }).press("Enter");
  await expect(page.locator("[data-id='1-599'] .chosen")).toHaveText(["1199", "Refunded"]);
  await shoot(page, "columns-panel");
  await page.keyboard.press("Escape");
  await expect(page).not.toHaveURL(/record=/);
  await page.reload();
  await page.getByRole("searchbox").fill("refunded");
  await page.getByRole("searchbox").press("Enter");
  await page.getByText("The newest 1,000 matches").waitFor();
  await expect(page.locator("mark").first()).toHaveText("Refunded");
  await expect(page.locator("mark").first()).toBeInViewport();
  await checkLooks(page, "columns");
  await page.getByRole("button", { name: "Find more" }).press("Enter");
  await page.getByText("Searched about 1,200 records in 2 partitions: 1,200 matches.").waitFor();
  await page.getByRole("button", { name: "Remove the column json.data.state" }).press("Enter");
  await expect(page.locator("[data-id='1-599'] .chosen")).toHaveText(["1199"]);
});

test("keys and values are read and searched as numbers and with a schema file, in consume too", async (t) => {
  const topic = await makeTopic(stage.cluster, "binary:1:1");
  const folder = await mkdtemp(join(tmpdir(), "holdfast-formats-"));
  t.after(() => rm(folder, { recursive: true }));
  const [money, order, broken] = ["money", "order", "broken"].map((name) => join(folder, `${name}.proto`));
  await writeFile(money, 'syntax = "proto3"; message Money { int32 cents = 1; }');
  await writeFile(
    order,
    '\ufeffsyntax = "proto3";\r\nimport "money.proto"; message Other {} message Order { Money total = 1; }',
    "utf16le",
  );
  await writeFile(broken, "message {");
  await sendRecords(
    topic,
    0,
    [
      ["00000000000003e9", "0a020807"],
      ["00000000000003ea", "0a020863"],
      ["00000000000003eb", "0aff"],
    ].map(([key, value]) => ({ key: Buffer.from(key, "hex"), value: Buffer.from(value, "hex") })),
  );
  const page = await stage.visit(`topics?topic=${topic}&q=1001&search=all`);
  await expect(page.locator(".record .key")).toHaveText(["0x00000000000003e9"]);
  await page.getByRole("button", { name: "Read as" }).press("Enter");
  await page.getByRole("combobox", { name: "Keys" }).selectOption("long");
  await page.getByRole("combobox", { name: "Values" }).selectOption("schema");
  await page.getByLabel(".avsc").setInputFiles(broken);
  await expect(page.getByRole("alert")).toContainText("broken.proto cannot be used");
  await page.getByLabel(".avsc").setInputFiles([money, order]);
  await page.getByRole("combobox", { name: "Message" }).selectOption("Order");
  await checkLooks(page, "read-as");
  await page.getByRole("button", { name: "Done" }).press("Enter");
  await expect(page.locator(".record :is(.key mark, .value)")).toHaveText(["1001", '{"total":{"cents":7}}']);
  await navigate(page, `topics?topic=${topic}&mode=field&q=json.total.cents>50&search=all`);
  await expect(page.locator(".record :is(.key, .chosen)")).toHaveText(["1002", "99"]);
  await page.getByText("The value cannot be read as Order.").waitFor();
  const { stdout, stderr } = await holdfast([
    ...`consume ${topic} --from-beginning --key-separator = --key-format long --where json.total.cents>50`.split(" "),
    ...["--value-format", `${order}#Order`, "--bootstrap-server", stage.cluster.bootstrapServers],
  ]);
  assert.equal(stdout, '1002={"total":{"cents":99}}\n');
  assert.match(stderr, /The value cannot be read as Order/);
});

test("aborted records are marked, counted apart, and left out of exports and searches", async () => {
  const topic = await makeTopic(stage.cluster, "payments:1:1");
  await withAdmin(stage.cluster, async (admin) => {
    await produceRecords(admin, topic, [{ key: "ann", value: "paid 20" }], { transaction: "commit" });
    await produceRecords(admin, topic, [{ key: "bob", value: "paid 500" }], { transaction: "abort" });
    await committedEnds(admin, [{ topic, partition: 0 }]);
    await produceRecords(admin, topic, [{ key: "cy", value: "paid ".repeat(4000) }], {});
  });
  const page = await stage.visit(`topics?tab=messages&topic=${topic}`);
  await page.getByText("2 records. Also 1 aborted, which exports and searches leave out.").waitFor();
  await expect(page.locator(".record", { hasText: "aborted" })).toContainText("paid 500");
  await checkLooks(page, "messages-aborted");
  await page.getByRole("button", { name: "Export JSON lines" }).click();
  await page.getByText("only the beginning of 1 long record").waitFor();
  const saving = page.waitForEvent("download");
  await page.getByRole("button", { name: "Export anyway" }).click();
  const lines = (await readFile(await (await saving).path(), "utf8")).trim().split("\n");
  assert.deepEqual(
    lines.map((line) => (JSON.parse(line) as { key: { text: string } }).key.text),
    ["cy", "ann"],
  );
  await page.locator(".record", { hasText: "aborted" }).locator(".offset button").click();
  await page.getByRole("button", { name: "Send again" }).click();
  await expect(page.getByRole("button", { name: "Send it" })).toBeDisabled();
  await page.getByLabel("Send it anyway").check();
  await checkLooks(page, "messages-aborted-resend");
  await navigate(page, `topics?tab=messages&topic=${topic}`);
  await page.getByLabel("Text to find").fill("paid");
  await page.getByLabel("Text to find").press("Enter");
  await page.getByText(/^Searched .*: 2 matches\.$/).waitFor();
});
