import { type Acl, aclText, filterError, matchesAcl } from "../../metadata/acls.ts";
import { createAcls as decideCreation, deleteAcls as decideDeletion } from "../../metadata/controller/acls.ts";
import type { ApiError } from "../../metadata/controller/options.ts";
import { Apis } from "../../protocol/apis.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import type { DescribeAclsResponse } from "../../protocol/messages/29-describe-acls.ts";
import { elementSchema } from "../../protocol/schema.ts";
import { principalText } from "../../security/principal.ts";
import { handledByController } from "../controller/controller-decision.ts";
import { sharedHandler } from "../front/handler.ts";
import type { Request } from "../front/request.ts";
import type { ServerScope } from "../front/scope.ts";
import { respondInSlices } from "../front/sliced-response.ts";

type Resource = DescribeAclsResponse["resources"][number];

const RESOURCE = elementSchema(Apis.DescribeAcls.response, "resources");

/** DescribeAcls (key 29): returns the ACLs that match a filter, grouped by resource. */
export const describeAcls = sharedHandler({
  api: Apis.DescribeAcls,
  handle(request, scope) {
    if (scope.authorizer === null) {
      request.respondWithError(ErrorCode.SECURITY_DISABLED, "No Authorizer is configured on the broker");
      return;
    }
    const { resourceTypeFilter, resourceNameFilter, patternTypeFilter, ...rest } = request.body;
    const filter = {
      resourceType: resourceTypeFilter,
      resourceName: resourceNameFilter,
      patternType: patternTypeFilter,
      principal: rest.principalFilter,
      host: rest.hostFilter,
      operation: rest.operation,
      permissionType: rest.permissionType,
    };
    // 0 (UNKNOWN) is invalid in a filter, as in Apache Kafka.
    if ([filter.resourceType, filter.patternType, filter.operation, filter.permissionType].includes(0)) {
      request.respondWithError(ErrorCode.INVALID_REQUEST, filterError(filter) ?? undefined);
      return;
    }
    const resources = new Map<string, Resource>();
    respondInSlices(request, scope.ports.timers, function* (slices) {
      yield* slices.forEach(scope.image.acls.values(), (acl) => {
        if (matchesAcl(filter, acl)) addToResource(resources, acl);
        return 1;
      });
      const countAcls = (resource: Resource | null): number => resource?.acls.length ?? 0;
      return { resources: yield* slices.encode(RESOURCE, [...resources.values()], (each) => each, countAcls) };
    });
  },
});

function addToResource(resources: Map<string, Resource>, acl: Acl): void {
  const { resourceType, resourceName, patternType, principal, host, operation, permissionType } = acl;
  const key = `${resourceType}:${patternType}:${resourceName}`;
  let resource = resources.get(key);
  if (resource === undefined) {
    resource = { resourceType, resourceName, patternType, acls: [] };
    resources.set(key, resource);
  }
  resource.acls.push({ principal, host, operation, permissionType });
}

/** CreateAcls (key 30): adds ACLs and logs them. */
export const createAcls = handledByController(Apis.CreateAcls, decideCreation, {
  disabledError,
  isSplittable: true,
  restrict: (request, scope) => ({
    body: request.body,
    complete: (response) => {
      const created = request.body.creations.filter((_, i) => response.results?.[i]?.errorCode === ErrorCode.NONE);
      const acls = created.map(({ resourcePatternType: patternType, ...acl }) => ({ ...acl, patternType }));
      logChange("Created access control entries.", acls, request, scope);
      return response;
    },
  }),
});

/** DeleteAcls (key 31): deletes the ACLs that match a filter and logs them. */
export const deleteAcls = handledByController(Apis.DeleteAcls, decideDeletion, {
  disabledError,
  isSplittable: true,
  restrict: (request, scope) => ({
    body: request.body,
    complete: (response) => {
      const acls = (response.filterResults ?? []).flatMap(({ matchingAcls }) => (matchingAcls ?? []) as readonly Acl[]);
      logChange("Deleted access control entries.", acls, request, scope);
      return response;
    },
  }),
});

/** Maximum number of entries that one log line shows. */
const MAX_LOGGED_ENTRIES = 10;

/** Logs the client and the changed entries, so that administrators can audit permission changes. */
function logChange(
  message: string,
  acls: readonly Acl[],
  { caller }: Pick<Request, "caller">,
  { ports }: ServerScope,
): void {
  if (acls.length === 0) return;
  ports.logger.info(message, {
    principal: principalText(caller.principal),
    host: caller.host,
    count: acls.length,
    entries: acls.slice(0, MAX_LOGGED_ENTRIES).map(aclText).join("; "),
  });
}

function disabledError(_request: unknown, { authorizer }: ServerScope): ApiError | null {
  return authorizer === null ? { code: ErrorCode.SECURITY_DISABLED, message: "No Authorizer is configured." } : null;
}
