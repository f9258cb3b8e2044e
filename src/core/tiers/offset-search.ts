import { readInt32, readInt64 } from "../base/bytes.ts";
import { workOn } from "../base/containment.ts";
import { type Task, wait } from "../base/tasks.ts";
import type { Work } from "../ports/index.ts";
import { ErrorCode } from "../protocol/errors.ts";
import { batchBytes, clampTimestamp, maxTimestamp } from "../protocol/records/batch.ts";
import { estimateBatchLoad } from "../protocol/records/batch-load.ts";
import { OffsetSpec } from "../replication/operations/list-offsets.ts";
import { findByTimestamp, type SearchResult, searchBatch } from "../storage/jobs/search-batch.ts";
import type { Log } from "../storage/log.ts";
import { OffsetLookup } from "../storage/log-read.ts";
import type { MetadataTopic } from "./metadata-topic.ts";
import type { Place, RemoteReader } from "./remote-reader.ts";
import { countWhile, type Span } from "./remote-segments.ts";
import { TierError } from "./store-tasks.ts";
import type { TierContext } from "./tier-context.ts";

type Found = Pick<OffsetLookup, "error" | "offset" | "foundTimestamp">;

const NOTHING: Found = { error: ErrorCode.NONE, offset: -1, foundTimestamp: -1 };
const TIME_ENTRY_BYTES = 12;

class LocalLookup extends OffsetLookup {
  resume: () => void = () => {};

  override onOffsetFound(): void {
    this.resume();
  }
}

/** One ListOffsets query on a tiered log. */
export class OffsetSearch {
  private readonly context: TierContext;
  private readonly metadata: MetadataTopic;
  private readonly reader: RemoteReader;
  private readonly log: Log;
  private readonly lookup: OffsetLookup;
  private isDone = false;

  constructor(context: TierContext, metadata: MetadataTopic, reader: RemoteReader, log: Log, lookup: OffsetLookup) {
    this.context = context;
    this.metadata = metadata;
    this.reader = reader;
    this.log = log;
    this.lookup = lookup;
  }

  /** Implements `RemoteLog.lookUp`. */
  start(): boolean {
    const { context, log, lookup } = this;
    let isWaiting = false;
    const finish = ({ error, offset, foundTimestamp }: Found): void => {
      if (this.isDone) return;
      this.isDone = true;
      timer.cancel();
      Object.assign(lookup, { error, offset, foundTimestamp, leaderEpoch: log.epochs.epochForOffset(offset) });
      if (isWaiting && !lookup.isCancelled) lookup.onOffsetFound(lookup);
    };
    const timer = context.ports.timers.schedule(context.settings.number("remote.list.offsets.request.timeout.ms"), {
      onTimer: () => finish({ ...NOTHING, error: ErrorCode.REQUEST_TIMED_OUT }),
    });
    const work = (): Work => workOn(log, "remote search", log.logStartOffset);
    context.runJob(this.search(), work, (result) => {
      if (result instanceof TierError && !this.isDone && !lookup.isCancelled) {
        context.stats.readErrors++;
        const fields = { topic: log.topic, partition: log.partition, reason: result.message };
        context.logger.error("Remote records cannot be searched.", fields);
      }
      finish(result instanceof TierError ? { ...NOTHING, error: ErrorCode.KAFKA_STORAGE_ERROR } : result);
    });
    isWaiting = true;
    return this.isDone;
  }

  private *search(): Task<Found> {
    const { log, metadata } = this;
    const { timestamp } = this.lookup;
    if (timestamp >= 0) return yield* this.byTimestamp(timestamp);
    if (timestamp === OffsetSpec.MAX_TIMESTAMP) return yield* this.newest();
    if (metadata.topic !== undefined) yield* metadata.catchUp(metadata.indexOf(log));
    const copiedEnd = metadata.segmentsOf(log).coveredEnd(log, log.localLogStartOffset);
    if (timestamp === OffsetSpec.EARLIEST_PENDING_UPLOAD) return { ...NOTHING, offset: copiedEnd };
    return copiedEnd > log.logStartOffset ? { ...NOTHING, offset: copiedEnd - 1 } : NOTHING;
  }

  private *newest(): Task<Found> {
    const { log } = this;
    let newest = yield* this.searchLocal(OffsetSpec.MAX_TIMESTAMP);
    let remote = -1;
    for (let offset = log.logStartOffset; offset < log.localLogStartOffset;) {
      const { segment, to } = yield* this.reader.spanAt(log, offset);
      remote = Math.max(remote, segment.maxTimestamp);
      offset = Math.max(to, log.logStartOffset);
    }
    if (newest.error !== ErrorCode.NONE || remote < Math.max(0, newest.foundTimestamp)) return newest;
    const found = yield* this.byTimestamp(remote);
    // The record with that timestamp may be below the log start offset.
    if (found.offset >= 0 || found.error !== ErrorCode.NONE) newest = found;
    return newest;
  }

  private *byTimestamp(timestamp: number): Task<Found> {
    const { log } = this;
    for (let offset = log.logStartOffset; ; offset = Math.max(offset, log.logStartOffset)) {
      if (offset >= log.localLogStartOffset) {
        const found = yield* this.searchLocal(timestamp);
        // The search misses records that have left this disk in the meantime.
        if (log.localLogStartOffset <= Math.max(offset, log.logStartOffset)) return found;
        continue;
      }
      const span = yield* this.reader.spanAt(log, offset);
      const found =
        span.segment.maxTimestamp >= clampTimestamp(timestamp) ? yield* this.searchSpan(span, timestamp) : null;
      if (found !== null) return found;
      offset = span.to;
    }
  }

  private *searchLocal(timestamp: number): Task<Found> {
    const { log } = this;
    const local = new LocalLookup();
    local.timestamp = timestamp;
    local.owner = this.lookup.owner;
    if (!(timestamp < 0 ? log.offsetOfMaxTimestamp(local) : log.offsetForTimestamp(local))) {
      yield* wait((done) => {
        local.resume = done;
      });
    }
    return local;
  }

  private *searchSpan({ segment, from: start, to }: Span, timestamp: number): Task<Found | null> {
    const { reader, log } = this;
    const index = yield* reader.indexes.loadHints(segment, "timestamp");
    const count = Math.floor(index.length / TIME_ENTRY_BYTES);
    const older = countWhile(count, (entry) => readInt64(index, entry * TIME_ENTRY_BYTES) < clampTimestamp(timestamp));
    let from = Math.max(start, older === 0 ? 0 : segment.startOffset + readInt32(index, older * TIME_ENTRY_BYTES - 4));
    for (let hint: Place | null = null; from < to; from = hint.nextOffset) {
      if (this.isDone || this.lookup.isCancelled) throw new TierError("the search was cancelled");
      const batches = yield* reader.read(log, { segment, from, to }, hint);
      if (batches === null) break;
      const found = yield* this.searchBatches(batches.bytes, timestamp, start);
      batches.loan.release();
      if (found !== null) return found;
      hint = batches.next as Place;
    }
    return null;
  }

  private *searchBatches(batches: Uint8Array, timestamp: number, from: number): Task<Found | null> {
    const { jobs, config, cursor } = this.log.context;
    for (let at = 0; at < batches.length; at += batchBytes(batches, at)) {
      if (maxTimestamp(batches, at) < clampTimestamp(timestamp)) continue;
      const load = estimateBatchLoad(batches, at);
      const bytes = [batches.subarray(at, at + batchBytes(batches, at))];
      const job = { bytes, timestamp, from, maxDecompressedBytes: config.decompressedBatchBytes };
      const owner = this.lookup.owner ?? this;
      const found = jobs.mustQueue(load)
        ? yield* wait<SearchResult | null>((onJobDone) => jobs.add(searchBatch, job, load, owner, { onJobDone }))
        : findByTimestamp(cursor, batches, at, timestamp, from);
      if (found === null || found.flaw !== null) throw new TierError(found?.flaw ?? "a worker job was lost");
      if (found.offset >= 0) return { ...NOTHING, offset: found.offset, foundTimestamp: found.timestamp };
    }
    return null;
  }
}
