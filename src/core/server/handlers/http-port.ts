import { ACL_WILDCARD, AclOperation, AclResource, CLUSTER_NAME } from "../../metadata/acls.ts";
import type { BrokerCall } from "../front/private-call.ts";

/** Events name every topic and group, so a console with fewer rights must not find them by itself. */
export function respondWithHttpPort({ request, scope }: BrokerCall<"includeHttpPort">): void {
  const mayDescribe = (type: number, name: string): boolean =>
    scope.authorizer?.allows(request.caller, AclOperation.describe, type, name) ?? true;
  const seesAll =
    mayDescribe(AclResource.cluster, CLUSTER_NAME) &&
    mayDescribe(AclResource.group, ACL_WILDCARD) &&
    [ACL_WILDCARD, ...scope.image.topics.byName.keys()].every((name) => mayDescribe(AclResource.topic, name));
  request.respond({ httpPort: seesAll ? scope.config.http?.port : 0 });
}
