import { Apis } from "../protocol/apis.js";
import { OffsetSpec } from "../replication/operations/list-offsets.js";
import type { Partition } from "../replication/partition.js";
import { parseEpochCheckpoint } from "../storage/files/checkpoint-file.js";
import type { EpochEntry } from "../storage/leader-epochs.js";
import type { Log } from "../storage/log.js";
import { applyProducerWindows, decodeProducerSnapshot } from "../storage/producers/producer-snapshot.js";
import type { ProducerEntry } from "../storage/producers/producer-state.js";
import { saveProducers } from "./local-history.js";
import type { MetadataTopic } from "./metadata-topic.js";
import { RemoteDamage, type RemoteIndexCache } from "./remote-indexes.js";
import { lastEpochOf, type RemoteSegment } from "./remote-segments.js";
import { sleep, type Task, TierError, wait } from "./tasks.js";
import { requireSuccess, type TierContext } from "./tier-context.js";

/** First ListOffsets version with `EARLIEST_LOCAL`. */
const LIST_OFFSETS_VERSION = 8;
/** Interval between checks whether the restarted log is durable, in ms. */
const POLL_MS = 10;

/**
 * Restarts a follower whose next records have left the leader's disk (Kafka: TierStateMachine). The
 * follower empties its log and continues after a remote segment, with that segment's leader epochs
 * and producer state.
 */
export class FollowerRestart {
  private readonly context: TierContext;
  private readonly metadata: MetadataTopic;
  private readonly indexes: RemoteIndexCache;
  private readonly partition: Partition;
  private readonly log: Log;
  private readonly leaderId: number;
  private readonly leaderEpoch: number;

  constructor(
    context: TierContext,
    metadata: MetadataTopic,
    indexes: RemoteIndexCache,
    partition: Partition,
    log: Log,
  ) {
    this.context = context;
    this.metadata = metadata;
    this.indexes = indexes;
    this.partition = partition;
    this.log = log;
    this.leaderId = partition.leaderId;
    this.leaderEpoch = partition.leaderEpoch;
  }

  /** Throws TierError. */
  *run(): Task {
    const { metadata, partition, log } = this;
    const { fetchState } = partition;
    const local = yield* this.listOffset(OffsetSpec.EARLIEST_LOCAL);
    const start = yield* this.listOffset(OffsetSpec.EARLIEST);
    const epoch = yield* this.epochBefore(local.offset, local.leaderEpoch);
    yield* metadata.catchUp(metadata.indexOf(log));
    const segment = metadata.segmentsOf(log).find(epoch, local.offset - 1)?.segment;
    if (segment === undefined) throw new TierError(`no remote segment has offset ${local.offset - 1}`);
    // After an unclean election, the segment may end with records that the leader lacks.
    const last = yield* this.endOfEpoch(lastEpochOf(segment));
    if (last.leaderEpoch !== lastEpochOf(segment) || last.endOffset <= segment.endOffset)
      throw new TierError(`the remote segment with offset ${local.offset - 1} diverges from the leader's log`);
    const epochs = yield* this.loadEpochs(segment);
    const producers = yield* this.loadProducers(segment);
    const isCurrent = partition.fetchState === fetchState && partition.leaderEpoch === this.leaderEpoch;
    if (!isCurrent || log.failure !== null || log.remote === null) throw new TierError("the leader has changed");
    const end = segment.endOffset + 1;
    log.truncateFullyAndStartAt(end);
    partition.truncatedDamage = log.damage;
    log.offsets.extendDownTo(Math.min(end, Math.max(start.offset, epochs[0].startOffset)));
    log.epochs.replace(epochs);
    log.epochs.truncateFromStart(log.logStartOffset);
    this.restoreProducers(producers, end);
    this.context.logger.info("A follower continues after the records in remote storage.", {
      topic: log.topic,
      partition: log.partition,
      offset: end,
    });
    yield* this.makeDurable(end);
  }

  private *listOffset(timestamp: number): Task<{ readonly offset: number; readonly leaderEpoch: number }> {
    const { context, log } = this;
    const partitions = [{ partitionIndex: log.partition, currentLeaderEpoch: this.leaderEpoch, timestamp }];
    const body = { replicaId: context.host.replicas.nodeId, topics: [{ name: log.topic, partitions }] };
    const { topics } = yield* context.call(this.leaderId, Apis.ListOffsets, LIST_OFFSETS_VERSION, body);
    return requireSuccess(topics[0]?.partitions[0], "ListOffsets");
  }

  /** Returns the leader's epoch at `offset` − 1, given its epoch at `offset`. */
  private *epochBefore(offset: number, epoch: number): Task<number> {
    if (epoch <= 0) return epoch;
    const earlier = yield* this.endOfEpoch(epoch - 1);
    return earlier.endOffset === offset ? earlier.leaderEpoch : epoch;
  }

  /** Returns the leader's highest epoch up to `leaderEpoch`, and its end. */
  private *endOfEpoch(leaderEpoch: number): Task<{ readonly leaderEpoch: number; readonly endOffset: number }> {
    const { context, log } = this;
    const api = Apis.OffsetForLeaderEpoch;
    const partitions = [{ partition: log.partition, currentLeaderEpoch: this.leaderEpoch, leaderEpoch }];
    const body = { replicaId: context.host.replicas.nodeId, topics: [{ topic: log.topic, partitions }] };
    const { topics } = yield* context.call(this.leaderId, api, api.minVersion, body);
    return requireSuccess(topics[0]?.partitions[0], api.name);
  }

  private *loadEpochs(segment: RemoteSegment): Task<readonly EpochEntry[]> {
    const bytes = yield* this.indexes.load(segment, "leaderEpoch");
    const all = (bytes === null ? null : parseEpochCheckpoint(bytes)) ?? [];
    const epochs = all.filter(
      ({ startOffset }, index) => startOffset <= segment.endOffset && all[index + 1]?.startOffset !== startOffset,
    );
    const isOrdered = epochs.every(
      ({ epoch, startOffset }, index) =>
        index === 0 || (epoch > epochs[index - 1].epoch && startOffset > epochs[index - 1].startOffset),
    );
    if (epochs.length === 0 || !isOrdered) throw new RemoteDamage(segment, "its leader epochs are invalid");
    return epochs;
  }

  private *loadProducers(segment: RemoteSegment): Task<readonly ProducerEntry[]> {
    const { digest } = this.context.ports;
    const snapshot = yield* this.indexes.load(segment, "producerSnapshot");
    const entries = snapshot === null ? null : decodeProducerSnapshot(digest, snapshot);
    if (snapshot === null || entries === null) throw new RemoteDamage(segment, "its producer snapshot is invalid");
    const windows = yield* this.indexes.load(segment, "producerWindows");
    if (windows !== null)
      applyProducerWindows(digest, windows, segment.endOffset + 1, snapshot, entries, this.log.snapshots.owner);
    return entries;
  }

  restoreProducers(entries: readonly ProducerEntry[], end: number): void {
    const { log } = this;
    log.producers.restore(entries, end, log.context.ports.clock, Number.POSITIVE_INFINITY);
    saveProducers(log, log.producers);
  }

  /** Waits until the inventory has the epochs, so that the replica cannot join the ISR without them. */
  private *makeDurable(end: number): Task {
    const { log, context } = this;
    const { logs } = context.host.replicas.options;
    const { truncations } = log;
    while (log.checkpoint.recoveryPoint < end) {
      yield* sleep(context.ports.timers, POLL_MS);
      if (log.failure !== null || log.truncations !== truncations) throw new TierError("the log has changed");
      if (!log.isTruncating) logs.raiseRecoveryPoints([log]);
    }
    yield* wait((done) => log.context.onTruncated?.(log, done));
  }
}
