import { AclOperation, AclPattern, AclPermission, AclResource } from "../../core/metadata/acls.ts";
import { Apis } from "../../core/protocol/apis.ts";
import { ErrorCode, errorName } from "../../core/protocol/errors.ts";
import type { AccessControlEntryRecord } from "../../core/protocol/metadata/18-access-control-entry-record.ts";
import type { Admin } from "../admin.ts";

const ANY = 1;

export type ForeignAcl = Omit<AccessControlEntryRecord, "id">;

export interface AclReading {
  /** The ACLs that Holdfast can enforce. Without an answer, they are those of the last one. */
  readonly acls: readonly ForeignAcl[];
  /** Those with a kind of resource, pattern, operation or permission that Holdfast lacks. */
  readonly unknown: readonly ForeignAcl[];
  /** Whether the cluster lacks the request for ACLs. */
  readonly isUnsupported: boolean;
  /** Why the ACLs are not known, as a clause; null if they are. */
  readonly flaw: string | null;
}

/** Reads the ACLs of another Kafka. */
export class AclReader {
  private readonly admin: Admin;
  private known: Pick<AclReading, "acls" | "unknown"> = { acls: [], unknown: [] };

  constructor(admin: Admin) {
    this.admin = admin;
  }

  async read(): Promise<AclReading> {
    const link = await this.admin.any();
    const isUnsupported = link.versionOf(Apis.DescribeAcls) === null;
    const kinds = { resourceTypeFilter: ANY, patternTypeFilter: ANY, operation: ANY, permissionType: ANY };
    const names = { resourceNameFilter: null, principalFilter: null, hostFilter: null };
    const { errorCode, resources } = isUnsupported
      ? { errorCode: ErrorCode.UNSUPPORTED_VERSION, resources: [] }
      : await link.call(Apis.DescribeAcls, { ...kinds, ...names });
    if (errorCode === ErrorCode.NONE) {
      const listed = resources.flatMap(({ acls, ...resource }) => acls.map((acl) => ({ ...resource, ...acl })));
      const all = [...new Map(listed.map((acl) => [JSON.stringify(acl), acl])).values()];
      this.known = { acls: all.filter(isEnforceable), unknown: all.filter((acl) => !isEnforceable(acl)) };
    }
    return { ...this.known, isUnsupported, flaw: this.flawOf(errorCode) };
  }

  private flawOf(errorCode: number): string | null {
    if (errorCode === ErrorCode.CLUSTER_AUTHORIZATION_FAILED)
      return "this user may not list the ACLs, which needs Describe on the cluster";
    const hasNone = errorCode === ErrorCode.SECURITY_DISABLED || errorCode === ErrorCode.UNSUPPORTED_VERSION;
    // One broker without an authorizer does not speak for the others.
    if (errorCode === ErrorCode.NONE || (hasNone && this.known.acls.length === 0)) return null;
    return `the ACLs were not listed (${errorName(errorCode)})`;
  }
}

function isEnforceable({ resourceType, patternType, operation, permissionType }: ForeignAcl): boolean {
  const isIn = (kinds: Readonly<Record<string, number>>, kind: number): boolean =>
    kind !== ANY && Object.values(kinds).includes(kind);
  return (
    isIn(AclResource, resourceType) &&
    isIn(AclOperation, operation) &&
    isIn(AclPermission, permissionType) &&
    (patternType === AclPattern.literal || patternType === AclPattern.prefixed)
  );
}
