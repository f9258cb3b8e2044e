import type { Task } from "../base/tasks.ts";
import { randomUuid } from "../base/uuid.ts";
import { REMOTE_INDEXES, type RemoteIndexes, type RemoteSegmentInfo } from "../ports/remote-store.ts";
import { baseOffset } from "../protocol/records/batch.ts";
import type { Partition } from "../replication/partition.ts";
import { encodeEpochs } from "../storage/files/checkpoint-file.ts";
import type { Log } from "../storage/log.ts";
import { encodeProducerSnapshot, encodeProducerWindows } from "../storage/producers/producer-snapshot.ts";
import type { Segment } from "../storage/segment.ts";
import { producersAt } from "./local-history.ts";
import { readLocal, release } from "./local-reads.ts";
import type { MetadataTopic } from "./metadata-topic.ts";
import { removeLeftovers } from "./removals.ts";
import { SegmentState } from "./segment-events.ts";
import { IndexBuilder, transactionIndexFrom } from "./segment-indexes.ts";
import { inStore, TierError } from "./store-tasks.ts";
import type { TierContext } from "./tier-context.ts";

/** A copy that has not finished. A retry keeps its id, so that an outage leaves no trail of segments. */
interface Attempt {
  readonly segment: RemoteSegmentInfo & { readonly hasAborts: boolean };
  readonly source: Segment;
  readonly from: number;
  readonly leaderEpoch: number;
  /** The indexes that the records do not determine. A retry must write the same bytes, in case an earlier write is late. */
  readonly indexes: Omit<RemoteIndexes, "offset" | "timestamp">;
  /** Checksums of the indexes; null until all objects are in the store. */
  checksums: number[] | null;
}

/** Copies the closed segments of a leader to remote storage, in order. */
export class SegmentCopier {
  private readonly context: TierContext;
  private readonly metadata: MetadataTopic;
  private readonly partition: Partition;
  private readonly log: Log;
  private attempt: Attempt | null = null;

  constructor(context: TierContext, metadata: MetadataTopic, partition: Partition, log: Log) {
    this.context = context;
    this.metadata = metadata;
    this.partition = partition;
    this.log = log;
  }

  /** Returns whether a closed segment that ends at `end` may be copied. Its transactions must be decided. */
  isStable(end: number): boolean {
    return end <= Math.min(this.log.lastStableOffset, this.log.logEndOffset);
  }

  /**
   * Copies the offsets from `from` to the end of their segment. Returns false if that segment does
   * not qualify yet. Throws TierError.
   */
  *copyFrom(from: number): Task<boolean> {
    const { log, metadata, partition } = this;
    const source = log.segments.segmentFor(from);
    if (source === log.activeSegment || !this.isStable(log.segments.endOffsetOf(source))) return false;
    if (log.holes.stateOf(source) !== "intact" || log.holes.needsReplay)
      throw new TierError(`${source.path} must be repaired before it is copied`);
    let { attempt } = this;
    if (attempt?.source !== source || attempt.from !== from || attempt.leaderEpoch !== partition.leaderEpoch)
      attempt = yield* this.plan(source, from);
    this.attempt = attempt;
    const { segment } = attempt;
    const state = (): number | undefined => metadata.segmentsOf(log).byId.get(segment.id)?.state;
    if (state() === undefined && !metadata.segmentsOf(log).deletedIds.has(segment.id))
      yield* metadata.write([segment], SegmentState.COPY_STARTED, { added: segment });
    if (state() === SegmentState.COPY_STARTED) {
      attempt.checksums ??= yield* this.upload(attempt);
      yield* metadata.write([segment], SegmentState.COPY_FINISHED, { checksums: attempt.checksums });
    }
    this.attempt = null;
    // Another leader has given up this copy.
    if (state() !== SegmentState.COPY_FINISHED && state() !== SegmentState.COPY_STARTED)
      yield* removeLeftovers(this.context, metadata.segmentsOf(log), segment);
    return true;
  }

  private *plan(source: Segment, from: number): Task<Attempt> {
    const { log, context } = this;
    const { leaderEpoch } = this.partition;
    const end = log.segments.endOffsetOf(source);
    const read = yield* readLocal(log, from, end);
    // Only the log start offset can lie within a batch.
    const startOffset = read.bytes === 0 ? from : Math.min(from, baseOffset(read.chunks[0], 0));
    release(read);
    const producers = yield* producersAt(log, end);
    this.requireCurrent({ source, leaderEpoch });
    const first = log.epochs.epochForOffset(from);
    if (first < 0) throw new TierError(`the leader epoch of offset ${from} is unknown`);
    const later = log.epochs.entries.filter((entry) => entry.startOffset > from && entry.startOffset < end);
    const transactionIndex = transactionIndexFrom(log, source, startOffset);
    const segment = {
      topic: log.topic,
      topicId: log.topicId,
      partition: log.partition,
      id: randomUuid(context.ports.random),
      startOffset,
      endOffset: end - 1,
      sizeBytes: read.bytes === 0 ? 0 : source.size - read.position,
      maxTimestamp: source.retentionTimestamp(),
      brokerId: context.host.replicas.nodeId,
      eventTimestamp: context.ports.clock.wallMs(),
      epochs: [{ epoch: first, startOffset }, ...later],
      hasAborts: transactionIndex !== null,
    };
    const lineage = encodeEpochs(log.epochs.entries.filter((entry) => entry.startOffset < end));
    const producerSnapshot = encodeProducerSnapshot(context.ports.digest, producers);
    const producerWindows = encodeProducerWindows(
      context.ports.digest,
      producers,
      producerSnapshot,
      log.snapshots.owner,
    );
    const indexes = { producerSnapshot, producerWindows, leaderEpoch: lineage, transaction: transactionIndex };
    return { segment, source, from, leaderEpoch, indexes, checksums: null };
  }

  /** Writes the segment's objects. Returns the checksums of its indexes. */
  private *upload(attempt: Attempt): Task<number[]> {
    const { log, context } = this;
    const { segment } = attempt;
    const end = segment.endOffset + 1;
    const builder = new IndexBuilder(segment.startOffset, segment.sizeBytes);
    yield* context.owner.confirm();
    const upload = context.store.upload(segment);
    try {
      for (let { from } = attempt; builder.position < segment.sizeBytes;) {
        const read = yield* readLocal(log, from, end);
        if (read.bytes === 0 || builder.position + read.bytes > segment.sizeBytes)
          throw new TierError(`${attempt.source.path} has changed its size`);
        yield* context.throttle("copy", read.bytes);
        this.requireCurrent(attempt);
        for (const batches of read.chunks) {
          builder.add(batches);
          yield* inStore((done) => upload.write(batches, done));
        }
        release(read);
        context.stats.copiedBytes += read.bytes;
        from = read.nextOffset;
      }
      this.requireCurrent(attempt);
      const indexes: RemoteIndexes = { ...builder.finish(), ...attempt.indexes };
      yield* inStore((done) => upload.finish(indexes, done));
      return REMOTE_INDEXES.map((index) => indexes[index]).map((bytes) =>
        bytes === null ? -1 : context.ports.digest.crc32c(bytes, 0, bytes.length),
      );
    } finally {
      upload.close();
    }
  }

  private requireCurrent({ source, leaderEpoch }: Pick<Attempt, "source" | "leaderEpoch">): void {
    const { partition } = this;
    if (!partition.isLeader || partition.leaderEpoch !== leaderEpoch || source.isRemoved)
      throw new TierError("the leader or the segment changed during a copy");
  }
}
