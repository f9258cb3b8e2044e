import kafkajs, { type Kafka, type Producer } from "kafkajs";
import { SeededRandom } from "../../../src/core/base/random.ts";
import { until } from "../../support/cluster.ts";
import { WAIT_MS } from "../../support/records.ts";

const random = new SeededRandom(1);
const SMALL_SEGMENTS = { "internal.segment.bytes": "8192", "index.interval.bytes": "512" };
const COMPACTED = { ...SMALL_SEGMENTS, "cleanup.policy": "compact", "min.cleanable.dirty.ratio": "0.01" };
/** The topics' configs. In `forgetful`, compaction also removes tombstones and transaction markers. */
export const TOPICS: Readonly<Record<string, Record<string, string>>> = {
  plain: { "internal.segment.bytes": "65536" },
  compacted: COMPACTED,
  forgetful: { ...COMPACTED, "delete.retention.ms": "0" },
};
export const PARTITIONS = 2;
export const TRANSACTIONAL_IDS: readonly string[] = ["first", "second"];

/** An idempotent and two transactional producers, which overwrite and delete random keys of all topics. */
export class Load {
  private readonly kafka: Kafka;
  private readonly running: Promise<unknown>;
  /** Number of ended transactions, by transactional id. */
  private readonly ended = new Map<string, number>();
  private lastError: unknown = null;
  private isStopped = false;

  constructor(server: string) {
    const retry = { initialRetryTime: 20, maxRetryTime: 200, retries: 5 };
    this.kafka = new kafkajs.Kafka({ brokers: [server], logLevel: kafkajs.logLevel.NOTHING, retry });
    this.running = Promise.all([undefined, ...TRANSACTIONAL_IDS].map((id) => this.run(id)));
  }

  /** Waits until each transactional producer has ended this many more transactions. */
  untilEnded(count: number): Promise<void> {
    this.ended.clear();
    return until(`${count} transactions end`, WAIT_MS, async () => {
      const isDone = TRANSACTIONAL_IDS.every((id) => (this.ended.get(id) ?? 0) >= count);
      if (!isDone && this.lastError !== null) throw this.lastError;
      return isDone;
    });
  }

  async stop(): Promise<void> {
    this.isStopped = true;
    await this.running;
  }

  /** Takes a new producer after each error, because the broker is paused and killed. */
  private async run(transactionalId: string | undefined): Promise<void> {
    while (!this.isStopped) {
      // Open transactions must not time out before their directory is read, even days later.
      const producer = this.kafka.producer({ idempotent: true, transactionalId, transactionTimeout: 2 ** 31 - 1 });
      try {
        await producer.connect();
        while (!this.isStopped)
          await (transactionalId === undefined ? send(producer) : this.transact(producer, transactionalId));
      } catch (error) {
        this.lastError = error;
      }
      await producer.disconnect();
    }
  }

  private async transact(producer: Producer, id: string): Promise<void> {
    const transaction = await producer.transaction();
    for (let left = random.between(1, 3); left > 0; left--) await send(transaction);
    await (random.below(3) === 0 ? transaction.abort() : transaction.commit());
    this.ended.set(id, (this.ended.get(id) ?? 0) + 1);
  }
}

async function send(sender: Pick<Producer, "sendBatch">): Promise<void> {
  const topicMessages = Object.keys(TOPICS).map((topic) => ({
    topic,
    messages: Array.from({ length: random.between(1, 7) }, () => ({
      // Low keys are frequent, so compaction empties some batches and leaves parts of others.
      key: `key ${random.below(random.between(1, 299))}`,
      value: random.below(8) === 0 ? null : String(random.below(1e9)).padEnd(random.below(200), "."),
    })),
  }));
  const { GZIP, None } = kafkajs.CompressionTypes;
  await sender.sendBatch({ acks: -1, compression: random.below(4) === 0 ? GZIP : None, topicMessages });
}
