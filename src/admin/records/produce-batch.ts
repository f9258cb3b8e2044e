import type { TopicPartition } from "../../core/base/topic-partition.ts";
import { Apis } from "../../core/protocol/apis.ts";
import { ErrorCode, errorMessage, errorName, isRetriable } from "../../core/protocol/errors.ts";
import { Failure } from "../../runtime/failure.ts";
import { DeniedFailure, onTopic } from "../access/rights.ts";
import type { Admin } from "../admin.ts";
import type { BrokerLink } from "../client/broker-link.ts";

/** Last version of Produce that identifies topics by name. */
const LAST_PRODUCE_WITH_NAMES = 12;
/** Last version of Produce that requires partitions to be added to the transaction first. */
const LAST_PRODUCE_WITHOUT_ADDING = 11;
/** Timeout for replication to the followers, in ms. */
const ACK_TIMEOUT_MS = 3_000;
/** Response timeout, in ms. It is needed because the broker may be paused. */
const RESPONSE_TIMEOUT_MS = 4_000;
const RETRY_PAUSE_MS = 20;

export interface ProducerIdentity {
  readonly producerId: number;
  readonly producerEpoch: number;
}

/**
 * Returns a producer id for an idempotent producer that writes to `topic`. Retries temporary errors
 * until `deadline`, in ms since 1970.
 */
export async function initProducerId(
  admin: Admin,
  deadline: number,
  topic: string | null = null,
): Promise<ProducerIdentity> {
  for (;;) {
    let problem: string;
    try {
      const link = await admin.any();
      const request = { transactionalId: null, transactionTimeoutMs: 60_000 };
      const { errorCode, producerId, producerEpoch } = await link.call(
        Apis.InitProducerId,
        request,
        RESPONSE_TIMEOUT_MS,
      );
      if (errorCode === ErrorCode.NONE) return { producerId, producerEpoch };
      // Write on any topic allows the request, as does IdempotentWrite on the cluster.
      if (errorCode === ErrorCode.CLUSTER_AUTHORIZATION_FAILED)
        throw new DeniedFailure("Cannot get a producer id", onTopic("write", topic), errorCode);
      problem = `${errorMessage(errorCode)} (${errorName(errorCode)})`;
      if (!isRetriable(errorCode)) deadline = 0;
    } catch (error) {
      if (!(error instanceof Failure) || error instanceof DeniedFailure) throw error;
      problem = error.message;
    }
    if (admin.runtime.wallMs() >= deadline)
      throw new Failure(`Cannot get a producer id: ${problem}`, "This requires a majority of the controllers.");
    await admin.runtime.pause(RETRY_PAUSE_MS);
  }
}

export interface ProduceResult {
  readonly errorCode: number;
  readonly errorMessage: string | null;
  /** Offset of the first record; −1 if there was an error. */
  readonly baseOffset: number;
}

/**
 * Sends a batch once and waits for its acknowledgement. With `acks` −1, all in-sync replicas must
 * have the batch. A duplicate counts as acknowledged.
 */
export async function produceBatch(
  link: BrokerLink,
  { topic, partition }: TopicPartition,
  batch: Uint8Array,
  acks: -1 | 1 = -1,
  transactionalId: string | null = null,
): Promise<ProduceResult> {
  const request = { ...produceRequest(topic, partition, batch, acks), transactionalId };
  const maxVersion = transactionalId === null ? LAST_PRODUCE_WITH_NAMES : LAST_PRODUCE_WITHOUT_ADDING;
  const response = await link.call(Apis.Produce, request, RESPONSE_TIMEOUT_MS, maxVersion);
  const { errorCode, errorMessage: text, baseOffset } = response.responses[0].partitionResponses[0];
  const isDuplicate = errorCode === ErrorCode.DUPLICATE_SEQUENCE_NUMBER;
  return { errorCode: isDuplicate ? ErrorCode.NONE : errorCode, errorMessage: text, baseOffset };
}

/**
 * Sends a batch with acks=0, for which there is no response. Resolves when the broker has read the
 * batch.
 */
export async function produceUnacknowledged(
  link: BrokerLink,
  { topic, partition }: TopicPartition,
  batch: Uint8Array,
): Promise<void> {
  link.sendOneWay(Apis.Produce, produceRequest(topic, partition, batch, 0), LAST_PRODUCE_WITH_NAMES);
  await link.waitUntilRead(Apis.Produce, ACK_TIMEOUT_MS);
}

/** Returns the reason why a batch was rejected, including Kafka's message and error name. */
export function rejectionReason({ errorCode, errorMessage: text }: ProduceResult): string {
  return `${text || errorMessage(errorCode)} (${errorName(errorCode)})`;
}

function produceRequest(topic: string, partition: number, records: Uint8Array, acks: number) {
  const topicData = [{ name: topic, partitionData: [{ index: partition, records }] }];
  return { transactionalId: null, acks, timeoutMs: ACK_TIMEOUT_MS, topicData };
}
