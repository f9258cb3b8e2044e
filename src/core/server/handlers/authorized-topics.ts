import { repeatedValues } from "../../base/repeats.ts";
import { type Uuid, ZERO_UUID } from "../../base/uuid.ts";
import { METADATA_TOPIC } from "../../metadata/topic-names.ts";
import type { Apis } from "../../protocol/apis.ts";
import { ErrorCode, errorMessage } from "../../protocol/errors.ts";
import type { Input } from "../../protocol/schema.ts";
import { API_RULES } from "../../security/authorizer-rules.ts";
import type { Restriction } from "../controller/controller-decision.ts";
import { authorize, isAuthorized } from "../front/access.ts";
import type { Request } from "../front/request.ts";
import type { ControllerScope } from "../front/scope.ts";

// Splits the topics of a controller request into authorized and unauthorized ones. Duplicate topics
// are left to the controller, which rejects them.

const DENIED = ErrorCode.TOPIC_AUTHORIZATION_FAILED;

type CreateResult = NonNullable<Input<typeof Apis.CreateTopics.response>["topics"]>[number];
type DeleteResult = NonNullable<Input<typeof Apis.DeleteTopics.response>["responses"]>[number];

function uniqueNames<T extends string | null>(names: readonly T[]): Set<T> {
  const repeated = repeatedValues(names);
  return new Set(names.filter((name) => !repeated.has(name)));
}

export function restrictCreation(
  request: Request<typeof Apis.CreateTopics>,
  scope: ControllerScope,
): Restriction<typeof Apis.CreateTopics> {
  const { body } = request;
  const rules = API_RULES.CreateTopics;
  const denied = new Set<string>();
  for (const name of uniqueNames(body.topics.map((topic) => topic.name))) {
    if (name !== METADATA_TOPIC && !authorize(request, scope, rules.topic, name)) denied.add(name);
  }
  const withoutHiddenConfigs = (topic: CreateResult): CreateResult => {
    const isHidden =
      topic.errorCode === ErrorCode.NONE && !isAuthorized(request, scope, rules.configs, topic.name ?? "");
    if (!isHidden) return topic;
    return { ...topic, topicConfigErrorCode: DENIED, numPartitions: -1, replicationFactor: -1, configs: null };
  };
  return {
    body: { ...body, topics: body.topics.filter(({ name }) => !denied.has(name)) },
    complete: ({ topics = [] }) => ({
      topics: [...topics.map(withoutHiddenConfigs), ...Array.from(denied, (name) => ({ name, errorCode: DENIED }))],
    }),
  };
}

export function restrictPartitionCreation(
  request: Request<typeof Apis.CreatePartitions>,
  scope: ControllerScope,
): Restriction<typeof Apis.CreatePartitions> {
  const { body } = request;
  const denied = new Set<string>();
  for (const name of uniqueNames(body.topics.map((topic) => topic.name))) {
    if (!authorize(request, scope, API_RULES.CreatePartitions.topic, name)) denied.add(name);
  }
  return {
    body: { ...body, topics: body.topics.filter(({ name }) => !denied.has(name)) },
    complete: ({ results = [] }) => ({
      results: [...results, ...Array.from(denied, (name) => ({ name, errorCode: DENIED }))],
    }),
  };
}

export function restrictDeletion(
  request: Request<typeof Apis.DeleteTopics>,
  scope: ControllerScope,
): Restriction<typeof Apis.DeleteTopics> {
  const { body } = request;
  const rules = API_RULES.DeleteTopics;
  const state = scope.controller.state;
  const rejected: DeleteResult[] = [];
  const reject = (name: string | null, topicId: Uuid, errorCode: number): void => {
    rejected.push({ name, topicId, errorCode, errorMessage: errorMessage(errorCode) });
  };
  // A missing topic is rejected here, because another request may create it before the controller
  // handles this request.
  const mayDeleteId = (id: Uuid): boolean => {
    const name = state?.topics.get(id)?.name;
    if (name !== undefined && authorize(request, scope, rules.topic, name)) return true;
    if (name === undefined) reject(null, id, ErrorCode.UNKNOWN_TOPIC_ID);
    else reject(isAuthorized(request, scope, rules.name, name) ? name : null, id, DENIED);
    return false;
  };
  const mayDeleteName = (name: string): boolean => {
    const exists = state?.topicsByName.has(name) === true;
    if (exists && authorize(request, scope, rules.topic, name)) return true;
    reject(
      name,
      ZERO_UUID,
      exists || !isAuthorized(request, scope, rules.name, name) ? DENIED : ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
    );
    return false;
  };
  const byName = body.topics.filter(({ topicId }) => topicId === ZERO_UUID).map(({ name }) => name);
  const names = uniqueNames([...body.topicNames, ...byName]);
  const ids = uniqueNames(body.topics.filter(({ name }) => name === null).map(({ topicId }) => topicId));
  const isAllowed = (name: string | null, id: Uuid): boolean => {
    if (name !== null && id === ZERO_UUID && names.has(name)) return mayDeleteName(name);
    return name !== null || id === ZERO_UUID || !ids.has(id) || mayDeleteId(id);
  };
  return {
    body: {
      ...body,
      topicNames: body.topicNames.filter((name) => isAllowed(name, ZERO_UUID)),
      topics: body.topics.filter(({ name, topicId }) => isAllowed(name, topicId)),
    },
    complete: ({ responses = [] }) => ({ responses: [...responses, ...rejected] }),
  };
}
