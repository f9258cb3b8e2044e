import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import type { Page } from "playwright-core";
import { commitOffsets } from "../../src/admin/groups/groups.ts";
import { serveConsole } from "../../src/console/server/serve.ts";
import { Apis } from "../../src/core/protocol/apis.ts";
import { produceRecords } from "../../src/embedded/records.ts";
import { startCluster, untilInSync, withAdmin } from "../support/cluster.ts";
import { kafkaJs } from "../support/kafkajs.ts";
import { holdfast } from "../support/node-group.ts";
import { unlessAllVariants } from "../support/variants.ts";
import { navigate, Stage } from "./browser.ts";
import { checkPagesAfterEachTest, expect } from "./fixture.ts";
import { checkEachLook, type Look } from "./looks.ts";
import { HANG_MS } from "./pages.ts";

// Tests what the console shows while a cluster with 300 topics falls apart. Each test continues the one before.

/** The heights are those that a browser's bars leave. */
const LOOKS: readonly Look[] = [
  { width: 390, height: 700, colorScheme: "dark" },
  { width: 1280, height: 700, colorScheme: "light" },
  { width: 390, height: 700, colorScheme: "light" },
  { width: 1280, height: 700, colorScheme: "dark" },
];
const QUESTIONS = ["What broke", "What clients can do", "What to do next"];

let stage: Stage;

checkPagesAfterEachTest();
before(async () => {
  stage = await Stage.open();
  const topics = Array.from({ length: 299 }, (_, at) => ({
    name: `prod.billing.refund-${at}`,
    numPartitions: 1,
    replicationFactor: 3,
  }));
  // Its leader dies together with the quorum, so nobody replaces it.
  const orders = {
    name: "orders",
    numPartitions: -1,
    replicationFactor: -1,
    assignments: [{ partitionIndex: 0, brokerIds: [2, 1, 3] }],
  };
  await withAdmin(stage.cluster, async (admin) => {
    await (await admin.anyWithController()).call(
      Apis.CreateTopics,
      { topics: [...topics, orders], timeoutMs: HANG_MS },
      HANG_MS,
    );
    await untilInSync(stage.cluster, "orders");
    const timestamp = Date.now() - 3 * 3_600_000;
    await produceRecords(
      admin,
      "orders",
      ["tea", "poison", "milk"].map((value) => ({ value, timestamp })),
      {},
    );
    await commitOffsets(admin, "abandoned", [{ topic: "orders", partition: 0, before: null, after: 0 }]);
  });
});
after(() => stage.close());

async function run(...words: string[]): Promise<string> {
  return (await holdfast([...words, "--bootstrap-server", stage.cluster.bootstrapServers])).stdout;
}

/** Asserts that the first screen has the headline and the three answers, at both widths. */
async function checkAnswers(page: Page, headline: string, answers: readonly RegExp[]): Promise<void> {
  const regions = QUESTIONS.map((name) => page.getByRole("region", { name }));
  await expect(page.locator("h1")).toHaveText(headline);
  for (const [at, region] of regions.entries()) await expect(region).toHaveText(answers[at]);
  await checkEachLook(page, headline.replaceAll(" ", "-"), LOOKS, async () => {
    for (const region of regions) await expect(region.locator("ul")).toBeInViewport({ ratio: 1 });
  });
}

test("a stuck group is on Overview, and comes before abandoned groups with its lag in records and time", async (t) => {
  const consumer = kafkaJs(stage.cluster.bootstrapServers).consumer({ groupId: "billing" });
  t.after(async () => {
    await consumer.disconnect();
    // A group that has been stuck for a minute stays an incident without its consumer.
    await withAdmin(stage.cluster, (admin) =>
      commitOffsets(admin, "billing", [{ topic: "orders", partition: 0, before: null, after: 3 }]),
    );
  });
  await withAdmin(stage.cluster, (admin) =>
    commitOffsets(admin, "billing", [{ topic: "orders", partition: 0, before: null, after: 1 }]),
  );
  await consumer.subscribe({ topic: "orders" });
  await consumer.run({ autoCommit: false, eachMessage: async () => undefined });
  const page = await stage.visit("overview");
  await expect(page.getByRole("region", { name: "Incidents" }).getByRole("cell")).toHaveText([
    /^Group billing is stuck.*Partition 0 of orders is stuck: .* beyond offset 1/,
    /Open group billing/,
  ]);
  await expect(page.locator("h1")).toHaveText("An application has an incident");
  await checkEachLook(page, "one-incident", LOOKS);
  await page.getByRole("link", { name: "Open group billing" }).press("Enter");
  await page.locator("[data-why=stuck]").waitFor();
  await checkEachLook(page, "stuck-group", LOOKS);
  await navigate(page, "groups");
  await expect(page.locator("tbody tr")).toHaveText([/^billing!is stuck.*23 hours$/, /^abandoned.*33 hours$/]);
  await checkEachLook(page, "stuck-groups", LOOKS);
  await navigate(page, "topics?incidents=yes");
  await expect(page.locator("td.name")).toHaveText(["orders!Group billing is stuck"]);
  assert.match(await run("group", "list"), /\nbilling +Stable .* 2 +3 hours\nabandoned +Empty .* 3 +3 hours\n/);
});

test("a reset of offsets can be undone", async () => {
  const page = await stage.visit("groups?group=abandoned");
  await page.getByRole("combobox", { name: "To", exact: true }).selectOption("latest");
  for (const name of ["Dry run", "Reset"]) await page.getByRole("button", { name, exact: true }).click();
  await expect(page.locator(".lede [data-lag]")).toHaveText("0");
  await page.getByRole("button", { name: "Undo" }).press("Enter");
  await expect(page.locator(".lede [data-lag]")).toHaveText("3");
});

test("the key / opens the search for topics, which takes several words", async () => {
  const page = await stage.visit("overview");
  await page.getByText("The cluster is healthy").waitFor();
  await expect(page.locator(".health")).toHaveText("Healthy");
  await page.keyboard.press("/");
  await expect(page.getByRole("searchbox")).toBeFocused();
  await page.keyboard.insertText("298 Billing");
  await expect(page.locator("td.name")).toHaveText(["prod.billing.refund-298"]);
});

test("one dead broker is named before its effects, on Overview, in Events and in status", async () => {
  const page = await stage.visit("overview");
  await stage.cluster.broker(3).kill();
  await checkAnswers(page, "Broker 3 is down", [
    /Broker 3 is not in the cluster \(SIGKILL\)\.(3\d\d) of \1 partitions are under-replicated\.$/,
    /can read every.*can write to every/,
    /Start broker 3/,
  ]);
  await expect(page.locator(".health")).toHaveText("Degraded");
  await expect
    .poll(() => run("status"))
    .toMatch(/^Broker 3 is not in the cluster\.\n {2}3\d\d of .*\nConsumers can read .*\nStart broker 3/);
  await navigate(page, "events");
  const group = page.locator("[data-kind=effects]", { hasText: "broker 3 was fenced" }).first();
  await expect(group).toHaveText(/\d\d partitions.*ISR changes/);
  await group.getByRole("button").press("Enter");
  await page.locator("[data-effect]").first().waitFor();
  await checkEachLook(page, "grouped-events", LOOKS);
});

test("with two dead brokers, every page shows what the third knows", async () => {
  const page = await stage.visit("overview");
  await stage.cluster.broker(2).kill();
  await checkAnswers(page, "Brokers 2 and 3 are down", [
    /No controller/,
    /without a group can read every.*acks=all cannot write to any.*Groups cannot join/,
    /Start 2 brokers/,
  ]);
  await expect(page.locator(".health")).toHaveText("Outage");
  for (const [path, text] of [
    ["topics", "prod.billing.refund-0"],
    ["topics?topic=orders", "poison"],
    ["brokers", "1 of 3 brokers is up"],
    ["groups", "abandoned"],
  ] as const) {
    await page.goto(stage.server.url + path);
    await page.getByText(text).waitFor();
    await page.getByRole("link", { name: "See what broke" }).waitFor();
    await expect(page.locator(".last-known")).toHaveCount(0);
  }
  await checkEachLook(page, "groups-without-controller", LOOKS);
});

test("with no broker, a new page shows the last known state and its age, and can start the brokers", async () => {
  await stage.cluster.broker(1).kill();
  const page = await stage.visit("topics");
  await page.reload();
  await page.getByText("prod.billing.refund-0").waitFor();
  await expect(page.getByRole("alert").first()).toHaveText(/No broker is running.*last known state is from .* ago/);
  await checkEachLook(page, "last-known-topics", LOOKS);
  await navigate(page, "overview");
  await checkAnswers(page, "All brokers are down", [
    /No broker is running/,
    /neither read nor write/,
    /Start 3 brokers/,
  ]);
  await expect(page.locator(".health")).toHaveText("Outage");
  await expect(page.locator(".last-known").first()).toBeInViewport();
  await expect(page.locator(".figures")).toHaveText(/topics30\d/);
  await page.getByRole("button", { name: "Start 3 brokers" }).press("Enter");
  await expect(page.locator("h1")).toHaveText("The cluster is healthy");
  await untilInSync(stage.cluster, "orders");
});

test("with two silent brokers, records come from the third, and pages say so", {
  skip: unlessAllVariants,
}, async () => {
  for (const id of [2, 3]) stage.cluster.broker(id).pause();
  const page = await stage.visit("overview");
  await checkAnswers(page, "Brokers 2 and 3 are down", [
    /No controller/,
    /Consumers cannot read any.*can read the running replicas/,
    /Resume 2 brokers/,
  ]);
  await navigate(page, "topics?topic=orders");
  await expect(page.locator("main")).toHaveText(/Newer records may exist.*poison/);
  await checkEachLook(page, "read-from-replica", LOOKS);
  await page.goto(`${stage.server.url}groups?group=abandoned`);
  await expect(page.locator("main").getByRole("alert").first()).toBeVisible();
  // The error must stay while the next request waits.
  const held = new Promise((resolve) => void page.route("**/api/groups/abandoned", resolve, { times: 1 }));
  await held;
  await expect(page.getByText("Loading abandoned")).toHaveCount(0);
  await checkEachLook(page, "group-without-coordinator", LOOKS);
  for (const id of [2, 3]) stage.cluster.broker(id).resume();
});

test("a full disk is named with what still works, and how to free space", async (t) => {
  const cluster = await startCluster({ brokers: 1, properties: { "holdfast.disk.reserve.bytes": String(2 ** 50) } });
  const server = await serveConsole(cluster, "127.0.0.1", 0);
  t.after(async () => {
    await server.close();
    await cluster.stopNow();
  });
  const page = await stage.page("overview", { server });
  await checkAnswers(page, "Broker 1 is out of disk space", [
    /nearly full disk/,
    /can read every.*cannot write/,
    /Free space on broker 1/,
  ]);
  await expect(page.locator(".health")).toHaveText("Outage");
  await page.context().close();
});
