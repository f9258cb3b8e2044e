import assert from "node:assert/strict";
import { test } from "node:test";
import type { ConsoleEvent } from "../../src/console/event.ts";
import { Partition } from "../../src/core/replication/partition.ts";
import type { Command } from "../../src/learn/tab/protocol.ts";
import { type RouteResponse, TabWorld } from "../../src/learn/tab/tab-world.ts";

const FRAME_US = 16_667;
const END_US = 4_000_000;
const PARTITION = { topic: "breakdown", partition: 0 };

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

/** Executes a command, and advances the simulation frame by frame until the response arrives. */
async function execute<Body>(world: TabWorld, command: Command): Promise<Body> {
  let response: RouteResponse | null = null;
  const { answer } = await world.do(command);
  void answer.then((each) => {
    response = each;
  });
  while (response === null) await world.runTo(world.us + FRAME_US);
  const { status, body } = response as RouteResponse;
  assert.equal(status, 200, JSON.stringify(body));
  return body as Body;
}

test("replaying a leader failure script without pauses reproduces the run exactly", async () => {
  const world = new TabWorld(3, [], turn);
  await world.runTo(1_000_000);
  await execute(world, { path: "/api/story/topic", body: { topic: PARTITION.topic, replicas: 3 } });
  const message = { ...PARTITION, run: "1", value: "hello", key: null, acks: -1 };
  const { leader, offset, crc } = await execute<{ leader: number; offset: number; crc: number }>(world, {
    path: "/api/run",
    body: message,
  });
  await execute(world, { path: "/api/fault", body: { verb: "kill", broker: leader } });
  const read = await execute<{ broker: number; value: string; equal: boolean }>(world, {
    path: "/api/read",
    body: { ...PARTITION, run: "1", offset, sentCrc: crc },
  });
  assert.notEqual(read.broker, leader);
  assert.deepEqual([read.value, read.equal], ["hello", true]);
  await execute(world, { path: "/api/fault", body: { verb: "heal", broker: leader } });
  await world.runTo(END_US);

  const again = new TabWorld(3, world.script, turn);
  const received: ConsoleEvent[] = [];
  again.feed.watch(0, { ...PARTITION, onEvent: (event) => received.push(event) });
  await again.runTo(END_US);
  assert.equal(again.hash, world.hash);
  const kinds = new Set(received.map(({ kind }) => kind));
  for (const kind of ["acknowledged", "leader", "read", "caught-up"] as const) assert.ok(kinds.has(kind), kind);

  // The queries since the replay have changed the run, so the hashes differ, but the responses must
  // still show the cluster's state.
  const { body } = await again.query("GET", `/api/story?topic=${PARTITION.topic}&partition=${PARTITION.partition}`);
  const { view } = body as { view: { highWatermark: number; isr: number[] } };
  assert.deepEqual([view.highWatermark, [...view.isr].sort()], [1, [1, 2, 3]]);
  assert.notEqual(again.hash, world.hash);
});

test("reading from each replica waits for followers that learn of the commit late", async (context) => {
  const world = new TabWorld(3, [], turn);
  await world.runTo(1_000_000);
  await execute(world, { path: "/api/story/topic", body: { topic: PARTITION.topic, replicas: 3 } });
  const unaware = context.mock.method(Partition.prototype, "followHighWatermark", () => undefined);
  const send = { path: "/api/run", body: { ...PARTITION, run: "1", value: "hello", key: null, acks: -1 } };
  const answers: Promise<RouteResponse>[] = [];
  // One record is at the followers' high watermark, and the other above it.
  while (answers.length < 2) {
    const { offset, crc } = await execute<{ offset: number; crc: number }>(world, send);
    const body = { ...PARTITION, run: "1", offset, sentCrc: crc };
    answers.push((await world.do({ path: "/api/read-each", body })).answer);
  }
  await world.runTo(world.us + 1_500_000);
  unaware.mock.restore();
  await execute(world, send);
  await world.runTo(world.us + 1_000_000);
  for (const { body } of await Promise.all(answers)) {
    const { copies } = body as { copies: { error: string | null; equal: boolean }[] };
    assert.deepEqual(
      copies.map(({ error, equal }) => error ?? equal),
      [true, true, true],
    );
  }
});
