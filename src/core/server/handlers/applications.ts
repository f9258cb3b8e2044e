import { AclOperation, AclResource, CLUSTER_NAME } from "../../metadata/acls.js";
import { principalText } from "../../security/principal.js";
import type { BrokerCall } from "../front/private-call.js";

/** Responds with the applications that are in trouble, as far as the caller may describe them. */
export function respondWithApplications({ request, scope }: BrokerCall<"includeApplications">): void {
  const { clientFailures, groupWatch } = scope.services;
  const may = (operation: "describe" | "read", type: number, name: string): boolean =>
    scope.authorizer?.allows(request.caller, AclOperation[operation], type, name) ?? true;
  const seesClients = may("describe", AclResource.cluster, CLUSTER_NAME);
  const failures = clientFailures.incidents().flatMap((each) => {
    const { resourceType, resource, user } = each;
    const isOwn = user === principalText(request.caller.principal);
    const seesResource = may("describe", resourceType, resource);
    if (!seesResource && !isOwn) return [];
    const seesDetail = seesResource && (resourceType !== AclResource.topic || may("read", resourceType, resource));
    return {
      ...each,
      ...(seesClients ? {} : { user: isOwn ? user : "", host: "", clientId: "" }),
      resource: seesResource ? resource : "",
      detail: seesDetail ? each.detail : "",
    };
  });
  // An isolated coordinator may have been replaced, and then sees none of the commits.
  const groups = (scope.replicas.followers.isIsolated ? [] : groupWatch.overdue(scope))
    .filter(({ groupId }) => may("describe", AclResource.group, groupId))
    .map(({ groupId, partitions }) => ({
      groupId,
      partitions: partitions
        .filter(({ topic }) => may("describe", AclResource.topic, topic))
        .map((each) => ({ ...each, mayRead: may("read", AclResource.topic, each.topic) })),
    }))
    .filter(({ partitions }) => partitions.length > 0);
  request.respond({ applications: { failures, groups, omitsGroups: groupWatch.isFull } });
}
