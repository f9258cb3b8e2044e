// The reader of every search, forward or backward, for commands and the console.

import { AbortedBatches } from "../../core/client/aborted-batches.ts";
import { ErrorCode, errorMessage, errorName, isRetriable } from "../../core/protocol/errors.ts";
import {
  baseOffset,
  batchBytes,
  hasBatch,
  isControl,
  isLogAppendTime,
  lastOffset,
  recordCount,
} from "../../core/protocol/records/batch.ts";
import { RecordCursor } from "../../core/protocol/records/cursor.ts";
import { Failure } from "../../runtime/failure.ts";
import { DeniedFailure, onTopic } from "../access/rights.ts";
import type { RecordPorts } from "../client/client-runtime.ts";
import { ThrottledFailure } from "../client/throttle.ts";
import { errorFailure } from "../error-failure.ts";
import { DamagedBatchFailure } from "../records/damaged-batch.ts";
import { type FetchedPartition, fetchFrom } from "../records/fetch-records.ts";
import { logOffsets } from "../records/partition-offsets.ts";
import { type ReadOptions, type ReadRecord, requireTopic } from "../records/record-reader.ts";
import type { RecordSource } from "../records/record-source.ts";
import { firstMatches, type SearchCursor, type StepRequest, type StepResult } from "./stepped-search.ts";

const FETCH_BYTES = 4 * 1024 * 1024;
/** Maximum number of leaders in one step, which bounds its memory. */
const MAX_LEADERS = 4;
/** Windows start small, so that frequent matches end a search early. */
const FIRST_WINDOW_OFFSETS = 1_000;
const WINDOW_GROWTH = 8;
const MAX_WINDOW_BYTES = 32 * 1024 * 1024;
/** Bytes of records, or time in ns, after which the console's other requests get a turn. */
const TURN_BYTES = 2 * 1024 * 1024;
const TURN_NS = 50e6;
const MAX_WAIT_MS = 500;
const RETRY_PAUSE_MS = 200;
const RETRY_LIMIT_MS = 20_000;

export interface StepOptions
  extends StepRequest,
    Pick<ReadOptions, "isolation" | "prepare" | "onGap" | "onStorageError"> {
  readonly matches: (record: ReadRecord) => boolean;
  /** Called first, with the cursor at the record. Skipping a record here costs much less than in `matches`. */
  readonly skips?: (record: RecordCursor) => boolean;
  /** Receives each match instead of the result. Returns whether to continue. */
  readonly onMatch?: (record: ReadRecord) => boolean | Promise<boolean>;
  /** Time after which a failing partition is given up, in ms. */
  readonly retryLimitMs?: number;
}

/** Runs one step of `steppedSearch`. Throws a `Failure` if the topic is gone or may not be read. */
export function searchStep(
  admin: RecordSource,
  topic: string,
  ports: RecordPorts,
  options: StepOptions,
): Promise<StepResult<ReadRecord>> {
  return new SearchStep(admin, topic, ports, options).run();
}

class SearchStep {
  private readonly admin: RecordSource;
  private readonly topic: string;
  private readonly options: StepOptions;
  private readonly batch: RecordCursor;
  /** Cursors in the order for the next step. A full response omits the last partitions, so they take turns. */
  private readonly queue: Set<SearchCursor>;
  private readonly problems: string[] = [];
  private found: ReadRecord[] = [];
  private turnBytes = 0;
  private turnStartNs = 0;
  private wantsMore = true;

  constructor(admin: RecordSource, topic: string, ports: RecordPorts, options: StepOptions) {
    this.admin = admin;
    this.topic = topic;
    this.options = options;
    this.batch = new RecordCursor(ports.compression);
    this.queue = new Set(options.cursors.map(withWindow));
  }

  async run(): Promise<StepResult<ReadRecord>> {
    const { admin, topic, options } = this;
    const { topicId, partitions } = await requireTopic(admin, topic);
    if ((options.topicId ?? topicId) !== topicId)
      throw new Failure(`Topic ${topic} was deleted and recreated while it was being searched.`);
    const leaders = new Map(partitions.map((each) => [each.partitionIndex, each.leaderId]));
    const leaderOf = ({ partition }: SearchCursor): number => leaders.get(partition) ?? -1;
    const cursors = [...this.queue];
    const responses = await Promise.all(
      [...new Set(cursors.map(leaderOf))].slice(0, MAX_LEADERS).map((leader) => {
        const wanted = cursors.filter((each) => leaderOf(each) === leader);
        return this.fetch(leader, topicId, wanted);
      }),
    );
    this.turnStartNs = admin.runtime.monotonicNs();
    for (const response of responses) {
      const isEmpty = response.every(({ records }) => !records?.length);
      for (const fetched of response) {
        if (!this.wantsMore) break;
        const cursor = cursors.find((each) => each.partition === fetched.partition) as SearchCursor;
        if (fetched.errorCode !== ErrorCode.NONE) await this.onError(cursor, leaderOf(cursor), fetched.errorCode);
        else if (!isEmpty) await this.search(cursor, fetched);
        else this.retry(cursor, "The leader returns no records.");
      }
    }
    const offsets = unread(options.cursors) - unread(cursors);
    if (offsets === 0) await admin.runtime.pause(RETRY_PAUSE_MS);
    return {
      topicId,
      records: firstMatches(this.found, options).map(copyRecord),
      cursors: [...this.queue].filter((each) => unread([each]) > 0),
      offsets,
      problems: this.problems,
    };
  }

  private async fetch(leader: number, topicId: string, cursors: readonly SearchCursor[]): Promise<FetchedPartition[]> {
    // A fetch has no end offset, so only its size keeps it out of the previous window.
    const places = cursors.map(({ partition, next, end, bytesPerOffset = FETCH_BYTES }) => {
      return { partition, offset: next, bytes: Math.min(FETCH_BYTES, Math.ceil((end - next) * bytesPerOffset)) };
    });
    const limits = { bytes: FETCH_BYTES, waitMs: MAX_WAIT_MS, isolation: this.options.isolation, topicId };
    try {
      if (leader < 0) throw new Failure("It has no leader.");
      return await fetchFrom(await this.admin.broker(leader), this.topic, places, limits);
    } catch (error) {
      if (!(error instanceof Failure) || error instanceof DeniedFailure || error instanceof ThrottledFailure)
        throw error;
      for (const cursor of cursors) this.retry(cursor, error.message);
      return [];
    }
  }

  private async search(cursor: SearchCursor, { records, aborted }: FetchedPartition): Promise<void> {
    if (records === null || !hasBatch(records, 0)) return;
    const start = baseOffset(records, 0);
    if (cursor.next === cursor.low) {
      // The window takes in all of its first batch, which the next window would otherwise read again.
      cursor.low = Math.max(cursor.first, Math.min(cursor.low, start));
      cursor.next = cursor.low;
      cursor.timestamp = undefined;
    }
    const abortedBatches = new AbortedBatches(aborted, this.batch);
    for (let at = 0; cursor.next < cursor.end && hasBatch(records, at);) {
      const after = lastOffset(records, at) + 1;
      // An empty batch stands for records that were compacted or given up.
      this.reportGap(cursor, recordCount(records, at) === 0 ? after : baseOffset(records, at));
      if (!abortedBatches.has(records, at) && !isControl(records, at)) {
        this.batch.reset(records, at);
        await this.searchBatch(cursor, isLogAppendTime(records, at));
        if (!this.wantsMore) return;
        if (this.batch.flaw !== null) return this.giveUp(cursor, `A record batch is damaged: ${this.batch.flaw}.`);
      }
      at += batchBytes(records, at);
      cursor.next = Math.min(cursor.end, Math.max(cursor.next, after));
      cursor.bytesPerOffset = at / (after - start);
    }
    cursor.failingSinceMs = undefined;
    this.queue.delete(cursor);
    this.queue.add(cursor);
  }

  private async searchBatch(cursor: SearchCursor, hasAppendTime: boolean): Promise<void> {
    const { batch, topic, options } = this;
    const { partition } = cursor;
    while (batch.next() && batch.offset < cursor.end) {
      if (batch.offset < cursor.next) continue;
      if (options.skips?.(batch)) {
        this.turnBytes += batch.end - batch.start;
        continue;
      }
      const { offset, timestamp, exactTimestamp, key, value, headers } = batch;
      const record = { topic, partition, offset, timestamp, exactTimestamp, key, value, headers };
      if (!options.isNewestFirst || cursor.timestamp === undefined) cursor.timestamp = timestamp;
      if (this.admin.runtime.monotonicNs() - this.turnStartNs > TURN_NS) await this.endTurn();
      const loading = options.prepare?.(record);
      if (loading) await loading;
      this.turnBytes += batch.end - batch.start;
      cursor.next = offset + 1;
      if (!options.matches(record)) continue;
      const match: ReadRecord = hasAppendTime ? { ...record, isLogAppendTime: true } : record;
      if (options.onMatch === undefined) this.found.push(match);
      else this.wantsMore = await options.onMatch(match);
      if (!this.wantsMore) return;
    }
    if (this.turnBytes >= TURN_BYTES) await this.endTurn();
  }

  private async endTurn(): Promise<void> {
    const { runtime } = this.admin;
    this.turnBytes = 0;
    this.found = firstMatches(this.found, this.options);
    await runtime.pause(0);
    this.turnStartNs = runtime.monotonicNs();
  }

  private async onError(cursor: SearchCursor, leader: number, errorCode: number): Promise<void> {
    const place = { topic: this.topic, partition: cursor.partition, leader };
    if (errorCode === ErrorCode.CORRUPT_MESSAGE) {
      const { message, advice } = new DamagedBatchFailure(place, cursor.next);
      return this.giveUp(cursor, `${message} ${advice}`);
    }
    if (errorCode === ErrorCode.OFFSET_OUT_OF_RANGE) {
      // Retention or an unclean election has removed records since the search began.
      for (const { start, end } of (await logOffsets(this.admin, [place])).values()) {
        this.reportGap(cursor, start);
        for (const name of ["first", "low", "next", "end"] as const)
          cursor[name] = Math.max(start, Math.min(end, cursor[name]));
      }
    } else if (!isRetriable(errorCode))
      throw errorFailure(errorCode, null, `Topic ${this.topic}`, onTopic("read", this.topic));
    const reason = `${errorMessage(errorCode)} (${errorName(errorCode)})`;
    if (errorCode === ErrorCode.KAFKA_STORAGE_ERROR)
      this.options.onStorageError?.(
        `${this.topic}-${cursor.partition} cannot be read at offset ${cursor.next}: ${reason} Trying again.`,
      );
    this.retry(cursor, reason);
  }

  private reportGap({ partition, next, end }: SearchCursor, to: number): void {
    if (to > next) this.options.onGap?.(partition, { from: next, to: Math.min(to, end) });
  }

  private retry(cursor: SearchCursor, reason: string): void {
    const nowMs = this.admin.runtime.wallMs();
    cursor.failingSinceMs ??= nowMs;
    if (nowMs - cursor.failingSinceMs > (this.options.retryLimitMs ?? RETRY_LIMIT_MS)) this.giveUp(cursor, reason);
  }

  private giveUp(cursor: SearchCursor, reason: string): void {
    this.queue.delete(cursor);
    this.problems.push(`Partition ${cursor.partition} was not searched completely. ${reason}`);
  }
}

/** Returns a copy of the cursor, with the next window if the current one has been read. */
function withWindow(cursor: SearchCursor): SearchCursor {
  const { first, low, next, end, bytesPerOffset = 1 } = cursor;
  if (next < end) return { ...cursor };
  const grown = (end - low) * WINDOW_GROWTH || FIRST_WINDOW_OFFSETS;
  const start = Math.max(first, low - Math.min(grown, Math.ceil(MAX_WINDOW_BYTES / bytesPerOffset)));
  return { ...cursor, low: start, next: start, end: low };
}

function unread(cursors: readonly SearchCursor[]): number {
  return cursors.reduce((sum, { first, low, next, end }) => sum + (low - first) + (end - next), 0);
}

/** Copies a record's bytes, so that a match does not keep its whole response in memory. */
export function copyRecord(record: ReadRecord): ReadRecord {
  const copy = (bytes: Uint8Array | null): Uint8Array | null => bytes && new Uint8Array(bytes);
  const headers = record.headers.map(({ key, value }) => ({ key: new Uint8Array(key), value: copy(value) }));
  return { ...record, key: copy(record.key), value: copy(record.value), headers };
}
