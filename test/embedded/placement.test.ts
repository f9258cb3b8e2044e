import assert from "node:assert/strict";
import { afterEach, test } from "node:test";
import { type ClusterOptions, Holdfast, type HoldfastError, type KillLeaderOptions } from "../../src/index.ts";
import { kafkaJs } from "../support/kafkajs.ts";
import { layoutOf } from "../support/placement.ts";

const BILLING = { group: "billing" };
const PAYMENTS = { transactionalId: "payments" };
const topics = ["orders:3", "invoices"];

afterEach(() => {
  delete process.env.HOLDFAST_PLACEMENT;
});

async function layoutWith(options: ClusterOptions): Promise<string> {
  await using cluster = await Holdfast.start({ topics, ...options });
  return await layoutOf(cluster);
}

test("by default, a consumer with kafkajs's timeouts commits again after the leader of orders has died", async () => {
  await using cluster = await Holdfast.start({ topics: ["orders", "invoices"] });
  const group = `billing-${Math.random()}`;
  const consumer = kafkaJs(cluster.bootstrapServers).consumer({ groupId: group, maxWaitTimeInMs: 100 });
  try {
    await consumer.subscribe({ topic: "orders", fromBeginning: true });
    await consumer.run({ eachMessage: async () => undefined });
    await cluster.produce("orders", ["tea"]);
    await cluster.waitFor("caught-up", { group });
    const coordinator = await cluster.coordinator({ group });
    await (await cluster.leader("orders")).kill();
    assert.ok(coordinator.isUp);
    await cluster.produce("orders", ["cake"]);
    await cluster.waitFor("caught-up", { group });
  } finally {
    await consumer.disconnect();
  }
});

test("leaders and coordinators are the same after a restore, in a copy, and in a namespace", async () => {
  await using cluster = await Holdfast.start({ topics });
  assert.equal(cluster.placement, 0);
  const layout = await layoutOf(cluster);
  const snapshot = await cluster.snapshot();
  await cluster.killLeader("orders");
  await cluster.restore(snapshot);
  assert.equal(await layoutOf(cluster), layout);
  assert.equal(await layoutWith({ from: snapshot }), layout);
  const names = await cluster.namespace("my-suite");
  for (const topic of topics) await names.createTopic(topic);
  assert.equal(await layoutOf(cluster, names.prefix), layout);
});

test("the option overrides the variable, which repeats a random placement", async () => {
  await using drawn = await Holdfast.start({ topics, placement: "random" });
  const [, number] = /HOLDFAST_PLACEMENT=(\d+) repeats it/.exec(drawn.warnings.join()) ?? [];
  assert.equal(drawn.placement, Number(number));
  process.env.HOLDFAST_PLACEMENT = number;
  assert.equal(await layoutWith({ placement: "random" }), await layoutOf(drawn));
  process.env.HOLDFAST_PLACEMENT = "1";
  assert.notEqual(await layoutWith({ placement: 0 }), await layoutWith({}));
  process.env.HOLDFAST_PLACEMENT = "often";
  await assert.rejects(Holdfast.start(), {
    code: "INVALID_OPTION",
    message: /^HOLDFAST_PLACEMENT=often: must be a whole/,
  });
});

test("without a placement, all brokers coordinate groups, and errors name none", async () => {
  await using cluster = await Holdfast.start({ placement: "off" });
  assert.equal(cluster.placement, null);
  const coordinators = await Promise.all([..."abcdef"].map((group) => cluster.coordinator({ group })));
  assert.equal(new Set(coordinators).size, 3);
  await assert.rejects(cluster.waitFor("leader", { topic: "none" }, 0), { message: /does not exist\.$/ });
});

test("failures name the placement once, also through a connection, but wrong calls do not", async () => {
  await using cluster = await Holdfast.start({ topics, placement: 41 });
  await using connection = await Holdfast.connect(cluster.bootstrapServers);
  assert.equal((await connection.coordinator(BILLING)).id, (await cluster.coordinator(BILLING)).id);
  const hold = await cluster.hold({ api: "Produce" });
  for (const call of [
    () => cluster.waitFor("hw", { topic: "orders", hw: 1 }, 0),
    () => connection.waitFor("hw", { topic: "orders", hw: 1 }, 0),
    () => cluster.createTopic("orders"),
    () => hold.next(0),
    () => cluster.killLeader("orders").then((dead) => dead.pause()),
  ]) {
    await assert.rejects(call, ({ message, stack }: HoldfastError) => {
      assert.match(message, /\nThe placement is 41; HOLDFAST_PLACEMENT=41 repeats it\.$/);
      assert.equal(stack?.split("HOLDFAST_PLACEMENT").length, 2);
      return true;
    });
  }
  await assert.rejects(cluster.rebalance("nobody"), { message: "Group nobody has no consumers." });
});

test("each leader can be killed with or without the coordinators, wherever they are, and no record is lost", async () => {
  await using cluster = await Holdfast.start({ topics, placement: 1 });
  assert.notEqual(await cluster.coordinator(BILLING), await cluster.coordinator(PAYMENTS));
  await cluster.produce(
    "orders",
    [0, 1, 2].map((partition) => ({ value: "tea", partition })),
  );
  const snapshot = await cluster.snapshot();
  for (const coordinator of ["kill", "spare"] as const) {
    for (const partition of [0, 1, 2]) {
      await cluster.restore(snapshot);
      const before = [await cluster.coordinator(BILLING), await cluster.coordinator(PAYMENTS)];
      const killed = await cluster.killLeader("orders", { partition, coordinator, ...BILLING, ...PAYMENTS });
      const after = [await cluster.coordinator(BILLING), await cluster.coordinator(PAYMENTS)];
      assert.ok(!killed.isUp && after.every(({ isUp }) => isUp));
      if (coordinator === "kill") assert.equal(killed, before[0]);
      else
        assert.deepEqual(
          after.map(({ id }) => id),
          before.map(({ id }) => id),
        );
      const { isr } = await cluster.waitFor("leader", { topic: "orders", partition, not: killed.id });
      assert.equal(isr.length, 2);
      assert.equal((await cluster.records("orders")).length, 3);
    }
  }
});

test("a coordinator without a replica of the partition gets one before it is killed as the leader", async () => {
  await using cluster = await Holdfast.start({ topics: ["orders:1:1"] });
  await cluster.produce("orders", ["tea"]);
  const coordinator = await cluster.coordinator(BILLING);
  assert.notEqual(await cluster.leader("orders"), coordinator);
  assert.equal(await cluster.killLeader("orders", { coordinator: "kill", ...BILLING }), coordinator);
  await coordinator.restart();
  assert.equal(await cluster.leader("orders"), coordinator);
  assert.equal((await cluster.records("orders"))[0].text(), "tea");
});

test("an impossible or invalid kill is rejected, and kills nothing", async () => {
  await using cluster = await Holdfast.start({ brokers: 1, topics });
  const rejected: [object, string, RegExp][] = [
    [{ coordinator: "spare", ...BILLING }, "FAILED", /each running broker \(1\) coordinates group billing/],
    [{ coordinator: "spare" }, "INVALID_ARGUMENT", /requires `group` or `transactionalId`/],
    [BILLING, "INVALID_ARGUMENT", /`coordinator` is undefined, but must be "kill" or "spare"/],
    [{ coordinator: "kill", group: "" }, "INVALID_ARGUMENT", /`group` is "", but must be a name/],
    [{ partition: -1 }, "INVALID_ARGUMENT", /`partition` is -1/],
  ];
  for (const [options, code, message] of rejected)
    await assert.rejects(cluster.killLeader("orders", options as KillLeaderOptions), { code, message });
  for (const key of ["billing", {}, { ...BILLING, ...PAYMENTS }])
    await assert.rejects(cluster.coordinator(key as never), { message: /must be { group } or { transactionalId }/ });
  assert.ok(cluster.broker(1).isUp);
});
