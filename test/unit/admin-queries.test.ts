import assert from "node:assert/strict";
import { test } from "node:test";
import { alterConfigs, describeConfigs } from "../../src/admin/configs.ts";
import { commitOffsets, committedOffsets, deleteGroup, listGroups } from "../../src/admin/groups/groups.ts";
import { parseTopicSpec } from "../../src/admin/topics/topic-spec.ts";
import { createTopic, describeTopics } from "../../src/admin/topics/topics.ts";
import { SimulatedConsole } from "../support/simulated-console.ts";

// Tests the admin client on simulated brokers, where waiting for a timeout costs no real time.

async function withOrders(): Promise<SimulatedConsole> {
  const simulated = await SimulatedConsole.start();
  await simulated.admin((admin) => createTopic(admin, parseTopicSpec("orders:1:3"), {}, false));
  return simulated;
}

test("a group keeps its offsets whichever broker is down, until it is deleted", async () => {
  const simulated = await withOrders();
  const resets = [{ topic: "orders", partition: 0, before: null, after: 7, start: 0, end: 7 }];
  await simulated.admin((admin) => commitOffsets(admin, "billing", resets));
  for (const broker of simulated.cluster.brokers) {
    broker.kill();
    assert.deepEqual([...(await simulated.admin((admin) => committedOffsets(admin, "billing")))], [["orders-0", 7]]);
    broker.start();
    await simulated.pass(3000);
  }
  await simulated.admin((admin) => deleteGroup(admin, "billing"));
  assert.deepEqual(await simulated.admin(listGroups), []);
  await assert.rejects(
    simulated.admin((admin) => deleteGroup(admin, "billing")),
    /Group billing does not exist/,
  );
});

test("a config is set and reset, and an invalid value changes nothing", async () => {
  const simulated = await withOrders();
  const orders = { type: "topic", name: "orders" } as const;
  const set = (value: string | null) =>
    simulated.admin((admin) => alterConfigs(admin, orders, [{ name: "retention.ms", value }]));
  const retention = async () =>
    (await simulated.admin((admin) => describeConfigs(admin, orders))).find(({ name }) => name === "retention.ms")
      ?.value;
  await set("60000");
  await assert.rejects(set("soon"), /soon/);
  assert.equal(await retention(), "60000");
  await set(null);
  assert.equal(await retention(), "604800000");
});

test("without a majority, topics can still be described, but creating one fails instead of hanging", async () => {
  const simulated = await withOrders();
  for (const id of [1, 2]) simulated.cluster.broker(id).kill();
  await simulated.pass(5000);
  const [{ name }] = await simulated.admin((admin) => describeTopics(admin, null));
  assert.equal(name, "orders");
  await assert.rejects(
    simulated.admin((admin) => createTopic(admin, parseTopicSpec("more:1:1"), {}, false)),
    /controller/,
  );
});
