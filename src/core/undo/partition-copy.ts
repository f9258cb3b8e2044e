import { concatBytes } from "../base/bytes.ts";
import { attempt, type Task, wait } from "../base/tasks.ts";
import { outcomeSubject, type RestorePlan, readNote } from "../metadata/undo-notes.ts";
import { ErrorCode } from "../protocol/errors.ts";
import {
  baseOffset,
  batchBytes,
  batchesIn,
  hasBatch,
  isControl,
  lastOffset,
  producerId,
  recordCount,
  setBaseOffset,
} from "../protocol/records/batch.ts";
import { buildEndTransactionMarker } from "../protocol/records/control.ts";
import type { Partition } from "../replication/partition.ts";
import type { KeptRecords } from "../replication/tiers/tier-manager.ts";
import type { Log } from "../storage/log.ts";
import type { ProducerEntry } from "../storage/producers/producer-state.ts";
import { cutBatch, emptyBatch } from "./batches.ts";
import type { Source } from "./catalogue.ts";
import type { UndoContext } from "./context.ts";
import { UndoError } from "./errors.ts";
import { type KeptReader, ReadMemory } from "./kept-reader.ts";

/** Most bytes in one append, so that small segments keep about their size. */
const APPEND_BYTES = 65536;
/** Size of a read of this broker's own copy. The incomplete batch at its end is read again, so it exceeds most batches by far. */
const LOCAL_READ_BYTES = 4194304;

/**
 * Fills one partition of a topic that is being restored, on its leader. The batches keep their offsets and producers,
 * get this leader's epoch, and are replicated like any others. All progress is in the log, so any later leader can
 * continue.
 */
export class PartitionCopy {
  /** Number of transactions that were aborted because nothing shows how they ended. */
  undecidedTransactions = 0;
  private readonly context: UndoContext;
  private readonly reader: KeptReader;
  private readonly memory = new ReadMemory(LOCAL_READ_BYTES);
  private readonly partition: Partition;
  private readonly log: Log;
  private readonly leaderEpoch: number;
  private readonly plan: RestorePlan;
  private readonly from: number;
  private readonly to: number;
  /** A source that has failed moves to the end. */
  private sources: readonly Source[];

  constructor(
    { context, reader }: { context: UndoContext; reader: KeptReader },
    partition: Partition,
    plan: RestorePlan,
    to: number,
    sources: readonly Source[],
  ) {
    this.context = context;
    this.reader = reader;
    this.partition = partition;
    this.log = partition.log as Log;
    this.leaderEpoch = partition.leaderEpoch;
    this.plan = plan;
    this.to = Math.min(to, plan.ranges[partition.index][1]);
    this.from = Math.min(this.to, plan.ranges[partition.index][0]);
    this.sources = sources;
  }

  *run(): Task {
    try {
      yield* this.copy();
    } finally {
      this.memory.abandon();
    }
  }

  private *copy(): Task {
    const { log, from, to } = this;
    for (let offset = from; ;) {
      yield* this.commit();
      if (log.appendEndOffset >= to) break;
      offset = Math.max(offset, log.appendEndOffset);
      if (offset >= to) {
        this.append(emptyBatch(this.context.ports, to - 1, this.plan.timeMs));
        continue;
      }
      const sources = this.sources.filter((source) => source.from <= offset && offset < source.to);
      const read = yield* this.read(sources, offset);
      if (read === null)
        throw new UndoError(`no available broker keeps offset ${offset} of partition ${log.partition}`);
      this.append(this.select(read.records, Math.min(to, read.to)));
      offset = Math.min(read.nextOffset, read.to);
    }
    yield* this.endTransactions();
    // Otherwise a follower that is elected could serve the first batch's records below the start.
    while (this.partition.lowWatermark < from) {
      yield* this.context.pause();
      this.requireLeading();
    }
  }

  private requireLeading(): void {
    const { partition, log } = this;
    if (!partition.isLeader || partition.leaderEpoch !== this.leaderEpoch || log.failure !== null)
      throw new UndoError(`the leader of partition ${partition.index} has changed`);
    if (!partition.isRestoring) throw new UndoError("the restore has ended");
  }

  /** Waits until everything in the log is committed, and raises its start to the first restored offset. */
  private *commit(): Task {
    const { partition, log } = this;
    this.requireLeading();
    while (log.highWatermark < log.appendEndOffset) {
      yield* wait<number>((onAppendDone) =>
        partition.commitWaits.add({ endOffset: log.appendEndOffset, onAppendDone }),
      );
      this.requireLeading();
    }
    if (log.logStartOffset >= Math.min(this.from, log.highWatermark)) return;
    log.advanceStart(Math.min(this.from, log.highWatermark), "restored-start");
    partition.completeFollowerFetches();
  }

  /** Returns what the first source has at `offset`, and that source's end; null if none has anything. The next read overwrites it. */
  private *read(sources: readonly Source[], offset: number): Task<(KeptRecords & { readonly to: number }) | null> {
    const { sourceId: topicId, kind } = this.plan;
    let failure: UndoError | null = null;
    for (const source of sources) {
      const readKept = { topicId, partition: this.partition.index, kind, offset };
      const reading =
        source.brokerId === this.partition.manager.nodeId
          ? this.reader.read(readKept, kind, offset, this.memory)
          : this.context.ask(source.brokerId, { readKept }, "keptRecords");
      const result = yield* attempt(reading, UndoError);
      if (result instanceof UndoError) failure = result;
      else if (result.nextOffset > offset) return { ...result, to: source.to };
      this.sources = [...this.sources.filter((each) => each !== source), source];
    }
    if (failure !== null) throw failure;
    return null;
  }

  /** Returns the batches that continue the log, up to `end`. */
  private select(records: Uint8Array, end: number): Uint8Array {
    const { log, context } = this;
    let [from, to] = [0, 0];
    for (; hasBatch(records, to) && baseOffset(records, to) < end; to += batchBytes(records, to)) {
      const next = to + batchBytes(records, to);
      if (baseOffset(records, to) < log.appendEndOffset) from = next;
      else if (lastOffset(records, to) >= this.to) {
        const last = cutBatch(context.ports, log.context.cursor, records.subarray(to, next), this.to);
        return concatBytes([records.subarray(from, to), last]);
      }
    }
    return records.subarray(from, to);
  }

  private append(batches: Uint8Array): void {
    const { partition, log } = this;
    this.requireLeading();
    if (partition.isr.length < partition.effectiveMinIsr)
      throw new UndoError(`partition ${partition.index} has fewer in-sync replicas than min.insync.replicas`);
    if (!log.reserve.hasSpareRoom(batches.length)) {
      const message = `the disk of broker ${partition.manager.nodeId} has no room for both the kept and the restored records`;
      throw new UndoError(message, ErrorCode.KAFKA_STORAGE_ERROR);
    }
    const limit = Math.min(APPEND_BYTES, log.config.segmentBytes);
    for (let from = 0, to = 0; from < batches.length; from = to) {
      do to += batchBytes(batches, to);
      while (to < batches.length && to + batchBytes(batches, to) - from <= limit);
      const before = log.appendEndOffset;
      const result = log.appendRestored(batches.subarray(from, to), this.leaderEpoch);
      if (result.keepsBytes) this.memory.abandon();
      if (result.error !== ErrorCode.NONE)
        throw new UndoError(`partition ${partition.index} rejects a batch: ${result.message}`);
      partition.onAppended(before, result.recordCount, result.bytes);
    }
  }

  /** Gives each transaction that is open at the end of the records a marker, because no coordinator will. */
  private *endTransactions(): Task {
    const { log } = this;
    const open = [...log.producers.producers()].filter(({ transactionFirstOffset }) => transactionFirstOffset >= 0);
    if (open.length === 0) return;
    const later = this.plan.kind === "deleted" ? null : yield* this.findMarkers(open);
    const markers = open.map((producer) => later?.get(producer.producerId) ?? this.markerFor(producer));
    for (const [at, marker] of markers.entries()) setBaseOffset(marker, 0, log.appendEndOffset + at);
    this.append(concatBytes(markers));
    yield* this.commit();
  }

  /** Returns the markers by producer id that follow the restored records in the original log. */
  private *findMarkers(open: readonly ProducerEntry[]): Task<Map<number, Uint8Array>> {
    const wanted = new Set(open.map((producer) => producer.producerId));
    const markers = new Map<number, Uint8Array>();
    const sources = this.sources.filter(({ to }) => to >= this.to);
    for (let offset = this.to; wanted.size > 0;) {
      const read = yield* this.read(sources, offset);
      if (read === null) break;
      for (const batch of batchesIn(read.records)) {
        // Compaction may have emptied a marker, which then ends nothing.
        if (!isControl(batch, 0) || !wanted.delete(producerId(batch, 0))) continue;
        if (recordCount(batch, 0) > 0) markers.set(producerId(batch, 0), batch.slice());
      }
      offset = read.nextOffset;
    }
    return markers;
  }

  /** Returns the marker for a transaction that ended after its topic was deleted, or else one that aborts it. */
  private markerFor({ producerId, epoch, coordinatorEpoch, lastTimestamp }: ProducerEntry): Uint8Array {
    const { notes, ports } = this.context;
    const outcome = readNote(notes, "outcome", outcomeSubject(this.plan.sourceId, producerId));
    const isKnown = outcome !== null && (!outcome.isCommit || outcome.recordEpoch === epoch);
    if (!isKnown) this.undecidedTransactions++;
    const marker = {
      producerId,
      producerEpoch: isKnown ? Math.max(epoch, outcome.markerEpoch) : epoch,
      coordinatorEpoch: Math.max(0, coordinatorEpoch),
      commit: isKnown && outcome.isCommit,
      timestamp: Math.max(0, lastTimestamp),
    };
    return buildEndTransactionMarker(marker, ports);
  }
}
