import assert from "node:assert/strict";
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, test } from "node:test";
import type { BrokerLink } from "../../src/admin/client/broker-link.ts";
import { fetchVersions } from "../../src/admin/client/broker-versions.ts";
import { recordPorts } from "../../src/admin/client/record-ports.ts";
import { alterConfigs } from "../../src/admin/configs.ts";
import { GroupReader } from "../../src/admin/groups/group-reader.ts";
import { committedOffsets, coordinatorOf } from "../../src/admin/groups/groups.ts";
import type { ProducerIdentity } from "../../src/admin/records/produce-batch.ts";
import { ProducerTransaction } from "../../src/admin/records/producer-transaction.ts";
import { RecordSender } from "../../src/admin/records/record-sender.ts";
import { previewConfigChange } from "../../src/admin/retention/change-preview.ts";
import { setProtection } from "../../src/admin/topics/protection.ts";
import { describeTransaction } from "../../src/admin/transactions.ts";
import type { EngineName } from "../../src/cluster/engine.ts";
import { KAFKA_VERSION } from "../../src/cluster/engines/kafka-version.ts";
import type { LocalCluster } from "../../src/cluster/local-cluster.ts";
import { Apis } from "../../src/core/protocol/apis.ts";
import { ErrorCode } from "../../src/core/protocol/errors.ts";
import { makeTopic, startCluster, until, untilInSync, withAdmin } from "../support/cluster.ts";
import { PREVIOUS_KAFKA_VERSION, withPreviousKafka } from "../support/previous-kafka.ts";
import { allRecords } from "../support/records.ts";
import { unlessAllVariants } from "../support/variants.ts";

// Tests what docs/guide/to-apache-kafka.md describes: Apache Kafka opens the data directory of a
// cluster that was stopped cleanly, and refuses that of a killed one. Holdfast opens Apache Kafka's.

const HOLDFAST = "Holdfast";
const KAFKA = `Apache Kafka ${KAFKA_VERSION}`;
const PREVIOUS_KAFKA = `Apache Kafka ${PREVIOUS_KAFKA_VERSION}`;
type Program = typeof HOLDFAST | typeof KAFKA | typeof PREVIOUS_KAFKA;

const GROUP = "movers";
const LIMIT_MS = 10_000;
let directory = "";
let cluster: LocalCluster | null = null;

beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), "holdfast-moving-"));
});
afterEach(async () => {
  await cluster?.stopNow();
  await rm(directory, { recursive: true, force: true, maxRetries: 5 });
});

function engineOf(program: Program): EngineName {
  return program === HOLDFAST ? "holdfast" : "kafka";
}

async function start(program: Program): Promise<LocalCluster> {
  const launch = (): Promise<LocalCluster> => startCluster({ engine: engineOf(program), dataDir: directory });
  const started = await (program === PREVIOUS_KAFKA ? withPreviousKafka(launch) : launch());
  cluster = started;
  if (program !== HOLDFAST) assert.equal(`Apache Kafka ${started.engine.release}`, program);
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

async function switchTo(program: Program): Promise<LocalCluster> {
  const engine = engineOf(program);
  const path = join(directory, "cluster.json");
  await writeFile(path, JSON.stringify({ ...JSON.parse(await readFile(path, "utf8")), engine }));
  const cluster = await start(program);
  // Coordinators may return temporary errors until their replicas are in sync, but the following
  // requests are not retried.
  for (const topic of ["__transaction_state", "__consumer_offsets"]) await untilInSync(cluster, topic);
  return cluster;
}

async function featureLevelsOf(on: LocalCluster): Promise<Record<string, number>> {
  const { features } = await withAdmin(on, async (admin) => fetchVersions(await admin.any()));
  return Object.fromEntries(features.filter(({ level }) => level > 0).map(({ name, level }) => [name, level]));
}

/** Creates a cluster with the program `home`, continues it with `away`, and then with `home` again. */
async function roundTrip(home: Program, away: Program): Promise<void> {
  const first = await start(home);
  const levels = await featureLevelsOf(first);
  assert.equal(levels["metadata.version"], home === KAFKA ? 33 : 30);
  const protection = home === HOLDFAST ? { "holdfast.protected": "true" } : null;
  await makeTopic(first, "moved:1:3", { "retention.ms": "123456789", ...protection });
  await makeTopic(first, "payments:1:3");
  await send(first, ["one", "two", "three"]);
  await withAdmin(first, async (admin) => {
    const reader = new GroupReader(admin, GROUP, "moved", await recordPorts(), {
      fromBeginning: true,
      follow: false,
      assignors: ["range"],
    });
    let left = 2;
    await reader.read(() => --left > 0);
  });
  await transact(first, "first", "committed at home", true);
  await transact(first, "second", "aborted at home", false);
  await transact(first, "third", "begun at home", null);
  await commitOffsetInTransaction(first, "third", 3);
  await transact(first, "first", "behind it", true);
  await untilPaid(first, ["committed at home"]);
  if (home === HOLDFAST) {
    await first.stopNow();
    await assert.rejects(switchTo(away), /holdfast\.journal[\s\S]*Start and stop the cluster with Holdfast first/);
    await (await switchTo(home)).stop();
  } else await first.stop();

  const second = await switchTo(away);
  assert.deepEqual(await featureLevelsOf(second), levels);
  assert.deepEqual(await valuesIn(second), ["one", "two", "three"]);
  assert.equal(await committedOffsetOf(second), 2, "the transaction that commits the new offset is still open");
  if (protection !== null) {
    await withAdmin(second, async (admin) => {
      await assert.rejects(setProtection(admin, "payments", true), /cannot protect topics/);
      const shorter = [{ name: "retention.ms", value: "1" }];
      const { losses } = await previewConfigChange(admin, { type: "topic", name: "moved" }, shorter);
      assert.equal(losses[0].expiringRecords, 3);
      await alterConfigs(admin, { type: "topic", name: "moved" }, [{ name: "segment.ms", value: "123456789" }]);
    });
  }
  await send(second, ["four"]);
  assert.deepEqual(await valuesIn(second), ["one", "two", "three", "four"]);
  await untilPaid(second, ["committed at home"]);
  await commitOpen(second, "third");
  const paid = ["committed at home", "begun at home", "behind it"];
  await untilPaid(second, paid);
  await until("the group's new offset is committed", 60_000, async () => (await committedOffsetOf(second)) === 3);
  await transact(second, "second", "aborted away", false);
  await transact(second, "first", "begun away", null);
  await commitOffsetInTransaction(second, "first", 4);
  await transact(second, "third", "forgotten away", null);
  await transact(second, "second", "committed away", true);
  await untilPaid(second, paid);
  await second.stop();

  const again = await switchTo(home);
  assert.deepEqual(await featureLevelsOf(again), levels);
  await untilPaid(again, paid);
  assert.equal(await committedOffsetOf(again), 3, "the transaction that commits the new offset is still open");
  await commitOpen(again, "first");
  await until("the group's new offset is committed", 60_000, async () => (await committedOffsetOf(again)) === 4);
  // A new producer with the same transactional id first aborts the open transaction of its
  // predecessor.
  await transact(again, "third", "the last", true);
  await untilPaid(again, [...paid, "begun away", "committed away", "the last"]);
  assert.deepEqual(await valuesIn(again), ["one", "two", "three", "four"]);
}

const TRIPS: readonly { home: Program; away: Program; skip?: string | false }[] = [
  { home: HOLDFAST, away: KAFKA },
  { home: HOLDFAST, away: PREVIOUS_KAFKA },
  { home: KAFKA, away: HOLDFAST, skip: unlessAllVariants },
  { home: PREVIOUS_KAFKA, away: HOLDFAST, skip: unlessAllVariants },
  // Earlier releases of Holdfast created such directories with `--engine kafka`.
  { home: PREVIOUS_KAFKA, away: KAFKA, skip: unlessAllVariants },
];

for (const { home, away, skip = false } of TRIPS) {
  test(
    `records, offsets, transactions and feature levels survive a move from ${home} to ${away} and back`,
    { skip },
    () => roundTrip(home, away),
  );
}
