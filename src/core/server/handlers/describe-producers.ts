import { topicNameError } from "../../metadata/topic-names.js";
import type { Clock } from "../../ports/index.js";
import { Apis } from "../../protocol/apis.js";
import { ErrorCode, errorMessage } from "../../protocol/errors.js";
import type { DescribeProducersResponse } from "../../protocol/messages/61-describe-producers.js";
import type { Input } from "../../protocol/schema.js";
import type { ReplicaManager } from "../../replication/replica-manager.js";
import { API_RULES } from "../../security/authorizer-rules.js";
import { authorize } from "../front/access.js";
import { handler } from "../front/handler.js";

type TopicResponse = NonNullable<Input<typeof DescribeProducersResponse>["topics"]>[number];
type PartitionResponse = NonNullable<TopicResponse["partitions"]>[number];

/** DescribeProducers (key 61): returns the producer states of a partition's replica. */
export const describeProducers = handler({
  api: Apis.DescribeProducers,
  onBroker(request, scope) {
    const { replicas } = scope;
    request.respond({
      topics: request.body.topics.map(({ name, partitionIndexes }) => {
        let error: number = ErrorCode.NONE;
        if (topicNameError(name) !== null) error = ErrorCode.INVALID_TOPIC_EXCEPTION;
        else if (!authorize(request, scope, API_RULES.DescribeProducers.topic, name)) {
          error = ErrorCode.TOPIC_AUTHORIZATION_FAILED;
        }
        const partitions = partitionIndexes.map((index) =>
          error === ErrorCode.NONE ? describe(replicas, scope.ports.clock, name, index) : failed(index, error),
        );
        return { name, partitions };
      }),
    });
  },
});

function failed(partitionIndex: number, errorCode: number): PartitionResponse {
  // Apache Kafka returns no message for an unknown partition.
  const isAbsent = errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
  return { partitionIndex, errorCode, errorMessage: isAbsent ? null : errorMessage(errorCode) };
}

function describe(replicas: ReplicaManager, clock: Clock, topic: string, partitionIndex: number): PartitionResponse {
  const partition = replicas.partition(topic, partitionIndex);
  let errorCode: number = ErrorCode.NONE;
  if (partition === null) errorCode = replicas.missingReplicaError(topic, "", partitionIndex);
  else if (!partition.isUsable) errorCode = ErrorCode.KAFKA_STORAGE_ERROR;
  if (errorCode !== ErrorCode.NONE) return failed(partitionIndex, errorCode);
  const activeProducers: NonNullable<PartitionResponse["activeProducers"]>[number][] = [];
  for (const producer of partition?.log?.producers.producers() ?? []) {
    activeProducers.push({
      producerId: producer.producerId,
      producerEpoch: producer.epoch,
      lastSequence: producer.lastSequence,
      lastTimestamp: clock.clusterTimeOf(producer.lastTimestamp),
      coordinatorEpoch: producer.coordinatorEpoch,
      currentTxnStartOffset: producer.transactionFirstOffset,
    });
  }
  return { partitionIndex, errorCode, activeProducers };
}
