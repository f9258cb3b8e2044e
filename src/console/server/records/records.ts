import type { RecordPorts } from "../../../admin/client/client-runtime.ts";
import { type Header, numberInHeader } from "../../../admin/dead-letters/context.ts";
import {
  type FetchedRecord,
  type FetchLimits,
  fetchPartition,
  recordsIn,
} from "../../../admin/records/fetch-records.ts";
import type { RecordSource } from "../../../admin/records/record-source.ts";
import { type MarkedRecord, markTransactions } from "../../../admin/records/transaction-states.ts";
import type { SchemaKey, SchemaRegistry } from "../../../admin/registry/schema-registry.ts";
import { CHEAP_RECORD_BYTES } from "../../../admin/search/limited-matcher.ts";
import type { PartContent, PartReader, PartReaders } from "../../../admin/search/part-readers.ts";
import { describeTopics } from "../../../admin/topics/topics.ts";
import type { TopicPartition } from "../../../core/base/topic-partition.ts";
import type { RecordInput } from "../../../core/protocol/records/builder.ts";
import { Failure } from "../../../runtime/failure.ts";
import { monotonicNs, setTimeout } from "../../../runtime/time/real-time.ts";
import { indentJson } from "../../../schemas/json-text.ts";
import { type DataWithSchemaId, isGuess, type SchemaPart, splitSchemaId } from "../../../schemas/schema-id.ts";
import { withTimeLimit } from "../../../schemas/time-limit.ts";
import { CHOSEN_FORMAT, type Decoded, type Message, type Shown, type Slice } from "../../shapes.ts";

/** Maximum number of bytes shown per field in lists. `fetchRecord` returns whole fields. */
export const SHOWN_BYTES = 16 * 1024;
/**
 * Maximum number of guessed GUIDs that are looked up for one fetch. Without this limit, data in
 * another format that begins with the byte 1 would cause one request per record.
 */
const MAX_GUESSES = 16;
/** Time after which other requests get a turn, in ns. With a schema, a few bytes can hold a million elements. */
const TURN_NS = 25e6;
const STRICT = { fatal: true, ignoreBOM: true };
/** Decoder for complete fields. It is shared, because creating one takes longer than using it. */
const DECODER = new TextDecoder("utf-8", STRICT);

/** Returns the leader of a partition. */
export async function findLeader(admin: RecordSource, topic: string, partition: number): Promise<number> {
  return (await findPartition(admin, topic, partition)).leader;
}

/** Finds a partition. Throws a `Failure` if it does not exist or has no leader. */
export async function findPartition(
  admin: RecordSource,
  topic: string,
  partition: number,
): Promise<{ readonly leader: number; readonly topicId: string }> {
  const [found] = await describeTopics(admin, [topic]);
  const each = found.partitions.find((candidate) => candidate.partition === partition);
  if (each === undefined)
    throw new Failure(
      `Topic ${topic} has no partition ${partition}; its last partition is ${found.partitions.length - 1}.`,
    );
  if (each.leader === null)
    throw new Failure(`${topic}-${partition} has no leader.`, "Start a broker that has a replica.");
  return { leader: each.leader, topicId: found.topicId };
}

/**
 * Fetches once from `at.offset` and returns the records. If the fetch fails, throws a `Failure`
 * that contains the Kafka error name.
 */
export async function fetchSlice(
  admin: RecordSource,
  broker: number,
  at: TopicPartition & { readonly offset: number },
  limits: Pick<FetchLimits, "bytes" | "waitMs" | "isolation"> & {
    readonly records: number;
    readonly shownBytes?: number;
    /** Whether to set `Message.transaction`, which may take further fetches. */
    readonly marksTransactions?: boolean;
  },
  ports: RecordPorts,
  registry: SchemaRegistry | null = null,
  readers: PartReaders = {},
): Promise<Slice> {
  const found = await fetchPartition(admin, broker, at, limits);
  const { records, next, batchError } = recordsIn(found.records, at.offset, limits.records, ports, found.aborted);
  const shownBytes = limits.shownBytes ?? SHOWN_BYTES;
  const marked = limits.marksTransactions
    ? await markTransactions(admin, { broker, topic: at.topic }, found, records, ports)
    : records;
  return {
    records: await toMessages(marked, at, { ports, registry, shownBytes, readers }),
    highWatermark: found.highWatermark,
    start: found.logStartOffset,
    next,
    batchError,
  };
}

/** Loads the schemas of the records, and converts the records for the page. */
export async function toMessages(
  records: readonly MarkedRecord[],
  place: TopicPartition,
  displayOptions: DisplayOptions,
): Promise<Message[]> {
  const { registry, readers } = displayOptions;
  await registry?.load(schemaKeys(records, place.topic, readers));
  const decodes = (registry ?? readers?.key ?? readers?.value) !== undefined;
  const messages: Message[] = [];
  let turnStartNs = monotonicNs();
  for (const record of records) {
    messages.push(toMessage(record, place, displayOptions));
    if (!decodes || monotonicNs() - turnStartNs < TURN_NS) continue;
    await new Promise((resolve) => setTimeout(resolve, 0));
    turnStartNs = monotonicNs();
  }
  return messages;
}

function* schemaKeys(records: readonly RecordInput[], topic: string, readers?: PartReaders): Generator<SchemaKey> {
  const guesses = new Set<unknown>();
  for (const record of records) {
    for (const part of ["key", "value"] as const) {
      const named = schemaReference(record, part);
      if (named === null || named.id === null || readers?.[part]) continue;
      if (isGuess(named) && guesses.add(named.id).size > MAX_GUESSES) continue;
      yield { id: named.id, subject: subjectName(topic, part) };
    }
  }
}

function subjectName(topic: string, part: SchemaPart): string {
  return `${topic}-${part}`;
}

function schemaReference(record: RecordInput, part: SchemaPart): DataWithSchemaId | null {
  const bytes = record[part];
  return bytes === null ? null : splitSchemaId(part, bytes, record.headers ?? []);
}

/**
 * Decodes a record's value with its schema and returns the complete value as indented JSON. Throws
 * a `Failure` with the reason if the value cannot be decoded.
 */
export async function decodeToText(
  record: RecordInput,
  topic: string,
  registry: SchemaRegistry | null,
  reader?: PartReader,
): Promise<string> {
  const content = record.value && reader && readInTime(reader, record.value);
  if (content?.problem !== undefined) throw new Failure(content.problem);
  if (content) return indentJson(content.json) ?? content.json;
  const named = schemaReference(record, "value");
  if (named === null) throw new Failure("Neither the value's first bytes nor a header refers to a schema.");
  if (registry === null) throw new Failure(NO_REGISTRY);
  const subject = subjectName(topic, "value");
  if (named.id !== null) await registry.load([{ id: named.id, subject }]);
  const { json, problem } = decodeInTime(registry, named, subject);
  if (problem !== null) throw new Failure(problem);
  return indentJson(json) ?? json;
}

function readInTime(reader: PartReader, bytes: Uint8Array): PartContent {
  return inTime(bytes, () => reader.read(bytes), {});
}

function decodeInTime(
  registry: SchemaRegistry,
  named: DataWithSchemaId,
  subject: string,
): ReturnType<SchemaRegistry["decodeToJson"]> {
  const { id, inHeader, body } = named;
  return inTime(body, () => registry.decodeToJson(named, subject), { id, inHeader, type: "", name: "", json: "" });
}

/** Returns the result of `decode`, or `failed` with a problem if it takes too long. */
function inTime<T, F>(bytes: Uint8Array, decode: () => T, failed: F): T | (F & { problem: string }) {
  if (bytes.length <= CHEAP_RECORD_BYTES) return decode();
  return withTimeLimit<T | (F & { problem: string })>(bytes.length, decode, (limitMs) => ({
    ...failed,
    problem: `Decoding it takes more than ${limitMs} ms. \`holdfast consume\` has no such limit.`,
  }));
}

export interface DisplayOptions {
  readonly ports: RecordPorts;
  readonly registry: SchemaRegistry | null;
  readonly shownBytes: number;
  /** Formats that the user has chosen. They take the place of the registry. */
  readonly readers?: PartReaders;
}

function toMessage(
  record: MarkedRecord,
  { topic, partition }: TopicPartition,
  displayOptions: DisplayOptions,
): Message {
  const { offset, timestamp, exactTimestamp, value, headers, transaction } = record;
  return {
    partition,
    offset,
    timestamp,
    ...(exactTimestamp === null ? {} : { exactTimestamp }),
    key: toShownPart(record, "key", topic, displayOptions),
    value: toShownPart(record, "value", topic, displayOptions),
    headers: (headers ?? []).map((each) => toShownHeader(each, displayOptions)),
    crc: value === null ? 0 : displayOptions.ports.digest.crc32c(value, 0, value.length),
    ...(transaction === undefined ? {} : { transaction }),
  };
}

function toShownPart(record: FetchedRecord, part: SchemaPart, topic: string, options: DisplayOptions): Shown | null {
  const [bytes, reader] = [record[part], options.readers?.[part]];
  const shown = toShown(bytes, options, reader ? null : schemaReference(record, part), subjectName(topic, part));
  if (bytes === null || shown === null || reader === undefined) return shown;
  const { json, problem = null, logicalValues } = readInTime(reader, bytes);
  const cut = json !== undefined && json.length > options.shownBytes;
  const content = {
    json: json?.slice(0, options.shownBytes) ?? null,
    logicalValues: cut ? undefined : logicalValues?.(),
  };
  return {
    ...shown,
    decoded: { id: null, inHeader: false, type: CHOSEN_FORMAT, name: reader.name, cut, problem, ...content },
  };
}

function toShownHeader(header: Header, displayOptions: DisplayOptions): Message["headers"][number] {
  const key = toShown(header.key, displayOptions, null)?.text ?? "";
  const value = toShown(header.value, displayOptions, null);
  const number = numberInHeader(key, header.value);
  return number === null ? { key, value } : { key, value, number };
}

function toShown(
  bytes: Uint8Array | null,
  displayOptions: DisplayOptions,
  named: DataWithSchemaId | null,
  subject = "",
): Shown | null {
  if (bytes === null) return null;
  const cut = bytes.length > displayOptions.shownBytes;
  const part = cut ? bytes.subarray(0, displayOptions.shownBytes) : bytes;
  const found = named === null ? null : decode(named, subject, displayOptions);
  const decoded = named !== null && isGuess(named) && found?.type === "" ? null : found;
  const text = decodeUtf8(part, cut);
  return { bytes: bytes.length, text, hex: text === null ? Buffer.from(part).toString("hex") : null, cut, decoded };
}

/**
 * Returns the bytes as text, or null if they are not valid UTF-8. `cut` means that the last
 * character may be incomplete.
 */
function decodeUtf8(part: Uint8Array, cut: boolean): string | null {
  try {
    return cut ? new TextDecoder("utf-8", STRICT).decode(part, { stream: true }) : DECODER.decode(part);
  } catch {
    // The decoder throws if the bytes are not valid UTF-8.
    return null;
  }
}

export const NO_REGISTRY = "No schema registry is configured: start the console with --schema-registry URL.";

function decode(named: DataWithSchemaId, subject: string, { registry, shownBytes }: DisplayOptions): Decoded {
  const { id, inHeader } = named;
  if (registry === null) return { id, inHeader, type: "", name: "", json: null, cut: false, problem: NO_REGISTRY };
  const { json, ...about } = decodeInTime(registry, named, subject);
  if (about.problem !== null) return { ...about, json: null, cut: false };
  const cut = json.length > shownBytes;
  const logicalValues = cut ? undefined : registry.logicalValues(named, subject);
  return { ...about, json: json.slice(0, shownBytes), cut, ...(logicalValues ? { logicalValues } : {}) };
}
