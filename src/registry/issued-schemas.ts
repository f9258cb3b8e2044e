import { isDeepStrictEqual } from "node:util";
import type { SchemaReference } from "./schema-content.ts";
import type { StoredVersion } from "./state.ts";
import { contextOf, withoutContext } from "./subject-names.ts";

/**
 * Subject under which a remembered schema references others, with their ids as versions. After a
 * restore, the original subject and version may be missing or hold another schema.
 */
export const BY_ID_SUBJECT = "__holdfast_by_id";

interface Issued {
  /** The first version that had the id. */
  readonly original: StoredVersion;
  readonly references: readonly SchemaReference[] | undefined;
  /** A soft-deleted version for each subject that has had the id. */
  readonly holders: Map<string, StoredVersion>;
  readonly referrers: Set<Issued>;
}

/**
 * Remembers the ids that an in-process cluster has issued. A restore removes them from `_schemas`,
 * but not from the caches of serializers (docs/decisions/0039-carry-clients-across-a-restore.md).
 */
export class IssuedSchemas {
  private readonly all = new Map<string, Issued>();
  /** The schemas that were issued before the last restore, and not deleted permanently since. */
  private readonly carried = new Set<Issued>();
  private readonly byGuid = new Map<string, Set<Issued>>();
  private readonly highestIds = new Map<string, number>();

  /** Remembers a committed version. `references` must refer to `BY_ID_SUBJECT`. */
  add(stored: StoredVersion, references: Issued["references"]): void {
    const key = keyOf(stored.subject, stored.id);
    let issued = this.all.get(key);
    // An import may give an id to another schema.
    if (issued?.original.guid !== stored.guid) {
      this.onPurged(stored);
      issued = { original: stored, references, holders: new Map(), referrers: new Set() };
      this.all.set(key, issued);
      this.byGuid.set(stored.guid, (this.byGuid.get(stored.guid) ?? new Set<Issued>()).add(issued));
      for (const { subject, version } of references ?? [])
        this.all.get(keyOf(contextOf(subject) || stored.subject, version))?.referrers.add(issued);
    }
    issued.holders.set(stored.subject, { ...stored, references: issued.references, deleted: true });
  }

  /** Leaves an id to the topic until the next restore. */
  onPurged({ subject, id }: StoredVersion): void {
    this.carried.delete(this.all.get(keyOf(subject, id)) as Issued);
  }

  onRestored(): void {
    for (const issued of this.all.values()) {
      const context = contextOf(issued.original.subject);
      this.highestIds.set(context, Math.max(issued.original.id, this.highestId(context)));
      this.carried.add(issued);
    }
  }

  /** Returns the highest id that the context issued before the last restore, or 0. */
  highestId(context: string): number {
    return this.highestIds.get(context) ?? 0;
  }

  withId(context: string, id: number): StoredVersion[] {
    const issued = this.all.get(keyOf(context, id));
    return issued !== undefined && this.carried.has(issued) ? [...issued.holders.values()] : [];
  }

  withGuid(guid: string): StoredVersion[] {
    return this.carriedWithGuid(guid).flatMap(({ holders }) => [...holders.values()]);
  }

  /** Returns the versions that first had this GUID with these references, which must refer to `BY_ID_SUBJECT`. */
  originals(guid: string, references: Issued["references"]): StoredVersion[] {
    return this.carriedWithGuid(guid)
      .filter((each) => isDeepStrictEqual(each.references, references))
      .map(({ original }) => original);
  }

  /** Returns a version of `BY_ID_SUBJECT`, or undefined for any other subject. */
  version(subject: string, id: number): StoredVersion | undefined {
    const issued = withoutContext(subject) === BY_ID_SUBJECT ? this.all.get(keyOf(subject, id)) : undefined;
    return issued && { ...issued.original, subject, version: id, references: issued.references, deleted: true };
  }

  /** Returns the subjects that have had the version's id, or a schema that needs it. */
  subjectsNeeding({ subject, id }: StoredVersion): string[] {
    const users = new Set([this.all.get(keyOf(subject, id)) as Issued]);
    for (const { referrers } of users) for (const each of referrers) users.add(each);
    return [...users].flatMap(({ holders }) => [...holders.keys()]);
  }

  private carriedWithGuid(guid: string): Issued[] {
    return [...(this.byGuid.get(guid) ?? [])].filter((each) => this.carried.has(each));
  }
}

function keyOf(subject: string, id: number): string {
  return `${contextOf(subject).replace(":.:", "")}${id}`;
}
