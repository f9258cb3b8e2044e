import { ZERO_UUID } from "../../base/uuid.ts";
import { isInternalTopic } from "../../metadata/coordinator-types.ts";
import type { TopicImage } from "../../metadata/image.ts";
import { topicNameError } from "../../metadata/topic-names.ts";
import { Apis, type ResponseOf } from "../../protocol/apis.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import type { EncodedElements } from "../../protocol/wire.ts";
import { API_RULES } from "../../security/authorizer-rules.ts";
import { isOwnSoftware } from "../clients/own-requests.ts";
import { authorize, isAuthorized } from "../front/access.ts";
import { handler } from "../front/handler.ts";
import type { Request } from "../front/request.ts";
import type { BrokerScope } from "../front/scope.ts";
import { releaseIfStranded } from "../front/stranded-client.ts";
import { clusterOperations, NO_OPERATIONS, topicOperations } from "./authorized-operations.ts";
import { brokersToReport, randomAliveBrokerId } from "./cluster-view.ts";
import type { MetadataTopic } from "./topic-view.ts";
import { TopicViews } from "./topic-views.ts";

type MetadataApi = typeof Apis.Metadata;

const RULES = API_RULES.Metadata;

/** First version in which topics can be requested by id. */
const TOPIC_IDS_FROM = 12;

export const metadata = handler({
  api: Apis.Metadata,
  onBroker(request, scope) {
    const { body, version } = request;
    if (version < TOPIC_IDS_FROM && body.topics?.some(({ name, topicId }) => name === null || topicId !== ZERO_UUID)) {
      request.respond(errorResponse(request, ErrorCode.INVALID_REQUEST));
      return;
    }
    // While all brokers are fenced, the response names no controller. Holdfast's tools go by that, but kafkajs fails.
    const isFenced = scope.image.cluster.brokers.get(scope.config.nodeId)?.fenced === true;
    if (isFenced && !isOwnSoftware(request.connection, request.clientId))
      scope.services.topicCreation.whenUnfenced(
        scope.image,
        request.wrapCallback(() => createAndRespond(request, scope)),
      );
    else createAndRespond(request, scope);
  },
});

function createAndRespond(request: Request<MetadataApi>, scope: BrokerScope): void {
  const denied = new Set<string>();
  const created = topicsToCreate(request, scope, denied);
  if (created.length === 0) {
    respond(request, scope, denied);
    return;
  }
  const { topicCreation } = scope.services;
  topicCreation.createFor(created, request as unknown as Request);
  topicCreation.whenCreated(
    created,
    scope.image,
    request.wrapCallback(() => respond(request, scope, denied)),
  );
}

/**
 * Responds to the request. `denied` contains the names of missing topics that the client may not
 * create.
 */
function respond(request: Request<MetadataApi>, scope: BrokerScope, denied: ReadonlySet<string>): void {
  const { body, version, caller } = request;
  const includesOperations = version >= 8 && version <= 10 && body.includeClusterAuthorizedOperations;
  request.respond({
    brokers: brokersToReport(scope.image, caller.listener, scope.config.nodeId),
    clusterId: scope.clusterId,
    controllerId: randomAliveBrokerId(scope.image, scope.ports.random),
    topics: describeTopics(request, scope, denied),
    clusterAuthorizedOperations: includesOperations ? clusterOperations(request, scope) : NO_OPERATIONS,
  });
  releaseIfStranded(request.connection, scope, () => requestedTopics(request, scope));
}

function requestedTopics({ body }: Request<MetadataApi>, { image: { topics } }: BrokerScope): TopicImage[] {
  if (body.topics === null) return [...topics.byName.values()];
  return body.topics.flatMap(({ name, topicId }) => topics.byId.get(topicId) ?? topics.byName.get(name ?? "") ?? []);
}

/**
 * Returns the names of missing topics that the client may create. Adds the names of missing topics
 * that the client may describe but not create to `denied`.
 */
function topicsToCreate(request: Request<MetadataApi>, scope: BrokerScope, denied: Set<string>): string[] {
  const { body } = request;
  const names = new Set<string>();
  if (body.topics === null || !body.allowAutoTopicCreation) return [];
  const { byName } = scope.image.topics;
  for (const { name, topicId } of body.topics) {
    // If topics are requested by id, names are ignored.
    if (topicId !== ZERO_UUID) return [];
    if (name !== null && !byName.has(name) && topicNameError(name) === null) names.add(name);
  }
  if (names.size === 0 || !scope.config.boolean("auto.create.topics.enable")) return [];
  const visible = [...names].filter((name) => isAuthorized(request, scope, RULES.topic, name));
  for (const name of visible) if (!authorize(request, scope, RULES.creation, name)) denied.add(name);
  return visible.filter((name) => !denied.has(name));
}

function errorResponse(request: Request<MetadataApi>, errorCode: number): Partial<ResponseOf<MetadataApi>> {
  const topics = (request.body.topics ?? []).map(({ name, topicId }) => ({
    ...topicError(errorCode, name ?? "", topicId),
    isInternal: false,
  }));
  return { errorCode, topics };
}

function describeTopics(
  request: Request<MetadataApi>,
  scope: BrokerScope,
  denied: ReadonlySet<string>,
): readonly MetadataTopic[] | EncodedElements {
  const { body, version } = request;
  const { topics: images } = scope.image;
  const includesOperations = version >= 8 && body.includeTopicAuthorizedOperations;
  const operationsOf = (name: string): number =>
    includesOperations ? topicOperations(request, scope, name) : NO_OPERATIONS;
  const views = new TopicViews(request, scope, operationsOf);
  if (body.topics === null || (version === 0 && body.topics.length === 0)) {
    const { unlistedTopics } = request;
    if (scope.authorizer === null && unlistedTopics === null)
      return scope.services.encodedTopics.encodeAll(views.viewFor(""));
    const all = [...images.byName.values()].filter(({ name }) => !unlistedTopics?.has(name));
    return views.describe(all.filter(({ name }) => isAuthorized(request, scope, RULES.topic, name)));
  }
  const found: TopicImage[] = [];
  const errors: MetadataTopic[] = [];
  const hidden: MetadataTopic[] = [];
  const ids = new Set<string>();
  for (const { topicId } of body.topics) if (topicId !== ZERO_UUID) ids.add(topicId);
  for (const id of ids) {
    const topic = images.byId.get(id);
    if (topic === undefined) errors.push(topicError(ErrorCode.UNKNOWN_TOPIC_ID, null, id));
    else if (authorize(request, scope, RULES.topic, topic.name)) found.push(topic);
    else hidden.push(topicError(ErrorCode.TOPIC_AUTHORIZATION_FAILED, null, id));
  }
  // If topics are requested by id, names are ignored.
  const names = new Set<string>();
  if (ids.size === 0) for (const { name } of body.topics) if (name !== null) names.add(name);
  for (const name of names) {
    if (!authorize(request, scope, RULES.topic, name)) {
      // The response must not reveal whether the topic exists.
      hidden.push({ ...topicError(ErrorCode.TOPIC_AUTHORIZATION_FAILED, name, ZERO_UUID), isInternal: false });
      continue;
    }
    const topic = images.byName.get(name);
    if (topic !== undefined) {
      found.push(topic);
    } else if (denied.has(name)) {
      hidden.push(topicError(ErrorCode.TOPIC_AUTHORIZATION_FAILED, name, ZERO_UUID));
    } else {
      scope.services.clientFailures.onTopicFailure(request, "topic-missing", name);
      const isValid = topicNameError(name) === null;
      const error = isValid ? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION : ErrorCode.INVALID_TOPIC_EXCEPTION;
      errors.push({ ...topicError(error, name, ZERO_UUID), topicAuthorizedOperations: operationsOf(name) });
    }
  }
  return views.describe(found, [...errors, ...hidden]);
}

function topicError(errorCode: number, name: string | null, topicId: string): MetadataTopic {
  return {
    errorCode,
    name,
    topicId,
    isInternal: name !== null && isInternalTopic(name),
    partitions: [],
    topicAuthorizedOperations: NO_OPERATIONS,
  };
}
