import assert from "node:assert/strict";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { commitOffsets } from "../../src/admin/groups/groups.ts";
import { clusterStatus } from "../../src/admin/status.ts";
import { reassign } from "../../src/admin/topics/reassignments.ts";
import { fetchTopicGroups } from "../../src/admin/topics/topic-figures.ts";
import { describeTopics } from "../../src/admin/topics/topics.ts";
import type { Slice } from "../../src/console/shapes.ts";
import { Apis } from "../../src/core/protocol/apis.ts";
import { Failure } from "../../src/runtime/failure.ts";
import { makeTopic, until, untilInSync, withAdmin } from "../support/cluster.ts";
import { kafkaJs } from "../support/kafkajs.ts";
import { axe, Stage } from "./browser.ts";
import { Clicks } from "./clicks.ts";
import { checkPagesAfterEachTest, expect } from "./fixture.ts";
import { checkLooks, openTopicTab, runShownCommand } from "./operations.ts";
import { shoot } from "./pages.ts";

// Tests the changes that operators make to topics, records and brokers in the console.

let stage: Stage;

checkPagesAfterEachTest();
before(async () => {
  // Each broker has the only replica of one `__consumer_offsets` partition, so stopping a broker
  // leaves some groups without a coordinator.
  stage = await Stage.open({
    refreshesQuickly: true,
    properties: { "offsets.topic.num.partitions": "3", "offsets.topic.replication.factor": "1" },
  });
});
after(() => stage.close());

async function produce(topic: string, timestamps: readonly number[]): Promise<void> {
  const producer = kafkaJs(stage.cluster.bootstrapServers).producer();
  await producer.connect();
  await producer.send({ topic, messages: timestamps.map((ms) => ({ value: "a", timestamp: String(ms) })) });
  await producer.disconnect();
}

/** Returns the records of a topic's first partition. */
async function sliceOf(topic: string): Promise<Slice> {
  return (await fetch(`${stage.server.url}api/messages?topic=${topic}&from=oldest`)).json() as Promise<Slice>;
}

test("Topics: partitions can be added and records deleted on a topic's page", async () => {
  const name = await makeTopic(stage.cluster, "figures:1:3");
  await produce(name, Array(5).fill(Date.now()));
  await withAdmin(stage.cluster, (admin) =>
    commitOffsets(admin, "billing", [{ topic: name, partition: 0, before: null, after: 2 }]),
  );
  const page = await stage.visit(`topics?q=${name}`);
  const row = page.locator(`[data-topic='${name}']`);
  // These cells show the number of records, the cleanup policy, the number of groups and the size.
  await row.getByRole("cell", { name: "5", exact: true }).waitFor();
  await row.getByRole("cell", { name: "delete", exact: true }).waitFor();
  await row.getByRole("cell", { name: "1", exact: true }).last().waitFor();
  await row.getByRole("cell", { name: /^[1-9]\d+ B$/ }).waitFor();
  await row.getByRole("link").click();

  await openTopicTab(page, "Groups");
  const groups = page.getByRole("region", { name: "Consumer groups" });
  await groups.getByRole("row", { name: /^billing Empty 0 1 3$/ }).waitFor();
  await openTopicTab(page, "Partitions");
  const clicks = await Clicks.on(page);

  // The focus moves to the dialog's field, and returns to the button when the dialog closes.
  await page.getByRole("button", { name: "Add partitions" }).press("Enter");
  await page.getByRole("dialog").waitFor();
  await page.keyboard.press("ControlOrMeta+A");
  await page.keyboard.type("3");
  await page.getByText(`holdfast topic alter ${name} --partitions 3`).waitFor();
  await page.keyboard.press("Enter");
  await page.waitForSelector("[data-partition='2']");
  await page.locator("button:focus", { hasText: "Add partitions" }).waitFor();
  await clicks.end("Adding partitions");

  await page.getByRole("button", { name: "Delete records" }).click();
  const dialog = page.getByRole("dialog");
  await dialog.getByText("offsets 0 to 4").waitFor();
  await dialog.getByRole("radio", { name: "records below an offset" }).check();
  await dialog.getByLabel("First offset to keep").fill("3");
  await dialog.getByLabel("Partition").fill("7");
  await dialog.getByRole("alert").getByText("has no partition 7").waitFor();
  await dialog.getByLabel("Partition").fill("0");
  await dialog.getByText("offsets 0 to 2").waitFor();
  await expect(dialog.getByRole("button", { name: "Delete records" })).toBeDisabled();
  await dialog.getByLabel("Type the topic's name to confirm").fill(name);
  assert.equal(await axe(page), "");
  await shoot(page, "delete-records");
  await dialog.getByRole("button", { name: "Delete records" }).click();
  await dialog.waitFor({ state: "detached" });
  await page.locator("[data-partition='0']").getByRole("cell", { name: "3", exact: true }).first().waitFor();
  await clicks.end("Deleting records up to an offset");
});

test("Topics: deleting records removes only those that the preview shows", async () => {
  const page = await stage.visit("topics");
  const clicks = await Clicks.on(page);
  await page.getByRole("button", { name: "Create a topic" }).click();
  const dialog = page.getByRole("dialog");
  await dialog.getByLabel("Name").fill("dated");
  await dialog.getByLabel("Partitions").fill("1");
  await dialog.getByLabel("Keep records").selectOption("forever");
  await clicks.detour(async () => {
    await dialog.getByLabel("Other configs").fill("segment.ms=soon");
    await dialog.getByRole("button", { name: "Create", exact: true }).click();
    await dialog.getByRole("alert").getByText("segment.ms").waitFor();
  });
  await dialog.getByLabel("Other configs").fill("segment.ms=7200000");
  await dialog.getByRole("button", { name: "Create", exact: true }).click();
  await clicks.end("Creating a topic with configs");
  await openTopicTab(page, "Configs");
  await page.locator(".config-line", { hasText: /^retention.ms-1/ }).waitFor();
  await page.locator(".config-line", { hasText: "segment.ms7200000" }).waitFor();
  await clicks.begin();

  await untilInSync(stage.cluster, "dated");
  await produce("dated", ["2020-01-01", "2020-02-01", "2020-03-01"].map(Date.parse));
  const remove = async (whileShown: () => Promise<void>): Promise<number[]> => {
    await page.getByRole("button", { name: "Delete records" }).click();
    await whileShown();
    await dialog.getByLabel("Type the topic's name to confirm").fill("dated");
    await dialog.getByRole("button", { name: "Delete records" }).click();
    await dialog.waitFor({ state: "detached" });
    await clicks.end("Deleting records");
    return (await sliceOf("dated")).records.map(({ offset }) => offset);
  };
  const afterTime = await remove(async () => {
    await dialog.getByRole("radio", { name: "records before a time" }).check();
    await dialog.getByLabel("Before (").fill("2020-02-15T00:00");
    await dialog.getByText("offsets 0 to 1").waitFor();
  });
  assert.deepEqual(afterTime, [2]);
  const afterAll = await remove(async () => {
    await dialog.getByText("offsets 2 to 2").waitFor();
    await produce("dated", [Date.now()]);
  });
  assert.deepEqual(afterAll, [3]);
});

test("Topics: the list shows the rate at which a topic grows", async () => {
  const name = await makeTopic(stage.cluster, "growing:1:3");
  const page = await stage.visit(`topics?q=${name}`);
  const row = page.locator(`[data-topic='${name}']`);
  await row.waitFor();
  const column = (await page.getByRole("columnheader").allTextContents()).findIndex((each) =>
    each.includes("Per second"),
  );
  await until("a rate above 0 is shown", 60_000, async () => {
    await produce(name, Array(100).fill(Date.now()));
    return /^[1-9]/.test((await row.locator("td, th").allTextContents())[column]);
  });
});

test("Topics: replicas can be reassigned away from a broker after a preview", async () => {
  const name = await makeTopic(stage.cluster, "moved:2:2");
  const page = await stage.visit(`topics?topic=${name}&tab=partitions`);
  const clicks = await Clicks.on(page);
  await page.getByRole("button", { name: "Move replicas" }).click();
  const dialog = page.getByRole("dialog");
  const [{ partitions: before }] = await withAdmin(stage.cluster, (admin) => describeTopics(admin, [name]));
  const [emptied] = before[0].replicas;
  await dialog.getByRole("checkbox", { name: String(emptied) }).uncheck();
  await dialog.getByText("Records stay available meanwhile").waitFor();
  assert.equal(await axe(page), "");
  await shoot(page, "move-replicas");
  await dialog.getByRole("button", { name: "Move", exact: true }).click();
  await dialog.waitFor({ state: "detached" });
  await clicks.end("Moving replicas off a broker");
  await until("both partitions are on the other brokers", 20_000, async () => {
    const [{ partitions }] = await withAdmin(stage.cluster, (admin) => describeTopics(admin, [name]));
    return partitions.every(
      ({ replicas, leader }) =>
        replicas.length === 2 && !replicas.includes(emptied) && leader !== null && replicas.includes(leader),
    );
  });
});

test("Topics: a reassignment to too few brokers is blocked with an explanation", async () => {
  const name = await makeTopic(stage.cluster, "narrow:1:3");
  const page = await stage.visit(`topics?topic=${name}&tab=partitions`);
  await page.getByRole("button", { name: "Move replicas" }).click();
  const dialog = page.getByRole("dialog");
  await dialog.getByRole("checkbox", { name: "1" }).uncheck();
  await dialog.getByText("3 replicas need 3 brokers.").waitFor();
  await expect(dialog.getByRole("button", { name: "Move", exact: true })).toBeDisabled();
  await dialog.getByLabel("Replicas").fill("2");
  await dialog.getByText("Records stay available meanwhile").waitFor();
});

test("Messages: several copies of a record can be sent with headers and compression", async () => {
  const name = await makeTopic(stage.cluster, "produced:2:3");
  const page = await stage.visit(`topics?topic=${name}&tab=partitions`);
  const clicks = await Clicks.on(page);
  await page.getByRole("button", { name: "Produce" }).press("Enter");
  await expect(page.getByLabel("Value", { exact: true })).toBeFocused();
  await page.keyboard.type("hello");
  await page.getByLabel("To partition").fill("1");
  await page.getByLabel("Compression").selectOption("gzip");
  await page.getByLabel("Number of records").fill("3");
  await clicks.detour(async () => {
    await page.getByLabel("Headers").fill("no header");
    await page.getByRole("button", { name: "Send", exact: true }).click();
    await page.locator("label", { hasText: "Headers" }).getByText("“no header” is not NAME=VALUE.").waitFor();
  });
  await page.getByLabel("Headers").fill("source=shop");
  await checkLooks(page, "produce");
  await page.setViewportSize({ width: 390, height: 900 });
  await page.getByRole("button", { name: "Send", exact: true }).click();
  await page.getByText("Acknowledged at offset 0.").waitFor();
  await clicks.end("Sending a record several times with a partition, headers and compression");
  await page.getByRole("button", { name: "Close" }).click();
  await page.locator(".record").nth(2).waitFor();
  await page.locator("[data-offset='2'] button").first().click();
  await page.locator(".record-headers").getByText("source").waitFor();
});

test("Messages: a record is sent again from its line in the list", async () => {
  const name = await makeTopic(stage.cluster, "repeated:1:3");
  await produce(name, [Date.now()]);
  const page = await stage.visit(`topics?topic=${name}&tab=partitions`);
  const clicks = await Clicks.on(page);
  await openTopicTab(page, "Messages");
  await page.getByRole("button", { name: "Resend" }).click();
  await page.getByRole("button", { name: "Send it" }).click();
  await page.getByText(`Acknowledged at offset 1 of ${name}, partition 0.`).waitFor();
  await clicks.end("Sending a record again");
  assert.deepEqual(
    (await sliceOf(name)).records.map(({ value }) => value?.text),
    ["a", "a"],
  );
});

test("Messages: the produce form and the command that it shows send identical records", async (t) => {
  const name = await makeTopic(stage.cluster, "files:1:3", { "retention.ms": "-1" });
  const folder = await mkdtemp(join(tmpdir(), "holdfast-files-"));
  t.after(() => rm(folder, { recursive: true, force: true }));
  await writeFile(join(folder, "a b.png"), Buffer.from("89504eff000a", "hex"));
  const page = await stage.visit(`topics?topic=${name}&tab=partitions`);
  const clicks = await Clicks.on(page);
  await page.getByRole("button", { name: "Produce" }).click();
  const form = page.getByRole("dialog", { name: "Produce" });
  const send = async (offset: number): Promise<void> => {
    await form.getByRole("button", { name: "Send", exact: true }).click();
    await form.getByText(`Acknowledged at offset ${offset} of partition 0.`).waitFor();
    await runShownCommand(stage, form, folder);
  };
  await form.getByLabel("Key (optional)").fill("k");
  await form.getByLabel("Value", { exact: true }).fill("it's $5");
  await clicks.detour(async () => {
    await send(0);
  });
  await form.getByLabel("Headers").fill("source=shop");
  await form.getByLabel("Timestamp").fill("2020-02-15T12:00");
  await form.getByLabel("Value from a file").setInputFiles(join(folder, "a b.png"));
  await form.getByPlaceholder("a b.png, 6 B of binary data").waitFor();
  await send(2);
  await clicks.end("Sending a file with a timestamp");
  await shoot(page, "produce-file");
  const text = "\uFEFFa\r\nb";
  await form.getByLabel("Value from a file").setInputFiles({ name: "a.txt", mimeType: "", buffer: Buffer.from(text) });
  await form.getByPlaceholder("binary data").waitFor({ state: "detached" });
  await form.getByLabel("Number of records").fill("2");
  await send(4);
  await page.locator("[data-offset='2'] button").first().click();
  await page.getByRole("button", { name: "Send again" }).click();
  await runShownCommand(stage, page.getByRole("dialog", { name: "again" }));

  const ms = new Date("2020-02-15T12:00").getTime();
  const [plain, binary, lines] = [
    ["k", "it's $5", 0, false],
    ["k", "89504eff000a", 1, true],
    ["k", text, 1, true],
  ];
  assert.deepEqual(
    (await sliceOf(name)).records.map((each) => [
      each.key?.text,
      each.value?.text ?? each.value?.hex,
      each.headers.length,
      each.timestamp === ms,
    ]),
    [plain, plain, binary, binary, lines, lines, lines, lines, binary],
  );
});

test("Topics: a shorter retention shows what it deletes, and a protected topic rejects it", async () => {
  const name = await makeTopic(stage.cluster, "guarded:1:3");
  await produce(name, [Date.now() - 7_200_000, Date.now()]);
  const page = await stage.visit(`topics?topic=${name}&tab=configs&q=retention.ms`, { width: 390 });
  const shorten = async (ms: string): Promise<void> => {
    await page.getByLabel("New value for retention.ms").fill(ms);
    await page.keyboard.press("Enter");
  };
  await page.getByRole("button", { name: "Protect …" }).click();
  await page.getByRole("button", { name: "Protect it" }).click();
  await page.getByText("protected", { exact: true }).waitFor();
  await expect(page.getByRole("button", { name: "Delete …" })).toBeDisabled();
  await page.getByRole("button", { name: "Change retention.ms" }).click();
  await shorten("3600000");
  await page.getByRole("alert").getByText(`Topic ${name} is protected`).waitFor();
  await shoot(page, "protected-topic");
  await page.getByRole("button", { name: "Unprotect …" }).click();
  await page.getByRole("button", { name: "Lift it" }).click();
  await page.getByRole("dialog").waitFor({ state: "detached" });
  await shorten("3600000");
  await page
    .getByRole("dialog")
    .getByText("from 7 days to 1 hour deletes none of its 2 records now, and 1 when its segment expires")
    .waitFor();
  assert.equal(await axe(page), "");
  await shoot(page, "retention-preview");
  await page.getByRole("button", { name: "Set it and delete records" }).click();
  await page.locator(".config-line", { hasText: "retention.ms3600000" }).waitFor();
  await page.locator("button:focus", { hasText: "Change retention.ms" }).waitFor();
});

test("Brokers: a broker's config can be changed and reset on a phone", async () => {
  const topic = await makeTopic(stage.cluster, "led:3:1");
  const page = await stage.visit(`topics?topic=${topic}&tab=partitions`, { width: 390 });
  const clicks = await Clicks.on(page);
  await page.getByRole("link", { name: "Broker 2" }).click();
  await page.locator("section:focus", { hasText: "Configs of broker 2" }).waitFor();
  const { y = -1 } = (await page.locator("section:focus").boundingBox()) ?? {};
  assert.ok(y >= 0 && y < 900, `the configs begin at ${y} px`);
  await page.getByPlaceholder("Find").fill("log.retention.ms");
  await page.getByRole("button", { name: "Change log.retention.ms" }).press("Enter");
  await page.getByLabel("New value for log.retention.ms").waitFor();
  await page.keyboard.press("ControlOrMeta+A");
  await page.keyboard.type("3600000000");
  await page.getByText("holdfast config alter broker/2 log.retention.ms=3600000000").waitFor();
  await page.keyboard.press("Tab");
  await page.keyboard.press("Enter");
  await page.getByText("this broker (dynamic)").waitFor();
  await clicks.end("Changing a broker's config");
  await page.locator("button:focus", { hasText: "Change log.retention.ms" }).waitFor();
  await page.getByRole("button", { name: "Reset log.retention.ms" }).click();
  await page.getByRole("dialog").getByText("holdfast config delete broker/2 log.retention.ms").waitFor();
  assert.equal(await axe(page), "");
  await shoot(page, "reset-config");
  await page.getByRole("button", { name: "Reset it" }).click();
  await page.locator("button:focus", { hasText: "Change log.retention.ms" }).waitFor();
  await page.getByText("this broker (dynamic)").waitFor({ state: "detached" });
});

test("Brokers: a value that was typed for one broker does not follow to another", async () => {
  const page = await stage.visit("brokers?broker=2&q=log.retention.ms");
  const changeOf = (broker: number) =>
    page.getByLabel(`Configs of broker ${broker}`).getByRole("button", { name: "Change log.retention.ms" });
  await changeOf(2).waitFor();
  await page.evaluate("history.pushState(null, '', '/brokers?broker=1&q=log.retention.ms')");
  await changeOf(1).click();
  await page.goBack();
  await page.getByLabel("Configs of broker 2").waitFor();
  await expect(page.getByLabel("New value for log.retention.ms")).toHaveCount(0);
});

test("Brokers: a config change event omits the value, which may be a password", async () => {
  const key = "listener.name.other.ssl.key.password";
  const response = await fetch(`${stage.server.url}api/brokers/1/config`, {
    method: "POST",
    headers: { "Content-Type": "application/json" },
    body: JSON.stringify({ key, value: "canary" }),
  });
  assert.equal(response.status, 200, await response.text());
  const page = await stage.visit("events");
  await page.getByLabel("Kind").selectOption("action");
  await page.getByText(`set ${key} of broker 1`).waitFor();
  assert.ok(!(await page.content()).includes("canary"));
});

test("Topics: all groups of a topic are listed, even if there are more than 1,000", async () => {
  const topic = await makeTopic(stage.cluster, "popular:1:3");
  const offsets = [{ topic, partition: 0, before: null, after: 0 }];
  await withAdmin(stage.cluster, async (admin) => {
    for (let from = 0; from < 1050; from += 50)
      await Promise.all(Array.from({ length: 50 }, (_, at) => commitOffsets(admin, `reader-${from + at}`, offsets)));
    assert.equal((await fetchTopicGroups(admin, topic)).groups.length, 1050);
  });
});

test("Topics: a topic's page names the groups whose offsets cannot be fetched", async (t) => {
  const report = await withAdmin(stage.cluster, async (admin) => {
    for (const { plan } of stage.cluster.brokers) {
      const link = await admin.broker(plan.id);
      const call = link.call.bind(link);
      t.mock.method(link, "call", (...request: Parameters<typeof call>) =>
        request[0] === Apis.OffsetFetch ? Promise.reject(new Failure("The connection was closed.")) : call(...request),
      );
    }
    return fetchTopicGroups(admin, "popular");
  });
  const page = await stage.visit("topics?topic=popular&tab=partitions");
  await page.route("**/popular/groups?*", (route) => route.fulfill({ json: { ...report, offlinePartitions: 0 } }));
  await openTopicTab(page, "Groups");
  await page
    .getByText(/the offsets of billing, reader-0, reader-1 and 1,048 more cannot be read. The connection was closed/)
    .waitFor();
  await page.getByText("No other group reads this topic.").waitFor();
  await checkLooks(page, "missing-groups");
});

// This test must run last, because it stops a broker.
test("Topics: a stuck reassignment can be throttled and cancelled", async () => {
  const name = await makeTopic(stage.cluster, "stuck:1:1");
  const replicas = async () =>
    (await withAdmin(stage.cluster, (admin) => describeTopics(admin, [name])))[0].partitions[0].replicas;
  const before = await replicas();
  const { controller } = await withAdmin(stage.cluster, clusterStatus);
  const target = stage.cluster.brokers.find(({ plan }) => plan.id !== before[0] && plan.id !== controller);
  assert.ok(target !== undefined);
  await target.stop();
  await withAdmin(stage.cluster, (admin) => reassign(admin, name, [{ partition: 0, replicas: [target.plan.id] }]));
  const page = await stage.visit(`topics?topic=${name}&tab=partitions`, { theme: "light" });
  await page.getByText("1 partition is being copied to other brokers.").waitFor();
  await openTopicTab(page, "Groups");
  await page.getByText("they have no coordinator: 1 partition of __consumer_offsets is offline.").waitFor();
  await openTopicTab(page, "Partitions");
  await page.getByRole("button", { name: "Move replicas" }).click();
  await expect(page.getByRole("spinbutton", { name: "Replicas" })).toHaveValue("1");
  await page.keyboard.press("Escape");
  await page.getByRole("button", { name: "Set the throttle" }).click();
  await page.getByLabel("Throttle per broker and second").fill("20MB");
  await page.getByText(`Broker ${target.plan.id} is down and does not get this rate.`).waitFor();
  assert.equal(await axe(page), "");
  await shoot(page, "throttle");
  await page.getByRole("button", { name: "Set it" }).click();
  await page.getByText("being copied to other brokers, throttled to 20 MB/s.").waitFor();
  const clicks = await Clicks.on(page);
  await page.getByRole("button", { name: "Cancel the move" }).click();
  await page.getByRole("dialog").getByText(`holdfast topic reassign ${name} --cancel`).waitFor();
  assert.equal(await axe(page), "");
  await shoot(page, "cancel-move");
  await page.getByRole("button", { name: "Cancel it" }).click();
  await page.locator("[data-moving]").waitFor({ state: "detached" });
  await clicks.end("Cancelling a move");
  await until(
    "the partition has its previous replicas",
    20_000,
    async () => (await replicas()).join() === before.join(),
  );
});
