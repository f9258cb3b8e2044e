// The changes of topics' ACLs within the undo's window, from which a restore learns who could read deleted records.

import type { Uuid } from "../../base/uuid.ts";
import type { MetadataRecord } from "../../protocol/metadata-records.ts";
import { type Acl, AclResource } from "../acls.ts";
import type { MetadataImage } from "../image.ts";
import type { AccessControlEntryRecord } from "../records.ts";
import { type ConfigsByResource, noteRecords, notesIn, readNote } from "../undo-notes.ts";

/** The notes' subjects. A change takes the place of the oldest, so that changing ACLs cannot fill the heap. */
const SLOTS = Array.from({ length: 256 }, (_, slot) => String(slot));
const MAX_NOTE_CHARS = 8000;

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
  const notes = SLOTS.map((slot) => readNote(state.configs, "acls", slot));
  const times = notes.map((note) => note?.timeMs ?? -1);
  const oldest = times.indexOf(Math.min(...times));
  const timeMs = nowMs();
  const whole = { timeMs, forgottenMs: times[oldest], added, removed };
  const fits = JSON.stringify(whole).length <= MAX_NOTE_CHARS;
  const note = fits ? whole : { timeMs, forgottenMs: timeMs, added: [], removed: [] };
  return noteRecords(state.configs, "acls", SLOTS[oldest], note);
}

/** Returns the ACLs that topics had at a time within the undo's window; null if too many have changed since. */
export function aclsAt(image: MetadataImage, timeMs: number): Acl[] | null {
  const later = [...notesIn(image, "acls").values()].filter((change) => change.timeMs >= timeMs);
  if (later.some(({ forgottenMs }) => forgottenMs >= timeMs)) return null;
  const added = new Set(later.flatMap((change) => change.added));
  return [...image.acls.values(), ...later.flatMap(({ removed }) => removed)].filter(({ id }) => !added.has(id));
}
