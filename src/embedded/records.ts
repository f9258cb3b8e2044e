import type { Admin } from "../admin/admin.ts";
import { recordPorts } from "../admin/client/record-ports.ts";
import { committedEnds } from "../admin/records/committed-ends.ts";
import type { Isolation } from "../admin/records/isolation.ts";
import { KeyPlacement, needsPartition, type PlacedRecord } from "../admin/records/key-placement.ts";
import { ProducerTransaction } from "../admin/records/producer-transaction.ts";
import { type ReadRecord, RecordReader } from "../admin/records/record-reader.ts";
import { RecordSender } from "../admin/records/record-sender.ts";
import { RecordDecoder } from "../admin/registry/record-decoder.ts";
import type { RecordEncoder } from "../admin/registry/record-encoder.ts";
import type { RegistryAccess } from "../admin/registry/registry-access.ts";
import { topicConfigs } from "../admin/topics/topic-configs.ts";
import { describeTopics } from "../admin/topics/topics.ts";
import { partitionForKey } from "../core/base/partitioner.ts";
import { nameOf } from "../core/base/topic-partition.ts";
import type { RecordInput } from "../core/protocol/records/builder.ts";
import { quoteLongNumbers } from "../schemas/json-text.ts";
import { HoldfastError, withHoldfastErrors } from "./error.ts";
import { exactJsonOf, requireJson } from "./json-values.ts";
import { invalidValue, isPlainObject } from "./options.ts";
import { DECODED, READABLE } from "./record-text.ts";

const UTF8 = new TextDecoder();

/** One header of a record. Several headers may have the same key. */
export interface RecordHeader {
  readonly key: string;
  readonly value: Uint8Array | null;
}

/** A header to produce. */
export interface NewHeader {
  readonly key: string;
  readonly value: string | Uint8Array | null;
}

/**
 * A record to produce. If its value is an object, the object is written as JSON. An integer beyond 2^53 must be a
 * bigint there, which is written with all its digits.
 */
export interface NewRecord {
  readonly value: string | Uint8Array | object | null;
  readonly key?: string | Uint8Array | null;
  /** Values by key, or a list, in which a key may repeat. */
  readonly headers?: Readonly<Record<string, string | Uint8Array | null>> | readonly NewHeader[];
  /**
   * Partition to write to. Default: chosen by hashing the key, as Kafka's producer does, or 0 if
   * there is no key. In a compacted topic, a key goes where its earlier records are.
   */
  readonly partition?: number;
  /** Timestamp, in ms since 1970. Default: now. */
  readonly timestamp?: number;
}

/** A record read from a topic. `console.log` and failed assertions show its bytes as text. */
export interface TopicRecord {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  /** Timestamp, in ms since 1970. */
  readonly timestamp: number;
  /** All digits of a timestamp beyond 2^53, such as one in ns, which `timestamp` can only approximate. */
  readonly exactTimestamp?: string;
  readonly key: Uint8Array | null;
  readonly value: Uint8Array | null;
  /** The last value of each header. */
  readonly headers: Readonly<Record<string, Uint8Array | null>>;
  /** All headers in their order, including repeated ones. */
  readonly headerList: readonly RecordHeader[];
  /** Returns the value as a string, or null for a tombstone. */
  text(): string | null;
  /**
   * Returns the value decoded with its schema from the registry or, if it has none, parsed as JSON. Integers beyond
   * 2^53 are strings, so that they keep all their digits.
   */
  json<T = unknown>(): T;
  /** Like `json`, for the key. */
  keyJson<T = unknown>(): T;
  /** Returns the key as a string, or null if there is none. */
  keyText(): string | null;
  /** Returns the value of a header as a string, or null if the header is missing or has no value. */
  headerText(name: string): string | null;
}

export interface ProduceOptions {
  /**
   * If set, writes all records in one transaction and then commits or aborts it. Default: no
   * transaction.
   */
  readonly transaction?: "commit" | "abort";
  /** Schema in the registry with which to encode the values: `SUBJECT[@VERSION][#MESSAGE]`. Strings are taken as JSON. */
  readonly schema?: string;
  /** Like `schema`, for the keys. */
  readonly keySchema?: string;
}

export interface RecordsOptions {
  /** Partition to read. Default: all partitions. */
  readonly partition?: number;
  /** First offset to return. Default: the oldest. */
  readonly from?: number;
  /** Isolation level. Default: "read_committed", which skips records of aborted transactions. */
  readonly isolation?: Isolation;
}

/**
 * Condition "record": a record exists for which `where` returns true (default: any record). `where`
 * may be async, and is called for one record at a time.
 */
export interface RecordMatch {
  readonly topic: string;
  readonly partition?: number;
  readonly where?: (record: TopicRecord) => boolean | PromiseLike<boolean>;
}

/**
 * Condition "records": at least `count` records exist for which `where` returns true. The result has `count` of them,
 * ordered by partition and offset.
 */
export interface RecordsMatch extends RecordMatch {
  readonly count: number;
}

/**
 * Condition "caught-up": the group has committed the offsets of all records that its topics
 * contained at the time of the call. The group's topics are those in which it has a committed
 * offset or an assigned partition. If `topic` is set, only that topic counts. A share group must
 * have accepted, rejected or archived the records.
 */
export interface CaughtUpMatch {
  readonly group: string;
  readonly topic?: string;
}

/** The offsets that a group has committed. */
export interface CaughtUpGroup {
  readonly group: string;
  readonly offsets: readonly { readonly topic: string; readonly partition: number; readonly offset: number }[];
}

export interface ProducedRecord {
  readonly partition: number;
  readonly offset: number;
}

/** Writes records with acks=all. Returns their partitions and offsets in the same order. */
export async function produceRecords(
  admin: Admin,
  topic: string,
  records: readonly (string | NewRecord)[],
  { transaction: ending, ...schemas }: ProduceOptions,
  transactionalIdPrefix = "",
  registry?: RegistryAccess,
): Promise<ProducedRecord[]> {
  if (!Array.isArray(records)) throw invalidValue("`records`", records, "an array", "INVALID_ARGUMENT");
  if (ending !== undefined && ending !== "commit" && ending !== "abort")
    throw invalidValue("`transaction`", ending, '"commit" or "abort"', "INVALID_ARGUMENT");
  records.forEach((record, at) => {
    if (typeof record !== "object" || record === null) return;
    if (schemas.schema !== undefined) requireJson(`records[${at}].value`, record.value);
    if (schemas.keySchema !== undefined) requireJson(`records[${at}].key`, record.key);
  });
  let inputs = records.map(toRecordInput);
  if (schemas.schema !== undefined || schemas.keySchema !== undefined) {
    const encode = await encoderFor(registry, schemas);
    inputs = await withHoldfastErrors(
      async () => inputs.map((each, at) => encode(each, `\`records[${at}]\``)),
      "INVALID_ARGUMENT",
    );
  }
  const transaction =
    ending === undefined
      ? null
      : new ProducerTransaction(admin, `${transactionalIdPrefix}holdfast-${admin.runtime.below(2 ** 40)}`);
  await transaction?.begin();
  const sender = new RecordSender(
    admin,
    topic,
    await admin.runtime.recordPorts(),
    0,
    transaction === null ? {} : { transaction },
  );
  await sender.open();
  const produced: ProducedRecord[] = [];
  const byPartition = new Map<number, { index: number; input: RecordInput }[]>();
  const placed = await placeInCompactedTopic(admin, topic, inputs, sender.partitionCount);
  placed.forEach(({ partition: chosen, index, ...input }) => {
    const partition = chosen ?? (input.key === null ? 0 : partitionForKey(input.key, sender.partitionCount));
    if (partition >= sender.partitionCount)
      throw invalidValue(
        `\`records[${index}].partition\``,
        partition,
        `below ${sender.partitionCount}`,
        "INVALID_ARGUMENT",
      );
    const known = byPartition.get(partition);
    if (known === undefined) byPartition.set(partition, [{ index, input }]);
    else known.push({ index, input });
  });
  for (const [partition, each] of byPartition) {
    let at = 0;
    const sent = await sender.sendTo(
      partition,
      each.map(({ input }) => input),
    );
    for (const { baseOffset, count } of sent)
      for (let i = 0; i < count; i++) produced[each[at++].index] = { partition, offset: baseOffset + i };
  }
  await transaction?.end(ending === "commit");
  return produced;
}

/**
 * Numbers the records. In a compacted topic, also gives them the partitions that have their keys, because they must
 * replace the values that any other client has written.
 */
async function placeInCompactedTopic(
  admin: Admin,
  topic: string,
  records: readonly PlacedRecord[],
  partitions: number,
): Promise<readonly (PlacedRecord & { readonly index: number })[]> {
  const numbered = records.map((each, index) => ({ ...each, index }));
  if (partitions === 1 || !records.some(needsPartition)) return numbered;
  if (!(await topicConfigs(admin, [topic], "cleanup.policy")).get(topic)?.includes("compact")) return numbered;
  return new KeyPlacement(admin, topic, { advice: "Give the record a `partition`." }).place(numbered, partitions);
}

async function encoderFor(registry: RegistryAccess | undefined, schemas: ProduceOptions): Promise<RecordEncoder> {
  for (const [name, value] of Object.entries(schemas))
    if (value !== undefined && (typeof value !== "string" || value === ""))
      throw invalidValue(`\`${name}\``, value, "the name of a subject", "INVALID_ARGUMENT");
  if (registry === undefined)
    throw new HoldfastError("UNSUPPORTED", "`schema` and `keySchema` require a cluster with a `registryUrl`.");
  return (await import("../admin/registry/record-encoder.ts")).recordEncoder(registry, schemas);
}

function toRecordInput(
  record: string | NewRecord,
  index: number,
): RecordInput & { readonly partition: number | undefined } {
  const what = `\`records[${index}]\``;
  if (typeof record === "string") return { key: null, value: toBytes(record), partition: undefined };
  if (!isPlainObject(record) || !("value" in record))
    throw invalidValue(what, record, "a string, or an object with a `value`", "INVALID_ARGUMENT");
  const { value, key = null, headers = {}, partition, timestamp } = record as unknown as NewRecord;
  if (partition !== undefined && (!Number.isSafeInteger(partition) || partition < 0))
    throw invalidValue(`${what}.partition`, partition, "a partition number", "INVALID_ARGUMENT");
  if (timestamp !== undefined && (!Number.isSafeInteger(timestamp) || timestamp < 0))
    throw invalidValue(`${what}.timestamp`, timestamp, "a time in ms since 1970", "INVALID_ARGUMENT");
  return {
    key: key === null ? null : toBytes(key, `records[${index}].key`),
    value: value === null ? null : toBytes(value, `records[${index}].value`),
    headers: listHeaders(`records[${index}].headers`, headers).map((header) => ({
      key: toBytes(header.key),
      value: header.value === null ? null : toBytes(header.value as object, `records[${index}].headers.${header.key}`),
    })),
    ...(timestamp === undefined ? {} : { timestamp }),
    partition,
  };
}

/** Returns the headers of an object or a list. Throws a `HoldfastError` for anything else. */
export function listHeaders(path: string, headers: unknown): { key: string; value: unknown }[] {
  if (!Array.isArray(headers)) {
    if (typeof headers !== "object" || headers === null)
      throw invalidValue(`\`${path}\``, headers, "an object, or an array of { key, value }", "INVALID_ARGUMENT");
    return Object.entries(headers).map(([key, value]) => ({ key, value }));
  }
  return headers.map((header: unknown, index) => {
    if (isPlainObject(header) && typeof header.key === "string" && header.value !== undefined)
      return { key: header.key, value: header.value };
    throw invalidValue(`\`${path}[${index}]\``, header, "{ key, value }, with a string as its key", "INVALID_ARGUMENT");
  });
}

function toBytes(value: string | Uint8Array | object, place = "records"): Uint8Array {
  if (value instanceof Uint8Array) return value;
  const bytes = Buffer.from(typeof value === "string" ? value : exactJsonOf(place, value));
  return new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.length);
}

/** Returns the records of a topic, ordered by partition and offset. */
export async function readRecords(
  admin: Admin,
  topic: string,
  options: RecordsOptions,
  registry?: RegistryAccess,
): Promise<TopicRecord[]> {
  const { partition, from = 0, isolation = "read_committed" } = options;
  const partitions = partition === undefined ? null : [partition];
  const [{ partitions: known }] = await describeTopics(admin, [topic]);
  const starts = new Map(known.map((each) => [each.partition, from]));
  const chosen = (partitions ?? [...starts.keys()]).map((each) => ({ topic, partition: each }));
  const ends = isolation === "read_committed" ? await committedEnds(admin, chosen) : null;
  const to = new Map(ends === null ? [] : chosen.map((each) => [each.partition, ends.get(nameOf(each)) ?? 0]));
  const decoder = registry && new RecordDecoder(registry);
  const reader = new RecordReader(admin, topic, await recordPorts(), {
    ...{ partitions, fromBeginning: true, from: starts, to, follow: false, isolation },
    prepare: decoder?.prepare,
  });
  const convert = ONLY_DATA in options ? (recordData as typeof topicRecord) : topicRecord;
  const found: TopicRecord[] = [];
  await reader.read((record) => {
    found.push(convert(record, decoder));
    return true;
  });
  return found.sort((a, b) => a.partition - b.partition || a.offset - b.offset);
}

/** The data of a record, which costs less to create than a `TopicRecord`. */
export interface RecordData
  extends Pick<TopicRecord, "topic" | "partition" | "offset" | "timestamp" | "key" | "value"> {
  readonly exactTimestamp?: string | undefined;
  readonly headerList: readonly RecordHeader[];
  /** The key and value as JSON text, if schemas decoded them. */
  readonly decodedKey?: string | undefined;
  readonly decodedValue?: string | undefined;
  /** Why the record could not be decoded. */
  readonly problem?: string | undefined;
}

/**
 * Option of `records`, and field of a wait's match, for a caller that only serializes the records. It then gets the
 * `RecordData` of each, instead of a `TopicRecord`.
 */
export const ONLY_DATA: unique symbol = Symbol("only data");

/** Converts a fetched record. */
export function topicRecord(fetched: ReadRecord, decoder?: Pick<RecordDecoder, "decode">): TopicRecord {
  return withMethods(withOwnBytes(recordData(fetched, decoder)));
}

/** Returns a fetched record's data, whose bytes are still part of the fetch response. */
export function recordData(fetched: ReadRecord, decoder?: Pick<RecordDecoder, "decode">): RecordData {
  const { topic, partition, offset, timestamp, exactTimestamp, key, value } = fetched;
  const decoded = decoder?.decode(fetched);
  return {
    topic,
    partition,
    offset,
    timestamp,
    exactTimestamp: exactTimestamp || undefined,
    key,
    value,
    headerList: fetched.headers.map((each) => ({ key: toText(each.key) ?? "", value: each.value })),
    decodedKey: decoded?.key,
    decodedValue: decoded?.value,
    problem: decoded?.problem,
  };
}

/** Copies a record's bytes, so that it does not keep a whole fetch response in memory. */
export function withOwnBytes(data: RecordData): RecordData {
  const headerList = data.headerList.map(({ key, value }) => ({ key, value: value?.slice() ?? null }));
  return { ...data, key: data.key?.slice() ?? null, value: data.value?.slice() ?? null, headerList };
}

export function withMethods(data: RecordData): TopicRecord {
  const { topic, partition, offset, timestamp, exactTimestamp, key, value, headerList } = data;
  const { decodedKey, decodedValue, problem } = data;
  const headers = Object.fromEntries(headerList.map((each) => [each.key, each.value]));
  const place = `at offset ${offset} of ${topic}-${partition}`;
  const record: TopicRecord = {
    ...{ topic, partition, offset, timestamp, key, value, headers, headerList },
    ...(exactTimestamp ? { exactTimestamp } : {}),
    text: () => toText(value),
    json: <T>(): T => parseJson(decodedValue ?? toText(value), `value ${place}`, problem) as T,
    keyJson: <T>(): T => parseJson(decodedKey ?? toText(key), `key ${place}`, problem) as T,
    keyText: () => toText(key),
    headerText: (name) => (Object.hasOwn(headers, name) ? toText(headers[name]) : null),
  };
  if (decodedKey || decodedValue) DECODED.set(record, { decodedKey, decodedValue });
  return Object.defineProperties(record, READABLE);
}

/** Returns the key and value that schemas decoded, as JSON text, in which long numbers are still exact. */
export function decodedFields(record: object): Pick<RecordData, "decodedKey" | "decodedValue"> {
  return DECODED.get(record) ?? {};
}

/** Parses JSON. If that fails because the data could not be decoded, the error gives `problem` as the reason. */
function parseJson(text: string | null, subject: string, problem: string | undefined): unknown {
  if (text === null) return null;
  try {
    // Only the original text gives errors with the right position.
    const parsed: unknown = JSON.parse(text);
    const quoted = quoteLongNumbers(text);
    return quoted === text ? parsed : JSON.parse(quoted);
  } catch (cause) {
    throw new SyntaxError(problem ?? `The ${subject} is not JSON: ${(cause as Error).message}`, { cause });
  }
}

function toText(bytes: Uint8Array | null): string | null {
  return bytes === null ? null : UTF8.decode(bytes);
}
