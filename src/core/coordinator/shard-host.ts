import { awakeMs } from "../base/awake-time.ts";
import { contain, fatalWorkOf, workOn } from "../base/containment.ts";
import type { SkippedRecords } from "../config/emergency/skipped-records.ts";
import type { MetadataImage } from "../metadata/image.ts";
import type { Ports, Timer, TimerTask, TurnTask, Work } from "../ports/index.ts";
import { ErrorCode } from "../protocol/errors.ts";
import { ProtocolError } from "../protocol/protocol-error.ts";
import { buildBatch, type RecordInput, recordBytes } from "../protocol/records/builder.ts";
import { buildEndTransactionMarker } from "../protocol/records/control.ts";
import type { CoordinatorPort, TransactionOptions } from "../replication/coordinator-port.ts";
import type { RetentionLimits } from "../storage/deletion/retention-limits.ts";
import type { Log } from "../storage/log.ts";
import type { BatchGuard } from "../storage/producers/verification-guard.ts";
import type { Completion, CoordinatorRecord, CoordinatorResult } from "./coordinator-result.ts";
import { DeferredEventQueue } from "./deferred-event-queue.ts";
import { coordinatorError } from "./errors.ts";
import type { ReplayQueue } from "./replay-queue.ts";
import type { CoordinatorShard, ReplayedRecord, ShardContext, ShardOperation } from "./shard.ts";
import { type LoaderListener, ShardLoader } from "./shard-loader.ts";
import { ShardTimers, type TimedOperation } from "./shard-timers.ts";
import type { SlicedWork, SliceOwner } from "./sliced-work.ts";

const RELOAD_MS = 1000;
/** Longest delay between loads that keep failing because of a bug, in ms. */
const MAX_RELOAD_MS = 30_000;
/** Bytes reserved in each batch for its header and for varints that are longer than estimated. */
const BATCH_RESERVE_BYTES = 128;

/** The outcome of a producer's transaction in one partition. */
export interface TransactionEnd {
  readonly producerId: number;
  readonly producerEpoch: number;
  readonly coordinatorEpoch: number;
  readonly commit: boolean;
  /** Version of the transaction protocol, as in a WriteTxnMarkers request. */
  readonly transactionVersion?: number;
}

/** The producer whose transaction a write belongs to. */
export interface TransactionalWriter {
  readonly producerId: number;
  readonly producerEpoch: number;
  readonly guard?: BatchGuard;
}

export interface HostOptions<S extends CoordinatorShard> {
  readonly topic: string;
  readonly skipped?: readonly SkippedRecords[];
  readonly newShard: (context: ShardContext) => S;
  /** Default timeout for committing records, in ms (see `Completion.timeoutMs`). */
  readonly commitTimeoutMs: number;
  /** Compression codec for the batches; 0 means uncompressed. */
  readonly codec: 0 | 1 | 2 | 3 | 4;
}

/** State shared by the shards of one coordinator. */
export interface SharedState {
  readonly image: MetadataImage;
  readonly slicedWork: SlicedWork;
  readonly replayQueue: ReplayQueue;
  /** Replaces the partition's host, which has closed itself, by one that loads after `delayMs`. */
  replaceHost(partition: number, delayMs: number): void;
}

/**
 * Hosts the shard for one partition that this broker leads in a coordinator's internal topic.
 *
 * loading ──loaded──▶ active ──the turn's batch was rejected──▶ loading
 * loading, active ──close, or an unexpected error──▶ closed
 *
 * An operation returns records, which are replayed immediately and added to the turn's batch. The
 * batch is appended at the end of the turn. The operation's client gets a response once the log is
 * committed up to and including that batch, so no response reveals data that may be lost. If the
 * append fails after the state changed, the shard is discarded and reloaded from the log.
 */
export class ShardHost<S extends CoordinatorShard>
  implements TurnTask, TimerTask, LoaderListener, ShardContext, SliceOwner
{
  readonly ports: Ports;
  readonly partition: number;
  readonly timers: ShardTimers;
  state: "loading" | "active" | "closed" = "loading";
  shard: S;
  leaderEpoch: number;
  readonly log: Log;

  private readonly logs: CoordinatorPort;
  private readonly options: HostOptions<S>;
  private readonly shared: SharedState;
  private readonly queue = new DeferredEventQueue();
  private readonly replayed: ReplayedRecord = {
    key: NOTHING,
    value: null,
    offset: -1,
    producerId: -1,
    producerEpoch: -1,
  };
  private loader: ShardLoader;
  private batch: RecordInput[] = [];
  private batchBytes = 0;
  private maxBatchBytes = 0;
  /** Offset of the next record. Includes the records in `batch`. */
  private nextOffset = 0;
  private highWatermark: number;
  /** Offset after the last record written by a check (see `runCheck`). */
  private checkEndOffset = 0;
  private isFlushScheduled = false;
  private timer: Timer | null = null;
  private timerDueMs = 0;
  /** Delay before the next load if the shard fails now, in ms. */
  private retryMs = RELOAD_MS;

  constructor(
    ports: Ports,
    logs: CoordinatorPort,
    options: HostOptions<S>,
    shared: SharedState,
    partition: number,
    epoch: number,
    log: Log,
  ) {
    this.ports = ports;
    this.logs = logs;
    this.options = options;
    this.shared = shared;
    this.partition = partition;
    this.leaderEpoch = epoch;
    this.log = log;
    this.highWatermark = logs.highWatermark(options.topic, partition);
    this.timers = new ShardTimers(ports, (decide) => this.runTimedOperation(decide));
    this.shard = options.newShard(this);
    this.loader = new ShardLoader(ports, log, this.shard, shared.replayQueue, this);
  }

  get isActive(): boolean {
    return this.state === "active";
  }

  get retention(): RetentionLimits | null {
    const { context } = this.log;
    return context.isClockTrusted ? context.retention.limitsOf(this.log) : null;
  }

  get image(): MetadataImage {
    return this.shared.image;
  }

  /** Offset after the last record that the shard replayed. */
  get endOffset(): number {
    return this.nextOffset;
  }

  load(): void {
    this.loader.start();
  }

  loadAfter(delayMs: number): void {
    this.retryMs = Math.min(2 * delayMs, MAX_RELOAD_MS);
    this.timer = this.ports.timers.schedule(delayMs, this);
  }

  isSkipped(offset: number): boolean {
    const { topic, skipped } = this.options;
    return (
      skipped?.some(
        (each) =>
          each.topic === topic && each.partition === this.partition && each.first <= offset && offset <= each.last,
      ) === true
    );
  }

  /** Runs code that may change the shard, and returns whether it succeeded. */
  run(step: () => void): boolean {
    try {
      step();
      return true;
    } catch (error) {
      this.fail(error, workOn(this.log, "coordinator", this.nextOffset));
      return false;
    }
  }

  /** Drops the shard together with this host, so that no callback of the shard can write to the log any more. */
  fail(error: unknown, work: Work): void {
    contain(this.ports, error, work);
    if (this.state === "closed") return;
    this.close();
    this.shared.replaceHost(this.partition, this.retryMs);
  }

  /** Returns the operation's result, or fails the operation and returns null. */
  private decide(operation: ShardOperation<S>): CoordinatorResult | null {
    try {
      return operation.decide(this.shard);
    } catch (error) {
      // A request with a value that no record can hold must not unload the shard.
      if (!(error instanceof ProtocolError) || fatalWorkOf(error) !== null) throw error;
      operation.onFailed(ErrorCode.UNKNOWN_SERVER_ERROR, false);
      return null;
    }
  }

  /**
   * Runs the operation. If the shard is not loaded, fails the operation with
   * COORDINATOR_LOAD_IN_PROGRESS or NOT_COORDINATOR.
   */
  write(operation: ShardOperation<S>): void {
    if (this.state !== "active") {
      const loading = this.state === "loading";
      operation.onFailed(loading ? ErrorCode.COORDINATOR_LOAD_IN_PROGRESS : ErrorCode.NOT_COORDINATOR, false);
      return;
    }
    const result = this.decide(operation);
    if (result === null) return;
    const error = this.addResult(result);
    if (error === 0) this.enqueue(operation);
    else operation.onFailed(error, false);
  }

  /**
   * Runs the operation like `write`, but within the producer's transaction, so its records take
   * effect only when the transaction ends (see `endTransaction`). The records are appended
   * immediately, in a batch of their own. If the log rejects the batch, the operation fails and the
   * state does not change.
   */
  writeTransactional({ producerId, producerEpoch, guard }: TransactionalWriter, operation: ShardOperation<S>): void {
    this.flush();
    if (this.state !== "active") {
      this.write(operation);
      return;
    }
    const result = this.decide(operation);
    if (result === null) return;
    const { records, completion } = result;
    if (records.length > 0) {
      const producer = { producerId, producerEpoch, baseSequence: 0, isTransactional: true };
      const options = { timestamp: this.ports.clock.wallMs(), codec: this.options.codec, ...producer };
      const first = this.nextOffset;
      const error = this.appendNow(buildBatch(options, records, this.ports), { guard });
      if (error !== 0) {
        completion?.onFailed(error, false);
        operation.onFailed(error, false);
        return;
      }
      records.forEach((record, i) => {
        this.replay(record, first + i, producerId, producerEpoch);
      });
    }
    if (completion !== null) this.enqueue(completion);
    this.enqueue(operation);
  }

  /**
   * Immediately runs a periodic check, such as the deletion of expired offsets. Returns whether the
   * check is finished and all its records are committed.
   */
  runCheck(check: (shard: S) => boolean): boolean {
    if (this.state !== "active") return this.state === "closed";
    const before = this.nextOffset;
    let isFinished = false;
    this.run(() => {
      isFinished = check(this.shard);
    });
    if (this.nextOffset > before) this.checkEndOffset = this.nextOffset;
    return isFinished && this.highWatermark >= this.checkEndOffset;
  }

  /** Writes the marker that ends the producer's transaction in this partition. */
  endTransaction(end: TransactionEnd, completion: Completion): void {
    this.flush();
    if (this.state !== "active") {
      const loading = this.state === "loading";
      completion.onFailed(loading ? ErrorCode.COORDINATOR_LOAD_IN_PROGRESS : ErrorCode.NOT_COORDINATOR, false);
      return;
    }
    const marker = buildEndTransactionMarker({ ...end, timestamp: this.ports.clock.wallMs() }, this.ports);
    const error = this.appendNow(marker, end);
    if (error !== 0) {
      completion.onFailed(error, false);
      return;
    }
    this.shard.replayEndTransaction(end.producerId, end.producerEpoch, end.commit);
    this.enqueue(completion);
  }

  /**
   * Appends a batch immediately. The caller must flush the pending batch first. Returns an
   * ErrorCode for the client.
   */
  private appendNow(batch: Uint8Array, transactionOptions: TransactionOptions): number {
    if (this.state !== "active") return ErrorCode.NOT_COORDINATOR;
    const appended = this.logs.append(this.options.topic, this.partition, this.leaderEpoch, batch, transactionOptions);
    if (appended.error !== 0) return coordinatorError(appended.error);
    if (appended.firstOffset !== this.nextOffset) {
      // Another writer has appended records that the shard has not replayed.
      this.reload(ErrorCode.NOT_LEADER_OR_FOLLOWER);
      return ErrorCode.NOT_COORDINATOR;
    }
    this.nextOffset = appended.endOffset;
    return 0;
  }

  commit(result: CoordinatorResult): void {
    if (this.state === "active") this.run(() => this.addResult(result));
  }

  commitInSlices(slices: Iterator<CoordinatorResult, void>): void {
    this.shared.slicedWork.add(this, slices);
  }

  /**
   * Keeps the shard when this broker leads again in a later epoch. Returns false if the shard must
   * be reloaded because another broker may have led in the meantime.
   */
  continueIn(epoch: number, log: Log): boolean {
    const continues =
      this.state === "active" &&
      log === this.log &&
      epoch === this.leaderEpoch + 1 &&
      log.appendEndOffset === this.nextOffset - this.batch.length;
    if (continues) {
      this.leaderEpoch = epoch;
      // Some commits from the previous epoch may not have been reported yet.
      this.onHighWatermark(this.logs.highWatermark(this.options.topic, this.partition));
    }
    return continues;
  }

  onHighWatermark(offset: number): void {
    if (offset > this.highWatermark) this.highWatermark = offset;
    if (this.state === "active") this.run(() => this.queue.complete(this.highWatermark));
  }

  /** Fails pending operations with NOT_COORDINATOR. */
  close(): void {
    if (this.state === "closed") return;
    this.unload("closed", ErrorCode.NOT_COORDINATOR);
  }

  onShardLoaded(): void {
    this.nextOffset = this.log.appendEndOffset;
    this.state = "active";
    this.ports.logger.info("Loaded a coordinator partition.", {
      topic: this.options.topic,
      partition: this.partition,
      leaderEpoch: this.leaderEpoch,
      records: this.loader.recordCount,
    });
    if (this.run(() => this.shard.onLoaded())) this.retryMs = RELOAD_MS;
  }

  onLoadFailed(error: number): void {
    this.ports.logger.error("Failed to load a coordinator partition; retrying.", {
      topic: this.options.topic,
      partition: this.partition,
      error,
    });
    this.scheduleReload();
  }

  /** Appends the records that were collected in this turn of the event loop. */
  onTurnEnd(): void {
    this.isFlushScheduled = false;
    if (this.state === "active") this.run(() => this.flush());
  }

  /** Called when the oldest operation times out or loading must be retried. */
  onTimer(): void {
    this.timer = null;
    if (this.state === "loading") this.load();
    if (this.state !== "active") return;
    this.run(() => this.queue.expire(awakeMs(this.ports), ErrorCode.COORDINATOR_NOT_AVAILABLE));
    this.armQueueTimer();
  }

  private runTimedOperation(decide: TimedOperation): void {
    if (this.state === "active") this.run(() => this.addResult(decide()));
  }

  /**
   * Adds the result's records to the pending batch. Returns an ErrorCode; if it is not 0, the
   * result has no effect.
   */
  private addResult(result: CoordinatorResult): number {
    const { records, completion } = result;
    if (records.length > 0) {
      const error = this.addRecords(result);
      if (error !== 0) {
        completion?.onFailed(error, false);
        return error;
      }
    }
    if (completion !== null) this.enqueue(completion);
    return 0;
  }

  private addRecords(result: CoordinatorResult): number {
    const { topic } = this.options;
    const appendError = this.logs.appendError(topic, this.partition, this.leaderEpoch);
    if (appendError !== 0) return coordinatorError(appendError);
    this.maxBatchBytes = this.logs.maxBatchBytes(topic, this.partition) - BATCH_RESERVE_BYTES;
    let bytes = 0;
    for (const record of result.records) {
      const size = estimateRecordBytes(record);
      if (size > this.maxBatchBytes) return ErrorCode.UNKNOWN_SERVER_ERROR;
      bytes += size;
    }
    if (bytes > this.maxBatchBytes && result.isAtomic) return ErrorCode.UNKNOWN_SERVER_ERROR;
    if (this.batchBytes + bytes > this.maxBatchBytes) this.flush();
    for (const record of result.records) {
      const size = estimateRecordBytes(record);
      if (this.batchBytes + size > this.maxBatchBytes) this.flush();
      // If the log rejected the flushed batch, the shard was unloaded.
      if (this.state !== "active") return ErrorCode.NOT_COORDINATOR;
      this.batch.push(record);
      this.batchBytes += size;
      const offset = this.nextOffset++;
      if (result.shouldReplay) this.replay(record, offset);
    }
    if (!this.isFlushScheduled) {
      this.isFlushScheduled = true;
      this.ports.loop.atTurnEnd(this);
    }
    return 0;
  }

  private replay(record: CoordinatorRecord, offset: number, producerId = -1, producerEpoch = -1): void {
    const { replayed } = this;
    replayed.key = record.key;
    replayed.value = record.value;
    replayed.offset = offset;
    replayed.producerId = producerId;
    replayed.producerEpoch = producerEpoch;
    this.shard.replay(replayed);
  }

  private enqueue(completion: Completion): void {
    // The shard may have been dropped while the operation ran.
    if (this.state !== "active") {
      completion.onFailed(ErrorCode.NOT_COORDINATOR, true);
      return;
    }
    if (this.highWatermark >= this.nextOffset && this.queue.isEmpty) {
      completion.onCommitted();
      return;
    }
    const timeoutMs = completion.timeoutMs ?? this.options.commitTimeoutMs;
    this.queue.add(this.nextOffset, awakeMs(this.ports) + timeoutMs, completion);
    this.armQueueTimer();
  }

  private armQueueTimer(): void {
    const { nextDeadlineMs } = this.queue;
    if (nextDeadlineMs === Number.POSITIVE_INFINITY) return;
    if (this.timer !== null) {
      if (this.timerDueMs <= nextDeadlineMs) return;
      this.timer.cancel();
    }
    this.timerDueMs = nextDeadlineMs;
    this.timer = this.ports.timers.schedule(Math.max(nextDeadlineMs - awakeMs(this.ports), 1), this);
  }

  private flush(): void {
    const records = this.batch;
    if (records.length === 0) return;
    this.batch = [];
    this.batchBytes = 0;
    const { topic, codec } = this.options;
    const bytes = buildBatch({ timestamp: this.ports.clock.wallMs(), codec }, records, this.ports);
    const appended = this.logs.append(topic, this.partition, this.leaderEpoch, bytes);
    if (appended.error === 0 && appended.endOffset === this.nextOffset) return;
    this.reload(appended.error || ErrorCode.NOT_LEADER_OR_FOLLOWER);
  }

  /** Reloads the shard from the log, because its state no longer matches the log. */
  private reload(error: number): void {
    this.ports.logger.warn("A coordinator's state differs from its log; reloading the partition.", {
      topic: this.options.topic,
      partition: this.partition,
      leaderEpoch: this.leaderEpoch,
      error,
    });
    this.unload("loading", coordinatorError(error));
    this.scheduleReload();
  }

  /**
   * Loads the shard from scratch after a delay. By then, this broker may know that it no longer
   * leads the partition.
   */
  private scheduleReload(): void {
    this.loader.stop();
    this.timers.cancelAll();
    this.timer?.cancel();
    this.shard = this.options.newShard(this);
    this.loader = new ShardLoader(this.ports, this.log, this.shard, this.shared.replayQueue, this);
    this.timer = this.ports.timers.schedule(RELOAD_MS, this);
  }

  private unload(state: "loading" | "closed", error: number): void {
    const wasActive = this.state === "active";
    this.state = state;
    this.loader.stop();
    this.timers.cancelAll();
    this.timer?.cancel();
    this.timer = null;
    this.batch = [];
    this.batchBytes = 0;
    while (!this.queue.isEmpty) this.run(() => this.queue.failAll(error));
    if (wasActive) this.run(() => this.shard.onUnloaded());
  }
}

function estimateRecordBytes(record: CoordinatorRecord): number {
  // The offset delta affects only the length of its own varint, so assume a large one.
  return recordBytes(record, 0, 1_000_000);
}

const NOTHING = new Uint8Array(0);
