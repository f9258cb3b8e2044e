import assert from "node:assert/strict";
import { after, afterEach, before, test } from "node:test";
import type { LocalCluster } from "../../src/cluster/local-cluster.ts";
import { makeTopic, restartStopped, startCluster, until, untilCoordinated, withAdmin } from "../support/cluster.ts";
import { kafkaJs } from "../support/kafkajs.ts";

// Tests the transactional producer of kafkajs 2.2. It adds partitions to a transaction before it
// writes to them, as all clients did before KIP-890.

const PARTITIONS = 3;
let cluster: LocalCluster;

before(async () => {
  cluster = await startCluster();
});
afterEach(() => restartStopped(cluster));
after(() => cluster.stop());

test("a fenced kafkajs producer learns that from its commit, while its successor's transaction is open", async (t) => {
  const topic = await makeTopic(cluster, "successions:1:3");
  await withAdmin(cluster, (admin) => untilCoordinated(admin, "successions"));
  const begin = async () => {
    const producer = kafkaJs(cluster.bootstrapServers).producer({ transactionalId: "successions" });
    t.after(() => producer.disconnect());
    await producer.connect();
    const transaction = await producer.transaction();
    await transaction.send({ topic, messages: [{ value: "1" }] });
    return transaction;
  };
  const [fenced, successor] = [await begin(), await begin()];
  await assert.rejects(fenced.commit(), { type: "INVALID_PRODUCER_EPOCH" });
  await successor.commit();
});

test("a kafkajs transaction commits or aborts its records and offsets together", async () => {
  const topic = await makeTopic(cluster, `transfers:${PARTITIONS}:3`);
  await withAdmin(cluster, (admin) => untilCoordinated(admin, "transfers"));
  const kafka = kafkaJs(cluster.bootstrapServers);
  const producer = kafka.producer({ transactionalId: "transfers", maxInFlightRequests: 1, idempotent: true });
  await producer.connect();
  const committed: number[] = [];
  const groupId = "readers";
  // kafkajs does not retry within a transaction, so the group must already have a coordinator, as
  // it would after consuming.
  const admin = kafka.admin();
  await admin.connect();
  await until("the group has a coordinator", 60_000, () =>
    admin.fetchOffsets({ groupId, topics: [topic] }).then(() => true),
  );
  try {
    for (let round = 0; round < 12; round++) {
      const transaction = await producer.transaction();
      const values = Array.from({ length: PARTITIONS }, (_, partition) => round * PARTITIONS + partition);
      // If one broker's part of a send fails, kafkajs also repeats the parts in flight, with new sequence numbers.
      for (const [partition, value] of values.entries())
        await transaction.send({ topic, messages: [{ partition, value: String(value) }] });
      const topics = [{ topic, partitions: [{ partition: 0, offset: String(round + 1) }] }];
      await transaction.sendOffsets({ consumerGroupId: groupId, topics });
      if (round % 3 === 2) {
        await transaction.abort();
      } else {
        await transaction.commit();
        committed.push(...values);
      }
    }
  } finally {
    await producer.disconnect();
  }
  assert.deepEqual(await readCommitted(topic, committed.length), committed);
  const [{ partitions }] = await admin.fetchOffsets({ groupId, topics: [topic] });
  await admin.disconnect();
  assert.equal(
    partitions.find(({ partition }) => partition === 0)?.offset,
    "11",
    "the offset of the last committed transaction",
  );
});

/** Reads until `count` committed records have arrived, and returns their numbers in order. */
async function readCommitted(topic: string, count: number): Promise<number[]> {
  const consumer = kafkaJs(cluster.bootstrapServers).consumer({ groupId: `${topic}-checker`, readUncommitted: false });
  await consumer.connect();
  await consumer.subscribe({ topic, fromBeginning: true });
  const read: number[] = [];
  try {
    await new Promise<void>((resolve, reject) => {
      const eachMessage = async ({ message }: { message: { value: Buffer | null } }) => {
        read.push(Number(message.value));
        if (read.length === count) resolve();
      };
      consumer.run({ eachMessage }).catch(reject);
    });
  } finally {
    await consumer.disconnect();
  }
  return read.sort((a, b) => a - b);
}
