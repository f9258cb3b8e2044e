import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import type { Page } from "playwright-core";
import { Admin } from "../../src/admin/admin.ts";
import { commitOffsets } from "../../src/admin/groups/groups.ts";
import { Apis } from "../../src/core/protocol/apis.ts";
import { encodeMetrics } from "../../src/core/server/telemetry/otlp.test.support.ts";
import { writeBatch } from "../../src/sim/workload/records.ts";
import { subscribeToMetrics } from "../support/client-metrics.ts";
import { makeTopic, until, withAdmin } from "../support/cluster.ts";
import { kafkaJs } from "../support/kafkajs.ts";
import { navigate, Stage } from "./browser.ts";
import { checkPagesAfterEachTest, expect } from "./fixture.ts";
import { checkLooks } from "./operations.ts";

// Tests how the console shows open and hanging transactions, and where consumers wait for them.

let stage: Stage;

checkPagesAfterEachTest();
before(async () => {
  // The broker must accept a batch from a transaction that no coordinator knows about.
  stage = await Stage.open({
    brokers: 1,
    refreshesQuickly: true,
    properties: { "transaction.partition.verification.enable": "false" },
  });
});
after(() => stage.close());

const PHONE = { width: 390, height: 844 };

/**
 * Leaves a hanging transaction in partition 0. Its only record is an hour old, and no coordinator
 * knows about the transaction.
 */
async function leaveHanging(topic: string, producerId: number): Promise<void> {
  await withAdmin(stage.cluster, async (admin) => {
    const { topics } = await admin.metadata([topic]);
    const link = await admin.broker(topics[0].partitions[0].leaderId);
    const producer = { producerId, producerEpoch: 3, baseSequence: 0, isTransactional: true };
    const records = writeBatch({ ...producer, timestamp: Date.now() - 3_600_000, values: ["x"] });
    const topicData = [{ name: topic, partitionData: [{ index: 0, records }] }];
    const request = { transactionalId: "nobody", acks: -1, timeoutMs: 5_000, topicData };
    const { responses } = await link.call(Apis.Produce, request, 10_000, 11);
    assert.equal(responses[0].partitionResponses[0].errorCode, 0);
  });
}

function cell(page: Page, transaction: string, text: string) {
  return page.getByRole("region", { name: transaction, exact: true }).getByRole("cell", { name: text });
}

test("Brokers: a connected producer is listed with its risky settings", async (context) => {
  const topic = await makeTopic(stage.cluster, "hasty:1:1");
  const producer = kafkaJs(stage.cluster.bootstrapServers).producer();
  context.after(() => producer.disconnect());
  await producer.connect();
  await producer.send({ topic, acks: 1, messages: [{ value: "x" }] });
  const page = await stage.visit("brokers", PHONE);
  const risks = await cell(page, "Clients", "With acks=1, acknowledged records are lost").boundingBox();
  assert.ok((risks?.width ?? 0) > PHONE.width / 2, "the risks are squeezed into a narrow column");
  await checkLooks(page, "clients");
});

test("Brokers: the metrics that a client pushes can be opened and searched", async (context) => {
  const topic = await makeTopic(stage.cluster, "measured:1:1");
  await subscribeToMetrics(stage.cluster, "all", { metrics: "*", match: "client_id=shop" });
  const admin = await Admin.connect(stage.cluster.bootstrapServers, "shop");
  context.after(() => admin.close());
  const link = await admin.broker((await admin.metadata([topic])).topics[0].partitions[0].leaderId);
  await link.call(Apis.Fetch, { topics: [] });
  const { clientInstanceId, subscriptionId } = await link.call(Apis.GetTelemetrySubscriptions, {});
  const metrics = encodeMetrics([
    {
      name: "org.apache.kafka.consumer.fetch.manager.records.lag",
      value: 1234,
      attributes: { topic: "<b>measured</b>" },
    },
    { name: "org.apache.kafka.consumer.poll.idle.ratio.avg", value: 0.25 },
  ]);
  await link.call(Apis.PushTelemetry, { clientInstanceId, subscriptionId, metrics });
  const page = await stage.visit("brokers");
  await page.getByRole("button", { name: "Show 2 metrics" }).click();
  await cell(page, "Client metrics", "0.25").waitFor();
  await checkLooks(page, "client-metrics");
  await page.getByRole("dialog").getByLabel("Find").fill("lag");
  await cell(page, "Client metrics", "0.25").waitFor({ state: "detached" });
  await cell(page, "Client metrics", "topic=<b>measured</b>").waitFor();
});

test("a hanging transaction that blocks consumers can be aborted", async () => {
  const page = await stage.visit("transactions", PHONE);
  await page.getByRole("heading", { name: "No open transactions" }).waitFor();
  const topic = await makeTopic(stage.cluster, "payments:1:1", { "retention.ms": "-1" });
  const id = "billing";
  const producer = kafkaJs(stage.cluster.bootstrapServers).producer({
    transactionalId: id,
    maxInFlightRequests: 1,
    idempotent: true,
  });
  await producer.connect();
  const transaction = await producer.transaction();
  await transaction.send({ topic, messages: [{ partition: 0, value: "half" }] });
  await page.getByRole("heading", { name: "1 open transaction" }).waitFor();
  await page
    .getByText("read_committed consumers wait in 1 partition, at the start of the oldest transaction.")
    .waitFor();
  await cell(page, id, "! blocked at 0, 1 offset before the end").waitFor();

  await leaveHanging(topic, 77);
  const hanging = "Transaction of producer 77";
  await cell(page, hanging, "blocked by an older transaction").waitFor();
  await cell(page, id, "! blocked at 0, 2 offsets before the end").waitFor();
  await checkLooks(page, "transactions");

  await transaction.commit();
  await producer.disconnect();
  await cell(page, hanging, "! blocked at 1, 2 offsets before the end").waitFor();
  await page.getByRole("button", { name: "Abort …" }).click();
  const dialog = page.getByRole("dialog");
  await expect(dialog.getByRole("button", { name: "Abort", exact: true })).toBeDisabled();
  await dialog.getByLabel("Name").fill(topic);
  await page.keyboard.press("Enter");
  await dialog.waitFor({ state: "detached" });
  await page.getByRole("heading", { name: "No open transactions" }).waitFor();
});

test("the Why page names the open transaction that blocks a record", async () => {
  const topic = await makeTopic(stage.cluster, "refunds:1:1");
  const group = "accounts";
  const transactionalId = "refunder";
  const producer = kafkaJs(stage.cluster.bootstrapServers).producer({
    transactionalId,
    transactionTimeout: 600_000,
    maxInFlightRequests: 1,
  });
  await producer.connect();
  const transaction = await producer.transaction();
  await transaction.send({ topic, messages: [{ value: "half" }] });
  await withAdmin(stage.cluster, (admin) =>
    commitOffsets(admin, group, [{ topic, partition: 0, before: null, after: 0 }]),
  );

  const page = await stage.visit(`groups?group=${group}`, PHONE);
  await page.getByRole("link", { name: "Ask why a record has not arrived" }).click();
  await page.locator("[data-reason=transaction-open]", { hasText: `the transaction of ${transactionalId}` }).waitFor();
  await page.getByRole("cell", { name: "the committed offset is 0" }).waitFor();
  await checkLooks(page, "why");

  await transaction.commit();
  await producer.disconnect();
  await page.getByRole("link", { name: "Show the record" }).click();
  await page.locator("[data-offset='0']").click();
  await page.getByRole("link", { name: "Ask why it has not arrived" }).click();
  await page.getByLabel("Group", { exact: true }).fill("misspelt");
  await page.keyboard.press("Enter");
  await page.locator("[data-reason=no-group]").waitFor();
  await navigate(page, `why?group=${group}&topic=${topic}&offset=x`);
  await page.getByRole("alert").getByText("offset must be a whole number.").waitFor();
});

test("Events: the page shows why a transaction was aborted", async () => {
  const page = await stage.visit("events?kind=transaction");
  await page.waitForSelector("[data-feed=live]");
  const topic = await makeTopic(stage.cluster, "ledger:1:1");
  const producer = kafkaJs(stage.cluster.bootstrapServers).producer({
    transactionalId: "ledger",
    maxInFlightRequests: 1,
    idempotent: true,
  });
  await producer.connect();
  const row = page.getByRole("row", { name: /transaction ledger aborted in ledger-0 its producer aborts/ });
  // The console may still be connecting to the brokers' event feeds, although the page is already
  // connected to the console.
  await until("the event is shown", 60_000, async () => {
    const transaction = await producer.transaction();
    await transaction.send({ topic, messages: [{ partition: 0, value: "half" }] });
    await transaction.abort();
    return (await row.count()) > 0;
  });
  await producer.disconnect();
});
