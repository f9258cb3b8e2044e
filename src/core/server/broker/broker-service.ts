import { awakeMs } from "../../base/awake-time.ts";
import type { EventFeed } from "../../base/events.ts";
import type { Uuid } from "../../base/uuid.ts";
import type { ControllerChannel } from "../../client/controller-channel.ts";
import { heapPartScale } from "../../config/memory/budget.ts";
import type { ListenerConfig, NodeConfig } from "../../config/node-config.ts";
import type { Coordinator } from "../../coordinator/coordinator.ts";
import { GroupCoordinator } from "../../groups/group-coordinator.ts";
import { GROUP_TYPES } from "../../groups/group-types.ts";
import type { ReplicaReport } from "../../metadata/controller/replica-evidence.ts";
import type { MetadataDelta } from "../../metadata/delta.ts";
import { ConfigResource, type MetadataImage } from "../../metadata/image.ts";
import { ImageConfigs } from "../../metadata/image-configs.ts";
import type { MetadataLoader, MetadataPublisher } from "../../metadata/loader.ts";
import type { Ports, Timer, TimerTask } from "../../ports/index.ts";
import type { RaftNode } from "../../raft/raft-node.ts";
import { openMoves } from "../../replication/moves/directory-moves.ts";
import type { Partition } from "../../replication/partition.ts";
import { ReplicaManager } from "../../replication/replica-manager.ts";
import { replicaReports } from "../../replication/replica-reports.ts";
import type { CreateTopic } from "../../shares/dead-letters/topics.ts";
import { Shares } from "../../shares/shares.ts";
import type { LoadCompletion, LogDirectoryInfo, LogManager } from "../../storage/log-manager.ts";
import { countRemovable } from "../../storage/segment-lifecycle.ts";
import { Transactions } from "../../transactions/transactions.ts";
import { NotedRules } from "../../undo/keeping-rules.ts";
import { Undo } from "../../undo/undo.ts";
import { GroupWatch } from "../applications/group-watch.ts";
import { WatchedLogs } from "../applications/watched-logs.ts";
import { RoomReporter } from "../state/room-report.ts";
import type { StateGuard } from "../state/state-guard.ts";
import { Adoption } from "./adoption.ts";
import { admitBatch } from "./batch-admission.ts";
import { BrokerLifecycle, type LifecycleHost } from "./broker-lifecycle.ts";
import type { ProducerIdPool } from "./producer-id-pool.ts";
import { RetentionAgreement } from "./retention-agreement.ts";
import { findRemoteIndexCache, openTiers, tieredTopicsProblem } from "./tiered-topics.ts";

/**
 * Time limits for a controlled shutdown, in ms. The shorter limit applies while no controller
 * responds.
 */
const SHUTDOWN_MS = 8000;
const SHUTDOWN_WITHOUT_CONTROLLER_MS = 1000;
/** Time for which skipped time waits for the other brokers, in ms, not counting stalls. Without them, nothing expires. */
const AGREEMENT_WAIT_MS = 10_000;

export interface BrokerServiceHost {
  /** Called when clients can be served, once the logs are loaded and metadata is applied. */
  onServing(): void;
  /** Called once, when the broker's own metadata shows that it is unfenced. */
  onReady(): void;
  /** Called each time a broker that leads partitions refuses a connection. */
  onPeerRefused(brokerId: number): void;
  /** Called when the broker no longer leads any partitions, or moving leadership takes too long. */
  onLeft(): void;
  /** Called when the broker cannot join this cluster. */
  onJoinFailed(reason: string): void;
  /** Returns the advertised listeners, with the ports that were actually bound. */
  advertisedListeners(): readonly ListenerConfig[];
}

export interface BrokerServiceDependencies {
  readonly config: NodeConfig;
  readonly clusterId: string;
  readonly events: EventFeed;
  readonly incarnationId: Uuid;
  readonly logs: LogManager;
  readonly loader: MetadataLoader;
  readonly raft: RaftNode;
  readonly diskWatch: { readonly isAside: boolean };
  readonly links: { suspect(nodeId: number): void; hurry(): void };
  readonly state: StateGuard;
  readonly channel: ControllerChannel;
  readonly producerIds: ProducerIdPool;
  readonly createInternalTopic: CreateTopic;
}

/**
 * The broker role of a node: replicas, coordinators, and the lifecycle from registration to
 * shutdown.
 */
export class BrokerService implements MetadataPublisher, LifecycleHost, LoadCompletion, TimerTask {
  readonly clusterId: string;
  readonly replicas: ReplicaManager;
  readonly groups: GroupCoordinator;
  readonly transactions: Transactions;
  readonly shares: Shares;
  readonly undo: Undo;
  readonly watchedLogs: WatchedLogs;
  readonly groupWatch: GroupWatch;
  readonly lifecycle: BrokerLifecycle;
  readonly retention: RetentionAgreement;
  readonly room: RoomReporter;
  private readonly adoption: Adoption;
  /** All coordinators of this broker. */
  private readonly coordinators: readonly Coordinator[];
  private readonly ports: Ports;
  private readonly parts: BrokerServiceDependencies;
  private readonly host: BrokerServiceHost;
  /** If set, the logs are loaded only after the metadata has shown that no topic is tiered. */
  private indexCache: string | null = null;
  private isCaughtUp = false;
  private isLoaded = false;
  private isOpeningTiers = false;
  private isServing = false;
  private isReady = false;
  private isStopped = false;
  private leaveTimer: Timer | null = null;
  private leaveDeadlineMs = 0;
  private leavingSinceMs = 0;
  /** Total skipped time at the last call of `runDueChecks`, and the monotonic time when it was first seen. */
  private skip = { totalMs: -1, atMs: 0 };

  constructor(ports: Ports, parts: BrokerServiceDependencies, host: BrokerServiceHost) {
    const { config, logs, events, channel, raft } = parts;
    this.ports = ports;
    this.parts = parts;
    this.host = host;
    this.clusterId = parts.clusterId;
    this.replicas = new ReplicaManager(ports, {
      config,
      logs,
      events,
      controller: channel,
      topics: new ImageConfigs(config),
      hooks: {
        onPeerUnreachable: (brokerId, why) => {
          if (why === "refused") host.onPeerRefused(brokerId);
          parts.links.suspect(brokerId);
        },
        onFollowerOverdue: () => parts.links.hurry(),
        onSilentBrokers: () => this.lifecycle.sendImmediately(),
        onReportsChanged: () => this.lifecycle.sendImmediately(),
        onStarted: () => this.lifecycle.setReadyToUnfence(),
      },
      hasController: () => raft.hasLeader,
      isIsolated: () => raft.contact.isIsolated,
      mayBeOutdated: () => raft.contact.mayBeOutdated,
      isInDoubt: () => raft.contact.isInDoubt,
      admitBatch: (log, producerId, records) => admitBatch(parts.state, log, producerId, records),
    });
    this.room = new RoomReporter(ports.clock, parts.state, logs);
    this.adoption = new Adoption(ports, this.replicas, channel);
    this.retention = new RetentionAgreement(ports, config, parts.loader, this.adoption);
    const stampingPorts = { ...ports, clock: this.retention.clock };
    this.groups = new GroupCoordinator(
      stampingPorts,
      config,
      this.replicas.coordinatorPort,
      events,
      GROUP_TYPES,
      parts.state,
    );
    const takeProducerId = (receive: (producerId: number) => void) =>
      parts.producerIds.take({ onProducerId: receive, onNoProducerId: () => receive(-1) });
    const timingPorts = { ...ports, clock: this.retention.majorityClock };
    this.transactions = new Transactions(timingPorts, config, this.replicas, this.groups, takeProducerId, events);
    this.shares = new Shares(ports, config, this.replicas, this.groups, parts.createInternalTopic);
    const { replicas, groups } = this;
    const rules = new NotedRules(config, replicas, logs.context, () => this.retention.confirmedTimeMs);
    this.undo = new Undo(ports, { replicas, groups, transactions: this.transactions.coordinator, channel, rules });
    this.watchedLogs = new WatchedLogs(ports, config, replicas);
    const [eventMs, scale] = [config.number("holdfast.health.event.ms"), heapPartScale("applications", config.memory)];
    this.groupWatch = new GroupWatch(ports, { groups, logs: this.watchedLogs }, eventMs, scale);
    groups.memberTimeouts.onRemoval = (groupId) => this.groupWatch.onMemberTimeout(groupId);
    // The undo comes first, because it must know of a deletion before a transaction drops its markers.
    this.coordinators = [this.undo, this.groups, this.transactions, this.shares];
    this.lifecycle = new BrokerLifecycle(ports, config, channel, this, parts.incarnationId);
    logs.context.clockCheck = this.lifecycle.clockCheck;
    logs.context.retention = this.retention;
    logs.context.hasPartitions = true;
    logs.context.hasCurrentConfig = false;
  }

  /** Starts loading the logs while the node joins its quorum. */
  load(): void {
    this.isOpeningTiers = this.parts.config.boolean("remote.log.storage.system.enable");
    if (this.isOpeningTiers) {
      openTiers(this.ports, this.replicas, this.parts.createInternalTopic, (problem) => {
        this.isOpeningTiers = problem !== null;
        if (problem === null) this.serveIfPossible();
        else if (!this.isStopped) this.host.onJoinFailed(problem);
      });
    } else this.indexCache = findRemoteIndexCache(this.ports, this.parts.logs);
    this.replicas.moves = openMoves(this.replicas, this.parts.logs.load(this, null, true));
    if (this.indexCache === null && !this.replicas.moves?.needsMetadata) this.parts.logs.resumeLoad();
  }

  /** Starts registering the broker. Call this method once the listeners are bound. */
  join(): void {
    this.lifecycle.start();
  }

  /** Whether this node's metadata shows that the broker is registered and unfenced. */
  get ready(): boolean {
    if (this.lifecycle.state !== "running") return false;
    const self = this.image.cluster.brokers.get(this.parts.config.nodeId);
    return self !== undefined && !self.fenced && self.epoch === this.parts.channel.brokerEpoch;
  }

  get image(): MetadataImage {
    return this.parts.loader.image;
  }

  /** Runs all work that is due according to the wall clock. See `runDueChecks` in test-hooks.ts. */
  runDueChecks(): string | null {
    if (!this.isServing || this.isStopped) return null;
    const { logs } = this.parts;
    // The cleaner must roll old segments before the coordinators append to them.
    const isCompacted = logs.cleaner.cleanDueLogs();
    if (this.lifecycle.clockCheck.isUndecided || this.awaitsAgreement()) {
      this.lifecycle.sendImmediately();
      return "the controller has not compared the brokers' clocks";
    }
    // Transactions come before offsets, because an offset does not expire while an open transaction
    // contains a new offset for the same partition.
    if (!this.transactions.coordinator.expireNow()) return "a transaction that timed out has not ended";
    if (!this.groups.expireNow()) return "the deletion of expired offsets is not committed";
    if (!this.shares.expireNow()) return "the end of record locks is not committed";
    logs.retention.applyNow();
    const unreplicated = this.replicas.partitions().find((each) => hasUnreplicatedOldSegments(each, logs));
    if (unreplicated !== undefined)
      return `old records of ${unreplicated.topic}-${unreplicated.index} are not replicated`;
    if (logs.isCheckpointing) return "the files of old records have not been removed";
    const waiting = this.isSkipRecent ? this.replicas.partitions().filter(awaitsCleaners) : [];
    // Followers report their cleanings with their next fetch.
    for (const partition of waiting) partition.completeFollowerFetches();
    return isCompacted && waiting.length === 0 ? null : "compaction has not finished";
  }

  /** Returns whether a heartbeat can soon bring the evidence that retention needs after skipped time. */
  private awaitsAgreement(): boolean {
    return this.isSkipRecent && this.parts.raft.hasLeader && !this.retention.isComplete;
  }

  private get isSkipRecent(): boolean {
    const { clock } = this.ports;
    if (clock.skippedMs() !== this.skip.totalMs) this.skip = { totalMs: clock.skippedMs(), atMs: awakeMs(this.ports) };
    return awakeMs(this.ports) - this.skip.atMs < AGREEMENT_WAIT_MS;
  }

  /** Starts a controlled shutdown. Calls `host.onLeft` when the shutdown ends. */
  leave(): void {
    const now = this.ports.clock.monotonicMs();
    this.leaveDeadlineMs = now + SHUTDOWN_MS;
    this.leavingSinceMs = now;
    this.leaveTimer = this.ports.timers.schedule(SHUTDOWN_WITHOUT_CONTROLLER_MS / 4, this);
    this.lifecycle.shutdown();
  }

  stop(): void {
    if (this.isStopped) return;
    this.isStopped = true;
    this.leaveTimer?.cancel();
    this.leaveTimer = null;
    this.lifecycle.stop();
    this.adoption.stop();
    this.groupWatch.stop();
    this.watchedLogs.close();
    if (this.isServing) {
      for (const coordinator of this.coordinators) coordinator.stop();
      this.replicas.stop();
    } else this.replicas.tiers?.stop();
  }

  /** Gives up on the controlled shutdown if it takes too long. */
  onTimer(): void {
    this.leaveTimer = null;
    const now = this.ports.clock.monotonicMs();
    // A controller that can no longer commit, such as the last one of a stopping cluster, does not
    // respond.
    const respondedMs = Math.max(this.leavingSinceMs, this.lifecycle.respondedMs);
    if (now < this.leaveDeadlineMs && now - respondedMs < SHUTDOWN_WITHOUT_CONTROLLER_MS) {
      this.leaveTimer = this.ports.timers.schedule(SHUTDOWN_WITHOUT_CONTROLLER_MS / 4, this);
      return;
    }
    this.ports.logger.warn("Stopping the broker before the controller has moved leadership of all its partitions.");
    this.lifecycle.stop();
    this.onReadyToStop();
  }

  onMetadata(delta: MetadataDelta, image: MetadataImage): void {
    if (this.isStopped) return;
    if (this.isServing) {
      this.replicas.onMetadata(delta, image);
      for (const coordinator of this.coordinators) coordinator.onMetadata(delta, image);
    }
    // Report this change immediately, because the controller waits for all brokers to apply another
    // broker's shutdown, and for a joining broker to apply its own registration. It also learns of
    // cordoned directories only from heartbeats.
    const { nodeId } = this.parts.config;
    const isJoining = this.lifecycle.state === "catching-up" && delta.brokersChanged.has(nodeId);
    const hasNewCordons = delta.configsChanged.size > 0 && cordonsOf(nodeId, delta.image) !== cordonsOf(nodeId, image);
    if (isJoining || hasNewCordons || hasLeavingBroker(delta, image)) this.lifecycle.sendImmediately();
    this.notifyReady();
  }

  onLogsLoaded(): void {
    this.isLoaded = true;
    this.serveIfPossible();
  }

  directories(): readonly LogDirectoryInfo[] {
    return this.parts.logs.directories();
  }

  advertisedListeners(): readonly ListenerConfig[] {
    return this.host.advertisedListeners();
  }

  get isListening(): boolean {
    return this.isServing && !this.isStopped;
  }

  get isAside(): boolean {
    return this.parts.diskWatch.isAside;
  }

  silentBrokers(): readonly number[] {
    return this.replicas.followers.silentBrokers;
  }

  replicaReports(): readonly ReplicaReport[] {
    return replicaReports(this.replicas.partitions(), (each) => this.replicas.changes.movedTo(each));
  }

  get previousBrokerEpoch(): number {
    return this.parts.logs.brokerEpochs.previous;
  }

  onRegistered(brokerEpoch: number): void {
    this.parts.logs.brokerEpochs.onRegistered(brokerEpoch);
  }

  onCaughtUp(): void {
    this.isCaughtUp = true;
    this.parts.logs.context.hasCurrentConfig = true;
    const { moves } = this.replicas;
    const problem = this.indexCache === null ? null : tieredTopicsProblem(this.image, this.indexCache);
    if (problem !== null) this.host.onJoinFailed(problem);
    else if (moves?.needsMetadata) moves.settle(this.image);
    else if (this.indexCache !== null) this.parts.logs.resumeLoad();
    this.serveIfPossible();
  }

  onFenced(isFenced: boolean): void {
    if (!isFenced) this.notifyReady();
  }

  onReadyToStop(): void {
    if (this.isStopped) return;
    this.leaveTimer?.cancel();
    this.leaveTimer = null;
    this.host.onLeft();
  }

  onUnsupportedFeature(problem: string): void {
    this.host.onJoinFailed(problem);
  }

  onRegistrationTimeout(reason: string): void {
    this.host.onJoinFailed(`Broker registration with the controller failed: ${reason}.`);
  }

  private serveIfPossible(): void {
    if (!this.isCaughtUp || !this.isLoaded || this.isOpeningTiers || this.isServing || this.isStopped) return;
    this.isServing = true;
    this.parts.logs.context.kept.rules = this.undo.rules;
    this.replicas.start(this.image);
    for (const coordinator of this.coordinators) coordinator.start(this.image);
    this.host.onServing();
  }

  private notifyReady(): void {
    if (this.isReady || !this.ready) return;
    this.isReady = true;
    this.adoption.decide();
    this.host.onReady();
  }
}

/**
 * Returns whether old segments remain only because they are not replicated yet. Retention and
 * compaction never remove records above the high watermark.
 */
function hasUnreplicatedOldSegments({ isLeader, log }: Partition, { cleaner }: LogManager): boolean {
  if (!isLeader || log === null || log.failure !== null) return false;
  return countRemovable(log, log.appendEndOffset) > 0 || cleaner.due.needsReplication(log);
}

/** Returns whether expired tombstones remain only until the running replicas have cleaned their logs. */
function awaitsCleaners(partition: Partition): boolean {
  const { log, isr, image } = partition;
  if (log?.config.compact !== true || log.context.retention.isHeld || isr.length < image.replicas.length) return false;
  return log.tombstones.expiredBelow > 0 || (partition.isLeader && partition.tombstoneAgreement().expiredBelow > 0);
}

function hasLeavingBroker(delta: MetadataDelta, image: MetadataImage): boolean {
  for (const id of delta.brokersChanged) {
    const broker = image.cluster.brokers.get(id);
    if (broker?.inControlledShutdown === true && !broker.fenced) return true;
  }
  return false;
}

function cordonsOf(nodeId: number, image: MetadataImage): string | undefined {
  return image.configs.of(ConfigResource.broker, String(nodeId)).get("cordoned.log.dirs");
}
