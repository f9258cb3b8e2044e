import assert from "node:assert/strict";
import { test } from "node:test";
import { inspect } from "node:util";
import { ControlSession } from "../../src/embedded/control/session.ts";
import { adviseAfterMove } from "../../src/embedded/waiting/explanation.ts";
import { withTimeLeft } from "../../src/embedded/waiting/test-time.ts";
import { Holdfast } from "../../src/index.ts";
import { kafkaJs } from "../support/kafkajs.ts";

function messageOf(failing: Promise<unknown>): Promise<string> {
  return failing.then(
    () => assert.fail("The wait succeeded."),
    (error) => {
      assert.equal(error.code, "TIMEOUT", error.stack);
      return error.message;
    },
  );
}

test("waits and `why` name the killed coordinator, also on a connection", async () => {
  await using cluster = await Holdfast.start({ topics: ["orders", "invoices"] });
  const consumer = kafkaJs(cluster.bootstrapServers).consumer({ groupId: "billing", maxWaitTimeInMs: 50 });
  await cluster.produce("orders", ["tea"]);
  await consumer.connect();
  await consumer.subscribe({ topic: "orders", fromBeginning: true });
  await consumer.run({ eachMessage: async () => {} });
  await cluster.waitFor("caught-up", { group: "billing" });
  await consumer.disconnect();
  await cluster.produce("orders", [{ key: "bob", value: { id: 2 } }]);
  const question = { topic: "orders", offset: 1, group: "billing" };
  assert.doesNotMatch((await cluster.why(question)).message, /coordinator|What happened/);

  const { id } = await cluster.killLeader("orders", { coordinator: "kill", group: "billing" });
  await cluster.coordinator({ group: "billing" });
  const moved = new RegExp(
    `The coordinator of group billing has moved to broker \\d from broker ${id}, which is unavailable`,
  );
  const killed = new RegExp(
    `\n- Broker ${id} was killed [\\d.]+ s ago, and is still down. It was the leader of orders-0 and the coordinator of group billing.`,
  );
  const message = await messageOf(cluster.waitFor("caught-up", { group: "billing" }, 1));
  for (const part of [
    killed,
    moved,
    /\n- orders-0@1 key=bob value=\{"id":2\}\n/,
    /kafkajs takes 30 s/,
    /Group billing has no members/,
  ])
    assert.match(message, part);
  assert.match(await messageOf(cluster.waitFor("record", { topic: "invoices" }, 1)), moved);
  const explanation = await cluster.why(question);
  for (const part of [killed, moved]) assert.match(explanation.message, part);
  assert.equal(explanation.possible[0].cause, "coordinator-moved");

  await using connected = await Holdfast.connect(cluster.bootstrapServers);
  assert.match(await messageOf(connected.waitFor("caught-up", { group: "billing" }, 1)), moved);
  assert.match((await connected.why(question)).message, moved);
});

test("a group that is empty long after its coordinator's death is not advised to wait", () => {
  assert.deepEqual(adviseAfterMove(["billing"], 88_000), [
    "Group billing has no members, so its consumers have stopped or crashed. Look for their errors.",
  ]);
  assert.match(adviseAfterMove([], 15_000).join("\n"), /^Consumers .*kafkajs.*more time/s);
});

test("a wait that took clearly longer than its timeout gives the true time", async () => {
  await using cluster = await Holdfast.start({ brokers: 1, topics: ["orders"] });
  const failing = messageOf(cluster.waitFor("record", { topic: "orders" }, 100));
  // The process stalls, as on a busy machine.
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 2_000);
  assert.match(
    await failing,
    /^No matching record arrived in orders within 100 ms\.\nThe wait took \d{4,} ms, because/,
  );
});

test("a wait for records names aborted records, an open transaction and its killed coordinator", async () => {
  await using cluster = await Holdfast.start({ topics: ["orders"] });
  const failure = () => messageOf(cluster.waitFor("records", { topic: "orders", count: 2 }, 1));
  await cluster.produce("orders", ["a"], { transaction: "commit" });
  await cluster.records("orders");
  assert.doesNotMatch(await failure(), /transaction/);
  await cluster.produce("orders", ["b", "c"], { transaction: "abort" });
  await cluster.records("orders");
  const producer = kafkaJs(cluster.bootstrapServers).producer({ transactionalId: "tx" });
  await producer.connect();
  await (await producer.transaction()).send({ topic: "orders", messages: [{ value: "open" }] });
  await producer.disconnect();
  await cluster.produce("orders", ["d"]);
  const message = await failure();
  assert.match(message, /^The wait skipped 2 records of aborted transactions in orders\.$/m);
  assert.match(
    message,
    /^The transaction "tx" is still open, and hides all records from orders-0@5 on until it ends\.$/m,
  );

  const coordinator = await cluster.coordinator({ transactionalId: "tx" });
  await coordinator.kill();
  await cluster.coordinator({ transactionalId: "tx" });
  await cluster.waitFor("leader", { topic: "orders", not: coordinator.id });
  assert.match(await failure(), new RegExp(`"tx" is still open.* Broker ${coordinator.id} was its coordinator`));
});

test("a wait for records says that retention or compaction deletes records", async () => {
  const prices = { name: "prices", configs: { "cleanup.policy": "compact" } };
  await using cluster = await Holdfast.start({ brokers: 1, topics: ["orders:5", prices] });
  const failure = (topic: string, partition?: number) =>
    messageOf(cluster.waitFor("record", { topic, ...(partition && { partition }), where: () => false }, 1));
  await cluster.produce(
    "orders",
    [0, 0, 1, 2, 3].map((partition) => ({ value: "tea", partition })),
  );
  assert.doesNotMatch(await failure("orders"), /deleted/);
  await cluster.advance({ days: 8 });
  assert.match(
    await failure("orders"),
    /^The records before orders-0@2, orders-1@1, orders-2@1, and others in 1 more partition, were deleted, by retention/m,
  );
  assert.match(await failure("orders", 3), /^The records before orders-3@1 were deleted/m);
  assert.doesNotMatch(await failure("orders", 4), /deleted/);
  assert.match(await failure("prices"), /^prices is compacted, so a record may have been deleted/m);
});

test("other calls name the test's faults, and end before the test does", async () => {
  await using cluster = await Holdfast.start({ topics: ["orders"] });
  await cluster.powerLoss([1, 2]);
  const unfinished = await messageOf(withTimeLeft(400, () => cluster.produce("orders", ["a"])));
  assert.match(
    unfinished,
    /^`produce` did not finish within \d+ ms \(the test was about to time out\).*\n- With 1 of 3 brokers running/s,
  );
  await cluster.broker(3).kill();
  await assert.rejects(cluster.records("orders"), ({ message }: Error) => {
    assert.match(message, /^No broker is responding.*\n- Broker 3 was killed/s);
    assert.doesNotMatch(message, /holdfast doctor/);
    return true;
  });
});

test("the control protocol expands a topic's short name in an object", async () => {
  const responses: { result: { handle: string }; error?: { message: string } }[] = [];
  const session = new ControlSession((line) => responses.unshift(JSON.parse(line)));
  const call = async (method: string, params: object) => {
    await session.receive(JSON.stringify({ jsonrpc: "2.0", id: 1, method, params }));
    return responses[0];
  };
  try {
    const target = (await call("start", { brokers: 1 })).result.handle;
    const create = async (topic: object) => (await call("createTopic", { target, topic })).error?.message ?? "created";
    assert.equal(await create({ name: "orders:3", partitions: null, replicationFactor: 1 }), "created");
    assert.equal((await call("leader", { target, topic: "orders", partition: 2 })).error, undefined);
    assert.match(await create({ name: "a:3", partitions: 2 }), /"a:3", but its `partitions` is 2/);
    assert.match(await create({ name: "a:x" }), /number of partitions is "x"/);
  } finally {
    await session.close();
  }
});

test("a wait lists faults and holds with their state, until a restore undoes them", async () => {
  await using cluster = await Holdfast.start({ brokers: 1, topics: ["orders"] });
  const snapshot = await cluster.snapshot();
  const failure = () => messageOf(cluster.waitFor("hw", { topic: "orders", hw: 1 }, 1));
  await (await cluster.fault({ type: "delay", api: "Fetch", ms: 5 })).heal();
  await cluster.fault({ type: "error", api: "Produce", error: "NOT_ENOUGH_REPLICAS" });
  const hold = await cluster.hold({ api: "OffsetCommit" });
  await cluster.broker(1).restart();
  const message = await failure();
  assert.match(message, /- The fault "delay" .*"Fetch".* ago, and ended /);
  assert.match(message, /- The fault "error" .*NOT_ENOUGH_REPLICAS.* is still in effect/);
  assert.match(message, /- A hold of OffsetCommit requests began .* is still in effect/);
  assert.match(message, /- Broker 1 was \w+ .* and came back /);
  assert.match(await messageOf(hold.next(1)), /^No matching OffsetCommit request .*NOT_ENOUGH_REPLICAS/s);
  await cluster.healAll();
  assert.doesNotMatch(await failure(), /still in effect/);
  await cluster.restore(snapshot);
  assert.doesNotMatch(await failure(), /What happened/);
});

test("a wait ends with its caller's test, although a cluster without a majority keeps its requests waiting", async () => {
  const responses: { result: { handle: string }; error: { message: string } }[] = [];
  const session = new ControlSession((line) => responses.push(JSON.parse(line)));
  const call = async (method: string, params: object) => {
    await session.receive(JSON.stringify({ jsonrpc: "2.0", id: 1, method, params }));
    return responses[responses.length - 1];
  };
  try {
    const target = (await call("start", { topics: ["orders"] })).result.handle;
    await call("powerLoss", { target, brokers: [2, 3] });
    const wait = { target, event: "caught-up", group: "billing", timeoutMs: 3_600_000 };
    const { message } = (await call("waitFor", { ...wait, timeLeftMs: 600 })).error;
    assert.match(message, /did not catch up within \d+ ms \(the test was about to time out\)/);
    assert.match(message, /The power of brokers 2, 3 was cut .*\n- With 1 of 3 brokers running/);
    assert.match((await call("waitFor", { ...wait, timeLeftMs: "soon" })).error.message, /`timeLeftMs` is "soon"/);
  } finally {
    await session.close();
  }
});

test("`waitFor` returns a number of records, or shows those that came", async () => {
  await using cluster = await Holdfast.start({ brokers: 1, topics: ["orders:2"] });
  const where = (record: { text(): string | null }) => record.text() !== "other\n";
  const waiting = cluster.waitFor("records", { topic: "orders", count: 2, where });
  await cluster.produce("orders", [{ value: "b", partition: 1 }, "other\n"]);
  await cluster.produce("orders", [{ value: new Uint8Array([27, 255]), headers: { trace: "7" } }]);
  assert.deepEqual(
    (await waiting).map(({ partition, offset }) => [partition, offset]),
    [
      [0, 1],
      [1, 0],
    ],
  );
  const message = await messageOf(cluster.waitFor("records", { topic: "orders", partition: 0, count: 2, where }, 1));
  assert.deepEqual(message.split("\n").slice(0, 5), [
    "Only 1 of 2 matching records arrived in orders-0 within 1 ms; 1 other did.",
    "The last that matched:",
    '- orders-0@1 value=0x1bff headers={"trace":"7"}',
    "The last that did not match:",
    "- orders-0@0 value=other\\n",
  ]);
  for (const count of [0, 1.5, undefined])
    await assert.rejects(cluster.waitFor("records", { topic: "orders", count } as never), /`count` is .* at least 1/);
});

test("a record prints as text, and keeps its JSON and its methods", async () => {
  await using cluster = await Holdfast.start({ brokers: 1 });
  await cluster.produce("orders", [{ key: "alice", value: "a", headers: { source: "shop" } }]);
  const [record] = await cluster.records("orders");
  assert.match(inspect(record), /key: 'alice',\s+value: 'a',\s+headers: \{ source: 'shop' \}\s+\}$/);
  assert.throws(() => assert.deepEqual([record], []), /orders-0@0 key=alice value=a/);
  assert.deepEqual(JSON.parse(JSON.stringify(record)).value, { 0: 97 });
  const { text } = { ...record };
  assert.equal(text(), "a");
});

test("a misspelt topic is created with one warning, and waits name the similar topic", async () => {
  await using cluster = await Holdfast.start({ brokers: 1, topics: ["orders", "shard-1"] });
  for (const topic of ["ordrs", "ordrs", "orders", "shard-2", "invoices"]) await cluster.produce(topic, ["tea"]);
  assert.equal((await cluster.records("ordrs")).length, 2);
  assert.equal(cluster.warnings.length, 1);
  assert.match(cluster.warnings[0], /topic ordrs, which did not exist. Did you mean orders\?/);
  assert.match(await messageOf(cluster.waitFor("record", { topic: "invoice" }, 1)), /similar name: invoices\./);
});

test("`deleteTopic` deletes a topic, but neither an unknown nor an internal one", async () => {
  await using cluster = await Holdfast.start({ topics: ["orders"] });
  await using namespace = await cluster.namespace();
  await namespace.createTopic("orders");
  await cluster.produce("orders", ["tea"]);
  await namespace.deleteTopic("orders");
  await assert.rejects(namespace.records("orders"), /does not exist/);
  await cluster.deleteTopic("orders");
  await assert.rejects(cluster.deleteTopic("orders"), /orders/);
  await cluster.createTopic("orders");
  assert.deepEqual(await cluster.records("orders"), []);
  await assert.rejects(cluster.deleteTopic("__consumer_offsets"), { code: "INVALID_ARGUMENT" });
});
