import type { Task } from "../../core/base/tasks.js";
import { Apis } from "../../core/protocol/apis.js";
import { writeBatch } from "../workload/records.js";
import type { TaskClient } from "./task-client.js";

/** What a producer knows about a record that it has sent. */
export interface SentRecord {
  readonly partition: number;
  /** Offset in the acknowledgement; −1 if there was none. */
  offset: number;
  /** Shared by the records of a transaction. "hidden" means that no commit was ever requested. */
  readonly fate: { visibility: "visible" | "hidden" | "unknown" };
}

const NO_PRODUCER = { producerId: -1, producerEpoch: -1, baseSequence: -1 };

/** Writes plain and transactional batches to the topic of one mistake, before it and while it happens. */
export class UndoLoad {
  /** The records by their values, which are unique. */
  readonly sent = new Map<string, SentRecord>();
  isStopped = false;
  private readonly topic: string;
  private readonly partitions: number;

  constructor(topic: string, partitions: number) {
    this.topic = topic;
    this.partitions = partitions;
  }

  *writePlain(client: TaskClient): Task {
    const { random } = client.client.ports;
    for (; !this.isStopped; yield* client.pause(random.below(150)))
      yield* this.send(client, random.below(this.partitions), { visibility: "visible" }, null, NO_PRODUCER);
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
      const fate: SentRecord["fate"] = { visibility: "hidden" };
      for (const partition of partitions)
        isIntact &&= yield* this.send(client, partition, fate, transactionalId, {
          producerId,
          producerEpoch,
          baseSequence: 0,
        });
      // The mistake should often hit an open transaction.
      yield* client.pause(random.below(400));
      if (!isIntact || random.below(3) === 0) continue;
      fate.visibility = "unknown";
      const ended = yield* client.call(link, Apis.EndTxn, 3, {
        transactionalId,
        producerId,
        producerEpoch,
        committed: true,
      });
      if (ended?.errorCode === 0) fate.visibility = "visible";
    }
  }

  /** Sends a batch once. Returns whether it was acknowledged. */
  private *send(
    client: TaskClient,
    partition: number,
    fate: SentRecord["fate"],
    transactionalId: string | null,
    producer: typeof NO_PRODUCER,
  ): Task<boolean> {
    const { sent, topic } = this;
    const { random, clock } = client.client.ports;
    const link = yield* client.leaderOf(topic, partition);
    const records = Array.from({ length: 1 + random.below(3) }, () => {
      const value = `${topic} ${sent.size}`.padEnd(random.below(400), "-");
      const record = { partition, offset: -1, fate };
      sent.set(value, record);
      return { value, record };
    });
    const values = records.map(({ value }) => value);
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
    const result = response?.responses[0].partitionResponses[0];
    if (result?.errorCode !== 0) return false;
    for (const [at, { record }] of records.entries()) record.offset = result.baseOffset + at;
    return true;
  }
}
