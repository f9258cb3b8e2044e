import { parseAddressRange } from "../../base/network-address.ts";
import type { Uuid } from "../../base/uuid.ts";
import { randomUuid } from "../../base/uuid.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import type { CreateAclsRequest, CreateAclsResponse } from "../../protocol/messages/30-create-acls.ts";
import type { DeleteAclsRequest, DeleteAclsResponse } from "../../protocol/messages/31-delete-acls.ts";
import type { MetadataRecord } from "../../protocol/metadata-records.ts";
import {
  type Acl,
  type AclFilter,
  AclOperation,
  AclPattern,
  AclPermission,
  AclResource,
  aclKey,
  CLUSTER_NAME,
  filterError,
  isKnownId,
  matchesAcl,
} from "../acls.ts";
import { supportsHostRanges } from "../feature-levels.ts";
import type { AccessControlEntryRecord } from "../records.ts";
import type { HandlerScope } from "./handler.ts";
import type { Input } from "./input.ts";
import type { ControllerDecision } from "./options.ts";

/** Maximum number of ACLs that one DeleteAcls request can remove, as in Apache Kafka. */
const MAX_DELETED_ACLS = 10_000;

/** The ACLs as the active controller sees them, including uncommitted changes. */
export class AclState {
  readonly byId = new Map<Uuid, AccessControlEntryRecord>();
  /** Keys of all ACLs (see `aclKey`). */
  private readonly keys = new Set<string>();

  constructor(acls: Iterable<AccessControlEntryRecord>) {
    for (const acl of acls) this.add(acl);
  }

  has(key: string): boolean {
    return this.keys.has(key);
  }

  add(acl: AccessControlEntryRecord): void {
    this.byId.set(acl.id, acl);
    this.keys.add(aclKey(acl));
  }

  remove(id: Uuid): void {
    const acl = this.byId.get(id);
    if (acl === undefined) return;
    this.byId.delete(id);
    this.keys.delete(aclKey(acl));
  }
}

type Creation = CreateAclsRequest["creations"][number];
type CreationResult = NonNullable<Input<CreateAclsResponse>["results"]>[number];

/** Handles CreateAcls. Creating an ACL that already exists succeeds without writing a record. */
export function createAcls(scope: HandlerScope, _version: number, request: CreateAclsRequest): ControllerDecision {
  const records: MetadataRecord[] = [];
  const results: CreationResult[] = [];
  const created = new Set<string>();
  for (const creation of request.creations) {
    const errorMessage = creationError(creation) ?? hostError(creation.host, scope.state.metadataVersion);
    if (errorMessage !== null) {
      results.push({ errorCode: ErrorCode.INVALID_REQUEST, errorMessage });
      continue;
    }
    if (parseAddressRange(creation.host) !== null && !supportsHostRanges(scope.state.metadataVersion)) {
      const message = `The address range ${creation.host} would have no effect: ranges require metadata.version 4.4-IV1.`;
      results.push({ errorCode: ErrorCode.UNSUPPORTED_VERSION, errorMessage: message });
      continue;
    }
    results.push({ errorCode: ErrorCode.NONE, errorMessage: "" });
    const acl = toAcl(creation);
    const key = aclKey(acl);
    if (scope.state.acls.has(key) || created.has(key)) continue;
    created.add(key);
    const value = { id: randomUuid(scope.ports.random), ...acl };
    records.push({ kind: "AccessControlEntryRecord", version: 0, value });
  }
  return { records, response: { results } };
}

function toAcl({ resourcePatternType: patternType, ...creation }: Creation): Acl {
  const { resourceType, resourceName, principal, host, operation, permissionType } = creation;
  return { resourceType, resourceName, patternType, principal, host, operation, permissionType };
}

/** Returns why the ACL cannot be created, or null if it is valid. */
function creationError(creation: Creation): string | null {
  const { resourceType, resourceName, resourcePatternType, principal, operation, permissionType } = creation;
  if (resourceType === AclResource.cluster && resourceName !== CLUSTER_NAME) {
    return `The only valid name for the CLUSTER resource is ${CLUSTER_NAME}`;
  }
  if (resourceName === "") return "Invalid empty resource name";
  // "Any" and "match" are valid only in filters.
  if (!isKnownId(AclResource, resourceType) || resourceType === AclResource.any) {
    return `Invalid resourceType ${resourceType}: it must be a number from 2 to 7`;
  }
  if (resourcePatternType !== AclPattern.literal && resourcePatternType !== AclPattern.prefixed) {
    return `Invalid patternType ${resourcePatternType}: it must be 3 (literal) or 4 (prefixed)`;
  }
  if (!isKnownId(AclOperation, operation) || operation === AclOperation.any) {
    return `Invalid operation ${operation}: it must be a number from 2 to 15`;
  }
  if (permissionType !== AclPermission.deny && permissionType !== AclPermission.allow) {
    return `Invalid permissionType ${permissionType}: it must be 2 (deny) or 3 (allow)`;
  }
  if (!principal.includes(":")) {
    return `Could not parse principal from \`${principal}\` (no colon is present separating the principal type from the principal name)`;
  }
  return null;
}

/** Returns why an ACL cannot have this host, or null if it can. Older metadata versions allow any other text. */
function hostError(host: string, metadataVersion: number): string | null {
  if (host === "") return "Host pattern cannot be null or empty";
  if (!supportsHostRanges(metadataVersion)) return null;
  if (!host.includes("/") || parseAddressRange(host) !== null) return null;
  return `Invalid CIDR notation '${host}': it must be like 10.0.0.0/8 or 2001:db8::/32`;
}

type FilterResult = NonNullable<Input<DeleteAclsResponse>["filterResults"]>[number];

/**
 * Returns a function that lists the ACLs which a filter may match, so that a filter with a resource
 * name or a principal is not compared with every ACL.
 */
function aclCandidates<Each extends Acl>(acls: Iterable<Each>): (filter: AclFilter) => readonly Each[] {
  const all = [...acls];
  const [byName, byPrincipal] = (["resourceName", "principal"] as const).map((field) => {
    const index = new Map<string, Each[]>();
    for (const acl of all) {
      const known = index.get(acl[field]);
      if (known === undefined) index.set(acl[field], [acl]);
      else known.push(acl);
    }
    return index;
  });
  return ({ resourceName, patternType, principal }) => {
    const named = resourceName === null || patternType === AclPattern.match ? all : (byName.get(resourceName) ?? []);
    const owned = principal === null ? all : (byPrincipal.get(principal) ?? []);
    return named.length < owned.length ? named : owned;
  };
}

/** Handles DeleteAcls, which removes the ACLs that match any of the filters. */
export function deleteAcls(scope: HandlerScope, _version: number, request: DeleteAclsRequest): ControllerDecision {
  const deleted = new Set<Uuid>();
  const filterResults: FilterResult[] = [];
  const candidatesOf = aclCandidates(scope.state.acls.byId.values());
  for (const { resourceTypeFilter, resourceNameFilter, patternTypeFilter, ...rest } of request.filters) {
    const { principalFilter, hostFilter, operation, permissionType } = rest;
    const filter = {
      resourceType: resourceTypeFilter,
      resourceName: resourceNameFilter,
      patternType: patternTypeFilter,
      principal: principalFilter,
      host: hostFilter,
      operation,
      permissionType,
    };
    const errorMessage = filterError(filter);
    if (errorMessage !== null) {
      filterResults.push({ errorCode: ErrorCode.INVALID_REQUEST, errorMessage });
      continue;
    }
    const matchingAcls: Acl[] = [];
    for (const acl of candidatesOf(filter)) {
      if (!matchesAcl(filter, acl)) continue;
      matchingAcls.push(acl);
      deleted.add(acl.id);
    }
    filterResults.push({ errorCode: ErrorCode.NONE, errorMessage: "", matchingAcls });
  }
  if (deleted.size > MAX_DELETED_ACLS) {
    const errorCode = ErrorCode.INVALID_REQUEST;
    const errorMessage = `Cannot remove more than ${MAX_DELETED_ACLS} acls in a single delete operation.`;
    return { records: [], response: { filterResults: request.filters.map(() => ({ errorCode, errorMessage })) } };
  }
  const records = [...deleted].map(
    (id): MetadataRecord => ({ kind: "RemoveAccessControlEntryRecord", version: 0, value: { id } }),
  );
  return { records, response: { filterResults } };
}
