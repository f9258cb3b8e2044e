import { AclOperation, AclResource, CLUSTER_NAME } from "../../metadata/acls.ts";
import { principalText } from "../../security/principal.ts";
import type { BrokerCall } from "../front/private-call.ts";

/** Responds with the applications that are in trouble, as far as the caller may describe them. */
export function respondWithApplications({
  request,
  scope,
}: BrokerCall<"includeApplications" | "includeBriefFailures">): void {
  const { groupWatch } = scope;
  const { clientFailures } = scope.services;
  const may = (operation: "describe" | "read", type: number, name: string): boolean =>
    scope.authorizer?.allows(request.caller, AclOperation[operation], type, name) ?? true;
  const seesClients = may("describe", AclResource.cluster, CLUSTER_NAME);
  const failures = clientFailures.incidents(request.body.includeBriefFailures).flatMap((each) => {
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
  const groups = (scope.replicas.followers.isIsolated ? [] : groupWatch.verdicts()).flatMap((verdict) => {
    if (!may("describe", AclResource.group, verdict.groupId)) return [];
    const partitions = verdict.partitions
      .filter(({ topic }) => may("describe", AclResource.topic, topic))
      .map((each) => ({
        ...each,
        waitedMs: Math.round(each.waitedMs),
        patienceMs: Math.round(each.patienceMs),
        mayRead: may("read", AclResource.topic, each.topic),
      }));
    // Evictions are evidence even without a partition.
    if (partitions.length === 0 && verdict.cause !== "evicted") return [];
    return { ...verdict, lastedMs: Math.round(verdict.lastedMs), partitions };
  });
  request.respond({ applications: { failures, groups, omitsGroups: groupWatch.isFull } });
}

/** Responds to a group coordinator that has no replica of these partitions. */
export function respondWithBounds({ request, order, scope }: BrokerCall<"boundsOf">): void {
  const bounds = order.topics.flatMap(({ topic, partitions }) =>
    partitions.map(({ partition, isLate }) => scope.watchedLogs.localBoundsOf(topic, partition, isLate)),
  );
  request.respond({ bounds });
}
