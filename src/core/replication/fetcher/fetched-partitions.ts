import { assert } from "../../base/assert.ts";
import { isEligible } from "../../metadata/partition.ts";
import type { Apis, ResponseOf } from "../../protocol/apis.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import type { Log } from "../../storage/log.ts";
import { hasRoomToFollow } from "../full-disks.ts";
import type { Partition } from "../partition.ts";
import { divergenceAction } from "../replica-rules.ts";
import type { FollowerThrottle } from "../throttles/follower-throttle.ts";
import { appendCompacted } from "./compacted-copy.ts";
import { ContentCheck, needsContentCheck } from "./content-check.ts";
import { FetchOffsetReset } from "./fetch-offset-reset.ts";
import type { FetcherSettings } from "./fetcher-settings.ts";
import {
  appendFetchedRecords,
  divergingOffset,
  hasUnwrittenData,
  nextFetchOffset,
  truncateDamage,
} from "./follower-log.ts";
import type { PartitionFetchState } from "./partition-fetch-state.ts";
import type { FetcherOwner, ReplicaFetcher } from "./replica-fetcher.ts";

type FetchedPartition = ResponseOf<typeof Apis.Fetch>["responses"][number]["partitions"][number];

/**
 * Initial backoff after a partition error, in ms. It doubles with each error. It is short, because
 * the usual cause is a new leader that applies the metadata a moment later than this broker.
 */
const PAUSE_MS = 2;
/** Interval between fetches for a full disk, in ms. They continue, so that the log start follows the leader's. */
const NO_ROOM_RETRY_MS = 500;

/** Applies what a leader has responded for each partition: records, a divergence or an error. */
export class FetchedPartitions {
  /** Whether an in-sync partition received records since the last fetch. */
  isBusy = false;
  /** Size of the records in the last response. */
  bytes = 0;
  /** Partitions whose records were dropped for lack of disk space since the last request. */
  readonly withoutRoom: { topicId: string; partition: number; offset: number }[] = [];
  private readonly fetcher: ReplicaFetcher;
  private readonly manager: FetcherOwner;
  private readonly settings: FetcherSettings;
  private readonly throttle: FollowerThrottle<PartitionFetchState>;
  /**
   * Logs that received records in recent responses. Their in-memory records still reference the
   * response buffers.
   */
  private received: { readonly log: Log; readonly reads: number }[] = [];

  constructor(fetcher: ReplicaFetcher, settings: FetcherSettings, throttle: FollowerThrottle<PartitionFetchState>) {
    this.fetcher = fetcher;
    this.manager = fetcher.manager;
    this.settings = settings;
    this.throttle = throttle;
  }

  /**
   * Releases the buffers of earlier responses. Returns whether all of them are now unused. This is
   * normally the case, because the current response was requested after their data was written.
   */
  releaseReceived(): boolean {
    const { received } = this;
    if (received.length === 0) return true;
    this.received = [];
    const { tail } = this.manager.options.logs.context;
    let isUnused = true;
    for (const { log, reads } of received) if (!tail.releaseWritten(log, reads)) isUnused = false;
    return isUnused;
  }

  onPartition(fetchState: PartitionFetchState, data: FetchedPartition): void {
    const { partition } = fetchState;
    const { log } = partition;
    // If the partition has changed since the request, the response is ignored and the partition is
    // fetched again.
    if (log === null || log.failure !== null || fetchState.sent.leaderEpoch !== partition.leaderEpoch) return;
    if (!fetchState.sent.isInSession || fetchState.isWriting || fetchState.isResetting) return;
    if (fetchState.nextOffset(log) !== fetchState.sent.offset) return;
    switch (data.errorCode) {
      case ErrorCode.NONE:
        if (data.divergingEpoch.epoch >= 0) {
          this.onDiverging(
            fetchState,
            log,
            divergingOffset(log, data.divergingEpoch.epoch, data.divergingEpoch.endOffset),
          );
        } else if (fetchState.witnessOffset >= 0) {
          this.truncate(fetchState, log, fetchState.witnessOffset);
        } else if (!fetchState.isCompared && needsContentCheck(fetchState, log)) {
          new ContentCheck(fetchState, log, data.logStartOffset).start();
        } else {
          fetchState.isCompared = true;
          fetchState.errors = 0;
          this.applyData(fetchState, log, data);
        }
        return;
      case ErrorCode.OFFSET_OUT_OF_RANGE:
        fetchState.witnessOffset = -1;
        fetchState.isResetting = true;
        new FetchOffsetReset(this.fetcher, fetchState).start();
        return;
      case ErrorCode.OFFSET_MOVED_TO_TIERED_STORAGE:
        this.restartFromRemote(fetchState, log);
        return;
      default:
        this.pause(fetchState, data.errorCode);
    }
  }

  private restartFromRemote(fetchState: PartitionFetchState, { remote, topic, partition }: Log): void {
    const done = (isRestarted: boolean): void => {
      if (!isRestarted) this.pause(fetchState, ErrorCode.OFFSET_MOVED_TO_TIERED_STORAGE);
      this.fetcher.onReset(fetchState);
    };
    fetchState.witnessOffset = -1;
    fetchState.isResetting = true;
    fetchState.isCaughtUp = false;
    if (remote !== null) remote.restartFollower(done);
    else {
      const fields = { topic, partition };
      this.manager.ports.logger.warn("A replica cannot catch up, because it does not have tiered storage.", fields);
      done(false);
    }
  }

  /** Truncates the log to `offset`, unless the leader must first learn that it lacks committed records. */
  private onDiverging(fetchState: PartitionFetchState, log: Log, offset: number): void {
    const { partition } = fetchState;
    const { nodeId, ports } = this.manager;
    const committed = Math.min(log.highWatermark, nextFetchOffset(partition, log));
    const action = divergenceAction({
      affectsCommitted: offset < committed && committed > log.logStartOffset,
      isWitness: fetchState.witnessOffset >= 0,
      isEligible: isEligible(partition.image, nodeId),
    });
    if (action === "truncate") {
      this.truncate(fetchState, log, offset);
    } else if (action === "witness") {
      const fields = {
        topic: partition.topic,
        partition: partition.index,
        leader: this.fetcher.brokerId,
        offset,
        committed,
      };
      ports.logger.error("The leader lacks records that this follower knows to be committed.", fields);
      fetchState.witnessOffset = committed;
      fetchState.sent.offset = -1;
    } else {
      this.pause(fetchState, ErrorCode.NONE);
    }
  }

  private truncate(fetchState: PartitionFetchState, log: Log, offset: number): void {
    assert(!fetchState.partition.isLeader, "a leader must not truncate its log");
    fetchState.errors = 0;
    fetchState.witnessOffset = -1;
    const hasRecords = offset < log.appendEndOffset;
    log.truncateTo(offset, this.manager.uncleanElections.has(fetchState.partition) ? "unclean-election" : "diverged");
    // A former leader that got no record drops only its epoch.
    if (hasRecords) this.manager.onTruncated(fetchState.partition, log);
    if (hasUnwrittenData(log)) this.fetcher.startWriting(fetchState);
  }

  private applyData(fetchState: PartitionFetchState, log: Log, data: FetchedPartition): void {
    const { partition } = fetchState;
    partition.lastAgreement = data.compaction;
    if (truncateDamage(partition, log)) {
      fetchState.isCaughtUp = false;
      // Damaged bytes can move the end below the fetch offset. The response would then leave a gap.
      if (log.appendEndOffset < fetchState.sent.offset) return;
    }
    if (!partition.compactedCopy.fits(log, partition.leaderEpoch, data)) {
      log.truncateFullyAndStartAt(log.logStartOffset, "missed-tombstones");
      fetchState.isCaughtUp = false;
      this.manager.onTruncated(partition, log);
      return;
    }
    if (data.records !== null && data.records.length > 0 && this.admit(fetchState, log, data.records.length)) {
      if (fetchState.isCaughtUp) this.isBusy = true;
      this.bytes += data.records.length;
      const before = log.appendEndOffset;
      this.received.push({ log, reads: log.tail.reads });
      const { records, producersFrom } = data;
      const error =
        log.config.compact || data.compaction !== null || data.mayLackTombstones
          ? appendCompacted(log, data, () => appendFetchedRecords(partition, log, records, producersFrom))
          : appendFetchedRecords(partition, log, records, producersFrom);
      if (error !== ErrorCode.NONE) {
        this.pause(fetchState, error);
        return;
      }
      if (log.failure !== null) return;
      if (log.appendEndOffset !== before) this.onAppended(partition, before, log.appendEndOffset);
      if (hasUnwrittenData(log)) this.fetcher.startWriting(fetchState);
    }
    if (data.kept !== null && data.kept.to <= log.appendEndOffset)
      log.context.kept.followRemoval(log, data.kept, log.latestEpoch === partition.leaderEpoch);
    // Advance the log start offset first. The leader could not compare the epochs of records that
    // it has deleted, so the local copies may differ and consumers must not read them.
    if (data.logStartOffset > log.logStartOffset && data.logStartOffset <= log.appendEndOffset) {
      log.advanceStart(data.logStartOffset, "leader-start");
    }
    // This must come after the append, because only then is the whole log known to match the
    // leader's.
    partition.followHighWatermark(data.highWatermark);
    const isCaughtUp = log.appendEndOffset >= data.highWatermark;
    if (isCaughtUp && !fetchState.isCaughtUp) this.manager.onCaughtUp(partition, log);
    fetchState.isCaughtUp = isCaughtUp;
    fetchState.hasMoved &&= !partition.isr.includes(this.manager.nodeId);
    if (partition.isFollowerThrottled) this.throttle.onFetched(fetchState, data.records?.length ?? 0, isCaughtUp);
    if (log.damage !== null) this.manager.damaged.clearIfRefetched(partition, log);
  }

  /** Returns whether the disk has room for fetched records. If not, the next fetch reports that. */
  private admit(fetchState: PartitionFetchState, log: Log, bytes: number): boolean {
    const isRepeated = fetchState.lacksRoom;
    fetchState.lacksRoom = !hasRoomToFollow(log, bytes);
    if (!fetchState.lacksRoom) return true;
    this.withoutRoom.push({ topicId: log.topicId, partition: log.partition, offset: fetchState.sent.offset });
    fetchState.pausedUntilMs = this.manager.ports.clock.monotonicMs() + (isRepeated ? NO_ROOM_RETRY_MS : PAUSE_MS);
    return false;
  }

  private onAppended(partition: Partition, from: number, to: number): void {
    const { events } = this.manager;
    if (!events.wantsTraffic) return;
    events.emit({
      kind: "replica-appended",
      topic: partition.topic,
      partition: partition.index,
      epoch: partition.leaderEpoch,
      offset: to,
      leader: this.fetcher.brokerId,
      detail: { from },
    });
  }

  /** Pauses fetching of the partition after an error. */
  pause(fetchState: PartitionFetchState, error: number): void {
    const delay = Math.min(PAUSE_MS * 2 ** Math.min(fetchState.errors, 10), this.settings.maxBackoffMs);
    fetchState.errors++;
    fetchState.pausedUntilMs = this.manager.ports.clock.monotonicMs() + delay;
    const { logger } = this.manager.ports;
    const fields = {
      topic: fetchState.partition.topic,
      partition: fetchState.partition.index,
      leader: this.fetcher.brokerId,
      error,
    };
    if (error === ErrorCode.CORRUPT_MESSAGE) logger.warn("A leader sent damaged records; retrying.", fields);
    else logger.debug("A partition could not be fetched; retrying.", fields);
  }
}
