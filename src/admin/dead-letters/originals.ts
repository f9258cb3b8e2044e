import { nameOf, type TopicPartition } from "../../core/base/topic-partition.ts";
import { ErrorCode } from "../../core/protocol/errors.ts";
import { batchBytes, hasBatch, isTransactional } from "../../core/protocol/records/batch.ts";
import { Failure } from "../../runtime/failure.ts";
import { mayRead } from "../access/topic-rights.ts";
import type { Admin } from "../admin.ts";
import type { RecordPorts } from "../client/client-runtime.ts";
import { topicExists } from "../lookups.ts";
import { type FetchedRecord, recordsIn } from "../records/fetch-records.ts";
import { EARLIEST, LATEST, offsetsAt } from "../records/partition-offsets.ts";
import { type ReadRecord, requireTopic } from "../records/record-reader.ts";
import { copyRecord } from "../search/search-step.ts";
import type { Doubt } from "../search/verdict.ts";
import { isTopicName } from "../topics/topic-spec.ts";
import {
  copiesBytes,
  copiesHeaders,
  type DeadLetterContext,
  originDoubt,
  ownHeaders,
  withoutEarlierFailure,
} from "./context.ts";
import { fetchAt } from "./delivery.ts";
import { identify, isSame } from "./identity.ts";
import type { ContentSource } from "./reports.ts";

export interface DeadLetter {
  readonly record: ReadRecord;
  readonly context: DeadLetterContext | null;
}

/** The record that failed. */
export interface Content {
  /** Its key, value and own headers, with the place and timestamp of the dead letter. */
  readonly record: ReadRecord;
  /** Where these bytes come from and why, as the end of a sentence. */
  readonly source: string;
  /** Timestamp in the origin, in ms since 1970; absent if the bytes are the dead letter's. */
  readonly originTimestamp?: number;
  /** Set if the record may have had headers that are lost. */
  readonly unknownHeaders?: Doubt;
}

const FETCH_BYTES = 64 * 1024;
const GONE = "the origin no longer has the record";
const DENIED = "this user lacks Read on the origin";

/** Finds the records that failed: in their origin while it has them, and otherwise in their dead letters. */
export class Originals {
  private readonly admin: Admin;
  private readonly ports: RecordPorts;
  private readonly choice: ContentSource | undefined;
  /** The offsets of each partition, or why it has no readable records. A failure is kept too. */
  private readonly logs = new Map<string, Promise<readonly number[] | string>>();
  /** The latest fetch, in which the next dead letter's record often is. */
  private fetched = { partition: "", records: new Map<number, FetchedRecord>(), aborted: new Set<number>() };

  constructor(admin: Admin, ports: RecordPorts, choice?: ContentSource) {
    this.admin = admin;
    this.ports = ports;
    this.choice = choice;
  }

  /** Returns the record that failed, or why it is not certain. */
  async contentOf(letter: DeadLetter): Promise<Content | string> {
    const { record, context } = letter;
    if (this.choice === "dead-letter")
      return copyOf(letter, `from the dead letter, as chosen${record.value === null ? ", without a value" : ""}`);
    const doubt = originDoubt(context);
    if (doubt !== null) return doubt;
    const { topic = "", partition = null, offset = null } = context?.origin ?? {};
    if (context === null || partition === null || offset === null || !isTopicName(topic))
      return this.withoutOriginal(
        letter,
        `no header has the record's ${!isTopicName(topic) ? "topic" : offset === null ? "offset" : "partition"}`,
      );
    let found: FetchedRecord | string;
    try {
      found = await this.recordAt({ topic, partition }, offset);
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
      return `The origin cannot be read now. ${error.message} --content dead-letter does not need it.`;
    }
    if (typeof found === "string") return this.withoutOriginal(letter, found);
    const copy = { ...record, key: keyOf(letter) ?? null };
    const identity = this.choice === "origin" ? "same" : identify(copy, context, found);
    if (identity === "other") return this.withoutOriginal(letter, "the origin has another record at that offset");
    if (identity === "unsure")
      return "The record at its offset in the origin differs, and may be another one. Compare them, and choose --content origin or --content dead-letter.";
    if (this.choice === undefined && this.fetched.aborted.has(offset))
      return "Its transaction was aborted, but a resend would reach every consumer. --content origin takes it anyway.";
    const { key, value, headers = [], timestamp } = found;
    const differs = !isSame(key, copy.key) || !isSame(value, copy.value);
    // A name that the dead letter uses may be an ordinary header's too, so only an earlier failure's headers go.
    return {
      record: copyRecord({ ...record, key, value, headers: withoutEarlierFailure(headers) }),
      source: `from the origin${differs ? "; the dead letter has other content, or none" : ""}`,
      originTimestamp: timestamp,
    };
  }

  private withoutOriginal(letter: DeadLetter, why: string): Content | string {
    const { record, context } = letter;
    if (this.choice === "origin") return `It cannot be taken from the origin, because ${why}.`;
    if (keyOf(letter) === undefined)
      return `The dead letter lacks its record's key, and ${why}. --content dead-letter takes it without one.`;
    const isExact = context !== null && copiesBytes(context);
    if (record.value === null && (record.key === null || !isExact)) {
      const what = record.key === null ? "no copy of its record" : "no value, which may have been lost";
      return `The dead letter has ${what}, and ${why}. --content dead-letter takes it as it is.`;
    }
    const copy = copyOf(letter, `from the dead letter${isExact ? "" : ", which may be re-encoded"}, because ${why}`);
    if (context === null || copiesHeaders(context) || copy.record.headers.length > 0) return copy;
    const reason = `The dead letter lacks any headers that its record had, and ${why}.`;
    return { ...copy, unknownHeaders: { reason } };
  }

  private async recordAt(place: TopicPartition, offset: number): Promise<FetchedRecord | string> {
    const partition = nameOf(place);
    const opening = this.logs.get(partition) ?? this.openLog(place);
    this.logs.set(partition, opening);
    const log = await opening;
    if (typeof log === "string") return log;
    if (offset < log[0] || offset >= log[1]) return GONE;
    if (this.fetched.partition !== partition || !this.fetched.records.has(offset)) {
      const fetching = this.fetch(place, offset);
      // After a failure, the other dead letters of this partition do not wait for it again.
      const result = fetching.then((errorCode) => (errorCode === ErrorCode.TOPIC_AUTHORIZATION_FAILED ? DENIED : log));
      this.logs.set(partition, result);
      if ((await result) === DENIED) return DENIED;
    }
    return this.fetched.records.get(offset) ?? GONE;
  }

  /** Replaces `fetched`, and returns the error code. */
  private async fetch(place: TopicPartition, offset: number): Promise<number> {
    const { errorCode, records: bytes } = await fetchAt(this.admin, place, offset, FETCH_BYTES);
    const { records, batchError } = recordsIn(bytes, offset, 500, this.ports);
    if (batchError !== null || (errorCode === ErrorCode.NONE && !bytes?.length))
      throw new Failure(`${nameOf(place)}: ${batchError ?? "the leader returns no records"}.`);
    const aborted = new Set(bytes && hasTransaction(bytes) ? await this.abortedAmong(place, offset, records) : []);
    this.fetched = { partition: nameOf(place), records: new Map(records.map((each) => [each.offset, each])), aborted };
    return errorCode;
  }

  /** Returns the offsets of those `records`, fetched from `offset`, that a reader of committed records skips. */
  private async abortedAmong(
    place: TopicPartition,
    offset: number,
    records: readonly FetchedRecord[],
  ): Promise<number[]> {
    const fetched = await fetchAt(this.admin, place, offset, FETCH_BYTES, "read_committed");
    const committed = recordsIn(fetched.records, offset, records.length, this.ports, fetched.aborted);
    const kept = new Set(committed.records.map((each) => each.offset));
    return records.map((each) => each.offset).filter((each) => each < committed.next && !kept.has(each));
  }

  private async openLog(place: TopicPartition): Promise<number[] | string> {
    const { admin } = this;
    if (!(await topicExists(admin, place.topic))) return GONE;
    if (!(await mayRead(admin, place.topic))) return DENIED;
    if (place.partition >= (await requireTopic(admin, place.topic)).partitions.length) return GONE;
    const offsets = await Promise.all([EARLIEST, LATEST].map((time) => offsetsAt(admin, [place], time)));
    return offsets.map((each) => each.get(nameOf(place)) as number);
  }
}

function hasTransaction(batches: Uint8Array): boolean {
  for (let at = 0; hasBatch(batches, at); at += batchBytes(batches, at)) if (isTransactional(batches, at)) return true;
  return false;
}

/** Returns the content to show, which is the dead letter's own if `contentOf` has returned a reason. */
export function shownContent(letter: DeadLetter, content: Content | string): Content {
  return typeof content === "string" ? copyOf(letter, `from the dead letter. ${content}`) : content;
}

function copyOf(letter: DeadLetter, source: string): Content {
  const { record, context } = letter;
  const [key, headers] = [keyOf(letter) ?? null, ownHeaders(record.headers, context)];
  return { record: copyRecord({ ...record, key, headers }), source };
}

/** Returns the dead letter's copy of the key; undefined if the framework has dropped it. */
function keyOf({ record, context }: DeadLetter): Uint8Array | null | undefined {
  if (context?.keyHeader === undefined) return record.key;
  const value = record.headers.findLast(({ key }) => new TextDecoder().decode(key) === context.keyHeader)?.value;
  return value?.length === 0 ? null : value;
}
