import { Code, RegistryError } from "../errors.ts";
import { contextRecord, HIGHEST_ID_SUBJECT, subjectRecord, tombstone, versionRecord } from "../records.ts";
import type { StoredVersion } from "../state.ts";
import { contextName, contextOf, parseContextName } from "../subject-names.ts";
import { type Call, unknownSubject, unknownVersion } from "./call.ts";

export function deleteSubject(call: Call): number[] {
  const { state, subject } = call;
  const all = deletableVersions(call);
  const live = state.versions(subject);
  requireUnassociated(call, subject);
  if (call.flag("permanent")) {
    if (live.length > 0) throw notDeletedYet(Code.subjectNotDeleted, `Subject '${subject}'`);
    purgeSubject(call, subject);
    return all.map(({ version }) => version);
  }
  if (live.length === 0) throw alreadyDeleted(Code.subjectDeleted, `Subject '${subject}'`);
  requireUnreferenced(call, live, false);
  // Compaction keeps only the last such record, so it must cover the earlier deletions too.
  call.records.push(subjectRecord("DELETE_SUBJECT", subject, { version: all[all.length - 1].version }));
  return live.map(({ version }) => version);
}

export function deleteVersion(call: Call): number {
  const { state, subject, version } = call;
  const all = deletableVersions(call);
  const found = state.version(subject, version, true);
  if (found === undefined) throw unknownVersion(version);
  const what = `Version ${found.version} of '${subject}'`;
  if (call.flag("permanent")) {
    if (!found.deleted) throw notDeletedYet(Code.versionNotDeleted, what);
    if (all.length === 1) purgeSubject(call, subject);
    else purge(call, [found]);
  } else {
    if (found.deleted) throw alreadyDeleted(Code.versionDeleted, what);
    if (state.versions(subject).length === 1) requireUnassociated(call, subject);
    requireUnreferenced(call, [found], false);
    call.records.push(versionRecord({ ...found, deleted: true }));
  }
  return found.version;
}

export function deleteContext(call: Call): undefined {
  const context = parseContextName(call.request.params.context);
  call.require("AlterConfigs", "");
  if (call.state.versionsWithin(context).length > 0)
    throw new RegistryError(Code.contextNotEmpty, `The context '${contextName(context)}' still has subjects.`);
  if (context !== "" && call.state.contexts.has(context)) call.records.push(tombstone(contextRecord(context)));
}

/** Deletes a subject permanently, with its mode and config. */
export function purgeSubject(call: Call, subject: string): void {
  const { state, records } = call;
  purge(call, state.versions(subject, true));
  if (state.modes.has(subject)) records.push(tombstone(subjectRecord("MODE", subject)));
  if (state.configs.has(subject)) records.push(tombstone(subjectRecord("CONFIG", subject)));
}

/** Deletes versions of one context permanently. */
export function purge(call: Call, versions: readonly StoredVersion[]): void {
  requireUnreferenced(call, versions, true);
  keepHighestId(call, versions);
  for (const each of versions) call.records.push(tombstone(versionRecord(each)));
}

/** Stores the highest id if a removed version has it. After compaction, it would otherwise be issued again. */
export function keepHighestId({ state, records }: Call, removed: readonly StoredVersion[]): void {
  const last = removed.find(({ subject, id }) => id === state.highestId(contextOf(subject)));
  if (last !== undefined)
    records.push(subjectRecord("NOOP", contextOf(last.subject) + HIGHEST_ID_SUBJECT, { id: last.id }));
}

function deletableVersions(call: Call): StoredVersion[] {
  const { subject } = call;
  call.require("Delete", subject);
  const versions = call.state.versions(subject, true);
  if (versions.length === 0) throw unknownSubject(subject);
  call.requireWritable(subject);
  return versions;
}

function requireUnreferenced({ state }: Call, versions: readonly StoredVersion[], isPermanent: boolean): void {
  const leaving = new Set(versions);
  for (const each of versions) {
    const user = state.referrers(each).find((other) => !leaving.has(other) && (isPermanent || !other.deleted));
    if (user !== undefined)
      throw new RegistryError(
        Code.referenced,
        `Schema ${user.id} references version ${each.version} of '${each.subject}'.`,
      );
  }
}

function requireUnassociated({ state, request }: Call, subject: string): void {
  const found = [...state.associations.values()].find((each) => each.subject === subject);
  if (found === undefined) return;
  const resource = request.rights.allows("Describe", found.resourceName) ? `'${found.resourceName}'` : "another topic";
  throw new RegistryError(Code.subjectAssociated, `Subject '${subject}' is associated with ${resource}.`);
}

function notDeletedYet(code: number, what: string): RegistryError {
  return new RegistryError(code, `${what} must be soft-deleted before it can be deleted permanently.`);
}

function alreadyDeleted(code: number, what: string): RegistryError {
  return new RegistryError(code, `${what} is already soft-deleted. Add permanent=true to delete it permanently.`);
}
