import { Apis } from "../../protocol/apis.ts";
import { elementSchema } from "../../protocol/schema.ts";
import { API_RULES } from "../../security/authorizer-rules.ts";
import { isAuthorized } from "../front/access.ts";
import { handler } from "../front/handler.ts";
import { respondInSlices } from "../front/sliced-response.ts";

const GROUP = elementSchema(Apis.ListGroups.response, "groups");

export const listGroups = handler({
  api: Apis.ListGroups,
  onBroker(request, scope) {
    const { statesFilter, typesFilter } = request.body;
    const { errorCode, groups } = scope.groups.list(statesFilter, typesFilter);
    respondInSlices(request, scope.ports.timers, function* (slices) {
      const listed = yield* slices.encode(GROUP, groups, (group) =>
        isAuthorized(request, scope, API_RULES.ListGroups.group, group.groupId) ? group : null,
      );
      return { errorCode, groups: listed };
    });
  },
});
