import { assert } from "../base/assert.ts";
import { fatal } from "../base/containment.ts";
import { describeDiskError } from "../base/system-error.ts";
import { FORCE_CONFIGS, parseForcedConfigs } from "../config/emergency/forced-configs.ts";
import type { ListenerConfig, NodeConfig } from "../config/node-config.ts";
import {
  describeUnappliedConfigs,
  describeUnusableStores,
  findUnappliedConfigs,
  STORED_ACCESS_REMEDY,
} from "../config/security/stored-access.ts";
import type { GroupCoordinator } from "../groups/group-coordinator.ts";
import type { Controller } from "../metadata/controller.ts";
import { KRAFT_VERSION, unknownLevel, unsupportedFeatures } from "../metadata/feature-levels.ts";
import type { MetadataImage } from "../metadata/image.ts";
import { ImageConfigs } from "../metadata/image-configs.ts";
import { MetadataLoader } from "../metadata/loader.ts";
import { DiskError, type Ports, type TurnTask } from "../ports/index.ts";
import { NewerReleaseError } from "../protocol/protocol-error.ts";
import { OtherHistoryError } from "../raft/history-check.ts";
import type { CommittedRecords, RaftListener, RaftSnapshot } from "../raft/raft-listener.ts";
import type { RaftNode, RaftStopListener } from "../raft/raft-node.ts";
import type { Partition } from "../replication/partition.ts";
import type { ReplicaManager } from "../replication/replica-manager.ts";
import type { CloseCompletion, LogManager } from "../storage/log-manager.ts";
import { StorageError } from "../storage/storage-error.ts";
import type { BrokerService, BrokerServiceHost } from "./broker/broker-service.ts";
import { DirectoryFailures } from "./disks/directory-failures.ts";
import type { DiskTrouble } from "./disks/disk-watch.ts";
import { TimedDisk } from "./disks/timed-disk.ts";
import type { BrokerScope } from "./front/scope.ts";
import type { ServerMetrics } from "./front/server-metrics.ts";
import { freeFullDisks } from "./full-disk.ts";
import { FailedJobs } from "./health/failed-jobs.ts";
import type { NodeHealth } from "./health/node-health.ts";
import { LogLevels } from "./log-levels.ts";
import { setLoneHistoryAside } from "./lone-history.ts";
import { MetadataDelay } from "./metadata-delay.ts";
import { MetadataSnapshots } from "./metadata-snapshots.ts";
import { NodeListeners, type NodeListenersHost } from "./node-listeners.ts";
import type { NodeOptions, NodeState, NodeStatus } from "./node-options.ts";
import { assembleNode, type NodeParts, openLogs } from "./node-parts.ts";
import { RecentConfigs } from "./recent-configs.ts";

type Phase = "new" | "started" | "leaving" | "closing" | "stopped";

/** One node of a cluster: a broker, a controller or both. It starts and stops its parts, and passes on their events. */
export class HoldfastNode
  implements RaftListener, NodeListenersHost, BrokerServiceHost, RaftStopListener, CloseCompletion, TurnTask
{
  readonly config: NodeConfig;
  readonly failedJobs: FailedJobs;
  private readonly ports: Ports;
  private readonly disk: TimedDisk;
  private readonly loggers: LogLevels;
  private readonly options: NodeOptions;
  private readonly loader: MetadataLoader;
  private readonly recentConfigs = new RecentConfigs();
  private readonly delay: MetadataDelay;
  private readonly snapshots: MetadataSnapshots;
  private readonly listeners: NodeListeners;
  /** Null before `start()`. */
  parts: NodeParts | null = null;
  private phase: Phase = "new";
  /** Reason for stopping the node at the end of this turn; null if there is no failure. */
  private failure: string | null = null;
  private hasOtherHistory = false;
  private hasNotifiedReady = false;

  constructor(basePorts: Ports, options: NodeOptions) {
    this.loggers = new LogLevels(options.logLevel ?? "TRACE");
    this.disk = new TimedDisk(basePorts, options.config.number("holdfast.disk.slow.ms"));
    this.failedJobs = new FailedJobs(basePorts, options.formatStack);
    const failures = options.containsBugs === true ? this.failedJobs : undefined;
    const ports = this.loggers.wrapPorts({ ...basePorts, disk: this.disk, failures });
    this.loader = new MetadataLoader(parseForcedConfigs(options.config.text(FORCE_CONFIGS)));
    this.loader.addPublisher(this.recentConfigs);
    this.ports = ports;
    this.options = options;
    this.config = options.config;
    this.delay = new MetadataDelay(ports, (batch) => this.applyBatch(batch));
    this.snapshots = new MetadataSnapshots(ports, options.config, this.loader);
    this.listeners = new NodeListeners(options.config, this);
  }

  /**
   * Opens the directories, starts listening and begins to join the cluster. Reports progress
   * through the callbacks in the options. On failure, closes everything opened so far and throws
   * StorageError.
   */
  start(): void {
    assert(this.phase === "new", "a node can be started only once");
    const { config, options, ports, disk, loggers, loader, delay, listeners } = this;
    const erasures = config.isBroker ? freeFullDisks(ports, config) : [];
    try {
      setLoneHistoryAside(ports, config);
    } catch (error) {
      throw asStorageError(error);
    }
    const failures = new DirectoryFailures(ports, config, {
      parts: () => this.parts,
      isRunning: () => this.phase === "started",
      fail: (reason) => this.fail(reason),
    });
    const { logs, metadataLogs } = openLogs(ports, options, failures);
    for (const each of erasures) logs.context.retained.onGaveWay(each);
    let parts: NodeParts;
    try {
      parts = assembleNode(this, { options, ports, disk, loggers, loader, delay, listeners }, logs, metadataLogs);
      this.parts = parts;
      if (config.isController) parts.front.listen("controller", this.listeners);
      if (config.isBroker) parts.front.listen("broker", this.listeners);
      parts.raft.start();
    } catch (error) {
      this.parts?.front.destroy();
      this.parts = null;
      logs.abandon();
      if (metadataLogs !== logs) metadataLogs.abandon();
      throw asStorageError(error);
    }
    this.phase = "started";
    parts.diskWatch.start();
    parts.links.start();
    ports.logger.info("Starting the node.", { clusterId: parts.clusterId, release: this.options.release });
    if (config.isController) parts.front.serve("controller");
    parts.broker?.load();
  }

  /**
   * Starts a controlled shutdown, which first waits a limited time for the broker's partitions to
   * get new leaders. Calls `onStopped` when the node has stopped.
   */
  shutdown(): void {
    const { parts } = this;
    if (this.phase !== "started" || parts === null || this.failure !== null) return;
    this.phase = "leaving";
    this.delay.stop();
    this.ports.logger.info("Shutting down the node.");
    if (parts.broker === null || !this.config.boolean("controlled.shutdown.enable")) this.onLeft();
    else parts.broker.leave();
  }

  /** Calls `done` with the reasons not to stop this node now; with none if it is safe. */
  checkStop(allowsDowntime: boolean, done: (obstacles: readonly string[]) => void): void {
    const { nodeId } = this.config;
    const { unreadiness } = this;
    if (this.parts === null || unreadiness !== null) done([`Node ${nodeId} is not ready: ${unreadiness}.`]);
    else this.parts.services.stopChecks.ask(this.parts.scope, { nodeId, allowsDowntime }, done);
  }

  /** Why this node should get no clients: the cause of a finding, or else its state. Null if it is ready. */
  get unreadiness(): string | null {
    const { ready, state } = this.status;
    return this.health?.readinessFindings()[0]?.cause ?? (ready ? null : state);
  }

  get status(): NodeStatus {
    const { parts, config } = this;
    const isLive = this.failure === null && this.phase !== "stopped";
    return {
      nodeId: config.nodeId,
      clusterId: parts?.clusterId ?? this.options.clusterId ?? "",
      state: this.state,
      live: isLive,
      ready: isLive && this.phase === "started" && this.isReady,
      brokerEpoch: parts?.channel.brokerEpoch ?? -1,
      isActiveController: parts?.controllerService?.controller.active ?? false,
      controllerId: parts?.raft.hasLeader === true ? parts.raft.leaderId : null,
      metadataOffset: this.loader.image.offset,
      offlineLogDirs:
        parts === null ? [] : parts.logs.directories().flatMap(({ online, path }) => (online ? [] : path)),
    };
  }

  /** What is wrong with one of this node's disks; null if nothing is. */
  get diskTrouble(): DiskTrouble | null {
    return this.parts?.diskWatch.trouble ?? null;
  }

  /** Whether acknowledgements wait for fsync; null before the logs are open. */
  get acksAfterSync(): boolean | null {
    return this.parts?.logs.context.flushAfterWrite ?? null;
  }

  /** The latest metadata image; null until the first image is published. */
  get image(): MetadataImage | null {
    return this.loader.image.offset < 0 ? null : this.loader.image;
  }

  /** The source of this node's findings; null before `start()`. */
  get health(): NodeHealth | null {
    return this.parts?.health ?? null;
  }

  get raft(): RaftNode | null {
    return this.parts?.raft ?? null;
  }

  /** The broker's replicas; null before `start()` or on a controller-only node. */
  get replicas(): ReplicaManager | null {
    return this.parts?.broker?.replicas ?? null;
  }

  /** The parts that the broker's handlers use; null before `start()` or on a controller-only node. */
  get brokerScope(): BrokerScope | null {
    return this.parts?.brokerScope ?? null;
  }

  /** The broker's logs; null before `start()`. */
  get logs(): LogManager | null {
    return this.parts?.logs ?? null;
  }

  /** Request and connection counters; null before `start()`. */
  get serverMetrics(): ServerMetrics | null {
    return this.parts?.front.metrics ?? null;
  }

  /** The group coordinator; null before `start()` or on a controller-only node. */
  get groups(): GroupCoordinator | null {
    return this.parts?.broker?.groups ?? null;
  }

  /** The parts for share groups; null before `start()` or on a controller-only node. */
  get shares(): BrokerService["shares"] | null {
    return this.parts?.broker?.shares ?? null;
  }

  /** This node's controller; null before `start()` or on a broker-only node. */
  get controller(): Controller | null {
    return this.parts?.controllerService?.controller ?? null;
  }

  /**
   * Number of unclean leader elections that were committed while this node was the active
   * controller.
   */
  get uncleanElections(): number {
    return this.parts?.electionCounter.uncleanElections ?? 0;
  }

  get seenUncleanElections(): number {
    return this.parts?.electionCounter.seenUncleanElections ?? 0;
  }

  /** Returns the dynamic configs that may have caused a crash, beginning with those of `topic`. */
  describeConfigs(topic?: string): ReturnType<RecentConfigs["describe"]> {
    return this.recentConfigs.describe(this.loader.image, this.config.nodeId, topic);
  }

  partitions(): readonly Partition[] {
    return this.replicas?.partitions() ?? NO_PARTITIONS;
  }

  private get state(): NodeState {
    if (this.phase === "stopped") return "stopped";
    if (this.phase === "leaving" || this.phase === "closing" || this.failure !== null) return "stopping";
    const broker = this.parts?.broker ?? null;
    if (broker === null) return this.isReady ? "running" : "starting";
    switch (broker.lifecycle.state) {
      case "recovering":
        return "recovering";
      case "unfencing":
        return "fenced";
      case "running":
        return "running";
      default:
        return "starting";
    }
  }

  get isReady(): boolean {
    if (this.parts === null) return false;
    return this.parts.broker === null ? this.parts.raft.hasLeader : this.parts.broker.ready;
  }

  /** Number of entries that the audit log has dropped. */
  get droppedAuditEntries(): number {
    return this.options.audit?.dropped ?? 0;
  }

  // Callbacks from Raft.

  onCommit(batch: CommittedRecords): void {
    this.delay.onCommit(batch);
    const { parts } = this;
    if (parts === null) return;
    parts.channel.forwarder.onCommit(batch.epoch, batch.records);
    parts.controllerService?.onCommitted(batch.lastOffset);
    this.snapshots.onCommit(parts.raft);
  }

  private applyBatch(batch: CommittedRecords): void {
    this.ports.loop.beginWork("", "metadata delta", null);
    this.replicas?.uncleanElections.onCommit(batch.records);
    try {
      this.loader.onCommit(batch);
    } catch (error) {
      const detail = [...new Set(batch.records.map(({ kind }) => kind))].join(", ");
      throw fatal(error, { job: "metadata change", offset: batch.baseOffset, detail });
    }
    const isOwnRegistration = ({ kind, value }: CommittedRecords["records"][number]): boolean =>
      kind === "RegisterControllerRecord" && value.incarnationId === this.parts?.incarnationId;
    if (batch.records.some(isOwnRegistration) && this.supportsFeatures() && !this.config.isBroker)
      this.appliesStoredConfigs();
  }

  /** Like `supportsFeatures`, for the dynamic configs that Apache Kafka has stored. */
  private appliesStoredConfigs(): boolean {
    const overrides = new ImageConfigs(this.config).overrides(this.loader.image);
    const names = findUnappliedConfigs(overrides, this.config);
    if (names.length > 0) this.fail(`${describeUnappliedConfigs(names)} ${STORED_ACCESS_REMEDY}`);
    // Later starts fall back to the file's stores, because only a running node can correct the dynamic ones.
    const isAdopting = this.logs?.openDirectories.some((each) => each.isAdopting) === true;
    const reason = isAdopting ? (this.options.tlsStores?.replace(overrides.broker).reason ?? null) : null;
    if (reason !== null) this.fail(`${describeUnusableStores(reason)} ${STORED_ACCESS_REMEDY}`);
    return names.length === 0 && reason === null;
  }

  /**
   * Returns whether this release supports the cluster's feature levels, and stops the node if not.
   * The image must be current, because a level may have been lowered later in the log.
   */
  private supportsFeatures(): boolean {
    const problem = unsupportedFeatures(this.loader.image.features);
    if (problem !== null) this.fail(problem);
    return problem === null;
  }

  onLoadSnapshot(snapshot: RaftSnapshot): void {
    this.ports.observer?.onLoadSnapshot?.();
    this.delay.flush();
    this.ports.loop.beginWork("", "metadata snapshot", null);
    try {
      this.loader.onLoadSnapshot(snapshot);
    } catch (error) {
      throw fatal(error, { job: "metadata snapshot", offset: snapshot.offset });
    }
    this.parts?.channel.forwarder.onLoadSnapshot(snapshot.epoch);
    this.snapshots.onLoaded();
  }

  onKraftVersion(level: number): void {
    this.delay.flush();
    const problem = unknownLevel(KRAFT_VERSION, level);
    if (problem === null) this.loader.onKraftVersion(level);
    else this.parts?.raft.fail(new NewerReleaseError(problem));
  }

  onLeading(epoch: number): void {
    this.delay.flush();
    if (this.phase === "closing" || this.phase === "stopped") return;
    const problem = this.loader.image.features.metadataVersion === 0 ? this.parts?.bootstrapProblem : null;
    if (problem) this.fail(problem.message);
    else if (this.supportsFeatures()) this.parts?.controllerService?.onLeading(epoch);
  }

  onResigned(_epoch: number): void {
    this.parts?.controllerService?.onResigned();
  }

  onLeaderChanged(leaderId: number | null, epoch: number): void {
    this.ports.logger.info("The quorum leader changed.", { leader: leaderId, epoch });
    const { parts } = this;
    parts?.channel.onLeaderChanged();
    parts?.links.hurry();
    if (parts !== null && parts.broker === null && leaderId !== null) this.onReady();
  }

  get appliedOffset(): number {
    return this.loader.image.offset + 1;
  }

  get controllerIds(): number[] {
    return [...this.loader.image.cluster.controllers.keys()];
  }

  onContactRestored(): void {
    this.parts?.channel.reconnect();
  }

  onRaftFailed(error: DiskError | Error): void {
    const why = error instanceof DiskError ? describeDiskError(error) : error.message;
    const isExplained = error instanceof StorageError || error instanceof NewerReleaseError;
    this.hasOtherHistory = error instanceof OtherHistoryError;
    this.fail(isExplained ? why : `The metadata log cannot be written. ${why}`);
  }

  // Callbacks from the listeners.

  onListening(): void {
    const join = (problem: string | null): void => {
      if (this.phase !== "started" || this.failure !== null) return;
      if (problem === null) {
        this.parts?.controllerService?.start();
        this.parts?.broker?.join();
      } else this.fail(problem);
    };
    // A broker that cannot verify tokens must not lead partitions, because it would reject their clients.
    if (this.ports.oauth === undefined) join(null);
    else this.ports.oauth.whenReady(join);
  }

  onListenFailed(reason: string): void {
    this.fail(reason);
  }

  // Callbacks from the broker.

  advertisedListeners(): readonly ListenerConfig[] {
    return this.listeners.brokerListeners();
  }

  onServing(): void {
    if (this.appliesStoredConfigs()) this.parts?.front.serve("broker");
  }

  onReady(): void {
    if (this.hasNotifiedReady || this.phase !== "started") return;
    this.hasNotifiedReady = true;
    this.parts?.logs.brokerEpochs.recordIfAlwaysFlushed();
    if (this.config.isBroker && this.config.boolean("holdfast.strict")) this.delay.start();
    this.options.onReady?.();
  }

  onPeerRefused(brokerId: number): void {
    this.parts?.controllerService?.failureDetector.onRefused(brokerId);
  }

  onJoinFailed(reason: string): void {
    // No request is sent to a wrong node, so the broker itself has seen only a timeout.
    const causes = this.parts?.wrongAddresses.findings() ?? [];
    this.fail([reason, ...causes.map(({ message }) => message)].join(" "));
  }

  /** Continues the shutdown once the other brokers no longer depend on this broker. */
  onLeft(): void {
    const { parts } = this;
    if (this.phase !== "leaving" || parts === null || this.failure !== null) return;
    this.phase = "closing";
    if (this.config.isBroker) parts.front.stopListening("broker");
    parts.diskWatch.stop();
    parts.links.stop();
    parts.broker?.stop();
    parts.raft.shutdown(this);
  }

  onRaftStopped(): void {
    const { parts } = this;
    if (this.phase !== "closing" || parts === null || this.failure !== null) return;
    parts.controllerService?.stop();
    parts.channel.close();
    parts.front.close();
    parts.logs.close(parts.channel.brokerEpoch, this);
  }

  /** Called when the logs are closed. Closes the metadata log too if it is separate. */
  onClosed(): void {
    const { parts } = this;
    if (this.phase !== "closing" || parts === null || this.failure !== null) return;
    if (parts.metadataLogs !== parts.logs) {
      parts.metadataLogs.close(-1, { onClosed: () => this.notifyStopped("The node was shut down.", true) });
    } else {
      this.notifyStopped("The node was shut down.", true);
    }
  }

  private notifyStopped(reason: string, clean: boolean): void {
    if (this.phase === "stopped") return;
    this.phase = "stopped";
    this.options.onStopped(reason, clean);
  }

  /**
   * Stops the node after a fatal error, at the end of this turn and before any of the turn's
   * responses are sent.
   */
  private fail(reason: string): void {
    if (this.failure !== null || this.phase === "stopped") return;
    this.failure = reason;
    this.ports.logger.error("The node must stop.", { reason });
    this.ports.loop.atTurnEnd(this);
  }

  onTurnEnd(): void {
    const { parts } = this;
    if (this.phase === "stopped" || this.failure === null) return;
    this.delay.abandon();
    if (parts !== null) {
      parts.controllerService?.stop();
      parts.diskWatch.stop();
      parts.links.stop();
      parts.broker?.stop();
      parts.raft.stop();
      parts.channel.close();
      parts.front.destroy();
      parts.logs.abandon();
      if (parts.metadataLogs !== parts.logs) parts.metadataLogs.abandon();
    }
    const { failure } = this;
    // Nobody else can know that the cluster has lost what this node has.
    if (parts !== null && this.hasOtherHistory)
      parts.links.reportOtherHistory(() => this.notifyStopped(failure, false));
    else this.notifyStopped(failure, false);
  }
}

const NO_PARTITIONS: readonly Partition[] = [];

/**
 * Converts an error that the user can act on into a StorageError. Returns any other error
 * unchanged, because it indicates a bug.
 */
function asStorageError(error: unknown): unknown {
  if (error instanceof DiskError) {
    return new StorageError("UNUSABLE", error.path, describeDiskError(error));
  }
  return error;
}
