import { type DescribedShareGroup, describeShareGroup } from "../../../groups/share/description.ts";
import type { ShareHeartbeatResponse } from "../../../groups/share/share-groups.ts";
import { GROUP_COORDINATOR } from "../../../metadata/coordinator-types.ts";
import { Apis } from "../../../protocol/apis.ts";
import { ErrorCode } from "../../../protocol/errors.ts";
import { API_RULES } from "../../../security/authorizer-rules.ts";
import { supportsShareGroups } from "../../../shares/shares.ts";
import { authorize, isAuthorized } from "../../front/access.ts";
import { handler } from "../../front/handler.ts";
import { groupOperations } from "../authorized-operations.ts";
import { groupClient } from "../group-client.ts";
import { DISABLED, memberIdRejection } from "./request-checks.ts";

export const shareGroupHeartbeat = handler({
  api: Apis.ShareGroupHeartbeat,
  coordinator: GROUP_COORDINATOR,
  onBroker(request, scope) {
    const { memberId, subscribedTopicNames } = request.body;
    const mayDescribe = (topic: string) => authorize(request, scope, API_RULES.ShareGroupHeartbeat.topic, topic);
    const rejection = supportsShareGroups(scope.image) ? memberIdRejection(memberId) : DISABLED;
    if (rejection !== null) request.respond(rejection);
    else if (!(subscribedTopicNames ?? []).every(mayDescribe)) {
      request.respond({ errorCode: ErrorCode.TOPIC_AUTHORIZATION_FAILED });
    } else {
      const reply = request.wrapCallback((response: ShareHeartbeatResponse) => request.respond(response));
      scope.shares.groups.heartbeat(groupClient(request), request.body, reply);
    }
  },
});

export const shareGroupDescribe = handler({
  api: Apis.ShareGroupDescribe,
  coordinator: GROUP_COORDINATOR,
  onBroker(request, scope) {
    const rules = API_RULES.ShareGroupDescribe;
    const groups = request.body.groupIds.map((groupId): DescribedShareGroup => {
      if (!supportsShareGroups(scope.image)) return { groupId, ...DISABLED };
      if (!authorize(request, scope, rules.group, groupId))
        return { groupId, errorCode: ErrorCode.GROUP_AUTHORIZATION_FAILED };
      const found = groupId === "" ? ErrorCode.INVALID_GROUP_ID : scope.groups.find(groupId);
      if (typeof found === "number") return { groupId, errorCode: found };
      const group = describeShareGroup(found, groupId, scope.image.topics);
      const topics = (group.members ?? []).flatMap(({ assignment }) => assignment?.topicPartitions ?? []);
      if (!topics.every(({ topicName = "" }) => isAuthorized(request, scope, rules.topic, topicName))) {
        const errorMessage = "The client may not describe all topics of this group.";
        return { groupId, errorCode: ErrorCode.TOPIC_AUTHORIZATION_FAILED, errorMessage };
      }
      if (group.errorCode || !request.body.includeAuthorizedOperations) return group;
      return { ...group, authorizedOperations: groupOperations(request, scope, groupId) };
    });
    request.respond({ groups });
  },
});
