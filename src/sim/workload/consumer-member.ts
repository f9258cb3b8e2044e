import { randomUuid } from "../../core/base/uuid.ts";
import { Apis, type RequestOf, type ResponseOf } from "../../core/protocol/apis.ts";
import { ErrorCode, errorName } from "../../core/protocol/errors.ts";
import type { SentCommit } from "../checkers/group-checker.ts";
import { Violation } from "../checkers/violation.ts";
import type { GroupPlan } from "../scenario.ts";
import { BrokerLink, type ClusterClient } from "./client.ts";
import { PartitionReader } from "./consumer.ts";
import type { GroupWorkload } from "./groups.ts";

const REQUEST_TIMEOUT_MS = 4000;
/** Possible durations, in ms, for which a consumer keeps working on revoked partitions. */
const REVOCATION_MS = [0, 0, 300, 1500];
/** Number of heartbeats per offset commit. */
const HEARTBEATS_PER_COMMIT = 2;

/** A partition that the member owns. `reader` is null until the committed offset is known. */
interface OwnedPartition {
  readonly topic: string;
  readonly partition: number;
  readonly topicId: string;
  reader: PartitionReader | null;
  /** Committed offset of the partition; −1 if there is none. */
  committed: number;
}

/**
 * A group member that uses the consumer protocol (KIP-848) and lives as long as its process. It
 * sends heartbeats, acquires and revokes partitions as the coordinator requests, consumes them and
 * commits its offsets.
 */
export class ConsumerProtocolMember {
  phase: "join" | "run" = "join";
  /** Member epoch. */
  generation = 0;
  private readonly workload: GroupWorkload;
  private readonly client: ClusterClient;
  private readonly plan: GroupPlan;
  private readonly name: string;
  private readonly instanceId: string | null;
  private memberId: string;
  /** Link to the group's coordinator; null until the member has found the coordinator. */
  private link: BrokerLink | null = null;
  /** Broker id of the group's coordinator. */
  private coordinatorId = -1;
  private isFindingCoordinator = false;
  private isHeartbeatPending = false;
  private isCommitPending = false;
  private isFetchPending = false;
  private isLeaving = false;
  /**
   * Whether the next heartbeat must contain all fields, for example because a response was lost.
   */
  private needsFullHeartbeat = true;
  /** Whether the member's partitions have changed since its last heartbeat. */
  private hasAssignmentChanged = false;
  /** Partitions that the member owns, by "topic id:partition". */
  private readonly owned = new Map<string, OwnedPartition>();
  private heartbeatCount = 0;
  private commitCount = 0;

  constructor(
    workload: GroupWorkload,
    client: ClusterClient,
    plan: GroupPlan,
    name: string,
    instanceId: string | null,
  ) {
    this.workload = workload;
    this.client = client;
    this.plan = plan;
    this.name = name;
    this.instanceId = instanceId;
    this.memberId = randomUuid(client.ports.random);
  }

  private get checker() {
    return this.workload.world.checker.groups;
  }

  start(): void {
    this.onTimer();
  }

  onTimer(): void {
    if (this.isLeaving) return;
    this.client.ports.timers.schedule(this.plan.heartbeatMs, this);
    this.heartbeatCount++;
    if (this.heartbeatCount % HEARTBEATS_PER_COMMIT === 0) this.commit([...this.owned], this.generation);
    this.heartbeat();
    this.fetchOffsets();
  }

  /** Reports that the member has stopped consuming because its process is exiting. */
  stop(): void {
    this.checker.consumers.onConsuming(this.plan.name, this.memberId, []);
  }

  private coordinatorLink(): BrokerLink | null {
    if (this.link !== null || this.isFindingCoordinator) return this.link;
    this.isFindingCoordinator = true;
    this.client.findCoordinator(
      0,
      this.plan.name,
      ({ nodeId, host, port }) => {
        this.isFindingCoordinator = false;
        this.coordinatorId = nodeId;
        this.link = new BrokerLink(this.client.ports, this.name, host, port, this.workload.world.traffic);
        this.heartbeat();
      },
      () => {
        this.isFindingCoordinator = false;
      },
    );
    return null;
  }

  private markCoordinatorUnknown(link: BrokerLink): void {
    this.needsFullHeartbeat = true;
    if (this.link === link) this.link = null;
  }

  private heartbeat(): void {
    const link = this.coordinatorLink();
    if (link === null || this.isHeartbeatPending || this.isLeaving) return;
    this.isHeartbeatPending = true;
    const { generation, plan } = this;
    const isFullHeartbeat = this.needsFullHeartbeat || generation === 0;
    const request: RequestOf<typeof Apis.ConsumerGroupHeartbeat> = {
      groupId: plan.name,
      memberId: this.memberId,
      memberEpoch: generation,
      instanceId: this.instanceId,
      ...(isFullHeartbeat ? { rebalanceTimeoutMs: plan.rebalanceMs, subscribedTopicNames: [...plan.topics] } : {}),
      topicPartitions: isFullHeartbeat || this.hasAssignmentChanged ? this.ownedTopicPartitions() : null,
    };
    this.needsFullHeartbeat = false;
    this.hasAssignmentChanged = false;
    link.send(
      Apis.ConsumerGroupHeartbeat,
      1,
      request,
      REQUEST_TIMEOUT_MS,
      (response) => {
        this.isHeartbeatPending = false;
        if (this.isLeaving) return;
        if (response.errorCode === 0) this.onHeartbeatResponse(response);
        else this.onError("consumer heartbeat", response.errorCode, link);
      },
      () => {
        this.isHeartbeatPending = false;
        this.markCoordinatorUnknown(link);
      },
    );
  }

  private ownedTopicPartitions(): { topicId: string; partitions: number[] }[] {
    const topics = new Map<string, number[]>();
    for (const { topicId, partition } of this.owned.values()) {
      topics.set(topicId, [...(topics.get(topicId) ?? []), partition]);
    }
    return Array.from(topics, ([topicId, partitions]) => ({ topicId, partitions }));
  }

  private onHeartbeatResponse({ memberEpoch, assignment }: ResponseOf<typeof Apis.ConsumerGroupHeartbeat>): void {
    this.generation = memberEpoch;
    if (assignment === null) {
      this.updatePhase();
      return;
    }
    const assigned = new Map<string, { topicId: string; partition: number }>();
    for (const { topicId, partitions } of assignment.topicPartitions) {
      for (const partition of partitions) assigned.set(`${topicId}:${partition}`, { topicId, partition });
    }
    this.checker.onConsumerAssigned(this.plan.name, this.memberId, memberEpoch, [...assigned.keys()]);
    const revoked = [...this.owned].filter(([key]) => !assigned.has(key));
    const delayMs = REVOCATION_MS[this.client.ports.random.below(REVOCATION_MS.length)];
    if (delayMs === 0) this.revoke(revoked);
    else this.client.ports.timers.schedule(delayMs, { onTimer: () => this.revoke(revoked) });
    const added = [...assigned].filter(([key]) => !this.owned.has(key));
    for (const [key, { topicId, partition }] of added) {
      const topic = this.plan.topics.find((name) => this.client.partitionInfo(name, 0)?.topicId === topicId);
      if (topic !== undefined) this.owned.set(key, { topic, partition, topicId, reader: null, committed: -1 });
      else {
        // The topic of this partition is still unknown. The next heartbeat contains all fields, so
        // its response will contain the assignment again.
        this.client.refresh();
        this.needsFullHeartbeat = true;
      }
    }
    if (added.length > 0) this.onAssignmentChanged();
    this.fetchOffsets();
    this.updatePhase();
  }

  /** Stops consuming the revoked partitions, and confirms this with the next heartbeat. */
  private revoke(revoked: readonly (readonly [string, OwnedPartition])[]): void {
    const left = revoked.filter(([key, owned]) => this.owned.get(key) === owned);
    if (left.length === 0 || this.isLeaving) return;
    // Commit the final offsets before the partitions are assigned to other members.
    this.commit(left, this.generation);
    for (const [key, { reader }] of left) {
      reader?.stop();
      this.owned.delete(key);
    }
    this.onAssignmentChanged();
  }

  private onAssignmentChanged(): void {
    this.hasAssignmentChanged = true;
    this.checker.consumers.onConsuming(this.plan.name, this.memberId, this.owned.keys());
    this.heartbeat();
  }

  private updatePhase(): void {
    const isRunning = this.generation > 0 && [...this.owned.values()].every(({ reader }) => reader !== null);
    this.phase = isRunning ? "run" : "join";
    if (isRunning) this.workload.onRunning(this.plan);
  }

  private fetchOffsets(): void {
    const { link, generation, memberId } = this;
    const missing = [...this.owned.values()].filter(({ reader }) => reader === null);
    if (missing.length === 0 || link === null || this.isFetchPending || this.isLeaving) return;
    this.isFetchPending = true;
    const ticket = this.checker.beforeFetch(this.plan.name);
    const { coordinatorId } = this;
    const topics = missing.map(({ topic, partition }) => ({ name: topic, partitionIndexes: [partition] }));
    link.send(
      Apis.OffsetFetch,
      9,
      { groups: [{ groupId: this.plan.name, memberId, memberEpoch: generation, topics }], requireStable: false },
      REQUEST_TIMEOUT_MS,
      ({ groups: [group] }) => {
        this.isFetchPending = false;
        if (group.errorCode !== 0) {
          this.onError("consumer offsets", group.errorCode, link);
          return;
        }
        for (const { name: topic, partitions } of group.topics) {
          for (const { partitionIndex, committedOffset, metadata } of partitions) {
            this.checker.onFetched(
              ticket,
              coordinatorId,
              `${topic}-${partitionIndex}`,
              committedOffset,
              metadata ?? "",
            );
            const owned = missing.find((each) => each.topic === topic && each.partition === partitionIndex);
            const isOwned = owned !== undefined && this.owned.get(`${owned.topicId}:${partitionIndex}`) === owned;
            if (isOwned && !this.isLeaving) this.startReader(owned, committedOffset);
          }
        }
        this.updatePhase();
      },
      () => {
        this.isFetchPending = false;
        this.markCoordinatorUnknown(link);
      },
    );
  }

  private startReader(owned: OwnedPartition, offset: number): void {
    const { world } = this.workload;
    const reader = new PartitionReader(world, this.client, owned.topic, owned.partition, "member");
    reader.position = Math.max(offset, 0);
    owned.committed = offset;
    owned.reader = reader;
    reader.poll();
  }

  private commit(partitions: readonly (readonly [string, OwnedPartition])[], epoch: number): void {
    const { link, memberId } = this;
    if (link === null || epoch <= 0 || this.isCommitPending) return;
    const { name: group } = this.plan;
    const stamp = `${memberId}|${epoch}|${++this.commitCount}`;
    const sent = partitions.flatMap(([, { topic, partition, reader, committed }]): SentCommit[] => {
      const offset = reader?.position ?? -1;
      if (offset < 0 || offset === committed) return [];
      return [{ group, partition: `${topic}-${partition}`, stamp, offset, memberId, generation: epoch }];
    });
    if (sent.length === 0) return;
    for (const each of sent) this.checker.onCommitSent(each);
    this.isCommitPending = true;
    const topics = sent.map(({ partition, offset }) => ({
      name: partition.slice(0, partition.lastIndexOf("-")),
      partitions: [
        {
          partitionIndex: Number(partition.slice(partition.lastIndexOf("-") + 1)),
          committedOffset: offset,
          committedMetadata: stamp,
        },
      ],
    }));
    link.send(
      Apis.OffsetCommit,
      9,
      { groupId: group, generationIdOrMemberEpoch: epoch, memberId, groupInstanceId: this.instanceId, topics },
      REQUEST_TIMEOUT_MS + 2000,
      (response) => {
        this.isCommitPending = false;
        for (const { name: topic, partitions: results } of response.topics) {
          for (const { partitionIndex, errorCode } of results) {
            const each = sent.find(({ partition }) => partition === `${topic}-${partitionIndex}`) as SentCommit;
            if (errorCode !== 0) this.workload.world.count(`consumer commit: ${errorName(errorCode)}`);
            else this.onCommitted(each);
          }
        }
      },
      () => {
        this.isCommitPending = false;
        this.markCoordinatorUnknown(link);
      },
    );
  }

  private onCommitted(commit: SentCommit): void {
    this.checker.onCommitAccepted(commit);
    const owned = this.owned.get(this.checker.idOf(commit.partition));
    if (owned !== undefined && commit.memberId === this.memberId) owned.committed = commit.offset;
  }

  /**
   * Stops consuming because the coordinator fenced the member, and rejoins with the same member id.
   */
  private onFenced(): void {
    for (const { reader } of this.owned.values()) reader?.stop();
    this.owned.clear();
    this.checker.consumers.onConsuming(this.plan.name, this.memberId, []);
    this.workload.world.count("consumer member fenced");
    this.generation = 0;
    this.phase = "join";
  }

  private onError(what: string, error: number, link: BrokerLink): void {
    this.workload.world.count(`${what}: ${errorName(error)}`);
    switch (error) {
      case ErrorCode.NOT_COORDINATOR:
      case ErrorCode.COORDINATOR_NOT_AVAILABLE:
        this.markCoordinatorUnknown(link);
        return;
      case ErrorCode.COORDINATOR_LOAD_IN_PROGRESS:
        this.needsFullHeartbeat = true;
        return;
      case ErrorCode.STALE_MEMBER_EPOCH:
        return;
      case ErrorCode.GROUP_ID_NOT_FOUND:
        // The coordinator removed this member, and the mixed group became a classic one.
        if (this.plan.protocol !== "mixed") break;
        this.onFenced();
        return;
      case ErrorCode.UNKNOWN_MEMBER_ID:
      case ErrorCode.FENCED_MEMBER_EPOCH:
      case ErrorCode.FENCED_INSTANCE_ID:
        this.onFenced();
        return;
      case ErrorCode.UNRELEASED_INSTANCE_ID:
        // The previous process of this static member crashed, and its session has not expired yet.
        this.needsFullHeartbeat = true;
        return;
    }
    throw new Violation(31, `${this.name}: ${what} failed with ${errorName(error)}`);
  }

  /** Leaves the group. Calls `onLeft` when the response arrives or the request fails. */
  leave(onLeft: () => void): void {
    const { link } = this;
    this.isLeaving = true;
    for (const { reader } of this.owned.values()) reader?.stop();
    this.stop();
    if (link === null || this.generation === 0) {
      onLeft();
      return;
    }
    const memberEpoch = this.instanceId === null ? -1 : -2;
    const request = { groupId: this.plan.name, memberId: this.memberId, memberEpoch, instanceId: this.instanceId };
    link.send(
      Apis.ConsumerGroupHeartbeat,
      1,
      request,
      1000,
      ({ errorCode }) => {
        this.workload.world.count(errorCode === 0 ? "consumer member left" : `leave: ${errorName(errorCode)}`);
        onLeft();
      },
      onLeft,
    );
  }
}
