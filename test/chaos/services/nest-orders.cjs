// Sample services with NestJS. The argument selects a variant; test/chaos/frameworks/nest.long.test.ts has the verdicts.
// Node has no syntax for decorators, so they are called as functions.
require("reflect-metadata");
const { Body, Controller, Module, Post } = require("@nestjs/common");
const { NestFactory } = require("@nestjs/core");
const { ClientKafka, Ctx, EventPattern, Payload, Transport } = require("@nestjs/microservices");
const { lastValueFrom } = require("rxjs");

const variant = process.argv[2];
const brokers = process.env.KAFKA_BROKERS.split(",");
const client = new ClientKafka({ client: { brokers }, producerOnlyMode: true });

async function emit(topic, key, value) {
  const sent = client.emit(topic, { key, value });
  if (!variant.endsWith("does-not-wait")) await lastValueFrom(sent);
}

class Orders {
  async create(order) {
    await emit("orders", String(order.id), order);
  }

  async bill(order, context) {
    if (order?.id !== undefined) await emit("invoices", context.getMessage().key, order);
  }
}

function decorate(method, decorator, ...parameters) {
  for (const [index, parameter] of parameters.entries()) parameter(Orders.prototype, method, index);
  decorator(Orders.prototype, method, Object.getOwnPropertyDescriptor(Orders.prototype, method));
}

class App {}
decorate("create", Post("orders"), Body());
decorate("bill", EventPattern("orders"), Payload(), Ctx());
Controller()(Orders);
Module({ controllers: [Orders] })(App);

async function main() {
  await client.connect();
  if (variant.startsWith("http")) return (await NestFactory.create(App)).listen(process.env.PORT, "127.0.0.1");
  const consumer = { groupId: "billing", maxWaitTimeInMs: 200 };
  const options = { client: { brokers }, consumer, subscribe: { fromBeginning: true } };
  const app = await NestFactory.createMicroservice(App, { transport: Transport.KAFKA, options });
  await app.listen();
  const [reader] = app.unwrap().slice(1);
  reader.on(reader.events.CRASH, ({ payload }) => payload.restart || process.exit(1));
}

main();
