import assert from "node:assert/strict";
import { readdir } from "node:fs/promises";
import { join } from "node:path";
import kafkajs from "kafkajs";
import { runProgram } from "../../src/cluster/engines/kafka.ts";
import { KAFKA_VERSION } from "../../src/cluster/engines/kafka-version.ts";
import { type RunningCluster, until } from "./cluster.ts";
import { kafkaJs } from "./kafkajs.ts";
import { CACHE, createOnce } from "./tools.ts";

export const LIMIT_MS = 180_000;

/** Properties with which both engines upload and offload without delay. */
export const EAGER_TIERS = {
  "remote.log.storage.system.enable": "true",
  "remote.log.metadata.manager.listener.name": "PLAINTEXT",
  "remote.log.manager.task.interval.ms": "300",
  "log.retention.check.interval.ms": "500",
  "log.initial.task.delay.ms": "500",
  "holdfast.undo.window.ms": "0",
  "rlmm.config.remote.log.metadata.topic.num.partitions": "3",
};

export const TIERED_TOPIC = {
  "remote.storage.enable": "true",
  "internal.segment.bytes": "30000",
  "local.retention.bytes": "1",
};

/** Returns the properties for Apache Kafka's LocalTieredStorage, which keeps remote segments in a folder. */
export async function kafkaDirectoryStore(): Promise<Record<string, string>> {
  const folder = await createOnce(join(CACHE, `kafka-storage-fixtures-${KAFKA_VERSION}`), async (target) => {
    const artifact = `-Dartifact=org.apache.kafka:kafka-storage:${KAFKA_VERSION}:jar:test-fixtures`;
    const args = ["-q", "-B", "dependency:copy", artifact, `-DoutputDirectory=${target}`];
    const { code, output } = await runProgram("mvn", args);
    assert.equal(code, 0, output);
  });
  return {
    "remote.log.storage.manager.class.path": join(folder, `kafka-storage-${KAFKA_VERSION}-test-fixtures.jar`),
    "remote.log.storage.manager.class.name": "org.apache.kafka.server.log.remote.storage.LocalTieredStorage",
  };
}

/** Writes transactions to the only partition of a topic with kafkajs, and checks what it reads back. */
export class Archive {
  /** Offset after the last committed record. */
  end = 0;
  private readonly kafka: kafkajs.Kafka;
  private readonly topic: string;
  private readonly committed: { offset: number; timestamp: number; value: string }[] = [];
  private timestamp = Date.now();
  private reads = 0;

  constructor({ bootstrapServers }: RunningCluster, topic: string) {
    this.kafka = kafkaJs(bootstrapServers);
    this.topic = topic;
  }

  /** Writes a committed, an aborted and another committed transaction, each longer than a segment. */
  async write(): Promise<void> {
    const createPartitioner = kafkajs.Partitioners.DefaultPartitioner;
    const producer = this.kafka.producer({ transactionalId: this.topic, maxInFlightRequests: 1, createPartitioner });
    await producer.connect();
    for (const isCommitted of [true, false, true]) {
      const transaction = await producer.transaction();
      for (let i = 0; i < 16; i++) {
        // Markers have the broker's time, which must stay below that of the records after them.
        const timestamp = Math.max(this.timestamp, Date.now()) + 1;
        this.timestamp = timestamp;
        const value = `${isCommitted ? "committed" : "aborted"} ${timestamp}`.padEnd(2500, "-");
        const messages = [{ value, timestamp: String(timestamp) }];
        const [{ baseOffset }] = await transaction.send({ topic: this.topic, messages });
        if (isCommitted) this.committed.push({ offset: Number(baseOffset), timestamp, value });
        this.end = Number(baseOffset) + 1;
      }
      await (isCommitted ? transaction.commit() : transaction.abort());
    }
    await producer.disconnect();
  }

  /** Waits until the aborted transaction of the last `write` has left the data directory. */
  untilOffloaded(dataDir: string): Promise<void> {
    return until(`old segments leave ${dataDir}`, LIMIT_MS, async () => {
      const names = await readdir(join(dataDir, `${this.topic}-0`));
      const bases = names.filter((name) => name.endsWith(".log")).map((name) => Number.parseInt(name, 10));
      return Math.min(...bases) > this.end - 16;
    });
  }

  /** Reads the topic with read_committed, and searches it by time. */
  async verify(): Promise<void> {
    const { topic, committed } = this;
    const consumer = this.kafka.consumer({ groupId: `${topic}-${this.reads++}`, maxWaitTimeInMs: 100 });
    const found: { offset: number; value: string }[] = [];
    await consumer.connect();
    try {
      await consumer.subscribe({ topic, fromBeginning: true });
      await consumer.run({
        autoCommit: false,
        eachMessage: async ({ message }) =>
          void found.push({ offset: Number(message.offset), value: `${message.value}` }),
      });
      await until("all records are read", LIMIT_MS, async () => found.at(-1)?.offset === this.end - 1);
    } finally {
      await consumer.disconnect();
    }
    assert.deepEqual(
      found,
      committed.map(({ offset, value }) => ({ offset, value })),
    );
    const admin = this.kafka.admin();
    await admin.connect();
    try {
      for (const { offset, timestamp } of committed.filter((_, index) => index % 16 === 7))
        assert.equal(Number((await admin.fetchTopicOffsetsByTimestamp(topic, timestamp))[0].offset), offset);
    } finally {
      await admin.disconnect();
    }
  }
}
