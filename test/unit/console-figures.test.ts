import assert from "node:assert/strict";
import { test } from "node:test";
import { describeGroup } from "../../src/admin/groups/group-description.ts";
import type { GroupTotals } from "../../src/admin/groups/group-lags.ts";
import { commitOffsets } from "../../src/admin/groups/groups.ts";
import { groupText } from "../../src/cli/output/group-text.ts";
import type {
  ClusterLag,
  ConfigEntry,
  GroupLag,
  GroupTrends,
  Reading,
  Throughput,
  Topic,
  TopicDetail,
  TopicFigures,
  TopicGroups,
} from "../../src/console/shapes.ts";
import { explainLag } from "../../src/console/why-lag.ts";
import { partitionForKey } from "../../src/core/base/partitioner.ts";
import { produceRecords } from "../../src/embedded/records.ts";
import { sendHeartbeat } from "../support/group-heartbeat.ts";
import { SimulatedConsole } from "../support/simulated-console.ts";

// Tests that the console's routes report the same, true figures. The tests share one cluster.

interface Group {
  readonly partitions: readonly Reading[];
  readonly totals: GroupLag;
  readonly trends: GroupTrends;
}

let started: Promise<SimulatedConsole> | undefined;

function withOrders(): Promise<SimulatedConsole> {
  started ??= SimulatedConsole.start().then(async (simulated) => {
    await simulated.route("/api/topics", { name: "orders", partitions: 4, replicas: 3 });
    return simulated;
  });
  return started;
}

test("every route counts a partition without a committed offset as lag, and its history is recorded", async () => {
  const simulated = await withOrders();
  const send = (partition: number, times: number) =>
    simulated.route("/api/messages/send", { topic: "orders", partition, value: "x".repeat(400), times });
  // These batches have the same leader, and are too large to share a fetch.
  await send(0, 100);
  await send(3, 100);
  const offsets = [3, 1].map((partition) => ({
    topic: "orders",
    partition,
    before: null,
    after: partition === 3 ? 60 : 0,
  }));
  await simulated.admin((admin) => commitOffsets(admin, "billing", offsets));
  const { plan } = await simulated.route<{ plan: Reading[] }>("/api/groups/billing/reset", { to: "earliest" });
  assert.deepEqual(
    plan.map(({ partition }) => partition),
    [1, 3],
  );
  await simulated.admin((admin) => sendHeartbeat(admin, "billing", "ann", 0, ["orders"]));
  simulated.recorder.start();
  await simulated.pass(21_000);

  const group = await simulated.route<Group>("/api/groups/billing");
  const expected = {
    group: "billing",
    lag: 140,
    partitions: 4,
    unknown: 0,
    problem: null,
    uncommitted: 1,
    members: 1,
    topics: ["orders"],
  };
  assert.deepEqual(group.totals, expected);
  const groups = await simulated.route<object[]>("/api/groups");
  const listed = await simulated.route<ClusterLag["groups"]>("/api/group-lags", { groups });
  for (const [{ behindMs, stuck, ...totals }] of [
    listed,
    (await simulated.route<ClusterLag>("/api/cluster-lag")).groups,
  ]) {
    assert.deepEqual(totals, expected);
    assert.ok(Number(behindMs) >= 21_000);
    assert.match(stuck ?? "", /of orders is stuck/);
  }
  const [{ state: _, ...inTopic }] = await simulated.route<TopicGroups["groups"]>("/api/topics/orders/groups");
  assert.deepEqual(inTopic, expected);
  assert.deepEqual(
    group.partitions.map(({ next }) => next?.offset),
    [0, undefined, undefined, 60],
  );
  // No page has requested the group before, so the rates come from the server's own samples.
  assert.match(
    explainLag(group.partitions, group.trends.partitions, (id) => id).text,
    /^Partition 0 of orders is stuck: ann has committed nothing for 1\d seconds, .* Also stuck: orders-3\.$/,
  );
  await send(1, 50);
  const { points, topics } = await simulated.route<Throughput>("/api/throughput");
  assert.ok(points.length >= 3, JSON.stringify(points));
  await simulated.pass(2000);
  assert.ok(
    [...topics, ...(await simulated.route<Throughput>("/api/throughput")).topics].some(
      ({ name, rate }) => name === "orders" && rate > 0,
    ),
  );
});

test("the lag of a stopped group includes the partitions in which it never committed", async () => {
  const simulated = await withOrders();
  await simulated.route("/api/topics", { name: "parcels", partitions: 3, replicas: 3 });
  for (const partition of [0, 1])
    await simulated.route("/api/messages/send", { topic: "parcels", partition, value: "tea", times: 10 });
  const offset = { topic: "parcels", partition: 0, before: null, after: 4 };
  await simulated.admin((admin) => commitOffsets(admin, "stopped", [offset]));
  const { totals } = await simulated.route<{ totals: GroupTotals }>("/api/groups/stopped");
  assert.deepEqual([totals.lag, totals.uncommitted], [16, 1]);
  const report = await simulated.admin((admin) => describeGroup(admin, "stopped"));
  assert.match(groupText(report, { last: null, since: 0, problem: null }), /parcels +1 +- +10 +10 \(no commit\)/);
});

test("a topic's page and the topic list show the same totals", async () => {
  const simulated = await withOrders();
  await simulated.route("/api/messages/send", { topic: "orders", value: "tea" });
  const { records, bytes } = await simulated.route<TopicDetail>("/api/topics/orders");
  const listed = (await simulated.route<TopicFigures[]>("/api/topic-figures")).find(({ name }) => name === "orders");
  assert.ok(records > 0 && bytes > 0);
  assert.deepEqual([listed?.records, listed?.bytes], [records, bytes]);
});

test("a record that is resent without a partition goes to its key's partition", async () => {
  const simulated = await withOrders();
  await simulated.route("/api/topics", { name: "orders.dlq", partitions: 1, replicas: 3 });
  await simulated.route("/api/messages/send", { topic: "orders.dlq", key: "ord-7", value: "tea" });
  const request = { from: { topic: "orders.dlq", partition: 0, offset: 0 }, to: { topic: "orders", partition: null } };
  const { partition } = await simulated.route<{ partition: number }>("/api/messages/resend", request);
  assert.equal(partition, partitionForKey(new TextEncoder().encode("ord-7"), 4));
  assert.notEqual(partition, 0);
});

test("no record is sent to the topic of the schema registry", async () => {
  const simulated = await withOrders();
  const { error } = await simulated.route<{ error: string }>(
    "/api/messages/send",
    { topic: "_schemas", value: "x" },
    409,
  );
  assert.match(error, /^Not sent. _schemas has the only copy of all schemas/);
});

test("the default of a changed config has the config's own unit, and is never the changed value", async () => {
  const simulated = await withOrders();
  const fallback = (configs: readonly ConfigEntry[], key: string) => configs.find(({ name }) => name === key)?.fallback;
  await simulated.route("/api/topics/orders/config", { key: "segment.ms", value: "7200000" });
  const { configs } = await simulated.route<TopicDetail>("/api/topics/orders");
  assert.ok(
    [null, "604800000"].includes(fallback(configs, "segment.ms") as string),
    String(fallback(configs, "segment.ms")),
  );
  await simulated.route("/api/brokers/1/config", { key: "log.retention.ms", value: "3600000" });
  assert.equal(fallback(await simulated.route("/api/brokers/1/configs"), "log.retention.ms"), "604800000");
});

test("a misspelled topic is reported with the name that was probably meant", async () => {
  const simulated = await withOrders();
  const rejection = await simulated.route("/api/topics/ordrs", undefined, 409);
  assert.deepEqual(rejection, {
    error: "Topic ordrs does not exist.",
    code: "UNKNOWN_TOPIC_OR_PARTITION",
    advice: "",
    similar: "orders",
  });
});

// This test must run last, because it kills a broker.
test("a record that cannot be written during an outage is rejected with the cause", async () => {
  const simulated = await withOrders();
  await simulated.route("/api/topics", {
    name: "strict",
    partitions: 1,
    replicas: 3,
    configs: { "min.insync.replicas": "3" },
  });
  await simulated.route("/api/topics", { name: "single", partitions: 1, replicas: 1 });
  const single = (await simulated.route<Topic[]>("/api/topics")).find(({ name }) => name === "single");
  simulated.cluster.broker(Number(single?.partitions[0].leader)).kill();
  await simulated.pass(4000);
  const rejection = async (topic: string) =>
    (await simulated.route<{ error: string }>("/api/messages/send", { topic, value: "tea" }, 409)).error;
  assert.match(await rejection("strict"), /^Not acknowledged\. strict-0: .*NOT_ENOUGH_REPLICAS/);
  assert.equal(await rejection("single"), "Not acknowledged. Topic single: a partition has no leader.");
});

test("a group with only a transaction marker left is keeping up", async () => {
  const simulated = await SimulatedConsole.start();
  await simulated.route("/api/topics", { name: "payments", partitions: 1, replicas: 3 });
  await simulated.admin((admin) => produceRecords(admin, "payments", ["a", "b"], { transaction: "commit" }));
  await simulated.pass(1000);
  const explanationAt = async (after: number) => {
    const offsets = [{ topic: "payments", partition: 0, before: null, after }];
    await simulated.admin((admin) => commitOffsets(admin, "ledger", offsets));
    const { partitions, trends } = await simulated.route<Group>("/api/groups/ledger");
    return explainLag(partitions, trends.partitions, (id) => id).text;
  };
  assert.match(await explanationAt(1), /are waiting/);
  assert.match(await explanationAt(2), /^The group is keeping up\. Its lag counts transaction markers/);
});
