import { randomUuid, type Uuid, ZERO_UUID } from "../../base/uuid.ts";
import { Apis } from "../../protocol/apis.ts";
import { errorResponse } from "../../protocol/error-response.ts";
import { ErrorCode, errorMessage } from "../../protocol/errors.ts";
import type { CreateTopicsRequest, CreateTopicsResponse } from "../../protocol/messages/19-create-topics.ts";
import type { DeleteTopicsRequest, DeleteTopicsResponse } from "../../protocol/messages/20-delete-topics.ts";
import type { MetadataRecord } from "../../protocol/metadata-records.ts";
import { ConfigResource } from "../image.ts";
import { protectedDeletionError } from "../protection.ts";
import { indexDeletionError } from "../remote-index-guards.ts";
import { METADATA_TOPIC, topicNameError } from "../topic-names.ts";
import { type Assignment, assignReplicas, manualAssignment, partitionRecord } from "./assignments.ts";
import { applyOverrides, type ConfigChange, SET } from "./configs.ts";
import type { DecisionSteps, HandlerScope } from "./handler.ts";
import type { Input } from "./input.ts";
import { type MutationQuota, UNLIMITED } from "./mutation-quota.ts";
import { type ApiError, type ControllerDecision, isError } from "./options.ts";
import { collisionKey, hasCollisionCharacter } from "./state.ts";

/** Maximum number of partitions that one request can create. */
const MAX_PARTITIONS_PER_REQUEST = 10_000;
/** Maximum number of records to create in one turn of the event loop. */
const RECORDS_PER_TURN = 500;

type CreatableTopic = CreateTopicsRequest["topics"][number];
type CreateResult = NonNullable<Input<CreateTopicsResponse>["topics"]>[number];

export function* createTopics(
  scope: HandlerScope,
  version: number,
  request: CreateTopicsRequest,
  mutations: MutationQuota = UNLIMITED,
): DecisionSteps {
  const names = new Map<string, number>();
  for (const topic of request.topics) names.set(topic.name, (names.get(topic.name) ?? 0) + 1);
  if (partitionCount(scope, request) > MAX_PARTITIONS_PER_REQUEST) {
    const message = "Excessively large number of partitions per request.";
    const response = errorResponse(Apis.CreateTopics, version, request, ErrorCode.POLICY_VIOLATION, message);
    return { records: [], response };
  }
  const records: MetadataRecord[] = [];
  const results: CreateResult[] = [];
  for (const topic of request.topics) {
    if ((names.get(topic.name) as number) > 1 || topic.name === METADATA_TOPIC) continue;
    const error =
      nameError(scope, topic.name) ??
      directoryError(scope, topic.name, results) ??
      (yield* createTopic(scope, topic, records, results, mutations));
    if (error !== null) results.push(failedResult(topic.name, error));
  }
  for (const [name, count] of names) {
    if (count > 1) {
      results.push(failedResult(name, { code: ErrorCode.INVALID_REQUEST, message: "Duplicate topic name." }));
    } else if (name === METADATA_TOPIC) {
      const message = `Creation of internal topic ${METADATA_TOPIC} is prohibited.`;
      results.push(failedResult(name, { code: ErrorCode.INVALID_REQUEST, message }));
    }
  }
  return { records: request.validateOnly ? [] : records, response: { topics: results } };
}

function partitionCount(scope: HandlerScope, request: CreateTopicsRequest): number {
  let total = 0;
  for (const topic of request.topics) {
    if (topic.assignments.length > 0) total += topic.assignments.length;
    else if (topic.numPartitions === -1) total += scope.options.numPartitions;
    else total += Math.max(0, topic.numPartitions);
  }
  return total;
}

function failedResult(name: string, error: ApiError): CreateResult {
  return { name, errorCode: error.code, errorMessage: error.message };
}

function nameError(scope: HandlerScope, name: string): ApiError | null {
  if (scope.state.topicsByName.has(name)) {
    return { code: ErrorCode.TOPIC_ALREADY_EXISTS, message: `Topic '${name}' already exists.` };
  }
  if (hasCollisionCharacter(name)) {
    const others = scope.state.namesByCollisionKey.get(collisionKey(name));
    if (others !== undefined) {
      const [other] = others;
      const message = `Topic '${name}' collides with existing topic: ${other}`;
      return { code: ErrorCode.INVALID_TOPIC_EXCEPTION, message };
    }
  }
  const reason = topicNameError(name);
  return reason === null ? null : { code: ErrorCode.INVALID_TOPIC_EXCEPTION, message: reason };
}

/**
 * Returns an error if, on a case-insensitive file system, the topic would have the same directories
 * as an existing topic or a topic in `created`.
 */
function directoryError(scope: HandlerScope, name: string, created: readonly CreateResult[]): ApiError | null {
  if (!scope.options.isDiskCaseInsensitive) return null;
  const names = created.filter(({ errorCode }) => errorCode === ErrorCode.NONE).map((each) => each.name as string);
  const lowerCase = name.toLowerCase();
  for (const other of [...scope.state.topicsByName.keys(), ...names]) {
    if (other.toLowerCase() !== lowerCase) continue;
    const why = "the controller's file system ignores case";
    const message = `Topic '${name}' collides with existing topic: ${other} (${why})`;
    return { code: ErrorCode.INVALID_TOPIC_EXCEPTION, message };
  }
  return null;
}

function* createTopic(
  scope: HandlerScope,
  topic: CreatableTopic,
  records: MetadataRecord[],
  results: CreateResult[],
  mutations: MutationQuota,
): Generator<void, ApiError | null, void> {
  const withoutValue = topic.configs.filter((config) => config.value === null).map((config) => config.name);
  if (withoutValue.length > 0) {
    const message = `Null value not supported for topic configs: ${withoutValue.join(",")}`;
    return { code: ErrorCode.INVALID_CONFIG, message };
  }
  const overrides = new Map<string, string>();
  const changes: ConfigChange[] = [];
  for (const { name, value } of topic.configs) {
    overrides.set(name, value as string);
    changes.push({ name, operation: SET, value });
  }
  const configRecords: MetadataRecord[] = [];
  const configError = applyOverrides(scope, ConfigResource.topic, topic.name, changes, true, configRecords);
  if (configError !== null) return configError;
  const assignments =
    topic.assignments.length > 0 ? manualAssignments(scope, topic) : automaticAssignments(scope, topic);
  if (isError(assignments)) return assignments;
  const quotaError = mutations.take(assignments.length);
  if (quotaError !== null) return quotaError;
  const topicId = randomUuid(scope.ports.random);
  records.push({ kind: "TopicRecord", version: 0, value: { name: topic.name, topicId } }, ...configRecords);
  for (let i = 0; i < assignments.length; i++) {
    records.push(partitionRecord(scope, topicId, i, assignments[i]));
    if (records.length % RECORDS_PER_TURN === 0) yield;
  }
  const effective = scope.options.configs.effectiveTopicConfigs(
    overrides,
    scope.state.configsOf(ConfigResource.broker, ""),
    scope.state.configsOf(ConfigResource.broker, String(scope.options.nodeId)),
  );
  results.push({
    name: topic.name,
    topicId,
    errorCode: ErrorCode.NONE,
    errorMessage: null,
    topicConfigErrorCode: ErrorCode.NONE,
    numPartitions: assignments.length,
    replicationFactor: assignments[0].replicas.length,
    configs: effective.map((config) => ({
      name: config.name,
      value: config.isSensitive ? null : config.value,
      readOnly: config.readOnly,
      configSource: config.source,
      isSensitive: config.isSensitive,
    })),
  });
  return null;
}

function manualAssignments(scope: HandlerScope, topic: CreatableTopic): Assignment[] | ApiError {
  const given = "A manual partition assignment was specified, but";
  if (topic.replicationFactor !== -1) {
    return { code: ErrorCode.INVALID_REQUEST, message: `${given} replication factor was not set to -1.` };
  }
  if (topic.numPartitions !== -1) {
    return { code: ErrorCode.INVALID_REQUEST, message: `${given} numPartitions was not set to -1.` };
  }
  const byIndex = new Map<number, Assignment>();
  let replicationFactor: number | null = null;
  for (const { partitionIndex, brokerIds } of topic.assignments) {
    if (byIndex.has(partitionIndex)) {
      const message = `Found multiple manual partition assignments for partition ${partitionIndex}`;
      return { code: ErrorCode.INVALID_REPLICA_ASSIGNMENT, message };
    }
    const assignment = manualAssignment(scope, partitionIndex, brokerIds, replicationFactor);
    if (isError(assignment)) return assignment;
    replicationFactor = brokerIds.length;
    byIndex.set(partitionIndex, assignment);
  }
  const assignments: Assignment[] = [];
  for (let i = 0; i < byIndex.size; i++) {
    const assignment = byIndex.get(i);
    if (assignment === undefined) {
      const message = "partitions should be a consecutive 0-based integer sequence";
      return { code: ErrorCode.INVALID_REPLICA_ASSIGNMENT, message };
    }
    assignments.push(assignment);
  }
  return assignments;
}

function automaticAssignments(scope: HandlerScope, topic: CreatableTopic): Assignment[] | ApiError {
  if (topic.replicationFactor < -1 || topic.replicationFactor === 0) {
    const message = "Replication factor must be larger than 0, or -1 to use the default value.";
    return { code: ErrorCode.INVALID_REPLICATION_FACTOR, message };
  }
  if (topic.numPartitions < -1 || topic.numPartitions === 0) {
    const message = "Number of partitions was set to an invalid non-positive value.";
    return { code: ErrorCode.INVALID_PARTITIONS, message };
  }
  const partitionCount = topic.numPartitions === -1 ? scope.options.numPartitions : topic.numPartitions;
  const replicationFactor =
    topic.replicationFactor === -1 ? scope.options.defaultReplicationFactor() : topic.replicationFactor;
  const assignments = assignReplicas(scope, { topic: topic.name, first: 0, count: partitionCount, replicationFactor });
  if (!isError(assignments)) return assignments;
  const message = `Unable to replicate the partition ${replicationFactor} time(s): ${assignments.message}`;
  return { code: assignments.code, message };
}

type DeleteResult = NonNullable<Input<DeleteTopicsResponse>["responses"]>[number];

export function deleteTopics(
  scope: HandlerScope,
  _version: number,
  request: DeleteTopicsRequest,
  mutations: MutationQuota = UNLIMITED,
): ControllerDecision {
  const responses: DeleteResult[] = [];
  const addResult = (name: string | null, topicId: Uuid, errorCode: number, message: string | null) =>
    responses.push({ name, topicId, errorCode, errorMessage: message });
  const names = new Map<string, number>();
  const ids = new Map<Uuid, number>();
  for (const name of request.topicNames) names.set(name, (names.get(name) ?? 0) + 1);
  for (const { name, topicId } of request.topics) {
    if (name !== null && topicId !== ZERO_UUID) {
      addResult(name, topicId, ErrorCode.INVALID_REQUEST, "You may not specify both topic name and topic id.");
    } else if (name !== null) {
      names.set(name, (names.get(name) ?? 0) + 1);
    } else if (topicId !== ZERO_UUID) {
      ids.set(topicId, (ids.get(topicId) ?? 0) + 1);
    } else {
      addResult(null, ZERO_UUID, ErrorCode.INVALID_REQUEST, "Neither topic name nor id were specified.");
    }
  }
  const targets = new Map<Uuid, string>();
  const duplicates = new Set<Uuid>();
  for (const [id, count] of ids) {
    const topic = scope.state.topics.get(id);
    if (count > 1) addResult(null, id, ErrorCode.INVALID_REQUEST, "Duplicate topic id.");
    else if (topic === undefined)
      addResult(null, id, ErrorCode.UNKNOWN_TOPIC_ID, errorMessage(ErrorCode.UNKNOWN_TOPIC_ID));
    else targets.set(id, topic.name);
  }
  for (const [name, count] of names) {
    const topic = scope.state.topicsByName.get(name);
    if (count > 1) {
      addResult(name, ZERO_UUID, ErrorCode.INVALID_REQUEST, "Duplicate topic name.");
    } else if (topic === undefined) {
      addResult(
        name,
        ZERO_UUID,
        ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
        errorMessage(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION),
      );
    } else if (targets.has(topic.id)) {
      duplicates.add(topic.id);
      addResult(
        name,
        topic.id,
        ErrorCode.INVALID_REQUEST,
        "The provided topic name maps to an ID that was already supplied.",
      );
    } else {
      targets.set(topic.id, name);
    }
  }
  const records: MetadataRecord[] = [];
  for (const [topicId, name] of targets) {
    if (duplicates.has(topicId)) continue;
    const error =
      protectedDeletionError(name, scope.state.configsOf(ConfigResource.topic, name)) ??
      indexDeletionError(name, () => hasTieredStorage(scope)) ??
      mutations.take(scope.state.topics.get(topicId)?.partitions.length ?? 0);
    if (error !== null) {
      addResult(name, topicId, error.code, error.message);
      continue;
    }
    records.push({ kind: "RemoveTopicRecord", version: 0, value: { topicId } });
    addResult(name, topicId, ErrorCode.NONE, null);
  }
  return { records, response: { responses } };
}

/** This controller may lack a config that the brokers have, so the topics count too. */
function hasTieredStorage({ options, state }: HandlerScope): boolean {
  const isTiered = (topic: string): boolean =>
    state.configsOf(ConfigResource.topic, topic).get("remote.storage.enable")?.trim().toLowerCase() === "true";
  return options.hasTieredStorage || [...state.topicsByName.keys()].some(isTiered);
}
