import "reflect-metadata";
import { Controller, type INestMicroservice, Inject, Module } from "@nestjs/common";
import { NestFactory } from "@nestjs/core";
import { type ClientKafka, ClientsModule, EventPattern, Payload, Transport } from "@nestjs/microservices";
import { Holdfast } from "holdfast";
import { lastValueFrom } from "rxjs";
import { afterEach, beforeEach, expect, test } from "vitest";

@Controller()
class BillingController {
  constructor(@Inject("KAFKA") private readonly kafka: ClientKafka) {}

  @EventPattern("orders")
  async bill(@Payload() order: { id: number }): Promise<void> {
    // Without the await, NestJS would commit the order before its invoice is acknowledged.
    await lastValueFrom(this.kafka.emit("invoices", { key: String(order.id), value: { order: order.id } }));
  }
}

async function startBilling(brokers: string[]): Promise<INestMicroservice> {
  const client = { brokers };
  const options = { client, producerOnlyMode: true };
  @Module({
    imports: [ClientsModule.register([{ name: "KAFKA", transport: Transport.KAFKA, options }])],
    controllers: [BillingController],
  })
  class BillingModule {}

  const app = await NestFactory.createMicroservice(BillingModule, {
    transport: Transport.KAFKA,
    options: { client, consumer: { groupId: "billing", maxWaitTimeInMs: 100 }, subscribe: { fromBeginning: true } },
    logger: false,
  });
  await app.listen();
  return app;
}

let cluster: Holdfast;
let app: INestMicroservice;

beforeEach(async () => {
  cluster = await Holdfast.start({ topics: ["orders:3", "invoices:3"] });
  app = await startBilling(cluster.brokerList);
});
afterEach(async () => {
  await app.close();
  await cluster.stop();
});

test("no order is lost when a broker dies", async () => {
  const group = "billing-server"; // NestJS appends "-server" to the group id
  const ids = Array.from({ length: 100 }, (_, id) => id);
  const orders = ids.map((id) => ({ key: String(id), value: { id } }));

  await cluster.produce("orders", orders.slice(0, 50));
  await cluster.waitFor("records", { topic: "invoices", count: 10 });
  await cluster.killLeader("orders", { coordinator: "spare", group });
  await cluster.produce("orders", orders.slice(50));
  await cluster.waitFor("caught-up", { group });

  const invoices = await cluster.records("invoices");
  expect(new Set(invoices.map((record) => record.json<{ order: number }>().order))).toEqual(new Set(ids));
});
