import type { Acl as CodedAcl } from "../../core/metadata/acls.ts";
import { Apis } from "../../core/protocol/apis.ts";
import { ErrorCode } from "../../core/protocol/errors.ts";
import { ExitCode, Failure } from "../../runtime/failure.ts";
import type { Admin } from "../admin.ts";
import { errorFailure } from "../error-failure.ts";
import { OPERATIONS } from "./acl-operations.ts";
import { onCluster } from "./rights.ts";

// Protocol codes of the resource types, keyed by the names that Apache Kafka's tools use.
const RESOURCE_TYPES = {
  any: 1,
  topic: 2,
  group: 3,
  cluster: 4,
  "transactional-id": 5,
  "delegation-token": 6,
  user: 7,
};
const PATTERN_TYPES = { any: 1, match: 2, literal: 3, prefixed: 4 };
const PERMISSIONS = { any: 1, deny: 2, allow: 3 };

/**
 * An access control entry, or a filter for entries. A filter matches any value if a type, the
 * operation or the permission is "any", or if the principal, host or name is null.
 */
export interface Acl {
  readonly resourceType: string;
  readonly resourceName: string | null;
  readonly patternType: string;
  readonly principal: string | null;
  readonly host: string | null;
  readonly operation: string;
  readonly permission: string;
}

export const EVERY_ACL: Acl = {
  resourceType: "any",
  resourceName: null,
  patternType: "any",
  principal: null,
  host: null,
  operation: "any",
  permission: "any",
};

/** Number of entries that one request may create or delete without exceeding a controller's limit. */
export const ACLS_PER_REQUEST = 1000;

export function formatAcl(acl: Acl): string {
  const { permission, principal, operation, resourceType, resourceName, patternType, host } = acl;
  const prefix = patternType === "prefixed" ? " (prefix)" : "";
  const from = host === null || host === "*" ? "" : ` from ${host}`;
  return `${permission} ${principal} ${operation} on ${resourceType} ${resourceName}${prefix}${from}`;
}

/** Returns all entries; none if the cluster has no authorizer. */
export async function allAcls(admin: Admin): Promise<Acl[]> {
  try {
    return await describeAcls(admin, EVERY_ACL);
  } catch (error) {
    if (error instanceof Failure && error.code === "SECURITY_DISABLED") return [];
    throw error;
  }
}

export async function describeAcls(admin: Pick<Admin, "any">, filter: Acl): Promise<Acl[]> {
  const response = await (await admin.any()).call(Apis.DescribeAcls, codedFilter(filter));
  throwIfRejected(response.errorCode, response.errorMessage, "Cannot list the ACLs", "describe");
  return response.resources.flatMap((resource) => resource.acls.map((acl) => toAcl({ ...resource, ...acl })));
}

export function createAcl(admin: Admin, acl: Acl): Promise<void> {
  return createAcls(admin, [acl]);
}

/** Creates entries with one request, because the first entry on the cluster may take away the right to create more. */
export async function createAcls(admin: Admin, acls: readonly Acl[]): Promise<void> {
  const creations = acls.map(codedAcl).map(({ patternType, ...acl }) => ({ ...acl, resourcePatternType: patternType }));
  const link = await admin.anyWithController();
  const { results } = await link.call(Apis.CreateAcls, { creations });
  for (const each of results) throwIfRejected(each.errorCode, each.errorMessage, "Could not create the ACL", "alter");
}

/** Deletes the entries that match one of the filters, and returns them. */
export async function deleteAcls(admin: Admin, ...filters: readonly Acl[]): Promise<Acl[]> {
  const link = await admin.anyWithController();
  const { filterResults } = await link.call(Apis.DeleteAcls, { filters: filters.map(codedFilter) });
  return filterResults.flatMap(({ errorCode, errorMessage: text, matchingAcls }) => {
    throwIfRejected(errorCode, text, "No ACL was deleted", "alter");
    return matchingAcls.map(toAcl);
  });
}

/** Returns an entry as the brokers store it. */
export function codedAcl(acl: Acl): CodedAcl {
  const { permission, resourceName, principal, host, ...codes } = withCodes(acl);
  const names = { resourceName: resourceName ?? "", principal: principal ?? "", host: host ?? "*" };
  return { ...codes, ...names, permissionType: permission };
}

function codedFilter(filter: Acl) {
  const { resourceType, resourceName, patternType, principal, host, operation, permission } = withCodes(filter);
  return {
    resourceTypeFilter: resourceType,
    resourceNameFilter: resourceName,
    patternTypeFilter: patternType,
    principalFilter: principal,
    hostFilter: host,
    operation,
    permissionType: permission,
  };
}

function throwIfRejected(errorCode: number, text: string | null, what: string, needs: "describe" | "alter"): void {
  if (errorCode === ErrorCode.NONE) return;
  const failure = errorFailure(errorCode, text, what, onCluster(needs));
  if (errorCode !== ErrorCode.SECURITY_DISABLED) throw failure;
  throw new Failure(
    failure.message,
    "Set `authorizer.class.name` on all brokers and controllers to use access control lists.",
  ).withCode(failure.code);
}

function withCodes(acl: Acl) {
  return {
    ...acl,
    resourceType: codeFor(RESOURCE_TYPES, acl.resourceType, "--resource"),
    patternType: codeFor(PATTERN_TYPES, acl.patternType, "--pattern"),
    operation: codeFor(OPERATIONS, acl.operation, "--operation"),
    permission: codeFor(PERMISSIONS, acl.permission, "--permission"),
  };
}

function codeFor(codes: Readonly<Record<string, number>>, name: string, option: string): number {
  const key = name.toLowerCase();
  if (Object.hasOwn(codes, key)) return codes[key];
  throw new Failure(`Invalid ${option}: ${name}. Use one of ${Object.keys(codes).join(", ")}.`, "", ExitCode.usage);
}

function toAcl(found: {
  resourceType: number;
  resourceName: string;
  patternType: number;
  principal: string;
  host: string;
  operation: number;
  permissionType: number;
}): Acl {
  return {
    resourceType: nameFor(RESOURCE_TYPES, found.resourceType),
    resourceName: found.resourceName,
    patternType: nameFor(PATTERN_TYPES, found.patternType),
    principal: found.principal,
    host: found.host,
    operation: nameFor(OPERATIONS, found.operation),
    permission: nameFor(PERMISSIONS, found.permissionType),
  };
}

function nameFor(codes: Readonly<Record<string, number>>, value: number): string {
  return Object.entries(codes).find(([, each]) => each === value)?.[0] ?? String(value);
}
