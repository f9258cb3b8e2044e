import { contain, fatal, workOn } from "../../base/containment.ts";
import type {
  DiskCompletion,
  DiskError,
  DiskFile,
  Timer,
  TimerTask,
  WorkerJob,
  WorkerResult,
} from "../../ports/index.ts";
import {
  baseOffset,
  batchBytes,
  decrementSequence,
  isControl,
  isTransactional,
  lastOffset,
  lastSequence,
  producerEpoch,
  producerId,
} from "../../protocol/records/batch.ts";
import { estimateBatchLoad } from "../../protocol/records/batch-load.ts";
import { RecordCursor } from "../../protocol/records/cursor.ts";
import { removeFile } from "../deletion/files.ts";
import { announceDeletion } from "../deletion/records.ts";
import { CLEANED_FILE_SUFFIX } from "../files/file-names.ts";
import type { IndexedTransaction } from "../indexes/transaction-index.ts";
import type { JobKind } from "../jobs/job-kind.ts";
import type { QueuedJob } from "../jobs/job-queue.ts";
import type { Log } from "../log.ts";
import type { Segment } from "../segment.ts";
import { deleteHorizon, type ExpiredRecords } from "./batch-filter.ts";
import { CleanedTransactions } from "./cleaned-transactions.ts";
import { type CleaningPlan, groupSegments } from "./cleaning-plan.ts";
import { type BatchFlaw, collectKeys, type KeysResult } from "./collect-keys.ts";
import { type FilterResult, filterBatches, type MarkedBatch } from "./filter-batches.ts";
import { OffsetMap, type OffsetMapMemory } from "./offset-map.ts";
import { SegmentSwap, type SwapOwner } from "./segment-swap.ts";
import { SegmentWalk, type WalkVisitor } from "./segment-walk.ts";

export interface CompactionOwner {
  /**
   * Called in its own turn of the event loop when the cleaning has ended. `error` explains why the
   * log cannot be cleaned at all, or is null if the cleaning succeeded or was merely interrupted.
   */
  onCompacted(log: Log, error: string | null): void;
}

export interface CompactionResult {
  bytesBefore: number;
  bytesAfter: number;
  segmentsBefore: number;
  segmentsAfter: number;
}

/**
 * Cleans a log once. It first reads the keys of the dirty range, then rewrites the segments group
 * by group without superseded records, and swaps each group in. A worker thread processes large
 * batches. If the log is truncated, closed or deleted, the cleaning is aborted, but completed swaps
 * are not undone.
 *
 * An aborted cleaning deletes its files before the log is truncated, so that a restart cannot bring back the truncated
 * records. If the old segments have already left the log, the swap is completed first.
 */
export class Compaction implements WalkVisitor, SwapOwner, DiskCompletion, TimerTask {
  readonly log: Log;
  readonly result: CompactionResult = { bytesBefore: 0, bytesAfter: 0, segmentsBefore: 0, segmentsAfter: 0 };
  /** Whether the whole plan was completed. */
  isComplete = false;
  /**
   * Temporary problem that stopped this cleaning, such as a lack of memory; null if it was not
   * interrupted.
   */
  interruption: string | null = null;
  /** Earliest delete horizon that has not passed, in ms since 1970; infinity if there is none. */
  earliestHorizonMs: number = Number.POSITIVE_INFINITY;
  /** First offset of the piece that is being processed. */
  offset: number;
  private readonly owner: CompactionOwner;
  private readonly plan: CleaningPlan;
  private map: OffsetMapMemory;
  /** End of the range whose keys are in `map`. */
  private mapEndOffset: number;
  private readonly nowMs: number;
  private readonly walk: SegmentWalk;
  private readonly cursor: RecordCursor;
  /** Batches of the current piece whose records must be read. */
  private found: MarkedBatch[] = [];
  private load = 0;
  private job: QueuedJob | null = null;
  /**
   * The last offsets of each producer's recent batches, and the sequence before its uncommitted batches, which may yet
   * be truncated. These batches must be kept, because the producer state is rebuilt from the log.
   */
  private readonly recentBatches = new Map<
    number,
    { readonly offsets: readonly number[]; readonly epoch: number; readonly committedSequence: number | null }
  >();
  private phase: "keys" | "records" | "files" | "swap" | "done" = "keys";
  private transactions = new CleanedTransactions([]);
  private queue: Segment[] = [];
  private groups: Segment[][] = [];
  private group: Segment[] = [];
  private cleaned: Segment | null = null;
  private hasChanged = false;
  private readonly expired: ExpiredRecords = { forgottenBelow: 0, markersForgottenBelow: 0, keptBelow: 0 };
  private pieceBytes = 0;
  private files: DiskFile[] = [];
  private swap: SegmentSwap | null = null;
  private timer: Timer | null = null;
  /** Bytes that the limit on throughput must still allow after the present pause. */
  private owedBytes = 0;
  private isSyncing = false;
  private isAborted = false;
  /** Whether a job has ended without a result, so that its thread may still be running. */
  private hasLostJob = false;

  /**
   * Creates a cleaning. `nowMs` is the time used to expire tombstones and set delete horizons.
   * `spareBuffer` is the `keyBuffer` of the previous cleaning, or null.
   */
  constructor(
    log: Log,
    plan: CleaningPlan,
    nowMs: number,
    owner: CompactionOwner,
    spareBuffer: ArrayBufferLike | null,
  ) {
    const { ports, config } = log.context;
    this.log = log;
    this.plan = plan;
    this.offset = plan.firstDirtyOffset;
    this.owner = owner;
    const records = Math.max(0, plan.end - plan.firstDirtyOffset);
    const limits = { keyBytes: config.cleaner.keyBytes, records, spareBuffer };
    this.map = OffsetMap.createMemory(ports.random, limits, ports.worker);
    this.mapEndOffset = plan.end;
    this.nowMs = nowMs;
    this.walk = new SegmentWalk(log, this, log.segments.first, config.cleaner.bufferBytes);
    this.cursor = new RecordCursor(ports.compression, config.decompressedBatchBytes);
    for (const entry of log.producers.producers()) {
      const next = entry.batches.find((batch) => batch.lastOffset >= log.highWatermark);
      const committedSequence = next === undefined ? null : decrementSequence(next.lastSequence, next.offsetDelta + 1);
      const offsets = entry.batches.map((batch) => batch.lastOffset);
      this.recentBatches.set(entry.producerId, { offsets, epoch: entry.epoch, committedSequence });
    }
  }

  start(): void {
    const { log, plan } = this;
    log.onCompactionStarted(this);
    log.guard(() => {
      this.transactions = new CleanedTransactions(this.findAbortedSince(plan.firstDirtyOffset));
    });
    const first = log.segments.indexFor(plan.firstDirtyOffset);
    const last = log.segments.indexFor(plan.end);
    this.queue = log.segments.all.slice(first, last).reverse();
    this.startNextSegment();
  }

  /** Runs a step. An unexpected error ends the cleaning, which has not changed the log unless a swap is under way. */
  run(step: () => void): void {
    try {
      step();
    } catch (error) {
      const work = workOn(this.log, "compaction", this.offset);
      if (this.isSwapping) throw fatal(error, work);
      contain(this.log.context.ports, error, work);
      this.timer?.cancel();
      this.job?.cancel();
      if (this.phase !== "done") this.fail(String(error));
    }
  }

  /** The memory for many keys, unless a cancelled job may still write to it; otherwise null. */
  get keyBuffer(): ArrayBufferLike | null {
    return this.job === null && !this.hasLostJob ? this.map.buffer : null;
  }

  get keyBytes(): number {
    return this.map.buffer?.byteLength ?? 0;
  }

  /** Whether files are being swapped, in which case no old or new segment may be removed. */
  get isSwapping(): boolean {
    return this.swap !== null;
  }

  /**
   * Returns the aborted transactions whose marker is at or above `from`, including those after the
   * cleaned range.
   */
  private findAbortedSince(from: number): IndexedTransaction[] {
    const found: IndexedTransaction[] = [];
    for (let i = this.log.segments.indexFor(from); i < this.log.segments.all.length; i++) {
      for (const transaction of this.log.segments.all[i].transactionIndex.transactions()) {
        if (transaction.lastOffset >= from) found.push(transaction);
      }
    }
    return found;
  }

  /**
   * Aborts the cleaning when the log is truncated, closed or deleted. A swap that can no longer be
   * undone is completed, but no further segments are swapped in.
   */
  abort(): void {
    if (this.phase === "done") return;
    if (this.swap?.isIrrevocable === true && this.log.failure === null) {
      this.isAborted = true;
      return;
    }
    this.swap?.cancel();
    this.timer?.cancel();
    this.job?.cancel();
    this.discard();
    this.end(null);
  }

  /**
   * Closes the new files of the current group, and removes them unless the log has failed or was
   * deleted.
   */
  private discard(): void {
    for (const file of this.files.splice(0)) file.close();
    const { cleaned, log } = this;
    this.cleaned = null;
    if (cleaned === null) return;
    cleaned.closeFile();
    if (log.failure !== null) return;
    log.guard(() => {
      for (const path of cleaned.paths()) removeFile(log.context.ports.disk, path, "unfinished");
    });
  }

  private end(error: string | null): void {
    const { log } = this;
    this.phase = "done";
    log.onCompactionEnded(this);
    log.context.ports.timers.schedule(0, { onTimer: () => this.owner.onCompacted(log, error) });
  }

  private fail(error: string): void {
    this.discard();
    this.end(error);
  }

  // ---- Reading the segments

  private startNextSegment(): void {
    if (this.isFinished) return;
    const next = this.queue.pop();
    if (next !== undefined) this.walk.begin(next);
    else if (this.phase === "keys") this.beginRewriting();
    else this.finishFiles();
  }

  private get isFinished(): boolean {
    return this.phase === "done" || this.log.failure !== null;
  }

  onBatch(bytes: Uint8Array, at: number): boolean {
    if (this.isFinished) return false;
    const { cursor, found } = this;
    if (at === 0) this.offset = baseOffset(bytes, at);
    if (this.phase === "keys") {
      if (lastOffset(bytes, at) < this.plan.firstDirtyOffset) return true;
      if (this.transactions.onBatch(bytes, at, cursor, null) || isControl(bytes, at)) return true;
      found.push({ at, isDiscardable: false, mustKeepEmpty: false });
      this.load += estimateBatchLoad(bytes, at, true);
      return true;
    }
    const isDiscardable = this.transactions.onBatch(bytes, at, cursor, (this.cleaned as Segment).transactionIndex);
    found.push({ at, isDiscardable, mustKeepEmpty: this.mustKeepEmpty(bytes, at) });
    this.load += estimateBatchLoad(bytes, at, true);
    return true;
  }

  /**
   * Returns whether the batch must be kept even if it becomes empty. Each producer's recent batches are kept so that
   * a copy of the log recognizes their retries. The last batch of the cleaned range is kept so that followers can
   * continue after it.
   */
  private mustKeepEmpty(bytes: Uint8Array, at: number): boolean {
    const last = lastOffset(bytes, at);
    if (last + 1 === this.mapEndOffset) return true;
    const recent = this.recentBatches.get(producerId(bytes, at));
    if (recent === undefined) return false;
    const isCurrentEpoch = producerEpoch(bytes, at) === recent.epoch;
    if (isCurrentEpoch && lastSequence(bytes, at) === recent.committedSequence) return true;
    if (recent.offsets.length === 0) return isCurrentEpoch && isControl(bytes, at);
    // No retry follows the end of a transaction, and each of its batches would keep its marker too.
    return isTransactional(bytes, at) ? recent.offsets.at(-1) === last : recent.offsets.includes(last);
  }

  onPiece(bytes: Uint8Array, bytesRead: number): void {
    if (this.isFinished) return;
    const { found: batches, map } = this;
    this.found = [];
    if (batches.length === 0) {
      this.continueReading(bytesRead);
      return;
    }
    const piece = bytes.subarray(0, bytesRead);
    const { decompressedBatchBytes: maxDecompressedBytes } = this.log.context.config;
    if (this.phase === "keys") {
      this.load += OffsetMap.growthLoad(map);
      const { firstDirtyOffset } = this.plan;
      const batchPositions = batches.map(({ at }) => at);
      const job = { bytes: [piece], batchPositions, map, firstDirtyOffset, maxDecompressedBytes };
      this.processPiece(collectKeys, job, (result) => this.onKeys(result, bytesRead));
      return;
    }
    const { mapEndOffset, nowMs } = this;
    const { limits, removableBelow } = this.plan;
    const criteria = { mapEndOffset, nowMs, deleteRetentionMs: limits.deleteRetentionMs, removableBelow };
    const job = { bytes: [piece], batches, map, maxDecompressedBytes, ...criteria };
    this.processPiece(filterBatches, job, (result) => this.onFiltered(result, piece));
  }

  /** Processes a piece, using a worker thread if the work would block this thread for too long. */
  private processPiece<J extends WorkerJob, R extends WorkerResult>(
    kind: JobKind<J, R>,
    job: Omit<J, "kind">,
    onDone: (result: R) => void,
  ): void {
    const { jobs, ports } = this.log.context;
    const { load } = this;
    this.load = 0;
    if (!jobs.mustQueue(load)) {
      const { digest, compression, worker } = ports;
      const jobPorts = { digest, compression, allocate: (bytes: number) => worker.allocate(bytes) };
      onDone(kind.run(jobPorts, { ...job, kind: kind.name } as J));
      return;
    }
    const onJobDone = (result: R | null, failure: string): void => {
      this.job = null;
      if (result === null) this.hasLostJob = true;
      if (this.isFinished) return;
      if (result === null) this.interrupt(failure);
      else this.run(() => onDone(result));
    };
    this.job = jobs.add(kind, job, Number.isFinite(load) ? load : 1, this, { onJobDone });
  }

  private onKeys({ map, overflowOffset, flaw }: KeysResult, bytesRead: number): void {
    this.map = map;
    if (flaw !== null) this.onFlaw(flaw);
    else if (overflowOffset < 0) this.continueReading(bytesRead);
    else if (overflowOffset <= this.plan.firstDirtyOffset) {
      this.fail("log.cleaner.dedupe.buffer.size is too small for the keys of one batch");
    } else {
      this.mapEndOffset = overflowOffset;
      this.queue = [];
      this.beginRewriting();
    }
  }

  private onFiltered({ bytes: [changed], hasChanged, expired, flaw }: FilterResult, piece: Uint8Array): void {
    if (flaw !== null) {
      this.onFlaw(flaw);
      return;
    }
    for (const field of ["forgottenBelow", "markersForgottenBelow", "keptBelow"] as const)
      this.expired[field] = Math.max(this.expired[field], expired[field]);
    if (hasChanged) this.hasChanged = true;
    const kept = hasChanged ? changed : piece;
    if (kept.length === 0) {
      this.continueReading(piece.length);
      return;
    }
    if (!this.log.reserve.hasRoom("replica", kept.length)) {
      this.interrupt("the disk is nearly full");
      return;
    }
    this.log.reserve.onAdded(kept.length);
    const cleaned = this.cleaned as Segment;
    const position = cleaned.writtenBytes;
    for (let at = 0; at < kept.length; at += batchBytes(kept, at)) {
      cleaned.append(kept, at, this.log.config);
      const horizonMs = deleteHorizon(kept, at);
      if (horizonMs >= this.nowMs) this.earliestHorizonMs = Math.min(this.earliestHorizonMs, horizonMs);
    }
    this.pieceBytes = kept.length;
    this.log.guard(() => cleaned.file.open(true).write(position, [kept], this));
  }

  private onFlaw({ offset, reason, isOutOfMemory }: BatchFlaw): void {
    if (isOutOfMemory) this.interrupt(reason);
    else this.fail(`the batch at offset ${offset} cannot be read: ${reason}`);
  }

  private interrupt(reason: string): void {
    this.interruption = reason;
    this.discard();
    this.end(null);
  }

  /** Continues reading, after a delay if the cleaner's throughput is limited. */
  private continueReading(bytes: number): void {
    const { config, ports } = this.log.context;
    const { bytesPerSecond } = config.cleaner;
    const waitMs = Math.ceil((bytes * 1000) / bytesPerSecond);
    // A pause lasts at most a second, because the limit may change.
    this.owedBytes = waitMs > 1000 ? bytes - bytesPerSecond : 0;
    if (waitMs > 1) this.timer = ports.timers.schedule(Math.min(waitMs, 1000), this);
    else this.walk.resume();
  }

  onTimer(): void {
    this.timer = null;
    if (!this.isFinished) this.run(() => this.continueReading(this.owedBytes));
  }

  onSegmentEnd(): void {
    // Continue in a new turn, because many empty segments in a row would overflow the stack.
    this.log.context.ports.timers.schedule(0, { onTimer: () => this.run(() => this.startNextSegment()) });
  }

  onBadBytes(segment: Segment, detail: string): void {
    if (this.isFinished) return;
    const { log } = this;
    this.interrupt(detail);
    log.holes.add(segment, { from: segment.baseOffset, to: log.segments.endOffsetOf(segment), detail }, false);
  }

  onSegmentRemoved(): void {
    this.abort();
  }

  onReadFailed(error: DiskError): void {
    if (!this.isFinished) this.log.fail(error, false);
  }

  // ---- Writing the cleaned segment

  private beginRewriting(): void {
    const { log } = this;
    this.phase = "records";
    const isRead = log.guard(() => {
      this.groups = groupSegments(log, this.mapEndOffset).reverse();
      this.transactions = new CleanedTransactions(this.findAbortedSince(0));
    });
    if (isRead) this.startNextGroup();
  }

  private startNextGroup(): void {
    if (this.isFinished) return;
    const group = this.groups.pop();
    if (group === undefined) {
      this.log.offsets.onCleaned(this.mapEndOffset);
      this.log.tombstones.expiredBelow = this.expired.keptBelow;
      this.log.listener?.onCleaningChanged?.();
      this.isComplete = true;
      this.end(null);
      return;
    }
    const { log } = this;
    const { context } = log;
    this.phase = "records";
    this.group = group;
    this.hasChanged = group.length > 1;
    const cleaned = log.newSegment(group[0].baseOffset, group[0].createdMs);
    cleaned.setSuffix(CLEANED_FILE_SUFFIX);
    this.cleaned = cleaned;
    const isReady = log.guard(() => {
      for (const path of cleaned.paths()) removeFile(context.ports.disk, path, "unfinished");
      cleaned.file.open(true);
    });
    if (!isReady) return;
    this.queue = [...group].reverse();
    this.startNextSegment();
  }

  /** Called after each write, and then after the sync of each file. */
  onDiskDone(error: DiskError | null): void {
    this.run(() => this.continueWriting(error));
  }

  private continueWriting(error: DiskError | null): void {
    if (this.isSyncing) {
      this.isSyncing = false;
      for (const file of this.files.splice(0, 1)) file.close();
    }
    if (this.isFinished) return;
    if (error !== null) {
      this.log.fail(error, this.phase === "files");
      return;
    }
    if (this.phase === "files") {
      this.syncNext();
      return;
    }
    const cleaned = this.cleaned as Segment;
    cleaned.writtenBytes += this.pieceBytes;
    const { pieceBytes } = this;
    this.pieceBytes = 0;
    this.continueReading(pieceBytes * 2);
  }

  private finishFiles(): void {
    const cleaned = this.cleaned as Segment;
    const { log, group, result } = this;
    let before = 0;
    for (const segment of group) before += segment.size;
    result.bytesBefore += before;
    result.bytesAfter += cleaned.size;
    result.segmentsBefore += group.length;
    result.segmentsAfter++;
    if (!this.hasChanged) {
      this.discard();
      this.startNextGroup();
      return;
    }
    this.phase = "files";
    const end = log.segments.endOffsetOf(group[group.length - 1]);
    if (cleaned.size < before) announceDeletion(log.context.ports, log, cleaned.baseOffset, end, "compaction");
    const { disk } = log.context.ports;
    const isSaved = log.guard(() => {
      cleaned.completeTimeIndex();
      cleaned.offsetIndex.save();
      cleaned.timeIndex.save();
      // Write the transaction index even if it is empty, because after a restart a missing file
      // would make the swap look incomplete.
      cleaned.transactionIndex.save();
      this.files = cleaned.paths().map((path) => disk.open(path, false));
    });
    if (isSaved) this.syncNext();
  }

  private syncNext(): void {
    const file = this.files[0];
    if (file === undefined) {
      this.beginSwap();
      return;
    }
    this.isSyncing = true;
    file.sync(this);
  }

  private beginSwap(): void {
    const { log } = this;
    const cleaned = this.cleaned as Segment;
    this.phase = "swap";
    this.swap = new SegmentSwap(log, this.group, cleaned, this);
    const end = log.segments.endOffsetOf(this.group[this.group.length - 1]);
    log.offsets.gaps.onSwapping(end, this.expired);
    cleaned.modifiedMs = this.group[this.group.length - 1].modifiedMs;
    this.swap.start();
  }

  onSwapped(): void {
    this.swap = null;
    this.cleaned = null;
    if (this.isAborted) this.end(null);
    else this.run(() => this.startNextGroup());
  }
}
