// Clients hash keys differently, and added partitions change every hash. A record in another partition than the earlier
// ones of its key neither follows nor replaces them, so the topic's own records decide where a key goes.

import type { RecordInput } from "../../core/protocol/records/builder.ts";
import { Failure } from "../../runtime/failure.ts";
import { mayRead } from "../access/topic-rights.ts";
import type { Admin } from "../admin.ts";
import { searchBounds, searchRecords } from "../search/search-records.ts";
import { topicConfigs } from "../topics/topic-configs.ts";
import { PARTITIONER_NAMES, PARTITIONERS, type Partitioner } from "./partitioners.ts";
import type { ReadRecord } from "./record-reader.ts";

/** Number of the newest offsets that reveal the partitioner. All partitions share them. */
const SAMPLE_OFFSETS = 1_000;
const MIN_PARTITION_SAMPLE = 5;
/** Maximum number of keys whose partitions are kept in memory. */
const MAX_KEYS = 1_000_000;
/** Rank of a partition in which a key has only tombstones. */
const NO_VALUE = Number.NEGATIVE_INFINITY;

export type PlacedRecord = RecordInput & { readonly partition?: number };

export interface PlacementOptions {
  /** Tells the user how to choose the partition instead. */
  readonly advice?: string;
  /** Whether a tombstone must find its key, if the topic is compacted and has records. */
  readonly mustDelete?: boolean;
  /** Called before the whole topic is searched, with its number of offsets. May throw to prevent the search. */
  readonly onSearch?: (offsets: number) => void;
}

/** What a topic's newest records and its config reveal. */
interface Survey {
  readonly offsets: number;
  readonly isReadable: boolean;
  /** Undefined if the user may not describe the topic's configs. */
  readonly isCompacted: boolean | undefined;
  /** The partitioners that explain all sampled keys. */
  readonly fitting: readonly Partitioner[];
  /** The partitioner for new keys; undefined if none explains the sample, even with fewer partitions. */
  readonly likely: Partitioner | undefined;
  readonly hasKeys: boolean;
}

/** The timestamp of a key's last value, by partition. */
type Homes = Map<number, number>;

/** Chooses the partitions of keyed records for one topic, which must exist. */
export class KeyPlacement {
  private readonly admin: Admin;
  private readonly topic: string;
  private readonly options: PlacementOptions;
  private survey: Promise<Survey> | undefined;
  /** The keys that were searched for, or all keys once `hasAllKeys` is set. */
  private homes = new Map<string, Homes>();
  private hasAllKeys = false;

  constructor(admin: Admin, topic: string, options: PlacementOptions = {}) {
    this.admin = admin;
    this.topic = topic;
    this.options = options;
  }

  /**
   * Gives each keyed record a partition, unless it has one. A tombstone is repeated for each partition that has a value
   * of its key. Throws a `Failure` if a record might not replace its key's value. Send the result before the next call.
   */
  async place<R extends PlacedRecord>(records: readonly R[], partitions: number): Promise<readonly R[]> {
    const keyed = records.filter(needsPartition);
    if (keyed.length === 0) return records;
    const mustFindKey = this.options.mustDelete && keyed.some(({ value }) => value === null);
    if (partitions === 1 && !mustFindKey) return records;
    const survey = await this.surveyOnce(partitions);
    const unclear = new Set(keyed.filter((record) => needsSearch(record, survey, partitions)));
    if (unclear.size > 0 && survey.isReadable) await this.search([...unclear], survey);
    else if (unclear.size > 0 && partitions > 1)
      throw this.failure(`Finding a key's partition in ${this.topic} needs Read on the topic.`);
    return records.flatMap((record): R | R[] => {
      if (!needsPartition(record)) return record;
      const chosen =
        unclear.has(record) && survey.isReadable
          ? this.searchedPartitions(record, survey, partitions)
          : [PARTITIONERS[survey.likely ?? "murmur2"](record.key, partitions)];
      for (const partition of chosen) this.remember({ ...record, partition, timestamp: Number.POSITIVE_INFINITY });
      return chosen.map((partition) => ({ ...record, partition }));
    });
  }

  /** Returns the partition to which the topic's producers would most likely send a key now. */
  async hashed(key: Uint8Array, partitions: number): Promise<number> {
    if (partitions === 1) return 0;
    return PARTITIONERS[(await this.surveyOnce(partitions)).likely ?? "murmur2"](key, partitions);
  }

  private surveyOnce(partitions: number): Promise<Survey> {
    this.survey ??= surveyTopic(this.admin, this.topic, partitions);
    return this.survey;
  }

  private searchedPartitions({ key, value }: KeyedRecord, survey: Survey, partitions: number): number[] {
    const { isCompacted, likely } = survey;
    const homes = [...(this.homes.get(keyId(key)) ?? [])].sort(([, a], [, b]) => (a === b ? 0 : a < b ? 1 : -1));
    if (homes.length > 0) {
      const isDeletion = value === null && isCompacted !== false;
      return homes.filter(([, rank], at) => at === 0 || (isDeletion && rank !== NO_VALUE)).map(([each]) => each);
    }
    const name = JSON.stringify(new TextDecoder().decode(key));
    if (isCompacted && value === null && this.options.mustDelete)
      throw this.failure(`No record in ${this.topic} has the key ${name}, so a tombstone would delete nothing.`);
    if (isCompacted && value !== null && likely === undefined)
      throw this.failure(
        `The key ${name} is new, and no common partitioner explains where ${this.topic} has its keys.`,
      );
    return [PARTITIONERS[likely ?? "murmur2"](key, partitions)];
  }

  /** Finds the keys of `records`. A second search collects all keys, so that a long input needs no third. */
  private async search(records: readonly KeyedRecord[], { offsets }: Survey): Promise<void> {
    const ids = records.map(({ key }) => keyId(key));
    if (this.hasAllKeys || ids.every((id) => this.homes.has(id))) return;
    this.options.onSearch?.(offsets);
    this.hasAllKeys = this.homes.size > 0;
    this.homes = new Map(ids.map((id) => [id, new Map()]));
    // The search includes open transactions, because they may still commit.
    await searchRecords(this.admin, this.topic, await this.admin.runtime.recordPorts(), {}, (record) => {
      this.remember(record);
      if (this.homes.size > MAX_KEYS) throw this.failure(`${this.topic} has too many keys to look up each one.`);
      return true;
    });
  }

  private remember({
    key,
    value,
    partition,
    timestamp,
  }: Pick<ReadRecord, "key" | "value" | "partition" | "timestamp">) {
    if (key === null || this.homes.size === 0) return;
    const id = keyId(key);
    if (this.hasAllKeys && !this.homes.has(id)) this.homes.set(id, new Map());
    const homes = this.homes.get(id);
    // A tombstone may have been aborted, so it does not prove that an earlier value is gone.
    homes?.set(partition, value === null ? (homes.get(partition) ?? NO_VALUE) : timestamp);
  }

  private failure(message: string): Failure {
    return new Failure(message, this.options.advice);
  }
}

type KeyedRecord = RecordInput & { readonly key: Uint8Array };

export function needsPartition<R extends PlacedRecord>(record: R): record is R & KeyedRecord {
  return record.key !== null && record.partition === undefined;
}

/** Returns whether a hash alone might miss the partition that has the record's key. */
function needsSearch({ key, value }: KeyedRecord, survey: Survey, partitions: number): boolean {
  const { offsets, isCompacted, isReadable, hasKeys, fitting } = survey;
  if (offsets === 0) return false;
  // Old values may lie elsewhere than the newest records suggest.
  if (value === null && isCompacted !== false) return true;
  if (!isReadable || !hasKeys) return isCompacted === true;
  return new Set(fitting.map((name) => PARTITIONERS[name](key, partitions))).size !== 1;
}

async function surveyTopic(admin: Admin, topic: string, partitions: number): Promise<Survey> {
  const { next, ends } = await searchBounds(admin, topic, {});
  const offsets = [...ends].reduce((sum, [partition, end]) => sum + end - (next.get(partition) ?? end), 0);
  const isCompacted =
    offsets > 0 ? (await topicConfigs(admin, [topic], "cleanup.policy")).get(topic)?.includes("compact") : undefined;
  const isReadable = offsets > 0 && (await mayRead(admin, topic));
  const sample: { key: Uint8Array; partition: number }[] = [];
  if (isReadable) {
    const window = Math.max(MIN_PARTITION_SAMPLE, Math.ceil(SAMPLE_OFFSETS / partitions));
    const from = new Map(Array.from(ends, ([partition, end]) => [partition, end - window]));
    await searchRecords(admin, topic, await admin.runtime.recordPorts(), { from }, ({ key, value, partition }) => {
      // librdkafka sends empty keys anywhere, and a tool with another hash may have sent the tombstones.
      if (key?.length && value !== null) sample.push({ key: new Uint8Array(key), partition });
      return true;
    });
  }
  const misfits = (name: Partitioner, count: number, records = sample): typeof sample =>
    records.filter(({ key, partition }) => PARTITIONERS[name](key, count) !== partition);
  const fitting = PARTITIONER_NAMES.filter((name) => misfits(name, partitions).length === 0);
  const fitsAfterGrowth = (name: Partitioner): boolean => {
    const older = misfits(name, partitions);
    for (let count = 1; count < partitions; count++)
      if (older.every(({ key, partition }) => PARTITIONERS[name](key, count) === partition)) return true;
    return false;
  };
  const likely = fitting.at(0) ?? PARTITIONER_NAMES.find(fitsAfterGrowth);
  return { offsets, isReadable, isCompacted, fitting, likely, hasKeys: sample.length > 0 };
}

/** Returns a string that only equal keys share. */
function keyId(key: Uint8Array): string {
  return key.join();
}
