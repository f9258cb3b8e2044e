import { createRequire } from "node:module";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import kafkajs from "kafkajs";
// Registers the codecs.
import "../../support/kafkajs.ts";

// Reads the shapes of logs with kafkajs, or with @platformatic/kafka from the folder in the first argument. readers.ts
// describes the other arguments and the output. Both clients always join a group. So in a job without one, they set
// their positions themselves, and commit nothing.

/** A client sends no heartbeat while it decodes a response, and a busy machine exceeds the default timeouts. */
const TIMEOUT_MS = 300_000;

const [client, ...jobs] = process.argv.slice(2);

function parse(text: string) {
  const [index, servers, isolation, group, maxBytes, ...words] = text.split(" ");
  const starts = words.map((word) => word.split(":")).map(([topic, offset]) => ({ topic, partition: 0, offset }));
  return {
    servers,
    starts,
    topics: starts.map(({ topic }) => topic),
    isCommitted: isolation === "committed",
    hasGroup: group !== "-",
    groupId: group === "-" ? `unused-${process.pid}-${index}` : group,
    maxBytesPerPartition: Number(maxBytes),
    sessionTimeout: TIMEOUT_MS,
    rebalanceTimeout: TIMEOUT_MS,
    show(topic: string, { offset, key, value }: Message): void {
      process.stdout.write(
        `${index} ${topic} ${offset} ${key?.toString("hex") ?? ""} ${value?.toString("hex") ?? ""}\n`,
      );
    },
  };
}

type Job = ReturnType<typeof parse>;

interface Message {
  readonly offset: string | bigint;
  readonly key: Buffer | null;
  readonly value: Buffer | null;
}

async function readKafkaJs({ servers, starts, topics, isCommitted, hasGroup, show, ...options }: Job): Promise<void> {
  const timeouts = { connectionTimeout: TIMEOUT_MS, requestTimeout: TIMEOUT_MS };
  const kafka = new kafkajs.Kafka({ brokers: [servers], logLevel: kafkajs.logLevel.NOTHING, ...timeouts });
  const consumer = kafka.consumer({ ...options, readUncommitted: !isCommitted, maxWaitTimeInMs: 500 });
  consumer.on("consumer.crash", ({ payload }) => {
    console.error(payload.error);
    process.exit(1);
  });
  await consumer.connect();
  await consumer.subscribe({ topics, fromBeginning: true });
  // `run` begins to fetch before it resolves.
  if (!hasGroup) {
    consumer.on("consumer.group_join", () => {
      for (const start of starts) consumer.seek(start);
    });
  }
  await consumer.run({ autoCommit: hasGroup, eachMessage: async ({ topic, message }) => show(topic, message) });
}

async function readPlatformatic({
  servers,
  starts,
  topics,
  isCommitted,
  hasGroup,
  show,
  ...options
}: Job): Promise<void> {
  const path = createRequire(join(client, "index.js")).resolve("@platformatic/kafka");
  const { Consumer } = await import(pathToFileURL(path).href);
  const timeouts = { connectTimeout: TIMEOUT_MS, requestTimeout: TIMEOUT_MS };
  const consumer = new Consumer({
    ...options,
    ...timeouts,
    clientId: "shapes",
    bootstrapBrokers: [servers],
    maxWaitTime: 500,
  });
  const earliest = await consumer.listOffsets({ topics, timestamp: -2n });
  const offsets = starts.map((start) => ({
    ...start,
    offset: start.offset === "-2" ? earliest.get(start.topic)[0] : BigInt(start.offset),
  }));
  const start = hasGroup ? { mode: "committed", fallbackMode: "earliest" } : { mode: "manual", offsets };
  const stream = await consumer.consume({
    topics,
    isolationLevel: Number(isCommitted),
    autocommit: hasGroup,
    ...start,
  });
  for await (const message of stream) show(message.topic, message);
}

process.stdin.resume().on("end", () => process.exit(0));
await Promise.all(jobs.map(parse).map(client === "kafkajs" ? readKafkaJs : readPlatformatic));
