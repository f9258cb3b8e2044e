// Reads single records of the origins. The dead letters of one partition mostly follow its order, but those of several
// partitions are mixed, so the latest fetch of each partition is kept.

import { EMPTY_BYTES } from "../../core/base/bytes.ts";
import { nameOf, type TopicPartition } from "../../core/base/topic-partition.ts";
import { AbortedBatches } from "../../core/client/aborted-batches.ts";
import { ErrorCode } from "../../core/protocol/errors.ts";
import { baseOffset, batchesIn, isControl, isTransactional, lastOffset } from "../../core/protocol/records/batch.ts";
import { RecordCursor } from "../../core/protocol/records/cursor.ts";
import { Failure } from "../../runtime/failure.ts";
import { mayRead } from "../access/topic-rights.ts";
import type { Admin } from "../admin.ts";
import type { RecordPorts } from "../client/client-runtime.ts";
import { topicExists } from "../lookups.ts";
import { EARLIEST, LATEST, offsetsAt } from "../records/partition-offsets.ts";
import { type ReadRecord, requireTopic } from "../records/record-reader.ts";
import { fetchAt } from "./delivery.ts";

export interface OriginRecord extends Pick<ReadRecord, "key" | "value" | "headers" | "timestamp"> {
  readonly isAborted: boolean;
}

/** The whole batches of one fetch, which cover the offsets `[from, to)`. */
interface Fetched {
  readonly from: number;
  readonly to: number;
  readonly bytes: number;
  /** The batches with data. */
  readonly batches: readonly Uint8Array[];
  /** Base offsets of the aborted batches. */
  readonly aborted: ReadonlySet<number>;
  readonly cursor: RecordCursor;
  /** The batch that `cursor` is in. */
  current?: Uint8Array;
}

const MIN_FETCH_BYTES = 64 * 1024;
const MAX_FETCH_BYTES = 1024 * 1024;
const MAX_KEPT_BYTES = 64 * 1024 * 1024;
const GONE = "the origin no longer has the record";
const DENIED = "this user lacks Read on the origin";

export class OriginRecords {
  private readonly admin: Admin;
  private readonly ports: RecordPorts;
  /** The offsets of each partition, or why it has no readable records. A failure is kept too. */
  private readonly logs = new Map<string, Promise<readonly number[] | string>>();
  /** The latest fetch of each partition, with the oldest first. */
  private readonly fetches = new Map<string, Fetched>();

  constructor(admin: Admin, ports: RecordPorts) {
    this.admin = admin;
    this.ports = ports;
  }

  /** Returns the record, or why there is none. Throws a `Failure` if the partition cannot be read now. */
  async recordAt(place: TopicPartition, offset: number): Promise<OriginRecord | string> {
    const partition = nameOf(place);
    const log = await this.logs.getOrInsertComputed(partition, () => this.openLog(place));
    if (typeof log === "string") return log;
    if (offset < log[0] || offset >= log[1]) return GONE;
    let fetched = this.fetches.get(partition) ?? null;
    if (fetched === null || offset < fetched.from || offset >= fetched.to) {
      const fetching = this.fetch(place, offset, this.fetchBytes(fetched, offset));
      // After a failure, the other dead letters of this partition do not wait for it again.
      const result = fetching.then((found) => (found === null ? DENIED : log));
      this.logs.set(partition, result);
      await result;
      fetched = await fetching;
      if (fetched === null) return DENIED;
      this.keep(partition, fetched);
    }
    return findRecord(fetched, partition, offset) ?? GONE;
  }

  /** Fetches grow while the dead letters follow each other closely. */
  private fetchBytes(previous: Fetched | null, offset: number): number {
    if (previous === null || offset < previous.to || offset >= 2 * previous.to - previous.from) return MIN_FETCH_BYTES;
    const share = Math.floor(MAX_KEPT_BYTES / 2 / this.logs.size);
    return Math.max(MIN_FETCH_BYTES, Math.min(2 * previous.bytes, MAX_FETCH_BYTES, share));
  }

  /** Returns null if reading is denied. */
  private async fetch(place: TopicPartition, offset: number, limit: number): Promise<Fetched | null> {
    const { errorCode, records } = await fetchAt(this.admin, place, offset, limit);
    if (errorCode === ErrorCode.TOPIC_AUTHORIZATION_FAILED) return null;
    if (errorCode === ErrorCode.NONE && !records?.length)
      throw new Failure(`${nameOf(place)}: the leader returns no records.`);
    const all = batchesIn(records ?? EMPTY_BYTES);
    const hasTransaction = all.some((batch) => isTransactional(batch, 0));
    return {
      from: all.length === 0 ? offset : Math.min(offset, baseOffset(all[0], 0)),
      to: all.length === 0 ? offset : lastOffset(all[all.length - 1], 0) + 1,
      bytes: records?.length ?? 0,
      batches: all.filter((batch) => !isControl(batch, 0)),
      aborted: new Set(hasTransaction ? await this.abortedBatches(place, offset, limit) : []),
      cursor: new RecordCursor(this.ports.compression),
    };
  }

  /** Returns the base offsets of the batches in such a fetch that a reader of committed records skips. */
  private async abortedBatches(place: TopicPartition, offset: number, limit: number): Promise<number[]> {
    const { records, aborted } = await fetchAt(this.admin, place, offset, limit, "read_committed");
    const skipped = new AbortedBatches(aborted, new RecordCursor(this.ports.compression));
    const batches = batchesIn(records ?? EMPTY_BYTES);
    return batches.filter((batch) => skipped.has(batch, 0)).map((batch) => baseOffset(batch, 0));
  }

  private keep(partition: string, fetched: Fetched): void {
    const { fetches } = this;
    fetches.delete(partition);
    let total = fetches.values().reduce((sum, each) => sum + memoryOf(each), fetched.bytes);
    for (const [name, oldest] of fetches) {
      if (total <= MAX_KEPT_BYTES) break;
      total -= memoryOf(oldest);
      fetches.delete(name);
    }
    fetches.set(partition, fetched);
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

/** Returns the bytes of the fetch, plus those of a batch that its cursor has decompressed. */
function memoryOf({ bytes, cursor, current }: Fetched): number {
  return bytes + (cursor.bytes === current ? 0 : cursor.bytes.length);
}

/** Continues from the previous record if it can. Throws a `Failure` if the batch is damaged. */
function findRecord(fetched: Fetched, partition: string, offset: number): OriginRecord | null {
  const { cursor, current, batches } = fetched;
  const holds = (batch: Uint8Array): boolean => baseOffset(batch, 0) <= offset && offset <= lastOffset(batch, 0);
  const batch = current !== undefined && holds(current) ? current : batches.find(holds);
  if (batch === undefined) return null;
  if (batch !== current || cursor.offset > offset) cursor.reset(batch, 0);
  fetched.current = batch;
  let hasRecord = cursor.index >= 0;
  while ((!hasRecord || cursor.offset < offset) && cursor.next()) hasRecord = true;
  if (cursor.flaw !== null) throw new Failure(`${partition}: ${cursor.flaw}.`);
  if (!hasRecord || cursor.offset !== offset) return null;
  const { key, value, headers, timestamp } = cursor;
  return { key, value, headers, timestamp, isAborted: fetched.aborted.has(baseOffset(batch, 0)) };
}
