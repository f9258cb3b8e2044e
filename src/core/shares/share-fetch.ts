import type { Uuid } from "../base/uuid.ts";
import type { Timer, TimerTask } from "../ports/index.ts";
import { ErrorCode } from "../protocol/errors.ts";
import type { MemoryWaiter } from "../replication/operations/fetch-operation.ts";
import type { WaitingFetch } from "../replication/partition-waits.ts";
import type { Log } from "../storage/log.ts";
import { sizeOf } from "./record-ranges.ts";
import type { ShareLeader } from "./share-leader.ts";
import type { SharePartition } from "./share-partition.ts";
import { ShareRead } from "./share-read.ts";
import type { ShareSession } from "./share-session.ts";

export interface ShareFetchOptions {
  readonly maxWaitMs: number;
  readonly minBytes: number;
  readonly maxBytes: number;
  readonly maxRecords: number;
  readonly batchSize: number;
  readonly isRecordLimit: boolean;
  /** The broker's memory for responses (`BufferedResponses`). */
  readonly memory: {
    admits(client: object, fetch: MemoryWaiter): boolean;
    maxFetchBytes(ownBytes: number): number;
  };
  readonly connection: object;
  mayRead(topicId: Uuid): boolean;
  /** Returns whether the client's quota allows this many bytes. It is asked before their records are locked. */
  admit(bytes: number): boolean;
  /** Called once, with the partitions' results. Their loans must be released after sending. */
  onFetched(reads: readonly ShareRead[]): void;
}

/**
 * A member's wait for records (Kafka: DelayedShareFetch). Each pass goes through the session's
 * partitions, and acquires what it reads until it has enough. A pass that acquires anything is the
 * last. If `minBytes` is above 1, passes only count the bytes until there are enough.
 */
export class ShareFetch implements WaitingFetch, TimerTask, MemoryWaiter {
  isWoken = false;
  private readonly leader: ShareLeader;
  private readonly session: ShareSession;
  private readonly options: ShareFetchOptions;
  private readonly reads: readonly ShareRead[];
  private readonly onSessionEnded = () => this.forceComplete();
  private next = 0;
  private bytes = 0;
  private records = 0;
  private isCounting = false;
  private isReading = false;
  /** Whether a partition has changed during a read from disk. */
  private isStale = false;
  private isOverdue = false;
  private isDone = false;
  /** Whether the fetch must not acquire anything more, because nobody would receive it. */
  private isCancelled = false;
  private timer: Timer | null = null;

  constructor(leader: ShareLeader, session: ShareSession, options: ShareFetchOptions) {
    this.leader = leader;
    this.session = session;
    this.options = options;
    this.reads = session.rotate().map((entry) => new ShareRead(entry, (read) => this.onDiskRead(read)));
  }

  begin(): void {
    const { maxWaitMs } = this.options;
    this.session.endListeners.add(this.onSessionEnded);
    if (this.reads.length === 0) this.isOverdue = true;
    this.beginPass(true);
    // The first pass may only have started to load the share partitions, so there is always a timer.
    if (!this.isDone) this.timer = this.leader.ports.timers.schedule(Math.max(0, maxWaitMs), this);
  }

  resume(): void {
    this.isWoken = false;
    if (this.isReading) this.isStale = true;
    else if (!this.isDone) this.beginPass(true);
  }

  /** Completes the fetch without acquiring more records. */
  forceComplete(): void {
    this.isCancelled = true;
    this.isOverdue = true;
    this.leader.replicas.operations.wake(this);
  }

  onTimer(): void {
    this.isOverdue = true;
    if (this.isReading) this.isStale = true;
    else this.beginPass(false);
  }

  onMemoryAvailable(): void {
    if (!this.isDone) this.beginPass(true);
  }

  onMemoryDenied(): void {
    this.forceComplete();
  }

  private beginPass(mayCount: boolean): void {
    if (!this.isCancelled && !this.options.memory.admits(this.options.connection, this)) return;
    this.isCounting = mayCount && this.options.minBytes > 1 && this.options.maxWaitMs > 0 && !this.isOverdue;
    this.next = 0;
    this.bytes = 0;
    this.isStale = false;
    for (const read of this.reads) read.isVisited = read.errorCode !== ErrorCode.NONE;
    this.continuePass();
  }

  private get byteLimit(): number {
    const { minBytes, memory } = this.options;
    const maxBytes = Math.min(this.options.maxBytes, memory.maxFetchBytes(0));
    return Math.max(1, this.isCounting ? Math.min(minBytes, maxBytes) : maxBytes);
  }

  private continuePass(): void {
    const { reads, options } = this;
    while (this.next < reads.length && !this.isCancelled) {
      if (this.bytes >= this.byteLimit || this.records >= options.maxRecords) break;
      const read = reads[this.next++];
      const log = this.prepare(read);
      if (log === null) continue;
      if (!log.read(read)) {
        this.isReading = true;
        (read.share as SharePartition).isReading = true;
        return;
      }
      this.acquire(read);
    }
    const isCountEnough = this.bytes >= this.byteLimit || (this.bytes > 0 && this.isOverdue);
    if (this.isCounting && isCountEnough && !this.isCancelled) this.beginPass(false);
    else if (this.records > 0 || this.isOverdue || this.mustReportErrors) this.complete();
    else if (this.isStale) this.beginPass(true);
  }

  /** Whether a partition has a new error. An error that persists does not end the wait, or the client would spin. */
  private get mustReportErrors(): boolean {
    return this.reads.some(({ errorCode, entry }) => errorCode !== ErrorCode.NONE && errorCode !== entry.lastError);
  }

  /** Prepares a partition's read. Returns the log to read, or null if there is nothing to acquire now. */
  private prepare(read: ShareRead): Log | null {
    if (read.errorCode !== ErrorCode.NONE) return null;
    read.isVisited = true;
    const share = read.share ?? this.watch(read);
    if (share === null) return null;
    if (!share.checkLeadership()) read.errorCode = share.closeError;
    else if (!share.partition.isServingLeader) read.errorCode = ErrorCode.NOT_LEADER_OR_FOLLOWER;
    const { records, partition } = share;
    const { log } = partition;
    if (read.errorCode !== ErrorCode.NONE || records === null || log === null || share.isReading) return null;
    const config = this.leader.configOf(this.session.groupId);
    read.startOffset = records.nextFetchOffset(config.maxRecordLocks);
    read.maxOffset = config.isReadCommitted ? log.lastStableOffset : log.highWatermark;
    if (read.startOffset < 0 || (read.startOffset >= read.maxOffset && read.startOffset >= log.logStartOffset))
      return null;
    if (read.startOffset < log.logStartOffset) {
      share.skipTo(log.logStartOffset);
      this.isOverdue = true;
      return null;
    }
    // A client may allow 50 MB but only 500 records, so the read is limited to about that many.
    const wanted = Math.min(this.options.maxRecords - this.records, config.maxRecordLocks);
    const estimate = Math.ceil(records.spanOf(read.startOffset, wanted) * share.bytesPerOffset + share.bytesPerBatch);
    read.maxBytes = Math.min(this.byteLimit - this.bytes, this.isCounting ? this.byteLimit : estimate);
    read.minOneBatch = this.bytes === 0;
    return log;
  }

  /** Finds a read's share partition and subscribes to its changes. Returns null after an error. */
  private watch(read: ShareRead): SharePartition | null {
    const { topicId, index } = read.entry;
    const isAllowed = this.options.mayRead(topicId);
    const partition = isAllowed ? this.leader.ledPartition(topicId, index) : ErrorCode.TOPIC_AUTHORIZATION_FAILED;
    if (typeof partition === "number") {
      read.errorCode = partition;
      return null;
    }
    read.share = this.leader.sharePartition(this.session, partition);
    read.share.fetches.add(this);
    partition.consumerFetches.push(this);
    return read.share;
  }

  private onDiskRead(read: ShareRead): void {
    const share = read.share as SharePartition;
    this.isReading = false;
    share.isReading = false;
    // Other fetches have skipped the partition during the read.
    if (read.bytes > 0 || read.error !== ErrorCode.NONE)
      for (const fetch of share.fetches) if (fetch !== this) this.leader.replicas.operations.wake(fetch);
    this.acquire(read);
    this.continuePass();
  }

  private acquire(read: ShareRead): void {
    const share = read.share as SharePartition;
    if (share.run(() => this.acquireFrom(share, read))) return;
    read.discard();
    read.acquired = [];
    read.errorCode = share.closeError;
  }

  private acquireFrom(share: SharePartition, read: ShareRead): void {
    const { options, session, leader } = this;
    const { log } = share.partition;
    if (read.error !== ErrorCode.NONE) this.onReadFailed(read, log);
    else if (this.isCounting) {
      const isFull = read.nextOffset < read.maxOffset;
      this.bytes += isFull ? Math.max(read.bytes, read.maxBytes) : read.bytes;
    } else if (read.bytes > 0 && log !== null && !this.isCancelled && share.checkLeadership()) {
      const batches = read.batches(log, leader.configOf(session.groupId).isReadCommitted, leader.ports.compression);
      share.bytesPerBatch = read.bytes / batches.length;
      share.bytesPerOffset = read.bytes / batches.reduce((sum, batch) => sum + sizeOf(batch), 0);
      const { batchSize, isRecordLimit } = options;
      const maxRecords = options.maxRecords - this.records;
      const demand = { memberId: session.memberId, maxRecords, batchSize, isRecordLimit };
      if (!options.admit(read.bytes)) this.forceComplete();
      const acquired = this.isCancelled ? [] : share.acquire(demand, read.startOffset, batches);
      if (acquired.length > 0) {
        read.keep(batches, acquired);
        this.bytes += read.bytes;
        for (const range of acquired) this.records += sizeOf(range);
        return;
      }
    }
    read.discard();
  }

  private onReadFailed(read: ShareRead, log: Log | null): void {
    // The log start has moved during the read, and the next fetch skips to it.
    if (read.error === ErrorCode.OFFSET_OUT_OF_RANGE) this.isOverdue = true;
    // Clients give up on CORRUPT_MESSAGE, so they get a retriable error while a repair may succeed.
    else if (log?.holes.isIrreparableAt(read.startOffset)) read.errorCode = read.error;
    else read.errorCode = ErrorCode.KAFKA_STORAGE_ERROR;
  }

  private complete(): void {
    this.isDone = true;
    this.timer?.cancel();
    this.session.endListeners.delete(this.onSessionEnded);
    for (const { share, errorCode, bytes } of this.reads) {
      if (share === null) continue;
      share.fetches.delete(this);
      const { consumerFetches, stats } = share.partition;
      consumerFetches.splice(consumerFetches.indexOf(this), 1);
      stats.fetchRequests++;
      if (errorCode !== ErrorCode.NONE) stats.failedFetchRequests++;
      stats.bytesOut += bytes;
    }
    this.options.onFetched(this.reads);
  }
}
