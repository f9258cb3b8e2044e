import { assert } from "../base/assert.ts";
import { fatal } from "../base/containment.ts";
import type { Uuid } from "../base/uuid.ts";
import { type LeaderRecoveryState, NO_LEADER, type PartitionImage, RECOVERED, RECOVERING } from "../metadata/image.ts";
import type { DiskError } from "../ports/index.ts";
import { ErrorCode } from "../protocol/errors.ts";
import { NOTHING_RELEASED, type TombstoneAgreement } from "../storage/compaction/tombstone-waits.ts";
import type { Log } from "../storage/log.ts";
import type { LogDamage, LogListener } from "../storage/log-listener.ts";
import { CompactedCopy } from "./fetcher/compacted-copy.ts";
import { expandIsr, isAboutToJoin } from "./isr-changes.ts";
import { IsrProposal } from "./isr-proposal.ts";
import { AppendStreak } from "./operations/append-streak.ts";
import {
  AppendWaits,
  type DeleteWait,
  type FetcherPart,
  type FollowerFetch,
  type FollowerPart,
  type SessionPart,
  type WaitingFetch,
} from "./partition-waits.ts";
import { RemoteReplica } from "./remote-replica.ts";
import type { ReplicaContext } from "./replica-context.ts";
import { mustResign, nextHighWatermark } from "./replica-rules.ts";
import { assertSynced } from "./synced-check.ts";
import { agreementOf } from "./tombstone-agreement.ts";
import type { TopicStats, TopicStatsTable } from "./topic-stats.ts";

/** The part of `ReplicaManager` that a partition uses. */
export interface PartitionOwner extends ReplicaContext {
  readonly topicStats: TopicStatsTable;
  /** Value of `replica.lag.time.max.ms`. */
  readonly maxLagMs: number;
  /** Whether `replica.selector.class` is set, so that consumers may be sent to followers. */
  readonly hasReplicaSelector: boolean;
  readonly followersLowOnSpace: ReadonlySet<number>;
  readonly followers: {
    readonly isIsolated: boolean;
    monitor(brokerId: number): void;
    isSilent(brokerId: number): boolean;
    mustStepDown(partition: Partition): boolean;
    mustRedirect(partition: Partition): boolean;
  };
  readonly operations: { wake(fetch: WaitingFetch): void; onLogProgress(): void };
  readonly proposals: { add(proposal: IsrProposal): void };
  readonly coordinators: {
    onLeading(partition: Partition): void;
    onStoppedLeading(partition: Partition): void;
    onHighWatermark(partition: Partition): void;
  };
  onOffline(partition: Partition): void;
  readonly repairs: { add(partition: Partition): void };
  onDamaged(partition: Partition): void;
}

/**
 * A partition with a replica on this broker (Kafka: Partition). The replica is normally the leader
 * or a follower. It is neither if there is no leader, if its directory is offline, or if it was
 * elected although its log is damaged. On the leader, the high watermark never exceeds
 * `localEndOffset` or the reported end offset of any follower in the maximal ISR. Followers may be
 * ahead of the leader's `localEndOffset`.
 */
export class Partition implements LogListener {
  readonly topic: string;
  readonly topicId: Uuid;
  readonly index: number;
  readonly stats: TopicStats;
  /** The partition's log; null while its data directory is offline. */
  log: Log | null = null;
  /** The partition's state in the metadata. */
  image: PartitionImage;
  isLeader = false;
  leaderId: number = NO_LEADER;
  leaderEpoch = -1;
  partitionEpoch = -1;
  /** Whether the replica was moved away or the topic was deleted. */
  isRemoved = false;
  /** Whether `holdfast undo` is still filling the topic, so that clients must not use it. */
  isRestoring = false;

  /** Start offset of the current leader epoch. Only set on the leader. */
  epochStartOffset = 0;
  /** `activeMs` since which the leader's oldest uncommitted records have waited without any commit. */
  progressMs = 0;
  /** The committed ISR. */
  isr: readonly number[];
  recoveryState: LeaderRecoveryState = RECOVERED;
  /** Requested ISR change that has no result yet; null if there is none. */
  proposal: IsrProposal | null = null;
  /** Earliest time at which a leader without disk space asks for a successor again, in ms. */
  nextHandoverMs = 0;
  /** The leader's view of the other replicas. Empty if this broker is not the leader. */
  replicas: readonly RemoteReplica[] = [];
  /** `min.insync.replicas` of the topic. */
  minInsyncReplicas = 1;
  /** Whether this replica's traffic counts against a replication throttle while it has that role. */
  isLeaderThrottled = false;
  isFollowerThrottled = false;

  /** Damage that forced the log's truncation, kept until the data is refetched; null if none. */
  truncatedDamage: LogDamage | null = null;
  readonly compactedCopy = new CompactedCopy();
  lastAgreement: TombstoneAgreement | null = NOTHING_RELEASED;
  /** Whether the last report to the controller said that the log is damaged. */
  hasReportedDamage = false;
  /** Whether this replica has shared the ISR with another since the broker started. */
  private isConfirmed = false;
  /** The partition's entry in the fetcher; null if this broker does not follow a leader. */
  fetchState: FetcherPart | null = null;
  /** Batches with acks=all that are not committed yet. */
  readonly commitWaits = new AppendWaits();
  /** Batches with acks=1 that the leader has yet to write (or sync, if `ack.after=fsync`). */
  readonly writeWaits = new AppendWaits();
  readonly deleteWaits: DeleteWait[] = [];
  readonly streak = new AppendStreak();
  /** Monotonic time until which the partition counts as written in bulk (see `BulkWrites`), in ms. */
  bulkUntilMs = 0;
  /** Waiting fetches without a fetch session. */
  readonly followerFetches: FollowerFetch[] = [];
  readonly consumerFetches: WaitingFetch[] = [];
  /** Entries in fetch sessions, updated even while no fetch is waiting. */
  readonly followerParts: FollowerPart[] = [];
  readonly consumerParts: SessionPart[] = [];
  /** Whether the coordinator will be notified of the high watermark at the end of this turn. */
  hasPendingNotice = false;
  readonly manager: PartitionOwner;

  constructor(manager: PartitionOwner, topic: string, topicId: Uuid, image: PartitionImage) {
    this.manager = manager;
    this.topic = topic;
    this.topicId = topicId;
    this.index = image.index;
    this.stats = manager.topicStats.of(topic);
    this.image = image;
    this.isr = image.isr;
  }

  get highWatermark(): number {
    return this.log?.highWatermark ?? 0;
  }

  /** The current ISR, plus any replicas that a pending proposal adds. */
  get maximalIsr(): readonly number[] {
    return this.proposal?.maximalIsr ?? this.isr;
  }

  /** The lower of `min.insync.replicas` and the number of replicas. */
  get effectiveMinIsr(): number {
    return Math.min(this.minInsyncReplicas, this.image.replicas.length);
  }

  /** End offset of the records that this replica has written (or synced, if `ack.after=fsync`). */
  get localEndOffset(): number {
    const log = this.log;
    if (log === null) return 0;
    return log.flushAfterWrite ? log.durableOffset : log.logEndOffset;
  }

  /** Whether the log is available for reads and appends. */
  get isUsable(): boolean {
    return this.log !== null && this.log.failure === null;
  }

  replica(brokerId: number): RemoteReplica | null {
    for (const replica of this.replicas) if (replica.brokerId === brokerId) return replica;
    return null;
  }

  /**
   * Marks an error that has interrupted a change of this replica, so that it stops the node. Every change that a request
   * or another job can cause must pass its errors through here, because that job would contain them.
   */
  broken(error: unknown, job: string): Error {
    return fatal(error, { job, topic: this.topic, partition: this.index });
  }

  /** Applies the partition's state from the metadata, unless it is older than the known state. */
  update(image: PartitionImage): void {
    if (image.leaderEpoch < this.leaderEpoch) return;
    if (image.leaderEpoch === this.leaderEpoch && image.partitionEpoch < this.partitionEpoch) return;
    const isNewEpoch = image.leaderEpoch !== this.leaderEpoch;
    // Applying a known state again would drop a newer proposal.
    const isKnown = !isNewEpoch && image.partitionEpoch === this.partitionEpoch;
    this.image = image;
    if (isNewEpoch) this.lastAgreement = NOTHING_RELEASED;
    this.leaderId = image.leader;
    this.leaderEpoch = image.leaderEpoch;
    this.partitionEpoch = image.partitionEpoch;
    if (!isKnown) this.setIsr(image.isr, image.leaderRecoveryState);
    const log = this.log;
    const isElected = image.leader === this.manager.nodeId;
    if (!isElected || log === null || log.failure !== null || log.damage !== null || log.remote?.mayLead() === false) {
      this.stopLeading(ErrorCode.NOT_LEADER_OR_FOLLOWER);
      if (isNewEpoch) this.wakeAll();
      return;
    }
    if (!this.isLeader || isNewEpoch) this.startLeading(log);
    else this.setReplicas(false);
    this.advanceHighWatermark();
    if (isNewEpoch) this.wakeAll();
    if (this.recoveryState === RECOVERING && this.proposal === null) {
      // Recovery was completed when the log was opened. The ISR must not grow until the controller
      // has been notified of the recovery.
      this.propose(this.isr, this.isr, "recovered");
    }
  }

  private startLeading(log: Log): void {
    assert(!this.isRemoved, "a removed replica must not lead");
    this.isLeader = true;
    log.startEpoch(this.leaderEpoch);
    log.offsets.gaps.truncateTo(log.appendEndOffset);
    const start = log.epochs.startOffsetOf(this.leaderEpoch);
    this.epochStartOffset = start < 0 ? log.appendEndOffset : start;
    this.progressMs = this.manager.activeMs();
    this.setReplicas(true);
    this.manager.coordinators.onLeading(this);
  }

  private setReplicas(isNewEpoch: boolean): void {
    const now = this.manager.activeMs();
    const replicas: RemoteReplica[] = [];
    for (const id of this.image.replicas) {
      if (id === this.manager.nodeId) continue;
      let replica = this.replica(id);
      if (replica === null || isNewEpoch) {
        replica ??= new RemoteReplica(id);
        replica.reset(now, this.isr.includes(id));
        this.manager.followers.monitor(id);
      }
      replicas.push(replica);
    }
    this.replicas = replicas;
    this.markMaximalIsr();
  }

  /** Stops acting as leader. Fails the waiting appends and DeleteRecords requests with `error`. */
  stopLeading(error: number): void {
    if (!this.isLeader) return;
    this.isLeader = false;
    this.proposal = null;
    this.replicas = [];
    try {
      this.failAppends(error);
      for (const wait of this.deleteWaits.splice(0)) wait.finish(error);
      this.manager.coordinators.onStoppedLeading(this);
      this.wakeAll();
    } catch (error) {
      throw this.broken(error, "resignation");
    }
  }

  /** Fails all waiting appends with `error`. */
  failAppends(error: number): void {
    this.commitWaits.fail(error);
    this.writeWaits.fail(error);
  }

  /** Stops all use of the replica, because this broker no longer hosts it. */
  remove(): void {
    this.isRemoved = true;
    this.stopLeading(ErrorCode.NOT_LEADER_OR_FOLLOWER);
    if (this.log !== null) this.log.setListener(null);
    this.wakeAll();
  }

  // --- the ISR

  private setIsr(isr: readonly number[], recoveryState: LeaderRecoveryState): void {
    const now = this.manager.activeMs();
    // A follower that leaves the ISR must catch up again before it can rejoin.
    for (const replica of this.replicas)
      if (this.isr.includes(replica.brokerId) && !isr.includes(replica.brokerId)) replica.reset(now, false);
    if (isr.includes(this.manager.nodeId)) {
      // A new process enters the ISR only after it has caught up or won a comparison.
      if (this.log !== null) this.log.setUnverified(false);
      if (isr.length > 1) this.isConfirmed = true;
    }
    this.isr = isr;
    this.recoveryState = recoveryState;
    this.proposal = null;
    this.markMaximalIsr();
  }

  /** Drops the ISR proposal after the controller has changed nothing. */
  dropProposal(): void {
    this.proposal = null;
    this.markMaximalIsr();
  }

  private markMaximalIsr(): void {
    const maximal = this.maximalIsr;
    for (const replica of this.replicas) replica.inMaximalIsr = maximal.includes(replica.brokerId);
    // Each fetch from a follower outside the ISR must check whether that follower can join.
    for (const part of this.followerParts) if (part.replica?.inMaximalIsr === false) part.markStale();
  }

  /** Requests an ISR change. Until the controller responds, the high watermark waits for all replicas in `maximal`. */
  propose(isr: readonly number[], maximal: readonly number[], cause: string, successor: number = NO_LEADER): void {
    try {
      assert(this.isLeader && this.proposal === null, "only a leader proposes an ISR, and only one at a time");
      this.proposal = new IsrProposal(this, isr, maximal, successor);
      this.markMaximalIsr();
      this.manager.proposals.add(this.proposal);
    } catch (error) {
      throw this.broken(error, "ISR change");
    }
    const { events } = this.manager;
    if (events.active) {
      const { topic, index: partition, leaderEpoch: epoch } = this;
      const detail = { proposed: true };
      events.emit({ kind: "isr", topic, partition, epoch, leader: this.manager.nodeId, isr, cause, detail });
    }
  }

  // --- follower fetches

  /**
   * Called when a follower reports its offset in a different fetch session than before. This may be
   * a delayed fetch from a broken connection, so the partition's other sessions are checked again.
   */
  onFetchPartChanged(part: FollowerPart, replica: RemoteReplica): void {
    replica.lastFetchPart = part;
    for (const other of this.followerParts) if (other !== part && other.replica === replica) other.markStale();
  }

  /**
   * Called when a follower reports that it has all records below `offset`, in a fetch or a notice.
   * The offset has already been checked against the log and its epochs.
   */
  onFollowerFetch(replica: RemoteReplica, offset: number, logStartOffset: number, brokerEpoch: number): void {
    const log = this.log as Log;
    const before = replica.endOffset;
    const startBefore = replica.logStartOffset;
    try {
      replica.onFetch(offset, logStartOffset, brokerEpoch, log.appendEndOffset, this.manager.activeMs());
      if (!replica.inMaximalIsr) expandIsr(this, replica, log);
      if (offset !== before) {
        const { events } = this.manager;
        if (events.wantsTraffic) {
          const { topic, index: partition, leaderEpoch: epoch } = this;
          events.emit({ kind: "replica-fetched", topic, partition, epoch, offset, peer: replica.brokerId });
        }
        this.advanceHighWatermark();
      }
      if (startBefore !== logStartOffset) this.completeDeletes();
    } catch (error) {
      throw this.broken(error, "replication");
    }
  }

  /**
   * Called when a follower has committed records up to `committedEnd` that differ from this leader's
   * after `matchingEnd`. After an unclean election that is expected, and the follower is in neither
   * the ISR nor the ELR. Otherwise this log has lost records unnoticed, so the broker resigns.
   * Returns whether it has.
   */
  resignsFor(witnessId: number, committedEnd: number, matchingEnd: number): boolean {
    if (!mustResign({ isr: this.isr, elr: this.image.elr }, witnessId, this.isConfirmed)) return false;
    const detail = `broker ${witnessId} has committed records up to offset ${committedEnd} that this log lacks`;
    try {
      this.log?.markDamaged({ offset: matchingEnd, reason: "missing bytes", expectedEnd: committedEnd, detail });
    } catch (error) {
      throw this.broken(error, "resignation");
    }
    return true;
  }

  // --- the high watermark

  /** Advances the high watermark if possible, and completes the operations that were waiting for that. */
  advanceHighWatermark(): void {
    const log = this.log;
    if (!this.isLeader || log === null) return;
    try {
      const offset = nextHighWatermark(this);
      if (offset === log.highWatermark) return;
      assert(log.damage === null, "a damaged log must not commit records");
      assertSynced(this, offset);
      log.setHighWatermark(offset);
      this.onHighWatermarkMoved(offset);
    } catch (error) {
      throw this.broken(error, "commit");
    }
  }

  isJoining(replica: RemoteReplica): boolean {
    return isAboutToJoin(this, replica, this.log as Log);
  }

  private onHighWatermarkMoved(offset: number): void {
    this.progressMs = this.manager.activeMs();
    this.reportHighWatermark(offset);
    this.commitWaits.completeTo(offset, ErrorCode.NONE);
    this.wakeConsumers();
    this.completeFollowerFetches(this.streak.highWatermarkWaitMs);
    this.manager.coordinators.onHighWatermark(this);
  }

  private reportHighWatermark(offset: number): void {
    const { events } = this.manager;
    if (!events.wantsTraffic) return;
    const { topic, index: partition, leaderEpoch: epoch, leaderId: leader } = this;
    events.emit({ kind: "high-watermark", topic, partition, epoch, offset, hw: offset, leader });
  }

  /**
   * Completes waiting follower fetches even without data, so that the followers learn the new high
   * watermark or log start offset within `ms`, or by default in this turn.
   */
  completeFollowerFetches(ms = 0): void {
    for (const fetch of this.followerFetches) fetch.completeWithin(ms);
    for (const part of this.followerParts) {
      part.markStale();
      part.watched?.operation?.completeWithin(ms);
    }
  }

  /**
   * Adopts the leader's high watermark on a follower, capped at the follower's log end offset. Call
   * this only if the log matches the leader's.
   */
  followHighWatermark(offset: number): void {
    assert(!this.isLeader, "a leader must not take its high watermark from another replica");
    const log = this.log as Log;
    const bounded = Math.min(offset, log.appendEndOffset);
    if (bounded <= log.highWatermark) return;
    log.setHighWatermark(bounded);
    this.reportHighWatermark(bounded);
    this.wakeConsumers();
  }

  /** Whether this broker may act as leader; false if it may have been replaced. */
  get isActiveLeader(): boolean {
    return this.isLeader && !this.manager.followers.mustStepDown(this);
  }

  /** Like `isActiveLeader`, but stays true for requests in progress while this broker is in doubt after a stall. */
  get isServingLeader(): boolean {
    return this.isLeader && !this.manager.followers.mustRedirect(this);
  }

  // --- appends

  /** Called after an append in memory. Waiting fetches complete at the end of the turn. */
  onAppended(offset: number, records: number, bytes: number): void {
    const { manager, stats } = this;
    stats.recordsIn += records;
    stats.bytesIn += bytes;
    if (offset <= this.highWatermark) this.progressMs = manager.activeMs();
    if (!manager.hasReplicaSelector) this.streak.onAppended(manager.ports.clock.monotonicMs());
    if (manager.events.wantsTraffic) {
      const { topic, index: partition, leaderEpoch: epoch } = this;
      manager.events.emit({ kind: "appended", topic, partition, epoch, offset, detail: { records, bytes } });
    }
    for (const fetch of this.followerFetches) manager.operations.wake(fetch);
    for (const part of this.followerParts) {
      part.onAppended(offset);
      this.wakeSession(part);
    }
  }

  wakeConsumers(): void {
    for (const fetch of this.consumerFetches) this.manager.operations.wake(fetch);
    for (const part of this.consumerParts) {
      part.markStale();
      this.wakeSession(part);
    }
  }

  private wakeSession(part: SessionPart): void {
    const operation = part.watched?.operation ?? null;
    if (operation !== null) this.manager.operations.wake(operation);
  }

  // --- DeleteRecords

  /** The lowest log start offset of all live replicas. */
  get lowWatermark(): number {
    let low = this.log?.logStartOffset ?? -1;
    for (const replica of this.replicas) {
      if (this.manager.image.cluster.brokers.get(replica.brokerId)?.fenced === false) {
        low = Math.min(low, replica.logStartOffset);
      }
    }
    return low;
  }

  /**
   * Called when a broker was fenced, unfenced, registered or removed. A fenced follower cannot join
   * the ISR, so the high watermark no longer waits for it.
   */
  onBrokersChanged(): void {
    this.advanceHighWatermark();
    this.completeDeletes();
  }

  /** Completes DeleteRecords requests. Called when brokers, replicas or start offsets change. */
  completeDeletes(): void {
    if (this.deleteWaits.length === 0) return;
    // `holdfast.ack.after` may have changed since the request.
    this.log?.saveStart();
    const low = Math.min(this.lowWatermark, this.log?.durableStartOffset ?? -1);
    for (const wait of this.deleteWaits.filter((one) => one.offset <= low)) {
      this.deleteWaits.splice(this.deleteWaits.indexOf(wait), 1);
      wait.finish(ErrorCode.NONE);
    }
  }

  // --- called by the log

  onLogWritten(isJournaled: boolean): void {
    if (!this.log?.flushAfterWrite) this.onLocalEndMoved();
    else if (isJournaled) this.fetchState?.fetcher.onJournaling(this.fetchState);
    this.manager.operations.onLogProgress();
  }

  onLogFlushed(): void {
    if (this.log?.flushAfterWrite) this.onLocalEndMoved();
  }

  onLogStartMoved(): void {
    for (const part of [...this.followerParts, ...this.consumerParts]) part.markStale();
    this.fetchState?.fetcher.markStale(this.fetchState);
  }

  onLogStartSaved(): void {
    this.completeDeletes();
  }

  /** Called when `localEndOffset`, `holdfast.ack.after` or `min.insync.replicas` changes. */
  onLocalEndMoved(): void {
    if (this.log === null) return;
    assertSynced(this, this.localEndOffset);
    if (this.isLeader) {
      this.writeWaits.completeTo(this.localEndOffset, ErrorCode.NONE);
      this.advanceHighWatermark();
    } else if (this.fetchState !== null) {
      this.fetchState.fetcher.onWritten(this.fetchState);
    }
  }

  /**
   * Takes the partition offline. This broker stops leading before any response is sent, because
   * records that only followers have written must not be acknowledged.
   */
  onLogFailed(error: DiskError): void {
    this.manager.ports.logger.error("A partition is offline because its log failed.", {
      topic: this.topic,
      partition: this.index,
      error: error.message,
    });
    this.stopLeading(ErrorCode.KAFKA_STORAGE_ERROR);
    this.log = null;
    try {
      this.manager.onOffline(this);
      this.wakeAll();
    } catch (error) {
      throw this.broken(error, "resignation");
    }
  }

  onLogDamaged(): void {
    this.stopLeading(ErrorCode.NOT_LEADER_OR_FOLLOWER);
    try {
      this.fetchState?.fetcher.markStale(this.fetchState);
      this.manager.onDamaged(this);
      this.wakeAll();
    } catch (error) {
      throw this.broken(error, "resignation");
    }
  }

  onLogHole(): void {
    this.manager.repairs.add(this);
    this.onCleaningChanged();
  }

  onCleaningChanged(): void {
    for (const part of this.followerParts) part.markStale();
    this.fetchState?.fetcher.markStale(this.fetchState);
  }

  tombstoneAgreement(): TombstoneAgreement {
    return this.log === null ? NOTHING_RELEASED : agreementOf(this, this.log);
  }

  private wakeAll(): void {
    for (const fetch of this.followerFetches) this.manager.operations.wake(fetch);
    for (const part of this.followerParts) {
      part.markStale();
      this.wakeSession(part);
    }
    this.wakeConsumers();
  }
}
