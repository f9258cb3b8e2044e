import assert from "node:assert/strict";
import { after, afterEach, before, test } from "node:test";
import type { LocalCluster } from "../../src/cluster/local-cluster.ts";
import { leaderOf, makeTopic, restartStopped, startCluster, untilInSync } from "../support/cluster.ts";
import type { ExchangeClient } from "../support/exchange-client.ts";
import { assertExactlyOnceInOrder } from "../support/history.ts";
import { javaClient } from "../support/java.ts";

// Tests Apache Kafka's Java client with its default settings: idempotent, acks=all, five requests
// in flight.

const CODECS = ["none", "gzip", "snappy", "lz4", "zstd"];
/** Each codec has three consecutive partitions, so that every broker leads one of them. */
const PARTITIONS = 3 * CODECS.length;
let cluster: LocalCluster;

before(async () => {
  cluster = await startCluster();
});
afterEach(() => restartStopped(cluster));
after(() => cluster.stop());

test("with every codec, sent records are read exactly once and in order", async () => {
  const topic = await makeTopic(cluster, `calm:${PARTITIONS}:3`);
  const count = 1000 * PARTITIONS;
  const producer = await produce(topic, count, 0);
  await producer.ended;
  await check(producer, topic, count);
});

test("with every codec, records are read exactly once and in order, even if a leader is killed", async () => {
  const topic = await makeTopic(cluster, `killed:${PARTITIONS}:3`);
  const count = 500 * PARTITIONS;
  const leader = await leaderOf(cluster, topic, 0);
  const producer = await produce(topic, count, 1000);
  await producer.untilAcknowledged(count / 3);
  await cluster.broker(leader).kill();
  await producer.ended;
  await check(producer, topic, count);
  await cluster.restart(leader);
  await untilInSync(cluster, topic);
  await check(producer, topic, count);
});

function produce(topic: string, count: number, perSecond: number): Promise<ExchangeClient> {
  const args = [topic, PARTITIONS, count, 200, CODECS.join(), perSecond].map(String);
  return javaClient(["produce", cluster.bootstrapServers, ...args]);
}

async function check(producer: ExchangeClient, topic: string, count: number): Promise<void> {
  assert.deepEqual(producer.complaints, []);
  const reader = await javaClient(["read", cluster.bootstrapServers, topic, String(PARTITIONS), String(count)]);
  await reader.ended;
  assert.deepEqual(reader.complaints, []);
  assertExactlyOnceInOrder(producer.acknowledged, reader.read, count, PARTITIONS);
}
