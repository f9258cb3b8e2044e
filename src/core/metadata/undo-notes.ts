// What the controller notes for `holdfast undo`. A note is JSON in the ConfigRecords of a resource of the type
// UNKNOWN. Apache Kafka and earlier releases store such configs without using them, and no client can describe them.

import type { Uuid } from "../base/uuid.ts";
import type { MetadataRecord } from "../protocol/metadata-records.ts";
import type { MetadataDelta } from "./delta.ts";
import { configKey, type MetadataImage } from "./image.ts";
import type { AccessControlEntryRecord, ConfigRecord } from "./records.ts";

export const UNDO_WINDOW = "holdfast.undo.window.ms";
export const NOTE_RESOURCE = 0;

const NAME_PREFIX = "undo:";
const KEY_PREFIX = configKey(NOTE_RESOURCE, NAME_PREFIX);
/** A config's value has at most 32,767 bytes. */
const PART_CHARS = 32_000;

/** A request that destroys data. `by` has its principal and address. */
export interface Deed {
  readonly timeMs: number;
  readonly by: string;
}

/** The replicas of a partition at its deletion. Those in `eligible`, the ISR and the ELR, had all committed records. */
export interface FinalState {
  readonly leaderEpoch: number;
  readonly eligible: readonly number[];
}

export interface DeletedTopic extends Deed {
  readonly topic: string;
  readonly replicationFactor: number;
  readonly configs: Readonly<Record<string, string>>;
  readonly partitions: readonly FinalState[];
}

/** The overrides of retention and cleanup policy that a resource had before a request changed them. */
export interface FormerLimits extends Deed {
  readonly values: Readonly<Record<string, string>>;
}

/** What a topic is filled from: the kept offsets `[from, to)` of each partition of another topic. */
export interface RestorePlan {
  readonly timeMs: number;
  /** Id of the entry in `holdfast undo`. */
  readonly id: string;
  readonly sourceId: Uuid;
  readonly kind: string;
  readonly ranges: readonly (readonly [from: number, to: number])[];
}

/** The notes by kind. Their subject is a topic id, unless stated otherwise. */
interface Notes {
  readonly deleted: DeletedTopic;
  /** Also for the subjects of `defaultsSubject`. `timeMs` is that of the last change. */
  readonly limits: { readonly timeMs: number; readonly changes: readonly FormerLimits[] };
  /** How a transaction ended whose topic was deleted first. The subject comes from `outcomeSubject`. */
  readonly outcome: {
    readonly timeMs: number;
    readonly isCommit: boolean;
    readonly recordEpoch: number;
    readonly markerEpoch: number;
  };
  /** A deleted topic whose window has ended gets one too, with the time 0 and no name. */
  readonly purged: { readonly timeMs: number; readonly topic?: string };
  /** Clients cannot use a topic while it has this note, which never expires. */
  readonly restoring: RestorePlan;
  readonly restored: RestorePlan;
  /** The ACLs of topics that one request has changed. The subject is a number, which is reused. */
  readonly acls: {
    readonly timeMs: number;
    /** Time of a change that is not noted, because this note has replaced it or it was too large; −1 if none. */
    readonly forgottenMs: number;
    readonly added: readonly Uuid[];
    readonly removed: readonly AccessControlEntryRecord[];
  };
}

export type NoteKind = keyof Notes;
export type Note<K extends NoteKind> = Notes[K];

/** The configs of an image (`byResource`) or of the controller's state, by `configKey`. */
export interface ConfigsByResource {
  get(key: string): ReadonlyMap<string, string> | undefined;
  keys(): Iterable<string>;
}

/** Returns the subject for the defaults of one broker, or of the cluster if `broker` is empty. */
export function defaultsSubject(broker: string): string {
  return `broker:${broker}`;
}

export function outcomeSubject(topicId: Uuid, producerId: number): string {
  return `${topicId}:${producerId}`;
}

const parsed = new WeakMap<object, unknown>();

export function readNote<K extends NoteKind>(configs: ConfigsByResource, kind: K, subject: string): Notes[K] | null {
  const parts = configs.get(`${KEY_PREFIX}${kind}:${subject}`);
  if (parts === undefined) return null;
  if (!parsed.has(parts))
    parsed.set(parts, JSON.parse(Array.from({ length: parts.size }, (_, at) => parts.get(String(at))).join("")));
  return parsed.get(parts) as Notes[K];
}

export interface NoteName {
  readonly kind: NoteKind;
  readonly subject: string;
}

/** Returns the kinds and subjects of all notes. It visits every resource that has configs. */
export function noteNames(configs: Pick<ConfigsByResource, "keys">): NoteName[] {
  const names = [];
  for (const key of configs.keys()) {
    if (!key.startsWith(KEY_PREFIX)) continue;
    const colon = key.indexOf(":", KEY_PREFIX.length);
    names.push({ kind: key.slice(KEY_PREFIX.length, colon) as NoteKind, subject: key.slice(colon + 1) });
  }
  return names;
}

/** Returns whether a config's resource is a note of this kind. */
export function isNoteOf(kind: NoteKind, { resourceType, resourceName }: ConfigRecord): boolean {
  return resourceType === NOTE_RESOURCE && resourceName.startsWith(`${NAME_PREFIX}${kind}:`);
}

/** Returns the notes of one kind by subject. It visits every resource that has configs. */
export function readNotes<K extends NoteKind>(configs: ConfigsByResource, kind: K): Map<string, Notes[K]> {
  const names = noteNames(configs).filter((name) => name.kind === kind);
  return new Map(names.map(({ subject }) => [subject, readNote(configs, kind, subject) as Notes[K]]));
}

const notesBySelection = new WeakMap<object, ReadonlyMap<string, unknown>>();

/** Like `readNotes`, but visits only the notes of this kind, and only if one of them has changed. */
export function notesIn<K extends NoteKind>({ configs }: MetadataImage, kind: K): ReadonlyMap<string, Notes[K]> {
  const selection = configs.withPrefix(`${KEY_PREFIX}${kind}:`);
  if (!notesBySelection.has(selection)) notesBySelection.set(selection, readNotes(selection, kind));
  return notesBySelection.get(selection) as ReadonlyMap<string, Notes[K]>;
}

/** Returns the unfinished restores by topic id. */
export function restoresIn(image: MetadataImage): ReadonlyMap<Uuid, RestorePlan> {
  return notesIn(image, "restoring");
}

export function changedNotes({ configsChanged }: MetadataDelta): NoteName[] {
  return noteNames(configsChanged);
}

/** Returns the records that set a note, or remove it if `note` is null. They must be written as one batch. */
export function noteRecords<K extends NoteKind>(
  configs: ConfigsByResource,
  kind: K,
  subject: string,
  note: Notes[K] | null,
): MetadataRecord[] {
  const resourceName = `${NAME_PREFIX}${kind}:${subject}`;
  const text = note === null ? "" : JSON.stringify(note).replace(/[^ -~]/g, escapeCharacter);
  const oldCount = configs.get(configKey(NOTE_RESOURCE, resourceName))?.size ?? 0;
  return Array.from({ length: Math.max(oldCount, Math.ceil(text.length / PART_CHARS)) }, (_, at) => {
    const value = text.slice(at * PART_CHARS, (at + 1) * PART_CHARS) || null;
    const config = { resourceType: NOTE_RESOURCE, resourceName, name: String(at), value };
    return { kind: "ConfigRecord", version: 0, value: config };
  });
}

function escapeCharacter(character: string): string {
  return `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`;
}

/** The configs that decide which records retention and compaction remove. */
export const LIMIT_CONFIGS = {
  topic: ["retention.ms", "retention.bytes", "cleanup.policy"],
  broker: ["log.retention.ms", "log.retention.bytes", "log.cleanup.policy"],
} as const;
