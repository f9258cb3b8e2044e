import { ZERO_UUID } from "../../base/uuid.ts";
import { isInternalTopic } from "../../metadata/coordinator-types.ts";
import type { TopicImage } from "../../metadata/image.ts";
import { topicNameError } from "../../metadata/topic-names.ts";
import { Apis, type ResponseOf } from "../../protocol/apis.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import { API_RULES } from "../../security/authorizer-rules.ts";
import { authorize, isAuthorized } from "../front/access.ts";
import { handler } from "../front/handler.ts";
import type { Request } from "../front/request.ts";
import type { BrokerScope } from "../front/scope.ts";
import { NO_OPERATIONS, topicOperations } from "./authorized-operations.ts";
import { brokerNode, offlineReplicas } from "./cluster-view.ts";

type Response = ResponseOf<typeof Apis.DescribeTopicPartitions>;
type Topic = Response["topics"][number];
type Partition = Topic["partitions"][number];

type DescribeRequest = Request<typeof Apis.DescribeTopicPartitions>;

const NO_LEADER_ID = -1;
const DESCRIBE_TOPIC = API_RULES.DescribeTopicPartitions.topic;

/**
 * DescribeTopicPartitions (key 75, KIP-966): describes topics in name order, from the cursor up to
 * the client's or the broker's partition limit. If partitions remain, the response contains a
 * cursor for the next request.
 */
export const describeTopicPartitions = handler({
  api: Apis.DescribeTopicPartitions,
  onBroker(request, scope) {
    const { topics, cursor, responsePartitionLimit } = request.body;
    const isForAllTopics = topics.length === 0;
    const startTopic = cursor?.topicName ?? "";
    const names = (
      isForAllTopics ? [...scope.image.topics.byName.keys()] : [...new Set(topics.map(({ name }) => name))]
    )
      .filter((name) => name >= startTopic)
      .sort();
    // If all topics are requested, the cursor's topic may have been deleted in the meantime. The
    // list then continues with the next topic.
    if (cursor !== null && (cursor.partitionIndex < 0 || (!isForAllTopics && !names.includes(startTopic)))) {
      request.respond({
        topics: topics.map(({ name }) => unknownTopic(name, ErrorCode.INVALID_REQUEST, NO_OPERATIONS)),
      });
      return;
    }
    const limit = Math.max(
      1,
      Math.min(scope.config.number("max.request.partition.size.limit"), responsePartitionLimit),
    );
    const hidden: Topic[] = [];
    const visible = names.filter((name) => {
      if (isForAllTopics) return isAuthorized(request, scope, DESCRIBE_TOPIC, name);
      if (authorize(request, scope, DESCRIBE_TOPIC, name)) return true;
      const error = ErrorCode.TOPIC_AUTHORIZATION_FAILED;
      hidden.push({ ...unknownTopic(name, error, NO_OPERATIONS), isInternal: false });
      return false;
    });
    const response = buildPage(visible, startTopic, cursor?.partitionIndex ?? 0, limit, isForAllTopics, request, scope);
    request.respond({ ...response, topics: [...response.topics, ...hidden] });
  },
});

function buildPage(
  names: readonly string[],
  startTopic: string,
  startPartition: number,
  limit: number,
  isForAllTopics: boolean,
  request: DescribeRequest,
  scope: BrokerScope,
): Pick<Response, "topics" | "nextCursor"> {
  const { listener } = request.caller;
  const topics: Topic[] = [];
  let remaining = limit;
  for (const name of names) {
    if (remaining === 0) return { topics, nextCursor: { topicName: name, partitionIndex: 0 } };
    const topic = scope.image.topics.byName.get(name);
    if (topic === undefined) {
      const error =
        topicNameError(name) === null ? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION : ErrorCode.INVALID_TOPIC_EXCEPTION;
      if (!isForAllTopics) topics.push(unknownTopic(name, error, topicOperations(request, scope, name)));
      continue;
    }
    const start = name === startTopic ? startPartition : 0;
    const end = Math.min(topic.partitions.length, start + remaining);
    const partitions: Partition[] = [];
    for (let i = start; i < end; i++) partitions.push(describePartition(topic, i, listener, scope));
    topics.push({
      errorCode: ErrorCode.NONE,
      name,
      topicId: topic.id,
      isInternal: isInternalTopic(name),
      partitions,
      topicAuthorizedOperations: topicOperations(request, scope, name),
    });
    if (end < topic.partitions.length) return { topics, nextCursor: { topicName: name, partitionIndex: end } };
    remaining -= partitions.length;
  }
  return { topics, nextCursor: null };
}

function describePartition(topic: TopicImage, index: number, listener: string, scope: BrokerScope): Partition {
  const partition = topic.partitions[index];
  const leader = scope.replicas.effectiveLeader(topic.id, partition);
  return {
    errorCode: ErrorCode.NONE,
    partitionIndex: index,
    leaderId: brokerNode(scope.image, leader, listener) === null ? NO_LEADER_ID : leader,
    leaderEpoch: partition.leaderEpoch,
    replicaNodes: partition.replicas as number[],
    isrNodes: partition.isr as number[],
    eligibleLeaderReplicas: partition.elr as number[],
    // Apache Kafka shows only the last leader here.
    lastKnownElr: partition.leader < 0 ? partition.lastKnownElr.slice(0, 1) : [],
    offlineReplicas: offlineReplicas(scope.image, partition, listener) as number[],
  };
}

function unknownTopic(name: string, errorCode: number, topicAuthorizedOperations: number): Topic {
  const isInternal = errorCode !== ErrorCode.INVALID_REQUEST && isInternalTopic(name);
  return { errorCode, name, topicId: ZERO_UUID, isInternal, partitions: [], topicAuthorizedOperations };
}
