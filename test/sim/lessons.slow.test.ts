import assert from "node:assert/strict";
import { before, test } from "node:test";
import type { ConsoleEvent } from "../../src/console/event.ts";
import { Account } from "../../src/learn/lessons/account.ts";
import { CODE_STEPS } from "../../src/learn/lessons/code-steps.ts";
import { proofLines, proofSteps } from "../../src/learn/lessons/proof-steps.ts";
import type { Command } from "../../src/learn/tab/protocol.ts";
import { type RouteResponse, TabWorld } from "../../src/learn/tab/tab-world.ts";

// Performs the lessons' tasks on a simulated cluster, and checks that the cluster's events complete
// the steps.

const PARTITION = { topic: "proof", partition: 0 };
const FRAME_US = 16_667;

let world: TabWorld;
const events: ConsoleEvent[] = [];

async function execute<Body>(path: string, body: Command["body"]): Promise<Body> {
  let response: RouteResponse | null = null;
  const { answer } = await world.do({ path, body });
  void answer.then((each) => {
    response = each;
  });
  while (response === null) await world.runTo(world.us + FRAME_US);
  const { status, body: result } = response as RouteResponse;
  assert.equal(status, 200, JSON.stringify(result));
  return result as Body;
}

const send = (value: string, acks = -1) =>
  execute<{ leader: number }>("/api/run", { ...PARTITION, run: value, value, key: null, acks });

const read = (offset: number) =>
  execute<{ value: string }>("/api/read", { ...PARTITION, run: "r", offset, sentCrc: null, group: "me" });

function account(from = 0): Account {
  const found = new Account(PARTITION.topic, null);
  for (const event of events.slice(0, from)) found.apply(event);
  found.clearPrograms();
  for (const event of events.slice(from)) found.apply(event);
  return found;
}

before(async () => {
  world = new TabWorld(5, [], () => new Promise((resolve) => setImmediate(resolve)));
  world.feed.watch(0, { ...PARTITION, onEvent: (event) => events.push(event) });
  await world.runTo(1_000_000);
});

test("each step of the proof lesson reports what is missing until the cluster's events complete it", async () => {
  const steps = proofSteps(true);
  const [make, write, kill, count] = steps.map(
    ({ check }) =>
      () =>
        check(account()),
  );
  assert.deepEqual(make(), { isDone: false, says: "" });
  const topic = { name: PARTITION.topic, partitions: 1, configs: {} };
  await execute("/api/topics", { ...topic, replicas: 1 });
  assert.match(make().says, /fewer than three replicas/);
  await execute(`/api/topics/${PARTITION.topic}/delete`, { typed: PARTITION.topic });
  await execute("/api/topics", { ...topic, replicas: 3 });
  assert.deepEqual(make(), { isDone: true, says: "It exists, with 3 replicas." });

  await send("hasty", 1);
  assert.match(write().says, /acks=1/);
  assert.match(proofSteps(false)[1].check(account()).says, /Use your own program/);
  for (const value of ["a", "b", "c", "d", "e"]) await send(value);
  assert.ok(write().isDone);

  const { leader } = account();
  const copy = [1, 2, 3].find((id) => id !== leader);
  await execute("/api/fault", { verb: "kill", broker: copy });
  assert.match(kill().says, /was a follower/);
  await execute("/api/fault", { verb: "restart", broker: copy });
  await send("f");
  await execute("/api/fault", { verb: "kill", broker: leader });
  await send("g");
  assert.ok(kill().isDone, kill().says);

  for (let offset = 0; offset < 7; offset++) await read(offset);
  assert.deepEqual(count(), { isDone: false, says: "7 of 8 messages were read. Is your program still writing?" });
  assert.equal((await read(7)).value, "g");
  assert.deepEqual(count(), { isDone: true, says: "8 of 8 messages were read: nothing is missing." });
  const lines = Object.fromEntries(proofLines(account(), true).map(({ name, value }) => [name, value]));
  assert.deepEqual([lines["in the log"], lines.acknowledged, lines.read], ["8", "8", "8"]);
  assert.match(lines["without a leader for"], /^\d+ ms, simulated time$/);
  await execute("/api/fault", { verb: "restart", broker: leader });
});

test("steps are completed by events that the learner's own code causes, but not by earlier events", async () => {
  const [first, silent, many, all] = CODE_STEPS;
  let from = events.length;
  const says = (step: typeof first) => step.check(account(from));
  assert.deepEqual(says(first), { isDone: false, says: "" });
  await send("hello");
  assert.match(says(first).says, /offset.* is 8/);

  from = events.length;
  await send("hello");
  assert.match(says(silent).says, /Set acks to 0/);
  await send("hello", 0);
  await world.runTo(world.us + 100_000);
  assert.ok(says(silent).isDone);

  from = events.length;
  await send("unsafe", 0);
  await world.runTo(world.us + 100_000);
  assert.match(says(many).says, /uses acks: 0\. Change it back/);

  from = events.length;
  for (let n = 0; n < 10; n++) await send(`${n}`);
  assert.equal(says(many).says, "10 of 20 messages are acknowledged.");
  for (let n = 10; n < 20; n++) await send(`${n}`);
  assert.match(says(many).says, /the leader was not killed/);
  await execute("/api/fault", { verb: "kill", broker: account().leader });
  await send("20");
  assert.ok(says(many).isDone, says(many).says);

  from = events.length;
  const { end } = account();
  for (let offset = 5; offset < end; offset++) await read(offset);
  assert.match(says(all).says, /from the beginning\?$/);
  for (let offset = 0; offset < 5; offset++) await read(offset);
  assert.ok(says(all).isDone, says(all).says);
});
