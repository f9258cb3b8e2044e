import { AclOperation, AclResource, CLUSTER_NAME } from "../../metadata/acls.ts";
import type { Request } from "../front/request.ts";
import type { ServerScope } from "../front/scope.ts";

const { read, write, create, delete: remove, alter, describe } = AclOperation;
const { clusterAction, describeConfigs, alterConfigs, idempotentWrite } = AclOperation;

/** Returns the operations as a bit field, which is the format used in responses. */
function bits(...operations: readonly number[]): number {
  return operations.reduce((all, operation) => all | (1 << operation), 0);
}

// The operations that Kafka defines for each type of resource.
export const TOPIC_OPERATIONS = bits(read, write, create, describe, remove, alter, describeConfigs, alterConfigs);
const GROUP_OPERATIONS = bits(read, describe, remove, describeConfigs, alterConfigs);
const CLUSTER_OPERATIONS = bits(create, clusterAction, describeConfigs, alterConfigs, idempotentWrite, alter, describe);
/** Value returned if the client did not request the authorized operations. */
export const NO_OPERATIONS = -2147483648;

type RequestWithCaller = Pick<Request, "caller">;

/** Returns the operations that the client may perform on the topic. */
export function topicOperations({ caller }: RequestWithCaller, { authorizer }: ServerScope, topic: string): number {
  if (authorizer === null) return TOPIC_OPERATIONS;
  return TOPIC_OPERATIONS & authorizer.allowedOperations(caller, AclResource.topic, topic);
}

/** Returns the operations that the client may perform on the group. */
export function groupOperations({ caller }: RequestWithCaller, { authorizer }: ServerScope, groupId: string): number {
  if (authorizer === null) return GROUP_OPERATIONS;
  return GROUP_OPERATIONS & authorizer.allowedOperations(caller, AclResource.group, groupId);
}

/**
 * Returns the operations that the client may perform on the cluster; none if the client may not
 * describe the cluster.
 */
export function clusterOperations({ caller }: RequestWithCaller, { authorizer }: ServerScope): number {
  if (authorizer === null) return CLUSTER_OPERATIONS;
  const allowed = authorizer.allowedOperations(caller, AclResource.cluster, CLUSTER_NAME);
  return (allowed & bits(describe)) === 0 ? 0 : CLUSTER_OPERATIONS & allowed;
}
