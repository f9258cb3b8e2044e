// A program that writes a record in a transaction, reads it in a group, and prints it. Its argument is a broker's address.
import { consume } from "../support/embedded-cluster.ts";
import { kafkaJs } from "../support/kafkajs.ts";

const kafka = kafkaJs(process.argv[2]);
const producer = kafka.producer({ transactionalId: "shop", idempotent: true, maxInFlightRequests: 1 });
await producer.connect();
const transaction = await producer.transaction();
await transaction.send({ topic: "greetings", messages: [{ value: "hello" }] });
await transaction.commit();
await producer.disconnect();
process.stdout.write(`${await consume(kafka, "greetings", "billing", 1)}\n`);
