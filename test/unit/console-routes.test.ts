import assert from "node:assert/strict";
import { test } from "node:test";
import { BrokerLink } from "../../src/admin/client/broker-link.ts";
import type { Status, Topic } from "../../src/console/shapes.ts";
import { Apis } from "../../src/core/protocol/apis.ts";
import { SimulatedConsole } from "../support/simulated-console.ts";

// Tests the console's routes, and the admin queries behind them, on simulated brokers.

interface Rejection {
  readonly error: string;
  readonly field?: string;
}

/** Starts a cluster whose topic `orders` has `count` records in its only partition. */
async function withOrders(count = 0): Promise<SimulatedConsole> {
  const simulated = await SimulatedConsole.start();
  await simulated.route("/api/topics", { name: "orders", partitions: 1, replicas: 3 });
  if (count > 0) await send(simulated, count);
  return simulated;
}

function send(simulated: SimulatedConsole, times: number): Promise<unknown> {
  return simulated.route("/api/messages/send", { topic: "orders", partition: 0, value: "tea", times });
}

async function offsets(simulated: SimulatedConsole): Promise<number[]> {
  const { records } = await simulated.route<{ records: { offset: number }[] }>(
    "/api/messages?topic=orders&from=oldest",
  );
  return records.map(({ offset }) => offset);
}

async function partitions(simulated: SimulatedConsole): Promise<Topic["partitions"] | undefined> {
  return (await simulated.route<Topic[]>("/api/topics")).find(({ name }) => name === "orders")?.partitions;
}

test("a topic can only grow, and is deleted only if its name is typed", async () => {
  const simulated = await withOrders();
  await simulated.route("/api/topics/orders/partitions", { count: 3 });
  await simulated.route("/api/topics/orders/partitions", { count: 2 }, 409);
  assert.equal((await simulated.route<Rejection>("/api/topics/orders/partitions", { count: "4" }, 409)).field, "count");
  await simulated.route("/api/topics/orders/delete", { typed: "order" }, 409);
  assert.equal((await partitions(simulated))?.length, 3);
  await simulated.route("/api/topics/orders/delete", { typed: "orders" });
  assert.equal(await partitions(simulated), undefined);
});

test("deleting records needs a confirmation, and keeps those that arrived after the preview", async () => {
  const simulated = await withOrders(3);
  const path = "/api/topics/orders/delete-records";
  const { plan } = await simulated.route<{ plan: unknown }>(path, { target: { kind: "all" } });
  await send(simulated, 2);
  const confirmed = { target: { kind: "all" }, previewed: plan, dryRun: false };
  await simulated.route(path, confirmed, 409);
  assert.deepEqual(await offsets(simulated), [0, 1, 2, 3, 4]);
  await simulated.route(path, { ...confirmed, typed: "orders" });
  assert.deepEqual(await offsets(simulated), [3, 4]);
  const { error } = await simulated.route<Rejection>("/api/messages?topic=orders&from=1", undefined, 409);
  assert.equal(error, "Offset 1 is out of range: orders-0 has offsets 3 to 4.");
});

test("a reassignment moves replicas and their records, but its preview moves nothing", async () => {
  const simulated = await withOrders(2);
  const request = { brokers: [2], replicationFactor: 1 };
  await simulated.route("/api/topics/orders/reassignments", request);
  await simulated.pass(1000);
  assert.equal((await partitions(simulated))?.[0].replicas.length, 3);
  await simulated.route("/api/topics/orders/reassignments", { ...request, dryRun: false });
  await simulated.pass(1000);
  assert.deepEqual((await partitions(simulated))?.[0].replicas, [2]);
  assert.deepEqual(await offsets(simulated), [0, 1]);
});

test("a move's throttle can be changed, and is removed when the move ends", async (context) => {
  const simulated = await withOrders();
  const [moves, throttle] = ["/api/topics/orders/reassignments", "/api/topics/orders/throttle"];
  for (let i = 0; i < 4; i++)
    await simulated.route("/api/messages/send", { topic: "orders", partition: 0, value: "x".repeat(10_000) });
  await simulated.route(moves, { brokers: [2], replicationFactor: 1, dryRun: false });
  const request = { brokers: [3], replicationFactor: 1, dryRun: false };
  assert.equal((await simulated.route<Rejection>(moves, { ...request, throttle: "fast" }, 409)).field, "throttle");
  await simulated.route(moves, { ...request, throttle: "1kB" });
  await simulated.pass(3000);
  assert.deepEqual(await simulated.route(throttle), { rate: 1024 });
  for (let i = 0; i < 3; i++) await simulated.route(throttle, { throttle: "1kB" });
  const { mock } = context.mock.method(BrokerLink.prototype, "call");
  await simulated.pass(5000);
  const polls = mock.calls.filter((call) => call.arguments[0] === Apis.ListPartitionReassignments);
  assert.ok([2, 3].includes(polls.length), `${polls.length} polls in 5 s are not one every 2 s`);
  await simulated.route(throttle, { throttle: "1MB" });
  await simulated.pass(3000);
  assert.deepEqual((await partitions(simulated))?.[0].replicas, [3]);
  assert.deepEqual(await simulated.route(throttle), { rate: null });
  await simulated.route(throttle, { throttle: "1MB" }, 409);
});

test("the status shows a killed leader, and a preferred election restores it after its restart", async () => {
  const simulated = await withOrders(1);
  const leader = async () => (await partitions(simulated))?.[0].leader;
  const isHealthy = async () => (await simulated.route<Status>("/api/status")).status?.healthy;
  const preferred = simulated.cluster.broker(Number(await leader()));
  preferred.kill();
  await simulated.pass(5000);
  assert.equal(await isHealthy(), false);
  assert.deepEqual(await offsets(simulated), [0]);
  preferred.start();
  await simulated.pass(5000);
  assert.equal(await isHealthy(), true);
  assert.notEqual(await leader(), preferred.plan.id);
  await simulated.route("/api/topics/orders/elections", { kind: "preferred", partitions: [0] });
  assert.equal(await leader(), preferred.plan.id);
});
