import { COORDINATOR_TYPES } from "../../core/metadata/coordinator-types.ts";
import { ConfigResource, type MetadataImage } from "../../core/metadata/image.ts";
import type { ObservedLog } from "../../core/ports/observer.ts";
import { DATA_DIRECTORIES } from "../data-directories.ts";
import type { SimEvent } from "../kernel/event-queue.ts";
import type { ScenarioCluster } from "../scenario-cluster.ts";
import { isCompacted } from "../scenario-compaction.ts";
import type { SimNode } from "../sim-node.ts";
import { LEDGER } from "../workload/ledger.ts";
import { DamageChecker } from "./damage-checker.ts";
import { GroupChecker } from "./group-checker.ts";
import { ImageChecker } from "./image-checker.ts";
import { reconcileLoadedLog } from "./loaded-log.ts";
import { MarkerChecker } from "./marker-checker.ts";
import { MetadataChecker } from "./metadata-checker.ts";
import type { NodeState, TrackedReplica } from "./node-state.ts";
import { PartitionChecker } from "./partition-checker.ts";
import type { BrokerProbe, LogProbe, PartitionProbe } from "./probes.ts";
import { checkRepairs, hasRecovered } from "./repairs.ts";
import { ReplayChecker } from "./replay-checker.ts";
import { RetentionChecker } from "./retention-checker.ts";
import type { ShadowBatch } from "./shadow-log.ts";
import { Violation } from "./violation.ts";

/**
 * Topics that no scenario lists: the coordinators' internal topics and the topic to which
 * transactional producers write.
 */
const UNLISTED_TOPICS: ReadonlySet<string> = new Set([...COORDINATOR_TYPES.map(({ topic }) => topic), LEDGER]);
const METADATA_TOPIC = "__cluster_metadata";

/** A cluster with its current checker, which a restore replaces. */
export type CheckedCluster = ScenarioCluster & { readonly checker: ClusterChecker };

export function acksAfterSync({ configs }: MetadataImage): boolean {
  return configs.of(ConfigResource.broker, "").get("holdfast.ack.after") !== "write";
}

/**
 * Checks all brokers from the outside. After each event, the checker inspects the node that
 * processed it. The observer in `observer.ts` reports appends and truncations as they happen.
 */
export class ClusterChecker {
  private readonly world: ScenarioCluster;
  readonly states: readonly NodeState[];
  private readonly images: ImageChecker;
  private readonly partitions = new Map<string, PartitionChecker>();
  readonly metadata: MetadataChecker;
  readonly replay = new ReplayChecker();
  readonly groups: GroupChecker;
  readonly markers: MarkerChecker;
  private readonly retention: RetentionChecker;
  private readonly pendingMemberChecks: TrackedReplica[] = [];
  /** Topics on which an operator has let a single replica commit. */
  private readonly weakTopics = new Set<string>();
  private eventsUntilSweep = 2000;

  constructor(world: ScenarioCluster) {
    this.world = world;
    this.states = world.nodes.map((node) => ({
      node,
      probe: null,
      image: null,
      partitions: [],
      tracked: [],
      known: new WeakMap(),
      epochAtStop: -1,
      lostPower: false,
      hasYetToJoin: false,
      damage: new DamageChecker(node),
    }));
    this.images = new ImageChecker(world, this);
    this.metadata = new MetadataChecker(world);
    this.groups = new GroupChecker(world, this);
    this.markers = new MarkerChecker(this);
    this.retention = new RetentionChecker(world);
  }

  /** Returns a copy of each partition's checker, for `restorePartitions`. */
  copyPartitions(): ReadonlyMap<string, PartitionChecker> {
    return new Map([...this.partitions].map(([key, checker]) => [key, checker.copy()]));
  }

  /**
   * Resets the partition checkers to a copy from `copyPartitions`. Called when the cluster is
   * restored to the time of that copy.
   */
  restorePartitions(partitions: ReadonlyMap<string, PartitionChecker>): void {
    for (const [key, checker] of partitions) this.partitions.set(key, checker);
  }

  /** The latest committed metadata image. */
  get committed(): MetadataImage | null {
    return this.images.committed;
  }

  start(): void {}

  stop(): void {}

  finish(): void {
    this.sweep();
    const { nowUs } = this.world.simulation;
    for (const state of this.states) if (!state.node.isDead) checkRepairs(state, this.metadata.log, nowUs);
    for (const [checker, logs] of this.replicaLogs())
      if (!checker.tainted && !checker.isCompacted) this.replay.compareAborted(checker.name, logs);
  }

  onStarting(node: SimNode): void {
    const state = this.states[node.index];
    state.partitions = [];
    state.tracked = [];
    state.image = null;
    state.probe = null;
    this.replay.onStarting(node);
  }

  onStarted(_node: SimNode): void {}

  /** Starts inspecting a node's broker. Called as soon as the broker exists. */
  attach(node: SimNode, probe: BrokerProbe): void {
    this.states[node.index].probe = probe;
  }

  onStopped(node: SimNode, powerLost: boolean): void {
    const state = this.states[node.index];
    // A node that stops within an event may have committed records under metadata that only it has seen.
    if (state.probe !== null && this.pendingMemberChecks.length > 0) this.inspectMetadata(state, state.probe);
    const everyLogSeen = state.tracked.length > 0 && state.tracked.every((each) => each.log !== null);
    state.probe = null;
    state.tracked = [];
    state.partitions = [];
    state.epochAtStop = this.committed?.cluster.brokers.get(node.id)?.epoch ?? -1;
    if (powerLost) state.lostPower = true;
    else if (everyLogSeen) state.lostPower = false;
    state.damage.onStopped();
    this.metadata.onStopped(node);
  }

  /** Called when a fault has changed files or folders on the node's disk. */
  onFilesDamaged(node: SimNode, paths: readonly string[]): void {
    const state = this.states[node.index];
    state.damage.onDamaged(paths);
    if (node.running) state.epochAtStop = this.committed?.cluster.brokers.get(node.id)?.epoch ?? -1;
    this.metadata.onDamaged(node, paths);
    this.onDamaged(node);
  }

  onWiped(node: SimNode): void {
    this.onFilesDamaged(node, DATA_DIRECTORIES);
    for (const checker of [...this.partitions.values(), this.metadata.log]) checker.shadow(node.id).restartAt(0);
  }

  /** Gives up the damaged records of a partition's leader that no other replica has. */
  acceptLoss(leader: number, topicId: string, index: number): void {
    const { node, probe, tracked } = this.states[leader - 1];
    const replica = tracked.find(({ partition }) => partition.topicId === topicId && partition.index === index);
    if (node.process === null || replica === undefined || !replica.log?.holes.all.length) return;
    replica.checker.hasGivenUpRecords = true;
    this.world.simulation.runAs(node.process, () => {
      probe?.replicas?.repairs.acceptLoss(replica.partition, (error) => {
        if (error === 0) this.world.count("loss accepted by an operator");
      });
    });
  }

  /**
   * Called when a node may lose acknowledged data. Marks the partitions that have too few other
   * replicas as tainted, because the durability guarantees no longer apply to them.
   */
  onDamaged(node: SimNode): void {
    const image = this.committed;
    if (image === null) return;
    for (const topic of image.topics.byId.values()) {
      for (const partition of topic.partitions) {
        const isWeak = partition.replicas.length < 3 || this.weakTopics.has(topic.name);
        if (isWeak && partition.replicas.includes(node.id))
          this.checkerOf(topic.id, topic.name, partition.index).tainted = true;
      }
    }
  }

  checkerOf(topicId: string, topic: string, partition: number): PartitionChecker {
    const key = `${topicId}/${partition}`;
    let checker = this.partitions.get(key);
    if (checker === undefined) {
      checker = new PartitionChecker(`${topic}-${partition}`, isCompacted(this.world.scenario, topic));
      this.partitions.set(key, checker);
    }
    return checker;
  }

  checkerNamed(topic: string, partition: number): PartitionChecker | null {
    const id = this.committed?.topics.byName.get(topic)?.id;
    return id === undefined ? null : (this.partitions.get(`${id}/${partition}`) ?? null);
  }

  leaderOf(topic: string, partition: number): { readonly leader: number; readonly leaderEpoch: number } {
    return this.images.leaderOf(topic, partition);
  }

  // ---- Hooks, called while a node processes an event

  private currentState(): NodeState | null {
    const process = this.world.simulation.current;
    if (process === null) return null;
    for (const state of this.states) if (state.node.process === process) return state;
    return null;
  }

  /**
   * Called before a log is truncated to `offset`. A log that was just loaded is first compared with the
   * checker's copy.
   */
  beforeTruncation(log: LogProbe, offset: number): void {
    const state = this.currentState();
    state?.damage.beforeTruncation(this.checkerForLog(state, log), log, offset);
  }

  onLogAppend(log: LogProbe, batches: readonly ShadowBatch[], asLeader: boolean): void {
    const state = this.currentState();
    if (state === null) return;
    const checker = this.checkerForLog(state, log);
    for (const batch of batches) {
      if (checker.isCompacted && batch.base > checker.shadow(state.node.id).end)
        this.world.count("compacted batch copied");
      if (!asLeader && !checker.hasGivenUpRecords && !checker.wasAppended(batch)) {
        checker.fail(
          5,
          `node ${state.node.id} copied offset ${batch.base} of epoch ${batch.epoch}, which no leader appended`,
        );
      }
      checker.onAppend(state.node.id, batch, asLeader);
    }
  }

  onLogTruncate(log: LogProbe, offset: number, why: "truncate" | "refetch" | "restart"): void {
    const state = this.currentState();
    if (state === null) return;
    const checker = this.checkerForLog(state, log);
    const shadow = checker.shadow(state.node.id);
    if (why === "truncate" && offset < shadow.end) this.world.count("truncation");
    // The checker presumes that a damaged batch is the right one, but the broker may have seen through it.
    const isRepair = why === "truncate" && state.damage.lacksBatchAt(checker, log, offset);
    const leaderEpoch = state.tracked.find((each) => each.log === log)?.partition.leaderEpoch;
    checker.onTruncate(state.node.id, offset, isRepair ? "refetch" : why, leaderEpoch);
    if (why === "restart") shadow.restartAt(offset);
  }

  /**
   * Inspects the partition as soon as its high watermark moves. The high watermark must be valid at
   * this point, even if the leader steps down or the follower truncates later in the turn.
   */
  onHighWatermarkMoved(log: LogProbe): void {
    const state = this.currentState();
    if (state === null) return;
    for (const tracked of state.tracked) {
      if (tracked.log === log) this.inspectReplica(state, tracked);
    }
  }

  /** Called when the current node removes records. Making room on a full disk is damage to that log. */
  onDeletion({ topic, partition }: ObservedLog, reason: string): void {
    this.world.count(`records removed: ${reason}`);
    const compacted = reason === "compaction" ? this.checkerNamed(topic, partition) : null;
    if (compacted !== null) compacted.compactedBelow = compacted.trueHighWatermark;
    const node = this.currentState()?.node;
    if (reason !== "made-room" || node === undefined) return;
    if (node.disk.behaviour.capacityBytes === Number.MAX_SAFE_INTEGER)
      throw new Violation(35, `${topic}-${partition}: node ${node.id} made room on a disk that no fault has filled`);
    node.damaged = true;
    this.onFilesDamaged(node, [`${DATA_DIRECTORIES[0]}/${topic}-${partition}`]);
  }

  onHole(log: LogProbe, detail: string): void {
    this.currentState()?.damage.onHole(log, detail);
  }

  onCalledByLeader(): void {
    const state = this.currentState();
    if (state !== null) state.node.wasCalledByLeader = true;
  }

  /** Called when the current node grants its vote in a response. */
  onVoteGranted(epoch: number, candidate: number): void {
    const state = this.currentState();
    if (state === null) return;
    // A kill can come between the writes of the voter file and of quorum-state.
    const stored = state.probe?.raft?.standing.stored.election;
    this.metadata.onVoteGranted(
      state.node,
      epoch,
      candidate,
      stored?.epoch === epoch && stored.voted?.id === candidate,
    );
  }

  /**
   * Returns the checker of a log. A log that was just loaded is first compared with the checker's
   * copy.
   */
  private checkerForLog(state: NodeState, log: LogProbe): PartitionChecker {
    const known = state.known.get(log);
    if (known !== undefined) return known;
    const isMetadata = log.topic === METADATA_TOPIC;
    const checker = isMetadata ? this.metadata.log : this.checkerOf(log.topicId, log.topic, log.partition);
    state.known.set(log, checker);
    reconcileLoadedLog(this.world, state, log, checker);
    return checker;
  }

  // ---- Called after each event

  afterEvent(event: SimEvent): void {
    const process = event.process;
    if (process === null) return;
    for (const state of this.states) {
      if (state.node.process === process) {
        this.inspectNode(state);
        break;
      }
    }
    this.markers.afterEvent();
    if (--this.eventsUntilSweep === 0) {
      this.eventsUntilSweep = 2000;
      this.sweep();
    }
  }

  private inspectNode(state: NodeState): void {
    const probe = state.probe;
    if (probe === null) return;
    this.inspectMetadata(state, probe);
    if (state.damage.checkRemovals() > 0) this.world.count("committed records set aside");
    const partitions = probe.partitions();
    if (partitions !== state.partitions) this.trackReplicas(state, partitions);
    for (const tracked of state.tracked) this.inspectReplica(state, tracked);
    if (this.pendingMemberChecks.length > 0) this.runPendingMemberChecks();
  }

  private inspectMetadata(state: NodeState, probe: BrokerProbe): void {
    const standing = probe.raft?.standing.state;
    state.hasYetToJoin = standing !== undefined && standing !== "whole";
    const raft = probe.raft;
    if (raft !== null) {
      if (raft.log !== null) this.checkerForLog(state, raft.log);
      this.metadata.inspect(state.node, raft);
    }
    const image = probe.image;
    if (image !== null && image !== state.image) {
      state.image = image;
      this.metadata.onImage(state.node, image);
      this.replay.onImage(state.node, image);
      this.images.onImage(image);
      this.onCommitted(this.committed as MetadataImage);
      if (state.node.damaged) this.checkRecovery(state);
    }
  }

  private onCommitted(image: MetadataImage): void {
    this.retention.onCommitted(image);
    const { operator, hasMoves } = this.world.scenario;
    if (operator === undefined && !hasMoves) return;
    // A request may take effect late. Metadata that nobody has asked for excuses nothing.
    if (this.world.requested.hasWriteAcks && !acksAfterSync(image)) this.world.isDurable = false;
    for (const name of image.topics.byName.keys())
      if (image.configs.of(ConfigResource.topic, name).get("min.insync.replicas") === "1") this.weakTopics.add(name);
    for (const node of this.world.nodes) if (node.damaged) this.onDamaged(node);
  }

  /** Allows faults to damage other nodes again once this node has recovered. */
  private checkRecovery(state: NodeState): void {
    if (!hasRecovered(state, this.committed as MetadataImage, this.metadata.log)) return;
    const { node } = state;
    if (this.metadata.hasOutdatedEntry(node.id)) return;
    node.damaged = false;
    state.lostPower = false;
    state.damage.onRecovered();
    this.metadata.onRecovered(node);
    this.world.count("damaged node recovered");
    this.world.note(`node ${node.id} has recovered all data`);
  }

  private trackReplicas(state: NodeState, partitions: readonly PartitionProbe[]): void {
    state.partitions = partitions;
    const before = state.tracked;
    state.tracked = partitions.map((partition) => {
      const old = before.find((each) => each.partition === partition);
      if (old !== undefined) return old;
      const checker = this.checkerOf(partition.topicId, partition.topic, partition.index);
      return { partition, checker, log: null, wasLeader: false, leaderEpoch: -1, highWatermark: 0 };
    });
  }

  private inspectReplica(state: NodeState, tracked: TrackedReplica): void {
    const { partition, checker } = tracked;
    const log = partition.log;
    if (log === null) return;
    const id = state.node.id;
    state.damage.checkClaim(checker, log);
    if (log !== tracked.log) {
      tracked.log = log;
      tracked.highWatermark = partition.highWatermark;
      this.checkerForLog(state, log);
      this.images.checkMemberships(state, checker, partition);
    }
    const shadow = checker.shadow(id);
    if (shadow.end !== log.appendEndOffset) {
      checker.fail(
        12,
        `node ${id}'s log ends at ${log.appendEndOffset}, but its appends and truncations add up to ${shadow.end}`,
      );
    }
    shadow.written = log.logEndOffset;
    shadow.onFlushed(log.durableOffset);
    if (shadow.written > shadow.end)
      checker.fail(12, `node ${id} has written ${shadow.written}, beyond its end ${shadow.end}`);
    if (shadow.flushed > shadow.written) {
      checker.fail(13, `node ${id} has fsynced ${shadow.flushed}, beyond the written end ${shadow.written}`);
    }
    this.retention.inspect(id, checker, log);
    if (shadow.start !== log.localLogStartOffset) shadow.startMovedAtUs = this.world.simulation.nowUs;
    shadow.start = log.localLogStartOffset;
    if (partition.isLeader && (!tracked.wasLeader || tracked.leaderEpoch !== partition.leaderEpoch)) {
      this.onBecameLeader(state, tracked);
    }
    tracked.wasLeader = partition.isLeader;
    if (UNLISTED_TOPICS.has(partition.topic) && partition.isActiveLeader) {
      const leader = this.images.committedPartition(partition)?.leader ?? -1;
      if (leader >= 0 && leader !== id) checker.deposedAtUs = this.world.simulation.nowUs;
    }
    const highWatermark = partition.highWatermark;
    if (highWatermark !== tracked.highWatermark) this.onHighWatermark(state, tracked, highWatermark);
    tracked.leaderEpoch = partition.leaderEpoch;
    shadow.highWatermark = highWatermark;
  }

  private onBecameLeader(state: NodeState, tracked: TrackedReplica): void {
    const { partition, checker } = tracked;
    const id = state.node.id;
    this.world.count("leader change");
    if (tracked.log?.damage != null) {
      checker.fail(14, `node ${id} leads epoch ${partition.leaderEpoch} with a damaged log`);
    }
    this.images.onBecameLeader(partition, checker.shadow(id).end);
    // A broker may learn of its own election only after the controller has elected another leader.
    // The deposed broker cannot commit anything, so its log need not be complete.
    const now = this.images.committedPartition(partition);
    if (now !== null && now.leader === id && now.leaderEpoch === partition.leaderEpoch) {
      checker.onLeader(id, partition.leaderEpoch);
    }
  }

  private onHighWatermark(state: NodeState, tracked: TrackedReplica, to: number): void {
    const { partition, checker } = tracked;
    const from = tracked.highWatermark;
    tracked.highWatermark = to;
    const id = state.node.id;
    if (to > (tracked.log as LogProbe).appendEndOffset) {
      checker.fail(
        8,
        `node ${id} has high watermark ${to}, beyond its end ${(tracked.log as LogProbe).appendEndOffset}`,
      );
    }
    if (!partition.isLeader) {
      if (to > from) checker.onFollowerHighWatermark(id, from, to);
      return;
    }
    if (to < from && tracked.leaderEpoch === partition.leaderEpoch) {
      checker.fail(
        8,
        `the high watermark of leader ${id} went back from ${from} to ${to} within epoch ${partition.leaderEpoch}`,
      );
    }
    if (to <= checker.trueHighWatermark) return;
    const counted = new Set(partition.maximalIsr);
    // Count the ISR in the committed metadata, because the controller may elect any of its members,
    // even if the leader has not seen that ISR yet.
    const now = this.images.committedPartition(partition);
    if (now?.leaderEpoch === partition.leaderEpoch && now.partitionEpoch >= partition.partitionEpoch) {
      for (const member of now.isr) counted.add(member);
    }
    // Do not count damaged replicas. They may have lost records after the leader counted them, and
    // other checks cover their recovery.
    for (const member of counted) if (this.world.nodes[member - 1].damaged) counted.delete(member);
    counted.add(id);
    // The leader may be the first to apply a config, within this event.
    const image = state.probe?.image;
    if (image && image.offset > (this.committed?.offset ?? -1)) this.onCommitted(image);
    checker.onLeaderHighWatermark(id, to, partition.leaderEpoch, counted, this.world.isDurable);
    checker.committedAtUs = this.world.simulation.nowUs;
    this.world.count("high watermark advanced");
    this.pendingMemberChecks.push(tracked);
  }

  /**
   * Checks invariant 2 for the partitions whose high watermark moved during the event, using the
   * metadata image at the end of the event.
   */
  private runPendingMemberChecks(): void {
    for (const { checker, partition } of this.pendingMemberChecks) {
      const now = this.images.committedPartition(partition);
      if (now !== null) this.images.checkMembers(checker, now);
    }
    this.pendingMemberChecks.length = 0;
  }

  private sweep(): void {
    this.metadata.sweep();
    this.compareProducers();
    for (const { node, probe } of this.states) {
      if (probe === null) continue;
      this.groups.sweep(node.id, probe.groups);
      const { controller, image } = probe;
      if (controller !== null && image !== null && this.replay.compareController(node.id, controller, image)) {
        this.world.count("controller compared");
      }
    }
    const image = this.committed;
    if (image === null) return;
    for (const topic of image.topics.byId.values()) {
      for (const partition of topic.partitions) {
        const checker = this.checkerOf(topic.id, topic.name, partition.index);
        checker.checkExistence();
        this.images.checkMembers(checker, partition);
      }
    }
  }

  /** Returns the logs that running nodes have loaded, by partition. */
  private replicaLogs(): Map<PartitionChecker, { nodeId: number; log: LogProbe }[]> {
    const logs = new Map<PartitionChecker, { nodeId: number; log: LogProbe }[]>();
    for (const state of this.states) {
      for (const { checker, log } of state.tracked) {
        if (log === null) continue;
        const others = logs.get(checker);
        if (others === undefined) logs.set(checker, [{ nodeId: state.node.id, log }]);
        else others.push({ nodeId: state.node.id, log });
      }
    }
    return logs;
  }

  /**
   * Checks invariant 24 for producer state, which must be identical on all replicas of a partition.
   */
  private compareProducers(): void {
    for (const [checker, found] of this.replicaLogs())
      this.replay.compareProducers(checker.name, found, checker.compactedBelow);
    if (this.replay.compared > 0) this.world.count("states compared", this.replay.compared);
    this.replay.compared = 0;
    if (this.markers.checkedCount > 0) this.world.count("marker compared with its decision", this.markers.checkedCount);
    this.markers.checkedCount = 0;
  }

  /** Called when a node starts from a metadata snapshot (invariant 27). */
  onSnapshotLoaded(): void {
    const state = this.currentState();
    this.world.count("metadata snapshot loaded");
    if (state?.probe?.raft?.isLeader) {
      throw new Violation(27, `node ${state.node.id} leads the quorum and loads a snapshot`);
    }
  }

  // ---- Queries from the fault injector

  otherVotersHaveEverything(node: SimNode): boolean {
    return this.metadata.othersHaveEverything(node);
  }

  controllerNode(): SimNode | null {
    for (const state of this.states) if (state.probe?.raft?.isLeader) return state.node;
    return null;
  }

  leaderNode(choice: number): SimNode | null {
    return this.images.leaderNode(choice);
  }

  followerNode(choice: number): SimNode | null {
    return this.images.followerNode(choice);
  }
}
