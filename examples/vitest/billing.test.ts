// billing.test.ts
import { Holdfast } from "holdfast";
import { afterEach, beforeEach, expect, test } from "vitest";
import { type Invoice, type Order, startBilling } from "./billing.js";

let cluster: Holdfast;
let stopBilling: () => Promise<void>;

beforeEach(async () => {
  cluster = await Holdfast.start({ topics: ["orders:3", "invoices:3"] });
  stopBilling = await startBilling(cluster.brokerList);
});
// In a `finally` block, a slow stop would hide the error of a failed wait behind Vitest's timeout.
afterEach(async () => {
  await stopBilling();
  await cluster.stop();
});

test("no order is lost when a broker dies", async () => {
  const orders: Order[] = Array.from({ length: 100 }, (_, id) => ({ id, cents: 250 }));
  const records = orders.map((order) => ({ key: String(order.id), value: order }));

  await cluster.produce("orders", records.slice(0, 50));
  await cluster.waitFor("records", { topic: "invoices", count: 10 });
  // With `coordinator: "kill"`, kafkajs needs 30 s or more to commit again, so the wait would need a longer timeout.
  await cluster.killLeader("orders", { coordinator: "spare", group: "billing" });
  await cluster.produce("orders", records.slice(50));
  await cluster.waitFor("caught-up", { group: "billing" });

  // After a failure, an order may be billed twice. The set ignores that.
  const invoices = await cluster.records("invoices");
  const billed = new Set(invoices.map((record) => record.json<Invoice>().order));
  expect(billed).toEqual(new Set(orders.map((order) => order.id)));
});
