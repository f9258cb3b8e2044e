import { type DescribedGroup, errorDescription } from "../../groups/group-description.ts";
import { GROUP_COORDINATOR } from "../../metadata/coordinator-types.ts";
import { Apis } from "../../protocol/apis.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import { elementSchema } from "../../protocol/schema.ts";
import { API_RULES } from "../../security/authorizer-rules.ts";
import { authorize } from "../front/access.ts";
import { handler } from "../front/handler.ts";
import { respondInSlices } from "../front/sliced-response.ts";
import { groupOperations } from "./authorized-operations.ts";
import { encodeGroups } from "./described-groups.ts";

const GROUP = elementSchema(Apis.DescribeGroups.response, "groups");
const OPERATIONS_VERSION = 3;
const MESSAGE_VERSION = 6;

export const describeGroups = handler({
  api: Apis.DescribeGroups,
  coordinator: GROUP_COORDINATOR,
  onBroker(request, scope) {
    const { version, body } = request;
    const includesOperations = version >= OPERATIONS_VERSION && body.includeAuthorizedOperations;
    const complete = (group: DescribedGroup): DescribedGroup => ({
      ...group,
      errorMessage: version >= MESSAGE_VERSION ? group.errorMessage : null,
      ...(includesOperations && group.errorCode === 0
        ? { authorizedOperations: groupOperations(request, scope, group.groupId) }
        : {}),
    });
    const reject = (groupId: string): DescribedGroup | null =>
      authorize(request, scope, API_RULES.DescribeGroups.group, groupId)
        ? null
        : complete(errorDescription(groupId, ErrorCode.GROUP_AUTHORIZATION_FAILED));
    const describe = (groupId: string): DescribedGroup => complete(scope.groups.describe([groupId], version)[0]);
    respondInSlices(request, scope.ports.timers, function* (slices) {
      return { groups: yield* encodeGroups(slices, GROUP, body.groups, reject, describe) };
    });
  },
});
