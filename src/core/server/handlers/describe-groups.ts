import { errorDescription } from "../../groups/group-description.js";
import { GROUP_COORDINATOR } from "../../metadata/coordinator-types.js";
import { Apis } from "../../protocol/apis.js";
import { ErrorCode } from "../../protocol/errors.js";
import { API_RULES } from "../../security/authorizer-rules.js";
import { authorize } from "../front/access.js";
import { handler } from "../front/handler.js";
import { groupOperations } from "./authorized-operations.js";

const OPERATIONS_VERSION = 3;
const MESSAGE_VERSION = 6;

export const describeGroups = handler({
  api: Apis.DescribeGroups,
  coordinator: GROUP_COORDINATOR,
  onBroker(request, scope) {
    const { version, body } = request;
    const allowed: string[] = [];
    const denied: string[] = [];
    for (const groupId of body.groups) {
      (authorize(request, scope, API_RULES.DescribeGroups.group, groupId) ? allowed : denied).push(groupId);
    }
    const groups = [
      ...denied.map((groupId) => errorDescription(groupId, ErrorCode.GROUP_AUTHORIZATION_FAILED)),
      ...scope.groups.describe(allowed, version),
    ];
    const includesOperations = version >= OPERATIONS_VERSION && body.includeAuthorizedOperations;
    request.respond({
      groups: groups.map((group) => ({
        ...group,
        members: [...group.members],
        errorMessage: version >= MESSAGE_VERSION ? group.errorMessage : null,
        ...(includesOperations && group.errorCode === 0
          ? { authorizedOperations: groupOperations(request, scope, group.groupId) }
          : {}),
      })),
    });
  },
});
