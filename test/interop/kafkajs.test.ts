import { after, afterEach, before, test } from "node:test";
import type { LocalCluster } from "../../src/cluster/local-cluster.ts";
import { barrier } from "../support/barrier.ts";
import { leaderOf, makeTopic, restartStopped, startCluster, untilInSync } from "../support/cluster.ts";
import { type Acknowledged, assertExactlyOnceInOrder } from "../support/history.ts";
import { codecs, kafkaJs, readWithKafkaJs } from "../support/kafkajs.ts";
import { sample } from "../support/variants.ts";

// Tests kafkajs 2.2 as an idempotent producer, because without idempotence a retry may duplicate
// records, even with Apache Kafka. Each call to `send` has records for only one partition, because
// kafkajs does not handle several leaders correctly. If one leader fails, kafkajs sends
// unacknowledged batches for the other leaders again with new sequence numbers. If a partition has
// moved to a leader that already responded, its batch is never sent. This is common with Apache
// Kafka, which waits seconds for a dead follower, and rare with Holdfast.

const PARTITIONS = 3;
const ROUNDS = 60;
/** Number of records in each call to `send`. */
const RECORDS_PER_SEND = 10;
const COUNT = ROUNDS * RECORDS_PER_SEND * PARTITIONS;
let cluster: LocalCluster;

before(async () => {
  cluster = await startCluster();
});
afterEach(() => restartStopped(cluster));
after(() => cluster.stop());

for (const [name, compression] of sample(Object.entries(codecs))) {
  test(`${name}: sent records are read exactly once and in order`, async () => {
    const topic = await makeTopic(cluster, `calm-${name}:${PARTITIONS}:3`);
    const acknowledged = await produce(topic, compression, () => undefined);
    await check(topic, acknowledged);
  });
}

test("with every codec, records are read exactly once and in order, even if a leader is killed", async () => {
  const topics = Object.keys(codecs).map((name) => `killed-${name}`);
  for (const topic of topics) await makeTopic(cluster, `${topic}:${PARTITIONS}:3`);
  // With three partitions on three brokers, each broker leads one partition of each topic.
  const leader = await leaderOf(cluster, topics[0], 0);
  const halfway = barrier(topics.length, () => void cluster.broker(leader).kill());
  const acknowledged = await Promise.all(
    Object.values(codecs).map((compression, i) =>
      produce(topics[i], compression, (round) => (round === ROUNDS / 2 ? halfway() : undefined)),
    ),
  );
  for (const [i, topic] of topics.entries()) await check(topic, acknowledged[i]);
  await cluster.restart(leader);
  for (const [i, topic] of topics.entries()) {
    await untilInSync(cluster, topic);
    await check(topic, acknowledged[i]);
  }
});

async function produce(
  topic: string,
  compression: (typeof codecs)[keyof typeof codecs],
  beforeRound: (round: number) => Promise<void> | undefined,
): Promise<Acknowledged[]> {
  const producer = kafkaJs(cluster.bootstrapServers).producer({ idempotent: true, maxInFlightRequests: 1 });
  await producer.connect();
  const acknowledged: Acknowledged[] = [];
  const send = async (partition: number, first: number): Promise<void> => {
    const messages = Array.from({ length: RECORDS_PER_SEND }, (_, index) => {
      const text = String(first + index * PARTITIONS);
      return { partition, value: `${text} ${"and so on ".repeat(10)}`, headers: { sequence: text } };
    });
    for (const { baseOffset } of await producer.send({ topic, acks: -1, compression, messages })) {
      for (let i = 0; i < RECORDS_PER_SEND; i++)
        acknowledged.push({ partition, offset: Number(baseOffset) + i, sequence: first + i * PARTITIONS });
    }
  };
  try {
    for (let round = 0; round < ROUNDS; round++) {
      await beforeRound(round);
      const first = round * RECORDS_PER_SEND * PARTITIONS;
      await Promise.all(Array.from({ length: PARTITIONS }, (_, partition) => send(partition, first + partition)));
    }
  } finally {
    await producer.disconnect();
  }
  return acknowledged;
}

async function check(topic: string, acknowledged: readonly Acknowledged[]): Promise<void> {
  const read = await readWithKafkaJs(cluster.bootstrapServers, topic, PARTITIONS, COUNT);
  assertExactlyOnceInOrder(acknowledged, read, COUNT, PARTITIONS);
}
