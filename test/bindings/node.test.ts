// The order service of the guides for Python, Java and Go, with the embedded API itself.

import assert from "node:assert/strict";
import { afterEach, beforeEach, test } from "node:test";
import kafkajs, { type KafkaMessage } from "kafkajs";
import { Holdfast } from "../../src/index.ts";

async function billNextOrder(brokers: string[]): Promise<void> {
  const kafka = new kafkajs.Kafka({ brokers, logLevel: kafkajs.logLevel.NOTHING });
  const [consumer, producer] = [kafka.consumer({ groupId: "billing", maxWaitTimeInMs: 100 }), kafka.producer()];
  try {
    await Promise.all([consumer.connect(), producer.connect()]);
    await consumer.subscribe({ topic: "orders", fromBeginning: true });
    const order = await new Promise<KafkaMessage>((resolve, reject) => {
      const run = () =>
        consumer.run({ autoCommit: false, eachMessage: async ({ message }) => resolve(message) }).catch(reject);
      consumer.on("consumer.crash", ({ payload: { restart, error } }) => {
        if (restart) return;
        // kafkajs gives up if a broker dies while it looks for its coordinator.
        if (error.message.includes("Failed to find group coordinator")) void run();
        else reject(error);
      });
      void run();
    });
    await producer.send({ topic: "invoices", messages: [{ value: `invoice for ${order.value}` }] });
    await consumer.commitOffsets([{ topic: "orders", partition: 0, offset: String(Number(order.offset) + 1) }]);
  } finally {
    await Promise.all([consumer.disconnect(), producer.disconnect()]);
  }
}

let cluster: Holdfast;
beforeEach(async () => {
  cluster = await Holdfast.start({ topics: ["orders", "invoices"] });
  await cluster.produce("orders", ["tea"]);
});
afterEach(() => cluster.stop());

async function invoicesAfterBilling(): Promise<(string | null)[]> {
  await billNextOrder(cluster.brokerList);
  return (await cluster.records("invoices")).map((record) => record.text());
}

test("an order survives its leader", async () => {
  await (await cluster.leader("orders")).kill();
  assert.deepEqual(await invoicesAfterBilling(), ["invoice for tea"]);
});

test("a rejected invoice is written later", async () => {
  const fault = await cluster.fault({ type: "error", api: "Produce", error: "POLICY_VIOLATION" });
  await assert.rejects(billNextOrder(cluster.brokerList), /policy/);
  await fault.heal();
  assert.deepEqual(await invoicesAfterBilling(), ["invoice for tea"]);
});

test("an expired order gets no invoice", async () => {
  await cluster.advance({ days: 8 });
  await cluster.produce("orders", ["coffee"]);
  assert.deepEqual(await invoicesAfterBilling(), ["invoice for coffee"]);
});

test("a restored order is billed again", async () => {
  const unbilled = await cluster.snapshot();
  await billNextOrder(cluster.brokerList);
  await cluster.restore(unbilled);
  assert.deepEqual(await invoicesAfterBilling(), ["invoice for tea"]);
});
