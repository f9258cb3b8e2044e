import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import type { Page } from "playwright-core";
import { recordPorts } from "../../src/admin/client/record-ports.ts";
import { alterConfigs, describeConfigs } from "../../src/admin/configs.ts";
import { GroupReader } from "../../src/admin/groups/group-reader.ts";
import { commitOffsets } from "../../src/admin/groups/groups.ts";
import { RecordSender } from "../../src/admin/records/record-sender.ts";
import { describeTopics } from "../../src/admin/topics/topics.ts";
import { executeCommand } from "../../src/cluster/faults/faults.ts";
import { describeGroup } from "../../src/console/server/groups.ts";
import { serveConsole, serveConsoleForCluster } from "../../src/console/server/serve.ts";
import { RELEASE } from "../../src/runtime/release.ts";
import { makeTopic, until, untilInSync, withAdmin } from "../support/cluster.ts";
import { sendHeartbeat } from "../support/group-heartbeat.ts";
import { kafkaJs } from "../support/kafkajs.ts";
import { axe, navigate, Stage, scriptsOf } from "./browser.ts";
import { Clicks } from "./clicks.ts";
import { checkPagesAfterEachTest, expect } from "./fixture.ts";
import { openTopicTab, sweep } from "./operations.ts";
import { shoot } from "./pages.ts";

let stage: Stage;
let firstPage: Page;

checkPagesAfterEachTest();
before(async () => {
  stage = await Stage.open({ refreshesQuickly: true });
  await makeTopic(stage.cluster, "orders:3:3");
  await makeTopic(stage.cluster, "counted:1:3");
  await makeTopic(stage.cluster, "strict:1:3", { "min.insync.replicas": "3" });
});
after(() => stage.close());

test("the first page loads only its own JavaScript, at most 250 kB gzipped", async () => {
  const page = await stage.breakdown();
  firstPage = page;
  const scripts = await scriptsOf(page);
  const sum = scripts.reduce((total, { bytes }) => total + bytes, 0);
  assert.ok(sum > 50_000 && sum < 250_000, JSON.stringify(scripts));
  assert.ok(!scripts.some(({ path }) => /(topics|messages|overview)/.test(path)));
  // The test of groups uses the group that this creates.
  await page.getByRole("button", { name: "Run", exact: true }).first().click();
  await page.waitForSelector("[data-row='2'][data-light=lit]");
  await page.getByRole("button", { name: "Read it", exact: true }).click();
  await page.waitForSelector("[data-station='7'][data-light=lit]");
});

test("the first page does not send a message of several megabytes", async () => {
  await firstPage.getByRole("region", { name: "Producer" }).getByLabel("message").fill("x".repeat(2_000_000));
  await firstPage.locator("section[aria-label=Producer]").getByRole("alert").getByText("2,000,000 bytes").waitFor();
  await expect(firstPage.locator("section[aria-label='Producer'] > .primary")).toBeDisabled();
  await firstPage.context().close();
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
  const page = await stage.visit("overview");
  await page.getByText(/All 3 brokers are up/).waitFor();
  await stage.cluster.broker(3).kill();
  await page.getByText(/Producers with acks=all cannot write to 1 of/).waitFor();
  await page
    .getByRole("region", { name: "Voters" })
    .getByRole("row", { name: /^3 ✕ down/ })
    .waitFor();
  await page.getByRole("heading", { name: "Affected partitions" }).waitFor();
  await page.locator(".situation", { hasText: "Broker 3 is not in the cluster (SIGKILL)." }).waitFor();
  await page.getByRole("row", { name: /^3 ✕ not in the cluster \(SIGKILL\)/ }).waitFor();
  await page.getByText(/^Under-replicated: \d+ of \d+ partitions$/).click();
  await page
    .getByRole("listitem")
    .filter({ hasText: /^orders 0–/ })
    .waitFor();
  await navigate(page, "topics?sort=in+sync");
  await page.locator("[data-index='0'][data-topic=strict]", { hasText: "✕ 1 rejecting acks=all" }).waitFor();
  await page.locator("[data-topic=orders]", { hasText: "! 3 under-replicated" }).waitFor();
  await page.getByRole("link", { name: "strict" }).click();
  await page.getByRole("status").getByText("1 partition rejects acks=all.").waitFor();
  await page.getByRole("link", { name: "Check the brokers" }).click();
  await page.getByRole("heading", { name: "2 of 3 brokers are up" }).waitFor();
  await page.locator("[data-broker='3']", { hasText: /ended at .* \(SIGKILL\).*holdfast fault heal 3/ }).waitFor();
  await page.getByRole("button", { name: "Start broker 3" }).click();
  await untilInSync(stage.cluster, "orders");
  await navigate(page, "overview");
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
  // The chart's line has the text colour, so it must be drawn again for the other theme.
  const hasPixel = (red: number) =>
    page.evaluate(`{
      const canvas = document.querySelector(".chart canvas");
      canvas.getContext("2d").getImageData(0, 0, canvas.width, canvas.height).data
        .some((value, at, all) => at % 4 === 0 && value === ${red} && all[at + 3] === 255);
    }`);
  await expect.poll(() => hasPixel(0xf3)).toBe(true);
  await page.emulateMedia({ colorScheme: "light" });
  await expect.poll(() => hasPixel(0x18)).toBe(true);
  await page.route("**/api/status", (route) => route.abort());
  await page.getByRole("alert").getByText("The console's server is not responding.").waitFor();
  await page.getByText(/The last known state is from/).waitFor();
  await expect(page.getByRole("heading", { name: "Quorum" })).toBeVisible();
  await page.unroute("**/api/status");
  await page.getByRole("alert").waitFor({ state: "detached" });
  await shoot(page, "overview");
});

test("Topics: a topic can be created, configured and deleted", async () => {
  const page = await stage.visit("topics");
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
  await openTopicTab(page, "Partitions");
  await page.waitForSelector("[data-partition='1']");
  await page.getByRole("columnheader", { name: "ELR" }).waitFor();

  const clicks = await Clicks.on(page);
  await openTopicTab(page, "Configs");
  await page.waitForURL(/tab=configs/);
  await navigate(page, "topics?topic=made-here&all=yes");
  await page.getByRole("button", { name: "Change retention.ms" }).click();
  await page.getByLabel("New value for retention.ms").fill("3600000");
  await page.getByRole("button", { name: "Set" }).click();
  await page.getByRole("button", { name: "Reset retention.ms" }).waitFor();
  await clicks.end("Changing a topic's config");
  await expect(page.locator(".config-line").first()).toContainText("retention.ms3600000 (1 hour)");
  await expect(page.locator(".topic-summary")).toContainText("Retention1 hour");
  const configs = await withAdmin(stage.cluster, (admin) =>
    describeConfigs(admin, { type: "topic", name: "made-here" }),
  );
  assert.equal(configs.find((each) => each.name === "retention.ms")?.value, "3600000");

  await page.getByRole("button", { name: "Delete …" }).click();
  await expect(page.getByRole("button", { name: "Delete it" })).toBeDisabled();
  await page.getByRole("dialog").getByLabel("Name").fill("made-here");
  await page.getByRole("button", { name: "Delete it" }).click();
  await clicks.end("Deleting a topic");
  await expect(page).not.toHaveURL(/topic=made-here/);
  await until("deleted", 10_000, async () => {
    const topics = await withAdmin(stage.cluster, (admin) => describeTopics(admin, null));
    return !topics.some((each) => each.name === "made-here");
  });
});

test("a wrong address leads to the topic that was probably meant", async () => {
  const page = await stage.visit("topic/ordrs");
  await page.getByRole("alert").getByText("Topic ordrs does not exist.").waitFor();
  await expect(page.getByRole("button", { name: "Delete" })).toHaveCount(0);
  await page.getByRole("link", { name: "orders" }).click();
  await expect(page.getByRole("heading", { name: "orders" })).toBeFocused();
  await expect(page).toHaveTitle("orders · Topics · Holdfast");
  await openTopicTab(page, "Access");
  await page.getByRole("heading", { name: "Access control is off" }).waitFor();
  await navigate(page, "access");
  await page.getByRole("heading", { name: "Access control is off" }).waitFor();
  await expect(page.getByRole("alert")).toHaveCount(0);
  await navigate(page, "topics");
  await page.getByText(/^\d internal topics? hidden/).waitFor();
  await page.getByLabel("Hide internal topics").uncheck();
  await page.getByRole("link", { name: "__consumer_offsets" }).waitFor();
  await expect(page.locator("[data-index='0']")).toHaveAttribute("data-topic", /^[^_]/);
  await page.getByLabel("Hide internal topics").check();
  await page.getByRole("link", { name: "__consumer_offsets" }).waitFor({ state: "detached" });
});

test("Topics: preferred and unclean leader elections can be run after confirmation", async () => {
  const name = await makeTopic(stage.cluster, "late:1:2", { "min.insync.replicas": "1" });
  const partition = async () =>
    (await withAdmin(stage.cluster, (admin) => describeTopics(admin, [name])))[0].partitions[0];
  const leads = (id: number | null) =>
    until(`broker ${id} leads`, 60_000, async () => (await partition()).leader === id);
  const [first, second] = (await partition()).replicas;
  const page = await stage.visit(`topics?topic=${name}&tab=partitions`);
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
});

test("Groups: a group's offsets can be reset after a dry run", async () => {
  const page = await stage.visit("groups");
  await page.getByRole("link", { name: "breakdown-reader" }).click();
  await page.locator("td [data-lag]", { hasText: "0" }).waitFor();
  const clicks = await Clicks.on(page);
  await page.getByRole("button", { name: "Dry run" }).click();
  await page.getByText("breakdown-0: 1 → 0").waitFor();
  await page.getByText("The group will read about 1 record again.").waitFor();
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
  await page.locator("td [data-lag]", { hasText: "1" }).waitFor();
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
  await navigate(page, `groups?sort=-lag`);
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
  await page.getByRole("row", { name: /^far .* counted 0 0 up to date$/ }).waitFor();
  await navigate(page, "overview");
  await page.getByRole("region", { name: "Groups with the largest lag" }).getByRole("link", { name: "near" }).waitFor();
  await navigate(page, `groups?group=sharing`);
  await page.getByRole("alert").getByText("Group sharing does not exist.").waitFor();
  await withAdmin(stage.cluster, async (admin) => {
    const options = { follow: true, fromBeginning: false, assignors: ["range"] } as const;
    const reader = new GroupReader(admin, "sharing", "counted", await recordPorts(), options);
    const reading = reader.read(() => true);
    await page.locator("[data-rebalance]", { hasText: /Last rebalanced at .* joins/ }).waitFor();
    reader.stop();
    await reading;
    await sendHeartbeat(admin, "modern", "ann", 0, ["counted"]);
    await navigate(page, `groups?group=modern`);
    await page.locator("[data-rebalance]", { hasText: /Last rebalanced at .*: ann joined/ }).waitFor();
    await page.getByRole("row", { name: /counted: 0.* 2 ann$/ }).waitFor();
    await sendHeartbeat(admin, "modern", "ben", 0, ["counted"]);
    await page.locator("[data-rebalance]", { hasText: /Last rebalanced at .*: ben joined/ }).waitFor();
    await page.locator(".lede", { hasText: /2 members .* epoch 3$/ }).waitFor();
  });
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
  const page = await stage.visit("groups?group=slow");
  // A consumer counts as stuck after 15 s, so advance the time in each response. Without the server's
  // trends, the page keeps the history itself, as it does for brokers in a tab.
  let aheadMs = 0;
  await page.route("**/api/groups/slow", async (route) => {
    const response = await route.fetch();
    const group = (await response.json()) as { at: number };
    aheadMs += 4000;
    await route.fulfill({ response, json: { ...group, at: group.at + aheadMs, trends: undefined } });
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
      /^Partition 0 of paced is stuck: holdfast-test has committed nothing for .*, and about 7 records are waiting\. Also stuck: paced-1/,
    )
    .waitFor();
  await expect(page.locator(".lede")).toContainText("lag 10 ! no commit in 2 partitions");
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
  await page.waitForURL(/topic=paced&tab=messages/);
  await page.waitForSelector("[data-offset='5']");
  await expect(page.locator("[data-offset]")).toHaveCount(2);
  await page.goBack();
  await deleteIt();
  await page.waitForURL(/groups$/);
  await page.getByRole("link", { name: "slow" }).waitFor({ state: "detached" });
  await page.unrouteAll({ behavior: "wait" });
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
  const page = await stage.visit("brokers");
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
  await page.getByRole("button", { name: /^Show the \d+ defaults/ }).waitFor();
  await expect(page.locator(".configs li:not(.is-changed)")).toHaveCount(0);
  await page.getByPlaceholder("Find").fill("insync");
  await page.getByText("min.insync.replicas", { exact: true }).first().waitFor();
  await page.waitForURL(/q=insync/);
  await page.getByRole("row", { name: "metadata.version 4.3-IV0 (30) 7 4.4-IV2 (33)" }).waitFor();
  await page.getByRole("row", { name: "ApiVersions 18 0 – 5" }).waitFor();
  const http = [{ broker: 2, host: "127.0.0.1", port: stage.cluster.broker(2).plan.httpPort as number }];
  const outside = await serveConsoleForCluster(stage.cluster.bootstrapServers, { host: "127.0.0.1", port: 0, http });
  const other = await stage.page("brokers", { server: outside });
  await other.locator("[data-broker='2'] [data-software]", { hasText: `Holdfast ${RELEASE} – reported by` }).waitFor();
  const software = other.locator("[data-broker='1'] [data-software]");
  await software
    .getByText("Kafka's protocol does not include the release. This broker supports metadata.version up to 4.4-IV2")
    .waitFor();
  await expect(software).toHaveText(/^Holdfast/);
  await other.getByText("Restart history unknown").first().waitFor();
  await other.context().close();
  await outside.close();
});

test("Brokers: the restart history of a broker does not grow when another broker is restarted", async () => {
  const { cluster } = stage;
  const page = await stage.visit("brokers");
  const starts = (id: number) => page.locator(`[data-history='${id}'] li`, { hasText: "running" });
  await starts(2).first().waitFor({ state: "attached" });
  const before = [await starts(1).count(), await starts(2).count()];
  await cluster.broker(2).kill();
  await executeCommand(cluster, { verb: "heal", broker: null });
  await expect(starts(2)).toHaveCount(before[1] + 1);
  await expect(starts(1)).toHaveCount(before[0]);
});

test("Events: the page shows both broker events and console actions", async () => {
  const page = await stage.visit("events");
  await page.waitForSelector("[data-feed=live]");
  await makeTopic(stage.cluster, "later:1:3");
  await page.locator("tr[data-kind=topic]", { hasText: "later" }).first().waitFor();
  await withAdmin(stage.cluster, (admin) =>
    alterConfigs(admin, { type: "topic", name: "later" }, [{ name: "retention.ms", value: "7000" }]),
  );
  const changed = page.locator("tr[data-kind=config]", { hasText: "retention.ms was set to 7000, by client" });
  await changed.getByText(/User:ANONYMOUS at 127\.0\.0\.1/).waitFor();
  await navigate(page, "topics?topic=later&tab=partitions");
  await page.getByRole("button", { name: "Delete …" }).click();
  await page.getByRole("dialog").getByLabel("Name").fill("later");
  await page.getByRole("button", { name: "Delete it" }).click();
  await expect(page).not.toHaveURL(/topic=later/);
  await navigate(page, "events");
  await page.getByLabel("Kind").selectOption("action");
  await page.locator("tr[data-kind=action]", { hasText: "deleted topic later" }).waitFor();
  await shoot(page, "events");
});

test("Events: a new console lists earlier changes once, and marks the gap after a reconnect", async () => {
  await makeTopic(stage.cluster, "earlier:1:3");
  const first = await serveConsole(stage.cluster, "127.0.0.1", 0);
  const page = await stage.page("events?q=earlier", { server: first });
  const rows = page.locator("tr[data-kind]");
  await expect(rows).toHaveText([/topic\s*earlier\s*created with 1 partition/]);
  await first.close();
  await page.locator("[data-lost]", { hasText: /The connection to the console's server was lost at \d/ }).waitFor();
  await expect(rows).toHaveCount(1);
  assert.equal(await axe(page), "");
  const second = await serveConsole(stage.cluster, "127.0.0.1", Number(new URL(first.url).port));
  await page.waitForSelector("[data-feed=live]");
  await page.waitForSelector("[data-lost]", { state: "detached" });
  // The restarted console numbers its events from 1 again, and the page must still show them all.
  await makeTopic(stage.cluster, "earlier-still:1:3");
  await expect(rows).toHaveText([/earlier-still/, /earlier/]);
  await page.getByLabel("Find").fill("missing");
  await page.waitForURL(/q=missing/);
  await expect(rows).toHaveText([/Some events are missing/]);
  await page.context().close();
  await second.close();
});

test("the operator pages are accessible and fit the window at desktop and phone widths", async () => {
  await sweep(stage, [
    "overview",
    "topics",
    "topics?topic=orders&tab=partitions",
    "groups?group=breakdown-reader",
    "brokers?broker=2",
    "events",
  ]);
});
