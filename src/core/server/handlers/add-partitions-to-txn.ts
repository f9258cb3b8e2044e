import { isInternalTopic } from "../../metadata/coordinator-types.ts";
import type { MetadataImage } from "../../metadata/image.ts";
import { Apis } from "../../protocol/apis.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import type { AddPartitionsToTxnResponse } from "../../protocol/messages/24-add-partitions-to-txn.ts";
import { API_RULES } from "../../security/authorizer-rules.ts";
import type { PartitionSets } from "../../transactions/transaction.ts";
import type { PartitionErrorLookup } from "../../transactions/verifier.ts";
import { authorize } from "../front/access.ts";
import { handler } from "../front/handler.ts";
import type { Request } from "../front/request.ts";
import type { BrokerScope } from "../front/scope.ts";
import { producerError } from "./producer-error.ts";

type AddPartitionsToTxn = typeof Apis.AddPartitionsToTxn;
type Topics = Request<AddPartitionsToTxn>["body"]["v3AndBelowTopics"];
type TopicResults = AddPartitionsToTxnResponse["resultsByTopicV3AndBelow"];
type Transaction = Request<AddPartitionsToTxn>["body"]["transactions"][number];

/**
 * First version sent by brokers rather than producers. Its requests can contain several
 * transactions.
 */
const BROKER_REQUESTS_FROM = 4;
/** First version whose clients support PRODUCER_FENCED. */
const FENCED_FROM = 2;

/**
 * AddPartitionsToTxn (key 24): producers add partitions before writing to them, and leaders verify
 * or add the partitions that producers write to.
 */
export const addPartitionsToTxn = handler({
  api: Apis.AddPartitionsToTxn,
  // A transaction that waits for the previous one must not block other requests on the connection.
  pipelined: true,
  onBroker(request, scope) {
    const { version, body } = request;
    if (version >= BROKER_REQUESTS_FROM) {
      respondToBroker(request, scope);
      return;
    }
    const topics = body.v3AndBelowTopics;
    const transaction = {
      transactionalId: body.v3AndBelowTransactionalId,
      producerId: body.v3AndBelowProducerId,
      producerEpoch: body.v3AndBelowProducerEpoch,
      verifyOnly: false,
      topics,
    };
    scope.transactions.coordinator.noteConnection(transaction.transactionalId, request.connection.id);
    const mayWrite = (topic: string): boolean => authorize(request, scope, API_RULES.AddPartitionsToTxn.topic, topic);
    checkOrAddPartitions(
      transaction,
      mayWrite,
      scope,
      request.wrapCallback((errorOf) => {
        const producerErrorOf: PartitionErrorLookup = (topic, partition) =>
          producerError(errorOf(topic, partition), version, FENCED_FROM);
        request.respond({ resultsByTopicV3AndBelow: buildTopicResults(topics, producerErrorOf) });
      }),
    );
  },
});

function respondToBroker(request: Request<AddPartitionsToTxn>, scope: BrokerScope): void {
  const { transactions } = request.body;
  const results = transactions.map(({ transactionalId }) => ({ transactionalId, topicResults: NO_RESULTS }));
  let pendingCount = transactions.length;
  if (pendingCount === 0) request.respond({});
  transactions.forEach((transaction, at) => {
    checkOrAddPartitions(
      transaction,
      null,
      scope,
      request.wrapCallback((errorOf) => {
        results[at].topicResults = buildTopicResults(transaction.topics, errorOf);
        pendingCount--;
        if (pendingCount === 0) request.respond({ resultsByTransaction: results });
      }),
    );
  });
}

const NO_RESULTS: TopicResults = [];

/**
 * Verifies or adds the partitions of one transaction. `mayWrite` returns whether the producer may
 * write to a topic, and is null for requests from brokers.
 */
function checkOrAddPartitions(
  transaction: Transaction,
  mayWrite: ((topic: string) => boolean) | null,
  scope: BrokerScope,
  reply: (errorOf: PartitionErrorLookup) => void,
): void {
  const { transactionalId, topics } = transaction;
  const { coordinator } = scope.transactions;
  if (transactionalId === "") {
    reply(() => ErrorCode.INVALID_REQUEST);
    return;
  }
  const denied = new Set(topics.filter(({ name }) => mayWrite?.(name) === false).map(({ name }) => name));
  const isFromBroker = mayWrite === null;
  const validationErrorOf: PartitionErrorLookup = (topic, partition) =>
    denied.has(topic) ? ErrorCode.TOPIC_AUTHORIZATION_FAILED : topicError(topic, partition, isFromBroker, scope.image);
  if (topics.some(({ name, partitions }) => partitions.some((partition) => validationErrorOf(name, partition) !== 0))) {
    reply((topic, partition) => validationErrorOf(topic, partition) || ErrorCode.OPERATION_NOT_ATTEMPTED);
  } else if (transaction.verifyOnly) {
    coordinator.verifyPartitions(transactionalId, transaction, reply);
  } else {
    coordinator.addPartitions(transactionalId, transaction, toPartitionSets(topics), isFromBroker, (error) =>
      reply(() => error),
    );
  }
}

/**
 * Returns an error for a partition that is missing from this broker's metadata, because the
 * coordinator would consider it deleted when the transaction ends, and never send it a marker.
 */
function topicError(name: string, partition: number, isFromBroker: boolean, image: MetadataImage): number {
  if (!isFromBroker && isInternalTopic(name)) return ErrorCode.TOPIC_AUTHORIZATION_FAILED;
  const isKnown = image.topics.byName.get(name)?.partitions[partition] !== undefined;
  return isKnown ? ErrorCode.NONE : ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
}

/** Returns the partitions without duplicates. */
function toPartitionSets(topics: Topics): PartitionSets {
  const sets = new Map<string, Set<number>>();
  for (const { name, partitions } of topics) sets.set(name, new Set([...(sets.get(name) ?? []), ...partitions]));
  return sets;
}

function buildTopicResults(topics: Topics, errorOf: PartitionErrorLookup): TopicResults {
  return topics.map(({ name, partitions }) => ({
    name,
    resultsByPartition: partitions.map((partitionIndex) => ({
      partitionIndex,
      partitionErrorCode: errorOf(name, partitionIndex),
    })),
  }));
}
