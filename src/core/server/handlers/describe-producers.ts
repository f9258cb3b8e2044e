import type { Task } from "../../base/tasks.ts";
import { topicNameError } from "../../metadata/topic-names.ts";
import { Apis } from "../../protocol/apis.ts";
import { ErrorCode, errorMessage } from "../../protocol/errors.ts";
import type { DescribeProducersResponse } from "../../protocol/messages/61-describe-producers.ts";
import type { Input } from "../../protocol/schema.ts";
import { elementSchema } from "../../protocol/schema.ts";
import { API_RULES } from "../../security/authorizer-rules.ts";
import { authorize } from "../front/access.ts";
import { handler } from "../front/handler.ts";
import type { BrokerScope } from "../front/scope.ts";
import { respondInSlices, type Slices } from "../front/sliced-response.ts";

type TopicResponse = NonNullable<Input<typeof DescribeProducersResponse>["topics"]>[number];
type PartitionResponse = NonNullable<TopicResponse["partitions"]>[number];

const PRODUCER = elementSchema(Apis.DescribeProducers.response, "topics", "partitions", "activeProducers");

/** DescribeProducers (key 61): returns the producer states of a partition's replica. */
export const describeProducers = handler({
  api: Apis.DescribeProducers,
  onBroker(request, scope) {
    respondInSlices(request, scope.ports.timers, function* (slices) {
      const topics: TopicResponse[] = [];
      for (const { name, partitionIndexes } of request.body.topics) {
        let error: number = ErrorCode.NONE;
        if (topicNameError(name) !== null) error = ErrorCode.INVALID_TOPIC_EXCEPTION;
        else if (!authorize(request, scope, API_RULES.DescribeProducers.topic, name)) {
          error = ErrorCode.TOPIC_AUTHORIZATION_FAILED;
        }
        const partitions: PartitionResponse[] = [];
        for (const index of partitionIndexes)
          partitions.push(
            error === ErrorCode.NONE ? yield* describe(scope, slices, name, index) : failed(index, error),
          );
        topics.push({ name, partitions });
      }
      return { topics };
    });
  },
});

function failed(partitionIndex: number, errorCode: number): PartitionResponse {
  // Apache Kafka returns no message for an unknown partition.
  const isAbsent = errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
  return { partitionIndex, errorCode, errorMessage: isAbsent ? null : errorMessage(errorCode) };
}

function* describe(
  { replicas, ports }: BrokerScope,
  slices: Slices,
  topic: string,
  partitionIndex: number,
): Task<PartitionResponse> {
  const partition = replicas.partition(topic, partitionIndex);
  let errorCode: number = ErrorCode.NONE;
  if (partition === null) errorCode = replicas.missingReplicaError(topic, "", partitionIndex);
  else if (!partition.isUsable) errorCode = ErrorCode.KAFKA_STORAGE_ERROR;
  if (errorCode !== ErrorCode.NONE) return failed(partitionIndex, errorCode);
  const producers = [...(partition?.log?.producers.producers() ?? [])];
  if (producers.length === 0) return { partitionIndex };
  const activeProducers = yield* slices.encode(PRODUCER, producers, (producer) => ({
    producerId: producer.producerId,
    producerEpoch: producer.epoch,
    lastSequence: producer.lastSequence,
    lastTimestamp: ports.clock.clusterTimeOf(producer.lastTimestamp),
    coordinatorEpoch: producer.coordinatorEpoch,
    currentTxnStartOffset: producer.transactionFirstOffset,
  }));
  return { partitionIndex, activeProducers };
}
