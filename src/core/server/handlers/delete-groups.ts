import { GROUP_COORDINATOR } from "../../metadata/coordinator-types.js";
import { Apis } from "../../protocol/apis.js";
import { ErrorCode } from "../../protocol/errors.js";
import { API_RULES } from "../../security/authorizer-rules.js";
import { authorize } from "../front/access.js";
import { handler } from "../front/handler.js";

export const deleteGroups = handler({
  api: Apis.DeleteGroups,
  coordinator: GROUP_COORDINATOR,
  onBroker(request, scope) {
    const all = [...new Set(request.body.groupsNames)];
    const names = all.filter((groupId) => authorize(request, scope, API_RULES.DeleteGroups.group, groupId));
    const allowed = new Set(names);
    const denied = all
      .filter((groupId) => !allowed.has(groupId))
      .map((groupId) => ({ groupId, errorCode: ErrorCode.GROUP_AUTHORIZATION_FAILED }));
    const respond = (errorOf: (groupId: string) => number) =>
      request.respond({
        results: [...names.map((groupId) => ({ groupId, errorCode: errorOf(groupId) })), ...denied],
      });
    const deleteOthers = (failed: ReadonlyMap<string, number>) =>
      scope.groups.deleteGroups(
        names.filter((groupId) => !failed.has(groupId)),
        request.wrapCallback((errors) => respond((id) => failed.get(id) ?? errors.get(id) ?? ErrorCode.NONE)),
      );
    scope.shares.groups.deleteState(names, request.wrapCallback(deleteOthers));
  },
});
