import type { Task } from "../../core/base/tasks.ts";
import { MISREADING_ADVICE } from "../../schemas/levels.ts";
import { SchemaError } from "../../schemas/limits.ts";
import { misreadings } from "../../schemas/meanings.ts";
import { formatOf } from "../formats.ts";
import { parseSchema, type SubjectSchema } from "../references.ts";
import { giveWay } from "../scheduling.ts";
import { readContent, type SchemaContent } from "../schema-content.ts";
import type { StoredVersion } from "../state.ts";
import { type Call, unknownVersion } from "./call.ts";
import { effectiveMetadata, prepare, validateNew } from "./candidate.ts";

const MAX_MESSAGES = 10;

export function* checkCompatibility(call: Call): Task<object> {
  const { subject } = call;
  call.require("Describe", subject);
  const given = readContent(call.body());
  const versions = comparedVersions(call);
  let messages: string[];
  try {
    const candidate = yield* prepare(call, subject, given);
    yield* validateNew(call, candidate, given.schema);
    messages = yield* incompatibilities(call, { ...candidate, metadata: effectiveMetadata(call, candidate) }, versions);
  } catch (error) {
    if (!(error instanceof SchemaError) || !call.flag("verbose")) throw error;
    messages = [`Invalid schema: ${error.message}.`];
  }
  return { is_compatible: messages.length === 0, messages: call.flag("verbose") ? messages : undefined };
}

function comparedVersions(call: Call): StoredVersion[] {
  if (call.request.params.version === undefined) return call.state.versions(call.subject);
  const found = call.state.version(call.subject, call.version);
  if (found === undefined && call.version !== -1) throw unknownVersion(call.version);
  return found === undefined ? [] : [found];
}

/** Returns the reasons why the subject's config does not allow the candidate after these versions. */
export function* incompatibilities(
  { state, environment }: Call,
  candidate: SubjectSchema,
  versions: readonly StoredVersion[],
): Task<string[]> {
  const { compatibilityLevel: level, compatibilityGroup: group, ...config } = state.effectiveConfig(candidate.subject);
  const format = formatOf(candidate.schemaType);
  yield* giveWay();
  const parsed = parseSchema(state, candidate);
  const messages = config.validateFields ? reservedFieldsUsed(candidate, format.fieldNames(parsed)) : [];
  if (level === "NONE") return messages;
  const groupOf = ({ metadata }: SchemaContent): string | undefined => group && metadata?.properties?.[group];
  const peers = versions.filter((each) => groupOf(each) === groupOf(candidate));
  for (const earlier of peers.slice(level.endsWith("_TRANSITIVE") ? 0 : -1).reverse()) {
    if (messages.length > 0) break;
    const { version, schemaType } = earlier;
    if (schemaType !== candidate.schemaType)
      return [`Version ${version} is ${schemaType}, but the new schema is ${candidate.schemaType}.`];
    yield* giveWay();
    const old = parseSchema(state, earlier);
    const directions = [
      { skippedBy: "FORWARD", reader: parsed, writer: old, text: `The new schema cannot read version ${version}` },
      { skippedBy: "BACKWARD", reader: old, writer: parsed, text: `Version ${version} cannot read the new schema` },
    ];
    for (const { reader, writer, text } of directions.filter(({ skippedBy }) => !level.startsWith(skippedBy))) {
      yield* giveWay();
      const isLenient = config.compatibilityPolicy === "LENIENT";
      for (const { path, reason } of format.conflicts(reader, writer, environment.ports.patterns, isLenient)) {
        const place = path.length === 0 ? "" : ` at ${path.join(".")}`;
        if (messages.push(`${text}${place}: ${reason}.`) === MAX_MESSAGES) return messages;
      }
    }
    if (messages.length > 0) break;
    yield* giveWay();
    const changes = misreadings(format.meaningChanges, [old, parsed], `version ${version}`, level);
    if (changes.length > 0) return [...changes, MISREADING_ADVICE];
  }
  return messages;
}

function reservedFieldsUsed({ metadata }: SchemaContent, fields: readonly string[]): string[] {
  const reserved = new Set(metadata?.properties?.["confluent:reserved"]?.split(",").map((name) => name.trim()));
  return fields.filter((name) => reserved.has(name)).map((name) => `The field ${name} is in confluent:reserved.`);
}
