import type { EventFeed } from "../../base/events.ts";
import { type Uuid, ZERO_UUID } from "../../base/uuid.ts";
import type { CommitTopic, CommitTopicResult } from "../../groups/group-request.ts";
import { GROUP_COORDINATOR } from "../../metadata/coordinator-types.ts";
import type { MetadataImage } from "../../metadata/image.ts";
import { Apis } from "../../protocol/apis.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import type { OffsetCommitRequest } from "../../protocol/messages/08-offset-commit.ts";
import { API_RULES } from "../../security/authorizer-rules.ts";
import { authorize } from "../front/access.ts";
import { handler } from "../front/handler.ts";

/** First version in which topics are identified by id. */
const TOPIC_ID_VERSION = 10;

export const offsetCommit = handler({
  api: Apis.OffsetCommit,
  coordinator: GROUP_COORDINATOR,
  onBroker(request, scope) {
    const { body, version } = request;
    const rejected: CommitTopicResult[] = [];
    const mayRead = (topic: string): boolean => authorize(request, scope, API_RULES.OffsetCommit.topic, topic);
    const topics = selectExisting(body.topics, scope.image, version >= TOPIC_ID_VERSION, mayRead, rejected);
    if (topics.length === 0) {
      request.respond({ topics: rejected });
      return;
    }
    scope.groups.commitOffsets(
      version,
      { ...body, topics },
      request.wrapCallback((error, results) => {
        const committed = error === 0 ? results : failedTopics(topics, error);
        if (scope.events.wantsTraffic) emitCommitted(scope.events, body, committed);
        request.respond({ topics: mergeResults(committed, rejected) });
      }),
    );
  },
});

function emitCommitted(events: EventFeed, body: OffsetCommitRequest, results: readonly CommitTopicResult[]): void {
  for (const { name: topic, partitions } of results) {
    const requested = body.topics.find((each) => each.name === topic);
    for (const { partitionIndex: partition, errorCode } of partitions) {
      const offset = requested?.partitions.find((each) => each.partitionIndex === partition)?.committedOffset;
      if (errorCode !== ErrorCode.NONE || offset === undefined) continue;
      events.emit({ kind: "offset-committed", topic, partition, offset, detail: { group: body.groupId } });
    }
  }
}

/** A topic in a request, identified by name or id. */
type RequestedTopic = Omit<CommitTopic, "topicId"> & { readonly topicId?: Uuid };

/**
 * Returns the existing topics and partitions that the client may read, with each topic's name and
 * id. Adds the remaining partitions to `rejected`.
 */
export function selectExisting(
  topics: readonly RequestedTopic[],
  image: MetadataImage,
  byId: boolean,
  mayRead: (topic: string) => boolean,
  rejected: CommitTopicResult[],
): CommitTopic[] {
  const found: CommitTopic[] = [];
  for (const requested of topics) {
    const { topicId = ZERO_UUID } = requested;
    const topic = byId ? image.topics.byId.get(topicId) : image.topics.byName.get(requested.name);
    if ((topic !== undefined || !byId) && !mayRead(topic?.name ?? requested.name)) {
      rejected.push(failedTopic(requested.name, topicId, requested.partitions, ErrorCode.TOPIC_AUTHORIZATION_FAILED));
      continue;
    }
    if (topic === undefined) {
      const errorCode = byId ? ErrorCode.UNKNOWN_TOPIC_ID : ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
      rejected.push(failedTopic(requested.name, topicId, requested.partitions, errorCode));
      continue;
    }
    const exists = (partition: { partitionIndex: number }) => topic.partitions[partition.partitionIndex] !== undefined;
    const partitions = requested.partitions.filter(exists);
    if (partitions.length > 0) found.push({ name: topic.name, topicId: topic.id, partitions });
    if (partitions.length === requested.partitions.length) continue;
    const missing = requested.partitions.filter((partition) => !exists(partition));
    rejected.push(failedTopic(topic.name, topic.id, missing, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION));
  }
  return found;
}

export function failedTopics(
  topics: readonly {
    readonly name: string;
    readonly topicId: string;
    readonly partitions: readonly { readonly partitionIndex: number }[];
  }[],
  errorCode: number,
): CommitTopicResult[] {
  return topics.map(({ name, topicId, partitions }) => failedTopic(name, topicId, partitions, errorCode));
}

function failedTopic(
  name: string,
  topicId: string,
  partitions: readonly { readonly partitionIndex: number }[],
  errorCode: number,
): CommitTopicResult {
  return { name, topicId, partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, errorCode })) };
}

/**
 * Merges the results in Apache Kafka's order: topics with rejected partitions come first, and
 * within a topic, rejected partitions come first.
 */
export function mergeResults(
  results: readonly CommitTopicResult[],
  rejected: readonly CommitTopicResult[],
): CommitTopicResult[] {
  if (rejected.length === 0) return [...results];
  const all = rejected.map((topic) => ({ ...topic, partitions: [...topic.partitions] }));
  for (const topic of results) {
    const same = all.find((other) => other.name === topic.name && other.topicId === topic.topicId);
    if (same === undefined) all.push({ ...topic, partitions: [...topic.partitions] });
    else for (const partition of topic.partitions) same.partitions.push(partition);
  }
  return all;
}
