import { readFile } from "node:fs/promises";
import { dirname } from "node:path";
import type { Acl } from "../../admin/access/acls.ts";
import { type IgnoredInput, parseJsonRecord } from "../../admin/records/json-record.ts";
import { parseExactJson } from "../../core/base/exact-json.ts";
import { decodeTextFile } from "../../core/config/file-text.ts";
import type { RecordInput } from "../../core/protocol/records/builder.ts";
import { ExitCode, Failure, messageOf } from "../../runtime/failure.ts";
import { parseMembers } from "../../schemas/json-text.ts";
import { formatValue, HoldfastError } from "../error.ts";
import { checkStrings, invalidValue, isPlainObject, type ResolvedTopic, resolveTopic } from "../options.ts";
import { requireFields, resolveAcl, resolveUsers } from "../secure-options.ts";
import { findRepeatedName } from "./repeated-names.ts";
import { optionalText, parseSeedSchema, type SeedSchema } from "./seed-schemas.ts";

export interface SeedRecord extends RecordInput {
  /** Partition to write to; null to choose it by the key. */
  readonly partition: number | null;
}

export interface SeedTopic extends ResolvedTopic {
  readonly records: readonly SeedRecord[];
  /** Schemas with which the records' values and keys are encoded. */
  readonly schema?: string;
  readonly keySchema?: string;
}

export interface SeedGroup {
  readonly name: string;
  readonly configs: Readonly<Record<string, string>>;
}

/** The validated contents of a seed file. */
export interface Seed {
  readonly topics: readonly SeedTopic[];
  /** Passwords by username. */
  readonly users: ReadonlyMap<string, string>;
  readonly acls: readonly Acl[];
  readonly schemas: readonly SeedSchema[];
  readonly groups: readonly SeedGroup[];
}

const FILE_FIELDS = ["topics", "users", "acls", "schemas", "groups"];
const TOPIC_FIELDS = ["name", "partitions", "replicationFactor", "configs", "records", "schema", "keySchema"];
const RECORD_FIELDS = ["value", "key", "headers", "partition", "timestamp"];
const CODE = "INVALID_OPTION";

/** Reads the file that the option `source` names. Throws a usage `Failure` that names the invalid field. */
export async function readSeedFile(source: string, path: string): Promise<Seed> {
  const invalid = (reason: string) => new Failure(`${source} ${path}: ${reason}`, "", ExitCode.usage);
  const text = await readFile(path)
    .then(decodeTextFile)
    .catch((error: unknown) => {
      throw invalid(`the file cannot be read: ${messageOf(error)}.`);
    });
  try {
    return parseSeed(text, dirname(path));
  } catch (error) {
    throw error instanceof HoldfastError ? invalid(error.message) : error;
  }
}

/** Parses the text of a seed file in `folder`. Throws a `HoldfastError` if it is invalid. */
export function parseSeed(text: string, folder = "."): Seed {
  const file = parseJson(text);
  if (!isPlainObject(file)) throw new HoldfastError(CODE, `it must be an object with ${FILE_FIELDS.join(", ")}.`);
  requireFields("it", file, FILE_FIELDS, CODE);
  const repeated = findRepeatedName(text);
  if (repeated !== null)
    throw new HoldfastError(CODE, `the field ${formatValue(repeated)} is given twice, but may appear only once.`);
  const members = parseMembers(text);
  const topics = itemsOf("topics", members.get("topics")).map(parseTopic);
  const names = new Set<string>();
  for (const [index, { name }] of topics.entries()) {
    if (names.has(name)) throw invalidValue(`topics[${index}]`, name, "a topic that appears only once");
    names.add(name);
  }
  const users = resolveUsers(file.users, "users");
  const { acls = [] } = file;
  if (!Array.isArray(acls)) throw invalidValue("acls", acls, "an array");
  const schemas = itemsOf("schemas", members.get("schemas")).map((each, at) =>
    parseSeedSchema(`schemas[${at}]`, each, folder),
  );
  return {
    topics,
    schemas,
    groups: itemsOf("groups", members.get("groups")).map(parseGroup),
    users,
    acls: acls.map((acl, index) => resolveAcl(`acls[${index}]`, acl, users, CODE, "users")),
  };
}

/** Returns an array's items as JSON text, so that records keep the spelling of their numbers. */
function itemsOf(subject: string, text = "[]"): string[] {
  if (!text.startsWith("[")) throw invalidValue(subject, parseExactJson(text), "an array");
  return [...parseMembers(text).values()];
}

function parseTopic(text: string, index: number): SeedTopic {
  const subject = `topics[${index}]`;
  const given = parseExactJson(text);
  if (!isPlainObject(given)) return { ...resolveTopic(subject, given, Infinity), records: [] };
  requireFields(subject, given, TOPIC_FIELDS, CODE);
  const { records: _, schema, keySchema, ...spec } = given;
  const topic = resolveTopic(subject, spec, Infinity);
  const records = itemsOf(`${subject}.records`, parseMembers(text).get("records"));
  return {
    ...topic,
    schema: optionalText(`${subject}.schema`, schema),
    keySchema: optionalText(`${subject}.keySchema`, keySchema),
    records: records.map((each, at) => parseRecord(`${subject}.records[${at}]`, each, topic)),
  };
}

function parseGroup(text: string, index: number): SeedGroup {
  const subject = `groups[${index}]`;
  const given = parseExactJson(text);
  if (!isPlainObject(given)) throw invalidValue(subject, given, "an object with a `name` and `configs`");
  requireFields(subject, given, ["name", "configs"], CODE);
  const { name, configs } = given;
  if (typeof name !== "string" || name === "") throw invalidValue(`${subject}.name`, name, "the id of a group");
  return { name, configs: checkStrings(`${subject}.configs`, configs, CODE) };
}

function parseRecord(subject: string, text: string, { partitions }: ResolvedTopic): SeedRecord {
  const given = parseExactJson(text);
  if (typeof given === "string") return { key: null, value: Buffer.from(given), partition: null };
  if (!isPlainObject(given) || !("value" in given))
    throw invalidValue(subject, given, "a string, or an object with a `value`");
  const partition = (given.partition ?? null) as number | null;
  if (partition !== null && !(Number.isInteger(partition) && partition >= 0 && partition < (partitions ?? Infinity)))
    throw invalidValue(
      `${subject}.partition`,
      partition,
      `a partition number${partitions ? ` below ${partitions}` : ""}`,
    );
  const ignored: IgnoredInput = { timestamps: 0, fields: new Set() };
  let record: RecordInput;
  try {
    record = parseJsonRecord(Buffer.from(text), ignored);
  } catch (error) {
    throw error instanceof Failure ? new HoldfastError(CODE, `${subject}: ${error.message}`) : error;
  }
  if (ignored.timestamps > 0) throw invalidValue(`${subject}.timestamp`, given.timestamp, "a time in ms since 1970");
  requireFields(subject, Object.fromEntries(ignored.fields.entries()), RECORD_FIELDS, CODE);
  return { ...record, partition };
}

/** Parses JSON. Its error gives a position instead of V8's excerpt, which could show a password. */
function parseJson(text: string): unknown {
  try {
    return parseExactJson(text);
  } catch {
    let valid = 0;
    for (let invalid = text.length + 1; invalid - valid > 1;) {
      const middle = (valid + invalid) >>> 1;
      if (canBeginJson(text.slice(0, middle))) valid = middle;
      else invalid = middle;
    }
    const lines = text.slice(0, valid).split("\n");
    const problem = valid === text.length ? "the JSON ends too early" : "invalid JSON";
    throw new HoldfastError(CODE, `${problem} at line ${lines.length}, column ${lines[lines.length - 1].length + 1}.`);
  }
}

function canBeginJson(text: string): boolean {
  try {
    JSON.parse(text);
    return true;
  } catch (error) {
    return new RegExp(`^Unexpected end|at position ${text.length}\\b`).test(messageOf(error));
  }
}
