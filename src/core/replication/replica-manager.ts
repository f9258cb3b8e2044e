import { fatal } from "../base/containment.ts";
import type { EventFeed } from "../base/events.ts";
import { DIRECTORY_LOST, type Uuid } from "../base/uuid.ts";
import { heapPart } from "../config/memory/budget.ts";
import type { MetadataDelta } from "../metadata/delta.ts";
import {
  ConfigResource,
  emptyImage,
  findTopic,
  type MetadataImage,
  NO_LEADER,
  type PartitionImage,
  parseConfigKey,
} from "../metadata/image.ts";
import type { MetadataPublisher } from "../metadata/loader.ts";
import { directoryOf } from "../metadata/partition.ts";
import { changedNotes, readNote } from "../metadata/undo-notes.ts";
import type { Ports, Timer, TimerTask, TurnTask } from "../ports/index.ts";
import { ErrorCode } from "../protocol/errors.ts";
import type { Log } from "../storage/log.ts";
import { CoordinatorAccess } from "./coordinator-access.ts";
import type { CoordinatorPort } from "./coordinator-port.ts";
import { DirectoryAssignments } from "./directory-assignments.ts";
import { ReplicaFetchers } from "./fetcher/replica-fetchers.ts";
import { FollowerContacts } from "./follower-contacts.ts";
import { shrinkIsr } from "./isr-changes.ts";
import { IsrProposals } from "./isr-proposals.ts";
import { MetadataChanges } from "./metadata-changes.ts";
import type { DirectoryMoves } from "./moves/directory-moves.ts";
import type { AppendPart } from "./operations/append-operation.ts";
import type { FetchOperation } from "./operations/fetch-operation.ts";
import { FetchSessions } from "./operations/fetch-session.ts";
import { Operations } from "./operations/operations.ts";
import type { Partition } from "./partition.ts";
import { PartitionSet } from "./partition-set.ts";
import { DamagedReplicas } from "./repair/damaged-replicas.ts";
import { HoleRepairs } from "./repair/hole-repairs.ts";
import type { ReplicaContext } from "./replica-context.ts";
import { needsReport } from "./replica-reports.ts";
import { isRackAwareSelector } from "./replica-selector.ts";
import type { ReplicationOptions } from "./replication-options.ts";
import { ReplicationThrottles } from "./throttles/replication-throttles.ts";
import type { TierManager } from "./tiers/tier-manager.ts";
import { TopicStatsTable } from "./topic-stats.ts";
import { UncleanElections } from "./unclean-elections.ts";

/**
 * Manages this broker's replicas. Creates and removes them and makes them leaders or followers as
 * the metadata requires, and serves clients and followers.
 */
export class ReplicaManager implements MetadataPublisher, ReplicaContext, TurnTask {
  readonly ports: Ports;
  readonly options: ReplicationOptions;
  readonly events: EventFeed;
  readonly nodeId: number;
  readonly rack: string | null;
  readonly interBrokerListener: string;
  readonly hasReplicaSelector: boolean;
  readonly isRackAware: boolean;
  readonly sessions: FetchSessions;
  readonly followers: FollowerContacts;
  /** Brokers whose last fetch reported a nearly full disk. */
  readonly followersLowOnSpace = new Set<number>();
  readonly throttles: ReplicationThrottles;
  readonly topicStats = new TopicStatsTable();
  /** Value of `replica.lag.time.max.ms`. */
  readonly maxLagMs: number;
  /** The last published metadata image. Partitions may not have applied all of it yet. */
  image: MetadataImage;
  isStopped = false;
  /** Tiered storage; null unless it is enabled. It must be set before `start`. */
  tiers: TierManager | null = null;
  /** Moves between log directories; null if there is only one directory. It must be set before `start`. */
  moves: DirectoryMoves | null = null;

  /** Operations that wait for replicas. */
  readonly operations: Operations;
  private readonly partitionSet = new PartitionSet();
  readonly changes: MetadataChanges;
  readonly fetchers: ReplicaFetchers;
  readonly proposals: IsrProposals;
  readonly assignments: DirectoryAssignments;
  readonly repairs: HoleRepairs;
  readonly damaged = new DamagedReplicas(this);
  readonly uncleanElections = new UncleanElections();
  readonly coordinators: CoordinatorAccess;
  private isStarted = false;
  private isFirstImageApplied = false;
  private hasNotifiedStarted = false;
  private isTurnScheduled = false;
  private hasNewReports = false;
  private readonly lagCheck: LagTimer;

  constructor(ports: Ports, options: ReplicationOptions) {
    const { config } = options;
    this.ports = ports;
    this.options = options;
    this.events = options.events;
    options.logs.context.events = this.events;
    this.nodeId = config.nodeId;
    this.rack = config.rack;
    this.interBrokerListener = config.interBrokerListenerName;
    const selector = config.optionalText("replica.selector.class");
    this.hasReplicaSelector = Boolean(selector);
    this.isRackAware = isRackAwareSelector(selector);
    this.sessions = new FetchSessions(
      ports,
      config.number("max.incremental.fetch.session.cache.slots"),
      heapPart("fetchSessions", config.memory),
    );
    this.followers = new FollowerContacts(this);
    this.throttles = new ReplicationThrottles(ports.clock, config);
    this.maxLagMs = config.number("replica.lag.time.max.ms");
    this.image = emptyImage();
    this.operations = new Operations(this);
    this.changes = new MetadataChanges(this, this.partitionSet);
    this.fetchers = new ReplicaFetchers(this);
    this.proposals = new IsrProposals(this);
    this.assignments = new DirectoryAssignments(this);
    this.repairs = new HoleRepairs(this);
    this.coordinators = new CoordinatorAccess(this);
    this.lagCheck = new LagTimer(this);
  }

  /**
   * Opens, creates and sets aside logs according to the image, then starts leading and following.
   * Call this method once, when the logs are loaded and the metadata contains this broker's
   * registration. Until then, `onMetadata` does nothing. `hooks.onStarted` is called when startup
   * is complete.
   */
  start(image: MetadataImage): void {
    this.isStarted = true;
    this.image = image;
    this.throttles.updateRates(image);
    this.changes.applyAll(image);
    this.lagCheck.schedule();
  }

  /** Applies metadata changes in order: small ones immediately, large ones over several turns. */
  onMetadata(delta: MetadataDelta, image: MetadataImage): void {
    if (!this.isStarted || this.isStopped) return;
    this.image = image;
    const configured = delta.configsChanged.size > 0 ? this.onConfigsChanged(delta) : [];
    this.changes.apply(delta);
    if (configured.length > 0) this.changes.whenApplied(() => this.lowerMinIsrs(configured));
    if (delta.brokersChanged.size > 0) {
      this.fetchers.onBrokersChanged(delta.brokersChanged, image);
      for (const partition of this.partitionSet.all()) if (partition.isLeader) partition.onBrokersChanged();
    }
    this.fetchers.closeIdle();
  }

  /**
   * Calls `task` once the partitions have applied all metadata received so far, often immediately.
   */
  whenMetadataApplied(task: () => void): void {
    this.changes.whenApplied(task);
  }

  onFirstImageApplied(): void {
    this.isFirstImageApplied = true;
    this.onAssigned();
  }

  /**
   * Called when the controller has recorded the replicas' directories or the damage to their logs.
   */
  onAssigned(): void {
    if (this.hasNotifiedStarted || !this.isFirstImageApplied || this.assignments.hasUnreportedLoss) return;
    this.hasNotifiedStarted = true;
    this.moves?.onStarted();
    this.options.hooks.onStarted?.();
  }

  /** Applies changed configs, and returns the partitions that they affect. */
  private onConfigsChanged(delta: MetadataDelta): Partition[] {
    this.throttles.updateRates(this.image);
    if (changedNotes(delta).length > 0)
      for (const each of this.partitionSet.all()) if (each.isRestoring) this.configure(each);
    const affected = [...delta.configsChanged].flatMap((key) => {
      const { type, name } = parseConfigKey(key);
      if (type === ConfigResource.topic) return this.partitionSet.ofTopic(name).filter((each) => each !== undefined);
      const isDefault = type === ConfigResource.broker && (name === "" || name === String(this.nodeId));
      return isDefault ? this.partitionSet.all() : [];
    });
    for (const partition of affected) this.configure(partition);
    return affected;
  }

  /** A lower minimum waits for the partitions' changes, because a replaced leader would commit with its old ISR. */
  private lowerMinIsrs(partitions: readonly Partition[]): void {
    for (const partition of partitions) {
      partition.minInsyncReplicas = this.options.topics.valuesOf(partition.topic, this.image).minInsyncReplicas;
      partition.advanceHighWatermark();
    }
  }

  configure(partition: Partition): void {
    try {
      this.applyConfigs(partition);
    } catch (error) {
      throw fatal(error, { job: "configuration", topic: partition.topic, partition: partition.index });
    }
  }

  private applyConfigs(partition: Partition): void {
    // A deleted topic loses its configs before its replicas are removed.
    if (partition.leaderEpoch >= 0 && !this.image.topics.byId.has(partition.topicId)) return;
    const values = this.options.topics.valuesOf(partition.topic, this.image);
    const notes = this.image.configs.byResource;
    partition.isRestoring = readNote(notes, "restoring", partition.topicId) !== null;
    partition.minInsyncReplicas = Math.max(partition.minInsyncReplicas, values.minInsyncReplicas);
    partition.isLeaderThrottled = this.throttles.appliesTo("leader", partition.topic, partition.index, this.image);
    partition.isFollowerThrottled = this.throttles.appliesTo("follower", partition.topic, partition.index, this.image);
    if (partition.log !== null) {
      partition.log.updateConfig(values.log);
      const [, end = 0] = readNote(notes, "restored", partition.topicId)?.ranges[partition.index] ?? [];
      partition.log.producers.restoredEndOffset = end;
    }
    this.tiers?.configure(partition);
    partition.onLocalEndMoved();
  }

  /**
   * Stops fetching, leading and responding. Operations in progress fail with
   * NOT_LEADER_OR_FOLLOWER. Logs stay open.
   */
  stop(): void {
    if (this.isStopped) return;
    this.isStopped = true;
    this.changes.stop();
    this.fetchers.stop();
    this.proposals.stop();
    this.assignments.stop();
    this.repairs.stop();
    this.tiers?.stop();
    this.moves?.stop();
    this.lagCheck.stop();
    this.followers.stop();
    for (const partition of this.partitionSet.all()) {
      partition.stopLeading(ErrorCode.NOT_LEADER_OR_FOLLOWER);
      if (partition.log !== null) partition.log.setListener(null);
    }
    this.operations.stop();
  }

  /**
   * Returns the partitions with a replica on this broker. The array is replaced whenever the set
   * changes.
   */
  partitions(): readonly Partition[] {
    return this.partitionSet.all();
  }

  partitionsOf(topic: string): readonly (Partition | undefined)[] {
    return this.partitionSet.ofTopic(topic);
  }

  partition(topic: string, index: number): Partition | null {
    return this.partitionSet.find(topic, index);
  }

  partitionById(topicId: Uuid, index: number): Partition | null {
    return this.partitionSet.findById(topicId, index);
  }

  /**
   * Returns the replica for one part of a request, by topic id if the part has one and otherwise by
   * name.
   */
  partitionOf({ topic, topicId, index }: Pick<AppendPart, "topic" | "topicId" | "index">): Partition | null {
    return topicId !== "" ? this.partitionById(topicId, index) : this.partition(topic, index);
  }

  /**
   * Returns the error for a partition without a replica on this broker. The topic is given by id or
   * by name.
   */
  missingReplicaError(topic: string, topicId: Uuid, index: number): number {
    const found = findTopic(this.image.topics, topic, topicId);
    if (found === undefined) {
      return topicId !== "" ? ErrorCode.UNKNOWN_TOPIC_ID : ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
    }
    if (found.partitions[index] === undefined) return ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
    return ErrorCode.NOT_LEADER_OR_FOLLOWER;
  }

  /**
   * Whether `effectiveLeader` may return a leader other than the one in the metadata. Callers with
   * many partitions check this once.
   */
  get mayReportOtherLeaders(): boolean {
    return this.followers.isIsolated || !this.options.hasController();
  }

  /**
   * Returns the leader to report to clients, normally the one in the metadata. While no controller
   * is available, returns this broker if it serves reads for a dead leader, or `NO_LEADER` if this
   * broker is the leader but may have been replaced.
   */
  effectiveLeader(topicId: Uuid, image: PartitionImage): number {
    if (image.leader === this.nodeId ? !this.followers.isIsolated : this.options.hasController()) return image.leader;
    const partition = this.partitionSet.findById(topicId, image.index);
    if (image.leader === this.nodeId) {
      return partition?.isLeader === true && this.followers.mustRedirect(partition) ? NO_LEADER : image.leader;
    }
    return partition !== null && this.servesInsteadOfLeader(partition) ? this.nodeId : image.leader;
  }

  /**
   * Returns whether this in-sync replica serves reads in place of a dead leader that no controller
   * can replace. Such reads stop at the replica's own high watermark.
   */
  servesInsteadOfLeader(partition: Partition): boolean {
    const { fetchState } = partition;
    if (fetchState === null || !fetchState.fetcher.isRefused || this.options.hasController()) return false;
    // The refusal may come from a firewall, behind which the leader and the quorum go on.
    if (this.followers.isIsolated) return false;
    return partition.isr.includes(this.nodeId) && partition.isUsable && partition.log?.damage === null;
  }

  get coordinatorPort(): CoordinatorPort {
    return this.coordinators;
  }

  /**
   * Returns the monotonic time. Event loop stalls are excluded, because requests that arrived
   * during a stall may still be unread in the sockets.
   */
  activeMs(): number {
    return this.ports.clock.monotonicMs() - this.ports.loop.stalledMs();
  }

  /** Highest Fetch version that all brokers of this cluster support. */
  get fetchVersion(): number {
    const level = this.image.features.metadataVersion;
    return level >= 27 ? 18 : level >= 21 ? 17 : level >= 19 ? 16 : 15;
  }

  // --- appends

  /** Adds the partition's current leader, if known, to an error. */
  addCurrentLeader(part: {
    readonly topic: string;
    readonly topicId: Uuid;
    readonly index: number;
    leaderId: number;
    leaderEpoch: number;
  }): void {
    const image = findTopic(this.image.topics, part.topic, part.topicId)?.partitions[part.index];
    if (image === undefined) return;
    part.leaderId = image.leader;
    part.leaderEpoch = image.leaderEpoch;
  }

  // --- fetches

  /**
   * Starts a fetch. `operation.onFetched` is called on completion, either during this call or in a
   * later turn.
   */
  fetch(operation: FetchOperation): void {
    operation.begin(this);
  }

  // --- end of turn: respond to the operations that have completed

  atTurnEnd(): void {
    if (this.isTurnScheduled) return;
    this.isTurnScheduled = true;
    this.ports.loop.atTurnEnd(this);
  }

  onTurnEnd(): void {
    this.isTurnScheduled = false;
    this.operations.onTurnEnd();
    this.coordinators.deliver();
    if (!this.hasNewReports) return;
    this.hasNewReports = false;
    if (this.hasNotifiedStarted) this.options.hooks.onReportsChanged?.();
  }

  // --- called by partitions and their fetchers

  onOffline(partition: Partition): void {
    this.onChanged(partition);
    this.operations.onLogProgress();
  }

  /**
   * Reports a damaged log to the controller. The controller must elect another leader, and must not
   * consider this replica in sync until its data has been fetched again.
   */
  onDamaged(partition: Partition): void {
    this.onChanged(partition);
  }

  /** Adjusts fetching and the replica's directory after a change in the metadata or in the damage. */
  onChanged(partition: Partition): void {
    this.fetchers.assignFetcher(partition);
    const { log, image } = partition;
    if (log === null) this.moves?.onWithoutLog(partition);
    if (log === null || this.repairs.isAcceptingLoss(partition)) return;
    this.damaged.clearIfRefetched(partition, log);
    const wanted = log.damage === null ? (this.moves?.wantedDirectory(partition) ?? log.directoryId) : DIRECTORY_LOST;
    if (directoryOf(image, this.nodeId) !== wanted || this.assignments.isPending(partition))
      this.assignments.assign(partition, wanted);
    if (image.leader !== NO_LEADER || !needsReport(partition)) return;
    this.hasNewReports = true;
    this.atTurnEnd();
  }

  onTruncated(partition: Partition, log: Log): void {
    const { topic, index, leaderEpoch: epoch, leaderId: leader } = partition;
    const offset = log.appendEndOffset;
    this.ports.logger.info("A log was truncated to match its leader.", {
      topic,
      partition: index,
      offset,
      epoch,
      leader,
    });
    if (this.events.active) this.events.emit({ kind: "truncated", topic, partition: index, offset, epoch, leader });
  }

  onCaughtUp(partition: Partition, log: Log): void {
    this.uncleanElections.onCaughtUp(partition);
    if (!this.events.active) return;
    const { topic, index, leaderEpoch: epoch, leaderId: leader } = partition;
    this.events.emit({ kind: "caught-up", topic, partition: index, offset: log.appendEndOffset, epoch, leader });
  }

  /** Removes followers from the ISR if they have lagged for too long. Called by a timer. */
  removeLaggingFollowers(): void {
    const now = this.activeMs();
    for (const partition of this.partitionSet.all()) {
      if (!partition.isLeader) continue;
      shrinkIsr(partition, now);
      // The high watermark no longer waits for a follower that is slow to join.
      partition.advanceHighWatermark();
    }
  }
}

class LagTimer implements TimerTask {
  private readonly manager: ReplicaManager;
  private timer: Timer | null = null;

  constructor(manager: ReplicaManager) {
    this.manager = manager;
  }

  schedule(): void {
    this.timer = this.manager.ports.timers.schedule(Math.max(1, this.manager.maxLagMs / 2), this);
  }

  stop(): void {
    this.timer?.cancel();
    this.timer = null;
  }

  onTimer(): void {
    this.manager.removeLaggingFollowers();
    this.schedule();
  }
}
