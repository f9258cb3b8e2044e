import { GROUP_COORDINATOR } from "../../core/metadata/coordinator-types.ts";
import type { MetadataImage, PartitionImage, TopicImage } from "../../core/metadata/image.ts";
import type { ScenarioCluster } from "../scenario-cluster.ts";
import type { SimNode } from "../sim-node.ts";
import type { NodeState } from "./node-state.ts";
import type { PartitionChecker } from "./partition-checker.ts";
import type { PartitionProbe } from "./probes.ts";
import { Violation } from "./violation.ts";

const NO_LEADER = { leader: -1, leaderEpoch: -1 };

/** The part of `ClusterChecker` that `ImageChecker` uses. */
export interface ImageCheckerOwner {
  readonly states: readonly NodeState[];
  readonly metadata: { readonly log: PartitionChecker };
  checkerOf(topicId: string, topic: string, partition: number): PartitionChecker;
}

/**
 * Checks the metadata that controllers commit: epochs never decrease, and all members of an ISR or
 * ELR have all committed records.
 */
export class ImageChecker {
  /** The latest committed image that any node has published. */
  committed: MetadataImage | null = null;
  private readonly world: ScenarioCluster;
  private readonly owner: ImageCheckerOwner;
  /** Log end offset of each leader when it was elected, by partition and leader epoch. */
  private readonly epochStarts = new Map<string, number>();

  constructor(world: ScenarioCluster, owner: ImageCheckerOwner) {
    this.world = world;
    this.owner = owner;
  }

  onBecameLeader(partition: PartitionProbe, end: number): void {
    const key = `${partition.topicId}/${partition.index}/${partition.leaderEpoch}`;
    if (!this.epochStarts.has(key)) this.epochStarts.set(key, end);
  }

  /**
   * Returns the leader of a partition and its epoch, according to the committed metadata. The
   * leader is −1 if there is none or the topic does not exist.
   */
  leaderOf(topic: string, partition: number): { readonly leader: number; readonly leaderEpoch: number } {
    return this.committed?.topics.byName.get(topic)?.partitions[partition] ?? NO_LEADER;
  }

  committedPartition(partition: PartitionProbe): PartitionImage | null {
    return this.committed?.topics.byId.get(partition.topicId)?.partitions[partition.index] ?? null;
  }

  /** Checks invariant 2 for all members of a partition's ISR and ELR. */
  checkMembers(checker: PartitionChecker, partition: PartitionImage): void {
    for (const member of partition.isr) this.checkMember(checker, member, "is in the ISR");
    for (const member of partition.elr) this.checkMember(checker, member, "is in the ELR");
  }

  /** Whether no strict broker has published a committed change yet, of which a leader may know from the controller. */
  private get isOutdated(): boolean {
    const { trueHighWatermark } = this.owner.metadata.log;
    return this.world.scenario.isStrict === true && (this.committed?.offset ?? -1) + 1 < trueHighWatermark;
  }

  private checkMember(checker: PartitionChecker, member: number, what: string): void {
    if (this.isOutdated) return;
    const state = this.owner.states[member - 1];
    const registration = this.committed?.cluster.brokers.get(member);
    if (!state.node.running || registration === undefined) return;
    const returned = registration.epoch !== state.epochAtStop;
    if (state.node.damaged && !returned) return; // The controller does not know of the restart yet.
    // Only the other replicas can reveal a rollback, and only once this one leads.
    if (state.node.damaged && state.node.wasRolledBack && what.startsWith("is in the ELR")) return;
    // An unverified member of the ELR is elected only after a comparison with another one.
    const isUnverified = state.tracked.some((each) => each.checker === checker && each.log?.isUnverified === true);
    if (state.node.damaged && isUnverified && what.startsWith("is in the ELR")) return;
    if (!this.isLoaded(state, checker)) return;
    // A replica with a damaged log neither becomes leader nor counts as caught up, because its
    // fetches reveal the damage to the leader.
    if (this.isDamaged(state, checker)) return;
    checker.onMember(member, state.node.damaged ? 15 : 2, what);
  }

  /**
   * Returns whether the node's current process has loaded the partition's log. Until it has, the
   * checker's copy may differ from the log on disk.
   */
  private isLoaded(state: NodeState, checker: PartitionChecker): boolean {
    for (const tracked of state.tracked) if (tracked.checker === checker) return tracked.log !== null;
    return false;
  }

  private isDamaged(state: NodeState, checker: PartitionChecker): boolean {
    for (const tracked of state.tracked) if (tracked.checker === checker) return tracked.log?.damage != null;
    return false;
  }

  checkMemberships(state: NodeState, checker: PartitionChecker, partition: PartitionProbe): void {
    const now = this.committedPartition(partition);
    if (now === null) return;
    const id = state.node.id;
    if (now.isr.includes(id)) this.checkMember(checker, id, "is in the ISR after its restart");
    else if (now.elr.includes(id)) this.checkMember(checker, id, "is in the ELR after its restart");
  }

  /**
   * Called when a node publishes a metadata image. Ignores images that are not newer than the
   * latest one.
   */
  onImage(image: MetadataImage): void {
    if (this.committed !== null && image.offset <= this.committed.offset) return;
    const before = this.committed;
    this.committed = image;
    for (const topic of image.topics.byId.values()) {
      const old = before?.topics.byId.get(topic.id) ?? null;
      if (old === topic) continue;
      for (const partition of topic.partitions) {
        const previous = old?.partitions[partition.index] ?? null;
        if (previous !== partition) this.onPartitionChanged(topic, previous, partition);
      }
    }
    if (before === null) return;
    for (const { id, name, partitions } of before.topics.byId.values())
      if (!image.topics.byId.has(id))
        for (const { index } of partitions) this.owner.checkerOf(id, name, index).isDeleted = true;
    this.onBrokersChanged(before, image);
  }

  private onPartitionChanged(topic: TopicImage, previous: PartitionImage | null, now: PartitionImage): void {
    const checker = this.owner.checkerOf(topic.id, topic.name, now.index);
    if (previous === null) return;
    if (now.leaderEpoch < previous.leaderEpoch || now.partitionEpoch < previous.partitionEpoch) {
      checker.fail(
        7,
        `its epochs went back from ${previous.leaderEpoch}/${previous.partitionEpoch} to ${now.leaderEpoch}/${now.partitionEpoch}`,
      );
    }
    if (now.leaderEpoch !== previous.leaderEpoch) {
      this.world.count("leader epoch raised");
      if (now.leader >= 0 && now.leader !== previous.leader) {
        if (previous.isr.includes(now.leader)) this.world.count("ISR election");
        else if (previous.elr.includes(now.leader)) this.world.count("ELR election");
        else this.world.count("last-known-leader election");
        if (topic.name === GROUP_COORDINATOR.topic) this.world.count("coordinator moved");
      }
      if (now.leader < 0) this.world.count("partition without a leader");
    }
    // One event can publish both the removal of a replica and its return.
    const mayHideRemoval = now.leaderEpoch > previous.leaderEpoch && now.partitionEpoch > previous.partitionEpoch + 1;
    for (const id of previous.replicas)
      if (!now.replicas.includes(id) || (mayHideRemoval && now.addingReplicas.includes(id)))
        checker.shadow(id).onMovedAway();
    if (now.elr.length > previous.elr.length) this.world.count("ELR grew");
    if (now.isr.length < previous.isr.length) this.world.count("ISR shrank");
    for (const member of now.isr) {
      if (!previous.isr.includes(member)) this.onEnteredIsr(checker, topic, now, member);
    }
    this.checkMembers(checker, now);
  }

  private onEnteredIsr(checker: PartitionChecker, topic: TopicImage, now: PartitionImage, member: number): void {
    this.world.count("ISR grew");
    const registration = this.committed?.cluster.brokers.get(member);
    if (registration?.fenced !== false)
      checker.fail(11, `broker ${member} entered the ISR though it is fenced or unregistered`);
    if (checker.tainted) return;
    const state = this.owner.states[member - 1];
    const lost = state.node.damaged && (!state.node.running || registration.epoch === state.epochAtStop);
    if (lost || (state.node.running && !this.isLoaded(state, checker))) return;
    // A replica may find damage and fetch its log again after the leader has proposed it.
    if (state.node.running && this.isDamaged(state, checker)) return;
    checker.onMember(member, 11, `entered the ISR of epoch ${now.leaderEpoch}`);
    const start = this.epochStarts.get(`${topic.id}/${now.index}/${now.leaderEpoch}`);
    const end = checker.shadow(member).end;
    if (start !== undefined && member !== now.leader && end < start) {
      checker.fail(
        11,
        `broker ${member} entered the ISR with end ${end}, before the start ${start} of epoch ${now.leaderEpoch}`,
      );
    }
  }

  private onBrokersChanged(before: MetadataImage, image: MetadataImage): void {
    if (before.cluster.brokers === image.cluster.brokers) return;
    for (const broker of image.cluster.brokers.values()) {
      const previous = before.cluster.brokers.get(broker.id);
      if (previous === undefined) continue;
      // A broker epoch is the offset of the registration record. In a restored cluster, the first
      // registrations come from an earlier metadata log, so their epochs may be beyond the end of
      // the current log.
      if (broker.epoch < previous.epoch && previous.epoch <= before.offset) {
        throw new Violation(28, `the epoch of broker ${broker.id} went back from ${previous.epoch} to ${broker.epoch}`);
      }
      if (broker.fenced && !previous.fenced) this.world.count("broker fenced");
      if (!broker.fenced && previous.fenced) this.world.count("broker unfenced");
    }
  }

  leaderNode(choice: number): SimNode | null {
    const partition = this.choosePartition(choice);
    return partition === null || partition.leader < 0 ? null : this.world.nodes[partition.leader - 1];
  }

  followerNode(choice: number): SimNode | null {
    const partition = this.choosePartition(choice);
    if (partition === null) return null;
    const follower = partition.replicas.find((id) => id !== partition.leader);
    return follower === undefined ? null : this.world.nodes[follower - 1];
  }

  private choosePartition(choice: number): PartitionImage | null {
    const all: PartitionImage[] = [];
    for (const topic of this.committed?.topics.byId.values() ?? []) all.push(...topic.partitions);
    return all.length === 0 ? null : all[choice % all.length];
  }
}
