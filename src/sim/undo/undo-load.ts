import type { Task } from "../../core/base/tasks.ts";
import { Apis } from "../../core/protocol/apis.ts";
import { NO_PRODUCER, writeBatch } from "../workload/records.ts";
import type { TaskClient } from "../workload/task-client.ts";

/** Writes plain and transactional batches to the topic of one mistake, before it and while it happens. */
export class UndoLoad {
  isStopped = false;
  /** The start of every value. */
  readonly marker: string;
  private sentCount = 0;
  private readonly topic: string;
  private readonly partitions: number;

  constructor(topic: string, partitions: number) {
    this.topic = topic;
    this.marker = `value of ${topic} `;
    this.partitions = partitions;
  }

  *writePlain(client: TaskClient): Task {
    const { random } = client.client.ports;
    for (; !this.isStopped; yield* client.pause(random.below(150)))
      yield* this.send(client, random.below(this.partitions), null, NO_PRODUCER);
  }

  /** Each transaction has a new producer epoch, which ends the previous transaction if that is still open. */
  *writeTransactions(client: TaskClient): Task {
    const { topic: transactionalId } = this;
    const { random } = client.client.ports;
    for (;;) {
      const { link, producerId, producerEpoch } = yield* client.until(function* () {
        const link = yield* client.coordinatorOf(1, transactionalId);
        const response = yield* client.call(link, Apis.InitProducerId, 2, {
          transactionalId,
          transactionTimeoutMs: 5000,
        });
        return response?.errorCode === 0 && { link, ...response };
      });
      if (this.isStopped) return;
      yield* client.pause(random.below(100));
      const partitions = Array.from({ length: this.partitions }, (_, index) => index);
      const added = yield* client.call(link, Apis.AddPartitionsToTxn, 3, {
        v3AndBelowTransactionalId: transactionalId,
        v3AndBelowProducerId: producerId,
        v3AndBelowProducerEpoch: producerEpoch,
        v3AndBelowTopics: [{ name: this.topic, partitions }],
      });
      let isIntact = added?.resultsByTopicV3AndBelow[0].resultsByPartition.every(
        (each) => each.partitionErrorCode === 0,
      );
      for (const partition of partitions)
        isIntact &&= yield* this.send(client, partition, transactionalId, {
          producerId,
          producerEpoch,
          baseSequence: 0,
        });
      // The mistake should often hit an open transaction.
      yield* client.pause(random.below(400));
      if (!isIntact || random.below(3) === 0) continue;
      yield* client.call(link, Apis.EndTxn, 3, {
        transactionalId,
        producerId,
        producerEpoch,
        committed: true,
      });
    }
  }

  /** Sends a batch once. Returns whether it was acknowledged. */
  private *send(
    client: TaskClient,
    partition: number,
    transactionalId: string | null,
    producer: typeof NO_PRODUCER,
  ): Task<boolean> {
    const { topic } = this;
    const { random, clock } = client.client.ports;
    const link = yield* client.leaderOf(topic, partition);
    const values = Array.from({ length: 1 + random.below(3) }, () =>
      `${this.marker}${this.sentCount++}`.padEnd(random.below(400), "."),
    );
    const batch = writeBatch({
      ...producer,
      timestamp: clock.wallMs(),
      values,
      isTransactional: transactionalId !== null,
    });
    const topicData = [{ name: topic, partitionData: [{ index: partition, records: batch }] }];
    const response = yield* client.call(link, Apis.Produce, 9, {
      transactionalId,
      acks: -1,
      timeoutMs: 1000,
      topicData,
    });
    return response?.responses[0].partitionResponses[0].errorCode === 0;
  }
}
