import assert from "node:assert/strict";
import { test } from "node:test";
import { Holdfast } from "../../src/index.ts";
import { consume, produce } from "../support/embedded-cluster.ts";
import { kafkaJs } from "../support/kafkajs.ts";

test("a cluster works normally from startup through failover to shutdown while timers are mocked", async (context) => {
  const cluster = await Holdfast.start({ topics: ["orders:1:3"] });
  try {
    const kafka = kafkaJs(cluster.bootstrapServers);
    context.mock.timers.enable({
      apis: ["setTimeout", "setInterval", "setImmediate", "Date"],
      now: Date.UTC(2020, 1, 8),
    });
    await produce(kafka, "orders", ["during"]);
    const leader = await cluster.leader("orders");
    await leader.kill();
    await cluster.waitFor("leader", { topic: "orders", not: leader.id });
    await leader.restart();
    await cluster.waitFor("isr", { topic: "orders" });
    const another = await Holdfast.start({ brokers: 1 });
    await another.stop();
    context.mock.timers.reset();
    assert.deepEqual(await consume(kafka, "orders", "readers", 1), ["during"]);
  } finally {
    await cluster.stop();
  }
});
