import { Apis } from "../core/protocol/apis.js";
import { ErrorCode } from "../core/protocol/errors.js";
import { type Admin, throwIfError } from "./admin.js";
import { isDeleted, waitOnEveryBroker } from "./every-broker.js";
import { Failure } from "./failure.js";
import type { TopicReport } from "./reports.js";
import type { TopicSpec } from "./topic-spec.js";

/**
 * Time allowed for the controller to handle a request, in ms. After that time the broker responds
 * with an error, so the client waits a little longer than this.
 */
const CONTROLLER_TIMEOUT_MS = 30_000;
const RESPONSE_TIMEOUT_MS = CONTROLLER_TIMEOUT_MS + 5_000;

/**
 * Describes the named topics, or all topics if `names` is null. Throws a `Failure` if a topic does
 * not exist.
 */
export async function describeTopics(admin: Admin, names: readonly string[] | null): Promise<TopicReport[]> {
  const { topics } = await admin.metadata(names);
  return topics
    .map((topic) => {
      if (topic.errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION) {
        throw new Failure(`Topic ${topic.name} does not exist.`, "`holdfast topic list` shows all topics.");
      }
      throwIfError(topic.errorCode, null, `Topic ${topic.name}`);
      return {
        name: topic.name ?? "",
        topicId: topic.topicId,
        isInternal: topic.isInternal,
        partitions: topic.partitions
          .map((each) => ({
            partition: each.partitionIndex,
            leader: each.leaderId < 0 ? null : each.leaderId,
            leaderEpoch: each.leaderEpoch,
            replicas: each.replicaNodes,
            isr: each.isrNodes,
            offlineReplicas: each.offlineReplicas,
          }))
          .sort((a, b) => a.partition - b.partition),
      };
    })
    .sort((a, b) => (a.name < b.name ? -1 : 1));
}

export interface CreatedTopic {
  readonly name: string;
  readonly topicId: string;
  readonly partitions: number;
  readonly replicationFactor: number;
  /**
   * Whether the topic was created. False if it already existed, which is only allowed with
   * `ifNotExists`.
   */
  readonly created: boolean;
}

/**
 * Creates a topic. `replicas` lists the broker ids for each partition. If it is not empty, the
 * partition count and replication factor in `topic` must be null.
 */
export async function createTopic(
  admin: Admin,
  topic: TopicSpec,
  configs: Readonly<Record<string, string>>,
  ifNotExists: boolean,
  replicas: readonly (readonly number[])[] = [],
): Promise<CreatedTopic> {
  const link = await admin.anyWithController();
  const request = {
    topics: [
      {
        name: topic.name,
        numPartitions: topic.partitions ?? -1,
        replicationFactor: topic.replicationFactor ?? -1,
        assignments: replicas.map((brokerIds, partitionIndex) => ({ partitionIndex, brokerIds: [...brokerIds] })),
        configs: Object.entries(configs).map(([name, value]) => ({ name, value })),
      },
    ],
    timeoutMs: CONTROLLER_TIMEOUT_MS,
  };
  const { topics } = await link.call(Apis.CreateTopics, request, RESPONSE_TIMEOUT_MS);
  const [result] = topics;
  if (result.errorCode === ErrorCode.TOPIC_ALREADY_EXISTS && ifNotExists) {
    const [found] = await describeTopics(admin, [topic.name]);
    const replicationFactor = found.partitions[0]?.replicas.length ?? 0;
    return {
      name: found.name,
      topicId: found.topicId,
      partitions: found.partitions.length,
      replicationFactor,
      created: false,
    };
  }
  throwIfError(result.errorCode, result.errorMessage, `Could not create topic ${topic.name}`);
  return {
    name: result.name,
    topicId: result.topicId,
    partitions: result.numPartitions,
    replicationFactor: result.replicationFactor,
    created: true,
  };
}

export async function deleteTopics(admin: Admin, names: readonly string[]): Promise<void> {
  const link = await admin.anyWithController();
  const byName = (link.versionOf(Apis.DeleteTopics) ?? 0) >= 6;
  const { responses } = await link.call(
    Apis.DeleteTopics,
    byName
      ? { topics: names.map((name) => ({ name })), timeoutMs: CONTROLLER_TIMEOUT_MS }
      : { topicNames: [...names], timeoutMs: CONTROLLER_TIMEOUT_MS },
    RESPONSE_TIMEOUT_MS,
  );
  for (const { name, errorCode, errorMessage } of responses)
    throwIfError(errorCode, errorMessage, `Could not delete topic ${name}`);
}

const STOP_SERVING_TIMEOUT_MS = 5000;

/**
 * Deletes a topic and waits until the brokers have stopped serving it. Until then, they could still
 * return deleted records.
 */
export async function deleteTopicAndWait(admin: Admin, name: string): Promise<void> {
  await deleteTopics(admin, [name]);
  await waitOnEveryBroker(admin, [name], isDeleted, STOP_SERVING_TIMEOUT_MS);
}

/** Adds partitions to a topic. `count` is the new total. */
export async function addPartitions(admin: Admin, name: string, count: number): Promise<void> {
  const link = await admin.anyWithController();
  const request = {
    topics: [{ name, count, assignments: null }],
    timeoutMs: CONTROLLER_TIMEOUT_MS,
    validateOnly: false,
  };
  const { results } = await link.call(Apis.CreatePartitions, request, RESPONSE_TIMEOUT_MS);
  throwIfError(results[0].errorCode, results[0].errorMessage, `Could not alter topic ${name}`);
}
