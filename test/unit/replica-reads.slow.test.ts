import assert from "node:assert/strict";
import { test } from "node:test";
import { clientAbilities } from "../../src/admin/health/abilities.ts";
import type { Isolation } from "../../src/admin/records/isolation.ts";
import { newestRecords } from "../../src/admin/records/newest-records.ts";
import { produceBatch } from "../../src/admin/records/produce-batch.ts";
import { ProducerTransaction } from "../../src/admin/records/producer-transaction.ts";
import { RecordReader } from "../../src/admin/records/record-reader.ts";
import { RecordSender } from "../../src/admin/records/record-sender.ts";
import { ReplicaReads } from "../../src/admin/records/replica-reads.ts";
import { searchRecords } from "../../src/admin/search/search-records.ts";
import { clusterStatus } from "../../src/admin/status.ts";
import { describeTopics } from "../../src/admin/topics/topics.ts";
import type { MergedSlice, Slice } from "../../src/console/shapes.ts";
import { Apis } from "../../src/core/protocol/apis.ts";
import { ErrorCode } from "../../src/core/protocol/errors.ts";
import { buildBatch } from "../../src/core/protocol/records/builder.ts";
import { produceRecords } from "../../src/embedded/records.ts";
import { SimulatedConsole } from "../support/simulated-console.ts";
import { deny, WITH_AUTHORIZER } from "../support/simulated-rights.ts";

/** Returns a cluster in which broker N leads partition N − 1 of "orders". Each partition has one record. */
async function withOrders(): Promise<SimulatedConsole> {
  const simulated = await SimulatedConsole.start(WITH_AUTHORIZER);
  const assignments = [0, 1, 2].map((at) => ({
    partitionIndex: at,
    brokerIds: [0, 1, 2].map((n) => ((at + n) % 3) + 1),
  }));
  const topics = ["orders", "secrets"].map((name) => ({ name, numPartitions: -1, replicationFactor: -1, assignments }));
  await simulated.admin(async (admin) => {
    await (await admin.any()).call(Apis.CreateTopics, { topics, timeoutMs: 5000 });
    await produceRecords(
      admin,
      "orders",
      ["a", "b", "c"].map((value, partition) => ({ value, partition })),
      {},
    );
  });
  await simulated.pass(1000);
  return simulated;
}

function consume(simulated: SimulatedConsole, topic = "orders", isolation: Isolation = "read_uncommitted") {
  return simulated.admin(async (admin) => {
    const source = new ReplicaReads(admin, topic, { waits: true });
    const values: string[] = [];
    const options = { partitions: null, fromBeginning: true, follow: false, isolation };
    const reader = new RecordReader(source, topic, await admin.runtime.recordPorts(), options);
    await reader.read(({ value }) => values.push(Buffer.from(value ?? []).toString()) > 0);
    return { values: values.sort().join(), incomplete: source.incomplete.sort() };
  });
}

/** Appends a record that cannot be committed, because a follower is paused. */
function appendUncommitted(simulated: SimulatedConsole, leader: number): Promise<void> {
  return simulated.admin(async (admin) => {
    const record = { key: null, value: Buffer.from("uncommitted") };
    const batch = buildBatch({ timestamp: admin.runtime.wallMs() }, [record], await admin.runtime.recordPorts());
    const place = { topic: "orders", partition: leader - 1 };
    assert.equal((await produceBatch(await admin.broker(leader), place, batch, 1)).errorCode, 0);
  });
}

test("with two silent brokers, the third serves its committed records, with the usual rights and isolation", async () => {
  const simulated = await withOrders();
  await simulated.admin(async (admin) => {
    await produceRecords(admin, "orders", [{ value: "abort", partition: 1 }], { transaction: "abort" });
    const transaction = new ProducerTransaction(admin, "importer");
    await transaction.begin();
    const sender = new RecordSender(admin, "orders", await admin.runtime.recordPorts(), 0, { transaction });
    await sender.open();
    await sender.sendTo(1, [{ key: null, value: Buffer.from("open") }]);
  });
  await deny(simulated, "read", "topic", "secrets");
  for (const id of [2, 3]) simulated.cluster.broker(id).pause();
  await appendUncommitted(simulated, 1);
  await simulated.pass(5000);
  assert.deepEqual(await consume(simulated), { values: "a,abort,b,c,open", incomplete: [0, 1, 2] });
  assert.equal((await consume(simulated, "orders", "read_committed")).values, "a,b,c");
  await assert.rejects(consume(simulated, "secrets"), /Read on/);
  await simulated.admin(async (admin) => {
    const [source, ports] = [new ReplicaReads(admin, "orders"), await admin.runtime.recordPorts()];
    assert.equal((await newestRecords(source, "orders", ports, { partitions: null, count: 9 })).records.length, 5);
    let matches = 0;
    await searchRecords(source, "orders", ports, { since: 1, isolation: "read_committed" }, () => ++matches > 0);
    assert.equal(matches, 3);
    assert.equal((await describeTopics(admin, ["orders"]))[0].partitions[0].leader, null, "others are sent away");
  });
  const merged = await simulated.route<MergedSlice>("/api/messages/merged", { topic: "orders", from: "oldest" });
  assert.equal(merged.records.length, 5);
  assert.match(merged.problems.join(), /^No leader serves orders-0, orders-1, orders-2.* Newer records may exist\.$/);
  const slice = await simulated.route<Slice>("/api/messages?topic=orders&partition=2");
  assert.deepEqual([slice.records.length, slice.incomplete], [1, [2]]);
  const status = await simulated.admin(clusterStatus);
  assert.deepEqual(status.readable, { fromLeader: 0, fromReplica: status.partitions });
  assert.equal(clientAbilities(status)[0].text, "Consumers cannot read any partition.");
  assert.doesNotMatch(JSON.stringify(status), /--without/);
});

test("a read during a failover waits for the new leader, and is complete", async () => {
  const simulated = await withOrders();
  simulated.cluster.broker(2).pause();
  assert.deepEqual(await consume(simulated), { values: "a,b,c", incomplete: [] });
});

test("with two dead brokers, only a partition with unconfirmed records is incomplete", async () => {
  const simulated = await withOrders();
  simulated.cluster.broker(3).pause();
  await appendUncommitted(simulated, 2);
  await simulated.pass(50);
  for (const id of [2, 3]) simulated.cluster.broker(id).kill();
  await simulated.pass(5000);
  assert.deepEqual(await consume(simulated), { values: "a,b,c", incomplete: [1] });
});

test("a replica that may not lead is read only by those who ask for it", async () => {
  const simulated = await withOrders();
  const assignments = [{ partitionIndex: 0, brokerIds: [1, 2] }];
  const configs = [{ name: "min.insync.replicas", value: "1" }];
  const topics = [{ name: "pair", numPartitions: -1, replicationFactor: -1, assignments, configs }];
  await simulated.admin(async (admin) => (await admin.any()).call(Apis.CreateTopics, { topics, timeoutMs: 5000 }));
  for (const [value, victim] of [
    ["old", 2],
    ["new", 1],
  ] as const) {
    await simulated.admin((admin) => produceRecords(admin, "pair", [value], {}));
    await simulated.pass(6000);
    simulated.cluster.broker(victim).kill();
  }
  simulated.cluster.broker(2).start();
  await simulated.pass(10_000);
  assert.deepEqual(await consume(simulated, "pair"), { values: "old", incomplete: [0] });
  const request = { topics: [{ topic: "pair", partitions: [{ partition: 0 }] }] };
  const { responses } = await simulated.admin(async (admin) =>
    (await admin.broker(2)).call(Apis.Fetch, request, 1000, 12),
  );
  assert.equal(responses[0].partitions[0].errorCode, ErrorCode.NOT_LEADER_OR_FOLLOWER);
});
