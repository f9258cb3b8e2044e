import assert from "node:assert/strict";
import { after, before, describe, test } from "node:test";
import { Admin } from "../../src/admin/admin.ts";
import { reportTransactions } from "../../src/admin/transaction-report.ts";
import { olderThanMaxTimeout, openTransactions } from "../../src/admin/transactions.ts";
import { Apis } from "../../src/core/protocol/apis.ts";
import { Holdfast } from "../../src/index.ts";
import { until } from "../support/cluster.ts";
import { produce } from "../support/embedded-cluster.ts";
import { kafkaJs } from "../support/kafkajs.ts";

/**
 * Event kinds that must not occur when time is skipped, because they indicate that brokers or group
 * members lost contact.
 */
const DISTURBANCES = ["fenced", "unfenced", "leader", "isr", "elr", "group"];
const DAY_MS = 86_400_000;

describe("skipping time", () => {
  let cluster: Holdfast;
  let kafka: ReturnType<typeof kafkaJs>;
  let admin: ReturnType<typeof kafka.admin>;
  let ownAdmin: Admin;

  before(async () => {
    cluster = await Holdfast.start({
      topics: ["orders:1:3", "payments:1:3", "notes:1:3", "left:1:3", "moved:1:3"],
      // A skip must end within 15 s, and its work grows with the number of partitions.
      properties: { "offsets.topic.num.partitions": "6", "transaction.state.log.num.partitions": "6" },
    });
    kafka = kafkaJs(cluster.bootstrapServers);
    admin = kafka.admin();
    await admin.connect();
    ownAdmin = await Admin.connect(cluster.bootstrapServers);
  });
  after(async () => {
    ownAdmin?.close();
    await admin?.disconnect();
    await cluster?.stop();
  });

  async function offsetsOf(topic: string): Promise<string> {
    const [{ low, high }] = await admin.fetchTopicOffsets(topic);
    return `${low}..${high}`;
  }

  async function committedOffsetOf(groupId: string, topic: string): Promise<string> {
    const [{ partitions }] = await admin.fetchOffsets({ groupId, topics: [topic] });
    return partitions[0].offset;
  }

  test("skipping 8 days expires records, offsets of empty groups and open transactions without disrupting clients", async () => {
    const values: string[] = [];
    const listeners = new Set<() => void>();
    const untilRead = (count: number) =>
      new Promise<void>((resolve) => {
        const check = () => {
          if (values.length >= count) resolve();
        };
        listeners.add(check);
        check();
      });
    const consumer = kafka.consumer({ groupId: "billing", maxWaitTimeInMs: 50 });
    const producer = kafka.producer({ idempotent: true });
    const payer = kafka.producer({ transactionalId: "payer", transactionTimeout: 60_000, maxInFlightRequests: 1 });
    await Promise.all([consumer.connect(), producer.connect(), payer.connect()]);
    try {
      await consumer.subscribe({ topic: "orders", fromBeginning: true });
      await consumer.run({
        eachMessage: async ({ message }) => {
          values.push(String(message.value));
          for (const listener of listeners) listener();
        },
      });
      await producer.send({ topic: "orders", messages: [{ value: "1" }, { value: "2" }] });
      await untilRead(2);
      await admin.setOffsets({ groupId: "finished", topic: "orders", partitions: [{ partition: 0, offset: "2" }] });
      const transaction = await payer.transaction();
      await transaction.send({ topic: "payments", messages: [{ value: "never committed" }] });
      const startedAt = cluster.now();
      const events = cluster.events();

      await cluster.advance({ days: 8 });

      assert.ok(cluster.now() - startedAt >= 8 * DAY_MS);
      assert.equal(await offsetsOf("orders"), "2..2");
      assert.equal(await committedOffsetOf("finished", "orders"), "-1");
      await assert.rejects(transaction.commit(), /epoch/i);
      await producer.send({ topic: "orders", messages: [{ value: "3" }] });
      await untilRead(3);
      assert.deepEqual(values, ["1", "2", "3"]);
      const seen = [];
      for await (const event of events) {
        seen.push(event);
        if (event.kind === "acknowledged" && event.topic === "orders") break;
      }
      assert.deepEqual(
        seen.filter(({ kind }) => DISTURBANCES.includes(kind)),
        [],
      );
      assert.ok(seen.some(({ kind }) => kind === "transaction"));
    } finally {
      await Promise.all([consumer.disconnect(), producer.disconnect(), payer.disconnect()]);
    }
  });

  test("consumers that stay silent during a time skip lose their committed offsets and rejoin", async (t) => {
    await produce(kafka, "left", ["1"]);
    const consumer = kafka.consumer({ groupId: "asleep", heartbeatInterval: 200 });
    const joined: number[] = [];
    consumer.on("consumer.group_join", () => joined.push(joined.length));
    await consumer.connect();
    t.after(() => consumer.disconnect());
    await consumer.subscribe({ topics: ["left"], fromBeginning: true });
    await consumer.run({ eachMessage: async () => {} });
    await cluster.waitFor("caught-up", { group: "asleep" });
    await cluster.advance({ days: 8, clients: "silent" });
    assert.equal(await committedOffsetOf("asleep", "left"), "-1");
    await until("the consumer has rejoined", 30_000, async () => joined.length > 1);
  });

  test("records are kept for retention.ms of cluster time, even if the clients' clocks do not skip time", async () => {
    await produce(kafka, "notes", ["first"]);
    await cluster.advance({ days: 6 });
    await produce(kafka, "notes", ["second"]);
    assert.equal(await offsetsOf("notes"), "0..2");
    await cluster.advance({ days: 6 });
    assert.equal(await offsetsOf("notes"), "0..2", "the second record keeps their segment");
    await cluster.advance({ days: 2 });
    assert.equal(await offsetsOf("notes"), "2..2");
    await produce(kafka, "notes", ["third"]);
    await cluster.advance({ days: 6, hours: 23 });
    assert.equal(await offsetsOf("notes"), "2..3");
    await cluster.advance({ hours: 1, minutes: 1 });
    assert.equal(await offsetsOf("notes"), "3..3");
  });

  test("records are also kept for retention.ms if the client's clock skips time along with the brokers' clocks", async () => {
    await cluster.produce("moved", [{ value: "first", timestamp: cluster.now() }]);
    await cluster.advance({ days: 6 });
    assert.equal(await offsetsOf("moved"), "0..1");
    await cluster.advance({ days: 2 });
    assert.equal(await offsetsOf("moved"), "1..1");
  });

  test("compaction removes superseded records after segment.ms, and tombstones after a further delete.retention.ms", async () => {
    await cluster.createTopic({ name: "prices", replicationFactor: 3, configs: { "cleanup.policy": "compact" } });
    const write = (key: string, value: string | null) => cluster.produce("prices", [{ key, value }]);
    const remaining = async () => (await cluster.records("prices")).map((each) => `${each.offset}=${each.text()}`);
    await write("tea", "1");
    await write("tea", null);
    await write("coffee", "2");
    await cluster.advance({ days: 6 });
    assert.deepEqual(await remaining(), ["0=1", "1=null", "2=2"]);
    await cluster.advance({ days: 1, hours: 12 });
    assert.deepEqual(await remaining(), ["1=null", "2=2"]);
    await cluster.advance({ hours: 11 });
    assert.deepEqual(await remaining(), ["1=null", "2=2"]);
    await cluster.advance({ hours: 2 });
    assert.deepEqual(await remaining(), ["2=2"]);

    await write("coffee", null);
    await write("milk", "3");
    await cluster.advance({ days: 8 });
    assert.deepEqual(await remaining(), ["4=3"], "one skip is enough for both steps");
  });

  test("skipping time compacts the segments that a killed broker has recovered but not yet synced", async () => {
    const configs = { "cleanup.policy": "compact", "segment.ms": "3600000" };
    await cluster.createTopic({ name: "stock", replicationFactor: 3, configs });
    const write = (value: string) => cluster.produce("stock", [{ key: "tea", value }]);
    const follower = cluster.broker(((await cluster.leader("stock")).id % 3) + 1);
    await write("1");
    await write("2");
    await follower.kill();
    await cluster.advance({ hours: 2 });
    await write("3");
    // The follower rolls its segment as it catches up, and is killed before the next checkpoint.
    await follower.restart();
    await cluster.waitFor("isr", { topic: "stock", partition: 0, isr: [1, 2, 3] });
    await follower.kill();
    await follower.restart();
    await cluster.advance({ minutes: 1 });
    const remaining = (await cluster.records("stock")).map((each) => each.text());
    assert.deepEqual(remaining, ["2", "3"]);
  });

  test("an idle producer can continue after its state expires at producer.id.expiration.ms", async () => {
    await cluster.createTopic("idle:1:3");
    const countProducers = async () => {
      const link = await ownAdmin.broker((await cluster.leader("idle")).id);
      const { topics } = await link.call(Apis.DescribeProducers, { topics: [{ name: "idle", partitionIndexes: [0] }] });
      return topics[0].partitions[0].activeProducers.length;
    };
    const producer = kafka.producer({ idempotent: true });
    await producer.connect();
    try {
      await producer.send({ topic: "idle", messages: [{ value: "1" }] });
      await cluster.advance({ hours: 23 });
      assert.equal(await countProducers(), 1);
      await cluster.advance({ hours: 2 });
      assert.equal(await countProducers(), 0);
      await producer.send({ topic: "idle", messages: [{ value: "2" }] });
      assert.equal(await offsetsOf("idle"), "0..2");
    } finally {
      await producer.disconnect();
    }
  });

  test("a transactional producer fails after being idle for transactional.id.expiration.ms", async () => {
    const producer = kafka.producer({ transactionalId: "idler", maxInFlightRequests: 1 });
    const pay = async () => {
      const transaction = await producer.transaction();
      await transaction.send({ topic: "payments", messages: [{ value: "1" }] });
      await transaction.commit();
    };
    await producer.connect();
    try {
      await pay();
      await cluster.advance({ days: 6 });
      await pay();
      await cluster.advance({ days: 8 });
      await assert.rejects(pay(), { type: "INVALID_PRODUCER_ID_MAPPING" });
    } finally {
      await producer.disconnect();
    }
  });

  test("the age of an open transaction is measured on the brokers' clocks", async () => {
    await cluster.advance({ days: 1 });
    const producer = kafka.producer({ transactionalId: "young", transactionTimeout: 900_000, maxInFlightRequests: 1 });
    await producer.connect();
    try {
      const transaction = await producer.transaction();
      await transaction.send({ topic: "payments", messages: [{ value: "1" }] });
      await cluster.advance({ minutes: 5 });
      const { now, transactions } = await reportTransactions(ownAdmin);
      const ageMs = now - (transactions.find(({ transactionalId }) => transactionalId === "young")?.since ?? 0);
      assert.ok(ageMs >= 300_000 && ageMs < 900_000, `its age is ${ageMs} ms`);
      const { open } = await openTransactions(ownAdmin, [{ topic: "payments", partition: 0 }]);
      assert.equal((await olderThanMaxTimeout(ownAdmin))(open[0]), false);
      await transaction.commit();
      await cluster.advance({ minutes: 11 });
      assert.equal((await olderThanMaxTimeout(ownAdmin))(open[0]), true);
    } finally {
      await producer.disconnect();
    }
  });

  test("timestamp validation rejects only timestamps that are far from both client time and broker time", async () => {
    const configs = { "message.timestamp.before.max.ms": "3600000", "message.timestamp.after.max.ms": "3600000" };
    await cluster.createTopic({ name: "punctual", configs });
    await cluster.advance({ days: 8 });
    const write = (timestamp: number) => cluster.produce("punctual", [{ value: "1", timestamp }]);
    await write(Date.now());
    await write(cluster.now());
    await assert.rejects(write(Date.now() - DAY_MS), /INVALID_TIMESTAMP/);
    await assert.rejects(write(cluster.now() + DAY_MS), /INVALID_TIMESTAMP/);
  });

  test("a paused broker does not delay a time skip, and deletes its old records when it resumes", async () => {
    // Postpone the regular retention check, so that only the time skip can delete the record.
    const properties = { "log.initial.task.delay.ms": "3600000" };
    await using single = await Holdfast.start({ brokers: 1, topics: ["orders"], properties });
    await single.produce("orders", ["old"]);
    const pause = await single.broker(1).pause();
    await single.advance({ days: 8 });
    await pause.heal();
    await until("the record is deleted", 20_000, async () => (await single.records("orders")).length === 0);
  });

  test("the error for an invalid time describes the allowed values", async () => {
    for (const [spec, message] of [
      [{}, /^The time is \{\}, but must be an object with days, hours, minutes or seconds/],
      [{ weeks: 1 }, /^The time is \{"weeks":1\}, but must be/],
      [{ days: -1 }, /^`days` is -1, but must be a number from 0 to 36500\.$/],
      [{ days: 1, clients: "gone" }, /^`clients` is "gone", but must be "alive" or "silent"\.$/],
      [{ hours: "2" }, /^`hours` is "2", but must be a number from 0 to 876000\.$/],
    ] as const) {
      await assert.rejects(cluster.advance(spec as object), { code: "INVALID_ARGUMENT", message });
    }
  });
});
