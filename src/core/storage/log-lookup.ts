import { contain, workOn } from "../base/containment.ts";
import { ErrorCode } from "../protocol/errors.ts";
import { batchBytes, clampTimestamp, lastOffset, maxTimestamp } from "../protocol/records/batch.ts";
import { estimateBatchLoad } from "../protocol/records/batch-load.ts";
import type { JobListener } from "./jobs/job-queue.ts";
import { type FoundRecord, findByTimestamp, type SearchResult, searchBatch } from "./jobs/search-batch.ts";
import type { LeaderEpochs } from "./leader-epochs.ts";
import type { LocalLog } from "./local-log.ts";
import { LogRead, type OffsetLookup } from "./log-read.ts";
import type { Segment } from "./segment.ts";

/** The part of `Log` that lookups use. */
export interface LookupOwner extends LocalLog {
  readonly epochs: LeaderEpochs;
  readonly truncations: number;
  read(read: LogRead): boolean;
}

/** The index usually leads close to the record, so the reads start small and then double. */
const FIRST_STEP_BYTES = 16384;
const MAX_STEP_BYTES = 262144;

/** Implements `Log.offsetForTimestamp`. `prefetched` is the segment whose index the lookup has already waited for. */
export function offsetForTimestamp(log: LookupOwner, lookup: OffsetLookup, prefetched?: Segment): boolean {
  clear(lookup);
  if (log.failure !== null) return fail(lookup, ErrorCode.KAFKA_STORAGE_ERROR);
  const indexed = clampTimestamp(lookup.timestamp);
  for (const segment of log.segments.all) {
    if (segment.size === 0 || segment.newestTimestamp() < indexed) continue;
    const restart = (): void => {
      if (!lookup.isCancelled && offsetForTimestamp(log, lookup, segment)) lookup.onOffsetFound(lookup);
    };
    if (segment !== prefetched && !segment.timeIndex.prefetchTimestamp(indexed, restart)) return false;
    let from = log.offsets.localLogStartOffset;
    if (!log.guard(() => (from = Math.max(from, segment.timeIndex.offsetBefore(indexed)))))
      return fail(lookup, ErrorCode.KAFKA_STORAGE_ERROR);
    const search = new TimestampSearch(log, lookup, lookup.timestamp, Math.max(from, segment.baseOffset));
    return search.step(offsetForTimestamp);
  }
  return true;
}

/** Implements `Log.offsetOfMaxTimestamp`. */
export function offsetOfMaxTimestamp(log: LookupOwner, lookup: OffsetLookup): boolean {
  clear(lookup);
  if (log.failure !== null) return fail(lookup, ErrorCode.KAFKA_STORAGE_ERROR);
  let newest = -1;
  let at = -1;
  for (const segment of log.segments.all) {
    const timestamp = segment.size === 0 ? -1 : segment.newestTimestamp();
    if (timestamp <= newest) continue;
    newest = timestamp;
    at = segment.offsetOfMaxTimestamp;
  }
  if (newest < 0) return true;
  // The batch with the highest timestamp ends at offset `at`, so the search starts with that batch.
  return new TimestampSearch(log, lookup, newest, Math.max(at, log.offsets.localLogStartOffset)).step(
    offsetOfMaxTimestamp,
  );
}

function clear(lookup: OffsetLookup): void {
  lookup.error = 0;
  lookup.offset = -1;
  lookup.foundTimestamp = -1;
  lookup.leaderEpoch = -1;
}

function fail(lookup: OffsetLookup, error: number): true {
  lookup.error = error;
  return true;
}

/**
 * Result of checking some batches: the lookup is complete, is waiting for a worker job, or must
 * read the next batches.
 */
type Outcome = "complete" | "waiting" | "next";

/**
 * Reads batches until it finds a record with a matching timestamp. A worker thread searches large
 * batches.
 */
class TimestampSearch extends LogRead implements JobListener<SearchResult> {
  private readonly log: LookupOwner;
  private readonly lookup: OffsetLookup;
  private readonly timestamp: number;
  /** Chunk of the read that is being searched. */
  private chunkIndex = 0;
  private at = 0;
  /** Value of `log.truncations` when the worker job started. */
  private truncations = 0;
  private restart: typeof offsetForTimestamp = offsetForTimestamp;

  constructor(log: LookupOwner, lookup: OffsetLookup, timestamp: number, from: number) {
    super();
    this.log = log;
    this.lookup = lookup;
    this.timestamp = timestamp;
    this.startOffset = from;
    this.maxBytes = FIRST_STEP_BYTES;
  }

  /**
   * Searches until the lookup is complete or must wait. Returns whether it is complete. If the log
   * is truncated during a worker job, `restart` is called to start the lookup again.
   */
  step(restart = this.restart): boolean {
    this.restart = restart;
    this.maxOffset = this.log.offsets.appendEndOffset;
    while (this.log.read(this)) {
      const outcome = this.searchReadResult();
      if (outcome !== "next") return outcome === "complete";
    }
    return false;
  }

  override onLogRead(): void {
    this.continueOrComplete(this.searchReadResult());
  }

  private continueOrComplete(outcome: Outcome): void {
    if (outcome === "complete" || (outcome === "next" && this.step())) this.lookup.onOffsetFound(this.lookup);
  }

  private searchReadResult(): Outcome {
    const { log } = this;
    if (this.error !== 0) {
      if (this.error === ErrorCode.OFFSET_OUT_OF_RANGE && this.startOffset < log.offsets.localLogStartOffset) {
        this.startOffset = log.offsets.localLogStartOffset;
        return "next";
      }
      return this.fail(this.error);
    }
    if (this.bytes === 0) return "complete";
    this.chunkIndex = 0;
    this.at = 0;
    return this.continueSearch();
  }

  private continueSearch(): Outcome {
    try {
      const outcome = this.searchChunks();
      if (outcome !== "waiting") for (const loan of this.loans) loan.release();
      return outcome;
    } catch (error) {
      contain(this.log.context.ports, error, workOn(this.log, "search", this.startOffset));
      return this.fail(ErrorCode.KAFKA_STORAGE_ERROR);
    }
  }

  private searchChunks(): Outcome {
    for (; this.chunkIndex < this.chunks.length; this.chunkIndex++) {
      const chunk = this.chunks[this.chunkIndex];
      for (; this.at < chunk.length; this.at += batchBytes(chunk, this.at)) {
        if (maxTimestamp(chunk, this.at) < clampTimestamp(this.timestamp)) continue;
        const outcome = this.searchBatchAt(chunk, this.at);
        if (outcome !== "next") return outcome;
      }
      this.at = 0;
    }
    this.startOffset = this.nextOffset;
    this.maxBytes = Math.min(2 * this.maxBytes, MAX_STEP_BYTES);
    return "next";
  }

  private searchBatchAt(chunk: Uint8Array, at: number): Outcome {
    const { log, lookup, timestamp } = this;
    const { jobs, config, cursor } = log.context;
    const from = log.offsets.logStartOffset;
    const load = estimateBatchLoad(chunk, at);
    if (!jobs.mustQueue(load)) return this.applyResult(findByTimestamp(cursor, chunk, at, timestamp, from));
    // Do not start a job, because the client that requested the lookup has disconnected.
    if (lookup.isCancelled) return "waiting";
    this.truncations = log.truncations;
    const bytes = [chunk.subarray(at, at + batchBytes(chunk, at))];
    const job = { bytes, timestamp, from, maxDecompressedBytes: config.decompressedBatchBytes };
    lookup.job = jobs.add(searchBatch, job, load, lookup.owner ?? lookup, this);
    return "waiting";
  }

  onJobDone(result: SearchResult | null): void {
    const { log, lookup } = this;
    lookup.job = null;
    if (log.failure !== null) this.continueOrComplete(this.fail(ErrorCode.KAFKA_STORAGE_ERROR));
    else if (log.truncations !== this.truncations) {
      // The matching record may have been truncated, so start again.
      if (this.restart(log, lookup)) lookup.onOffsetFound(lookup);
    } else if (result === null) this.continueOrComplete(this.fail(ErrorCode.REQUEST_TIMED_OUT));
    else if (result.offset >= 0 && result.offset < log.offsets.logStartOffset) {
      // The matching record was deleted in the meantime, so continue from the new log start offset.
      this.startOffset = log.offsets.logStartOffset;
      this.continueOrComplete("next");
    } else {
      let outcome = this.applyResult(result);
      if (outcome === "next") {
        this.at += batchBytes(this.chunks[this.chunkIndex], this.at);
        outcome = this.continueSearch();
      }
      this.continueOrComplete(outcome);
    }
  }

  private applyResult({ offset, timestamp, flaw, isOutOfMemory }: FoundRecord): Outcome {
    const { log, lookup } = this;
    if (offset >= 0) {
      lookup.offset = offset;
      lookup.foundTimestamp = timestamp;
      lookup.leaderEpoch = log.epochs.epochForOffset(offset);
      return "complete";
    }
    if (flaw === null) return "next";
    log.context.ports.logger.warn("A batch could not be searched for a timestamp.", {
      topic: log.topic,
      partition: log.partition,
      lastOffset: lastOffset(this.chunks[this.chunkIndex], this.at),
      flaw,
    });
    return this.fail(isOutOfMemory ? ErrorCode.REQUEST_TIMED_OUT : ErrorCode.CORRUPT_MESSAGE);
  }

  private fail(error: number): Outcome {
    this.lookup.error = error;
    return "complete";
  }
}
