import assert from "node:assert/strict";
import { after, afterEach, before, test } from "node:test";
import type { LocalCluster } from "../../src/cluster/local-cluster.ts";
import { leaderOf, makeTopic, restartStopped, startCluster, until, untilInSync } from "../support/cluster.ts";
import type { ExchangeClient } from "../support/exchange-client.ts";
import { assertExactlyOnceInOrder, assertOnceInOrder } from "../support/history.ts";
import { javaClient } from "../support/java.ts";
import { untilCommitted, WAIT_MS } from "../support/records.ts";
import { brokersToKill, killEachInTurn } from "../support/rolling-kills.ts";
import { sampleSize, unlessAllVariants } from "../support/variants.ts";
import { readAll, Workload } from "../support/workload.ts";

// Tests transactions with Apache Kafka's Java client. Each transaction has its own epoch, and the
// first write to a partition adds that partition to the transaction (KIP-890).

const PARTITIONS = 3;
let cluster: LocalCluster;
const running: ExchangeClient[] = [];

before(async () => {
  cluster = await startCluster();
});
afterEach(() => restartStopped(cluster));
after(async () => {
  for (const client of running) client.stop();
  await cluster?.stop();
});

test("a Java consumer reads only committed records, each once and in order", { skip: unlessAllVariants }, async () => {
  const topic = await makeTopic(cluster, `calm:${PARTITIONS}:3`);
  const producer = await transact(topic, 200);
  await check(producer, topic, 200);
});

test("a Java consumer reads only committed records, each once and in order, even if leaders and the coordinator are killed", async () => {
  const topic = await makeTopic(cluster, `killed:${PARTITIONS}:3`);
  const transactions = sampleSize(250, 600);
  const ids = await brokersToKill(cluster, `of-${topic}`);
  const producer = await transact(topic, transactions);
  for (const [round, id] of ids.entries()) {
    await producer.untilAcknowledged((round + 1) * 400);
    await cluster.broker(id).kill();
    await cluster.restart(id);
    await untilInSync(cluster, topic);
    assert.ok((await leaderOf(cluster, topic, 0)) >= 0);
  }
  await check(producer, topic, transactions);
});

test("a transactional Java processor writes each result exactly once, even if it and every broker are killed", async () => {
  const from = await makeTopic(cluster, `sent:${PARTITIONS}:3`);
  const to = await makeTopic(cluster, `transformed:${PARTITIONS}:3`);
  const transform = async (): Promise<ExchangeClient> => {
    const started = await javaClient(["transform", cluster.bootstrapServers, from, to, "transformer"]);
    running.push(started);
    return started;
  };
  const first = await transform();
  const writer = await Workload.start(cluster, from, PARTITIONS, 300);
  await untilCommitted(cluster, to, PARTITIONS);
  first.stop();
  const second = await transform();
  await killEachInTurn(cluster, to, PARTITIONS);
  await writer.stop();
  const count = writer.acknowledged.length;
  await until("all records are transformed", WAIT_MS, async () => {
    return (await readAll(cluster, to, "read_committed")).length >= count;
  });
  await second.leave();
  assert.deepEqual([...first.complaints, ...second.complaints], []);
  assertOnceInOrder(await readAll(cluster, to, "read_committed"), count, PARTITIONS);
});

function transact(topic: string, count: number): Promise<ExchangeClient> {
  return javaClient(["transact", cluster.bootstrapServers, topic, String(PARTITIONS), String(count), `of-${topic}`]);
}

async function check(producer: ExchangeClient, topic: string, transactions: number): Promise<void> {
  await producer.ended;
  assert.deepEqual(producer.complaints, []);
  const count = transactions * PARTITIONS;
  const reader = await javaClient(["committed", cluster.bootstrapServers, topic, String(PARTITIONS), String(count)]);
  await reader.ended;
  assert.deepEqual(reader.complaints, []);
  assertExactlyOnceInOrder(producer.acknowledged, reader.read, count, PARTITIONS);
}
