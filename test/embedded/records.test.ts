import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { Holdfast, type TopicRecord } from "../../src/index.ts";
import { kafkaJs } from "../support/kafkajs.ts";

let cluster: Holdfast;

before(async () => {
  cluster = await Holdfast.start({ topics: ["orders:3", "ledger"] });
});
after(() => cluster?.stop());

test("records can be produced and read without a client", async () => {
  const places = await cluster.produce("orders", [
    "plain",
    { key: "alice", value: { total: 7 }, headers: { source: "shop" }, timestamp: 1_767_225_600_000 },
    { value: null, key: "gone", partition: 2 },
  ]);
  assert.deepEqual(
    [places[0], places[2]],
    [
      { partition: 0, offset: 0 },
      { partition: 2, offset: 0 },
    ],
  );
  const found = await cluster.records("orders");
  assert.equal(found.length, 3);
  const alice = found.find(({ key }) => key !== null && Buffer.from(key).toString() === "alice");
  assert.deepEqual(
    [alice?.keyText(), found[0].keyText(), ...["source", "other", "toString"].map((name) => alice?.headerText(name))],
    ["alice", null, "shop", null, null],
  );
  assert.deepEqual(alice?.json(), { total: 7 });
  assert.throws(() => found[0].json(), /^SyntaxError: The value at offset 0 of orders-0 is not JSON: /);
  assert.equal(alice?.timestamp, 1_767_225_600_000);
  assert.equal(Buffer.from(alice?.headers.source ?? []).toString(), "shop");
  assert.deepEqual(
    (await cluster.records("orders", { partition: 2 })).map((each) => each.text()),
    [null],
  );
});

test("records of an aborted transaction are returned only with read_uncommitted", async () => {
  await cluster.produce("ledger", ["yes"], { transaction: "commit" });
  await cluster.produce("ledger", ["no"], { transaction: "abort" });
  const texts = async (isolation: "read_committed" | "read_uncommitted") =>
    (await cluster.records("ledger", { isolation })).map((each) => each.text());
  assert.deepEqual(await texts("read_committed"), ["yes"]);
  assert.deepEqual(await texts("read_uncommitted"), ["yes", "no"]);
});

test("the records of a committed transaction are returned although its markers are late", async () => {
  await cluster.createTopic("late:3");
  await using _late = await cluster.fault({ type: "delay", api: "WriteTxnMarkers", ms: 200 });
  const records = [0, 1, 2].map((partition) => ({ partition, value: "paid", headers: { empty: null } }));
  await cluster.produce("late", records, { transaction: "commit" });
  assert.deepEqual(
    (await cluster.records("late")).map(({ headers }) => headers),
    records.map(({ headers }) => headers),
  );
});

test("repeated headers keep their order, and the map has the last value", async () => {
  await cluster.createTopic("hops");
  const headers = ["one", "two"].map((value) => ({ key: "hop", value: new TextEncoder().encode(value) }));
  await cluster.produce("hops", [{ value: "a", headers }]);
  const [record] = await cluster.records("hops");
  const texts = record.headerList.map(({ key, value }) => `${key}=${Buffer.from(value ?? [])}`);
  assert.deepEqual([texts, record.headerText("hop")], [["hop=one", "hop=two"], "two"]);
  await assert.rejects(cluster.produce("hops", [{ value: "a", headers: [["hop", "one"]] as never }]), {
    code: "INVALID_ARGUMENT",
    message: /`records\[0\].headers\[0\]` is .* but must be \{ key, value \}/,
  });
});

test("`waitFor` resolves with the matching record, even if the topic is created later", async () => {
  const waiting = cluster.waitFor("record", {
    topic: "invoices",
    where: (record) => record.json<{ id: number }>().id === 2,
  });
  await cluster.createTopic("invoices");
  await cluster.produce("invoices", [{ value: { id: 1 } }, { value: { id: 2 } }]);
  assert.equal((await waiting).offset, 1);
  assert.equal((await cluster.waitFor("record", { topic: "invoices" }, 1)).offset, 0);
  await assert.rejects(cluster.waitFor("record", { topic: "invoices", where: () => false }, 50), {
    code: "TIMEOUT",
    message: /No matching record arrived in invoices within 50 ms; 2 others did/,
  });
});

test("`waitFor` awaits an async `where` for each record in order", async () => {
  await cluster.createTopic("decoded");
  await cluster.produce("decoded", ["a", "b"]);
  const tested: (string | null)[] = [];
  const where = async (record: TopicRecord): Promise<boolean> => {
    if (tested.push(record.text()) === 2) await cluster.produce("decoded", ["c", "d"]);
    return record.offset >= 2;
  };
  assert.equal((await cluster.waitFor("record", { topic: "decoded", where })).text(), "c");
  assert.deepEqual(tested, ["a", "b", "c"]);
  await assert.rejects(cluster.waitFor("record", { topic: "decoded", where: async () => false }, 1), /4 others did/);
  const failing = () => Promise.reject(new Error("unknown schema"));
  await assert.rejects(cluster.waitFor("record", { topic: "decoded", where: failing }), /unknown schema/);
});

test("`waitFor` rejects a misspelt or invalid `where`, instead of matching any record", async () => {
  for (const [field, message] of [
    [{ were: () => false }, /Unknown field `were`/],
    [{ where: "tea" }, /`where` is "tea", but must be a function/],
  ] as const)
    await assert.rejects(cluster.waitFor("record", { topic: "orders", ...field } as never), { message });
});

test("a namespace on a connected cluster writes, reads, waits and explains under its own names", async () => {
  await using connected = await Holdfast.connect(cluster.bootstrapServers);
  assert.equal(connected.clusterId, cluster.clusterId);
  await using namespace = await connected.namespace();
  const topic = await namespace.createTopic("orders");
  await namespace.produce("orders", ["short name"]);
  await namespace.produce(topic, ["full name"]);
  const texts = (records: readonly TopicRecord[]) => records.map((record) => record.text());
  assert.deepEqual(texts(await namespace.records("orders")), ["short name", "full name"]);
  assert.deepEqual(texts(await connected.records(topic, { from: 1 })), ["full name"]);
  assert.equal((await namespace.waitFor("record", { topic: "orders" })).topic, topic);
  assert.equal((await namespace.waitFor("hw", { topic: "orders", hw: 2 })).hw, 2);
  const { detail } = await namespace.waitFor("group", { group: "billing", state: "Dead" });
  assert.equal(detail?.["group"], namespace.group("billing"));
  const { message } = await namespace.why({ topic: "orders", offset: 1, group: "billing" });
  assert.ok(message.startsWith(`Group ${namespace.group("billing")} does not exist.`), message);
});

test("a namespace's reset deletes its protected topics", async () => {
  await using namespace = await cluster.namespace();
  await namespace.createTopic({ name: "kept", configs: { "holdfast.protected": "true" } });
  await namespace.reset();
  await assert.rejects(namespace.records("kept"), /does not exist/);
});

test("`connect` reports a missing or stopped cluster, and closing a connection ends its waits", async () => {
  await assert.rejects(Holdfast.connect("nonsense"), { code: "INVALID_OPTION", message: /nonsense/ });
  const other = await Holdfast.start({ brokers: 1 });
  const connected = await Holdfast.connect({ bootstrapServers: other.bootstrapServers });
  const waits = [
    connected.waitFor("record", { topic: "never" }, 600_000),
    connected.waitFor("leader", { topic: "never" }, 600_000),
    connected.waitFor("caught-up", { group: "never" }, 600_000),
  ].map((wait) => assert.rejects(wait, { code: "STOPPED" }));
  await Promise.all([connected.close(), ...waits]);
  await other.stop();
  await assert.rejects(Holdfast.connect(other.bootstrapServers), {
    code: "FAILED",
    message: /No broker is responding/,
  });
});

test("`waitFor` resolves once a group has read all records, even if a transaction marker follows the last one", async () => {
  await cluster.createTopic("jobs");
  await cluster.produce("jobs", ["a", "b"], { transaction: "commit" });
  await assert.rejects(cluster.waitFor("caught-up", { group: "workers", topic: "jobs" }, 50), { code: "TIMEOUT" });
  const consumer = kafkaJs(cluster.bootstrapServers).consumer({ groupId: "workers" });
  await consumer.connect();
  await consumer.subscribe({ topic: "jobs", fromBeginning: true });
  const seen: string[] = [];
  await consumer.run({ eachMessage: async ({ message }) => void seen.push(message.value?.toString() ?? "") });
  const { offsets } = await cluster.waitFor("caught-up", { group: "workers" });
  assert.deepEqual(seen, ["a", "b"]);
  assert.equal(offsets[0].topic, "jobs");
  await consumer.disconnect();
});

test("a group does not count as caught up if one of its topics has no committed offsets", async () => {
  for (const topic of ["fast", "slow"]) {
    await cluster.createTopic(topic);
    await cluster.produce(topic, ["a"]);
  }
  const consumer = kafkaJs(cluster.bootstrapServers).consumer({ groupId: "both", maxWaitTimeInMs: 50 });
  await consumer.connect();
  try {
    await consumer.subscribe({ topics: ["fast", "slow"], fromBeginning: true });
    await consumer.run({ autoCommit: false, eachMessage: async () => {} });
    await consumer.commitOffsets([{ topic: "fast", partition: 0, offset: "1" }]);
    await assert.rejects(cluster.waitFor("caught-up", { group: "both" }, 50), {
      code: "TIMEOUT",
      message: /it has not committed slow-0@0/,
    });
    await consumer.commitOffsets([{ topic: "slow", partition: 0, offset: "1" }]);
    assert.equal((await cluster.waitFor("caught-up", { group: "both" })).offsets.length, 2);
  } finally {
    await consumer.disconnect();
  }
});

test("`why` reports why a group has not read a record", async () => {
  const { reason, message } = await cluster.why({ topic: "jobs", offset: 0, group: "nobody" });
  assert.deepEqual([reason, /does not exist/.test(message)], ["no-group", true]);
});

test("the error for an invalid record names the field and describes valid values", async () => {
  await assert.rejects(cluster.produce("orders", [{} as never]), {
    code: "INVALID_ARGUMENT",
    message: "`records[0]` is {}, but must be a string, or an object with a `value`.",
  });
  await assert.rejects(cluster.produce("orders", [{ value: "x", partition: 3 }]), {
    message: /is 3, but must be below 3/,
  });
  await assert.rejects(cluster.records("nowhere"), { message: /Topic nowhere does not exist/ });
});
