import assert from "node:assert/strict";
import { PeerLink } from "../../../src/core/client/peer-link.ts";
import {
  type CoordinatorType,
  GROUP_COORDINATOR,
  TRANSACTION_COORDINATOR,
} from "../../../src/core/metadata/coordinator-types.ts";
import { Apis } from "../../../src/core/protocol/apis.ts";
import type { StoryCluster } from "./cluster.ts";
import { PromptClient, type Transport } from "./prompt-client.ts";
import { produceRequest, type WriteOptions } from "./records.ts";
import { coordinatorOf, type Producer, TRANSACTIONAL } from "./transactions.ts";

export const KINDS = ["writes", "transactions", "commits"] as const;
export type Kind = (typeof KINDS)[number];

/** Delay between a success and the next operation, in ms. */
const PAUSE_MS = 200;

/** Repeats one kind of operation, and times the gaps between its successes. */
export class Worker {
  private readonly transport: Transport;
  private longestMs = 0;
  private dueMs: number;

  constructor(transport: Transport, operate: (done: () => void) => void) {
    this.transport = transport;
    this.dueMs = transport.nowMs();
    const done = (): void => {
      this.longestMs = this.interruptionMs;
      this.dueMs = transport.nowMs() + PAUSE_MS;
      transport.after(PAUSE_MS, () => operate(done));
    };
    operate(done);
  }

  /** Time for which the current operation has been waiting, in ms. */
  get waitingMs(): number {
    return Math.max(0, this.transport.nowMs() - this.dueMs);
  }

  /** Duration of the slowest operation, including its retries, in ms. */
  get interruptionMs(): number {
    return Math.max(this.longestMs, this.waitingMs);
  }
}

/** Returns a workload on a simulated cluster, once that has its coordinators. */
export function simulatedWorkload(cluster: StoryCluster): Workload {
  coordinatorOf(cluster, "any");
  coordinatorOf(cluster, "any", TRANSACTIONAL);
  cluster.run(500);
  const { ports, brokers } = cluster.createClient();
  const load = new Workload(
    new PromptClient({
      brokerIds: [...brokers.keys()],
      nowMs: () => cluster.nowMs,
      wallMs: () => cluster.wallMs,
      after: (ms, onTimer) => ports.timers.schedule(ms, { onTimer }),
      linkTo: (id, clientId) =>
        new PeerLink(ports, { ...(brokers.get(id) ?? assert.fail()), clientId, requestTimeoutMs: 30_000 }),
    }),
  );
  cluster.until(() => load.isReady, 5000, "the client knows the coordinators");
  return load;
}

/** Starts workers on partition 0 of existing topics. */
export class Workload {
  private readonly client: PromptClient;
  private keyCount = 0;

  constructor(client: PromptClient) {
    this.client = client;
  }

  /** Whether the coordinators are known, so that workers can start. */
  get isReady(): boolean {
    return [GROUP_COORDINATOR, TRANSACTION_COORDINATOR].every(({ topic }) => this.client.leadersOf(topic).length > 0);
  }

  writes(topic: string): Worker {
    return new Worker(this.client.transport, (done) => this.produce(`writer of ${topic}`, { topic }, done));
  }

  /** Each transaction writes one record to each topic. */
  transactions(topics: readonly string[], coordinator: number): Worker {
    const { key: transactionalId, place } = this.keyAt(TRANSACTION_COORDINATOR, coordinator);
    const body = { transactionalId, transactionTimeoutMs: 60_000 };
    let producer: Producer = { transactionalId, producerId: -1, producerEpoch: -1 };
    const adopt = ({ producerId, producerEpoch }: Omit<Producer, "transactionalId">): void => {
      producer = { transactionalId, producerId, producerEpoch };
    };
    const errorOf = ({ errorCode }: { readonly errorCode: number }): number => errorCode;
    const transact = ([topic, ...rest]: readonly string[], done: () => void): void => {
      if (topic !== undefined) {
        this.produce(transactionalId, { topic, ...producer, baseSequence: 0 }, () => transact(rest, done));
        return;
      }
      const end = { ...place, api: Apis.EndTxn, version: 5, body: { ...producer, committed: true }, errorOf };
      this.client.send(transactionalId, end, (response) => {
        adopt(response);
        done();
      });
    };
    return new Worker(this.client.transport, (done) => {
      if (producer.producerId >= 0) return transact(topics, done);
      this.client.send(
        transactionalId,
        { ...place, api: Apis.InitProducerId, version: 5, body, errorOf },
        (response) => {
          adopt(response);
          transact(topics, done);
        },
      );
    });
  }

  commits(name: string, coordinator: number): Worker {
    const { key: groupId, place } = this.keyAt(GROUP_COORDINATOR, coordinator);
    const partitions = [{ partitionIndex: 0, committedOffset: 0 }];
    const body = { groupId, generationIdOrMemberEpoch: -1, topics: [{ name, partitions }] };
    return new Worker(this.client.transport, (done) =>
      this.client.send(
        groupId,
        {
          ...place,
          api: Apis.OffsetCommit,
          version: 8,
          body,
          errorOf: ({ topics }) => topics[0].partitions[0].errorCode,
        },
        done,
      ),
    );
  }

  private produce(clientId: string, options: WriteOptions & { readonly topic: string }, done: () => void): void {
    const body = produceRequest("record", { ...options, timestamp: this.client.transport.wallMs(), timeoutMs: 30_000 });
    this.client.send(
      clientId,
      {
        topic: options.topic,
        partition: 0,
        api: Apis.Produce,
        version: 12,
        body,
        errorOf: ({ responses }) => responses[0].partitionResponses[0].errorCode,
      },
      done,
    );
  }

  /** Returns a new key that this broker coordinates, and the key's partition. */
  private keyAt(
    type: CoordinatorType,
    coordinator: number,
  ): { key: string; place: { topic: string; partition: number } } {
    const leaders = this.client.leadersOf(type.topic);
    assert.ok(leaders.includes(coordinator), `broker ${coordinator} leads no partition of ${type.topic}`);
    for (;;) {
      const key = `key-${this.keyCount++}`;
      const partition = type.partitionOf(key, leaders.length);
      if (leaders[partition] === coordinator) return { key, place: { topic: type.topic, partition } };
    }
  }
}
