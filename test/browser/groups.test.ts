import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import type { Page } from "playwright-core";
import { Admin } from "../../src/admin/admin.ts";
import { alterConfigs, describeConfigs } from "../../src/admin/configs.ts";
import { AcknowledgeType } from "../../src/core/shares/acknowledgements.ts";
import { produceRecords } from "../../src/embedded/records.ts";
import { makeTopic, until } from "../support/cluster.ts";
import { kafkaJs } from "../support/kafkajs.ts";
import { ScriptedShareConsumer } from "../support/scripted-share-consumer.ts";
import { ScriptedStreamsMember, STREAMS_PROPERTIES } from "../support/scripted-streams-member.ts";
import { Stage } from "./browser.ts";
import { checkPagesAfterEachTest, expect } from "./fixture.ts";
import { checkLooks } from "./operations.ts";

// Tests the pages of share groups and streams groups.

const { accept, gap, reject, release } = AcknowledgeType;
let stage: Stage;
let admin: Admin;

checkPagesAfterEachTest();
before(async () => {
  const properties = { ...STREAMS_PROPERTIES, "group.share.assignment.interval.ms": "0" };
  stage = await Stage.open({ brokers: 1, refreshesQuickly: true, properties });
  admin = await Admin.connect(stage.cluster.bootstrapServers);
});
after(() => {
  admin.close();
  return stage.close();
});

function configure(group: string, configs: Readonly<Record<string, string>>): Promise<void> {
  const changes = Object.entries(configs).map(([name, value]) => ({ name, value }));
  return alterConfigs(admin, { type: "group", name: group }, changes);
}

const cellsOf = (page: Page, table: string) => page.getByRole("region", { name: table, exact: true }).getByRole("cell");

test("a share group's page lists locked, redelivered and archived records, but no transaction markers", async () => {
  const topic = await makeTopic(stage.cluster, "jobs:1:1");
  const group = "<b>workers";
  await configure(group, { "share.auto.offset.reset": "earliest", "share.record.lock.duration.ms": "60000" });
  await produceRecords(admin, topic, ["fine", "poison", "flaky", "slow"], {});
  const producer = kafkaJs(stage.cluster.bootstrapServers).producer({ transactionalId: "t", maxInFlightRequests: 1 });
  await producer.connect();
  const transaction = await producer.transaction();
  await transaction.send({ topic, messages: [{ value: "paid" }] });
  await transaction.commit();
  await producer.disconnect();
  const worker = await ScriptedShareConsumer.join(admin, group, topic, "ann");
  const fetched: string[] = [];
  await until("the worker has the marker", 60_000, async () => fetched.push(...(await worker.fetch())) === 6);
  await worker.acknowledge(0, [accept, reject, release, release, accept, gap]);
  assert.deepEqual(await worker.fetch(), ["2#2", "3#2"]);
  await worker.acknowledge(2, [accept]);

  const page = await stage.visit(`groups?group=${encodeURIComponent(group)}`);
  await expect(page.getByRole("region", { name: "Deliveries" }).locator("dd")).toHaveText(["1", "0", "2", "1"]);
  await expect(cellsOf(page, "Records by state")).toHaveText([
    ...["✕ archived", "jobs-0", "1", "1", "–", /^Ask why/],
    ...["locked", "jobs-0", "3", "2", /^holdfast/, /^Ask why/],
    ...["✓ accepted", "jobs-0", "2", "2", "–", /^Ask why/],
  ]);
  await expect(page.locator("[data-archived]")).toHaveText("1 record was archived without being accepted.");
  await expect(page.locator(".configs .is-changed").first()).toContainText(
    /share.auto.offset.reset\s*earliest set for this group/,
  );
  await checkLooks(page, "share-group");
  await worker.acknowledge(3, [release]);
  await page.locator("tr[data-state=released]").waitFor();
  await page.locator("tr[data-state=archived]").getByRole("link", { name: "1", exact: true }).press("Enter");
  await expect(page.locator(".record-part pre")).toHaveText("poison");
});

test("a streams group's page shows its tasks and changelog topics, and changes its configs", async () => {
  const topic = await makeTopic(stage.cluster, "clicks:2:1");
  await configure("counts", { "streams.num.standby.replicas": "1", "streams.initial.rebalance.delay.ms": "0" });
  const member = new ScriptedStreamsMember(admin, "counts", topic, "thread-1");
  await member.untilAssigned("active 0,1 standby -");

  const page = await stage.visit("groups?group=counts");
  await expect(cellsOf(page, "Tasks")).toHaveText(["0_0", /^holdfast/, "–", "0_1", /^holdfast/, "–"]);
  await expect(cellsOf(page, "Topology")).toHaveText(["0", "clicks", "–", "counts-store-changelog"]);
  await expect(page.getByRole("region", { name: "Configs" })).not.toContainText("share.auto.offset.reset");
  await checkLooks(page, "streams-group");
  await page.getByRole("button", { name: "Change streams.num.standby.replicas" }).press("Enter");
  const field = page.getByLabel("New value for streams.num.standby.replicas");
  await field.fill("many");
  await field.press("Enter");
  await expect(page.getByRole("alert")).toContainText("many");
  await field.fill("2");
  await field.press("Enter");
  await field.waitFor({ state: "detached" });
  const configs = await describeConfigs(admin, { type: "group", name: "counts" });
  assert.equal(configs.find(({ name }) => name === "streams.num.standby.replicas")?.value, "2");
});
