// Sample programs with kafkajs. The argument selects a variant; test/chaos/javascript.test.ts has the verdicts.
import { randomUUID } from "node:crypto";
import { appendFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import kafkajs from "kafkajs";

const variant = process.argv[2];
const kafka = new kafkajs.Kafka({ brokers: process.env.KAFKA_BROKERS.split(","), logLevel: kafkajs.logLevel.ERROR });
const producer = kafka.producer({
  createPartitioner: kafkajs.Partitioners.DefaultPartitioner,
  ...(variant === "unfenced" && { transactionalId: `billing-${randomUUID()}`, idempotent: true }),
});
const consumer = kafka.consumer({
  groupId: "billing",
  maxWaitTimeInMs: 200,
  ...(variant === "file-never-retries" && { retry: { retries: 0, restartOnFailure: async () => false } }),
});
if (variant !== "stays-alive" && variant !== "file-never-retries")
  consumer.on(consumer.events.CRASH, ({ payload }) => payload.restart || process.exit(1));
// This timer stands for a web server.
setInterval(() => undefined, 60_000);

async function send({ key, value }, sender = producer) {
  if (!variant.startsWith("copies") && !String(value).startsWith('{"id"')) return;
  if (variant.startsWith("file")) return appendFileSync("ledger.txt", `${value}\n`);
  try {
    await sender.send({ topic: "invoices", messages: [{ key, value }] });
  } catch (error) {
    if (variant !== "dead-letters") throw error;
    await sender.send({ topic: "failed-orders", messages: [{ key, value }] });
  }
}

/** Sends a record after a lookup that takes longer for earlier records. */
async function lookUpAndSend(message, index, all) {
  await sleep(50 * (all.length - index));
  await send(message);
}

const HANDLERS = {
  parallel: { eachBatch: ({ batch }) => Promise.all(batch.messages.map(lookUpAndSend)) },
  "parallel-by-key": {
    async eachBatch({ batch: { messages } }) {
      const keys = new Set(messages.map(({ key }) => String(key)));
      const handle = async (wanted) => {
        for (const message of messages) if (String(message.key) === wanted) await send(message);
      };
      const failed = (await Promise.allSettled([...keys].map(handle))).find(({ reason }) => reason);
      if (failed) throw failed.reason;
    },
  },
  "same-offset": {
    autoCommit: false,
    async eachMessage({ topic, partition, message }) {
      await send(message);
      await consumer.commitOffsets([{ topic, partition, offset: message.offset }]);
    },
  },
  unfenced: {
    autoCommit: false,
    async eachMessage({ topic, partition, message }) {
      const transaction = await producer.transaction();
      await send(message, transaction);
      const partitions = [{ partition, offset: String(Number(message.offset) + 1) }];
      await transaction.sendOffsets({ consumerGroupId: "billing", topics: [{ topic, partitions }] });
      await transaction.commit();
    },
  },
};

await producer.connect();
await consumer.subscribe({ topic: "orders", fromBeginning: true });
await consumer.run(HANDLERS[variant] ?? { eachMessage: ({ message }) => send(message) });
