import assert from "node:assert/strict";
import { after, afterEach, before, type TestContext, test } from "node:test";
import { BrokerLink } from "../../src/admin/client/broker-link.ts";
import { Apis } from "../../src/core/protocol/apis.ts";
import { ErrorCode } from "../../src/core/protocol/errors.ts";
import { ControlSession } from "../../src/embedded/control/session.ts";
import { Holdfast } from "../../src/embedded/holdfast.ts";
import { until } from "../support/cluster.ts";
import { kafkaJs } from "../support/kafkajs.ts";

const WAIT_MS = 60_000;

let cluster: Holdfast;
before(async () => {
  cluster = await Holdfast.start({ brokers: 1 });
});
afterEach(() => cluster.healAll());
after(() => cluster.stop());

async function sender(context: TestContext, bootstrapServers = cluster.bootstrapServers) {
  const producer = kafkaJs(bootstrapServers).producer();
  await producer.connect();
  context.after(() => producer.disconnect());
  return (topic: string, value: string) => producer.send({ topic, messages: [{ key: "k", value }] });
}

/** Starts a consumer. Returns a function that resolves to its member id when it next joins the group. */
async function consumer(context: TestContext, groupId: string, topic: string) {
  const member = kafkaJs(cluster.bootstrapServers).consumer({ groupId, heartbeatInterval: 100, maxWaitTimeInMs: 100 });
  context.after(() => member.disconnect());
  await member.subscribe({ topic, fromBeginning: true });
  await member.run({ eachMessage: async () => undefined });
  return () =>
    new Promise<string>((resolve) => member.on("consumer.group_join", ({ payload }) => resolve(payload.memberId)));
}

const valuesOf = async (topic: string) => (await cluster.records(topic)).map((record) => record.text());

test("a held Produce request shows its records, which are appended only after its release", async (context) => {
  await cluster.createTopic("released");
  const send = await sender(context);
  const hold = await cluster.hold({ api: "Produce", topic: "released" });
  await send("other", "passes");
  const sent = send("released", "one");
  const request = await hold.next(WAIT_MS);
  const { api, broker, clientId, acks, partitions, records, state } = request;
  assert.deepEqual([api, broker, clientId, acks, state], ["Produce", 1, "holdfast-test", -1, "held"]);
  assert.deepEqual(partitions, [{ topic: "released", partition: 0, offset: null }]);
  assert.deepEqual([records[0].keyText(), records[0].text()], ["k", "one"]);
  await cluster.produce("released", ["own"]);
  await request.release();
  await request.drop();
  await sent;
  assert.equal(request.state, "released");
  assert.deepEqual(await valuesOf("released"), ["own", "one"]);
});

test("later requests on a connection wait behind a held one, even if it fails", async (context) => {
  await cluster.createTopic("ordered");
  const send = await sender(context);
  await send("ordered", "0");
  const hold = await cluster.hold({ api: "Produce", times: 3 });
  const first = send("ordered", "1");
  const held = [await hold.next(WAIT_MS)];
  const second = assert.rejects(send("ordered", "2"), { type: "MESSAGE_TOO_LARGE" });
  held.push(await hold.next(WAIT_MS));
  const third = send("ordered", "3");
  held.push(await hold.next(WAIT_MS));
  await assert.rejects(hold.next(), { code: "STOPPED", message: /`times` is 3/ });
  await held[2].release();
  await assert.rejects(held[1].fail("OOPS" as never), { code: "INVALID_ARGUMENT" });
  await held[1].fail("MESSAGE_TOO_LARGE");
  assert.deepEqual(await valuesOf("ordered"), ["0"]);
  await hold.end();
  await Promise.all([first, second, third]);
  assert.deepEqual(await valuesOf("ordered"), ["0", "1", "3"]);
});

test("a dropped request is never handled, and the client sends it again", async (context) => {
  await cluster.createTopic("dropped");
  const send = await sender(context);
  const hold = await cluster.hold({ api: "Produce", where: ({ records }) => records[0].text() === "two" });
  await send("dropped", "one");
  const sent = send("dropped", "two");
  const first = await hold.next(WAIT_MS);
  await first.drop();
  assert.notEqual((await hold.next(WAIT_MS)).connection, first.connection);
  await cluster.healAll();
  await sent;
  assert.deepEqual(await valuesOf("dropped"), ["one", "two"]);
});

test("a killed broker drops its held requests, and the hold outlives the restart", async (context) => {
  await cluster.createTopic("killed");
  const send = await sender(context);
  const hold = await cluster.hold({ api: "Produce" });
  const sent = send("killed", "one");
  const first = await hold.next(WAIT_MS);
  await cluster.broker(1).kill();
  assert.equal(first.state, "dropped");
  await first.release();
  await cluster.broker(1).restart();
  await hold.next(WAIT_MS);
  await hold.end();
  await sent;
  assert.deepEqual(await valuesOf("killed"), ["one"]);
});

test("an exception in `where` ends the hold instead of the broker", async (context) => {
  const send = await sender(context);
  const hold = await cluster.hold({ api: "Produce", where: () => assert.fail("my mistake") });
  await send("other", "passes");
  await assert.rejects(hold.next(), /my mistake/);
});

test("the commit of an expired member is rejected, and the consumer joins again", async (context) => {
  await cluster.createTopic("orders");
  const nextJoin = await consumer(context, "billing", "orders");
  const hold = await cluster.hold({ api: "OffsetCommit", topic: "orders" });
  await cluster.produce("orders", ["one"]);
  const commit = await hold.next(WAIT_MS);
  assert.deepEqual(commit.partitions, [{ topic: "orders", partition: 0, offset: 1 }]);
  await assert.rejects(cluster.expireMember("billing", "nobody"), { message: /no member named "nobody"/ });
  const joined = nextJoin();
  assert.equal(await cluster.expireMember("billing", "holdfast-test"), commit.memberId);
  await commit.release();
  await hold.end();
  assert.notEqual(await joined, commit.memberId);
});

test("a forced rebalance makes the member of a classic group rejoin", async (context) => {
  await assert.rejects(cluster.rebalance("nobody"), { code: "INVALID_ARGUMENT", message: /has no consumers/ });
  await cluster.createTopic("classic");
  const joined = (await consumer(context, "classic", "classic"))();
  await cluster.rebalance("classic");
  await joined;
});

test("a forced rebalance gives a member with the consumer protocol a new epoch", async (context) => {
  const link = await BrokerLink.open(cluster.broker(1));
  context.after(() => link.close());
  await cluster.createTopic("modern");
  const member = { groupId: "modern", memberId: "one" };
  const joining = { rebalanceTimeoutMs: WAIT_MS, subscribedTopicNames: ["modern"], topicPartitions: [] };
  await link.call(Apis.FindCoordinator, { coordinatorKeys: ["modern"] }, WAIT_MS);
  const before = await link.call(Apis.ConsumerGroupHeartbeat, { ...member, ...joining, memberEpoch: 0 }, WAIT_MS);
  assert.equal(before.errorCode, ErrorCode.NONE);
  await cluster.rebalance("modern");
  const { memberEpoch } = before;
  const heartbeat = () => link.call(Apis.ConsumerGroupHeartbeat, { ...member, memberEpoch }, WAIT_MS);
  await until("the epoch rises", WAIT_MS, async () => (await heartbeat()).memberEpoch > memberEpoch);
});

test("an invalid hold is rejected with the field and what is allowed", async () => {
  for (const [spec, message] of [
    [{ api: "Produse" }, /`api`.*Produse/],
    [{ api: "Heartbeat", topic: "orders" }, /if `topic` is set/],
    [{ api: "Produce", where: true }, /`where`.*function/],
    [{ api: "Produce", typo: 1 }, /typo/],
  ] as const)
    await assert.rejects(cluster.hold(spec as never), { name: "HoldfastError", message });
});

test("the control protocol inspects, fails and releases held requests", async (context) => {
  const lines: string[] = [];
  const session = new ControlSession((line) => lines.push(line));
  const call = async (method: string, params: object) => {
    await session.receive(JSON.stringify({ jsonrpc: "2.0", id: 1, method, params }));
    const { result, error } = JSON.parse(lines.pop() ?? "");
    assert.equal(error, undefined);
    return result;
  };
  const { handle: target, bootstrapServers } = await call("start", { brokers: 1, topics: ["orders"] });
  const send = await sender(context, bootstrapServers);
  context.after(() => session.close());
  const hold = await call("hold", { target, api: "Produce", topic: "orders" });
  const sent = send("orders", "tea");
  const first = await call("next", { target: hold.handle, timeoutMs: WAIT_MS });
  assert.deepEqual([first.api, first.records[0].value], ["Produce", { base64: btoa("tea") }]);
  await call("fail", { target: first.handle, error: "NOT_ENOUGH_REPLICAS" });
  assert.equal(await call("state", { target: first.handle }), "failed");
  const retry = await call("next", { target: hold.handle, timeoutMs: WAIT_MS });
  await call("release", { target: retry.handle });
  await sent;
  assert.equal((await call("records", { target, topic: "orders" })).length, 1);
});
