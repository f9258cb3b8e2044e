import assert from "node:assert/strict";
import { after, afterEach, before, test } from "node:test";
import { recordPorts } from "../../src/admin/client/record-ports.ts";
import { alterConfigs } from "../../src/admin/configs.ts";
import { describeGroup } from "../../src/admin/groups/group-description.ts";
import { RecordSender } from "../../src/admin/records/record-sender.ts";
import type { LocalCluster } from "../../src/cluster/local-cluster.ts";
import { SHARE_COORDINATOR } from "../../src/core/metadata/coordinator-types.ts";
import { leaderOf, makeTopic, restartStopped, startCluster, until, withAdmin } from "./cluster.ts";
import type { ExchangeClient } from "./exchange-client.ts";
import type { Read } from "./history.ts";

/** Members get their partitions quickly, and no lock expires during a test. */
export const SHARE_PROPERTIES: Readonly<Record<string, string>> = {
  "group.share.min.heartbeat.interval.ms": "300",
  "group.share.heartbeat.interval.ms": "300",
  "group.share.assignment.interval.ms": "0",
  "group.share.max.record.lock.duration.ms": "3600000",
  "group.share.record.lock.duration.ms": "3600000",
  "share.coordinator.state.topic.num.partitions": "1",
  "offsets.topic.num.partitions": "3",
};

const LIMIT_MS = 120_000;
/** `max.poll.records` of the clients. */
const BATCH_RECORDS = 5;

export function startAtEarliest(cluster: LocalCluster, group: string): Promise<void> {
  const configs = [{ name: "share.auto.offset.reset", value: "earliest" }];
  return withAdmin(cluster, (admin) => alterConfigs(admin, { type: "group", name: group }, configs));
}

/** Sends `count` batches of as many records as a member asks for in one fetch. */
export function sendBatches(cluster: LocalCluster, topic: string, partition: number, count: number): Promise<void> {
  return withAdmin(cluster, async (admin) => {
    const sender = new RecordSender(admin, topic, await recordPorts(), 0);
    await sender.open();
    const records = upTo(BATCH_RECORDS).map(() => ({ key: null, value: Buffer.from("0 ") }));
    for (let i = 0; i < count; i++) await sender.sendTo(partition, records);
  });
}

function offsets(records: readonly Read[]): number[] {
  return records.map(({ offset }) => offset).sort((a, b) => a - b);
}

function sequences(records: readonly Read[]): number[] {
  return records.map(({ sequence }) => sequence).sort((a, b) => a - b);
}

function upTo(count: number): number[] {
  return Array.from({ length: count }, (_, sequence) => sequence);
}

/**
 * Declares the tests that every client's share consumer must pass. `prepare` returns a function that
 * starts the client, and `skip` applies to the test that kills brokers. Returns a function that
 * returns the tests' cluster.
 */
export function testShareConsumers(
  name: string,
  prepare: () => Promise<(args: readonly string[]) => ExchangeClient>,
  skip: string | false = false,
): () => LocalCluster {
  let cluster: LocalCluster;
  let launch: (args: readonly string[]) => ExchangeClient;
  const running: ExchangeClient[] = [];
  const start = (command: string, ...args: (string | number)[]): ExchangeClient => {
    running.push(launch([command, cluster.bootstrapServers, ...args.map(String)]));
    return running[running.length - 1];
  };

  before(async () => {
    launch = await prepare();
    cluster = await startCluster({ properties: SHARE_PROPERTIES });
  });
  afterEach(async () => {
    for (const client of running.splice(0)) client.stop();
    await restartStopped(cluster);
  });
  after(() => cluster?.stop());

  test(`${name}: two share consumers work through one partition, and the records of a killed one go to the other`, async () => {
    const topic = await makeTopic(cluster, "jobs:1:3");
    await startAtEarliest(cluster, "workers");
    await sendBatches(cluster, topic, 0, 6);
    const holder = start("share", topic, "workers", "hold");
    await until("the first member has a batch", LIMIT_MS, async () => holder.read.length >= BATCH_RECORDS);
    const worker = start("share", topic, "workers", "accept");
    // If records arrive just as a poll begins, Java's client fetches once more in the background.
    // The first member then holds a second batch, which its application never sees.
    await until("the second member has accepted the other records", LIMIT_MS, async () => {
      return worker.acknowledged.length >= 4 * BATCH_RECORDS;
    });
    const held = offsets(holder.read);
    const isHeld = (offset: number) => held.includes(offset);
    assert.deepEqual(offsets(worker.read).filter(isHeld), [], "no record is with both members");
    assert.deepEqual(worker.redelivered, []);

    holder.stop();
    await until("all records are accepted", LIMIT_MS, async () => worker.acknowledged.length >= 6 * BATCH_RECORDS);
    await worker.leave();
    assert.deepEqual(offsets(worker.read), upTo(6 * BATCH_RECORDS));
    assert.deepEqual(offsets(worker.redelivered).filter(isHeld), held);
    assert.deepEqual(worker.complaints, []);
  });

  test(`${name}: a share consumer gets every record, and none that it has accepted, when the share coordinator and a leader are killed`, {
    skip,
  }, async () => {
    const count = 300;
    const topic = await makeTopic(cluster, "survived:3:3");
    await startAtEarliest(cluster, "survivors");
    const worker = start("share", topic, "survivors", "accept");
    const producer = start("produce", topic, 3, count, 50, "none", 60);
    await until("the first records are accepted", LIMIT_MS, async () => worker.acknowledged.length >= 20);
    // Each broker leads one of the three partitions.
    await cluster.broker(await leaderOf(cluster, SHARE_COORDINATOR.topic)).kill();
    const accepted = new Set(sequences(worker.acknowledged));
    const readBefore = worker.read.length;
    await producer.ended;
    await until("the group has no lag", LIMIT_MS, async () => {
      const group = await withAdmin(cluster, (admin) => describeGroup(admin, "survivors"));
      return group.offsets.length === 3 && group.offsets.every(({ lag }) => lag === 0);
    });
    // The member does not leave, because Java's waits 30 s for its session with the killed broker.
    await until("every record was received", LIMIT_MS, async () => new Set(sequences(worker.read)).size === count);
    const repeated = worker.read.slice(readBefore).filter(({ sequence }) => accepted.has(sequence));
    assert.deepEqual(repeated, []);
    assert.deepEqual(worker.complaints, []);
  });

  return () => cluster;
}
