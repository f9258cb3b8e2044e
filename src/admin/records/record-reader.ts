import { AbortedBatches, type AbortedTransaction } from "../../core/client/aborted-batches.ts";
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
import { METADATA_REFRESH_MS } from "../client/metadata-refresh.ts";
import { ThrottledFailure } from "../client/throttle.ts";
import { errorFailure } from "../error-failure.ts";
import type { OffsetRange } from "../reports.ts";
import { DamagedBatchFailure } from "./damaged-batch.ts";
import { type FetchedPartition, fetchFrom } from "./fetch-records.ts";
import type { Isolation } from "./isolation.ts";
import { EARLIEST, LATEST, listOffsets } from "./partition-offsets.ts";
import type { RecordSource } from "./record-source.ts";

export interface ReadRecord {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  /** Timestamp, in ms since 1970. */
  readonly timestamp: number;
  /** Exact timestamp as a string if a JavaScript number cannot represent it; otherwise null. */
  readonly exactTimestamp: string | null;
  /** Set if the timestamp is the broker's rather than the producer's. */
  readonly isLogAppendTime?: true;
  readonly key: Uint8Array | null;
  readonly value: Uint8Array | null;
  readonly headers: readonly { key: Uint8Array; value: Uint8Array | null }[];
}

interface ReadPosition {
  readonly partition: number;
  /** Next offset to read. */
  offset: number;
  /** Offset at which to stop; ignored if `follow` is set. */
  end: number;
  leader: number;
  /** The offset at which an open transaction holds the reader, and since when, in ms since 1970. */
  held?: { readonly offset: number; readonly sinceMs: number; isReported: boolean };
  /** The latest series of KAFKA_STORAGE_ERROR at one offset. */
  storageErrors?: { readonly offset: number; readonly firstMs: number; lastMs: number };
}

export interface ReadOptions {
  readonly partitions: readonly number[] | null;
  readonly fromBeginning: boolean;
  /**
   * Start offsets by partition. An offset outside the log is replaced by the nearest offset in the
   * log. Partitions without a start offset are read from their oldest record.
   */
  readonly from?: ReadonlyMap<number, number>;
  /**
   * End offsets by partition, at which a reader without `follow` stops. Default: the log end
   * offsets.
   */
  readonly to?: ReadonlyMap<number, number>;
  /** Returns whether to stop. Called between fetches. */
  readonly stop?: () => boolean;
  /**
   * Whether to wait for new records at the end of the log. If false, the reader stops at the end
   * offsets that it found on startup.
   */
  readonly follow: boolean;
  /**
   * Isolation level. With `read_committed`, the reader skips aborted records and waits at the first
   * open transaction.
   */
  readonly isolation?: Isolation;
  /**
   * Interval between metadata refreshes, in ms. A refresh detects new partitions, new leaders and a
   * recreated topic.
   */
  readonly metadataRefreshMs?: number;
  /** Called when the reader passes offsets that the log does not contain. `isDeleted` means that it now starts later. */
  readonly onGap?: (partition: number, range: OffsetRange, isDeleted?: boolean) => void;
  /** Called once if an open transaction keeps a reader with `follow` at one offset for a while. */
  readonly onHeldBack?: (partition: number, offset: number) => void;
  /** Called at the first of a series of storage errors, which the reader retries for a minute. */
  readonly onStorageError?: (text: string) => void;
  /** Called before each record. If it returns a promise, the reader waits and then fetches the record again. */
  readonly prepare?: ((record: ReadRecord) => Promise<void> | null) | undefined;
}

interface FetchedBatches {
  readonly position: ReadPosition;
  readonly records: Uint8Array;
  readonly aborted: readonly AbortedTransaction[];
}

const FETCH_BYTES = 8 * 1024 * 1024;
const PARTITION_BYTES = 1024 * 1024;
const MAX_WAIT_MS = 500;
/** Time after which an open transaction is reported, in ms. Most end sooner. */
const HELD_MS = 2_000;
const RETRY_PAUSE_MS = 50;
const RETRY_LIMIT_MS = 60_000;
/** Longest time between two storage errors of one series, in ms. */
const ERROR_SERIES_GAP_MS = 30_000;

/** Returns the metadata of a topic. Throws a `Failure` if it does not exist. */
export async function requireTopic(admin: RecordSource, name: string) {
  const [topic] = (await admin.metadata([name])).topics;
  if (topic.errorCode === ErrorCode.NONE) return topic;
  throw errorFailure(topic.errorCode, null, `Topic ${name}`, onTopic("read", name));
}

/**
 * Reads a topic without a consumer group. If a leader fails, the reader switches to the new leader.
 * With `follow`, it also reads new partitions from their oldest record, and continues with the new
 * topic if the topic is deleted and recreated.
 */
export class RecordReader {
  /** Whether the first fetch from each leader has ended. */
  hasFetched = false;
  private readonly admin: RecordSource;
  private readonly topic: string;
  private readonly cursor: RecordCursor;
  private readonly options: ReadOptions;
  private positions: ReadPosition[] = [];
  /** Whether `positions` is initialized. */
  private isOpen = false;
  private preparing: Promise<void> | null = null;
  private topicId = "";
  /**
   * Ids of deleted topics that had this name. A broker with outdated metadata may still return
   * them.
   */
  private readonly deletedTopicIds = new Set<string>();
  private lastRefreshNs = 0;
  private failingSinceMs = 0;
  /** Retriable error of a partition in the latest round of fetches; null if there was none. */
  private lastError: { readonly partition: number; readonly offset: number; readonly errorCode: number } | null = null;

  constructor(admin: RecordSource, topic: string, ports: RecordPorts, options: ReadOptions) {
    this.admin = admin;
    this.topic = topic;
    this.cursor = new RecordCursor(ports.compression);
    this.options = options;
  }

  /**
   * Returns the next offset to read, by partition. Offsets without records, such as transaction
   * markers, are already skipped. Empty until the start offsets are known.
   */
  nextOffsets(): Map<number, number> {
    return new Map(this.isOpen ? this.positions.map(({ partition, offset }) => [partition, offset]) : []);
  }

  /**
   * Calls `onRecord` for each record, in offset order within each partition. Stops when `onRecord`
   * returns false. Without `follow`, also stops at the end offsets.
   */
  async read(onRecord: (record: ReadRecord) => boolean): Promise<void> {
    const { follow, stop, metadataRefreshMs = METADATA_REFRESH_MS } = this.options;
    await this.open();
    while (follow || this.positions.some((each) => each.offset < each.end)) {
      if (stop?.() === true) return;
      if (this.admin.runtime.monotonicNs() - this.lastRefreshNs >= metadataRefreshMs * 1e6) await this.refresh();
      const wanted = follow ? this.positions : this.positions.filter((each) => each.offset < each.end);
      const leaders = [...new Set(wanted.map((each) => each.leader))];
      this.lastError = null;
      const results = await Promise.all(
        leaders.map((leader) =>
          this.fetch(
            leader,
            wanted.filter((each) => each.leader === leader),
          ),
        ),
      );
      let hasFailed = false;
      for (const result of results) {
        if (result === null) hasFailed = true;
        else if (!this.deliver(result, onRecord)) return;
        else if (this.preparing !== null) break;
        else if (!follow && result.every(({ records }) => records.length === 0)) await this.clampEndOffsets(result);
      }
      if (this.preparing === null) this.hasFetched = true;
      else await this.preparing;
      this.preparing = null;
      if (hasFailed) await this.recover();
      else this.failingSinceMs = 0;
    }
  }

  /**
   * Lowers the end offsets of partitions whose log was truncated by an unclean leader election.
   * Otherwise, the reader would wait for lost records.
   */
  private async clampEndOffsets(result: readonly FetchedBatches[]): Promise<void> {
    for (const { position } of result) {
      if (position.offset < position.end)
        position.end = Math.min(position.end, await this.logBoundary(position, LATEST));
    }
  }

  private async open(): Promise<void> {
    const { partitions, fromBeginning, from, to } = this.options;
    const topic = await requireTopic(this.admin, this.topic);
    const chosen = topic.partitions.filter((each) => partitions?.includes(each.partitionIndex) ?? true);
    if (chosen.length === 0)
      throw new Failure(
        `Topic ${this.topic} has no partition ${partitions?.join(" or ")}; its last partition is ${topic.partitions.length - 1}.`,
      );
    this.topicId = topic.topicId;
    this.lastRefreshNs = this.admin.runtime.monotonicNs();
    const found = chosen.map(({ partitionIndex, leaderId }) => {
      return { partition: partitionIndex, offset: 0, end: 0, leader: leaderId };
    });
    this.positions = [...found];
    for (const position of found) {
      position.end = to?.get(position.partition) ?? (await this.logBoundary(position, LATEST));
      const wanted = from === undefined ? (fromBeginning ? 0 : position.end) : (from.get(position.partition) ?? 0);
      if (wanted < position.end) position.offset = Math.max(wanted, await this.logBoundary(position, EARLIEST));
      else if (wanted === position.end || to !== undefined) position.offset = position.end;
      else position.offset = Math.min(wanted, await this.logBoundary(position, LATEST, "read_uncommitted"));
      if (from?.has(position.partition) && position.offset > wanted)
        this.options.onGap?.(position.partition, { from: wanted, to: position.offset }, true);
    }
    // After a stop, the bounds of the logs are unknown, and a group must not commit offsets that derive from them.
    this.isOpen = this.options.stop?.() !== true;
  }

  /** A start offset may lie behind an open transaction, so only the end for `read_uncommitted` limits it. */
  private async logBoundary(
    position: ReadPosition,
    timestamp: number,
    isolation = this.options.isolation,
  ): Promise<number> {
    for (;;) {
      if (this.options.stop?.() === true) return position.offset;
      const found = await this.tryLogBoundary(position, timestamp, isolation);
      if (found !== null && found.errorCode === ErrorCode.NONE) return found.offset;
      if (found !== null && !isRetriable(found.errorCode)) throw this.partitionFailure(position, found.errorCode);
      await this.recover();
    }
  }

  private partitionFailure({ partition }: ReadPosition, errorCode: number): Failure {
    return errorFailure(errorCode, null, `${this.topic}-${partition}`, onTopic("read", this.topic));
  }

  /**
   * Returns the offset in the log that is nearest to the reader's offset. The reader's offset can
   * fall outside the log when retention deletes old records, or an unclean leader election
   * truncates new ones.
   */
  private async nearestOffset(position: ReadPosition): Promise<number> {
    const start = await this.logBoundary(position, EARLIEST);
    return position.offset <= start ? start : Math.min(position.offset, await this.logBoundary(position, LATEST));
  }

  private moveTo(position: ReadPosition, offset: number, isDeleted = false): void {
    if (offset > position.offset)
      this.options.onGap?.(position.partition, { from: position.offset, to: offset }, isDeleted);
    position.offset = offset;
  }

  /** Returns the start or end offset of the log; null if the leader does not respond. */
  private async tryLogBoundary(position: ReadPosition, timestamp: number, isolation: Isolation | undefined) {
    try {
      const link = await this.admin.broker(position.leader);
      const place = { topic: this.topic, partition: position.partition };
      const [logBoundary] = (await listOffsets(link, [place], timestamp, { isolation })).values();
      return logBoundary;
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
      return null;
    }
  }

  /**
   * Fetches from one leader. Returns null if the caller must refresh the metadata and try again.
   */
  private async fetch(leader: number, positions: readonly ReadPosition[]): Promise<FetchedBatches[] | null> {
    const places = positions.map(({ partition, offset }) => ({ partition, offset, bytes: PARTITION_BYTES }));
    const { isolation } = this.options;
    const limits = { bytes: FETCH_BYTES, waitMs: MAX_WAIT_MS, isolation, topicId: this.topicId };
    let fetched: FetchedPartition[];
    try {
      fetched = await fetchFrom(await this.admin.broker(leader), this.topic, places, limits);
    } catch (error) {
      if (!(error instanceof Failure) || error instanceof DeniedFailure || error instanceof ThrottledFailure)
        throw error;
      return null;
    }
    const found: FetchedBatches[] = [];
    for (const each of fetched) {
      const position = positions.find((candidate) => candidate.partition === each.partition);
      if (position === undefined) continue;
      if (each.errorCode === ErrorCode.OFFSET_OUT_OF_RANGE)
        this.moveTo(position, await this.nearestOffset(position), true);
      else if (each.errorCode === ErrorCode.CORRUPT_MESSAGE) {
        throw new DamagedBatchFailure({ topic: this.topic, partition: position.partition }, position.offset);
      } else if (each.errorCode !== ErrorCode.NONE && !isRetriable(each.errorCode)) {
        throw this.partitionFailure(position, each.errorCode);
      } else if (each.errorCode !== ErrorCode.NONE) {
        this.lastError = { ...position, errorCode: each.errorCode };
        if (each.errorCode === ErrorCode.KAFKA_STORAGE_ERROR) this.limitStorageErrors(position);
        return null;
      } else {
        this.reportHold(position, each);
        found.push({ position, records: each.records ?? new Uint8Array(0), aborted: each.aborted });
      }
    }
    return found;
  }

  private reportHold(position: ReadPosition, { lastStableOffset, highWatermark }: FetchedPartition): void {
    const { follow, isolation, onHeldBack } = this.options;
    const { partition, offset } = position;
    if (!follow || isolation !== "read_committed" || offset < lastStableOffset || offset >= highWatermark) return;
    const nowMs = this.admin.runtime.wallMs();
    if (position.held?.offset !== offset) position.held = { offset, sinceMs: nowMs, isReported: false };
    if (position.held.isReported || nowMs - position.held.sinceMs < HELD_MS) return;
    position.held.isReported = true;
    onHeldBack?.(partition, offset);
  }

  /**
   * Calls `onRecord` for the fetched records and advances `positions`. Offsets without records
   * are skipped. Returns false if `onRecord` returned false.
   */
  private deliver(result: readonly FetchedBatches[], onRecord: (record: ReadRecord) => boolean): boolean {
    const { cursor, topic } = this;
    let wantsMore = true;
    for (const { position, records, aborted } of result) {
      const abortedBatches = new AbortedBatches(aborted, cursor);
      const { partition } = position;
      let at = 0;
      // The broker may have truncated the last batch at the size limit, so ignore an incomplete
      // batch.
      while (hasBatch(records, at)) {
        // An empty batch stands for records that were compacted or given up.
        const first = recordCount(records, at) === 0 ? lastOffset(records, at) + 1 : baseOffset(records, at);
        if (first > position.offset) this.moveTo(position, first);
        if (!abortedBatches.has(records, at) && !isControl(records, at)) {
          cursor.reset(records, at);
          while (cursor.next()) {
            if (cursor.offset < position.offset) continue;
            if (!wantsMore) return false;
            const { offset, timestamp, exactTimestamp, key, value, headers } = cursor;
            const record = { topic, partition, offset, timestamp, exactTimestamp, key, value, headers };
            this.preparing = this.options.prepare?.(record) ?? null;
            if (this.preparing !== null) return true;
            wantsMore = onRecord(isLogAppendTime(records, at) ? { ...record, isLogAppendTime: true } : record);
            position.offset = offset + 1;
          }
          if (cursor.flaw !== null)
            throw new Failure(`${topic}-${partition}: a record batch is damaged: ${cursor.flaw}`);
        }
        position.offset = Math.max(position.offset, lastOffset(records, at) + 1);
        at += batchBytes(records, at);
      }
      if (!wantsMore) return false;
    }
    return true;
  }

  /**
   * Refreshes the metadata after a leader changed or did not respond. Throws a `Failure` after a
   * minute without progress.
   */
  private async recover(): Promise<void> {
    if (this.failingSinceMs === 0) this.failingSinceMs = this.admin.runtime.wallMs();
    if (this.admin.runtime.wallMs() - this.failingSinceMs > RETRY_LIMIT_MS) throw this.stalledFailure();
    await this.admin.runtime.pause(RETRY_PAUSE_MS);
    await this.refresh();
  }

  /**
   * Throws a `Failure` after a minute of storage errors at one offset. They need a limit of their
   * own, because a broker sends empty responses while it tries its store again.
   */
  private limitStorageErrors(position: ReadPosition): void {
    const { partition, offset, storageErrors: series } = position;
    const nowMs = this.admin.runtime.wallMs();
    const text = `${this.topic}-${partition} cannot be read at offset ${offset}: A disk or the remote store has failed. (KAFKA_STORAGE_ERROR)`;
    if (series?.offset !== offset || nowMs - series.lastMs > ERROR_SERIES_GAP_MS) {
      position.storageErrors = { offset, firstMs: nowMs, lastMs: nowMs };
      this.options.onStorageError?.(`${text} Trying again for up to ${RETRY_LIMIT_MS / 1000} s.`);
    } else if (nowMs - series.firstMs <= RETRY_LIMIT_MS) series.lastMs = nowMs;
    else throw new Failure(text, `The log of broker ${position.leader} names the disk or the remote segment.`);
  }

  private stalledFailure(): Failure {
    const advice = "`holdfast recover` shows what each replica has.";
    const leaderless = this.positions.find(({ leader }) => leader < 0);
    if (leaderless !== undefined) return new Failure(`${this.topic}-${leaderless.partition} has no leader.`, advice);
    if (this.lastError === null) return new Failure(`Topic ${this.topic}: no leader is responding.`, advice);
    const { partition, offset, errorCode } = this.lastError;
    const why = `${errorMessage(errorCode)} (${errorName(errorCode)})`;
    return new Failure(`${this.topic}-${partition} cannot be read at offset ${offset}: ${why}`, advice);
  }

  /**
   * Refreshes leaders and partitions, and detects whether the topic was recreated. Changes nothing
   * if no broker responds.
   */
  private async refresh(): Promise<void> {
    this.lastRefreshNs = this.admin.runtime.monotonicNs();
    const topic = await this.currentTopic();
    if (topic === null || topic.errorCode !== ErrorCode.NONE || this.deletedTopicIds.has(topic.topicId)) return;
    if (topic.topicId !== this.topicId) this.restart(topic.topicId);
    const { follow, partitions } = this.options;
    for (const { partitionIndex: partition, leaderId: leader } of topic.partitions) {
      const position = this.positions.find((each) => each.partition === partition);
      if (position !== undefined && leader >= 0) position.leader = leader;
      else if (position === undefined && follow && partitions === null)
        this.positions.push({ partition, offset: 0, end: 0, leader });
    }
  }

  private async currentTopic() {
    try {
      const { topics } = await this.admin.metadata([this.topic]);
      return topics[0];
    } catch (error) {
      if (!(error instanceof Failure) || error instanceof DeniedFailure) throw error;
      return null;
    }
  }

  /**
   * Switches to the recreated topic, starting at its oldest records. Without `follow`, throws a
   * `Failure` instead, because the records that the reader was meant to read are lost.
   */
  private restart(topicId: string): void {
    if (!this.options.follow)
      throw new Failure(`Topic ${this.topic} was deleted and recreated while it was being read.`);
    this.deletedTopicIds.add(this.topicId);
    this.topicId = topicId;
    for (const position of this.positions) position.offset = 0;
  }
}
