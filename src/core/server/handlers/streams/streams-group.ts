import { Rejection } from "../../../groups/modern/rejection.ts";
import { type DescribedStreamsGroup, describeStreamsGroup } from "../../../groups/streams/description.ts";
import { StreamsGroup } from "../../../groups/streams/group.ts";
import { heartbeatRejection, topicNamesRejection } from "../../../groups/streams/request-checks.ts";
import { StatusCode, summarizeTopics } from "../../../groups/streams/status.ts";
import {
  type HeartbeatOutcome,
  StreamsGroups,
  type StreamsHeartbeatResponse,
} from "../../../groups/streams/streams-groups.ts";
import { topicsOf } from "../../../groups/streams/topology.ts";
import { GROUP_COORDINATOR } from "../../../metadata/coordinator-types.ts";
import { STREAMS_VERSION } from "../../../metadata/feature-levels.ts";
import { Apis } from "../../../protocol/apis.ts";
import { ErrorCode } from "../../../protocol/errors.ts";
import { API_RULES } from "../../../security/authorizer-rules.ts";
import { authorize, isAuthorized } from "../../front/access.ts";
import { type Handler, handler } from "../../front/handler.ts";
import type { Request } from "../../front/request.ts";
import type { BrokerScope } from "../../front/scope.ts";
import { groupOperations } from "../authorized-operations.ts";
import { groupClient } from "../group-client.ts";

type HeartbeatRequest = Request<typeof Apis.StreamsGroupHeartbeat>;

const DESCRIPTION_NOT_STORED = 1;

export const streamsGroupHeartbeat: Handler = handler({
  api: Apis.StreamsGroupHeartbeat,
  coordinator: GROUP_COORDINATOR,
  onBroker(request, scope) {
    const { body, version } = request;
    const topics = body.topology === null ? [] : [...topicsOf(body.topology)];
    const mayDescribe = (topic: string) => authorize(request, scope, API_RULES.StreamsGroupHeartbeat.topic, topic);
    const rejection =
      disabledRejection(scope) ??
      topicNamesRejection(topics) ??
      (topics.every(mayDescribe) ? heartbeatRejection(body) : { errorCode: ErrorCode.TOPIC_AUTHORIZATION_FAILED });
    if (rejection !== null) {
      request.respond(rejection);
      return;
    }
    let outcome: HeartbeatOutcome;
    scope.groups.writeIfCurrent(
      body.groupId,
      (shard) => {
        outcome = shard.manager(StreamsGroups).heartbeat(groupClient(request), body, version);
        return outcome.result;
      },
      request.wrapCallback(() => request.respond(createMissingTopics(request, scope, outcome))),
      request.wrapCallback((errorCode: number) => request.respond({ errorCode })),
    );
  },
});

export const streamsGroupDescribe: Handler = handler({
  api: Apis.StreamsGroupDescribe,
  coordinator: GROUP_COORDINATOR,
  onBroker(request, scope) {
    const rules = API_RULES.StreamsGroupDescribe;
    const disabled = disabledRejection(scope);
    const groups = request.body.groupIds.map((groupId): DescribedStreamsGroup => {
      if (disabled !== null) return { groupId, ...disabled };
      if (!authorize(request, scope, rules.group, groupId))
        return { groupId, errorCode: ErrorCode.GROUP_AUTHORIZATION_FAILED };
      const found = groupId === "" ? ErrorCode.INVALID_GROUP_ID : scope.groups.find(groupId);
      if (typeof found === "number") return { groupId, errorCode: found };
      const topics = found instanceof StreamsGroup ? [...topicsOf(found.topology)] : [];
      if (!topics.every((topic) => isAuthorized(request, scope, rules.topic, topic))) {
        const errorMessage = "The client may not describe all topics of this group.";
        return { groupId, errorCode: ErrorCode.TOPIC_AUTHORIZATION_FAILED, errorMessage };
      }
      const group = describeStreamsGroup(found, groupId, scope.image.topics);
      if (group.errorCode) return group;
      const { includeAuthorizedOperations, includeTopologyDescription } = request.body;
      return {
        ...group,
        ...(includeAuthorizedOperations && { authorizedOperations: groupOperations(request, scope, groupId) }),
        ...(includeTopologyDescription && { topologyDescriptionStatus: DESCRIPTION_NOT_STORED }),
      };
    });
    request.respond({ groups });
  },
});

/** Responds like Apache Kafka without a plugin for the descriptions. No heartbeat asks a client to send one. */
export const streamsGroupTopologyDescriptionUpdate: Handler = handler({
  api: Apis.StreamsGroupTopologyDescriptionUpdate,
  onBroker(request, scope) {
    const message = "The broker has no streams group topology description plugin configured.";
    request.respond(disabledRejection(scope) ?? new Rejection(ErrorCode.UNSUPPORTED_VERSION, message));
  },
});

function disabledRejection({ image, config }: BrokerScope): Rejection | null {
  const disabled = (remedy: string) =>
    new Rejection(ErrorCode.UNSUPPORTED_VERSION, `Streams groups are not enabled. ${remedy}`);
  if ((image.features.finalized.get(STREAMS_VERSION) ?? 0) < 1)
    return disabled(`Upgrade the feature ${STREAMS_VERSION} to 1.`);
  const isListed = config.list("group.coordinator.rebalance.protocols").includes("streams");
  return isListed ? null : disabled("Add streams to group.coordinator.rebalance.protocols.");
}

/** Starts creating the group's internal topics. Returns the response, whose status says what prevents that. */
function createMissingTopics(
  request: HeartbeatRequest,
  scope: BrokerScope,
  { response, missingTopics }: HeartbeatOutcome,
): StreamsHeartbeatResponse {
  if (missingTopics.length === 0) return response;
  const rule = API_RULES.StreamsGroupHeartbeat.creation;
  const denied = new Set(
    missingTopics.map(({ name }) => name).filter((name) => !authorize(request, scope, rule, name)),
  );
  const allowed = missingTopics.filter(({ name }) => !denied.has(name));
  const backoffMs = 2 * (response.heartbeatIntervalMs ?? 0);
  const failed = scope.services.streamsTopics.create(allowed, request as unknown as Request, backoffMs);
  const obstacles =
    (denied.size > 0 ? `; Unauthorized to CREATE on topics ${summarizeTopics([...denied])}.` : "") +
    (failed.length > 0 ? `; Creation failed: ${summarizeTopics(failed)}.` : "");
  const status = response.status?.map((each) =>
    each.statusCode === StatusCode.missingInternalTopics
      ? { ...each, statusDetail: `${each.statusDetail}${obstacles}` }
      : each,
  );
  return { ...response, status };
}
