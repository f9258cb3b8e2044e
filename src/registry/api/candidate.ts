import { isDeepStrictEqual } from "node:util";
import type { Task } from "../../core/base/tasks.ts";
import { parseJsonTree } from "../../schemas/json-index.ts";
import { printJson, withSortedKeys } from "../../schemas/json-tree.ts";
import { SchemaError } from "../../schemas/limits.ts";
import type { Search } from "../../schemas/protobuf/proto-lookup.ts";
import { formatOf } from "../formats.ts";
import { missingReference, parseSchema, referencedTexts, type SubjectSchema } from "../references.ts";
import { giveWay } from "../scheduling.ts";
import { type Metadata, mergeMetadata, type SchemaContent, type SchemaReference } from "../schema-content.ts";
import type { StoredVersion } from "../state.ts";
import { contextOf, qualify, topicOf } from "../subject-names.ts";
import type { Call } from "./call.ts";

/** The property of metadata in which the registry keeps the number of the version. */
export const VERSION_PROPERTY = "confluent:version";

/** Returns a request's schema as it would be stored. Throws a `SchemaError` if it is invalid. */
export function* prepare(call: Call, subject: string, given: SchemaContent): Task<SubjectSchema> {
  if (given.schema.trim() === "") throw new SchemaError("it is empty");
  const isNormalized = normalizes(call, subject);
  const listed = given.references?.map((each) => pinned(call, subject, each));
  const references = isNormalized ? normalizedReferences(listed) : listed;
  const content = { ...given, subject, references };
  const parsed = parseSchema(call.state, content);
  yield* giveWay();
  return { ...content, schema: formatOf(given.schemaType).print(parsed, isNormalized) };
}

function normalizes(call: Call, subject: string): boolean {
  return call.flag("normalize") || call.state.effectiveConfig(subject).normalize === true;
}

/** Sorts references, and removes repetitions. Go's serializer lists a public import twice. */
function normalizedReferences(references: SchemaContent["references"]): SchemaContent["references"] {
  const distinct = new Map(references?.map((each) => [JSON.stringify(each), each]));
  return references && [...distinct.values()].sort((a, b) => (a.name < b.name ? -1 : 1));
}

/** Replaces the version −1 with the current number. */
function pinned(call: Call, owner: string, reference: SchemaReference): SchemaReference {
  const subject = qualify(reference.subject, contextOf(owner));
  const target = call.state.version(subject, reference.version, true);
  if (target === undefined || !call.mayRead(target)) call.request.rights.require("Describe", topicOf(subject));
  if (target === undefined) throw missingReference(subject, reference.version);
  return { ...reference, version: target.version };
}

/**
 * Applies the checks that only new schemas must pass, so that an existing schema can always be looked
 * up. `text` is the schema as the request has it.
 */
export function* validateNew({ state }: Call, candidate: SubjectSchema, text: string): Task {
  for (const { subject, version } of candidate.references ?? [])
    if (!state.version(qualify(subject, contextOf(candidate.subject)), version))
      throw missingReference(subject, version);
  yield* giveWay();
  if (state.effectiveConfig(candidate.subject).validateNewSchemas !== false)
    parseSchema(state, { ...candidate, schema: text }, true);
}

/** Returns the metadata of a new version. If the request has none, that of the latest version applies. */
export function effectiveMetadata({ state }: Call, { subject, metadata }: SubjectSchema): Metadata | undefined {
  const { defaultMetadata, overrideMetadata } = state.effectiveConfig(subject);
  return mergeMetadata(defaultMetadata, metadata ?? state.version(subject, -1)?.metadata, overrideMetadata);
}

/**
 * Returns the versions with the candidate's schema, whatever their metadata. The best match is last.
 */
export function* withSameSchema(
  call: Call,
  candidate: SubjectSchema,
  versions: readonly StoredVersion[],
  request: Pick<Search, "given" | "isLookup">,
): Task<StoredVersion[]> {
  const { state } = call;
  const { schema, schemaType, references } = candidate;
  const ofType = versions.filter((each) => each.schemaType === schemaType);
  // The order of references has no meaning, and tools list them in different orders.
  const resolved = (each: SubjectSchema): unknown =>
    normalizedReferences(
      each.references?.map(({ name, subject: own, version }) => {
        const subject = qualify(own, contextOf(each.subject));
        return { name, subject, version: state.version(subject, version, true)?.version ?? version };
      }),
    );
  const found = ofType.filter((each) => each.schema === schema && isDeepStrictEqual(each.references, references));
  if (found.length > 0) return found;
  const wantedReferences = resolved(candidate);
  const peers = ofType.filter((each) => isDeepStrictEqual(resolved(each), wantedReferences));
  found.push(...peers.filter((each) => each.schema === schema));
  const { matcher } = formatOf(schemaType);
  if (found.length === 0 && peers.length > 0 && matcher !== undefined) {
    yield* giveWay();
    const isNormalized = normalizes(call, candidate.subject);
    const matches = matcher({
      ...request,
      printed: schema,
      references: referencedTexts(state, candidate),
      isNormalized,
    });
    for (const each of peers) {
      yield* giveWay();
      if (matches(each.schema)) found.push(each);
    }
  }
  if (found.length > 0 || schemaType !== "AVRO") return found;
  // Avro's libraries reorder properties, and may include the types that a version references.
  const sorted = (text: string): string => printJson(withSortedKeys(parseJsonTree(text, { allowsComments: true })));
  let wanted: string | undefined;
  for (const each of ofType) {
    const isInlined = references === undefined && each.references !== undefined;
    if (!isInlined && (each.schema.length !== schema.length || !peers.includes(each))) continue;
    yield* giveWay();
    wanted ??= sorted(schema);
    yield* giveWay();
    const text = isInlined ? formatOf(schemaType).alternative?.print(parseSchema(state, each)) : each.schema;
    yield* giveWay();
    if (text !== undefined && sorted(text) === wanted) found.push(each);
  }
  return found;
}

/** Returns the latest of the versions that has the candidate's own or effective metadata. */
export function withSameMetadata(
  call: Call,
  candidate: SubjectSchema,
  versions: readonly StoredVersion[],
): StoredVersion | undefined {
  const exact = versions.findLast(({ metadata }) => isDeepStrictEqual(metadata, candidate.metadata));
  if (exact !== undefined) return exact;
  const named = candidate.metadata?.properties?.[VERSION_PROPERTY];
  // A version has its own number even if its metadata does not say so.
  const numbered = versions.filter(({ version }) => named === undefined || named === String(version));
  const having = (wanted: Metadata | undefined): StoredVersion | undefined =>
    numbered.findLast(({ metadata }) => isDeepStrictEqual(withVersion(metadata, 0), withVersion(wanted, 0)));
  return having(candidate.metadata) ?? having(effectiveMetadata(call, candidate));
}

export function withVersion(metadata: Metadata | undefined, version: number): Metadata | undefined {
  return mergeMetadata(metadata, { properties: { [VERSION_PROPERTY]: String(version) } });
}
