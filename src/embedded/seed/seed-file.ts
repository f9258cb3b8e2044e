import { readFile } from "node:fs/promises";
import { dirname } from "node:path";
import type { Acl } from "../../admin/access/acls.ts";
import { quotaClientsText } from "../../admin/access/quotas.ts";
import type { Wanted, WantedGroup, WantedUser } from "../../admin/apply/wanted.ts";
import { type IgnoredInput, parseJsonRecord } from "../../admin/records/json-record.ts";
import type { WantedSchema } from "../../admin/registry/wanted-schemas.ts";
import type { QuotaReport } from "../../admin/reports.ts";
import { parseExactJson } from "../../core/base/exact-json.ts";
import { decodeTextFile } from "../../core/config/file-text.ts";
import { PROTECTED } from "../../core/metadata/protection.ts";
import type { RecordInput } from "../../core/protocol/records/builder.ts";
import { ExitCode, Failure, messageOf } from "../../runtime/failure.ts";
import { parseMembers } from "../../schemas/json-text.ts";
import { formatValue, HoldfastError } from "../error.ts";
import { checkStrings, invalidValue, isPlainObject, type ResolvedTopic, resolveTopic } from "../options.ts";
import { requireFields } from "../secure-options.ts";
import { findRepeatedName } from "./repeated-names.ts";
import { hasPlaceholder, parseAcls, parseQuota, parseUsers, placeholderFailure } from "./seed-access.ts";
import { at, type Place, PlacedError, placeText } from "./seed-places.ts";
import { optionalText, parseSeedSchema } from "./seed-schemas.ts";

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

/** What a start creates. */
export interface Seed {
  readonly topics: readonly SeedTopic[];
  /** Passwords by username. */
  readonly users: ReadonlyMap<string, string>;
  /** Users whose passwords in the file look like variables. */
  readonly placeholders?: readonly WantedUser[];
  readonly acls: readonly Acl[];
  readonly schemas: readonly WantedSchema[];
  readonly groups: readonly WantedGroup[];
  readonly quotas?: readonly QuotaReport[];
  /** Set for a file, which may have been written for a cluster with more brokers. */
  readonly isPortable?: true;
}

/** The validated contents of a seed file. Its `users` lack those whose variable is not set. */
export interface ParsedSeed extends Seed {
  readonly wanted: Wanted;
  /** The place of each entry of `wanted`. */
  readonly places: ReadonlyMap<object, Place>;
}

export interface ClusterFile extends ParsedSeed {
  /** Returns the line of an entry of `wanted`; null for any other object. */
  lineOf(entry: object): Promise<number | null>;
}

export const FILE_FIELDS = ["topics", "users", "acls", "schemas", "groups", "quotas", "owns", "$schema"];
export const TOPIC_FIELDS = [
  ...["name", "partitions", "replicationFactor", "configs", "protected"],
  ...["records", "schema", "keySchema"],
];
const RECORD_FIELDS = ["value", "key", "headers", "partition", "timestamp"];
const CODE = "INVALID_OPTION";
const YAML_NAME = /\.ya?ml$/i;

/** Reads the file that the option `source` names, for a start. Throws a usage `Failure` that names the invalid field. */
export async function readSeedFile(source: string, path: string): Promise<Seed> {
  const label = `${source} ${path}`;
  const file = await readClusterFile(path, label);
  const user = file.wanted.users?.find(({ password }) => password === null);
  if (user === undefined) return file;
  const text = `${label}, line ${await file.lineOf(user)}: the password of ${user.name} is in ${user.variable}, which is not set.`;
  throw new Failure(text, "", ExitCode.usage);
}

/** Throws a usage `Failure` if a password in the file looks like a reference, which anybody could guess. */
export async function rejectPlaceholders({ placeholders = [], lineOf }: ClusterFile, label: string): Promise<void> {
  const user = placeholders.at(0);
  if (user !== undefined) throw placeholderFailure(user, `${label}, line ${await lineOf(user)}: `);
}

/** Reads a seed file, in YAML if its name says so. Throws a usage `Failure` that begins with `label` and names the line. */
export async function readClusterFile(path: string, label = path): Promise<ClusterFile> {
  const invalid = (reason: string, where = "") => new Failure(`${label}${where}: ${reason}`, "", ExitCode.usage);
  const text = await readFile(path)
    .then(decodeTextFile)
    .catch((error: unknown) => {
      throw invalid(`the file cannot be read: ${messageOf(error)}.`);
    });
  let finder: Promise<(place: Place) => number> | undefined;
  const lineAt = async (place: Place): Promise<number> =>
    (await (finder ??= import("./seed-yaml.ts").then(({ lineFinder }) => lineFinder(text))))(place);
  try {
    const json = YAML_NAME.test(path) ? (await import("./seed-yaml.ts")).yamlToJson(text) : text;
    const seed = parseSeed(json, dirname(path), process.env);
    return {
      ...seed,
      lineOf: async (entry) => (seed.places.has(entry) ? lineAt(seed.places.get(entry) as Place) : null),
    };
  } catch (error) {
    if (error instanceof PlacedError) throw invalid(error.message, `, line ${await lineAt(error.place)}`);
    throw error instanceof HoldfastError ? invalid(error.message) : error;
  }
}

/** Parses the JSON of a seed file in `folder`. Throws a `HoldfastError` if it is invalid. */
export function parseSeed(text: string, folder = ".", environment: Readonly<NodeJS.ProcessEnv> = {}): ParsedSeed {
  const file = parseJson(text);
  if (!isPlainObject(file)) throw new HoldfastError(CODE, `it must be an object with ${FILE_FIELDS.join(", ")}.`);
  requirePlacedFields([], file, FILE_FIELDS);
  const repeated = findRepeatedName(text);
  if (repeated !== null)
    throw new PlacedError(
      repeated,
      `the field ${formatValue(placeText(repeated))} is given twice, but may appear only once.`,
    );
  const members = parseMembers(text);
  const places = new Map<object, Place>();
  /** Parses a section's items. Two of them must not have the same `keyOf`. */
  const listOf = <T extends object>(
    section: string,
    parse: (place: Place, text: string) => T | T[],
    keyOf?: (entry: T) => string,
  ): T[] => {
    const keys = new Set<string>();
    return at([section], () => itemsOf(section, members.get(section))).flatMap((item, index) => {
      const place = [section, index];
      const entries = [at(place, () => parse(place, item))].flat() as T[];
      for (const entry of entries) places.set(entry, place);
      const key = keyOf?.(entries[0]);
      if (key !== undefined && keys.size === keys.add(key).size)
        throw new PlacedError(
          place,
          invalidValue(placeText(place), key, `a ${section.slice(0, -1)} that appears only once`).message,
        );
      return entries;
    });
  };
  const logins = parseUsers(file.users, environment);
  for (const user of logins) places.set(user, ["users", user.name]);
  const names = new Map(logins.map(({ name }) => [name, name]));
  const lists = {
    topics: listOf("topics", parseTopic, ({ name }) => name),
    schemas: listOf("schemas", (place, item) => parseSeedSchema(placeText(place), item, folder)),
    groups: listOf("groups", parseGroup),
    acls: listOf("acls", (place, item) => parseAcls(placeText(place), parseExactJson(item), names)),
    quotas: listOf(
      "quotas",
      (place, item) => parseQuota(placeText(place), parseExactJson(item)),
      ({ clients }) => quotaClientsText(clients),
    ),
  };
  const given = Object.entries({ ...lists, users: logins }).filter(([section]) => members.has(section));
  return {
    ...lists,
    isPortable: true,
    users: new Map(logins.flatMap(({ name, password }) => (password === null ? [] : [[name, password]]))),
    placeholders: logins.filter(hasPlaceholder),
    wanted: { owns: at(["owns"], () => parsePrefixes(file.owns)), ...Object.fromEntries(given) },
    places,
  };
}

function requirePlacedFields(place: Place, given: object, fields: readonly string[]): void {
  for (const name of Object.keys(given))
    at([...place, name], () => requireFields(placeText(place) || "it", { [name]: null }, fields, CODE));
}

function parsePrefixes(given: unknown = []): string[] {
  if (Array.isArray(given) && given.every((each) => typeof each === "string" && /^[^*]+$/.test(each))) return given;
  throw invalidValue("owns", given, 'an array of prefixes such as "shop.", none of which is empty or has a "*"');
}

/** Parses configs. A number or boolean counts as its text. */
function parseConfigs(place: Place, text = "{}"): Readonly<Record<string, string>> {
  const parsed = (json: string): unknown => (/^[-\dtf]/.test(json) ? json : parseExactJson(json));
  const given = text.startsWith("{")
    ? Object.fromEntries([...parseMembers(text)].map(([name, json]) => [name, parsed(json)]))
    : parseExactJson(text);
  return at(place, () => checkStrings(placeText(place), given, CODE));
}

/** Returns an array's items as JSON text, so that records keep the spelling of their numbers. */
function itemsOf(subject: string, text = "[]"): string[] {
  if (!text.startsWith("[")) throw invalidValue(subject, parseExactJson(text), "an array");
  return [...parseMembers(text).values()];
}

function parseTopic(place: Place, text: string): SeedTopic {
  const subject = placeText(place);
  const given = parseExactJson(text);
  if (!isPlainObject(given)) return { ...resolveTopic(subject, given, Infinity), records: [] };
  requirePlacedFields(place, given, TOPIC_FIELDS);
  const { records: _, schema, keySchema, protected: isProtected, ...spec } = given;
  const members = parseMembers(text);
  const configs = parseConfigs([...place, "configs"], members.get("configs"));
  if (isProtected !== undefined && (typeof isProtected !== "boolean" || PROTECTED in configs))
    throw invalidValue(
      `${subject}.protected`,
      isProtected,
      `true or false, in a topic whose configs lack ${PROTECTED}`,
    );
  const protection = isProtected === undefined ? {} : { [PROTECTED]: String(isProtected) };
  const topic = resolveTopic(subject, { ...spec, configs: { ...configs, ...protection } }, Infinity);
  const records = itemsOf(`${subject}.records`, members.get("records"));
  return {
    ...topic,
    schema: optionalText(`${subject}.schema`, schema),
    keySchema: optionalText(`${subject}.keySchema`, keySchema),
    records: records.map((each, index) =>
      at([...place, "records", index], () => parseRecord(`${subject}.records[${index}]`, each, topic)),
    ),
  };
}

function parseGroup(place: Place, text: string): WantedGroup {
  const subject = placeText(place);
  const given = parseExactJson(text);
  if (!isPlainObject(given) || !("configs" in given))
    throw invalidValue(subject, given, "an object with a `name` and `configs`");
  requirePlacedFields(place, given, ["name", "configs"]);
  const { name } = given;
  if (typeof name !== "string" || name === "") throw invalidValue(`${subject}.name`, name, "the id of a group");
  return { name, configs: parseConfigs([...place, "configs"], parseMembers(text).get("configs")) };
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
