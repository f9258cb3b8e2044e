// The changes of topics' ACLs within the undo's window, from which a restore learns who could read deleted records.

import type { Uuid } from "../../base/uuid.ts";
import type { MetadataRecord } from "../../protocol/metadata-records.ts";
import { type Acl, AclResource } from "../acls.ts";
import type { MetadataImage } from "../image.ts";
import type { AccessControlEntryRecord } from "../records.ts";
import { type ConfigsByResource, noteRecords, notesIn } from "../undo-notes.ts";

/** Returns the note for the ACLs that `records` add and remove, which have not been replayed yet. */
export function aclChangeNote(
  state: {
    readonly configs: ConfigsByResource;
    readonly acls: { readonly byId: ReadonlyMap<Uuid, AccessControlEntryRecord> };
  },
  records: readonly MetadataRecord[],
  nowMs: () => number,
): MetadataRecord[] {
  const added: Uuid[] = [];
  const removed: AccessControlEntryRecord[] = [];
  for (const { kind, value } of records) {
    if (kind === "AccessControlEntryRecord" && value.resourceType === AclResource.topic) added.push(value.id);
    const old = kind === "RemoveAccessControlEntryRecord" ? state.acls.byId.get(value.id) : undefined;
    if (old?.resourceType === AclResource.topic) removed.push(old);
  }
  if (added.length + removed.length === 0) return [];
  // An ACL is added once and removed once, so no other note has this subject.
  const subject = added.length > 0 ? `+${added[0]}` : `-${removed[0].id}`;
  return noteRecords(state.configs, "acls", subject, { timeMs: nowMs(), added, removed });
}

/** Returns the ACLs that topics had at a time within the undo's window. */
export function aclsAt(image: MetadataImage, timeMs: number): Acl[] {
  const later = [...notesIn(image, "acls").values()].filter((change) => change.timeMs >= timeMs);
  const added = new Set(later.flatMap((change) => change.added));
  return [...image.acls.values(), ...later.flatMap(({ removed }) => removed)].filter(({ id }) => !added.has(id));
}
