import { EVERY_USER, EVERYONE, type Readers } from "../base/new-readers.ts";
import type { AccessControlEntryRecord } from "./records.ts";

// The ids below come from Apache Kafka's protocol. "Any" and "match" occur only in filters.

/** Ids of Kafka's ResourceType. */
export const AclResource = {
  any: 1,
  topic: 2,
  group: 3,
  cluster: 4,
  transactionalId: 5,
  delegationToken: 6,
  user: 7,
} as const;

/** Ids of Kafka's PatternType. */
export const AclPattern = { any: 1, match: 2, literal: 3, prefixed: 4 } as const;

/** Ids of Kafka's AclOperation. */
export const AclOperation = {
  any: 1,
  all: 2,
  read: 3,
  write: 4,
  create: 5,
  delete: 6,
  alter: 7,
  describe: 8,
  clusterAction: 9,
  describeConfigs: 10,
  alterConfigs: 11,
  idempotentWrite: 12,
  createTokens: 13,
  describeTokens: 14,
  twoPhaseCommit: 15,
} as const;

/** Ids of Kafka's AclPermissionType. */
export const AclPermission = { any: 1, deny: 2, allow: 3 } as const;

/** Name of the only resource of type cluster. */
export const CLUSTER_NAME = "kafka-cluster";
/**
 * The ACL wildcard. As the name of a literal resource, it matches every resource of that type; as a
 * host, it matches every host.
 */
export const ACL_WILDCARD = "*";

/** An ACL, which allows or denies an operation (Kafka: AclBinding). */
export type Acl = Omit<AccessControlEntryRecord, "id">;

/** Selects ACLs (Kafka: AclBindingFilter). A null name, principal or host matches every value. */
export interface AclFilter {
  readonly resourceType: number;
  readonly resourceName: string | null;
  readonly patternType: number;
  readonly principal: string | null;
  readonly host: string | null;
  readonly operation: number;
  readonly permissionType: number;
}

/** Returns whether `code` is one of the values in `ids`. */
export function isKnownId(ids: Readonly<Record<string, number>>, code: number): boolean {
  return Object.values(ids).includes(code);
}

/** Returns why the filter is invalid, or null if it is valid. */
export function filterError({ resourceType, patternType, operation, permissionType }: AclFilter): string | null {
  if (!isKnownId(AclResource, resourceType)) return `Invalid resource type ${resourceType} in the filter`;
  if (!isKnownId(AclPattern, patternType)) return `Invalid pattern type ${patternType} in the filter`;
  if (!isKnownId(AclOperation, operation)) return `Invalid operation ${operation} in the filter`;
  return isKnownId(AclPermission, permissionType) ? null : `Invalid permission type ${permissionType} in the filter`;
}

/** Returns whether the filter matches the ACL. */
export function matchesAcl(filter: AclFilter, acl: Acl): boolean {
  return (
    (filter.resourceType === AclResource.any || filter.resourceType === acl.resourceType) &&
    (filter.principal === null || filter.principal === acl.principal) &&
    (filter.host === null || filter.host === acl.host) &&
    (filter.operation === AclOperation.any || filter.operation === acl.operation) &&
    (filter.permissionType === AclPermission.any || filter.permissionType === acl.permissionType) &&
    matchesPattern(filter, acl)
  );
}

function matchesPattern({ patternType, resourceName: name }: AclFilter, acl: Acl): boolean {
  if (patternType === AclPattern.match) return name === null || matchesResource(acl, name);
  if (patternType !== AclPattern.any && patternType !== acl.patternType) return false;
  return name === null || name === acl.resourceName;
}

/** Returns whether an ACL applies to the resource with this name. */
function matchesResource({ patternType, resourceName }: Acl, name: string): boolean {
  if (patternType === AclPattern.prefixed) return name.startsWith(resourceName);
  return resourceName === name || resourceName === ACL_WILDCARD;
}

/** Returns who may read a topic, besides the super users. `isOpen` is `allow.everyone.if.no.acl.found`. */
export function readersOf(topic: string, acls: Iterable<Acl>, isOpen: boolean): Readers {
  return holdersOf(AclOperation.read, aclsOn(AclResource.topic, topic, acls), isOpen);
}

/** Returns those of the ACLs that apply to a resource. */
export function aclsOn(resourceType: number, name: string, acls: Iterable<Acl>): Acl[] {
  return [...acls].filter((acl) => acl.resourceType === resourceType && matchesResource(acl, name));
}

/** Returns the clients that the ACLs of one resource grant an operation, without those for which another implies it. */
export function holdersOf(operation: number, acls: readonly Acl[], isOpen: boolean): Readers {
  if (acls.length === 0 && isOpen) return EVERYONE;
  const matching = acls.filter((acl) => acl.operation === operation || acl.operation === AclOperation.all);
  const withPermission = (type: number): Acl[] => matching.filter(({ permissionType }) => permissionType === type);
  return { allowed: withPermission(AclPermission.allow), denied: withPermission(AclPermission.deny) };
}

/** Returns the ACL that lets only super users read a topic. */
export function denialToAll(topic: string): Acl {
  const resource = { resourceType: AclResource.topic, resourceName: topic, patternType: AclPattern.literal };
  const clients = { principal: EVERY_USER, host: ACL_WILDCARD };
  return { ...resource, ...clients, operation: AclOperation.read, permissionType: AclPermission.deny };
}

/** Returns a string that is the same for ACLs that differ only in their ids. */
export function aclKey(acl: Acl): string {
  const { resourceType, resourceName, patternType, principal, host, operation, permissionType } = acl;
  return JSON.stringify([resourceType, resourceName, patternType, principal, host, operation, permissionType]);
}

/** Describes an ACL for logs, such as `allow User:alice read topic orders from *`. */
export function aclText(acl: Acl): string {
  const name = `${acl.resourceName}${acl.patternType === AclPattern.prefixed ? "*" : ""}`;
  return [
    codeName(AclPermission, acl.permissionType),
    acl.principal,
    codeName(AclOperation, acl.operation),
    codeName(AclResource, acl.resourceType),
    name,
    "from",
    acl.host,
  ].join(" ");
}

function codeName(codes: Readonly<Record<string, number>>, code: number): string {
  return Object.keys(codes).find((name) => codes[name] === code) ?? String(code);
}
