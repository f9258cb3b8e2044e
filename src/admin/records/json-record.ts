import type { RecordInput } from "../../core/protocol/records/builder.ts";
import { Failure, messageOf } from "../../runtime/failure.ts";
import { listMembers, parseMembers } from "../../schemas/json-text.ts";

/**
 * The parts of JSON records that were ignored: a count of the timestamps, and the names of unknown
 * fields.
 */
export interface IgnoredInput {
  timestamps: number;
  /** Names of unknown fields. */
  readonly fields: Set<string>;
}

/** Fields in the output of `consume --json` and in the console's export. */
const FIELDS: ReadonlySet<string> = new Set([
  ...["topic", "partition", "offset", "timestamp", "exactTimestamp", "key", "value", "headers", "crc"],
  ...["decodedKey", "decodedValue", "ambiguity"],
]);
const KCAT_FIELDS: ReadonlySet<string> = new Set([
  ...["topic", "partition", "offset", "tstype", "ts", "broker", "key", "payload", "headers"],
  ...["key_schema_id", "value_schema_id"],
]);
/** `number` is in the console's export. */
const HEADER_FIELDS: ReadonlySet<string> = new Set(["key", "value", "number"]);

/**
 * Converts a JSON object in UTF-8 to a record. The object may come from `consume --json`, from the console's
 * export, from `kcat -J` or from a user. A key, value or header that is not a string becomes JSON text, with its
 * numbers exactly as written. Topic, partition and offset are ignored. Throws a `Failure` if the
 * record is invalid.
 */
export function parseJsonRecord(bytes: Uint8Array, ignored: IgnoredInput): RecordInput {
  const text = utf8.decode(bytes);
  const found = parseJson(text);
  if (isKcatEnvelope(found)) return parseKcatRecord(found, text, ignored);
  if (typeof found !== "object" || found === null || Array.isArray(found) || !("value" in found))
    throw new Failure(
      'invalid record, because "value" is missing. `consume --json` shows the format.',
      "To send each JSON value as a whole, use --input json-values.",
    );
  const { key = null, value, headers = null, timestamp } = found as Record<string, unknown>;
  const originalText = checkFields(found, text, FIELDS, ignored);
  return {
    key: fieldBytes("key", key, originalText("key")),
    value: fieldBytes("value", value, originalText("value")),
    headers: parseHeaders(headers, originalText("headers")),
    ...parseTimestamp(timestamp, ignored),
  };
}

function parseTimestamp(timestamp: unknown, ignored: IgnoredInput): Pick<RecordInput, "timestamp"> {
  if (Number.isSafeInteger(timestamp) && (timestamp as number) >= 0) return { timestamp: timestamp as number };
  if (timestamp !== undefined) ignored.timestamps++;
  return {};
}

/**
 * Collects the unknown fields, and returns a function that finds the JSON text of a field. Throws a
 * `Failure` if a field repeats, because `JSON.parse` keeps only the last.
 */
function checkFields(
  found: object,
  text: string,
  known: ReadonlySet<string>,
  ignored: IgnoredInput,
): (name: string) => () => string {
  const names = Object.keys(found);
  for (const name of names) if (!known.has(name)) ignored.fields.add(name);
  const members = listMembers(text);
  if (members.length > names.length) {
    const written = members.map(([name]) => name);
    throw new Failure(`the field ${JSON.stringify(written.find((name, at) => written.indexOf(name) < at))} repeats.`);
  }
  return (name) => () => members.find(([each]) => each === name)?.[1] as string;
}

/** Returns whether JSON is meant as a record rather than as its value, even if it lacks "value". */
export function resemblesJsonRecord(bytes: Uint8Array): boolean {
  const found: object = Object(parseJson(utf8.decode(bytes)));
  return ["key", "value", "headers", "payload"].some((name) => name in found);
}

/** Returns whether a line begins like a record that `consume --json` or `kcat -J` has printed. */
export function isPrintedRecord(line: Uint8Array): boolean {
  return /^\{"topic":"[\w.-]+","partition":\d+,"offset":\d+,/.test(String.fromCharCode(...line.subarray(0, 320)));
}

/** Returns the partition that a JSON record names. Throws a `Failure` if it names none. */
export function parseJsonPartition(bytes: Uint8Array): number {
  const { partition } = Object(parseJson(utf8.decode(bytes))) as { partition?: unknown };
  if (Number.isSafeInteger(partition) && (partition as number) >= 0) return partition as number;
  throw new Failure(`"partition" is ${JSON.stringify(partition) ?? "missing"}, but must be a partition number.`);
}

/** Returns whether `kcat -J` wrote this value. Other formats also have a `payload`, but no offset. */
function isKcatEnvelope(found: unknown): found is Record<string, unknown> {
  const object: object = Object(found);
  return !("value" in object) && ["payload", "partition", "offset"].every((name) => name in object);
}

function parseKcatRecord(found: Record<string, unknown>, text: string, ignored: IgnoredInput): RecordInput {
  const { key = null, payload, headers = null, ts } = found;
  const originalText = checkFields(found, text, KCAT_FIELDS, ignored);
  return {
    key: fieldBytes("key", key, originalText("key")),
    value: fieldBytes("payload", payload, originalText("payload")),
    headers: Array.isArray(headers) ? parseKcatHeaders(headers) : parseHeaders(headers, originalText("headers")),
    ...parseTimestamp(ts, ignored),
  };
}

/** Parses a list in which names and values alternate. */
function parseKcatHeaders(words: readonly unknown[]): NonNullable<RecordInput["headers"]> {
  const headers: { key: Uint8Array; value: Uint8Array | null }[] = [];
  for (let at = 0; at < words.length; at += 2) {
    const [name, value] = [words[at], words[at + 1]];
    if (typeof name !== "string" || (typeof value !== "string" && value !== null))
      throw new Failure('"headers" must alternate names and values, as `kcat -J` writes them.');
    headers.push({
      key: textBytes("a header's key", name),
      value: value === null ? null : textBytes("a header's value", value),
    });
  }
  return headers;
}

const utf8 = new TextDecoder();

function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch (error) {
    throw new Failure(`invalid JSON: ${messageOf(error)}.`);
  }
}

/**
 * Returns a record's headers. The input is either an object that maps names to values, or an array
 * of headers, in which names may repeat.
 */
function parseHeaders(headers: unknown, originalText: () => string): NonNullable<RecordInput["headers"]> {
  if (headers === null) return [];
  if (typeof headers !== "object") throw new Failure('"headers" must be an object or an array.');
  if (!Array.isArray(headers))
    return listMembers(originalText()).map(([name, json]) => ({
      key: textBytes("a header's key", name),
      value: fieldBytes(`header ${JSON.stringify(name)}`, JSON.parse(json), () => json),
    }));
  return headers.map((header: unknown, at) => {
    const { key = null, value = null } = Object(header) as Record<string, unknown>;
    const member = (name: string) => () =>
      parseMembers(parseMembers(originalText()).get(String(at)) as string).get(name) as string;
    const name = fieldBytes("a header's key", key, member("key"));
    if (name === null) throw new Failure("a header has no key.");
    const unknown = Object.keys(Object(header)).find((each) => !HEADER_FIELDS.has(each));
    if (unknown !== undefined)
      throw new Failure(`a header has the field ${JSON.stringify(unknown)}, but may have only "key" and "value".`);
    return { key: name, value: fieldBytes("a header's value", value, member("value")) };
  });
}

/**
 * Returns the bytes of a key, value or header. `originalText` returns the field's original JSON
 * text.
 */
function fieldBytes(subject: string, field: unknown, originalText: () => string): Uint8Array | null {
  if (field === null) return null;
  if (typeof field === "string") return textBytes(subject, field);
  if (Object.hasOwn(Object(field), "base64") && Object.keys(Object(field)).length === 1) {
    const { base64 } = field as { base64: unknown };
    if (typeof base64 === "string" && isBase64(base64)) return new Uint8Array(Buffer.from(base64, "base64"));
    throw new Failure(`${subject} contains invalid Base64.`);
  }
  const { text, hex, cut } = Object(field) as Record<string, unknown>;
  // Only values in the console's export have all three fields.
  if (typeof cut === "boolean" && text !== undefined && hex !== undefined) {
    if (cut) throw new Failure(`${subject} was truncated when it was exported.`);
    if (typeof text === "string") return Buffer.from(text);
    if (typeof hex === "string" && /^([\da-f]{2})*$/i.test(hex)) return new Uint8Array(Buffer.from(hex, "hex"));
  }
  return Buffer.from(originalText());
}

function textBytes(subject: string, text: string): Uint8Array {
  if (text.isWellFormed()) return Buffer.from(text);
  throw new Failure(`${subject} contains half of a surrogate pair, which UTF-8 cannot encode.`);
}

function isBase64(text: string): boolean {
  return /^[A-Za-z\d+/]*={0,2}$/.test(text) && text.length % 4 === 0;
}
