import { nameOf, type TopicPartition } from "../../core/base/topic-partition.ts";
import { decodeAssignment, encodeSubscription } from "../../core/client/consumer-protocol.ts";
import { memberRecovery } from "../../core/client/member-errors.ts";
import { Apis } from "../../core/protocol/apis.ts";
import { ErrorCode, errorName } from "../../core/protocol/errors.ts";
import type { JoinGroupResponse } from "../../core/protocol/messages/11-join-group.ts";
import type { SentCommit } from "../checkers/group-checker.ts";
import { Violation } from "../checkers/violation.ts";
import type { GroupPlan } from "../scenario.ts";
import { assign } from "./assignor.ts";
import { BrokerLink, type ClusterClient } from "./client.ts";
import { PartitionReader } from "./consumer.ts";
import type { GroupWorkload } from "./groups.ts";

const RETRY_MS = 200;
const REQUEST_TIMEOUT_MS = 4000;
/** Number of heartbeats per offset commit. */
const HEARTBEATS_PER_COMMIT = 2;
/** Number of offset commits after which the member fetches and verifies its committed offsets. */
const COMMITS_PER_VERIFICATION = 4;

/**
 * The phases of a member:
 *
 * join ──response──▶ sync ──assignment──▶ offsets ──committed offsets──▶ run
 *
 * Another rebalance leads from any phase back to `join`. A member that is fenced or unknown joins
 * as a new member.
 */
type Phase = "join" | "sync" | "offsets" | "run";

/**
 * A group member that uses the classic protocol and lives as long as its process. It joins the
 * group, consumes its partitions and commits its offsets.
 */
export class GroupMember {
  private readonly workload: GroupWorkload;
  private readonly client: ClusterClient;
  private readonly plan: GroupPlan;
  readonly name: string;
  private readonly instanceId: string | null;
  /** Partition count of each topic that the group consumes. */
  private readonly partitionCounts: ReadonlyMap<string, number>;
  private readonly protocolName: string;
  /** Link to the group's coordinator; null until the member has found the coordinator. */
  private link: BrokerLink | null = null;
  /** Broker id of the group's coordinator. */
  private coordinatorId = -1;
  phase: Phase = "join";
  private memberId = "";
  generation = -1;
  /** Whether a request for the current phase is pending. */
  private isBusy = false;
  private isHeartbeatPending = false;
  private isCommitPending = false;
  private isLeaving = false;
  private assignments: { memberId: string; assignment: Uint8Array }[] = [];
  /** Partitions that the member owns, by name. */
  private readonly owned = new Map<string, TopicPartition>();
  /** Readers of the owned partitions whose committed offset is known, by partition name. */
  private readonly readers = new Map<string, PartitionReader>();
  private readonly committed = new Map<string, number>();
  /**
   * Whether the member must rejoin, because it revoked partitions that will move to other members.
   */
  private mustRejoin = false;
  private heartbeatCount = 0;
  private commitCount = 0;

  constructor(
    workload: GroupWorkload,
    client: ClusterClient,
    plan: GroupPlan,
    name: string,
    instanceId: string | null,
    counts: ReadonlyMap<string, number>,
  ) {
    this.workload = workload;
    this.client = client;
    this.plan = plan;
    this.name = name;
    this.instanceId = instanceId;
    this.partitionCounts = counts;
    this.protocolName = plan.cooperative ? "cooperative-sticky" : "roundrobin";
  }

  private get checker() {
    return this.workload.world.checker.groups;
  }

  start(): void {
    this.step();
    this.client.ports.timers.schedule(this.plan.heartbeatMs, this);
  }

  /** Sends a heartbeat and sometimes commits offsets. Other phases retry with their own timers. */
  onTimer(): void {
    if (this.isLeaving) return;
    this.client.ports.timers.schedule(this.plan.heartbeatMs, this);
    if (this.phase !== "run" || this.link === null) return;
    this.heartbeatCount++;
    this.heartbeat();
    if (this.heartbeatCount % HEARTBEATS_PER_COMMIT === 0) this.commit(this.generation);
  }

  private retryLater(): void {
    this.client.ports.timers.schedule(RETRY_MS, { onTimer: () => this.step() });
  }

  private step(): void {
    if (this.isBusy || this.isLeaving) return;
    if (this.link === null) {
      this.findCoordinator();
      return;
    }
    switch (this.phase) {
      case "join":
        this.join(this.link);
        return;
      case "sync":
        this.sync(this.link);
        return;
      case "offsets":
        this.fetchMissingOffsets(this.link);
        return;
      case "run":
        return;
    }
  }

  private findCoordinator(): void {
    this.isBusy = true;
    this.client.findCoordinator(
      0,
      this.plan.name,
      ({ nodeId, host, port }) => {
        this.isBusy = false;
        this.coordinatorId = nodeId;
        this.link = new BrokerLink(this.client.ports, this.name, host, port, this.workload.world.traffic);
        this.step();
      },
      () => {
        this.isBusy = false;
        this.retryLater();
      },
    );
  }

  private markCoordinatorUnknown(link: BrokerLink): void {
    if (this.link !== link) return;
    this.link = null;
    this.retryLater();
  }

  private join(link: BrokerLink): void {
    this.isBusy = true;
    this.mustRejoin = false;
    const { name: groupId, sessionMs, rebalanceMs, topics } = this.plan;
    const metadata = encodeSubscription({ topics, owned: [...this.owned.values()], generation: this.generation });
    link.send(
      Apis.JoinGroup,
      9,
      {
        groupId,
        sessionTimeoutMs: sessionMs,
        rebalanceTimeoutMs: rebalanceMs,
        memberId: this.memberId,
        groupInstanceId: this.instanceId,
        protocolType: "consumer",
        protocols: [{ name: this.protocolName, metadata }],
      },
      rebalanceMs * 2 + 3000,
      (response) => {
        this.isBusy = false;
        if (response.errorCode === ErrorCode.NONE) this.onJoined(response);
        else if (response.errorCode === ErrorCode.MEMBER_ID_REQUIRED) {
          this.memberId = response.memberId;
          this.step();
        } else this.onError("join", response.errorCode, link);
      },
      () => {
        this.isBusy = false;
        this.markCoordinatorUnknown(link);
      },
    );
  }

  private onJoined(response: JoinGroupResponse): void {
    this.memberId = response.memberId;
    this.generation = response.generationId;
    const isLeader = response.leader === response.memberId && !response.skipAssignment;
    // Make the assignment unique, so that the checker can distinguish two assignments in the same
    // generation.
    const unique = `${this.name}/${this.client.ports.random.below(1 << 30)}`;
    // The coordinator converts a classic group to the consumer protocol only if its assignments
    // have no user data.
    const stamp = this.plan.protocol === "mixed" ? "" : unique;
    this.assignments = isLeader ? assign(this.partitionCounts, response.members, this.plan.cooperative, stamp) : [];
    this.phase = "sync";
    this.step();
  }

  private sync(link: BrokerLink): void {
    this.isBusy = true;
    const { generation } = this;
    link.send(
      Apis.SyncGroup,
      5,
      {
        groupId: this.plan.name,
        generationId: generation,
        memberId: this.memberId,
        groupInstanceId: this.instanceId,
        protocolType: "consumer",
        protocolName: this.protocolName,
        assignments: this.assignments,
      },
      this.plan.rebalanceMs + 3000,
      (response) => {
        this.isBusy = false;
        if (response.errorCode !== 0) {
          this.onError("sync", response.errorCode, link);
          return;
        }
        this.onAssigned(generation, response.assignment);
      },
      () => {
        this.isBusy = false;
        this.phase = "join";
        this.markCoordinatorUnknown(link);
      },
    );
  }

  private onAssigned(generation: number, assignment: Uint8Array): void {
    const assigned = decodeAssignment(assignment);
    const names = assigned.map(nameOf);
    if (this.plan.protocol === "mixed") {
      const ids = names.map((name) => this.checker.idOf(name));
      this.checker.onMixedAssigned(this.plan.name, this.memberId, ids);
    } else {
      this.checker.onAssigned(this.plan.name, generation, this.instanceId ?? this.memberId, assignment, names);
    }
    let hasRevoked = false;
    for (const name of [...this.owned.keys()]) {
      if (names.includes(name)) continue;
      this.revoke(name);
      hasRevoked = true;
    }
    for (const partition of assigned) this.owned.set(nameOf(partition), partition);
    this.reportConsumedPartitions();
    this.mustRejoin = this.plan.cooperative && hasRevoked;
    this.phase = "offsets";
    // Sometimes commit with the previous generation, which the coordinator must reject.
    if (generation > 0 && this.client.ports.random.below(3) === 0) this.commit(generation - 1);
    this.step();
  }

  private reportConsumedPartitions(): void {
    if (this.plan.protocol !== "mixed") return;
    const partitions = Array.from(this.owned.keys(), (name) => this.checker.idOf(name));
    this.checker.consumers.onConsuming(this.plan.name, this.memberId, partitions);
  }

  /** Revokes all partitions because the member's process is exiting. */
  stop(): void {
    this.owned.clear();
    this.reportConsumedPartitions();
  }

  private revoke(name: string): void {
    this.readers.get(name)?.stop();
    this.readers.delete(name);
    this.owned.delete(name);
    this.committed.delete(name);
  }

  private fetchMissingOffsets(link: BrokerLink): void {
    const missing = [...this.owned.values()].filter((each) => !this.readers.has(nameOf(each)));
    if (missing.length === 0) {
      this.onRunning();
      return;
    }
    this.isBusy = true;
    const { generation } = this;
    this.fetchOffsets(
      link,
      missing,
      (offsets) => {
        this.isBusy = false;
        if (this.phase !== "offsets" || this.generation !== generation) return;
        for (const partition of missing) this.startReader(partition, offsets.get(nameOf(partition)) ?? -1);
        this.onRunning();
      },
      (error) => {
        this.isBusy = false;
        if (error === null) this.markCoordinatorUnknown(link);
        else this.onError("offsets", error, link);
      },
    );
  }

  private fetchOffsets(
    link: BrokerLink,
    partitions: readonly TopicPartition[],
    onRead: (offsets: Map<string, number>) => void,
    onFailed: (error: number | null) => void,
  ): void {
    const ticket = this.checker.beforeFetch(this.plan.name);
    const { coordinatorId } = this;
    const topics = partitions.map(({ topic, partition }) => ({ name: topic, partitionIndexes: [partition] }));
    link.send(
      Apis.OffsetFetch,
      8,
      { groups: [{ groupId: this.plan.name, topics }], requireStable: false },
      REQUEST_TIMEOUT_MS,
      (response) => {
        const [group] = response.groups;
        if (group.errorCode !== 0) {
          onFailed(group.errorCode);
          return;
        }
        const offsets = new Map<string, number>();
        for (const { name, partitions: found } of group.topics) {
          for (const { partitionIndex, committedOffset, metadata } of found) {
            const partition = `${name}-${partitionIndex}`;
            offsets.set(partition, committedOffset);
            this.checker.onFetched(ticket, coordinatorId, partition, committedOffset, metadata ?? "");
          }
        }
        onRead(offsets);
      },
      () => onFailed(null),
    );
  }

  private startReader({ topic, partition }: TopicPartition, position: number): void {
    const name = nameOf({ topic, partition });
    const { world } = this.workload;
    const reader = new PartitionReader(world, this.client, topic, partition, "member");
    reader.position = Math.max(position, 0);
    this.committed.set(name, position);
    this.readers.set(name, reader);
    reader.poll();
  }

  private onRunning(): void {
    this.phase = "run";
    this.workload.onRunning(this.plan);
    if (this.mustRejoin) this.rejoin();
  }

  private rejoin(): void {
    // If another request is still pending, the member joins once that request completes.
    this.phase = "join";
    if (!this.plan.cooperative) for (const name of [...this.owned.keys()]) this.revoke(name);
    this.reportConsumedPartitions();
    this.step();
  }

  /**
   * Called when the member is no longer in the group. Stops consuming, because other members may
   * get its partitions, and joins as a new member.
   */
  private onFenced(): void {
    for (const name of [...this.owned.keys()]) this.revoke(name);
    this.reportConsumedPartitions();
    this.memberId = "";
    this.generation = -1;
    this.workload.world.count("member fenced");
    this.phase = "join";
    this.step();
  }

  private heartbeat(): void {
    const { link, generation } = this;
    if (this.isHeartbeatPending || link === null) return;
    this.isHeartbeatPending = true;
    link.send(
      Apis.Heartbeat,
      4,
      { groupId: this.plan.name, generationId: generation, memberId: this.memberId, groupInstanceId: this.instanceId },
      REQUEST_TIMEOUT_MS,
      (response) => {
        this.isHeartbeatPending = false;
        if (this.phase !== "run" || this.generation !== generation || response.errorCode === 0) return;
        // Commit the offsets read so far while they still belong to the current generation.
        if (response.errorCode === ErrorCode.REBALANCE_IN_PROGRESS) this.commit(generation);
        this.onError("heartbeat", response.errorCode, link);
      },
      () => {
        this.isHeartbeatPending = false;
        this.markCoordinatorUnknown(link);
      },
    );
  }

  /**
   * Commits the member's offsets with `generation`, which may be the current generation or an old
   * one.
   */
  private commit(generation: number): void {
    const { link } = this;
    if (link === null) return;
    const isCurrent = generation === this.generation;
    if (isCurrent && this.isCommitPending) return;
    const { name: group } = this.plan;
    const stamp = `${this.memberId}|${generation}|${++this.commitCount}`;
    const sent: SentCommit[] = [];
    const topics: {
      name: string;
      partitions: { partitionIndex: number; committedOffset: number; committedMetadata: string }[];
    }[] = [];
    for (const [name, { topic, partition }] of this.owned) {
      const offset = this.readers.get(name)?.position ?? 0;
      if (isCurrent && (!this.readers.has(name) || this.committed.get(name) === offset)) continue;
      sent.push({ group, partition: name, stamp, offset, memberId: this.memberId, generation });
      const entry = { partitionIndex: partition, committedOffset: offset, committedMetadata: stamp };
      topics.push({ name: topic, partitions: [entry] });
    }
    if (sent.length === 0) return;
    for (const each of sent) this.checker.onCommitSent(each);
    if (isCurrent) this.isCommitPending = true;
    link.send(
      Apis.OffsetCommit,
      9,
      {
        groupId: group,
        generationIdOrMemberEpoch: generation,
        memberId: this.memberId,
        groupInstanceId: this.instanceId,
        topics,
      },
      REQUEST_TIMEOUT_MS + 2000,
      (response) => {
        if (isCurrent) this.isCommitPending = false;
        let error = 0;
        for (const { name: topic, partitions } of response.topics) {
          for (const { partitionIndex, errorCode } of partitions) {
            const each = sent.find(({ partition }) => partition === `${topic}-${partitionIndex}`) as SentCommit;
            if (errorCode === 0) this.onCommitted(each);
            else error = errorCode;
          }
        }
        if (error !== 0) this.workload.world.count(`commit: ${errorName(error)}`);
        if (!isCurrent || generation !== this.generation || this.phase !== "run") return;
        if (error !== 0) this.onError("commit", error, link);
        else this.verifyOffsets(link);
      },
      () => {
        if (!isCurrent) return;
        this.isCommitPending = false;
        this.markCoordinatorUnknown(link);
      },
    );
  }

  private onCommitted(commit: SentCommit): void {
    this.checker.onCommitAccepted(commit);
    if (commit.generation === this.generation && this.owned.has(commit.partition)) {
      this.committed.set(commit.partition, commit.offset);
    }
  }

  /** Occasionally fetches the committed offsets, so that the checker can verify them. */
  private verifyOffsets(link: BrokerLink): void {
    if (this.commitCount % COMMITS_PER_VERIFICATION !== 0 || this.owned.size === 0) return;
    this.fetchOffsets(
      link,
      [...this.owned.values()],
      () => {},
      () => {},
    );
  }

  private onError(what: string, error: number, link: BrokerLink): void {
    this.workload.world.count(`${what}: ${errorName(error)}`);
    // A real consumer stops if another process uses its instance id. The simulated member rejoins
    // instead.
    const recovery = error === ErrorCode.FENCED_INSTANCE_ID ? "join-as-new" : memberRecovery(error);
    const isTransient = recovery === "find-coordinator" || recovery === "retry";
    if (isTransient && this.phase === "sync") this.phase = "join";
    switch (recovery) {
      case "find-coordinator":
        this.markCoordinatorUnknown(link);
        return;
      case "retry":
        this.retryLater();
        return;
      case "rejoin":
        this.rejoin();
        return;
      case "join-as-new":
        this.onFenced();
        return;
      case "fail":
        throw new Violation(31, `${this.name}: ${what} failed with ${errorName(error)}`);
    }
  }

  /** Leaves the group. Calls `onLeft` when the response arrives or the request fails. */
  leave(onLeft: () => void): void {
    const { link } = this;
    this.isLeaving = true;
    for (const reader of this.readers.values()) reader.stop();
    this.stop();
    if (link === null || this.memberId === "") {
      onLeft();
      return;
    }
    link.send(
      Apis.LeaveGroup,
      5,
      {
        groupId: this.plan.name,
        members: [{ memberId: this.memberId, groupInstanceId: this.instanceId, reason: "simulated exit" }],
      },
      1000,
      (response) => {
        const error = response.errorCode || (response.members[0]?.errorCode ?? 0);
        this.workload.world.count(error === 0 ? "member left" : `leave: ${errorName(error)}`);
        onLeft();
      },
      onLeft,
    );
  }
}
