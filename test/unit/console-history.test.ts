import assert from "node:assert/strict";
import { test } from "node:test";
import { cancelMoves, startMoves } from "../../src/admin/reassignments/execution.ts";
import { createTopic } from "../../src/admin/topics/topics.ts";
import { describeCause, describeChange, describeSubject } from "../../src/console/event-text.ts";
import type { Status } from "../../src/console/shapes.ts";
import { type BrokerEvent, isTraffic } from "../../src/core/base/events.ts";
import { SimulatedConsole } from "../support/simulated-console.ts";

// Tests what the console remembers while no page is open.

const ORDERS = { topic: "orders", partition: 0 };

/** Starts a cluster whose topic `orders` has three batches of one record on these brokers. */
async function withOrders(replicas: number[]): Promise<SimulatedConsole> {
  const simulated = await SimulatedConsole.start(undefined, false);
  const spec = { name: "orders", partitions: null, replicationFactor: null };
  await simulated.admin((admin) => createTopic(admin, spec, {}, false, [replicas]));
  for (let i = 0; i < 3; i++) await send(simulated);
  return simulated;
}

function send(simulated: SimulatedConsole): Promise<unknown> {
  return simulated.route("/api/messages/send", { ...ORDERS, value: "tea" });
}

/** Returns the rows of these kinds that the Events page would show if it were opened now. */
function rows({ feed }: SimulatedConsole, ...kinds: string[]): string[] {
  const found: string[] = [];
  const leave = feed.watch(0, {
    topic: null,
    partition: 0,
    onEvent: (event) => {
      if (kinds.includes(event.kind))
        found.push([describeSubject(event), describeChange(event), describeCause(event)].filter(Boolean).join(" | "));
    },
  });
  leave();
  return found;
}

test("an election is listed once, long after it happened", async () => {
  const simulated = await withOrders([1, 2, 3]);
  simulated.cluster.broker(1).kill();
  await simulated.pass(90_000);
  assert.deepEqual(rows(simulated, "leader", "isr"), [
    "orders-0 | leader 2, epoch 1 | broker 1 was fenced",
    "orders-0 | ISR 2, 3 | broker 1 was fenced",
  ]);
});

test("moves are listed when they start, finish and are cancelled", async () => {
  const simulated = await withOrders([1, 2]);
  const move = (before: number[], after: number[]) =>
    simulated.admin((admin) => startMoves(admin, [{ ...ORDERS, before, after }], null));
  await move([1, 2], [1, 3]);
  await simulated.pass(5000);
  simulated.cluster.broker(2).kill();
  await simulated.pass(15_000);
  await move([1, 3], [2, 3]);
  await simulated.admin((admin) => cancelMoves(admin, [ORDERS]));
  await simulated.pass(1000);
  assert.deepEqual(
    rows(simulated, "move"),
    ["started: 2 → 3", "finished: 2 → 3", "started: 1 → 2", "cancelled: 1 → 2"].map((text) => `orders-0 | ${text}`),
  );
});

test("a repair is listed with its offsets, in the history and in the status", async () => {
  const simulated = await withOrders([1, 2, 3]);
  await simulated.pass(5000);
  await simulated.admin(() => simulated.cluster.broker(3).stop());
  await simulated.admin(() => simulated.cluster.corrupt(3, { damage: "remove-folder", ...ORDERS }));
  simulated.cluster.broker(3).start();
  await simulated.pass(30_000);
  assert.match(rows(simulated, "repaired").join("\n"), /^orders-0 \| offsets 0–2 on broker 3 \| .+; fetched .*$/);
  const { status } = await simulated.route<Status>("/api/status");
  const listed = status?.repairs.flatMap(({ broker, recent }) =>
    recent.map(({ topic, partition, from, to, lostOffsets }) => ({ broker, topic, partition, from, to, lostOffsets })),
  );
  assert.deepEqual(listed, [{ broker: 3, ...ORDERS, from: 0, to: 3, lostOffsets: 0 }]);
});

test("brokers build events about records only while a page watches a topic", async (context) => {
  const simulated = await withOrders([1, 2, 3]);
  const spies = simulated.cluster.brokers.map(({ events }) => context.mock.method(events, "emit"));
  const hasTraffic = async (): Promise<boolean> => {
    for (const { mock } of spies) mock.resetCalls();
    await send(simulated);
    await simulated.route("/api/messages?topic=orders&from=oldest");
    return spies.some(({ mock }) => mock.calls.some((call) => isTraffic(call.arguments[0] as BrokerEvent)));
  };
  simulated.feed.watch(0, { topic: null, partition: 0, onEvent: () => undefined });
  assert.equal(await hasTraffic(), false);
  const leave = simulated.feed.watch(0, { ...ORDERS, onEvent: () => undefined });
  assert.equal(await hasTraffic(), true);
  leave();
  await simulated.pass(31_000);
  assert.equal(await hasTraffic(), false);
});
