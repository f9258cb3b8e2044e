import type { Uuid } from "../base/uuid.ts";
import { ACL_WILDCARD, AclOperation, AclPattern, AclPermission } from "../metadata/acls.ts";
import type { AccessControlEntryRecord } from "../metadata/records.ts";

const { all, read, write, delete: remove, alter, describe, describeConfigs, alterConfigs } = AclOperation;
/** Bit mask of all operations that ACLs can allow. Each operation's bit is `1 << operation`. */
export const EVERY_OPERATION = 0xfff8;
const DESCRIBE = 1 << describe;
/** Operations implied by each allowed operation. Denying an operation implies nothing. */
const IMPLIED: ReadonlyMap<number, number> = new Map<number, number>([
  [read, DESCRIBE],
  [write, DESCRIBE],
  [remove, DESCRIBE],
  [alter, DESCRIBE],
  [alterConfigs, 1 << describeConfigs],
]);

/** An ACL in a form that is fast to evaluate. Operations are stored as bit masks. */
export interface AclEntry {
  readonly id: Uuid;
  readonly principal: string;
  readonly host: string;
  readonly isAllow: boolean;
  readonly operations: number;
  /** Further operations that are allowed because `operations` imply them. */
  readonly implied: number;
}

function toAclEntry({ id, principal, host, operation, permissionType }: AccessControlEntryRecord): AclEntry {
  const isAllow = permissionType === AclPermission.allow;
  const operations = operation === all ? EVERY_OPERATION : 1 << operation;
  const implied = isAllow ? (IMPLIED.get(operation) ?? 0) : 0;
  return { id, principal, host, isAllow, operations, implied };
}

/** ACLs for resources of one type. */
class TypeIndex {
  readonly literal = new Map<string, AclEntry[]>();
  readonly prefixed = new Map<string, AclEntry[]>();
  /** Number of prefixes in `prefixed` by their length. A lookup tries only these lengths. */
  private readonly prefixLengths = new Map<number, number>();

  add(acl: AccessControlEntryRecord): void {
    const byName = this.mapForPatternType(acl);
    const entries = byName.get(acl.resourceName);
    if (entries !== undefined) entries.push(toAclEntry(acl));
    else {
      byName.set(acl.resourceName, [toAclEntry(acl)]);
      if (byName === this.prefixed) this.countPrefix(acl.resourceName, 1);
    }
  }

  remove(acl: AccessControlEntryRecord): void {
    const byName = this.mapForPatternType(acl);
    const entries = (byName.get(acl.resourceName) ?? []).filter(({ id }) => id !== acl.id);
    if (entries.length > 0) byName.set(acl.resourceName, entries);
    else {
      if (byName.delete(acl.resourceName) && byName === this.prefixed) this.countPrefix(acl.resourceName, -1);
    }
  }

  private mapForPatternType({ patternType }: AccessControlEntryRecord): Map<string, AclEntry[]> {
    return patternType === AclPattern.prefixed ? this.prefixed : this.literal;
  }

  private countPrefix({ length }: string, change: 1 | -1): void {
    const count = (this.prefixLengths.get(length) ?? 0) + change;
    if (count > 0) this.prefixLengths.set(length, count);
    else this.prefixLengths.delete(length);
  }

  /** Returns all lists of ACLs that apply to the resource with this name. */
  matching(name: string): (readonly AclEntry[])[] {
    const found: (readonly AclEntry[])[] = [];
    const add = (entries: readonly AclEntry[] | undefined): void => {
      if (entries !== undefined) found.push(entries);
    };
    add(this.literal.get(name));
    if (name !== ACL_WILDCARD) add(this.literal.get(ACL_WILDCARD));
    for (const length of this.prefixLengths.keys())
      if (length <= name.length) add(this.prefixed.get(name.slice(0, length)));
    return found;
  }
}

const NO_ENTRIES: ReadonlyMap<string, readonly AclEntry[]> = new Map();

/** All ACLs, indexed by resource type and name. */
export class AclIndex {
  private readonly types = new Map<number, TypeIndex>();

  add(acl: AccessControlEntryRecord): void {
    let index = this.types.get(acl.resourceType);
    if (index === undefined) {
      index = new TypeIndex();
      this.types.set(acl.resourceType, index);
    }
    index.add(acl);
  }

  remove(acl: AccessControlEntryRecord): void {
    this.types.get(acl.resourceType)?.remove(acl);
  }

  /** Returns all lists of ACLs that apply to the resource. */
  matching(resourceType: number, name: string): readonly (readonly AclEntry[])[] {
    return this.types.get(resourceType)?.matching(name) ?? [];
  }

  /** Returns the ACLs with literal patterns for a resource type, by resource name. */
  literal(resourceType: number): ReadonlyMap<string, readonly AclEntry[]> {
    return this.types.get(resourceType)?.literal ?? NO_ENTRIES;
  }

  /** Returns the ACLs with prefixed patterns for a resource type, by prefix. */
  prefixed(resourceType: number): ReadonlyMap<string, readonly AclEntry[]> {
    return this.types.get(resourceType)?.prefixed ?? NO_ENTRIES;
  }
}
