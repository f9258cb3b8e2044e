import { Consumer, Producer, stringDeserializers, stringSerializers } from "@platformatic/kafka";
import { Holdfast } from "holdfast";
import { afterEach, beforeEach, expect, test } from "vitest";

/** Writes an invoice for each order. Returns a function that stops the service. */
async function startBilling(bootstrapBrokers: string[]): Promise<() => Promise<void>> {
  // The default of three retries outlasts Holdfast's failover, but not Apache Kafka's.
  const client = { clientId: "billing", bootstrapBrokers, retries: 60, retryDelay: 250 };
  const producer = new Producer({ ...client, serializers: stringSerializers });
  const consumer = new Consumer({
    ...client,
    groupId: "billing",
    maxWaitTime: 100,
    deserializers: stringDeserializers,
  });
  const open = () =>
    consumer.consume({ topics: ["orders"], mode: "committed", fallbackMode: "earliest", autocommit: false });
  let orders = await open();
  let isStopping = false;
  const billing = (async () => {
    while (!isStopping) {
      try {
        for await (const order of orders) {
          await producer.send({ messages: [{ topic: "invoices", key: order.key, value: order.value }] });
          await order.commit();
        }
        return;
      } catch (error) {
        // A broker's death can end the stream. A new one continues at the committed offsets.
        console.warn(`Reopening the stream: ${error}`);
        if (!isStopping) orders = await open();
      }
    }
  })();
  return async () => {
    isStopping = true;
    await orders.close();
    await billing;
    await Promise.all([consumer.close(true), producer.close()]);
  };
}

let cluster: Holdfast;
let stopBilling: () => Promise<void>;

beforeEach(async () => {
  cluster = await Holdfast.start({ topics: ["orders:3", "invoices:3"] });
  stopBilling = await startBilling(cluster.brokerList);
});
afterEach(async () => {
  await stopBilling();
  await cluster.stop();
});

test("no order is lost when a broker dies", async () => {
  const ids = Array.from({ length: 100 }, (_, id) => String(id));
  const orders = ids.map((id) => ({ key: id, value: { id } }));

  await cluster.produce("orders", orders.slice(0, 50));
  await cluster.waitFor("records", { topic: "invoices", count: 10 });
  await cluster.killLeader("orders", { coordinator: "spare", group: "billing" });
  await cluster.produce("orders", orders.slice(50));
  await cluster.waitFor("caught-up", { group: "billing" });

  const invoices = await cluster.records("invoices");
  expect(new Set(invoices.map((record) => record.keyText()))).toEqual(new Set(ids));
});
