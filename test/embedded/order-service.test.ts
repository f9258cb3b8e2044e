import assert from "node:assert/strict";
import { after, afterEach, before, beforeEach, test } from "node:test";
import type kafkajs from "kafkajs";
import { Holdfast, type Snapshot, type TopicRecord } from "../../src/index.ts";
import { kafkaJs } from "../support/kafkajs.ts";

// Shows how a team tests its service with the embedded API. The test produces records without a
// Kafka client, skips time, and asks why a record is missing.

interface Order {
  readonly customer: string;
  readonly cents: number;
}

/**
 * A service that writes an invoice for each order, including the customer's address. It reads all
 * customers first.
 */
class OrderService {
  private readonly addresses = new Map<string, string>();
  private readonly customers: kafkajs.Consumer;
  private readonly orders: kafkajs.Consumer;
  private readonly producer: kafkajs.Producer;

  constructor(bootstrapServers: string) {
    const kafka = kafkaJs(bootstrapServers);
    this.customers = kafka.consumer({ groupId: "invoices-customers", maxWaitTimeInMs: 50 });
    this.orders = kafka.consumer({ groupId: "invoices", maxWaitTimeInMs: 50 });
    this.producer = kafka.producer({ idempotent: true });
  }

  async start(cluster: Holdfast): Promise<void> {
    await Promise.all([this.customers, this.orders, this.producer].map((client) => client.connect()));
    await this.customers.subscribe({ topic: "customers", fromBeginning: true });
    await this.customers.run({
      eachMessage: async ({ message }) => void this.addresses.set(String(message.key), String(message.value)),
    });
    await cluster.waitFor("caught-up", { group: "invoices-customers" });
    await this.orders.subscribe({ topic: "orders", fromBeginning: true });
    await this.orders.run({
      eachMessage: async ({ message }) => {
        const { customer, cents } = JSON.parse(String(message.value)) as Order;
        const value = `${this.addresses.get(customer)}: ${cents / 100} €`;
        await this.producer.send({ topic: "invoices", messages: [{ key: customer, value }] });
      },
    });
  }

  async stop(): Promise<void> {
    await Promise.all([this.customers, this.orders, this.producer].map((client) => client.disconnect()));
  }
}

let cluster: Holdfast;
let seeded: Snapshot;
let service: OrderService;

before(async () => {
  cluster = await Holdfast.start({ topics: ["customers", "orders", "invoices"] });
  await cluster.produce("customers", [
    { key: "alice", value: "1 Main Street" },
    { key: "bob", value: "2 Side Street" },
  ]);
  seeded = await cluster.snapshot();
});
beforeEach(async () => {
  await cluster.restore(seeded);
  service = new OrderService(cluster.bootstrapServers);
});
afterEach(() => service.stop());
after(() => cluster?.stop());

function invoiceTo(address: string): Promise<TopicRecord> {
  return cluster.waitFor("record", {
    topic: "invoices",
    where: (record) => record.text()?.startsWith(address) === true,
  });
}

test("each order results in exactly one invoice, even if the leader is killed", async () => {
  await service.start(cluster);
  await cluster.produce("orders", [{ value: { customer: "alice", cents: 250 } }]);
  await invoiceTo("1 Main Street");
  // Until its offset is committed, the service could read the first order again.
  await cluster.waitFor("caught-up", { group: "invoices" });
  await (await cluster.leader("orders")).kill();
  await cluster.produce("orders", [{ value: { customer: "bob", cents: 100 } }]);
  await invoiceTo("2 Side Street");
  const invoices = (await cluster.records("invoices")).map((record) => record.text());
  assert.deepEqual(invoices, ["1 Main Street: 2.5 €", "2 Side Street: 1 €"]);
});

test("`why` explains that an order has no invoice because retention deleted it", async () => {
  const [{ offset }] = await cluster.produce("orders", [{ value: { customer: "alice", cents: 250 } }]);
  await cluster.advance({ days: 8 });
  await cluster.produce("customers", [{ key: "alice", value: "3 New Street" }]);
  await service.start(cluster);
  await cluster.produce("orders", [{ value: { customer: "alice", cents: 100 } }]);
  const invoice = await invoiceTo("3 New Street");
  assert.equal(invoice.text(), "3 New Street: 1 €");
  assert.equal((await cluster.records("invoices")).length, 1, "the other test's invoices are gone, too");
  const { reason } = await cluster.why({ topic: "orders", offset, group: "invoices" });
  assert.equal(reason, "deleted");
});
