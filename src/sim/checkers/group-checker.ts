import { equalBytes } from "../../core/base/bytes.ts";
import { GROUP_COORDINATOR } from "../../core/metadata/coordinator-types.ts";
import type { GroupMetadataValue } from "../../core/protocol/group-records/02-group-metadata.ts";
import { offsetsPartitionsOf } from "../configs/node-properties.ts";
import type { ScenarioCluster } from "../scenario-cluster.ts";
import type { ClusterChecker } from "./cluster-checker.ts";
import { ConsumerGroupChecker } from "./consumer-group-checker.ts";
import { type GroupLogRecord, type GroupRecord, GroupReplay, type LoggedGroup, readGroupBatches } from "./group-log.ts";
import type { PartitionChecker } from "./partition-checker.ts";
import type {
  ClassicGroupProbe,
  ConsumerGroupProbe,
  CoordinatorPartitionProbe,
  CoordinatorProbe,
  GroupProbe,
} from "./probes.ts";
import type { ShadowLog } from "./shadow-log.ts";
import { Violation } from "./violation.ts";

/**
 * An offset commit as sent by a member. `stamp` is stored as the commit's metadata and identifies
 * the commit in the log.
 */
export interface SentCommit {
  readonly group: string;
  readonly partition: string;
  readonly stamp: string;
  readonly offset: number;
  readonly memberId: string;
  readonly generation: number;
}

/** State of the committed log when a member requested its committed offsets. */
export interface FetchTicket {
  readonly group: string;
  readonly leader: number;
  readonly leaderEpoch: number;
  /** Number of committed offsets in the log at the time of the request, by partition. */
  readonly commitCounts: ReadonlyMap<string, number>;
}

/**
 * One partition of `__consumer_offsets`: its records by batch, and the group state built from the
 * committed records.
 */
class OffsetsLog {
  readonly index: number;
  /** Records of each batch, keyed by base offset and leader epoch. */
  readonly batches = new Map<string, readonly GroupLogRecord[]>();
  readonly committed = new GroupReplay();
  /** End offset of the committed records that were applied to `committed`. */
  appliedTo = 0;
  /** Replay of each node's whole log, by node id. */
  readonly replays = new Map<number, NodeReplay>();

  constructor(index: number) {
    this.index = index;
  }

  recordsOf(batch: { readonly base: number; readonly epoch: number }): readonly GroupLogRecord[] {
    return this.batches.get(`${batch.base}/${batch.epoch}`) ?? [];
  }

  /** Continues replaying a node's log. A truncated log is replayed from the start. */
  replayLog(shadow: ShadowLog): GroupReplay {
    let known = this.replays.get(shadow.node);
    if (known === undefined || known.truncationCount !== shadow.truncationCount) {
      known = { truncationCount: shadow.truncationCount, applied: 0, replay: new GroupReplay() };
      this.replays.set(shadow.node, known);
    }
    for (; known.applied < shadow.batches.length; known.applied++) {
      for (const record of this.recordsOf(shadow.batches[known.applied])) known.replay.apply(record);
    }
    return known.replay;
  }
}

interface NodeReplay {
  readonly truncationCount: number;
  applied: number;
  readonly replay: GroupReplay;
}

/**
 * The true state of a group: the offset commits that its members sent and the contents of the
 * committed log.
 */
class ExpectedGroupState {
  readonly name: string;
  readonly log: OffsetsLog;
  /** Commits that members sent, by partition and stamp. */
  readonly sent = new Map<string, SentCommit>();
  /** Stamps of the committed offsets in log order, by partition. */
  readonly committedStamps = new Map<string, string[]>();
  readonly generations = new Map<number, GroupMetadataValue>();
  /** Owner of each partition, by generation. */
  readonly owners = new Map<number, Map<string, string>>();

  constructor(name: string, log: OffsetsLog) {
    this.name = name;
    this.log = log;
  }
}

/**
 * Checks invariants 22, 23 and 24 for groups. Replays the committed log of `__consumer_offsets`
 * independently of the coordinators, and compares the result with their responses and in-memory
 * state.
 */
export class GroupChecker {
  private readonly world: ScenarioCluster;
  private readonly cluster: ClusterChecker;
  private readonly logs: OffsetsLog[];
  private readonly groups = new Map<string, ExpectedGroupState>();
  readonly consumers: ConsumerGroupChecker;

  constructor(world: ScenarioCluster, cluster: ClusterChecker) {
    this.world = world;
    this.cluster = cluster;
    this.logs = Array.from({ length: offsetsPartitionsOf(world.scenario) }, (_, i) => new OffsetsLog(i));
    this.consumers = new ConsumerGroupChecker(world);
  }

  private getOrCreateGroup(name: string): ExpectedGroupState {
    let group = this.groups.get(name);
    if (group === undefined) {
      group = new ExpectedGroupState(name, this.logs[GROUP_COORDINATOR.partitionOf(name, this.logs.length)]);
      this.groups.set(name, group);
    }
    return group;
  }

  private partitionChecker(log: OffsetsLog): PartitionChecker | null {
    return this.cluster.checkerNamed(GROUP_COORDINATOR.topic, log.index);
  }

  /**
   * Returns whether the group can no longer be checked, because the durability guarantees no longer
   * apply to the partition that stores its state.
   */
  isTainted(group: string): boolean {
    return this.partitionChecker(this.getOrCreateGroup(group).log)?.tainted ?? false;
  }

  /**
   * Converts a partition's name to "topic id:partition". Uses the committed metadata, because a
   * client may not know the topic id yet.
   */
  idOf(partition: string): string {
    const dash = partition.lastIndexOf("-");
    const topic = this.cluster.committed?.topics.byName.get(partition.slice(0, dash));
    return `${topic?.id}:${partition.slice(dash + 1)}`;
  }

  /** Called when any replica of `__consumer_offsets` appends batches. */
  onBatches(partition: number, bytes: Uint8Array): void {
    const log = this.logs[partition];
    readGroupBatches(bytes, (base, epoch, records) => {
      const key = `${base}/${epoch}`;
      if (!log.batches.has(key)) log.batches.set(key, records);
    });
  }

  // ---- Members' requests and responses

  onCommitSent(commit: SentCommit): void {
    this.getOrCreateGroup(commit.group).sent.set(`${commit.partition}/${commit.stamp}`, commit);
  }

  /** Checks invariant 23: a commit that the coordinator accepted must be in the committed log. */
  onCommitAccepted(commit: SentCommit): void {
    const group = this.upToDateGroup(commit.group);
    this.world.count("commit accepted");
    if (this.isTainted(commit.group)) return;
    if (group.committedStamps.get(commit.partition)?.includes(commit.stamp)) return;
    throw new Violation(
      23,
      `group ${commit.group}: offset ${commit.offset} of ${commit.partition} (${commit.stamp}) was accepted but is not committed`,
    );
  }

  beforeFetch(name: string): FetchTicket {
    const group = this.upToDateGroup(name);
    const commitCounts = new Map<string, number>();
    for (const [partition, stamps] of group.committedStamps) commitCounts.set(partition, stamps.length);
    const { leader, leaderEpoch } = this.cluster.leaderOf(GROUP_COORDINATOR.topic, group.log.index);
    return { group: name, leader, leaderEpoch, commitCounts };
  }

  /**
   * Checks invariant 23: a fetched offset must be the last one accepted. `offset` is −1 if the
   * group has no committed offset.
   */
  onFetched(ticket: FetchTicket, broker: number, partition: string, offset: number, stamp: string): void {
    const group = this.upToDateGroup(ticket.group);
    if (this.isTainted(ticket.group)) return;
    this.world.count("position read");
    const stamps = group.committedStamps.get(partition) ?? [];
    const stampIndex = offset < 0 ? -1 : stamps.lastIndexOf(stamp);
    const response = `group ${ticket.group}: broker ${broker} returned offset ${offset} (${stamp}) for ${partition}`;
    if (offset >= 0 && stampIndex < 0) throw new Violation(23, `${response}, which is not in the committed log`);
    if (offset >= 0 && group.sent.get(`${partition}/${stamp}`)?.offset !== offset) {
      throw new Violation(23, `${response}, which no member has committed`);
    }
    // A deposed leader may return stale offsets until it learns of the new leader. This is
    // harmless, because the deposed leader can no longer commit offsets.
    const { leader, leaderEpoch } = this.cluster.leaderOf(GROUP_COORDINATOR.topic, group.log.index);
    const isLeader = leader === broker && ticket.leader === broker && ticket.leaderEpoch === leaderEpoch;
    const commitCount = ticket.commitCounts.get(partition) ?? 0;
    if (isLeader && stampIndex + 1 < commitCount) {
      throw new Violation(23, `${response}, but ${stamps[commitCount - 1]} was committed before the request`);
    }
  }

  /**
   * Checks invariant 22 when a member receives its assignment for a generation. `owner` is the
   * member's instance id or member id.
   */
  onAssigned(
    name: string,
    generation: number,
    owner: string,
    assignment: Uint8Array,
    partitions: readonly string[],
  ): void {
    const group = this.upToDateGroup(name);
    if (this.isTainted(name)) return;
    const logged = group.generations.get(generation);
    const own = logged?.members.find((member) => (member.groupInstanceId ?? member.memberId) === owner);
    if (own === undefined || !equalBytes(own.assignment, assignment)) {
      throw new Violation(
        22,
        `group ${name}: ${owner} was given ${partitions.join(", ") || "nothing"} in generation ${generation}, which is not in the committed log`,
      );
    }
    let owners = group.owners.get(generation);
    if (owners === undefined) {
      owners = new Map();
      group.owners.set(generation, owners);
      this.world.count("group rebalanced");
    }
    for (const partition of partitions) {
      const other = owners.get(partition);
      if (other !== undefined && other !== owner) {
        throw new Violation(
          22,
          `group ${name}: ${other} and ${owner} both own ${partition} in generation ${generation}`,
        );
      }
      owners.set(partition, owner);
    }
  }

  /**
   * Checks invariant 22 when a member that uses the consumer protocol receives its partitions,
   * given as "topic id:partition".
   */
  onConsumerAssigned(name: string, memberId: string, epoch: number, partitions: readonly string[]): void {
    const group = this.upToDateGroup(name);
    if (this.isTainted(name)) return;
    const logged = group.log.committed.groups.get(name)?.consumer ?? null;
    this.consumers.onAssigned(name, logged, memberId, epoch, partitions);
  }

  /** Checks invariant 22 when a classic member of a mixed group receives its partitions. */
  onMixedAssigned(name: string, memberId: string, partitions: readonly string[]): void {
    const group = this.upToDateGroup(name);
    if (this.isTainted(name)) return;
    this.world.count("mixed group assigned");
    const logged = group.log.committed.groups.get(name)?.consumer ?? null;
    this.consumers.checkExclusive(name, logged, memberId, partitions);
  }

  /**
   * Describes why a group that uses the consumer protocol has not settled, based on its committed
   * log. Returns null if the group has settled (see `LoggedConsumerGroup.describeUnsettled`).
   */
  describeUnsettled(name: string, memberCount: number, partitions: readonly string[]): string | null {
    const logged = this.upToDateGroup(name).log.committed.groups.get(name)?.consumer ?? null;
    if (logged === null) return "it is not a consumer group";
    return logged.describeUnsettled(
      memberCount,
      partitions.map((partition) => this.idOf(partition)),
    );
  }

  /** Returns the group's committed offset for a partition, or −1 if there is none. */
  committedOffset(name: string, partition: string): number {
    const group = this.upToDateGroup(name);
    return group.log.committed.groups.get(name)?.offsets.get(partition)?.offset ?? -1;
  }

  /** Applies all records committed so far, and returns the group's true state. */
  private upToDateGroup(name: string): ExpectedGroupState {
    const group = this.getOrCreateGroup(name);
    this.applyCommitted(group.log);
    return group;
  }

  // ---- The committed log

  private applyCommitted(log: OffsetsLog): void {
    const checker = this.partitionChecker(log);
    if (checker === null || checker.tainted) return;
    const { truth } = checker;
    if (log.appliedTo >= truth.end) return;
    for (let i = Math.max(truth.indexOf(log.appliedTo), 0); i < truth.batches.length; i++) {
      const batch = truth.batches[i];
      for (const record of log.recordsOf(batch)) {
        // The ledger checks offsets within transactions (see workload/ledger.ts).
        const isOfMember = record.kind !== "end" && (record.kind !== "offset" || record.producerId < 0);
        if (isOfMember) this.onCommitted(record, log.committed.groups.get(record.group));
        log.committed.apply(record);
      }
      log.appliedTo = batch.last + 1;
    }
  }

  private onCommitted(record: GroupRecord, before: LoggedGroup | undefined): void {
    const group = this.getOrCreateGroup(record.group);
    if (record.kind === "generation") {
      if (record.value !== null) this.onGeneration(group, record.value, before?.generation ?? null);
      // A tombstone means that the group was deleted or changed its type, so generation numbers can
      // be reused.
      else group.generations.clear();
      return;
    }
    if (record.kind === "consumer") {
      this.consumers.onCommitted(group.name, before?.consumer ?? null, record.change);
      return;
    }
    if (record.value === null) return;
    const { offset, stamp } = record.value;
    const sent = group.sent.get(`${record.partition}/${stamp}`);
    const what = `group ${group.name}: the log has offset ${offset} of ${record.partition} (${stamp}) at ${record.at}`;
    if (sent === undefined || sent.offset !== offset) throw new Violation(23, `${what}, which no member has sent`);
    const consumer = before?.consumer ?? null;
    if (consumer !== null) {
      this.consumers.checkCommit(group.name, consumer, this.idOf(record.partition), sent, what);
      this.recordCommit(group, record.partition, stamp);
      return;
    }
    const now = before?.generation ?? null;
    if (now === null || now.generation !== sent.generation) {
      throw new Violation(
        23,
        `${what}, sent in generation ${sent.generation}, but the group is in generation ${now?.generation ?? "none"}`,
      );
    }
    if (!now.members.some(({ memberId }) => memberId === sent.memberId)) {
      throw new Violation(
        23,
        `${what}, sent by ${sent.memberId}, which is not a member of generation ${now.generation}`,
      );
    }
    this.recordCommit(group, record.partition, stamp);
  }

  private recordCommit(group: ExpectedGroupState, partition: string, stamp: string): void {
    const stamps = group.committedStamps.get(partition);
    if (stamps === undefined) group.committedStamps.set(partition, [stamp]);
    else stamps.push(stamp);
  }

  /**
   * Checks that each generation is assigned only once. A generation's record may be written again,
   * but only to give a static member a new id.
   */
  private onGeneration(group: ExpectedGroupState, value: GroupMetadataValue, before: GroupMetadataValue | null): void {
    const { generation } = value;
    if (before !== null && generation < before.generation) {
      throw new Violation(22, `group ${group.name}: generation ${generation} follows ${before.generation} in the log`);
    }
    const known = group.generations.get(generation);
    if (known !== undefined && !isSameAssignment(known, value)) {
      throw new Violation(22, `group ${group.name}: generation ${generation} was assigned twice`);
    }
    group.generations.set(generation, value);
  }

  // ---- The coordinators' in-memory state

  /** Checks invariant 24 for all groups that a running node coordinates. */
  sweep(nodeId: number, coordinator: CoordinatorProbe | null): void {
    if (this.groups.size === 0 || coordinator === null) return;
    for (const coordinated of coordinator.coordinatedPartitions()) {
      const log = this.logs[coordinated.partition];
      const checker = this.partitionChecker(log);
      if (checker === null || checker.tainted) continue;
      this.applyCommitted(log);
      const shadow = checker.shadow(nodeId);
      // Skip a coordinator that has not yet been notified that its broker no longer leads the
      // partition.
      if (shadow.end !== coordinated.endOffset) continue;
      const differs = describeDifference(coordinated.shard, log.replayLog(shadow));
      this.world.count("coordinator compared");
      if (differs === null) continue;
      throw new Violation(
        24,
        `${checker.name}: the coordinator on node ${nodeId} has ${differs} (log end ${shadow.end})`,
      );
    }
  }
}

function isSameAssignment(a: GroupMetadataValue, b: GroupMetadataValue): boolean {
  if (a.members.length !== b.members.length) return false;
  return a.members.every((member) => {
    const owner = member.groupInstanceId ?? member.memberId;
    const other = b.members.find((each) => (each.groupInstanceId ?? each.memberId) === owner);
    return other !== undefined && equalBytes(other.assignment, member.assignment);
  });
}

/**
 * Describes the first difference between a coordinator's in-memory state and its log. Returns null
 * if they agree.
 */
function describeDifference(shard: CoordinatorPartitionProbe["shard"], replay: GroupReplay): string | null {
  let count = 0;
  let found: string | null = null;
  shard.offsets.committed.forEach((group, topic, partition, position) => {
    count++;
    const logged = replay.groups.get(group)?.offsets.get(`${topic}-${partition}`);
    if (logged?.at === position.recordOffset && logged.offset === position.offset) return;
    found ??=
      `offset ${position.offset} of ${topic}-${partition} for group ${group} from the record at ${position.recordOffset}, ` +
      `but the log has ${logged === undefined ? "none" : `${logged.offset} at ${logged.at}`}`;
  });
  if (found !== null) return found;
  for (const { offsets } of replay.groups.values()) count -= offsets.size;
  if (count !== 0) return `${-count} fewer offsets than its log`;
  for (const [name, logged] of replay.groups) {
    const group = shard.groups.get(name);
    if (group === undefined) return `no group ${name}, which is in the log`;
    let differs = logged.generation === null ? null : describeGroupDifference(group, logged.generation);
    if (logged.consumer !== null) {
      const isConsumer = group.type === "consumer";
      differs = isConsumer ? logged.consumer.describeDifference(group as ConsumerGroupProbe) : `of type ${group.type}`;
    }
    if (differs !== null) return `group ${name} ${differs}`;
  }
  for (const [name, { type }] of shard.groups) {
    // Share and streams groups have their own checkers, which observe their members.
    if (type !== "share" && type !== "streams" && !replay.groups.has(name) && !replay.groupsOfTransactions.has(name))
      return `a group ${name}, which is not in the log`;
  }
  return null;
}

/**
 * Describes the first difference between a group's state and the log. Returns null if they agree.
 * During a rebalance, the state may be ahead of the log, because the coordinator writes a
 * generation only when it is complete.
 */
function describeGroupDifference(probe: GroupProbe, logged: GroupMetadataValue): string | null {
  if (probe.type !== "classic") return `of type ${probe.type}, but the log has a classic one`;
  const group = probe as ClassicGroupProbe;
  if (group.generationId < logged.generation) {
    return `in generation ${group.generationId}, but the log has ${logged.generation}`;
  }
  if (group.state !== "Stable") return null;
  if (group.generationId !== logged.generation) {
    return `stable in generation ${group.generationId}, but the log has ${logged.generation}`;
  }
  if (group.members.size !== logged.members.length) {
    return `with ${group.members.size} members, but the log has ${logged.members.length}`;
  }
  for (const member of logged.members) {
    const live = group.members.get(member.memberId);
    if (live === undefined) return `without its member ${member.memberId}`;
    if (live.instanceId !== member.groupInstanceId) return `with a different instance id of ${member.memberId}`;
    if (!equalBytes(live.assignment, member.assignment)) return `with a different assignment of ${member.memberId}`;
  }
  if (group.leaderId !== logged.leader) return `led by ${group.leaderId}, but by ${logged.leader} according to the log`;
  return null;
}
