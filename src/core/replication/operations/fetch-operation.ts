import type { Timer, TimerTask } from "../../ports/index.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import type { Log } from "../../storage/log.ts";
import type { AbortedTransaction } from "../../storage/log-read.ts";
import type { Partition } from "../partition.ts";
import type { FollowerFetch, WaitingFetch } from "../partition-waits.ts";
import { LeaderThrottle } from "../throttles/leader-throttle.ts";
import { noticeAfterRead } from "../tombstone-agreement.ts";
import { inOrderOfRecords } from "./aborted-order.ts";
import { LONE_BATCH_DELAY_MS } from "./empty-batches.ts";
import type { FetchPart } from "./fetch-part.ts";
import { type FetchReplicaContext, preparePart } from "./partition-read.ts";
import type { WatchedParts } from "./watched-parts.ts";

/**
 * How long a follower's first fetch of a partition waits for data, in ms. It is short, because the
 * follower does not know the high watermark yet.
 */
const FIRST_WAIT_MS = 20;
/** Share of a follower's response for the partitions that give way to their neighbours. */
const BULK_SHARE = 1 / 4;

/** A fetch that waits until there is memory for its response. */
export interface MemoryWaiter {
  onMemoryAvailable(): void;
  /** Completes the fetch without records. */
  onMemoryDenied(): void;
}

/**
 * A fetch by a consumer or follower. It returns the available data, waiting up to `maxWaitMs` for
 * `minBytes`. Pass it to `ReplicaManager.fetch`. `onFetched` is called once, during that call or in
 * a later turn.
 */
export abstract class FetchOperation implements TimerTask, FollowerFetch, MemoryWaiter {
  readonly version: number;
  /** Broker id of the follower; −1 for a consumer. */
  readonly replicaId: number;
  /** The follower's broker epoch; −1 if it sent none. */
  readonly replicaEpoch: number;
  readonly maxWaitMs: number;
  minBytes: number;
  readonly maxBytes: number;
  readonly readCommitted: boolean;
  readonly rackId: string;
  /** Whether another replica wants batches for a hole in its log. Any replica may serve them. */
  isRepair = false;
  /** Whether the reader is a consumer, rather than a replica or backup that needs the log as it is stored. */
  protected isForConsumer = false;
  /** Identifies the connection on which the request arrived. */
  protected connection: object = this;
  /** Partitions to check, in the order in which they are read. */
  parts: readonly FetchPart[] = NO_PARTS;
  /** All partitions of the session; null for a fetch without a session. */
  watched: WatchedParts | null = null;
  /** Number of partitions that the client may not read. */
  protected deniedCount = 0;

  /** Bytes read from all partitions. */
  bytes = 0;
  /**
   * Bytes read, plus the incomplete batches that did not fit. Apache Kafka would send them, so
   * `minBytes` is compared with this number.
   */
  private bytesReadable = 0;
  /** The part of `bytes` that was read for a follower's replicas outside the ISR. */
  private catchUpBytes = 0;
  /** The part of `bytes` that was read for partitions that give way to their neighbours. */
  private bulkBytes = 0;
  /** Memory in the buffers of disk reads that is not part of `bytes`. */
  private slackBytes = 0;
  /** Maximum number of bytes to read. Less than `maxBytes` if memory is low. */
  private maxReadBytes: number;
  /** Whether the response has room for records that have not been appended yet. */
  private canGrow = false;
  /** Whether the current pass has found only empty batches in a partition. */
  private hasLoneBatch = false;
  isDone = false;
  isWoken = false;
  private manager: FetchReplicaContext | null = null;
  /** Number of partitions in this fetch that do not exist. */
  private unknownCount = 0;
  private next = 0;
  /** Whether a pass waits for the disk or for memory. */
  private isReading = false;
  private isWaiting = false;
  private isOverdue = false;
  protected isDeniedMemory = false;
  private mustRespondNow = false;
  /** The replication throttle of the current pass; null if it has read no throttled partition. */
  private throttle: LeaderThrottle | null = null;
  private deadlineMs = 0;
  private timer: Timer | null = null;

  constructor(
    version: number,
    replicaId: number,
    replicaEpoch: number,
    maxWaitMs: number,
    minBytes: number,
    maxBytes: number,
    readCommitted: boolean,
    rackId: string,
  ) {
    this.version = version;
    this.replicaId = replicaId;
    this.replicaEpoch = replicaEpoch;
    this.maxWaitMs = maxWaitMs;
    this.minBytes = minBytes;
    this.maxBytes = maxBytes;
    this.readCommitted = readCommitted;
    this.rackId = rackId;
    this.maxReadBytes = maxBytes;
  }

  get isFromFollower(): boolean {
    return this.replicaId >= 0;
  }

  /** Number of partitions that the client may read, including those that need no check. */
  private get allowedCount(): number {
    return (this.watched?.all.size ?? this.parts.length) - this.deniedCount;
  }

  /** Returns whether there is memory for a response. If not, the fetch becomes a `MemoryWaiter`. */
  protected mayRead(): boolean {
    return true;
  }

  /** Returns how many bytes the response may use now. Subclasses override this to limit memory. */
  protected availableBytes(): number {
    return Number.POSITIVE_INFINITY;
  }

  /**
   * Called with the number of bytes that the response uses, or will use after a disk read. The
   * number is 0 when the fetch is done, or waits for records.
   */
  protected onMemoryUsed(_bytes: number): void {}

  /**
   * Called when every partition has its result. The chunks are views of reusable memory, so release
   * them after sending.
   */
  abstract onFetched(): void;

  /** Runs a step in a later turn. Subclasses override this to contain its errors. */
  protected run(step: () => void): void {
    step();
  }

  /** Starts the fetch. Called once by the replica manager. */
  begin(manager: FetchReplicaContext): void {
    this.manager = manager;
    if (this.isFromFollower && !this.isRepair) manager.followers.onFetch(this.replicaId, this.connection);
    this.deadlineMs = manager.ports.clock.monotonicMs() + this.maxWaitMs;
    this.watched?.begin(this, manager.activeMs());
    if (this.maxWaitMs <= 0 || this.allowedCount === 0) this.isOverdue = true;
    this.readAll();
  }

  /** Cancels the fetch, because the client has disconnected. */
  cancel(): void {
    if (this.isDone) return;
    this.isDone = true;
    this.onMemoryUsed(0);
    this.stopWaiting();
  }

  /** Reads the partitions again at the end of a turn in which one of them changed. */
  resume(): void {
    this.isWoken = false;
    if (this.isDone || this.isReading) return;
    this.run(() => this.readAll());
  }

  /**
   * Completes a follower's fetch without data, so that the follower learns the new high watermark
   * or log start offset. If `ms` is 0, it does so in this turn. Every replica can then serve the
   * records that clients know to be committed, even if the leader fails immediately.
   */
  completeWithin(ms: number): void {
    if (!this.isWaiting) return;
    const { ports, operations } = this.manager as FetchReplicaContext;
    if (ms === 0) {
      this.isOverdue = true;
      operations.wake(this);
      return;
    }
    const nowMs = ports.clock.monotonicMs();
    if (this.timer !== null && this.deadlineMs <= nowMs + ms) return;
    this.deadlineMs = Math.min(this.deadlineMs, nowMs + ms);
    this.timer?.cancel();
    this.timer = ports.timers.schedule(Math.max(1, this.deadlineMs - nowMs), this);
  }

  /** Completes the fetch with what it has, or as soon as its current read has ended. */
  completeNow(): void {
    this.isOverdue = true;
    this.completeWithin(0);
  }

  onTimer(): void {
    this.timer = null;
    this.isOverdue = true;
    if (!this.isDone && !this.isReading) this.run(() => this.readAll());
  }

  onMemoryAvailable(): void {
    this.run(() => this.readAll());
  }

  onMemoryDenied(): void {
    this.isDeniedMemory = true;
    this.isOverdue = true;
    this.run(() => this.readAll());
  }

  private readAll(): void {
    this.isReading = !this.isDeniedMemory && !this.mayRead();
    if (this.isReading) return;
    this.bytes = 0;
    this.slackBytes = 0;
    this.bytesReadable = 0;
    this.catchUpBytes = 0;
    this.bulkBytes = 0;
    this.canGrow = false;
    this.hasLoneBatch = false;
    this.unknownCount = 0;
    this.next = 0;
    this.throttle = null;
    this.mustRespondNow = false;
    if (this.watched !== null) this.parts = this.watched.due;
    this.readNextParts();
  }

  /** Reads the partitions, starting at index `next`, until a read must wait for the disk. */
  private readNextParts(): void {
    const manager = this.manager as FetchReplicaContext;
    const { parts } = this;
    const nowMs = manager.ports.clock.monotonicMs();
    this.maxReadBytes = Math.min(this.maxBytes, Math.max(1, this.availableBytes() - this.slackBytes));
    while (this.next < parts.length) {
      const part = parts[this.next++];
      if (part.isDenied) continue;
      part.operation = this;
      const log = preparePart(manager, this, part);
      if (log === null || this.isDeniedMemory) {
        this.addResultWithoutData(part);
        continue;
      }
      const isInSync = part.replica?.inMaximalIsr === true;
      part.givesWay = isInSync && manager.throttles.bulk.givesWay(part.partition as Partition, nowMs);
      this.allotRoom(part, isInSync);
      if (part.replica !== null && part.partition?.isLeaderThrottled === true) {
        this.throttle ??= new LeaderThrottle(manager.throttles.leader);
        this.throttle.limit(part, part.partition, part.replica, log);
      }
      if (!this.readPart(part, log)) return;
      this.addResult(part);
    }
    this.completeOrWait();
  }

  /** Returns false if the read waits for the disk. */
  private readPart(part: FetchPart, log: Log): boolean {
    while (log.read(part)) if (!this.mustReadAgain(part, log)) return true;
    this.isReading = true;
    this.onMemoryUsed(this.bytes + this.slackBytes + part.maxBytes);
    return false;
  }

  private mustReadAgain(part: FetchPart, log: Log): boolean {
    return this.isForConsumer && part.emptyBatches.skip(part, log.context);
  }

  /** Producers wait for an in-sync replica, so neither bulk writes nor replicas that are catching up use up its room. */
  private allotRoom(part: FetchPart, isInSync: boolean): void {
    const sharedBytes = isInSync ? this.bytes - this.catchUpBytes - this.bulkBytes : this.bytes;
    const usedBytes = part.givesWay ? this.bulkBytes : sharedBytes;
    const roomBytes = part.givesWay ? Math.ceil(this.maxReadBytes * BULK_SHARE) : this.maxReadBytes;
    part.maxBytes = Math.max(0, Math.min(part.partitionMaxBytes, roomBytes - usedBytes));
    part.minOneBatch = usedBytes === 0;
  }

  onPartRead(part: FetchPart): void {
    this.isReading = false;
    if (this.isDone) {
      part.clear();
      return;
    }
    this.run(() => {
      const { log } = part.partition as Partition;
      if (log !== null && this.mustReadAgain(part, log) && !this.readPart(part, log)) return;
      // A read in which no batch fitted counts too, so that a fetch without room does not try every partition.
      if (!part.emptyBatches.hasLone)
        this.slackBytes += Math.max(0, (part.loans[0]?.memory.length ?? part.maxBytes) - part.bytes);
      this.addResult(part);
      this.readNextParts();
    });
  }

  private addResultWithoutData(part: FetchPart): void {
    if (part.isUnknown) {
      part.aborted = NO_ABORTED;
      this.unknownCount++;
      // A consumer of several topics must not fetch in a tight loop because one of them was
      // deleted. A follower must retry soon, because this broker may learn about the partition at
      // any moment.
      if (this.isFromFollower || this.unknownCount === this.allowedCount) this.mustRespondNow = true;
    } else if (part.mustRespondNow) {
      this.mustRespondNow = true;
    } else {
      this.canGrow = true;
      if (this.readCommitted && !this.isFromFollower) part.aborted = NO_ABORTED;
    }
  }

  private addResult(part: FetchPart): void {
    const partition = part.partition as Partition;
    if (part.error !== 0) part.fail(this.readError(part, partition));
    else if (partition.leaderEpoch !== part.readEpoch || partition.log === null || partition.isRemoved) {
      // A new leader was elected during the read, and it may not have this data.
      part.clear();
      part.fail(ErrorCode.NOT_LEADER_OR_FOLLOWER);
    } else {
      if (part.compaction !== null) part.compaction = noticeAfterRead(partition.log, part.compaction);
      const isFull = part.nextOffset < part.maxOffset && (part.bytes > 0 || !part.minOneBatch);
      if (!isFull) this.canGrow = true;
      // As in Apache Kafka, a consumer in an older segment is catching up, and does not wait for `minBytes`.
      const { baseOffset } = partition.log.activeSegment;
      if (!this.isFromFollower && part.bytes > 0 && part.startOffset < baseOffset && baseOffset <= part.maxOffset)
        this.mustRespondNow = true;
      if (part.emptyBatches.hasLone) this.hasLoneBatch = true;
      this.bytesReadable += isFull ? Math.max(part.bytes, part.maxBytes) : part.bytes;
      this.bytes += part.bytes;
      if (part.givesWay) this.bulkBytes += part.bytes;
      else if (part.replica?.inMaximalIsr === false) this.catchUpBytes += part.bytes;
      if (this.readCommitted && !this.isFromFollower) {
        part.aborted =
          part.remote?.aborted ??
          (part.bytes === 0 ? NO_ABORTED : partition.log.abortedTransactions(part.startOffset, part.nextOffset));
        if (this.isForConsumer)
          part.aborted = inOrderOfRecords(part.aborted, part.chunks, partition.log.context.cursor);
      }
      if (part.remote !== null) this.onRemoteResult(part.bytes, part.remote.waitMs);
    }
    if (part.mustRespondNow) this.mustRespondNow = true;
  }

  /** Records that are being loaded get their time, however low the client's own wait and minimum are. */
  private onRemoteResult(bytes: number, waitMs: number): void {
    if (bytes > 0) this.mustRespondNow = true;
    if (waitMs === 0 || this.isWaiting) return;
    this.isOverdue = false;
    this.minBytes = Math.max(1, this.minBytes);
    this.deadlineMs = Math.max(
      this.deadlineMs,
      (this.manager as FetchReplicaContext).ports.clock.monotonicMs() + waitMs,
    );
  }

  /** Clients give up on CORRUPT_MESSAGE, so they get a retriable error while a repair may succeed. */
  private readError({ error, startOffset }: FetchPart, { log }: Partition): number {
    if (error !== ErrorCode.CORRUPT_MESSAGE || this.isRepair) return error;
    return log?.holes.isIrreparableAt(startOffset) === true ? error : ErrorCode.KAFKA_STORAGE_ERROR;
  }

  private completeOrWait(): void {
    // A consumer waits although its partitions have reached their limits, as it would on Apache Kafka.
    const isFull = this.isFromFollower && this.bytes > 0 && !this.canGrow;
    const isEnough = isFull || this.bytesReadable >= Math.min(this.minBytes, this.maxReadBytes);
    let waitMs = this.highWatermarkWaitMs;
    if (this.isOverdue || this.mustRespondNow || isEnough || waitMs === 0) {
      this.isDone = true;
      this.onMemoryUsed(0);
      this.stopWaiting();
      if (this.hasLoneBatch) {
        const { digest } = (this.manager as FetchReplicaContext).ports;
        for (const part of this.parts) part.emptyBatches.addLoneTo(part, digest);
      }
      this.watched?.updateDue();
      this.throttle?.onResponse();
      if (!this.isFromFollower) this.updateStats();
      else if (!this.isRepair) this.manager?.followers.onResponse(this.replicaId, this.connection);
      this.onFetched();
      return;
    }
    // The next pass reads everything again.
    if (this.bytes > 0) for (const part of this.parts) part.discard();
    this.onMemoryUsed(0);
    if (this.isWaiting) return;
    this.isWaiting = true;
    for (const part of this.parts) {
      const { partition } = part;
      if (partition === null || part.watched !== null) continue;
      (this.isFromFollower ? partition.followerFetches : partition.consumerFetches).push(this);
    }
    if (this.isFromFollower && this.parts.some(isFirstFetch)) waitMs = Math.min(waitMs, FIRST_WAIT_MS);
    if (this.throttle !== null) waitMs = Math.min(waitMs, Math.max(1, this.throttle.waitMs()));
    if (this.hasLoneBatch) this.deadlineMs += LONE_BATCH_DELAY_MS;
    this.completeWithin(waitMs);
  }

  private updateStats(): void {
    for (const { partition, isDenied } of this.watched?.all ?? this.parts) {
      if (partition !== null && !isDenied) partition.stats.fetchRequests++;
    }
    for (const { partition, isDenied, errorCode, bytes } of this.parts) {
      if (partition === null || isDenied) continue;
      const { stats } = partition;
      if (errorCode !== ErrorCode.NONE) stats.failedFetchRequests++;
      stats.bytesOut += bytes;
    }
  }

  /** How long the high watermarks that a follower has not seen may wait, in ms; infinite if there are none. */
  private get highWatermarkWaitMs(): number {
    let ms = Number.POSITIVE_INFINITY;
    if (!this.isFromFollower) return ms;
    for (const { partition, highWatermark, sentHighWatermark: sent } of this.parts) {
      if (sent >= 0 && highWatermark > sent) ms = Math.min(ms, partition?.streak.highWatermarkWaitMs ?? 0);
    }
    return ms;
  }

  private stopWaiting(): void {
    this.timer?.cancel();
    this.timer = null;
    if (!this.isWaiting) return;
    this.isWaiting = false;
    for (const part of this.parts) {
      const { partition } = part;
      if (partition === null || part.watched !== null) continue;
      const list = this.isFromFollower ? partition.followerFetches : partition.consumerFetches;
      const at = list.indexOf(this);
      if (at < 0) continue;
      const last = list.pop() as WaitingFetch;
      if (at < list.length) list[at] = last;
    }
  }
}

function isFirstFetch(part: FetchPart): boolean {
  return part.sentHighWatermark < 0;
}

const NO_PARTS: readonly FetchPart[] = [];
const NO_ABORTED: readonly AbortedTransaction[] = [];
