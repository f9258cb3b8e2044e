import { PROTECTED } from "../../core/metadata/protection.ts";
import { Apis, type ResponseOf } from "../../core/protocol/apis.ts";
import { ErrorCode } from "../../core/protocol/errors.ts";
import { Failure } from "../../runtime/failure.ts";
import { onTopic } from "../access/rights.ts";
import { type Admin, throwIfError } from "../admin.ts";
import type { BrokerLink } from "../client/broker-link.ts";
import { errorFailure, topicNotFound } from "../error-failure.ts";
import { isDeleted, waitOnEveryBroker } from "../every-broker.ts";
import type { RecordSource } from "../records/record-source.ts";
import type { TopicReport } from "../reports.ts";
import { internalContents } from "./internal-contents.ts";
import type { TopicSpec } from "./topic-spec.ts";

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
export async function describeTopics(admin: RecordSource, names: readonly string[] | null): Promise<TopicReport[]> {
  return reportTopics((await admin.metadata(names)).topics);
}

/** Converts the topics of a Metadata response. Throws a `Failure` if one of them has an error. */
export function reportTopics(topics: ResponseOf<typeof Apis.Metadata>["topics"]): TopicReport[] {
  return topics
    .map((topic) => {
      if (topic.errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION) {
        throw topicNotFound(topic.name ?? "");
      }
      throwIfError(topic.errorCode, null, `Topic ${topic.name}`, onTopic("describe", topic.name));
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
  /** Number of partitions; −1 if the brokers chose it and this user may not describe the topic. */
  readonly partitions: number;
  /** Number of replicas; −1 like `partitions`. */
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
  const { name } = topic;
  const [result] = await sendCreations(admin, [{ ...topic, configs, replicas }], false);
  const { errorCode, errorMessage, topicId, numPartitions: partitions, replicationFactor } = result;
  const created = !(errorCode === ErrorCode.TOPIC_ALREADY_EXISTS && ifNotExists);
  if (created) throwIfError(errorCode, errorMessage, `Could not create topic ${name}`, onTopic("create", name));
  if (created && partitions > 0) return { name, topicId, partitions, replicationFactor, created };
  // The response omits the numbers if the topic existed or this user may not describe its configs.
  const [found] = (await admin.metadata([name])).topics;
  if (found.partitions.length > 0) {
    const size = { partitions: found.partitions.length, replicationFactor: found.partitions[0].replicaNodes.length };
    return { name, topicId: found.topicId, ...size, created };
  }
  const requested = created ? topic : { partitions: null, replicationFactor: null };
  return {
    name,
    topicId,
    partitions: requested.partitions ?? -1,
    replicationFactor: requested.replicationFactor ?? -1,
    created,
  };
}

export interface NewTopic extends TopicSpec {
  readonly configs: Readonly<Record<string, string>>;
  readonly replicas?: readonly (readonly number[])[];
}

/** Creates topics with one request, and returns the error for each that was not created, by its name. */
export async function createTopics(
  admin: Admin,
  topics: readonly NewTopic[],
  validateOnly: boolean,
): Promise<Map<string, Failure>> {
  const failed = (await sendCreations(admin, topics, validateOnly)).filter((each) => each.errorCode !== ErrorCode.NONE);
  return new Map(
    failed.map(({ name, errorCode, errorMessage }) => [
      name,
      errorFailure(errorCode, errorMessage, `Could not create topic ${name}`, onTopic("create", name)),
    ]),
  );
}

function sendCreations(
  admin: Admin,
  wanted: readonly NewTopic[],
  validateOnly: boolean,
): Promise<ResponseOf<typeof Apis.CreateTopics>["topics"]> {
  const entries = wanted.map(({ name, partitions, replicationFactor, configs, replicas = [] }) => ({
    name,
    numPartitions: partitions ?? -1,
    replicationFactor: replicationFactor ?? -1,
    assignments: replicas.map((brokerIds, partitionIndex) => ({ partitionIndex, brokerIds: [...brokerIds] })),
    // Apache Kafka does not know the config for protection, so its default is left out.
    configs: Object.entries(configs).flatMap(([config, value]) =>
      config === PROTECTED && value === "false" ? [] : { name: config, value },
    ),
  }));
  const names = wanted.map(({ name }) => name);
  return sendMutation(admin, names, async (link, remaining) => {
    const topics = entries.filter(({ name }) => remaining.includes(name));
    const request = { topics, timeoutMs: CONTROLLER_TIMEOUT_MS, validateOnly };
    const response = await link.call(Apis.CreateTopics, request, RESPONSE_TIMEOUT_MS);
    return { throttleTimeMs: response.throttleTimeMs, results: response.topics };
  });
}

export async function deleteTopics(admin: Admin, names: readonly string[]): Promise<void> {
  const results = await sendMutation(admin, names, async (link, remaining) => {
    const hasIds = (link.versionOf(Apis.DeleteTopics) ?? 0) >= 6;
    const topics = hasIds ? { topics: remaining.map((name) => ({ name })) } : { topicNames: [...remaining] };
    const request = { ...topics, timeoutMs: CONTROLLER_TIMEOUT_MS };
    const { throttleTimeMs, responses } = await link.call(Apis.DeleteTopics, request, RESPONSE_TIMEOUT_MS);
    return { throttleTimeMs, results: responses };
  });
  for (const { name, errorCode, errorMessage } of results) {
    throwIfError(errorCode, errorMessage, `Could not delete topic ${name}`, onTopic("delete", name));
  }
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

/** Adds partitions to a topic. `count` is the new total. A topic that the cluster depends on needs `allowsInternal`. */
export async function addPartitions(
  admin: Admin,
  name: string,
  count: number,
  { allowsInternal = false, validateOnly = false } = {},
): Promise<void> {
  const [contents] = allowsInternal ? [] : internalContents([name]);
  if (contents !== undefined)
    throw new Failure(
      `${contents} With more partitions, the brokers would look for these in the wrong ones. Nothing was changed.`,
      "To add them anyway, use `holdfast topic alter --internal`.",
    );
  const request = {
    topics: [{ name, count, assignments: null }],
    timeoutMs: CONTROLLER_TIMEOUT_MS,
    validateOnly,
  };
  const [{ errorCode, errorMessage }] = await sendMutation(admin, [name], (link) =>
    link.call(Apis.CreatePartitions, request, RESPONSE_TIMEOUT_MS),
  );
  throwIfError(errorCode, errorMessage, `Could not alter topic ${name}`, onTopic("alter", name));
}

interface MutationResult {
  readonly name: string | null;
  readonly errorCode: number;
}

/**
 * Sends a request that creates or deletes partitions, and returns each topic's result. Resends it
 * for the topics that exceed `controller_mutation_rate` (KIP-599). Throws a `Failure` if the next
 * throttle time exceeds the client's retry limit.
 */
async function sendMutation<R extends MutationResult>(
  admin: Admin,
  names: readonly string[],
  send: (link: BrokerLink, names: readonly string[]) => Promise<{ throttleTimeMs: number; results: readonly R[] }>,
): Promise<R[]> {
  const isThrottled = ({ errorCode }: R): boolean => errorCode === ErrorCode.THROTTLING_QUOTA_EXCEEDED;
  const done: R[] = [];
  let deadline = admin.runtime.wallMs() + admin.retryLimitMs;
  for (let remaining = names; ;) {
    const link = await admin.anyWithController();
    const { throttleTimeMs, results } = await send(link, remaining);
    done.push(...results.filter((each) => !isThrottled(each)));
    const throttled = results.filter(isThrottled).map(({ name }) => name ?? "");
    if (throttled.length === 0) return done;
    if (throttled.length < remaining.length) deadline = admin.runtime.wallMs() + admin.retryLimitMs;
    remaining = throttled;
    if (admin.runtime.wallMs() + throttleTimeMs <= deadline) continue;
    // The broker reads nothing more from this connection until the throttle time has passed.
    link.close();
    throw new Failure(
      `${remaining.join(", ")}: not changed, because this client exceeds its controller_mutation_rate (THROTTLING_QUOTA_EXCEEDED).`,
      `Try again in ${Math.ceil(throttleTimeMs / 1000)} s.`,
    );
  }
}
