// Sample programs with kafkajs that do more than copy a topic. test/chaos/shapes.test.ts has the verdicts.
import kafkajs from "kafkajs";

const variant = process.argv[2];
const kafka = new kafkajs.Kafka({ brokers: process.env.KAFKA_BROKERS.split(","), logLevel: kafkajs.logLevel.NOTHING });
const producer = kafka.producer();
const consumer = kafka.consumer({ groupId: "billing", maxWaitTimeInMs: 200 });
consumer.on(consumer.events.CRASH, ({ payload }) => payload.restart || process.exit(1));
const counts = new Map();
let seen = 0;

const send = (message) => producer.send({ topic: "invoices", messages: [message] });
const count = (key) => counts.set(String(key), (counts.get(String(key)) ?? 0) + 1).get(String(key));

const HANDLERS = {
  "paid-only": ({ key, value }, { status }) => status === "paid" && send({ key, value }),
  "every-third": ({ key, value }, { id }) => id % 3 === 0 && send({ key, value }),
  "every-third-ignores-sends": ({ key, value }, { id }) => id % 3 === 0 && send({ key, value }).catch(console.error),
  "drops-one": ({ key, value }) => ++seen !== 3 && send({ key, value }),
  async "repeats-one"({ key, value }) {
    await send({ key, value });
    if (++seen === 3) await send({ key, value });
  },
  "spreads-keys": ({ key, value }) => send({ key, value, partition: count(key) % 2 }),
  "counts-in-memory": ({ key }) => send({ key, value: String(count(key)) }),
  "counts-with-time": ({ key }) => send({ key, value: `${count(key)} at ${Date.now()}` }),
  "two-topics": ({ key }, { id, refundId }) => send({ key, value: String(id ?? refundId) }),
  async "commits-first"({ key, value, offset }, _, position) {
    await consumer.commitOffsets([{ ...position, offset: String(Number(offset) + 1) }]);
    await send({ key, value }).catch(() => process.exit(1));
  },
};

await producer.connect();
await consumer.subscribe({
  topics: variant === "two-topics" ? ["orders", "refunds"] : ["orders"],
  fromBeginning: true,
});
async function skipInvalidBatch({ batch: { messages } }) {
  if (messages.every(({ value }) => String(value).startsWith('{"id"')))
    for (const { key, value } of messages) await send({ key, value });
}

const eachMessage = ({ topic, partition, message }) =>
  HANDLERS[variant](message, JSON.parse(message.value), { topic, partition });
await consumer.run(
  variant === "skips-batches"
    ? { eachBatch: skipInvalidBatch }
    : { autoCommit: variant !== "commits-first", eachMessage },
);
