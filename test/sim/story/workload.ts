import assert from "node:assert/strict";
import {
  type CoordinatorType,
  GROUP_COORDINATOR,
  shardIndex,
  TRANSACTION_COORDINATOR,
} from "../../../src/core/metadata/coordinator-types.ts";
import { Apis } from "../../../src/core/protocol/apis.ts";
import type { StoryCluster } from "./cluster.ts";
import { PromptClient } from "./prompt-client.ts";
import { produceRequest, type WriteOptions } from "./records.ts";
import { coordinatorOf, type Producer, TRANSACTIONAL } from "./transactions.ts";

export const KINDS = ["writes", "transactions", "commits"] as const;
export type Kind = (typeof KINDS)[number];

/** Delay between a success and the next operation, in ms. */
const PAUSE_MS = 200;

/** Repeats one kind of operation, and times the gaps between its successes. */
export class Worker {
  private readonly cluster: StoryCluster;
  private longestMs = 0;
  private dueMs: number;

  constructor(cluster: StoryCluster, client: PromptClient, operate: (done: () => void) => void) {
    this.cluster = cluster;
    this.dueMs = cluster.nowMs;
    const done = (): void => {
      this.longestMs = this.interruptionMs;
      this.dueMs = cluster.nowMs + PAUSE_MS;
      client.after(PAUSE_MS, () => operate(done));
    };
    operate(done);
  }

  /** Time for which the current operation has been waiting, in ms. */
  get waitingMs(): number {
    return Math.max(0, this.cluster.nowMs - this.dueMs);
  }

  /** Duration of the slowest operation, including its retries, in ms. */
  get interruptionMs(): number {
    return Math.max(this.longestMs, this.waitingMs);
  }
}

/** Starts workers on partition 0 of existing topics. */
export class Workload {
  private readonly cluster: StoryCluster;
  private readonly client: PromptClient;
  private keyCount = 0;

  constructor(cluster: StoryCluster) {
    this.cluster = cluster;
    coordinatorOf(cluster, "any");
    coordinatorOf(cluster, "any", TRANSACTIONAL);
    cluster.run(500);
    this.client = new PromptClient(cluster);
  }

  writes(topic: string): Worker {
    return new Worker(this.cluster, this.client, (done) => this.produce(`writer of ${topic}`, { topic }, done));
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
    this.client.send(transactionalId, { ...place, api: Apis.InitProducerId, version: 5, body, errorOf }, adopt);
    this.cluster.until(() => producer.producerId >= 0, 9000, "the producer has an id");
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
    return new Worker(this.cluster, this.client, (done) => transact(topics, done));
  }

  commits(name: string, coordinator: number): Worker {
    const { key: groupId, place } = this.keyAt(GROUP_COORDINATOR, coordinator);
    const partitions = [{ partitionIndex: 0, committedOffset: 0 }];
    const body = { groupId, generationIdOrMemberEpoch: -1, topics: [{ name, partitions }] };
    return new Worker(this.cluster, this.client, (done) =>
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
    const body = produceRequest("record", { ...options, timestamp: this.cluster.wallMs, timeoutMs: 30_000 });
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
    const image = this.cluster.node(coordinator).image ?? assert.fail();
    const partitions = this.cluster.partitions(type.topic);
    assert.ok(partitions.some(({ leader }) => leader === coordinator));
    for (;;) {
      const key = `key-${this.keyCount++}`;
      const partition = shardIndex(type, key, image, partitions.length);
      if (partitions[partition].leader === coordinator) return { key, place: { topic: type.topic, partition } };
    }
  }
}
