import type { Task } from "../../core/base/tasks.ts";
import { SchemaError } from "../../schemas/limits.ts";
import { type ResolvedSchema, schemaWarnings } from "../../schemas/warnings.ts";
import { Code, RegistryError } from "../errors.ts";
import { contextRecord, tombstone, type Version, versionRecord } from "../records.ts";
import { parseSchema, referencedTexts, type SubjectSchema } from "../references.ts";
import { giveWay } from "../scheduling.ts";
import { contentOf, guidOf, isSameContent, readContent } from "../schema-content.ts";
import { contextOf, withoutContext } from "../subject-names.ts";
import { type Call, requireAddressable, requireValidName, unknownSchema, unknownSubject } from "./call.ts";
import {
  effectiveMetadata,
  prepare,
  VERSION_PROPERTY,
  validateNew,
  withSameMetadata,
  withSameSchema,
  withVersion,
} from "./candidate.ts";
import { incompatibilities } from "./compatibility.ts";
import { keepHighestId } from "./deletes.ts";
import { present, searchedSubjects } from "./reads.ts";

/** Finds the version of a subject that has the request's schema. */
export function* lookUp(call: Call): Task<object> {
  const given = readContent(call.body());
  const versionsOf = (subject: string) =>
    call.state.versions(subject, call.flag("deleted")).filter((each) => call.mayRead(each));
  const subjects = searchedSubjects(call, call.subject).filter((each) => versionsOf(each).length > 0);
  if (subjects.length === 0) {
    call.require("Describe", call.subject);
    throw unknownSubject(call.subject);
  }
  if (given.schema === "") throw unknownSchema();
  const errors: SchemaError[] = [];
  for (const subject of subjects) {
    let candidate: SubjectSchema;
    try {
      candidate = yield* prepare(call, subject, given);
    } catch (error) {
      if (!(error instanceof SchemaError)) throw error;
      // The schema's references may exist in another of the contexts.
      errors.push(error);
      continue;
    }
    const same = yield* withSameSchema(call, candidate, versionsOf(subject), { given: given.schema, isLookup: true });
    const found = withSameMetadata(call, candidate, same) ?? (given.metadata === undefined ? same.at(-1) : undefined);
    if (found !== undefined) return present(call, found, "ts", "deleted");
  }
  throw errors.length === subjects.length ? errors[0] : unknownSchema();
}

/** Adds a version to a subject, unless the subject already has the request's schema. */
export function* register(call: Call): Task<object> {
  const { state, subject } = call;
  requireValidName(subject);
  if (state.versions(subject, true).length === 0) requireAddressable(subject);
  if (withoutContext(subject) === "") throw new RegistryError(Code.invalidSubject, `'${subject}' names no subject.`);
  // Serializers register the schemas that they import, which often belong to another team.
  if (!state.versions(subject).some((each) => call.mayRead(each))) call.require("Write", subject);
  const body = call.body();
  // Some clients send 0 or −1 for a missing id. The version −1 asks for the schema to be the latest one.
  const [id, version] = [Math.max(0, body.integer("id") ?? 0), body.integer("version") ?? 0];
  let given = readContent(body);
  const latest = state.version(subject, -1);
  if (given.schema === "" && latest !== undefined && call.mayRead(latest))
    given = { ...contentOf(latest), metadata: given.metadata };
  const candidate = yield* prepare(call, subject, given);
  const wanted = version === -1 ? latest?.version : version;
  const eligible = state
    .versions(subject)
    .filter((each) => (id === 0 || each.id === id) && ((wanted ?? 0) <= 0 || each.version === wanted));
  const same = yield* withSameSchema(call, candidate, eligible, { given: given.schema, isLookup: false });
  const existing = withSameMetadata(call, candidate, same);
  if (existing !== undefined && call.mayRead(existing))
    return existing.schema === candidate.schema
      ? present(call, existing, "subject", "ts", "deleted")
      : present(call, existing, "subject");
  call.require("Write", subject);
  requireMode(call, subject, id !== 0);
  if (id === 0) yield* validateNew(call, candidate, given.schema);
  const added = id === 0 ? yield* nextVersion(call, candidate, version) : importedVersion(call, candidate, id, version);
  store(call, added);
  if (id === 0) yield* addWarnings(call, added, latest);
  return present(call, { ...added, guid: guidOf(added), ts: 0 }, "subject", "ts", "deleted");
}

function* addWarnings({ state, warnings }: Call, added: Version, previous: Version | undefined): Task {
  const resolve = (each: Version): ResolvedSchema => ({
    type: each.schemaType,
    text: each.schema,
    references: referencedTexts(state, each),
  });
  // Any other level has rejected the changes that would be reported.
  const isUnchecked = previous !== undefined && state.effectiveConfig(added.subject).compatibilityLevel === "NONE";
  yield* giveWay();
  try {
    for (const reason of schemaWarnings(resolve(added), isUnchecked ? resolve(previous) : null))
      warnings.push({ subject: added.subject, version: added.version, reason });
  } catch (error) {
    // A version from another registry may lack a reference or exceed a limit, and must still be replaceable.
    if (!(error instanceof SchemaError || error instanceof RegistryError)) throw error;
  }
}

function requireMode(call: Call, subject: string, hasId: boolean): void {
  call.requireWritable(subject);
  if (hasId === (call.state.effectiveMode(subject) === "IMPORT")) return;
  const problem = hasId
    ? "is not in import mode, so the request must have no id"
    : "is in import mode, so the request needs an id";
  throw new RegistryError(Code.notPermitted, `Subject '${subject}' ${problem}.`);
}

function* nextVersion(call: Call, candidate: SubjectSchema, wanted: number): Task<Version> {
  const { state } = call;
  const { subject } = candidate;
  const version = nextNumber(call, subject);
  if (wanted > 0 && wanted !== version)
    throw new RegistryError(
      Code.invalidSchema,
      `The version is ${wanted}, but the next version of '${subject}' is ${version}.`,
    );
  const metadata = effectiveMetadata(call, candidate);
  const isNumbered = wanted !== 0 || metadata?.properties?.[VERSION_PROPERTY] !== undefined;
  const content = { ...candidate, metadata: isNumbered ? withVersion(metadata, version) : metadata };
  const reasons = yield* incompatibilities(call, content, state.versions(subject));
  if (reasons.length > 0) {
    // Applications look for this wording.
    const problem = `Schema being registered is incompatible with an earlier schema for subject "${subject}"`;
    const level = state.effectiveConfig(subject).compatibilityLevel;
    throw new RegistryError(Code.incompatible, `${problem} (${level}). ${reasons.join(" ")}`);
  }
  return { id: state.idFor(subject, content), version, ...content, deleted: false };
}

function importedVersion(call: Call, candidate: SubjectSchema, id: number, wanted: number): Version {
  const { state } = call;
  const { subject } = candidate;
  // All subjects of a context share its ids, so choosing one affects the others.
  call.require("AlterConfigs", "");
  // The text to store may exceed a limit that the request's text did not.
  parseSchema(state, candidate);
  if (state.withId(contextOf(subject), id).some((each) => !isSameContent(each, candidate)))
    throw new RegistryError(Code.notPermitted, `The id ${id} belongs to another schema.`);
  const version = wanted > 0 ? wanted : nextNumber(call, subject);
  const replaced = state.version(subject, version, true);
  if (replaced !== undefined && replaced.id !== id) {
    if (state.referrers(replaced).length > 0)
      throw new RegistryError(
        Code.referenced,
        `Version ${version} of '${subject}' is referenced, so it cannot be replaced.`,
      );
    keepHighestId(call, [replaced]);
  }
  return { id, version, ...candidate, deleted: false };
}

function nextNumber({ state }: Call, subject: string): number {
  return (state.versions(subject, true).at(-1)?.version ?? 0) + 1;
}

function store({ state, records }: Call, added: Version): void {
  if (Math.max(added.id, added.version) >= 2 ** 31)
    throw new RegistryError(
      Code.notPermitted,
      `No id or version is left for '${added.subject}': the limit is ${2 ** 31 - 1}.`,
    );
  const context = contextOf(added.subject);
  if (!state.contexts.has(context)) records.push(contextRecord(context));
  for (const each of state.versions(added.subject, true)) {
    const isSuperseded = each.deleted && each.id === added.id && each.version < added.version;
    if (isSuperseded && state.referrers(each).length === 0) records.push(tombstone(versionRecord(each)));
  }
  records.push(versionRecord(added));
}
