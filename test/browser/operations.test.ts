import assert from "node:assert/strict";
import { readFile, stat } from "node:fs/promises";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { after, before, test } from "node:test";
import { alterConfigs, describeConfigs } from "../../src/admin/configs.js";
import { GroupReader } from "../../src/admin/group-reader.js";
import { commitOffsets } from "../../src/admin/groups.js";
import { recordPorts } from "../../src/admin/record-ports.js";
import { RecordSender } from "../../src/admin/record-sender.js";
import { describeTopics } from "../../src/admin/topics.js";
import { executeCommand } from "../../src/cluster/faults.js";
import { describeGroup } from "../../src/console/server/groups.js";
import { serveConsole, serveConsoleForCluster } from "../../src/console/server/serve.js";
import { RELEASE } from "../../src/runtime/release.js";
import { makeTopic, until, untilInSync, withAdmin } from "../support/cluster.js";
import { sendHeartbeat } from "../support/group-heartbeat.js";
import { kafkaJs } from "../support/kafkajs.js";
import { axe, Stage, scriptsOf } from "./browser.js";
import { Clicks } from "./clicks.js";
import { checkPagesAfterEachTest, expect } from "./fixture.js";
import { sweep } from "./operations.js";
import { shoot } from "./pages.js";

let stage: Stage;

checkPagesAfterEachTest();
before(async () => {
  stage = await Stage.open({ refreshesQuickly: true });
  await makeTopic(stage.cluster, "orders:3:3");
  await makeTopic(stage.cluster, "counted:1:3");
});
after(() => stage.close());

test("the first page loads only its own JavaScript, at most 250 kB gzipped", async () => {
  const page = await stage.breakdown();
  const scripts = await scriptsOf(page);
  const sum = scripts.reduce((total, { bytes }) => total + bytes, 0);
  assert.ok(sum > 50_000 && sum < 250_000, JSON.stringify(scripts));
  assert.ok(!scripts.some(({ path }) => /(topics|messages|overview)/.test(path)));
  await page.context().close();
});

test("the page shows its header in the saved theme before any script or stylesheet loads", async () => {
  const page = await stage.page("topics", { theme: "dark" });
  await page.getByRole("button", { name: "Light" }).click();
  await page.context().route("**/assets/**", (route) => route.abort());
  await page.reload();
  await page.getByText("Opening the console …").waitFor();
  await expect(page.locator("nav [aria-current]")).toHaveText("Topics");
  await expect(page).toHaveTitle("Topics · Holdfast");
  await expect(page.locator("body")).toHaveCSS("background-color", "rgb(241, 239, 233)");
  await page.context().close();
});

test("Overview: the cluster's health reflects a killed broker and its recovery", async () => {
  const page = await stage.page("overview");
  await page.getByText(/All 3 brokers are up/).waitFor();
  await stage.cluster.broker(3).kill();
  await page
    .getByText(/are under-replicated/)
    .first()
    .waitFor();
  await page.getByRole("heading", { name: "Problems" }).waitFor();
  await page.locator(".lede", { hasText: "Broker 3 is not in the cluster (SIGKILL)." }).waitFor();
  await page.getByRole("row", { name: /^3 ✕ not in the cluster \(SIGKILL\)/ }).waitFor();
  await page.getByRole("heading", { name: /^Under-replicated: \d+ of \d+ partitions$/ }).waitFor();
  await page
    .getByRole("listitem")
    .filter({ hasText: /^orders 0–/ })
    .waitFor();
  await stage.cluster.broker(3).start();
  await untilInSync(stage.cluster, "orders");
  await page.getByText(/All 3 brokers are up/).waitFor();
  let busiest: string[] = [];
  await withAdmin(stage.cluster, async (admin) => {
    const sender = new RecordSender(admin, "counted", await recordPorts(), 0);
    await sender.open();
    while (busiest.length === 0) {
      await sender.sendTo(0, [{ key: null, value: new Uint8Array(10) }]);
      busiest = await page.locator(".busiest a").allTextContents();
    }
  });
  assert.equal(busiest[0], "counted");
  await page.route("**/api/status", (route) => route.abort());
  await page.getByRole("alert").getByText("The console's server is not responding.").waitFor();
  await page.getByText(/The data below is from/).waitFor();
  await expect(page.getByRole("heading", { name: "Quorum" })).toBeVisible();
  await page.unroute("**/api/status");
  await page.getByRole("alert").waitFor({ state: "detached" });
  await shoot(page, "overview");
  await page.context().close();
});

test("Topics: a topic can be created, configured and deleted", async () => {
  const page = await stage.page("topics");
  await page.getByRole("button", { name: "Create a topic" }).click();
  await page.getByLabel("Name").fill("not allowed!");
  await page.getByRole("button", { name: "Create", exact: true }).click();
  await page.getByRole("alert").waitFor();
  await expect(page.getByLabel("Name")).toHaveValue("not allowed!");
  await page.getByLabel("Name").fill("made-here");
  await page.getByLabel("Partitions").fill("2");
  await page.getByRole("button", { name: "Create", exact: true }).click();
  await page.waitForURL(/topic=made-here/);
  const [topic] = await withAdmin(stage.cluster, (admin) => describeTopics(admin, ["made-here"]));
  assert.equal(topic.partitions.length, 2);
  assert.equal(topic.partitions[0].replicas.length, 3);
  await page.waitForSelector("[data-partition='1']");
  await page.getByRole("columnheader", { name: "ELR" }).waitFor();

  const clicks = await Clicks.on(page);
  await page.getByLabel("include defaults").check();
  await page.waitForURL(/all=yes/);
  await page.reload();
  await page.getByRole("button", { name: "Change retention.ms" }).click();
  await page.getByLabel("New value for retention.ms").fill("3600000");
  await page.getByRole("button", { name: "Set" }).click();
  await page.getByRole("button", { name: "Reset retention.ms" }).waitFor();
  await clicks.end("Changing a topic's config");
  const configs = await withAdmin(stage.cluster, (admin) =>
    describeConfigs(admin, { type: "topic", name: "made-here" }),
  );
  assert.equal(configs.find((each) => each.name === "retention.ms")?.value, "3600000");

  await page.getByRole("button", { name: "Delete …" }).click();
  await expect(page.getByRole("button", { name: "Delete it" })).toBeDisabled();
  await page.getByRole("dialog").getByLabel("Name").fill("made-here");
  await page.getByRole("button", { name: "Delete it" }).click();
  await clicks.end("Deleting a topic");
  await until("deleted", 10_000, async () => {
    const topics = await withAdmin(stage.cluster, (admin) => describeTopics(admin, null));
    return !topics.some((each) => each.name === "made-here");
  });
  await page.context().close();
});

test("Topics: preferred and unclean leader elections can be run after confirmation", async () => {
  const name = await makeTopic(stage.cluster, "late:1:2", { "min.insync.replicas": "1" });
  const partition = async () =>
    (await withAdmin(stage.cluster, (admin) => describeTopics(admin, [name])))[0].partitions[0];
  const leads = (id: number | null) =>
    until(`broker ${id} leads`, 60_000, async () => (await partition()).leader === id);
  const [first, second] = (await partition()).replicas;
  const page = await stage.page(`topics?topic=${name}`);
  const clicks = await Clicks.on(page);
  const dialog = page.getByRole("dialog");

  await stage.cluster.broker(first).kill();
  await leads(second);
  await stage.cluster.broker(first).start();
  await untilInSync(stage.cluster, name);
  await page.getByRole("button", { name: "Elect the preferred leaders" }).click();
  await dialog.getByText(`Broker ${first} takes over as leader from broker ${second}. Nothing is lost.`).waitFor();
  await dialog.getByRole("button", { name: "Elect", exact: true }).click();
  await dialog.waitFor({ state: "detached" });
  await leads(first);
  await clicks.end("Electing the preferred leaders");

  await stage.cluster.broker(second).kill();
  await until("one replica is in sync", 60_000, async () => (await partition()).isr.length === 1);
  await stage.cluster.broker(first).kill();
  await stage.cluster.broker(second).start();
  await until("the second replica is back, and there is no leader", 60_000, async () => {
    const { leader, offlineReplicas } = await partition();
    return leader === null && !offlineReplicas.includes(second);
  });
  await page.getByRole("button", { name: "Force a leader" }).click();
  await dialog.getByText(`that only broker ${first} has are lost permanently`).waitFor();
  assert.equal(await axe(page), "");
  await expect(page.getByRole("button", { name: "Force it" })).toBeDisabled();
  await dialog.getByLabel("Type the topic's name to confirm").fill(name);
  await page.keyboard.press("Enter");
  await dialog.waitFor({ state: "detached" });
  await leads(second);
  await clicks.end("Forcing a leader");
  await stage.cluster.broker(first).start();
  await untilInSync(stage.cluster, name);
  await page.context().close();
});

test("Messages: produced records can be browsed, filtered and tailed", async () => {
  const page = await stage.page("messages?topic=orders&partition=0");
  await page.getByText("The partition is empty.").waitFor();
  for (const value of ['{"id":1}', "second"]) {
    await page.getByLabel("Value", { exact: true }).fill(value);
    await page.getByRole("button", { name: "Send" }).click();
    await page.locator(".record .value", { hasText: value }).waitFor();
  }
  await page.locator("[data-offset='0'] button").first().click();
  await page.getByRole("button", { name: "json", exact: true }).click();
  await page.getByText('"id": 1').waitFor();
  await page.getByRole("searchbox").fill("second");
  await page.getByText("1 of 2 loaded records match").waitFor();
  await page.getByRole("searchbox").fill("");
  await page.getByRole("button", { name: "Live tail" }).click();
  await page.getByLabel("Value", { exact: true }).fill("while live");
  await page.getByRole("button", { name: "Send" }).click();
  await page.locator(".record .value", { hasText: "while live" }).waitFor();
  await page.getByText("3 records").waitFor();
  await shoot(page, "messages");
  await page.goto(`${stage.server.url}messages?topic=orders&from=999`);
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
  await page.context().close();
});

test("Messages: records that match a JavaScript filter can be exported and resent", async () => {
  const page = await stage.page("messages?topic=orders&partition=0", { theme: "light" });
  await page.getByLabel("Filter by").selectOption("javascript");
  const expression = page.getByLabel("Expression");
  await expression.fill("json?.id === 1");
  await page.getByText("1 of 3 loaded records match").waitFor();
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
  await page.getByText("2 of 3 loaded records match").waitFor();
  await page.getByRole("button", { name: "Search offsets 0 to 2" }).click();
  await page.getByText("Searched: 3 of 3 offsets from 0; 2 match.").waitFor();
  const saving = page.waitForEvent("download");
  await page.getByRole("button", { name: "Export 2 as JSON lines" }).click();
  const lines = (await readFile(await (await saving).path(), "utf8")).trim().split("\n");
  assert.deepEqual(
    lines.map((line) => (JSON.parse(line) as { value: { text: string } }).value.text),
    ['{"id":1}', "while live"],
  );
  await page.locator("[data-offset='0'] button").first().click();
  await page.getByRole("button", { name: "Send again" }).click();
  await page.getByRole("dialog").getByLabel("To partition").fill("9");
  await page.getByRole("button", { name: "Send it" }).click();
  await page.getByRole("dialog").getByRole("alert").getByText("has no partition 9").waitFor();
  assert.equal(await axe(page), "");
  await page.getByRole("dialog").getByLabel("To partition").fill("2");
  await page.getByRole("button", { name: "Send it" }).click();
  await page.getByText("Acknowledged at offset 0.").waitFor();
  await page.goto(`${stage.server.url}messages?topic=orders&partition=2`);
  await page.locator(".record .value", { hasText: '{"id":1}' }).waitFor();
  await page.context().close();
});

test("Messages: records from all partitions are merged in timestamp order", async () => {
  // The records have old timestamps, so retention would delete them 30 s after the cluster starts.
  await makeTopic(stage.cluster, "spread:3:3", { "retention.ms": "-1" });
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
  const page = await stage.page("messages?topic=spread", { theme: "light" });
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
  await page.getByText("100 of 100 loaded records match; the 3 partitions have 240 offsets.").waitFor();
  await expect(page.getByLabel(/^Partition/)).toHaveValue("all");
  await seen(239, -1);
  assert.equal(await axe(page), "");
  await shoot(page, "messages-all");
  await page.getByRole("button", { name: "Copy 100 as a table" }).click();
  await page.getByText("Copied 100").waitFor();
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
  await page.goto(`${stage.server.url}messages?topic=spread&from=time:${time.getTime()}`);
  await seen(200, 1);
  await page.getByRole("searchbox").fill("n-7");
  await page.getByText("0 of 40 loaded records match").waitFor();
  await page.getByRole("button", { name: "Search all partitions from here" }).click();
  await page.getByText("Searched: 40 of 40 offsets of 3 partitions; 0 match.").waitFor();
  await page.getByRole("button", { name: "Back" }).click();
  await page.getByLabel(/^From/).selectOption("newest");
  await page.getByRole("button", { name: "Search all 240 offsets of 3 partitions" }).click();
  await page.getByText("Searched: 240 of 240 offsets of 3 partitions; 11 match.").waitFor();
  await expect(lines.locator(".value")).toHaveText(
    [7, ...Array.from({ length: 10 }, (_, at) => 70 + at)].map((n) => `n-${n}`),
  );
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
  await page.getByLabel("Key (optional)").fill("a key");
  await page.getByLabel("Value", { exact: true }).fill("by its key");
  await page.getByRole("button", { name: "Send", exact: true }).click();
  await page.getByText(/Acknowledged at offset 81 of partition [012]\./).waitFor();
  await page.locator(".record .value", { hasText: "by its key" }).waitFor();
  await page.context().close();
});

test("Messages: values are decoded with their schemas from the registry", async () => {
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
  await makeTopic(stage.cluster, "typed:1:3");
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
  const page = await stage.page("messages?topic=typed", { server });
  await page.locator("[data-offset='0'] .value", { hasText: '{"total":150}' }).waitFor();
  await page.locator("[data-offset='0'] button").first().click();
  await page.getByText("The value: Avro, schema 1, Order.").waitFor();
  await page.locator("[data-offset='1'] button", { hasText: "not decoded" }).click();
  await page.locator("[data-offset='1'] .note", { hasText: `127.0.0.1:${port} has no schema 99.` }).waitFor();
  await page.locator("[data-offset='3'] button", { hasText: '{"total":7}' }).click();
  await page.getByText(`The value: Avro, schema ${guid}, Order, named by a header.`).waitFor();
  await page.locator("[data-offset='4'] button", { hasText: "not decoded" }).click();
  await page
    .locator("[data-offset='4'] .note", { hasText: "The header __value_schema_id has no valid schema id" })
    .waitFor();
  assert.equal(await axe(page), "");
  await shoot(page, "messages-decoded");
  await page.getByLabel("Filter by").selectOption("javascript");
  await page.getByLabel("Expression").fill("json?.total > 100");
  await page.getByText("1 of 5 loaded records match").waitFor();
  await page.getByLabel("Filter by").selectOption("contains");
  await page.getByRole("searchbox").fill("the needle");
  await page.getByText("1 of 5 loaded records match").waitFor();
  await page.locator("[data-offset='2']").waitFor();
  await page.getByRole("button", { name: "Search offsets 0 to 4" }).click();
  await page.getByText("Searched: 5 of 5 offsets from 0; 1 match.").waitFor();
  await page.context().close();
  await server.close();
  registry.close();
});

test("Messages: the page handles values of several megabytes", async () => {
  const size = 20 * 1024 * 1024;
  await makeTopic(stage.cluster, "big:1:3", { "max.message.bytes": String(size + 1024 * 1024) });
  const value = new TextEncoder().encode(`begin ${"0123456789\n".repeat(size / 11 - 2)} the very end`);
  await withAdmin(stage.cluster, async (admin) => {
    const sender = new RecordSender(admin, "big", await recordPorts(), 0);
    await sender.open();
    await sender.sendTo(0, [{ key: null, value }]);
  });
  const page = await stage.page("messages?topic=big");
  await page.locator("[data-offset='0'] button").first().click();
  await page.getByRole("button", { name: "Show all 20 MB" }).click();
  const text = page.getByRole("region", { name: "The value as text" });
  await text.getByText("begin 0123456789").waitFor();
  await page.evaluate("document.querySelector('.long-text').scrollTo(0, 1e9)");
  await text.getByText("the very end").waitFor();
  const saving = page.waitForEvent("download");
  await page.getByRole("link", { name: "Download" }).click();
  assert.equal((await stat(await (await saving).path())).size, value.length);

  await page.goto(`${stage.server.url}messages?topic=orders&partition=0`);
  const field = page.getByLabel("Value", { exact: true });
  await field.fill("x".repeat(2_000_000));
  await page.getByRole("button", { name: "Send", exact: true }).click();
  await page.locator("section[aria-label=Produce]").getByRole("alert").getByText("MESSAGE_TOO_LARGE").waitFor();
  await expect.poll(async () => (await field.inputValue()).length).toBe(2_000_000);
  await page.context().close();
  const story = await stage.breakdown();
  await story.getByRole("region", { name: "Producer" }).getByLabel("message").fill("x".repeat(2_000_000));
  await story.locator("section[aria-label=Producer]").getByRole("alert").getByText("2,000,000 bytes").waitFor();
  await expect(story.locator("section[aria-label='Producer'] > .primary")).toBeDisabled();
  await story.context().close();
});

test("Groups: a group's offsets can be reset after a dry run", async () => {
  const story = await stage.breakdown();
  await story.getByRole("button", { name: "Run", exact: true }).first().click();
  await story.waitForSelector("[data-row='2'][data-light=lit]");
  await story.getByRole("button", { name: "Read it", exact: true }).click();
  await story.waitForSelector("[data-station='7'][data-light=lit]");
  await story.context().close();
  const page = await stage.page("groups");
  await page.getByRole("link", { name: "breakdown-reader" }).click();
  await page.locator("[data-lag]", { hasText: "0" }).waitFor();
  const clicks = await Clicks.on(page);
  await page.getByRole("button", { name: "Dry run" }).click();
  await page.getByText("breakdown-0: 1 → 0").waitFor();
  await page.getByRole("button", { name: "Reset", exact: true }).click();
  await page.getByText("Done.").waitFor();
  await clicks.end("Resetting a group's offsets");
  const group = (await withAdmin(stage.cluster, (admin) => describeGroup(admin, "breakdown-reader"))) as {
    partitions: { committed: number; lag: number }[];
  };
  assert.deepEqual(
    group.partitions.map(({ committed, lag }) => ({ committed, lag })),
    [{ committed: 0, lag: 1 }],
  );
  await page.locator("[data-lag]", { hasText: "1" }).waitFor();
  await page.locator("[data-rebalance]", { hasText: "The group has not rebalanced since" }).waitFor();
  await page.getByRole("combobox", { name: "To", exact: true }).selectOption("time");
  await page.getByRole("button", { name: "Dry run" }).click();
  await page
    .locator(".field", { hasText: "At or after" })
    .getByRole("alert")
    .getByText("Enter a date and time")
    .waitFor();
  await page.getByRole("combobox", { name: "To", exact: true }).selectOption("offset");
  await page.getByRole("spinbutton").fill("1");
  await page.getByRole("button", { name: "Dry run" }).click();
  await page.getByText("breakdown-0: 0 → 1").waitFor();
  // Changing the value requires another dry run.
  await page.getByRole("spinbutton").fill("0");
  await expect(page.getByRole("button", { name: "Reset", exact: true })).toBeDisabled();
  await withAdmin(stage.cluster, async (admin) => {
    const sender = new RecordSender(admin, "counted", await recordPorts(), 0);
    await sender.open();
    await sender.sendTo(0, new Array(10).fill({ key: null, value: new Uint8Array(10) }));
  });
  await commitOf("far", 0);
  await commitOf("near", 3);
  await page.goto(`${stage.server.url}groups?sort=-lag`);
  await page.locator("tr", { hasText: "breakdown-reader" }).locator("[data-lag='1']").waitFor();
  const names = page.locator("td.name");
  await page.locator("tr[data-index='0']", { hasText: "far" }).locator("[data-lag]").waitFor();
  const { lag } = (await partitionLagsOf("far"))[0];
  await expect(page.locator("tr[data-index='0'] [data-lag]")).toHaveAttribute("data-lag", String(lag));
  await page.getByRole("button", { name: "Lag" }).click();
  await page.waitForURL(/sort=lag/);
  await expect(names).toHaveText(["breakdown-reader", "near", "far"]);
  await commitOf("far", lag);
  await page.locator("tr[data-index='0']", { hasText: "far" }).locator("[data-lag='0']").waitFor();
  await page.goto(`${stage.server.url}groups?group=sharing`);
  await page.getByRole("alert").getByText("Group sharing does not exist.").waitFor();
  await withAdmin(stage.cluster, async (admin) => {
    const options = { follow: true, fromBeginning: false, assignors: ["range"] } as const;
    const reader = new GroupReader(admin, "sharing", "counted", await recordPorts(), options);
    const reading = reader.read(() => true);
    await page.locator("[data-rebalance]", { hasText: /Last rebalanced at .* joins/ }).waitFor();
    reader.stop();
    await reading;
    await sendHeartbeat(admin, "modern", "ann", 0, ["counted"]);
    await page.goto(`${stage.server.url}groups?group=modern`);
    await page.locator("[data-rebalance]", { hasText: /Last rebalanced at .*: ann joined/ }).waitFor();
    await page.getByRole("row", { name: /counted: 0.* 2 ann$/ }).waitFor();
    await sendHeartbeat(admin, "modern", "ben", 0, ["counted"]);
    await page.locator("[data-rebalance]", { hasText: /Last rebalanced at .*: ben joined/ }).waitFor();
    await page.locator(".lede", { hasText: /2 members .* epoch 3$/ }).waitFor();
  });
  await page.context().close();
  const readOnly = await serveConsole(stage.cluster, "127.0.0.1", 0, { readOnly: true });
  const watching = await stage.page("groups?q=near", { server: readOnly });
  await watching.getByText("Read-only", { exact: true }).waitFor();
  await watching.locator("tr", { hasText: "near" }).locator("[data-lag]").waitFor();
  await watching.getByRole("link", { name: "near" }).click();
  await watching.getByText("this console is read-only").waitFor();
  await expect(watching.getByRole("button", { name: "Dry run" })).toBeDisabled();
  await watching.context().close();
  await readOnly.close();
});

test("Groups: the page explains why a group is lagging", async () => {
  await makeTopic(stage.cluster, "paced:2:3");
  await withAdmin(stage.cluster, async (admin) => {
    const sender = new RecordSender(admin, "paced", await recordPorts(), 0);
    await sender.open();
    const record = { key: null, value: new TextEncoder().encode("paced") };
    await sender.sendTo(0, new Array(7).fill(record));
    await sender.sendTo(1, new Array(3).fill(record));
  });
  const page = await stage.page("groups?group=slow");
  // A consumer counts as stuck after 15 s, so advance the server time in each response.
  let aheadMs = 0;
  await page.route("**/api/groups/slow", async (route) => {
    const response = await route.fetch();
    const group = (await response.json()) as { at: number };
    aheadMs += 4000;
    await route.fulfill({ response, json: { ...group, at: group.at + aheadMs } });
  });
  const why = page.locator("[data-why]");
  const deleteIt = async () => {
    await page.getByRole("button", { name: "Delete the group" }).click();
    await page.getByRole("textbox", { name: "Name" }).fill("slow");
    await page.getByRole("button", { name: "Delete it" }).click();
  };
  const consumer = kafkaJs(stage.cluster.bootstrapServers).consumer({ groupId: "slow" });
  await consumer.connect();
  await consumer.subscribe({ topic: "paced", fromBeginning: true });
  // Read without committing, like a consumer that keeps failing on the same record.
  await consumer.run({ autoCommit: false, eachMessage: async () => {} });
  await why
    .getByText(
      /^Partition 0 of paced is stuck: holdfast-test has committed nothing for .*, and about 7 records are waiting\. 1 more/,
    )
    .waitFor();
  await deleteIt();
  await page.getByRole("alert").getByText("Group slow has active members, so it cannot be deleted.").waitFor();
  await page.keyboard.press("Escape");
  await consumer.disconnect();
  await withAdmin(stage.cluster, (admin) =>
    commitOffsets(admin, "slow", [
      { topic: "paced", partition: 0, before: null, after: 5 },
      { topic: "paced", partition: 1, before: null, after: 0 },
    ]),
  );
  await why.getByText("No member owns a partition, and about 5 records are waiting.").waitFor();
  const form = page.getByRole("region", { name: "Reset offsets" });
  await form.getByRole("combobox", { name: "Of", exact: true }).selectOption("paced-1");
  await form.getByRole("combobox", { name: "To", exact: true }).selectOption("latest");
  await form.getByRole("button", { name: "Dry run" }).click();
  await form.getByText("paced-1: 0 → 3").waitFor();
  await expect(form.getByRole("listitem")).toHaveCount(1);
  await form.getByRole("button", { name: "Reset", exact: true }).click();
  await why.getByText("and about 2 records are waiting.").waitFor();
  await page.getByRole("region", { name: "Lag per partition" }).getByRole("link", { name: "5" }).click();
  await page.waitForURL(/messages\?topic=paced/);
  await page.waitForSelector("[data-offset='5']");
  await expect(page.locator("[data-offset]")).toHaveCount(2);
  await page.goBack();
  await deleteIt();
  await page.waitForURL(/groups$/);
  await page.getByRole("link", { name: "slow" }).waitFor({ state: "detached" });
  await page.unrouteAll({ behavior: "wait" });
  await page.context().close();
});

async function commitOf(group: string, after: number): Promise<void> {
  await withAdmin(stage.cluster, (admin) =>
    commitOffsets(admin, group, [{ topic: "counted", partition: 0, before: null, after }]),
  );
}

async function partitionLagsOf(group: string): Promise<{ lag: number }[]> {
  const found = await withAdmin(stage.cluster, (admin) => describeGroup(admin, group));
  return (found as { partitions: { lag: number }[] }).partitions;
}

test("Brokers: the page shows the directories and configs of each broker", async () => {
  const page = await stage.page("brokers");
  await page.waitForSelector("[data-broker='3']");
  await page.getByText(stage.cluster.broker(2).plan.dataDir).waitFor();
  await page
    .getByText(/of logs; .* free of /)
    .nth(2)
    .waitFor();
  await page
    .locator("[data-broker='2'] [data-software]", { hasText: `Holdfast ${RELEASE} – reported by the broker` })
    .waitFor();
  await page
    .getByText(/metadata\.version 4\.3-IV0 \(30\)/)
    .first()
    .waitFor();
  await page.getByRole("link", { name: "Configs and versions of broker 2" }).click();
  await page.getByPlaceholder("Find").fill("insync");
  await page.getByText("min.insync.replicas", { exact: true }).first().waitFor();
  await page.waitForURL(/q=insync/);
  await page.getByRole("row", { name: "metadata.version 4.3-IV0 (30) 7 4.3-IV0 (30)" }).waitFor();
  await page.getByRole("row", { name: "ApiVersions 18 0 – 4" }).waitFor();
  const http = [{ broker: 2, host: "127.0.0.1", port: stage.cluster.broker(2).plan.httpPort as number }];
  const outside = await serveConsoleForCluster(stage.cluster.bootstrapServers, { host: "127.0.0.1", port: 0, http });
  const other = await stage.page("brokers", { server: outside });
  await other.locator("[data-broker='2'] [data-software]", { hasText: `Holdfast ${RELEASE} – reported by` }).waitFor();
  const software = other.locator("[data-broker='1'] [data-software]");
  await software
    .getByText("Kafka's protocol does not include the release. This broker supports metadata.version up to 4.3-IV0")
    .waitFor();
  await expect(software).toHaveText(/^Holdfast/);
  await other.getByText("Restart history unknown").first().waitFor();
  await other.context().close();
  await outside.close();
  await page.context().close();
});

test("Brokers: the restart history of a broker does not grow when another broker is restarted", async () => {
  const { cluster } = stage;
  const page = await stage.page("brokers");
  const starts = (id: number) => page.locator(`[data-history='${id}'] li`, { hasText: "running" });
  await starts(2).first().waitFor({ state: "attached" });
  const before = [await starts(1).count(), await starts(2).count()];
  await cluster.broker(2).kill();
  await executeCommand(cluster, { verb: "heal", broker: null });
  await expect(starts(2)).toHaveCount(before[1] + 1);
  await expect(starts(1)).toHaveCount(before[0]);
  await page.context().close();
});

test("Events: the page shows both broker events and console actions", async () => {
  const page = await stage.page("events");
  await page.waitForSelector("[data-feed=live]");
  await makeTopic(stage.cluster, "later:1:3");
  await page.locator("tr[data-kind=topic]", { hasText: "later" }).first().waitFor();
  await withAdmin(stage.cluster, (admin) =>
    alterConfigs(admin, { type: "topic", name: "later" }, [{ name: "retention.ms", value: "7000" }]),
  );
  const changed = page.locator("tr[data-kind=config]", { hasText: "retention.ms was set to 7000, by client" });
  await changed.getByText(/User:ANONYMOUS at 127\.0\.0\.1/).waitFor();
  await page.getByLabel("Kind").selectOption("action");
  await page.locator("tr[data-kind=action]", { hasText: "deleted topic made-here" }).waitFor();
  await shoot(page, "events");
  await page.context().close();
});

test("Events: the page marks the gap in its events after reconnecting to the console's server", async () => {
  const first = await serveConsole(stage.cluster, "127.0.0.1", 0);
  const page = await stage.page("events?kind=feed", { server: first });
  await page.locator("tr[data-kind=feed]").nth(2).waitFor();
  const before = await page.locator("tr[data-kind=feed]").count();
  await first.close();
  await page.locator("[data-lost]", { hasText: /The connection to the console's server was lost at \d/ }).waitFor();
  await expect(page.locator("tr[data-kind=feed]")).toHaveCount(before);
  assert.equal(await axe(page), "");
  const second = await serveConsole(stage.cluster, "127.0.0.1", Number(new URL(first.url).port));
  await page.waitForSelector("[data-feed=live]");
  await page.waitForSelector("[data-lost]", { state: "detached" });
  // The restarted console numbers its events from 1 again, and the page must still show them all.
  await page
    .locator("tr[data-kind=feed]")
    .nth(before + 2)
    .waitFor();
  await page.getByLabel("Kind").selectOption("gap");
  await page.locator("tr[data-kind=gap]", { hasText: "Some events are missing" }).waitFor();
  await page.getByLabel("Kind").selectOption("all");
  await page.getByLabel("Find").fill("connected");
  await page.waitForURL(/q=connected/);
  await page.locator("tr[data-kind=gap]").waitFor({ state: "detached" });
  await page.context().close();
  await second.close();
});

test("a topic and its records can be browsed with the keyboard alone", async () => {
  const page = await stage.page("overview");
  await page.getByRole("heading", { name: "Quorum" }).waitFor();
  const { keyboard } = page;
  const reach = async (holds: () => Promise<boolean>): Promise<void> => {
    for (let steps = 0; steps < 60 && !(await holds()); steps++) await keyboard.press("Tab");
    assert.ok(await holds());
  };
  const focused = (selector: string) => async () => (await page.locator(`${selector}:focus`).count()) === 1;
  await reach(focused("a[href='/topics']"));
  await keyboard.press("Enter");
  await page.getByRole("link", { name: "orders", exact: true }).waitFor();
  await reach(focused("input[type=search]"));
  await keyboard.type("order");
  await reach(focused("td a"));
  await keyboard.press("Enter");
  await page.waitForSelector("[data-partition='2']");
  await reach(focused("a.button"));
  await keyboard.press("Enter");
  await page.waitForSelector("[data-offset='0']");
  await reach(focused(".record-line"));
  await keyboard.press("Enter");
  await page.waitForSelector(".record-open");
  await keyboard.press("Enter");
  await page.waitForSelector(".record-open", { state: "detached" });
  await page.context().close();
});

test("the operator pages are accessible and fit the window at desktop and phone widths", async () => {
  const paths = [
    "overview",
    "topics",
    "topics?topic=orders",
    "messages?topic=orders",
    "messages?topic=spread",
    "groups?group=breakdown-reader",
  ];
  await sweep(stage, [...paths, "brokers?broker=2", "events"]);
});
