import type { Task } from "../../core/base/tasks.ts";
import { Code, RegistryError } from "../errors.ts";
import { FORMATS } from "../formats.ts";
import { parseSchema } from "../references.ts";
import { giveWay } from "../scheduling.ts";
import { guidOf } from "../schema-content.ts";
import type { StoredVersion } from "../state.ts";
import { contextName, contextOf, qualify, withoutContext } from "../subject-names.ts";
import { type Call, unknownSchema, unknownSubject, unknownVersion } from "./call.ts";

const ALL_CONTEXTS = ":*:";
const MAX_LISTED_SCHEMAS = 1000;
const MAX_LIST_LENGTH = 64_000_000;

/** Returns a version in the form that the request asks for, without the `omitted` fields. */
export function present(
  call: Call,
  stored: StoredVersion,
  ...omitted: (keyof StoredVersion)[]
): Partial<StoredVersion> {
  const shown = { ...stored };
  const alternative = FORMATS.get(stored.schemaType)?.alternative;
  if (alternative?.name === call.option("format")) shown.schema = alternative.print(parseSchema(call.state, stored));
  if (call.option("referenceFormat") === "qualified") {
    const context = contextOf(stored.subject);
    shown.references = stored.references?.map((each) => ({ ...each, subject: qualify(each.subject, context) }));
    shown.guid = guidOf({ ...stored, references: shown.references });
  }
  return { ...shown, ...Object.fromEntries(omitted.map((name) => [name, undefined])) };
}

/** Returns the subjects that a name may mean. A name without a context is looked up in all of them. */
export function searchedSubjects({ state }: Call, subject: string): string[] {
  return contextOf(subject) === "" ? [...state.contexts].sort().map((context) => context + subject) : [subject];
}

export function listSubjects(call: Call): string[] {
  const isListed = (subject: string): boolean =>
    call.state.versions(subject).length > 0
      ? !call.flag("deletedOnly")
      : call.flag("deleted") || call.flag("deletedOnly");
  return call.page(subjectsWithPrefix(call, call.request.context || ALL_CONTEXTS).filter(isListed));
}

export function* listSchemas(call: Call): Task<string> {
  const { state } = call;
  const versions = subjectsWithPrefix(call, "").flatMap((subject) =>
    state.versions(subject, call.flag("deleted")).slice(call.flag("latestOnly") ? -1 : 0),
  );
  const aliases = new Map<string, string[]>();
  for (const name of call.flag("aliases") ? state.configs.keys() : []) {
    const target = state.resolveAlias(name);
    if (target !== name && call.maySee(name)) aliases.set(target, [...(aliases.get(target) ?? []), name]);
  }
  const listed = call
    .page(versions, MAX_LISTED_SCHEMAS)
    .map((each) => ({ ...each, aliases: aliases.get(each.subject) }));
  const texts: string[] = [];
  const maxLength = Math.min(MAX_LIST_LENGTH, call.environment.maxResponseBytes ?? MAX_LIST_LENGTH);
  let length = 0;
  for (const each of listed) {
    yield* giveWay();
    const text = JSON.stringify(each);
    length += text.length;
    if (length > maxLength)
      throw new RegistryError(
        Code.badRequest,
        `The list has more than ${maxLength} characters. Request it in parts, with offset and limit=${texts.length}.`,
      );
    texts.push(text);
  }
  return `[${texts.join()}]`;
}

function subjectsWithPrefix(call: Call, fallback: string): string[] {
  const given = call.request.query.get("subjectPrefix") ?? fallback;
  const prefix = qualify(given, call.request.context);
  const matches = (subject: string): boolean =>
    given.startsWith(ALL_CONTEXTS)
      ? withoutContext(subject).startsWith(given.slice(ALL_CONTEXTS.length))
      : subject.startsWith(prefix) && contextOf(subject) === contextOf(prefix);
  return call.state.subjectNames().filter((subject) => matches(subject) && call.maySee(subject));
}

export function listContexts(call: Call): string[] {
  const names = Array.from(call.visibleContexts(), contextName).sort();
  return call.page(names.filter((name) => name.startsWith(call.option("contextPrefix"))));
}

export function listVersions(call: Call): number[] {
  const deletedOnly = call.flag("deletedOnly");
  const versions = requireVersions(call, deletedOnly || call.flag("deleted")).filter(
    (each) => each.deleted || !deletedOnly,
  );
  return call
    .page(versions)
    .map(({ version, deleted }) => (deleted && call.flag("deletedAsNegative") ? -version : version));
}

function requireVersions(call: Call, includesDeleted: boolean): StoredVersion[] {
  call.require("Describe", call.subject);
  const versions = call.state.versions(call.subject, includesDeleted);
  if (versions.length === 0) throw unknownSubject(call.subject);
  return versions;
}

export function findVersion(call: Call, includesDeleted = call.flag("deleted")): StoredVersion {
  const { version, state } = call;
  const byId = state.issued?.version(call.subject, version);
  if (byId !== undefined && state.issued?.subjectsNeeding(byId).some((each) => call.maySee(each))) return byId;
  for (const subject of searchedSubjects(call, call.subject)) {
    const found = state.version(subject, version, includesDeleted);
    if (found !== undefined && call.mayRead(found)) return found;
  }
  requireVersions(call, includesDeleted);
  throw unknownVersion(version);
}

export function findByMetadata(call: Call): StoredVersion {
  const [keys, values] = ["key", "value"].map((name) => call.request.query.getAll(name));
  const found = requireVersions(call, call.flag("deleted")).findLast(({ metadata }) =>
    keys.every((key, at) => metadata?.properties?.[key] === (values[at] ?? "")),
  );
  if (found === undefined) throw unknownSchema();
  return found;
}

export function listReferrers(call: Call): number[] {
  const live = call.state.referrers(findVersion(call, true)).filter(({ deleted }) => !deleted);
  return call.page([...new Set(live.map(({ id }) => id))].sort((a, b) => a - b));
}

/** Returns the versions that have the path's id, starting with the best match for `?subject=`. */
export function findById(call: Call): StoredVersion[] {
  const { state, request } = call;
  const wanted = state.resolveAlias(qualify(call.option("subject"), request.context));
  const holders = (subject: string): StoredVersion[] => state.resolve(contextOf(subject), Number(request.params.id));
  const hasId = (subject: string): boolean =>
    holders(subject).some((each) => each.subject === subject && call.mayRead(each));
  const owner = searchedSubjects(call, wanted).find(hasId) ?? wanted;
  const rank = ({ subject, deleted }: StoredVersion): number => (subject === owner ? 0 : 2) + Number(deleted);
  // An unknown id is denied like a known one, or the response would confirm a guessed context.
  if (holders(owner).length === 0 && call.isHidden(contextOf(owner))) request.rights.require("Describe", "", true);
  return readable(call, holders(owner), request.params.id).sort((a, b) => rank(a) - rank(b));
}

export function getById(call: Call): object {
  const [found] = findById(call);
  const maxId = call.flag("fetchMaxId") ? call.state.highestIssuedId(contextOf(found.subject)) : undefined;
  return { ...present(call, found, "id"), maxId };
}

export function usesOfId(call: Call): { subject: string; version: number }[] {
  const uses = findById(call).filter(
    (each) => call.state.version(each.subject, each.version, call.flag("deleted")) === each,
  );
  return uses.map(({ subject, version }) => ({ subject, version }));
}

export function findByGuid(call: Call): StoredVersion[] {
  const { guid } = call.request.params;
  return readable(call, call.state.resolve("", guid.toLowerCase()), guid);
}

export function idsOfGuid(call: Call): object[] {
  const ids = new Map(findByGuid(call).map(({ subject, id }) => [contextName(contextOf(subject)), id]));
  return Array.from(ids, ([context, id]) => ({ context, id }));
}

function readable(call: Call, versions: readonly StoredVersion[], id: string): StoredVersion[] {
  if (versions.length === 0) throw unknownSchema(id);
  const allowed = versions.filter((each) => call.mayRead(each));
  if (allowed.length === 0) call.require("Describe", versions[0].subject);
  return allowed;
}
