import assert from "node:assert/strict";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, afterEach, before, beforeEach, describe, test } from "node:test";
import kafkajs from "kafkajs";
import { Admin } from "../../src/admin/admin.ts";
import { BrokerLink } from "../../src/admin/client/broker-link.ts";
import { recordPorts } from "../../src/admin/client/record-ports.ts";
import { callCoordinator } from "../../src/admin/groups/groups.ts";
import { ProducerTransaction } from "../../src/admin/records/producer-transaction.ts";
import { RecordSender, type SenderOptions } from "../../src/admin/records/record-sender.ts";
import { Apis } from "../../src/core/protocol/apis.ts";
import { errorName } from "../../src/core/protocol/errors.ts";
import { Holdfast, type Snapshot } from "../../src/index.ts";
import { sendHeartbeat } from "../support/group-heartbeat.ts";
import { ScriptedConsumer } from "../support/scripted-consumer.ts";
import { listTopics } from "./combinations/steps/logins.ts";

// One small test for each fault that combinations.slow.test.ts has found.

const properties = { "offsets.topic.num.partitions": "1", "transaction.state.log.num.partitions": "1" };

async function valuesOf(cluster: Holdfast): Promise<(string | null)[]> {
  return (await cluster.records("orders")).map((record) => record.text());
}

describe("clients that stay connected", () => {
  let cluster: Holdfast;
  let admin: Admin;
  let empty: Snapshot;

  before(async () => {
    cluster = await Holdfast.start({ brokers: 1, topics: ["orders"], properties });
    admin = await Admin.connect(cluster.bootstrapServers);
    empty = await cluster.snapshot();
  });
  beforeEach(() => cluster.restore(empty));
  after(() => {
    admin?.close();
    return cluster?.stop();
  });

  async function openProducer(options: SenderOptions = {}): Promise<(value: string) => Promise<unknown>> {
    const sender = new RecordSender(admin, "orders", await recordPorts(), 0, options);
    await sender.open();
    return (value) => sender.sendTo(0, [{ key: null, value: Buffer.from(value) }]);
  }

  /** Returns the error with which the coordinator responds to a member's heartbeat. */
  function heartbeatError(memberEpoch: number): Promise<string> {
    return callCoordinator(admin, "billing", async (link) => {
      const request = { groupId: "billing", memberId: "member", memberEpoch };
      const { errorCode } = await link.call(Apis.ConsumerGroupHeartbeat, request);
      return { errorCode: 0, result: errorName(errorCode) };
    });
  }

  test("a member of the consumer protocol is told to rejoin when a restore or skipped time deletes its group", async () => {
    for (const deleteGroup of [() => cluster.restore(empty), () => cluster.advance({ days: 8, clients: "silent" })]) {
      const epoch = await sendHeartbeat(admin, "billing", "member", 0, ["orders"]);
      await deleteGroup();
      assert.equal(await heartbeatError(epoch), "UNKNOWN_MEMBER_ID");
    }
  });

  test("a member that is in the snapshot rejoins, so that it does not skip new records", async () => {
    const epoch = await sendHeartbeat(admin, "billing", "member", 0, ["orders"]);
    await cluster.restore(await cluster.snapshot());
    assert.equal(await heartbeatError(epoch), "UNKNOWN_MEMBER_ID");
  });

  test("a static member's late commit from before a restore does not fence it, unlike a duplicate instance", async () => {
    const [earlier, rejoined, duplicate] = [1, 2, 3].map(
      () => new ScriptedConsumer(admin, "classic-static", "billing", "a"),
    );
    await earlier.join("orders");
    await cluster.restore(empty);
    await rejoined.join("orders");
    await assert.rejects(earlier.commit("orders", 1), /REBALANCE_IN_PROGRESS/);
    await duplicate.join("orders");
    await assert.rejects(rejoined.commit("orders", 1), /FENCED_INSTANCE_ID/);
  });

  test("a transactional producer that started after the snapshot commits after the restore", async () => {
    const transaction = new ProducerTransaction(admin, "payer");
    const send = await openProducer({ transaction });
    await cluster.restore(empty);
    await send("after");
    await transaction.end(true);
    await cluster.waitFor("record", { topic: "orders" });
  });

  test("a transaction whose records a restore has discarded cannot be committed", async () => {
    const transaction = new ProducerTransaction(admin, "payer");
    await (await openProducer({ transaction }))("discarded");
    await cluster.restore(empty);
    await assert.rejects(transaction.end(true), /PRODUCER_FENCED/);
  });

  test("a request of a fenced producer does not keep its successor from continuing", async () => {
    const [fenced, transaction] = [new ProducerTransaction(admin, "payer"), new ProducerTransaction(admin, "payer")];
    await fenced.begin();
    await transaction.begin();
    await assert.rejects(fenced.add("orders", [0]), /PRODUCER_FENCED/);
    await cluster.restore(empty);
    await transaction.add("orders", [0]);
  });

  test("a transaction that is open in the snapshot is open again after the restore", async () => {
    const transaction = new ProducerTransaction(admin, "payer");
    await (await openProducer({ transaction }))("open");
    await cluster.restore(await cluster.snapshot());
    assert.deepEqual(await valuesOf(cluster), []);
    await transaction.end(true);
    await cluster.waitFor("record", { topic: "orders" });
  });

  test("an idempotent producer continues if its broker restarts between the restore and its next record", async () => {
    const send = await openProducer();
    await send("kept");
    const snapshot = await cluster.snapshot();
    await send("discarded");
    await cluster.restore(snapshot);
    await cluster.broker(1).restart();
    await send("after");
    assert.deepEqual(await valuesOf(cluster), ["kept", "after"]);
  });

  describe("a client that asks for a topic that is gone", () => {
    let leftover: Admin;
    const ask = async (client: Admin) => {
      const request = { topics: [{ name: "invoices" }], allowAutoTopicCreation: true };
      return (await (await client.broker(1)).call(Apis.Metadata, request)).topics[0].partitions.length;
    };
    const isListed = async () => (await listTopics(cluster)).includes("invoices");

    beforeEach(async () => {
      leftover = await Admin.connect(cluster.bootstrapServers, "billing");
      await cluster.createTopic("invoices:3");
      await cluster.restore(empty);
      leftover.close();
      leftover = await Admin.connect(cluster.bootstrapServers, "billing");
      assert.equal(await ask(leftover), 1);
    });
    afterEach(() => leftover.close());

    test("does not bring it into lists or snapshots, or keep the next test from creating it", async () => {
      assert.equal(await isListed(), false);
      await using copy = await Holdfast.start({ from: await cluster.snapshot() });
      assert.deepEqual(await listTopics(copy), ["orders"]);
      await cluster.createTopic("invoices:2");
      assert.equal(await ask(leftover), 2);
      await assert.rejects(cluster.createTopic("invoices:2"), /already exists\. \(/);
    });

    test("can still write to it, and is named if the topic then cannot be created", async () => {
      const sender = new RecordSender(leftover, "invoices", await recordPorts(), 0, {});
      await sender.open();
      await sender.sendTo(0, [{ key: null, value: Buffer.from("late") }]);
      await assert.rejects(cluster.createTopic("invoices:3"), /the client "billing" was still connected/);
      assert.equal((await cluster.records("invoices")).length, 1);
      assert.equal(await isListed(), true);
    });

    test("does not hide it once another client has asked for it", async (t) => {
      const other = await Admin.connect(cluster.bootstrapServers, "shipping");
      t.after(() => other.close());
      await ask(other);
      assert.equal(await isListed(), true);
    });

    test("does not undo the reset of a namespace", async () => {
      const namespace = await cluster.namespace();
      const name = await namespace.createTopic("placed:3");
      await namespace.reset();
      await (await leftover.broker(1)).call(Apis.Metadata, { topics: [{ name }], allowAutoTopicCreation: true });
      assert.deepEqual(await listTopics(cluster), ["orders"]);
      await namespace.createTopic("placed:3");
    });
  });

  test("a client that has not reconnected since a restore does not undo a later deletion", async (t) => {
    await cluster.createTopic("refunds");
    const idle = await Admin.connect(cluster.bootstrapServers, "idle");
    t.after(() => idle.close());
    await cluster.restore(await cluster.snapshot());
    await cluster.deleteTopic("refunds");
    const back = await Admin.connect(cluster.bootstrapServers, "idle");
    t.after(() => back.close());
    await (await back.broker(1)).call(Apis.Metadata, { topics: [{ name: "refunds" }], allowAutoTopicCreation: true });
    assert.deepEqual(await listTopics(cluster), ["orders"]);
  });

  test("a failed wait names a consumer that was left running before the restore", async (t) => {
    const leftover = await Admin.connect(cluster.bootstrapServers, "worker");
    t.after(() => leftover.close());
    const epoch = await sendHeartbeat(leftover, "billing", "left", 0, ["orders"]);
    await cluster.restore(empty);
    await callCoordinator(leftover, "billing", async (link) => {
      await link.call(Apis.ConsumerGroupHeartbeat, { groupId: "billing", memberId: "left", memberEpoch: epoch });
      return { errorCode: 0, result: null };
    });
    await assert.rejects(
      cluster.waitFor("record", { topic: "orders" }, 0),
      /The consumer "worker" was left running before the restore, and returned to group billing/,
    );
  });

  test("overlapping restores all succeed, and the last one decides the state", async () => {
    await cluster.produce("orders", ["tea"]);
    const seeded = await cluster.snapshot();
    await Promise.all([cluster.restore(empty), cluster.restore(seeded)]);
    assert.deepEqual(await valuesOf(cluster), ["tea"]);
  });
});

describe("faults that are left over", () => {
  let cluster: Holdfast;
  let seeded: Snapshot;

  before(async () => {
    cluster = await Holdfast.start({ topics: ["orders:3"], properties });
    await cluster.produce(
      "orders",
      [0, 1, 2].map((partition) => ({ partition, value: "old" })),
    );
    seeded = await cluster.snapshot();
  });
  afterEach(() => cluster.restore(seeded));
  after(() => cluster?.stop());

  test("time that is skipped right after a kill expires the records that the killed broker led", async () => {
    const leader = await cluster.leader("orders");
    // Followers learn the high watermark after the producer, and cannot delete records above it.
    await cluster.produce("orders", ["latest"]);
    await leader.kill();
    await cluster.advance({ days: 8 });
    assert.deepEqual(await valuesOf(cluster), []);
  });

  test("time that is skipped right after a kill ends the transactions that the killed broker coordinated", async (t) => {
    const admin = await Admin.connect(cluster.bootstrapServers);
    t.after(() => admin.close());
    const transaction = new ProducerTransaction(admin, "payer");
    await transaction.begin();
    await transaction.add("orders", [0]);
    await (await cluster.leader("__transaction_state")).kill();
    await cluster.advance({ hours: 1 });
    await assert.rejects(transaction.end(true), /PRODUCER_FENCED/);
  });

  test("a kafkajs consumer whose fetchers all rejoin after a restore stays one member, and can disconnect", async () => {
    const kafka = new kafkajs.Kafka({
      ...{ clientId: "worker", brokers: cluster.brokerList },
      ...{ logLevel: kafkajs.logLevel.NOTHING, connectionTimeout: 60_000 },
    });
    // No heartbeat comes due, and a second member would wait for the first until the test has timed out.
    const times = { heartbeatInterval: 900_000, sessionTimeout: 1_000_000, rebalanceTimeout: 1_000_000 };
    const consumer = kafka.consumer({
      groupId: "billing",
      maxWaitTimeInMs: 100,
      retry: { initialRetryTime: 1 },
      ...times,
    });
    const third = (event: "consumer.fetch" | "consumer.group_join"): Promise<void> => {
      let count = 0;
      return new Promise((resolve) => consumer.on(event, () => void (++count === 3 && resolve())));
    };
    // The handler keeps the fetchers of all three brokers waiting during the restore.
    const [fetched, restored] = [third("consumer.fetch"), Promise.withResolvers<void>()];
    await consumer.subscribe({ topic: "orders", fromBeginning: true });
    await consumer.run({ autoCommit: false, eachMessage: () => restored.promise });
    await fetched;
    await cluster.restore(seeded);
    // A restore causes this error if it moves the leaders back.
    await cluster.fault({ type: "error", api: "Fetch", error: "NOT_LEADER_OR_FOLLOWER", topic: "orders", times: 1 });
    // As on a busy machine, each fetcher starts to join before the first one has finished.
    await cluster.fault({ type: "delay", api: "JoinGroup", ms: 100 });
    const rejoined = third("consumer.group_join");
    restored.resolve();
    await rejoined;
    await cluster.waitFor("group", { group: "billing", members: 1 });
    await consumer.disconnect();
    await cluster.healAll();
  });

  test("a snapshot omits a revived topic while a broker is down", async (t) => {
    const leftover = await Admin.connect(cluster.bootstrapServers, "billing");
    t.after(() => leftover.close());
    await cluster.createTopic("invoices");
    await cluster.deleteTopic("invoices");
    await (await leftover.broker(2)).call(Apis.Metadata, {
      topics: [{ name: "invoices" }],
      allowAutoTopicCreation: true,
    });
    await cluster.waitFor("isr", { topic: "invoices", isr: [1, 2, 3] });
    await cluster.broker(1).kill();
    await cluster.restore(await cluster.snapshot());
    assert.equal((await listTopics(cluster)).includes("invoices"), false);
  });

  test("a restore and skipped time succeed during a network partition, which stays in effect", async () => {
    await using _partition = await cluster.partition([1], [2, 3]);
    await cluster.restore(seeded);
    await cluster.advance({ days: 8 });
    await cluster.waitFor("isr", { topic: "orders", isr: [2, 3] });
  });
});

test("the users of a secured cluster can log in to a copy, and after a restore from a file", async () => {
  const folder = await mkdtemp(join(tmpdir(), "holdfast-users-"));
  try {
    await using cluster = await Holdfast.start({ brokers: 1, secure: { users: { shop: "secret" } } });
    const snapshot = await cluster.snapshot();
    await using copy = await Holdfast.start({ from: snapshot });
    assert.deepEqual(await listTopics(copy, { user: "shop" }), []);
    await snapshot.save(join(folder, "users.snapshot"));
    await cluster.restore(join(folder, "users.snapshot"));
    assert.deepEqual(await listTopics(cluster, { user: "shop" }), []);
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
});

test("a client that reconnects during a restore learns about all brokers", async () => {
  await using cluster = await Holdfast.start({ topics: ["orders"] });
  const snapshot = await cluster.snapshot();
  let isRestored = false;
  const counts = new Set<number>();
  const asking = cluster.bootstrapServers.split(",").map(async (address) => {
    const [host, port] = address.split(":");
    for (let isLast = false; !isLast;) {
      isLast = isRestored;
      const link = new BrokerLink({ host, port: Number(port) }, 60_000, "application");
      try {
        await link.opened;
        counts.add((await link.call(Apis.Metadata, { topics: [] })).brokers.length);
      } catch (error) {
        // The restore closes all connections.
        if (isLast) throw error;
      } finally {
        link.close();
      }
    }
  });
  await cluster.restore(snapshot);
  isRestored = true;
  await Promise.all(asking);
  assert.deepEqual([...counts], [3]);
});
