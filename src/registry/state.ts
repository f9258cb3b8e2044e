import { ENTRY_BYTES, type Tally, textSize } from "../core/config/memory/state-kinds.ts";
import { BY_ID_SUBJECT, type IssuedSchemas } from "./issued-schemas.ts";
import { JsonFields } from "./json-fields.ts";
import { MultiMap } from "./multi-map.ts";
import {
  type Association,
  type Config,
  HIGHEST_ID_SUBJECT,
  readAssociation,
  readConfig,
  type StoreRecord,
  type Version,
} from "./records.ts";
import { guidOf, isSameContent, readContent, type SchemaContent, type SchemaReference } from "./schema-content.ts";
import { contextOf, GLOBAL_CONTEXT, parseContextName, qualify, withoutContext } from "./subject-names.ts";

export interface StoredVersion extends Version {
  readonly guid: string;
  /** Timestamp of the version's record, in ms since 1970. */
  readonly ts: number;
  deleted: boolean;
}

/** The contents of the registry. Only `apply` changes them, so all brokers agree. */
export class RegistryState {
  /** The ids that outlast a restore; undefined if the cluster cannot be restored. */
  readonly issued: IssuedSchemas | undefined;
  readonly configs = new Map<string, Config>();
  readonly modes = new Map<string, string>();
  readonly contexts = new Set([""]);
  /** Associations by the key of their record. */
  readonly associations = new Map<string, Association & { readonly createTs: number; readonly updateTs: number }>();
  private readonly subjects = new Map<string, Map<number, StoredVersion>>();
  private readonly byId = new MultiMap<number, StoredVersion>();
  private readonly byGuid = new MultiMap<string, StoredVersion>();
  /** Versions by the `versionKey` of each version that they reference. */
  private readonly byReference = new MultiMap<string, StoredVersion>();
  private readonly highestIds = new Map<string, number>();
  /** Memory of each version and config, in bytes. */
  private readonly sizes = new WeakMap<object, number>();

  constructor(issued?: IssuedSchemas) {
    this.issued = issued;
  }

  *weigh(tally: Tally): Iterable<void> {
    for (const [subject, versions] of this.subjects)
      for (const version of versions.values()) yield tally(subject, this.sizes.get(version) ?? 0);
    for (const [subject, config] of this.configs) yield tally(subject, this.sizes.get(config) ?? 0);
    for (const key of [...this.modes.keys(), ...this.associations.keys()])
      yield tally(key, recordBytes({ key, value: "" }));
  }

  subjectNames(): string[] {
    return [...this.subjects.keys()].sort();
  }

  /** Returns a subject's versions, oldest first. */
  versions(subject: string, includesDeleted = false): StoredVersion[] {
    const all = [...(this.subjects.get(subject)?.values() ?? [])];
    return all.filter(({ deleted }) => includesDeleted || !deleted).sort((a, b) => a.version - b.version);
  }

  /** Returns a version, where −1 means the latest. */
  version(subject: string, version: number, includesDeleted = false): StoredVersion | undefined {
    const found = version === -1 ? this.versions(subject).at(-1) : this.subjects.get(subject)?.get(version);
    return includesDeleted || !found?.deleted ? found : undefined;
  }

  withId(context: string, id: number): StoredVersion[] {
    return this.byId.get(id).filter(({ subject }) => contextOf(subject) === context);
  }

  withGuid(guid: string): StoredVersion[] {
    return this.byGuid.get(guid);
  }

  /** Like `withId` or `withGuid`, followed by the versions that a restore has removed. */
  resolve(context: string, id: number | string): StoredVersion[] {
    const stored = typeof id === "string" ? this.withGuid(id) : this.withId(context, id);
    const carried = (typeof id === "string" ? this.issued?.withGuid(id) : this.issued?.withId(context, id)) ?? [];
    if (carried.length === 0) return stored;
    const subjects = new Set(stored.map(({ subject }) => subject));
    return [...stored, ...carried.filter(({ subject }) => !subjects.has(subject))];
  }

  /** Returns the id that a schema has in the subject's context, or had before a restore, or else a new one. */
  idFor(subject: string, content: SchemaContent): number {
    const [context, guid] = [contextOf(subject), guidOf(content)];
    const carried = this.issued?.originals(guid, this.referencesById(subject, content)) ?? [];
    const twin = [...carried, ...this.withGuid(guid)].findLast(
      (each) => contextOf(each.subject) === context && isSameContent(each, content),
    );
    return twin?.id ?? this.highestIssuedId(context) + 1;
  }

  referrers({ subject, version }: Version): StoredVersion[] {
    return this.byReference.get(versionKey(subject, version));
  }

  /** Returns the highest id that the context has ever issued, even before a restore, or 0. */
  highestIssuedId(context: string): number {
    return Math.max(this.highestId(context), this.issued?.highestId(context) ?? 0);
  }

  /** Returns the highest id that the topic has for the context, or 0. */
  highestId(context: string): number {
    return this.highestIds.get(context) ?? 0;
  }

  /** Returns the subject that `subject` is an alias of, or `subject` itself. */
  resolveAlias(subject: string): string {
    const alias = this.configs.get(subject)?.alias;
    return alias ? qualify(alias, contextOf(subject)) : subject;
  }

  effectiveConfig(subject: string): Config & { readonly compatibilityLevel: string } {
    const [global, context, own] = [GLOBAL_CONTEXT, contextOf(subject), subject].map((each) => this.configs.get(each));
    return { compatibilityLevel: "BACKWARD", ...global, ...context, ...own };
  }

  effectiveMode(subject: string): string {
    const [global, context, own] = [GLOBAL_CONTEXT, contextOf(subject), subject].map((each) => this.modes.get(each));
    return global === "READONLY_OVERRIDE" ? global : (own ?? context ?? global ?? "READWRITE");
  }

  /** Applies a record. Ignores unknown types, and throws a `RegistryError` if it is malformed. */
  apply(record: StoreRecord, offset: number, ts: number): void {
    const key = JsonFields.parse(record.key);
    const value = record.value === null ? undefined : JsonFields.parse(record.value);
    // Redpanda's writers race for an offset, and the records of the losers stay in the topic.
    if (value !== undefined && (key.integer("seq") ?? offset) !== offset) return;
    const subject = key.text("subject") ?? "";
    switch (key.text("keytype")) {
      case "SCHEMA":
        this.applyVersion(subject, key.requiredInteger("version"), value, ts);
        this.noteSize(this.subjects.get(subject)?.get(key.requiredInteger("version")), record);
        break;
      case "DELETE_SUBJECT":
        for (const each of this.versions(subject)) each.deleted = each.version <= (value?.integer("version") ?? 0);
        break;
      case "CLEAR_SUBJECT":
        if (value !== undefined) for (const each of this.versionsWithin(subject)) if (each.deleted) this.remove(each);
        break;
      case "CONFIG":
        setOrDelete(this.configs, subject, value && readConfig(value));
        this.noteSize(this.configs.get(subject), record);
        break;
      case "MODE":
        setOrDelete(this.modes, subject, value?.text("mode"));
        break;
      case "CONTEXT":
        this.contexts[value === undefined ? "delete" : "add"](parseContextName(key.requiredText("context")));
        break;
      case "ASSOC": {
        const association = value && readAssociation(value.requiredText("guid"), value);
        setOrDelete(this.associations, record.key, association && { ...association, createTs: ts, updateTs: ts });
        break;
      }
      case "NOOP":
        if (withoutContext(subject) === HIGHEST_ID_SUBJECT) this.noteId(subject, value?.integer("id") ?? 0);
    }
  }

  /** Remembers the id in a committed record, because a restore may come before the record is read. */
  onCommitted(record: StoreRecord, ts: number): void {
    if (this.issued === undefined || record.value === null) return;
    const key = JsonFields.parse(record.key);
    if (key.text("keytype") !== "SCHEMA") return;
    const value = JsonFields.parse(record.value);
    this.remember(readVersion(key.requiredText("subject"), key.requiredInteger("version"), value, ts));
  }

  /** Returns all versions of a subject or of a whole context, including deleted ones. */
  versionsWithin(name: string): StoredVersion[] {
    const subjects =
      withoutContext(name) === "" ? this.subjectNames().filter((each) => contextOf(each) === name) : [name];
    return subjects.flatMap((each) => this.versions(each, true));
  }

  private applyVersion(subject: string, version: number, value: JsonFields | undefined, ts: number): void {
    const stored = value && readVersion(subject, version, value, ts);
    const previous = this.subjects.get(subject)?.get(version);
    if (previous !== undefined) this.remove(previous);
    if (stored === undefined) {
      if (previous !== undefined) this.issued?.onPurged(previous);
      return;
    }
    this.remember(stored);
    this.subjects.set(subject, (this.subjects.get(subject) ?? new Map()).set(version, stored));
    this.index(stored, "add");
    this.noteId(subject, stored.id);
  }

  private noteSize(stored: object | undefined, record: StoreRecord): void {
    if (stored !== undefined) this.sizes.set(stored, recordBytes(record));
  }

  private remember(stored: StoredVersion): void {
    this.issued?.add(stored, this.referencesById(stored.subject, stored));
  }

  private referencesById(owner: string, { references }: SchemaContent): SchemaReference[] | undefined {
    return references?.map((each) => {
      const target = this.version(qualify(each.subject, contextOf(owner)), each.version, true);
      return target ? { ...each, subject: contextOf(each.subject) + BY_ID_SUBJECT, version: target.id } : each;
    });
  }

  private remove(stored: StoredVersion): void {
    const versions = this.subjects.get(stored.subject);
    versions?.delete(stored.version);
    if (versions?.size === 0) this.subjects.delete(stored.subject);
    this.index(stored, "delete");
  }

  private index(stored: StoredVersion, change: "add" | "delete"): void {
    this.byId[change](stored.id, stored);
    this.byGuid[change](stored.guid, stored);
    for (const { subject, version } of stored.references ?? [])
      this.byReference[change](versionKey(qualify(subject, contextOf(stored.subject)), version), stored);
  }

  private noteId(subject: string, id: number): void {
    const context = contextOf(subject);
    this.highestIds.set(context, Math.max(id, this.highestId(context)));
  }
}

/** Returns the memory of a record's contents, in bytes. While the topic's leader changes, a broker has them twice. */
export function recordBytes({ key, value }: StoreRecord): number {
  return value === null ? 0 : ENTRY_BYTES.schema + textSize(key) + textSize(value);
}

function readVersion(subject: string, version: number, value: JsonFields, ts: number): StoredVersion {
  const content = readContent(value);
  const id = value.requiredInteger("id");
  const deleted = value.flag("deleted") ?? false;
  const { schemaType, references, metadata, schema } = content;
  const ruleSet = value.object("ruleSet")?.values;
  return {
    subject,
    version,
    id,
    guid: guidOf(content),
    schemaType,
    references,
    metadata,
    schema,
    ruleSet,
    ts,
    deleted,
  };
}

function versionKey(subject: string, version: number): string {
  return `${version} ${subject}`;
}

function setOrDelete<T>(map: Map<string, T>, key: string, value: T | undefined): void {
  if (value === undefined) map.delete(key);
  else map.set(key, value);
}
