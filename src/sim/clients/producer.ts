import { Apis } from "../../core/protocol/apis.ts";
import { ErrorCode, errorName, isRetriable } from "../../core/protocol/errors.ts";
import { buildBatch, type RecordInput } from "../../core/protocol/records/builder.ts";
import type { ClusterClient } from "../workload/client.ts";

const MAX_BATCH = 200;
const ACK_TIMEOUT_MS = 3_000;
const RESPONSE_TIMEOUT_MS = 4_000;

export interface WriterOptions<Message> {
  readonly topic: string;
  readonly partition: number;
  readonly acks: number;
  readonly producerId: number;
  onAcknowledged(message: Message, leader: number, offset: number): void;
}

/**
 * The part of a producer that writes to one partition. It sends one batch at a time, until that batch is
 * acknowledged. Like Kafka's own producer, it is idempotent only with acks=all.
 */
export class PartitionWriter<Message extends RecordInput> {
  /** Messages that are not acknowledged yet, oldest first. */
  readonly queue: Message[] = [];
  private readonly client: ClusterClient;
  private readonly options: WriterOptions<Message>;
  private epoch = 0;
  private sequence = 0;
  /** Number of messages in the current batch, which must be the same in each retry; 0 if there is none. */
  private batchLength = 0;
  private isSending = false;

  constructor(client: ClusterClient, options: WriterOptions<Message>) {
    this.client = client;
    this.options = options;
  }

  /** Sends or resends a batch, unless one is in flight. */
  poll(): void {
    if (this.isSending || this.queue.length === 0) return;
    const { client } = this;
    const { topic, partition, producerId, acks } = this.options;
    const leader = client.partitionInfo(topic, partition)?.leader ?? -1;
    const link = client.link(leader);
    if (link === null) {
      client.refresh();
      return;
    }
    this.batchLength ||= Math.min(this.queue.length, MAX_BATCH);
    const identity = acks !== -1 ? {} : { producerId, producerEpoch: this.epoch, baseSequence: this.sequence };
    const records = buildBatch(
      { timestamp: client.ports.clock.wallMs(), ...identity },
      this.queue.slice(0, this.batchLength),
      client.ports,
    );
    const topicData = [{ name: topic, partitionData: [{ index: partition, records }] }];
    this.isSending = true;
    link.send(
      Apis.Produce,
      11,
      { acks, timeoutMs: ACK_TIMEOUT_MS, topicData },
      RESPONSE_TIMEOUT_MS,
      ({ responses: [{ partitionResponses }] }) => this.onResponse(leader, partitionResponses[0]),
      () => this.onResponse(leader, { errorCode: ErrorCode.NETWORK_EXCEPTION, baseOffset: -1 }),
    );
  }

  private onResponse(leader: number, { errorCode, baseOffset }: { errorCode: number; baseOffset: number }): void {
    this.isSending = false;
    if (errorCode === ErrorCode.NONE) {
      for (const [index, message] of this.queue.splice(0, this.batchLength).entries())
        this.options.onAcknowledged(message, leader, baseOffset + index);
      this.sequence += this.batchLength;
      this.batchLength = 0;
      this.poll();
    } else if (errorCode === ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER || errorCode === ErrorCode.UNKNOWN_PRODUCER_ID) {
      // The leader has lost earlier batches, so start a new sequence, as Kafka's own producer does.
      this.epoch++;
      this.sequence = 0;
    } else if (isRetriable(errorCode)) this.client.refresh();
    else throw new Error(`Broker ${leader} rejected a message with ${errorName(errorCode)}.`);
  }
}
