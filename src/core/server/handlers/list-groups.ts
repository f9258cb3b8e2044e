import { Apis } from "../../protocol/apis.js";
import { API_RULES } from "../../security/authorizer-rules.js";
import { isAuthorized } from "../front/access.js";
import { handler } from "../front/handler.js";

export const listGroups = handler({
  api: Apis.ListGroups,
  onBroker(request, scope) {
    const { statesFilter, typesFilter } = request.body;
    const { errorCode, groups } = scope.groups.list(statesFilter, typesFilter);
    const isVisible = ({ groupId }: { readonly groupId: string }): boolean =>
      isAuthorized(request, scope, API_RULES.ListGroups.group, groupId);
    request.respond({ errorCode, groups: scope.authorizer === null ? groups : groups.filter(isVisible) });
  },
});
