import { assert } from "../base/assert.ts";
import { contain } from "../base/containment.ts";
import { type Task, wait } from "../base/tasks.ts";
import { REMOTE_METADATA_TOPIC } from "../config/tiered-storage.ts";
import type { TopicImage } from "../metadata/image.ts";
import { REMOTE_INDEXES, type RemotePartition, type RemoteSegmentInfo } from "../ports/remote-store.ts";
import { Apis } from "../protocol/apis.ts";
import { ErrorCode } from "../protocol/errors.ts";
import {
  batchBytes,
  batchFlaw,
  computeCrc,
  crc,
  isControl,
  lastOffset,
  NO_TIMESTAMP,
  partitionLeaderEpoch,
} from "../protocol/records/batch.ts";
import { buildBatch, type RecordInput } from "../protocol/records/builder.ts";
import { RecordCursor } from "../protocol/records/cursor.ts";
import { OffsetSpec } from "../replication/operations/list-offsets.ts";
import { areAscending, type RemoteSegment, RemoteSegments } from "./remote-segments.ts";
import {
  decodeSegmentEvent,
  encodeSegmentEvent,
  metadataPartitionOf,
  type SegmentEvent,
  SegmentState,
} from "./segment-events.ts";
import { TierError } from "./store-tasks.ts";
import { REQUEST_TIMEOUT_MS, requireSuccess, type TierContext } from "./tier-context.ts";

/** Number of bytes to replay in one turn. */
const FETCH_BYTES = 131072;
/** First Fetch version with topic ids. */
const FETCH_VERSION = 13;
/** First ListOffsets version with `OFFSET_NOT_AVAILABLE`. */
const LIST_OFFSETS_VERSION = 5;
const SEGMENTS_PER_WRITE = 200;

type EventDetails = Partial<Pick<SegmentEvent, "added" | "checksums">>;

/** What this broker has read of one partition of the topic. */
class MetadataPartition {
  readonly segments = new Map<string, RemoteSegments>();
  nextOffset = 0;
  lastEpoch = -1;
  /** Time at which the last successful catch-up began, in monotonic ms. */
  freshMs: number = Number.NEGATIVE_INFINITY;
  /** Callers that wait for the catch-up in progress; null if there is none. */
  waiting: ((error: unknown) => void)[] | null = null;

  segmentsOf(name: RemotePartition): RemoteSegments {
    const key = `${name.topicId}-${name.partition}`;
    const segments = this.segments.get(key) ?? new RemoteSegments(name);
    this.segments.set(key, segments);
    return segments;
  }
}

/**
 * Reads and writes `__remote_log_metadata` as a client (Kafka: TopicBasedRemoteLogMetadataManager).
 * A broker knows a prefix of each partition, and nothing fences a former leader's writes. Decisions
 * must therefore rest on events that were read. The absence of one counts only after `readCommitted`.
 */
export class MetadataTopic {
  private readonly context: TierContext;
  private readonly partitions = new Map<number, MetadataPartition>();
  private topicId = "";

  constructor(context: TierContext) {
    this.context = context;
  }

  /** The topic's image; undefined until it is created. */
  get topic(): TopicImage | undefined {
    return this.context.host.replicas.image.topics.byName.get(REMOTE_METADATA_TOPIC);
  }

  /** Returns the known segments of a partition. Do not keep the result across turns. */
  segmentsOf(name: RemotePartition): RemoteSegments {
    return this.partitionAt(this.indexOf(name)).segmentsOf(name);
  }

  /** Returns the segments of all partitions whose events are in the partition `index`. */
  segmentsIn(index: number): RemoteSegments[] {
    return [...this.partitionAt(index).segments.values()];
  }

  indexOf(name: RemotePartition): number {
    return metadataPartitionOf(name, this.topic?.partitions.length ?? 1);
  }

  private partitionAt(index: number): MetadataPartition {
    const topicId = this.topic?.id ?? "";
    if (topicId !== this.topicId) this.partitions.clear();
    this.topicId = topicId;
    const partition = this.partitions.get(index) ?? new MetadataPartition();
    this.partitions.set(index, partition);
    return partition;
  }

  /** Reads the partition `index` to its end, unless that was done since the monotonic time `sinceMs`. */
  *catchUp(index: number, sinceMs: number = Number.POSITIVE_INFINITY): Task {
    const partition = this.partitionAt(index);
    if (partition.freshMs >= sinceMs) return;
    const error = yield* wait<unknown>((done) => {
      if (partition.waiting !== null) {
        partition.waiting.push(done);
        return;
      }
      const waiting = [done];
      partition.waiting = waiting;
      this.context.tasks.run(this.readToEnd(index, partition), (result) => {
        partition.waiting = null;
        for (const resume of waiting) resume(result);
      });
    });
    if (error instanceof TierError) throw error;
  }

  /**
   * Reads all events that the partition `index` has committed, or throws TierError. A catch-up may miss some, because a
   * new leader's high watermark can be outdated. A fetch does not show that, but ListOffsets fails meanwhile.
   */
  *readCommitted(index: number): Task {
    // A caller that can do without the rest still gets what is visible.
    yield* this.catchUp(index);
    const { leader, leaderEpoch: currentLeaderEpoch } = this.leaderOf(index);
    const partitions = [{ partitionIndex: index, currentLeaderEpoch, timestamp: OffsetSpec.LATEST }];
    const body = { replicaId: -1, topics: [{ name: REMOTE_METADATA_TOPIC, partitions }] };
    const { topics } = yield* this.context.call(leader, Apis.ListOffsets, LIST_OFFSETS_VERSION, body);
    const what = `finding the end of ${REMOTE_METADATA_TOPIC}-${index}`;
    yield* this.readUpTo(index, requireSuccess(topics[0]?.partitions[0], what).offset, what);
  }

  private *readUpTo(index: number, end: number, what: string): Task {
    // The first catch-up may be one that began before that end was committed.
    for (let attempt = 0; this.partitionAt(index).nextOffset < end; attempt++) {
      if (attempt === 2) throw new TierError(`${what} could not be confirmed`);
      yield* this.catchUp(index);
    }
  }

  private *readToEnd(index: number, partition: MetadataPartition): Task {
    const { context } = this;
    const startedMs = context.ports.clock.monotonicMs();
    for (;;) {
      const { topicId, leader, leaderEpoch: currentLeaderEpoch } = this.leaderOf(index);
      const { nextOffset: fetchOffset, lastEpoch: lastFetchedEpoch } = partition;
      const part = { partition: index, currentLeaderEpoch, fetchOffset, lastFetchedEpoch };
      const topics = [{ topicId, partitions: [{ ...part, partitionMaxBytes: FETCH_BYTES }] }];
      const { responses } = yield* context.call(leader, Apis.Fetch, FETCH_VERSION, { topics });
      const data = responses[0]?.partitions[0];
      if (data?.errorCode === ErrorCode.OFFSET_OUT_OF_RANGE || data?.divergingEpoch.epoch >= 0) {
        if (fetchOffset === 0) throw new TierError(`records were deleted from ${REMOTE_METADATA_TOPIC}-${index}`);
        this.partitions.delete(index);
        throw new TierError(`${REMOTE_METADATA_TOPIC}-${index} has lost records, and is read again`);
      }
      const { records, highWatermark } = requireSuccess(data, `reading ${REMOTE_METADATA_TOPIC}-${index}`);
      try {
        if (records !== null) this.replay(partition, records);
      } catch (error) {
        const offset = partition.nextOffset;
        contain(context.ports, error, { job: "load", topic: REMOTE_METADATA_TOPIC, partition: index, offset });
        this.partitions.delete(index);
        throw new TierError(`${REMOTE_METADATA_TOPIC}-${index} cannot be loaded at offset ${offset}`);
      }
      if (partition.nextOffset >= highWatermark) break;
      if (partition.nextOffset === fetchOffset)
        throw new TierError(`${REMOTE_METADATA_TOPIC}-${index} cannot be read at offset ${fetchOffset}`);
    }
    partition.freshMs = startedMs;
  }

  private replay(partition: MetadataPartition, batches: Uint8Array): void {
    const { ports, logger } = this.context;
    const cursor = new RecordCursor(ports.compression);
    for (let at = 0; batchFlaw(batches, at, batches.length) === null; at += batchBytes(batches, at)) {
      if (crc(batches, at) !== computeCrc(ports.digest, batches, at)) return;
      cursor.reset(batches, at);
      while (!isControl(batches, at) && cursor.next()) {
        const event = decodeSegmentEvent(cursor);
        if (event !== null) partition.segmentsOf(event).apply(event);
        else logger.warn(`An unknown record in ${REMOTE_METADATA_TOPIC} is ignored.`, { offset: cursor.offset });
      }
      partition.nextOffset = lastOffset(batches, at) + 1;
      partition.lastEpoch = partitionLeaderEpoch(batches, at);
    }
  }

  private leaderOf(index: number): { topicId: string; leader: number; leaderEpoch: number } {
    const { topic } = this;
    const image = topic?.partitions[index];
    if (topic === undefined || image === undefined) throw new TierError(`${REMOTE_METADATA_TOPIC} does not exist`);
    if (image.leader < 0) throw new TierError(`${REMOTE_METADATA_TOPIC}-${index} has no leader`);
    return { topicId: topic.id, leader: image.leader, leaderEpoch: image.leaderEpoch };
  }

  /**
   * Commits a new state for segments of one partition, and reads it back. Repeating a write is
   * harmless, because the states only move forward.
   */
  *write(segments: readonly RemoteSegmentInfo[], state: number, more: EventDetails = {}): Task {
    for (const segment of segments) this.assertTransition(segment, state, more);
    const events = segments.map((segment) => this.eventOf(segment, state, more));
    yield* this.append(this.indexOf(segments[0]), events);
  }

  /** Lists finished segments of one partition again whose events this topic has lost. */
  *restore(name: RemotePartition, saved: readonly RemoteSegment[]): Task {
    const { byId, deletedIds } = this.segmentsOf(name);
    const lost = saved.filter(
      ({ id }) => !deletedIds.has(id) && (byId.get(id)?.state ?? 0) === SegmentState.COPY_STARTED,
    );
    for (let at = 0; at < lost.length; at += SEGMENTS_PER_WRITE) {
      const events = lost.slice(at, at + SEGMENTS_PER_WRITE).flatMap((segment) => {
        assert(segment.state === SegmentState.COPY_FINISHED, "only a finished segment can be listed again");
        return [
          this.eventOf(segment, SegmentState.COPY_STARTED, { added: segment }),
          this.eventOf(segment, SegmentState.COPY_FINISHED, { checksums: segment.checksums }),
        ];
      });
      yield* this.append(this.indexOf(name), events);
    }
    const fields = { topic: name.topic, partition: name.partition, segments: lost.length };
    if (lost.length > 0)
      this.context.logger.warn(`Segments that ${REMOTE_METADATA_TOPIC} had lost were listed again.`, fields);
  }

  private assertTransition(segment: RemoteSegmentInfo, state: number, { added, checksums }: EventDetails): void {
    const { id, startOffset, endOffset, epochs } = segment;
    if (state === SegmentState.COPY_FINISHED)
      assert(checksums?.length === REMOTE_INDEXES.length, `segment ${id} cannot finish before its upload`);
    if (state !== SegmentState.COPY_STARTED) return;
    assert(added != null && !this.segmentsOf(segment).deletedIds.has(id), `segment ${id} must be new`);
    assert(startOffset >= 0 && startOffset <= endOffset, `segment ${id} must not end before its start`);
    const isWithin = epochs[0]?.startOffset === startOffset && epochs[epochs.length - 1].startOffset <= endOffset;
    assert(isWithin && areAscending(epochs), `the leader epochs of segment ${id} must ascend within its offsets`);
  }

  private eventOf(segment: RemoteSegmentInfo, state: number, more: EventDetails): RecordInput {
    const { nodeId: brokerId, image } = this.context.host.replicas;
    const eventTimestamp = this.context.ports.clock.wallMs();
    const exists = image.topics.byId.has(segment.topicId);
    const position = { metadataOffset: exists ? image.offset : -1, metadataEpoch: exists ? image.epoch : 0 };
    const defaults = { added: null, checksums: [] };
    return encodeSegmentEvent({ ...segment, state, brokerId, eventTimestamp, ...position, ...defaults, ...more });
  }

  private *append(index: number, events: readonly RecordInput[]): Task {
    const { context } = this;
    const { topicId, leader } = this.leaderOf(index);
    // The partition's leader would reject a timestamp from a clock that is ahead of its own.
    const partitionData = [{ index, records: buildBatch({ timestamp: NO_TIMESTAMP }, events, context.ports) }];
    const { responses } = yield* context.call(leader, Apis.Produce, Apis.Produce.minVersion, {
      acks: -1,
      timeoutMs: REQUEST_TIMEOUT_MS - 1000,
      topicData: [{ name: REMOTE_METADATA_TOPIC, topicId, partitionData }],
    });
    const what = `writing to ${REMOTE_METADATA_TOPIC}-${index}`;
    const end = requireSuccess(responses[0]?.partitionResponses[0], what).baseOffset + events.length;
    yield* this.readUpTo(index, end, what);
  }
}
