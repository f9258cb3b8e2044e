import { createRequire } from "node:module";
import kafkajs from "kafkajs";
import { type Client, type ClientSpec, HEARTBEAT_INTERVAL_MS, type Library, SESSION_TIMEOUT_MS } from "./library.ts";

const RETRY = { initialRetryTime: 20, maxRetryTime: 200, retries: 200 };
/** kafkajs gives up if brokers stop during these steps. The guide says to run the consumer again. */
const INTERRUPTED =
  /authentication failed: (Closed connection|Connection error|Not connected)|Failed to find group coordinator/;

// If a consumer stops just after the list of brokers has changed, kafkajs 2.2.4 starts new fetchers and
// never stops them. They spin without yielding, which freezes this process and the brokers in it.
const runner = createRequire(import.meta.url)("kafkajs/src/consumer/runner.js").prototype;
const fetchBatches = runner.fetch;
runner.fetch = function (nodeId: number) {
  if (!this.running) void this.fetchManager.stop();
  return fetchBatches.call(this, nodeId);
};

/** The clients of kafkajs, which run in the test's process. */
export class KafkaJs implements Library {
  private readonly connected = new Set<{ disconnect(): Promise<void> }>();

  async connect({ name, kind, topic, bootstrapServers, login, onRecord, onProblem }: ClientSpec): Promise<Client> {
    const kafka = new kafkajs.Kafka({
      ...{ clientId: name, brokers: bootstrapServers.split(","), ...login?.kafkajs },
      ...{ logLevel: kafkajs.logLevel.NOTHING, connectionTimeout: 10_000, retry: RETRY },
    });
    if (kind.role === "producer") {
      const producer = kafka.producer({ idempotent: true, retry: RETRY });
      const close = this.track(producer);
      await producer.connect();
      const send = async (values: readonly string[]): Promise<void> => {
        // kafkajs can reuse a sequence number if it retries a request that spans several brokers.
        for (const [partition, value] of values.entries())
          await producer.send({ topic, messages: [{ partition, value }] });
      };
      return { send, transact: unsupported, close };
    }
    const consumer = kafka.consumer({
      ...{ groupId: name, maxWaitTimeInMs: 100, heartbeatInterval: HEARTBEAT_INTERVAL_MS },
      ...{ sessionTimeout: SESSION_TIMEOUT_MS, rebalanceTimeout: SESSION_TIMEOUT_MS },
      // A consumer whose coordinator has died may look for the new one only after using up its retries.
      retry: { ...RETRY, retries: 10, restartOnFailure: async () => this.connected.has(consumer) },
    });
    const close = this.track(consumer);
    const run = () => consumer.run({ eachMessage: async ({ message }) => onRecord(String(message.value)) });
    consumer.on("consumer.crash", ({ payload: { error, restart } }) => {
      onProblem(String(error));
      if (!restart && INTERRUPTED.test(error.message) && this.connected.has(consumer))
        run().catch((failure) => onProblem(String(failure)));
    });
    await consumer.subscribe({ topic, fromBeginning: true });
    await run();
    return { send: unsupported, transact: unsupported, close };
  }

  async abandon(): Promise<void> {
    // Do not wait, because a client that has lost its cluster first uses up its retries.
    for (const client of this.connected) client.disconnect().catch(() => undefined);
    this.connected.clear();
  }

  /** Remembers a client for `abandon`, and returns a function that closes it. */
  private track(client: { disconnect(): Promise<void> }): () => Promise<void> {
    this.connected.add(client);
    return () => {
      this.connected.delete(client);
      return client.disconnect();
    };
  }
}

function unsupported(): Promise<void> {
  return Promise.reject(new Error("This client of kafkajs does not support the call."));
}
