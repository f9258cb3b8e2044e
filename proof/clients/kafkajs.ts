// A program with the kafkajs clients. It prints their events as JSON lines. A line on standard input
// stops the producers, and the end of the input ends the program.
import { writeSync } from "node:fs";
import { connect, type Socket } from "node:net";
import { setTimeout as pause } from "node:timers/promises";
import { connect as connectTls } from "node:tls";
import kafkajs, { type Consumer, type ISocketFactoryArgs, type Producer, type ProducerConfig } from "kafkajs";
import type { Step } from "../history.ts";
import { FetchPositions } from "./fetch-positions.ts";
import type { ClientSettings } from "./settings.ts";

const BATCH_RECORDS = 4;
const SEND_INTERVAL_MS = 100;
const TRANSACTION_INTERVAL_MS = 300;
const COMMIT_INTERVAL_MS = 1_000;
const RETRY_MS = 200;
const ABORT_EVERY = 3;

const settings = JSON.parse(process.argv[2]) as ClientSettings;
const { servers, login, topic, topics, partitions, firstNumber, paddingBytes, timeoutMs } = settings;
const headers = paddingBytes === 0 ? {} : { padding: Buffer.alloc(paddingBytes) };
const retry = { initialRetryTime: 100, maxRetryTime: 500, retries: 5 };
const kafka = new kafkajs.Kafka({
  // A new client starts with the first address, which must not always be that of the faulty broker.
  brokers: () => servers.split(",").sort(() => Math.random() - 0.5),
  logLevel: kafkajs.logLevel.NOTHING,
  requestTimeout: 2 * timeoutMs,
  sasl: login === null ? undefined : { mechanism: "scram-sha-512", username: login.username, password: login.password },
  socketFactory: openSocket,
  retry,
});
let nextNumber = firstNumber;
let isStopping = false;

/**
 * Opens a socket that fails if a request gets no response. After its own timeout, kafkajs would retry
 * on the same connection, without looking for a new leader.
 */
function openSocket({ host, port, onConnect }: ISocketFactoryArgs): Socket {
  const options = { host, port, timeout: timeoutMs };
  const socket =
    login === null ? connect(options, onConnect) : connectTls({ ...options, ca: login.authority }, onConnect);
  let answeredBytes = 0;
  socket.on("data", () => {
    answeredBytes = socket.bytesWritten;
  });
  return socket.on("timeout", () => {
    if (socket.bytesWritten > answeredBytes) socket.destroy(new Error("no response"));
  });
}

/** Writes synchronously, so that the history has an attempt even if the process is killed during it. */
function report(client: string, step: Step): void {
  writeSync(1, `${JSON.stringify({ at: Date.now(), client, ...step })}\n`);
}

interface Instance {
  readonly client: string;
  readonly name: string;
  readonly producer: Producer;
}

/**
 * Runs `work` until it returns, with a new producer after each error. After a failed send, kafkajs
 * would reuse the sequence numbers for other records, which any broker takes for a retry.
 */
async function runProducer(
  client: string,
  config: ProducerConfig,
  work: (instance: Instance) => Promise<void>,
): Promise<void> {
  for (; ; await pause(RETRY_MS)) {
    const producer = kafka.producer({ idempotent: true, allowAutoTopicCreation: false, retry, ...config });
    try {
      await producer.connect();
      await work({ client, name: `${client}/${nextNumber++}`, producer });
      return report(client, { type: "stopped" });
    } catch (error) {
      report(client, { type: "note", text: String(error) });
      await producer.disconnect();
    }
  }
}

async function send(
  { client, name }: Instance,
  sender: Pick<Producer, "send">,
  partition: number,
  transaction?: number,
): Promise<void> {
  const values = Array.from({ length: BATCH_RECORDS }, () => `js${nextNumber++}`);
  for (const value of values)
    report(client, { type: "send", producer: name, partition: `${topic}-${partition}`, value, transaction });
  const [response] = await sender.send({
    topic,
    acks: -1,
    messages: values.map((value) => ({ partition, key: value, value, headers })),
  });
  if (response === undefined) throw new Error("kafkajs sent nothing, because it knows no leader");
  for (const [index, value] of values.entries())
    report(client, { type: "acknowledged", value, offset: Number(response.baseOffset) + index });
}

async function produce(instance: Instance): Promise<void> {
  for (let round = 0; !isStopping; round++) {
    await send(instance, instance.producer, round % partitions);
    await pause(SEND_INTERVAL_MS);
  }
}

/** Runs transactions over all partitions. The last one aborts, so its offset must not be the final one. */
async function transact(instance: Instance): Promise<void> {
  const { client, producer } = instance;
  for (let round = 1; ; round++) {
    const isLast = isStopping;
    const transaction = nextNumber++;
    const open = await producer.transaction();
    for (let partition = 0; partition < partitions; partition++) await send(instance, open, partition, transaction);
    const offsets = [{ topic, partitions: [{ partition: 0, offset: String(transaction) }] }];
    await open.sendOffsets({ consumerGroupId: client, topics: offsets });
    if (isLast || round % ABORT_EVERY === 0) {
      await open.abort();
      report(client, { type: "aborted", transaction });
    } else {
      report(client, { type: "committing", transaction });
      await open.commit();
      report(client, { type: "committed", transaction });
    }
    if (isLast) return;
    await pause(TRANSACTION_INTERVAL_MS);
  }
}

/** Keeps one member in a group, with a new consumer after each crash. */
async function runMember(client: string): Promise<void> {
  for (; ; await pause(RETRY_MS)) {
    const consumer = kafka.consumer({
      groupId: client,
      sessionTimeout: timeoutMs,
      rebalanceTimeout: timeoutMs / 2,
      heartbeatInterval: 500,
      maxWaitTimeInMs: 500,
      // An isolated leader responds to fetches without an error, so only new metadata reveals its successor.
      metadataMaxAge: timeoutMs,
      allowAutoTopicCreation: false,
      retry: { ...retry, restartOnFailure: async () => false },
    });
    await consume(client, consumer).catch((error: unknown) => report(client, { type: "note", text: String(error) }));
    await consumer.disconnect();
  }
}

/** Reads and commits until the consumer crashes, and throws the reason. */
async function consume(client: string, consumer: Consumer): Promise<never> {
  const member = `${client}/${nextNumber++}`;
  const commitTimes = new Map<string, number>();
  const positions = new FetchPositions();
  const crash = new Promise<Error>((resolve) =>
    consumer.on(consumer.events.CRASH, ({ payload }) => resolve(payload.error)),
  );
  consumer.on(consumer.events.GROUP_JOIN, ({ payload }) => {
    const assigned = Object.entries(payload.memberAssignment).flatMap(([name, ids]) =>
      ids.map((id) => `${name}-${id}`),
    );
    report(client, { type: "assigned", member, partitions: assigned });
  });
  await consumer.connect();
  await consumer.subscribe({ topics: [...topics], fromBeginning: true });
  await consumer.run({
    autoCommit: false,
    eachBatch: async ({ batch, resolveOffset, commitOffsetsIfNecessary }) => {
      const partition = `${batch.topic}-${batch.partition}`;
      const { fetchedOffset } = batch as typeof batch & { fetchedOffset: string };
      if (positions.advance(partition, Number(fetchedOffset), Number(batch.lastOffset()) + 1) === "seek")
        report(client, { type: "assigned", member, partitions: [partition] });
      for (const { offset, value } of batch.messages) {
        report(client, { type: "read", member, partition, offset: Number(offset), value: String(value) });
        resolveOffset(offset);
      }
      if (Date.now() < (commitTimes.get(partition) ?? 0) + COMMIT_INTERVAL_MS) return;
      commitTimes.set(partition, Date.now());
      const offset = Number(batch.lastOffset()) + 1;
      report(client, { type: "committing-offset", member, partition, offset });
      await commitOffsetsIfNecessary({
        topics: [{ topic: batch.topic, partitions: [{ partition: batch.partition, offset: String(offset) }] }],
      });
      report(client, { type: "committed-offset", member, partition, offset });
    },
  });
  throw await crash;
}

process.stdin
  .on("end", () => process.exit())
  .on("data", () => {
    isStopping = true;
  });
const transactionalId = "kafkajs-transactional";
await Promise.all([
  runProducer("kafkajs-idempotent", {}, produce),
  runProducer(transactionalId, { transactionalId, transactionTimeout: timeoutMs }, transact),
  runMember("kafkajs-classic-group"),
  runMember("kafkajs-classic-group"),
]);
