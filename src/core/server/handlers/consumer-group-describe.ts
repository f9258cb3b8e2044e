import { GROUP_COORDINATOR } from "../../metadata/coordinator-types.ts";
import { Apis } from "../../protocol/apis.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import type { ElementOf, Input } from "../../protocol/schema.ts";
import { elementSchema } from "../../protocol/schema.ts";
import { API_RULES } from "../../security/authorizer-rules.ts";
import { authorize, isAuthorized } from "../front/access.ts";
import { handler } from "../front/handler.ts";
import { respondInSlices } from "../front/sliced-response.ts";
import { groupOperations } from "./authorized-operations.ts";
import { encodeGroups } from "./described-groups.ts";
import { supportsConsumerGroups } from "./group-features.ts";

type Group = ElementOf<Input<typeof Apis.ConsumerGroupDescribe.response>["groups"]>;

const GROUP = elementSchema(Apis.ConsumerGroupDescribe.response, "groups");
const RULES = API_RULES.ConsumerGroupDescribe;

export const consumerGroupDescribe = handler({
  api: Apis.ConsumerGroupDescribe,
  coordinator: GROUP_COORDINATOR,
  onBroker(request, scope) {
    const { groupIds, includeAuthorizedOperations } = request.body;
    const reject = (groupId: string): Group | null => {
      if (!supportsConsumerGroups(scope)) return { groupId, errorCode: ErrorCode.UNSUPPORTED_VERSION };
      return authorize(request, scope, RULES.group, groupId)
        ? null
        : { groupId, errorCode: ErrorCode.GROUP_AUTHORIZATION_FAILED };
    };
    const isVisible = (topic: string): boolean => isAuthorized(request, scope, RULES.topic, topic);
    const describe = (groupId: string): Group => {
      const [group] = scope.groups.describeConsumerGroups([groupId]);
      if (group.errorCode) return group;
      if (scope.authorizer !== null && !assignedTopics(group).every(isVisible)) {
        const errorMessage = "The client may not describe all topics of this group.";
        return { groupId, errorCode: ErrorCode.TOPIC_AUTHORIZATION_FAILED, errorMessage };
      }
      if (!includeAuthorizedOperations) return group;
      return { ...group, authorizedOperations: groupOperations(request, scope, groupId) };
    };
    respondInSlices(request, scope.ports.timers, function* (slices) {
      return { groups: yield* encodeGroups(slices, GROUP, groupIds, reject, describe) };
    });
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
