import { GROUP_COORDINATOR } from "../../metadata/coordinator-types.js";
import { Apis } from "../../protocol/apis.js";
import { ErrorCode } from "../../protocol/errors.js";
import type { Input } from "../../protocol/schema.js";
import { API_RULES } from "../../security/authorizer-rules.js";
import { authorize, isAuthorized } from "../front/access.js";
import { handler } from "../front/handler.js";
import { groupOperations } from "./authorized-operations.js";
import { supportsConsumerGroups } from "./group-features.js";

type Group = NonNullable<Input<typeof Apis.ConsumerGroupDescribe.response>["groups"]>[number];

const RULES = API_RULES.ConsumerGroupDescribe;

export const consumerGroupDescribe = handler({
  api: Apis.ConsumerGroupDescribe,
  coordinator: GROUP_COORDINATOR,
  onBroker(request, scope) {
    const { groupIds, includeAuthorizedOperations } = request.body;
    const failed = (ids: readonly string[], errorCode: number): Group[] =>
      ids.map((groupId) => ({ groupId, errorCode }));
    const allowed: string[] = [];
    const denied: string[] = [];
    const isSupported = supportsConsumerGroups(scope);
    for (const id of groupIds) {
      (!isSupported || authorize(request, scope, RULES.group, id) ? allowed : denied).push(id);
    }
    const groups: readonly Group[] = isSupported
      ? scope.groups.describeConsumerGroups(allowed)
      : failed(allowed, ErrorCode.UNSUPPORTED_VERSION);
    const isVisible = (topic: string): boolean => isAuthorized(request, scope, RULES.topic, topic);
    const visible = groups.map((group): Group => {
      if (group.errorCode) return group;
      if (scope.authorizer !== null && !assignedTopics(group).every(isVisible)) {
        const errorMessage = "The client may not describe all topics of this group.";
        return { groupId: group.groupId, errorCode: ErrorCode.TOPIC_AUTHORIZATION_FAILED, errorMessage };
      }
      if (!includeAuthorizedOperations) return group;
      return { ...group, authorizedOperations: groupOperations(request, scope, group.groupId ?? "") };
    });
    request.respond({ groups: [...failed(denied, ErrorCode.GROUP_AUTHORIZATION_FAILED), ...visible] });
  },
});

/** Returns the names of all topics in any member's current or target assignment. */
function assignedTopics({ members = [] }: Group): string[] {
  return members.flatMap(({ assignment, targetAssignment }) =>
    [assignment, targetAssignment].flatMap((each) =>
      (each?.topicPartitions ?? []).map(({ topicName }) => topicName ?? ""),
    ),
  );
}
