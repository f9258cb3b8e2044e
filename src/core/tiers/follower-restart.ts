import type { Task } from "../base/tasks.ts";
import { Apis } from "../protocol/apis.ts";
import { OffsetSpec } from "../replication/operations/list-offsets.ts";
import type { Partition } from "../replication/partition.ts";
import type { Log } from "../storage/log.ts";
import { LogRestart } from "./log-restart.ts";
import type { MetadataTopic } from "./metadata-topic.ts";
import type { RemoteIndexCache } from "./remote-indexes.ts";
import { lastEpochOf } from "./remote-segments.ts";
import { TierError } from "./store-tasks.ts";
import { requireSuccess, type TierContext } from "./tier-context.ts";

/** First ListOffsets version with `EARLIEST_LOCAL`. */
const LIST_OFFSETS_VERSION = 8;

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
    const restart = new LogRestart(this.context, this.indexes, log);
    const history = yield* restart.load(segment);
    const hasLastCopy = yield* restart.hasLastCopy(metadata.segmentsOf(log), start.offset);
    const isCurrent = partition.fetchState === fetchState && partition.leaderEpoch === this.leaderEpoch;
    if (!isCurrent || partition.isLeader || log.failure !== null || log.remote === null)
      throw new TierError("the leader has changed");
    restart.apply(history, start.offset, hasLastCopy);
    partition.truncatedDamage = log.damage;
    this.context.logger.info("A follower continues after the records in remote storage.", {
      topic: log.topic,
      partition: log.partition,
      offset: history.end,
    });
    yield* restart.makeDurable(history.end);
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
}
