import assert from "node:assert/strict";
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, before, test } from "node:test";
import type { BrokerLink } from "../../src/admin/client/broker-link.js";
import { recordPorts } from "../../src/admin/client/record-ports.js";
import { alterConfigs } from "../../src/admin/configs.js";
import { GroupReader } from "../../src/admin/groups/group-reader.js";
import { committedOffsets, coordinatorOf } from "../../src/admin/groups/groups.js";
import type { ProducerIdentity } from "../../src/admin/records/produce-batch.js";
import { ProducerTransaction } from "../../src/admin/records/producer-transaction.js";
import { RecordSender } from "../../src/admin/records/record-sender.js";
import { previewConfigChange } from "../../src/admin/retention/change-preview.js";
import { setProtection } from "../../src/admin/topics/protection.js";
import { describeTransaction } from "../../src/admin/transactions.js";
import type { EngineName } from "../../src/cluster/engine.js";
import type { LocalCluster } from "../../src/cluster/local-cluster.js";
import { Apis } from "../../src/core/protocol/apis.js";
import { ErrorCode } from "../../src/core/protocol/errors.js";
import { makeTopic, startCluster, until, untilInSync, withAdmin } from "../support/cluster.js";
import { allRecords } from "../support/records.js";

// Tests what docs/guide/to-apache-kafka.md describes: Apache Kafka opens the data directory of a
// cluster that was stopped cleanly, and refuses that of a killed one.

const GROUP = "movers";
const LIMIT_MS = 10_000;
let directory = "";
let cluster: LocalCluster | null = null;

before(async () => {
  directory = await mkdtemp(join(tmpdir(), "holdfast-moving-"));
});
after(async () => {
  await cluster?.stopNow();
  await rm(directory, { recursive: true, force: true, maxRetries: 5 });
});

async function start(engine: EngineName): Promise<LocalCluster> {
  const started = await startCluster({ engine, dataDir: directory });
  cluster = started;
  return started;
}

async function send(to: LocalCluster, values: readonly string[]): Promise<void> {
  await withAdmin(to, async (admin) => {
    const sender = new RecordSender(admin, "moved", await recordPorts(), 0);
    await sender.open();
    const encoder = new TextEncoder();
    await sender.sendTo(
      0,
      values.map((value) => ({ key: null, value: encoder.encode(value) })),
    );
  });
}

/**
 * Writes a record in a transaction, and commits or aborts it. If `committed` is null, the
 * transaction stays open.
 */
async function transact(to: LocalCluster, id: string, value: string, committed: boolean | null): Promise<void> {
  await withAdmin(to, async (admin) => {
    const transaction = new ProducerTransaction(admin, id);
    const sender = new RecordSender(admin, "payments", await recordPorts(), 0, { transaction });
    await sender.open();
    await sender.sendTo(0, [{ key: null, value: new TextEncoder().encode(value) }]);
    if (committed !== null) await transaction.end(committed);
  });
}

/** Commits an offset of the group within the open transaction. */
async function commitOffsetInTransaction(
  on: LocalCluster,
  transactionalId: string,
  committedOffset: number,
): Promise<void> {
  await requestAsProducer(on, transactionalId, async (producer, link) => {
    return (await link.call(Apis.AddOffsetsToTxn, { ...producer, groupId: GROUP }, LIMIT_MS, 3)).errorCode;
  });
  await withAdmin(on, async (admin) => {
    const { link } = await coordinatorOf(admin, GROUP);
    const { producerId, producerEpoch } = await describeTransaction(admin, transactionalId);
    const topics = [{ name: "moved", partitions: [{ partitionIndex: 0, committedOffset }] }];
    const request = { transactionalId, groupId: GROUP, producerId, producerEpoch, topics };
    const response = await link.call(Apis.TxnOffsetCommit, request, LIMIT_MS, 3);
    assert.equal(response.topics[0].partitions[0].errorCode, ErrorCode.NONE);
  });
}

/** Commits the open transaction with the producer id and epoch that started it. */
function commitOpen(on: LocalCluster, transactionalId: string): Promise<void> {
  return requestAsProducer(on, transactionalId, async (producer, link) => {
    return (await link.call(Apis.EndTxn, { ...producer, committed: true }, LIMIT_MS, 3)).errorCode;
  });
}

async function requestAsProducer(
  on: LocalCluster,
  transactionalId: string,
  request: (producer: ProducerIdentity & { transactionalId: string }, coordinator: BrokerLink) => Promise<number>,
): Promise<void> {
  await withAdmin(on, async (admin) => {
    const { state, producerId, producerEpoch } = await describeTransaction(admin, transactionalId);
    assert.equal(state, "Ongoing");
    const { link } = await coordinatorOf(admin, transactionalId, "transaction");
    assert.equal(await request({ transactionalId, producerId, producerEpoch }, link), ErrorCode.NONE);
  });
}

async function committedOffsetOf(on: LocalCluster): Promise<number | undefined> {
  return withAdmin(on, async (admin) => (await committedOffsets(admin, GROUP)).get("moved-0"));
}

async function valuesIn(from: LocalCluster, topic = "moved"): Promise<string[]> {
  return (await allRecords(from, topic, "read_committed")).map(({ value }) => value);
}

/**
 * Waits until the `wanted` records can be read. This may happen after the EndTxn response, because
 * transaction markers are written asynchronously.
 */
function untilPaid(on: LocalCluster, wanted: readonly string[]): Promise<void> {
  return until(`${wanted.join()} is read`, 60_000, async () => {
    assert.deepEqual(await valuesIn(on, "payments"), wanted);
    return true;
  });
}

async function startWithEngine(engine: EngineName): Promise<LocalCluster> {
  const path = join(directory, "cluster.json");
  await writeFile(path, JSON.stringify({ ...JSON.parse(await readFile(path, "utf8")), engine }));
  const cluster = await start(engine);
  // Coordinators may return temporary errors until their replicas are in sync, but the following
  // requests are not retried.
  for (const topic of ["__transaction_state", "__consumer_offsets"]) await untilInSync(cluster, topic);
  return cluster;
}

test("records, topics, offsets and transactions survive a migration to Apache Kafka and back", async () => {
  const ours = await start("holdfast");
  await makeTopic(ours, "moved:1:3", { "retention.ms": "123456789", "holdfast.protected": "true" });
  await makeTopic(ours, "payments:1:3");
  await send(ours, ["one", "two", "three"]);
  await withAdmin(ours, async (admin) => {
    const reader = new GroupReader(admin, GROUP, "moved", await recordPorts(), {
      fromBeginning: true,
      follow: false,
      assignors: ["range"],
    });
    let left = 2;
    await reader.read(() => --left > 0);
  });
  await transact(ours, "first", "committed by Holdfast", true);
  await transact(ours, "second", "aborted by Holdfast", false);
  await transact(ours, "third", "begun with Holdfast", null);
  await commitOffsetInTransaction(ours, "third", 3);
  await transact(ours, "first", "behind it", true);
  await untilPaid(ours, ["committed by Holdfast"]);
  await ours.stopNow();
  await assert.rejects(
    startWithEngine("kafka"),
    /holdfast\.journal[\s\S]*Start and stop the cluster with Holdfast first/,
  );
  await (await startWithEngine("holdfast")).stop();

  const theirs = await startWithEngine("kafka");
  assert.deepEqual(await valuesIn(theirs), ["one", "two", "three"]);
  assert.equal(await committedOffsetOf(theirs), 2, "the transaction that commits the new offset is still open");
  await withAdmin(theirs, async (admin) => {
    await assert.rejects(setProtection(admin, "payments", true), /cannot protect topics/);
    const shorter = [{ name: "retention.ms", value: "1" }];
    const { losses } = await previewConfigChange(admin, { type: "topic", name: "moved" }, shorter);
    assert.equal(losses[0].expiringRecords, 3);
    await alterConfigs(admin, { type: "topic", name: "moved" }, [{ name: "segment.ms", value: "123456789" }]);
  });
  await send(theirs, ["four"]);
  assert.deepEqual(await valuesIn(theirs), ["one", "two", "three", "four"]);
  await untilPaid(theirs, ["committed by Holdfast"]);
  await commitOpen(theirs, "third");
  const paid = ["committed by Holdfast", "begun with Holdfast", "behind it"];
  await untilPaid(theirs, paid);
  await until("the group's new offset is committed", 60_000, async () => (await committedOffsetOf(theirs)) === 3);
  await transact(theirs, "second", "aborted by Apache Kafka", false);
  await transact(theirs, "first", "begun with Apache Kafka", null);
  await commitOffsetInTransaction(theirs, "first", 4);
  await transact(theirs, "third", "forgotten with Apache Kafka", null);
  await transact(theirs, "second", "committed by Apache Kafka", true);
  await untilPaid(theirs, paid);
  await theirs.stop();

  const again = await startWithEngine("holdfast");
  await untilPaid(again, paid);
  assert.equal(await committedOffsetOf(again), 3, "the transaction that commits the new offset is still open");
  await commitOpen(again, "first");
  await until("the group's new offset is committed", 60_000, async () => (await committedOffsetOf(again)) === 4);
  // A new producer with the same transactional id first aborts the open transaction of its
  // predecessor.
  await transact(again, "third", "the last", true);
  await untilPaid(again, [...paid, "begun with Apache Kafka", "committed by Apache Kafka", "the last"]);
  assert.deepEqual(await valuesIn(again), ["one", "two", "three", "four"]);
});
