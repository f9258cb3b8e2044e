import { GROUP_COORDINATOR } from "../../metadata/coordinator-types.ts";
import { Apis } from "../../protocol/apis.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import { API_RULES } from "../../security/authorizer-rules.ts";
import { authorize } from "../front/access.ts";
import { handler } from "../front/handler.ts";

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
