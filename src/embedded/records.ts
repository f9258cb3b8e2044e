import type { Admin } from "../admin/admin.js";
import { Failure } from "../admin/failure.js";
import type { Isolation } from "../admin/isolation.js";
import { describeIfExists, isRebalancing, topicExists } from "../admin/lookups.js";
import { LATEST, offsetsAt } from "../admin/partition-offsets.js";
import { partitionForKey } from "../admin/partitioner.js";
import { ProducerTransaction } from "../admin/producer-transaction.js";
import { pause } from "../admin/readiness.js";
import { recordPorts } from "../admin/record-ports.js";
import { type ReadRecord, RecordReader } from "../admin/record-reader.js";
import { RecordSender } from "../admin/record-sender.js";
import { describeTopics } from "../admin/topics.js";
import { nameOf, type TopicPartition } from "../core/base/topic-partition.js";
import type { RecordInput } from "../core/protocol/records/builder.js";
import { performance } from "../runtime/time/real-time.js";
import { formatValue, HoldfastError } from "./error.js";
import { invalidValue, isPlainObject } from "./options.js";

const POLL_MS = 25;

/** A record to produce. If its value is an object, the object is written as JSON. */
export interface NewRecord {
  readonly value: string | Uint8Array | object | null;
  readonly key?: string | Uint8Array | null;
  readonly headers?: Readonly<Record<string, string | Uint8Array>>;
  /**
   * Partition to write to. Default: chosen by hashing the key, as Kafka's producer does, or 0 if
   * there is no key.
   */
  readonly partition?: number;
  /** Timestamp, in ms since 1970. Default: now. */
  readonly timestamp?: number;
}

/** A record read from a topic. */
export interface TopicRecord {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  /** Timestamp, in ms since 1970. */
  readonly timestamp: number;
  readonly key: Uint8Array | null;
  readonly value: Uint8Array | null;
  readonly headers: Readonly<Record<string, Uint8Array | null>>;
  /** Returns the value as a string, or null for a tombstone. */
  text(): string | null;
  /** Returns the value parsed as JSON. */
  json<T = unknown>(): T;
}

export interface ProduceOptions {
  /**
   * If set, writes all records in one transaction and then commits or aborts it. Default: no
   * transaction.
   */
  readonly transaction?: "commit" | "abort";
}

export interface RecordsOptions {
  /** Partition to read. Default: all partitions. */
  readonly partition?: number;
  /** First offset to return. Default: the oldest. */
  readonly from?: number;
  /** Isolation level. Default: "read_committed", which skips records of aborted transactions. */
  readonly isolation?: Isolation;
}

/** Condition "record": a record exists for which `where` returns true (default: any record). */
export interface RecordMatch {
  readonly topic: string;
  readonly partition?: number;
  readonly where?: (record: TopicRecord) => boolean;
}

/**
 * Condition "caught-up": the group has committed the offsets of all records that its topics
 * contained at the time of the call. The group's topics are those in which it has a committed
 * offset or an assigned partition. If `topic` is set, only that topic counts.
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
  { transaction: ending }: ProduceOptions,
): Promise<ProducedRecord[]> {
  if (!Array.isArray(records)) throw invalidValue("`records`", records, "an array", "INVALID_ARGUMENT");
  if (ending !== undefined && ending !== "commit" && ending !== "abort")
    throw invalidValue("`transaction`", ending, '"commit" or "abort"', "INVALID_ARGUMENT");
  const transaction =
    ending === undefined ? null : new ProducerTransaction(admin, `holdfast-${admin.runtime.below(2 ** 40)}`);
  await transaction?.begin();
  const sender = new RecordSender(admin, topic, await recordPorts(), 0, transaction === null ? {} : { transaction });
  await sender.open();
  const produced: ProducedRecord[] = [];
  const byPartition = new Map<number, { index: number; input: RecordInput }[]>();
  records.forEach((record, index) => {
    const { partition: chosen, ...input } = toRecordInput(record, index);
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
    key: key === null ? null : toBytes(key),
    value: value === null ? null : toBytes(value),
    headers: Object.entries(headers).map(([name, each]) => ({ key: toBytes(name), value: toBytes(each) })),
    ...(timestamp === undefined ? {} : { timestamp }),
    partition,
  };
}

function toBytes(value: string | Uint8Array | object): Uint8Array {
  if (value instanceof Uint8Array) return value;
  return new TextEncoder().encode(typeof value === "string" ? value : JSON.stringify(value));
}

/** Returns the records of a topic, ordered by partition and offset. */
export async function readRecords(admin: Admin, topic: string, options: RecordsOptions): Promise<TopicRecord[]> {
  const { partition, from = 0, isolation = "read_committed" } = options;
  const partitions = partition === undefined ? null : [partition];
  const [{ partitions: known }] = await describeTopics(admin, [topic]);
  const starts = new Map(known.map((each) => [each.partition, from]));
  const reader = new RecordReader(admin, topic, await recordPorts(), {
    ...{ partitions, fromBeginning: true, from: starts, follow: false, isolation },
  });
  const found: TopicRecord[] = [];
  await reader.read((record) => {
    found.push(topicRecord(record));
    return true;
  });
  return found.sort((a, b) => a.partition - b.partition || a.offset - b.offset);
}

/** Time allowed for the first fetch of `waitForRecord` if its timeout is shorter, in ms. */
const FIRST_FETCH_MS = 5_000;

/**
 * Waits for a matching record. The topic need not exist yet. Fetches at least once, so that even a
 * short timeout finds a record that is already there.
 */
export async function waitForRecord(
  admin: Admin,
  match: RecordMatch,
  timeoutMs: number,
  isStopped: () => boolean,
): Promise<TopicRecord> {
  const { topic, partition, where = () => true } = match;
  const partitions = partition === undefined ? null : [partition];
  const deadline = performance.now() + timeoutMs;
  const firstFetchDeadline = Math.max(deadline, performance.now() + FIRST_FETCH_MS);
  const isOver = (limit: number): boolean => isStopped() || performance.now() >= limit;
  const ports = await recordPorts();
  let seen = 0;
  let last = "";
  do {
    const options = {
      partitions,
      fromBeginning: true,
      follow: true,
      stop: (): boolean => isOver(reader.hasFetched ? deadline : firstFetchDeadline),
      isolation: "read_committed" as const,
    };
    const reader = new RecordReader(admin, topic, ports, options);
    let found: TopicRecord | null = null;
    seen = 0;
    try {
      await reader.read((record) => {
        seen++;
        const each = topicRecord(record);
        if (!where(each)) return true;
        found = each;
        return false;
      });
    } catch (error) {
      // The topic may not exist yet, so try again.
      if (!(error instanceof Failure)) throw error;
      last = ` ${error.message}`;
      await pause(POLL_MS);
    }
    if (found !== null) return found;
  } while (!isOver(deadline));
  if (isStopped()) throw new HoldfastError("STOPPED", "The cluster was stopped.");
  throw new HoldfastError(
    "TIMEOUT",
    `No matching record arrived in ${topic} within ${timeoutMs} ms; ${seen} other${seen === 1 ? "" : "s"} did.${last}`,
  );
}

/** Waits until the group has consumed all visible records that existed at the time of the call. */
export async function waitForCaughtUp(
  admin: Admin,
  { group, topic }: CaughtUpMatch,
  timeoutMs: number,
  isStopped: () => boolean,
): Promise<CaughtUpGroup> {
  const deadline = performance.now() + timeoutMs;
  const ends = new Map<string, TopicPartition & { readonly end: number }>();
  const known = new Set<string>();
  let last = "the group has committed nothing";
  while (!isStopped()) {
    const found = await describeIfExists(admin, group);
    const committed = (found?.committed ?? []).map((each) => ({
      topic: each.topic,
      partition: each.partition,
      offset: each.committed,
    }));
    const read = [...committed, ...(found?.members ?? []).flatMap(({ partitions }) => partitions)];
    const topics = topic === undefined ? [...new Set(read.map((each) => each.topic))] : [topic];
    for (const name of topics.filter((each) => !known.has(each))) {
      // Members keep the partitions of a deleted topic until their next rebalance.
      if (topic === undefined && !(await topicExists(admin, name))) continue;
      for (const each of await fetchEndOffsets(admin, name)) ends.set(nameOf(each), each);
      known.add(name);
    }
    if (found !== null && committed.length > 0) {
      const left = await findFirstUnread(admin, committed, [...ends.values()]);
      if (left !== null) last = `it has not committed ${left}`;
      else if (topic === undefined && isRebalancing(found)) last = "it is rebalancing, so its topics are not known";
      else return { group, offsets: committed.filter((each) => known.has(each.topic)) };
    }
    if (performance.now() >= deadline) break;
    await pause(POLL_MS);
  }
  if (isStopped()) throw new HoldfastError("STOPPED", "The cluster was stopped.");
  throw new HoldfastError(
    "TIMEOUT",
    `The group ${formatValue(group)} did not catch up within ${timeoutMs} ms: ${last}.`,
  );
}

async function fetchEndOffsets(admin: Admin, topic: string) {
  const [{ partitions }] = await describeTopics(admin, [topic]);
  const produced = partitions.map(({ partition }) => ({ topic, partition }));
  const ends = await offsetsAt(admin, produced, LATEST, "read_committed");
  return produced.map((each) => ({ ...each, end: ends.get(nameOf(each)) ?? 0 }));
}

/**
 * Returns the first record that the group has not committed yet, as `topic-partition@offset`.
 * Offsets without a record, such as transaction markers, do not count.
 */
async function findFirstUnread(
  admin: Admin,
  committed: CaughtUpGroup["offsets"],
  ends: readonly (TopicPartition & { readonly end: number })[],
): Promise<string | null> {
  for (const { topic, partition, end } of ends) {
    const from = committed.find((each) => each.topic === topic && each.partition === partition)?.offset ?? 0;
    if (from >= end) continue;
    const reader = new RecordReader(admin, topic, await recordPorts(), {
      ...{ partitions: [partition], fromBeginning: true, from: new Map([[partition, from]]) },
      ...{ to: new Map([[partition, end]]), follow: false, isolation: "read_committed" as const },
    });
    let first: string | null = null;
    await reader.read((record) => {
      if (record.offset < end) first = `${topic}-${partition}@${record.offset}`;
      return false;
    });
    if (first !== null) return first;
  }
  return null;
}

function topicRecord({ topic, partition, offset, timestamp, key, value, headers }: ReadRecord): TopicRecord {
  // The buffer of a fetched record is reused, so copy the record's bytes.
  const own = value === null ? null : value.slice();
  const text = (): string | null => (own === null ? null : new TextDecoder().decode(own));
  return {
    ...{ topic, partition, offset, timestamp, key: key === null ? null : key.slice(), value: own },
    headers: Object.fromEntries(
      headers.map((each) => [new TextDecoder().decode(each.key), each.value === null ? null : each.value.slice()]),
    ),
    text,
    json: <T>(): T => JSON.parse(text() ?? "null") as T,
  };
}
