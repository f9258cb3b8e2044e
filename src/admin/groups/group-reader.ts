import { nameOf, type TopicPartition } from "../../core/base/topic-partition.ts";
import { type Assignor, assignPartitions } from "../../core/client/assignors.ts";
import {
  decodeAssignment,
  decodeSubscription,
  encodeAssignment,
  encodeSubscription,
} from "../../core/client/consumer-protocol.ts";
import { type MemberRecovery, memberRecovery } from "../../core/client/member-errors.ts";
import { Apis } from "../../core/protocol/apis.ts";
import { ErrorCode, isRetriable } from "../../core/protocol/errors.ts";
import { Failure, NoResponseFailure } from "../../runtime/failure.ts";
import { DeniedFailure, deniedRight, needing, onGroup, onTopic, type Right } from "../access/rights.ts";
import type { Admin } from "../admin.ts";
import type { BrokerLink } from "../client/broker-link.ts";
import type { RecordPorts } from "../client/client-runtime.ts";
import { METADATA_REFRESH_MS } from "../client/metadata-refresh.ts";
import { errorFailure } from "../error-failure.ts";
import type { Isolation } from "../records/isolation.ts";
import { EARLIEST, LATEST, offsetsAt } from "../records/partition-offsets.ts";
import { type ReadOptions, type ReadRecord, RecordReader, requireTopic } from "../records/record-reader.ts";
import { committedOffsets, coordinatorOf } from "./groups.ts";

export interface GroupReadOptions {
  /** Whether to start at the oldest record in partitions without a committed offset. */
  readonly fromBeginning: boolean;
  readonly follow: boolean;
  /** Supported assignment strategies. The group uses one that all its members support. */
  readonly assignors: readonly Assignor[];
  readonly isolation?: Isolation;
  /** Whether to commit offsets. Default: true. */
  readonly commits?: boolean;
  /** Session timeout, in ms. */
  readonly sessionTimeoutMs?: number;
  /** Interval between the metadata refreshes that discover new partitions, in ms. */
  readonly metadataRefreshMs?: number;
  /**
   * Called with the member's partitions when they are assigned, and with an empty list before the
   * member rejoins.
   */
  onPartitions?(partitions: readonly number[]): void;
  readonly onGap?: NonNullable<ReadOptions["onGap"]>;
  readonly onHeldBack?: NonNullable<ReadOptions["onHeldBack"]>;
  readonly onStorageError?: NonNullable<ReadOptions["onStorageError"]>;
  readonly prepare?: ReadOptions["prepare"];
}

const SESSION_TIMEOUT_MS = 10_000;
const REBALANCE_TIMEOUT_MS = 60_000;
const HEARTBEAT_MS = 1_000;
const RETRY_PAUSE_MS = 100;
const CONSUMER = "consumer";
const LAST_COMMIT_WITH_NAMES = 9;
/**
 * Recovery actions after which the member still owns its partitions, because the next heartbeat may
 * succeed.
 */
const KEEPS_MEMBERSHIP: ReadonlySet<MemberRecovery> = new Set(["find-coordinator", "retry"]);
const NO_OFFSETS: ReadonlyMap<number, number> = new Map();

/**
 * Reads a topic as a consumer group member, using the classic protocol. The member reads its
 * assigned partitions and commits the offsets of delivered records. Before each rebalance, it
 * commits and stops reading. This lets it either revoke all partitions, as `range` and `roundrobin`
 * require, or keep them, as `cooperative-sticky` does.
 */
export class GroupReader {
  private readonly admin: Admin;
  private readonly group: string;
  private readonly topic: string;
  private readonly ports: RecordPorts;
  private readonly options: GroupReadOptions;
  private memberId = "";
  private generation = -1;
  /** Partitions that this member owns in the current generation. */
  private owned: number[] = [];
  private needsJoin = false;
  private isStopping = false;
  private hasCrashed = false;
  /** Returns the next offset of each partition; empty while this member is not reading. */
  private nextOffsets: () => ReadonlyMap<number, number> = () => NO_OFFSETS;
  /** Committed offsets of the group, as far as this member knows. */
  private committed = new Map<number, number>();
  /**
   * Number of partitions when this member started. Partitions that were added later are read from
   * their oldest record.
   */
  private initialPartitionCount = 0;
  /**
   * Number of partitions of each topic when this member computed the assignment; null if another
   * member leads the group.
   */
  private assignedCounts: ReadonlyMap<string, number> | null = null;
  private lastRefreshNs = 0;

  constructor(admin: Admin, group: string, topic: string, ports: RecordPorts, options: GroupReadOptions) {
    this.admin = admin;
    this.group = group;
    this.topic = topic;
    this.ports = ports;
    this.options = options;
  }

  /**
   * Like `RecordReader.read`, but commits the offsets of delivered records, and leaves the group at
   * the end.
   */
  async read(onRecord: (record: ReadRecord) => boolean): Promise<void> {
    try {
      await needing(this.rights, () => this.readUntilStopped(onRecord));
      if (!this.hasCrashed) await this.leave();
    } catch (error) {
      // `simulateCrash` was called while a request was pending, so the error is expected.
      if (!this.hasCrashed || !(error instanceof Failure)) throw error;
    }
  }

  /** Ends `read` cleanly. */
  stop(): void {
    this.isStopping = true;
  }

  /**
   * Ends `read` as if the program had crashed: commits nothing more and does not leave the group.
   */
  simulateCrash(): void {
    this.isStopping = true;
    this.hasCrashed = true;
  }

  private async readUntilStopped(onRecord: (record: ReadRecord) => boolean): Promise<void> {
    this.initialPartitionCount = (await requireTopic(this.admin, this.topic)).partitions.length;
    let wantsMore = true;
    while (wantsMore && !this.isStopping) {
      const partitions = await this.join();
      this.needsJoin = false;
      this.options.onPartitions?.(partitions);
      const sendHeartbeat = (): void => {
        heartbeat = this.admin.runtime.later(HEARTBEAT_MS, sendHeartbeat);
        void this.heartbeat();
      };
      let heartbeat = this.admin.runtime.later(HEARTBEAT_MS, sendHeartbeat);
      try {
        if (partitions.length > 0) wantsMore = await this.readPartitions(partitions, onRecord);
        else
          while (!this.needsJoin && !this.isStopping && this.options.follow)
            await this.admin.runtime.pause(RETRY_PAUSE_MS);
      } finally {
        heartbeat.cancel();
      }
      if (!this.needsJoin && !this.options.follow) break;
      if (!this.isStopping) this.options.onPartitions?.([]);
    }
  }

  private async readPartitions(
    partitions: readonly number[],
    onRecord: (record: ReadRecord) => boolean,
  ): Promise<boolean> {
    const from = await this.startOffsets(partitions);
    this.nextOffsets = () => from;
    // Commit the starting offsets immediately, so that a partition's next owner resumes from them
    // rather than from a later log end offset.
    await this.commitAll();
    let wantsMore = true;
    const reader = new RecordReader(this.admin, this.topic, this.ports, {
      ...this.options,
      partitions,
      from,
      stop: () => this.needsJoin || this.isStopping,
    });
    this.nextOffsets = () => reader.nextOffsets();
    await reader.read((record) => {
      if (this.hasCrashed) return false;
      wantsMore = onRecord(record);
      return wantsMore;
    });
    await this.commitAll();
    // Other members may own the partitions from now on, so their offsets must not be committed.
    this.nextOffsets = () => NO_OFFSETS;
    return wantsMore;
  }

  /**
   * Returns the offset at which to start in each partition: the committed offset or, if there is
   * none, the start or end offset of the log.
   */
  private async startOffsets(partitions: readonly number[]): Promise<Map<number, number>> {
    const { fromBeginning, isolation } = this.options;
    const committed = await committedOffsets(this.admin, this.group);
    const topicPartitions = partitions.map((partition) => ({ topic: this.topic, partition }));
    const withoutCommit = topicPartitions.filter((each) => !committed.has(nameOf(each)));
    const existedAtStart = ({ partition }: TopicPartition): boolean => partition < this.initialPartitionCount;
    const [earliest, latest] = await Promise.all([
      offsetsAt(
        this.admin,
        fromBeginning ? withoutCommit : withoutCommit.filter((each) => !existedAtStart(each)),
        EARLIEST,
        isolation,
      ),
      offsetsAt(this.admin, fromBeginning ? [] : withoutCommit.filter(existedAtStart), LATEST, isolation),
    ]);
    this.committed = new Map();
    const offsets = new Map<number, number>();
    for (const topicPartition of topicPartitions) {
      const name = nameOf(topicPartition);
      const known = committed.get(name);
      if (known !== undefined) this.committed.set(topicPartition.partition, known);
      offsets.set(topicPartition.partition, known ?? earliest.get(name) ?? latest.get(name) ?? 0);
    }
    return offsets;
  }

  /**
   * Joins or rejoins the group at its current coordinator. Returns the partitions of this member.
   */
  private async join(): Promise<number[]> {
    let failingSinceMs: number | null = null;
    for (;;) {
      try {
        const partitions = await this.joinOnce();
        if (partitions !== null) return partitions;
        failingSinceMs = null;
      } catch (error) {
        if (!(error instanceof NoResponseFailure) || this.hasCrashed) throw error;
        const now = this.admin.runtime.wallMs();
        failingSinceMs ??= now;
        if (now - failingSinceMs > this.admin.retryLimitMs) throw error;
        await this.admin.runtime.pause(RETRY_PAUSE_MS);
      }
    }
  }

  /** Like `join`, but returns null if the member must join again. */
  private async joinOnce(): Promise<number[] | null> {
    const { link } = await coordinatorOf(this.admin, this.group);
    const joined = await link.call(
      Apis.JoinGroup,
      {
        groupId: this.group,
        sessionTimeoutMs: this.options.sessionTimeoutMs ?? SESSION_TIMEOUT_MS,
        rebalanceTimeoutMs: REBALANCE_TIMEOUT_MS,
        memberId: this.memberId,
        protocolType: CONSUMER,
        protocols: this.options.assignors.map((name) => ({ name, metadata: this.subscriptionFor(name) })),
      },
      REBALANCE_TIMEOUT_MS + 5_000,
    );
    if (joined.errorCode === ErrorCode.MEMBER_ID_REQUIRED) this.memberId = joined.memberId;
    else if (joined.errorCode === ErrorCode.INCONSISTENT_GROUP_PROTOCOL)
      throw new Failure(
        `The members of group ${this.group} do not support any of these assignors: ${this.options.assignors.join(", ")}.`,
      );
    else if (joined.errorCode !== ErrorCode.NONE) await this.recover(joined.errorCode);
    if (joined.errorCode !== ErrorCode.NONE) return null;
    this.memberId = joined.memberId;
    this.generation = joined.generationId;
    this.assignedCounts = null;
    const assignor = joined.protocolName as Assignor;
    const isLeader = joined.leader === joined.memberId && !joined.skipAssignment;
    const partitions = await this.sync(link, assignor, isLeader ? await this.assign(assignor, joined.members) : []);
    if (partitions === null) return null;
    const before = this.owned;
    this.owned = partitions;
    // The group must rebalance once more, to assign the partitions that this member has revoked.
    const hasRevoked = before.some((each) => !partitions.includes(each));
    return assignor === COOPERATIVE && hasRevoked ? null : partitions;
  }

  private subscriptionFor(assignor: Assignor): Uint8Array {
    const { topic } = this;
    const owned = assignor === COOPERATIVE ? this.owned.map((partition) => ({ topic, partition })) : [];
    return encodeSubscription({ topics: [topic], owned, generation: owned.length > 0 ? this.generation : -1 });
  }

  private async sync(
    link: BrokerLink,
    assignor: Assignor,
    assignments: readonly { memberId: string; assignment: Uint8Array }[],
  ): Promise<number[] | null> {
    const { errorCode, assignment } = await link.call(
      Apis.SyncGroup,
      {
        groupId: this.group,
        generationId: this.generation,
        memberId: this.memberId,
        protocolType: CONSUMER,
        protocolName: assignor,
        assignments: [...assignments],
      },
      REBALANCE_TIMEOUT_MS + 5_000,
    );
    if (errorCode !== ErrorCode.NONE) {
      await this.recover(errorCode);
      return null;
    }
    return decodeAssignment(assignment)
      .filter(({ topic }) => topic === this.topic)
      .map(({ partition }) => partition);
  }

  private async assign(
    assignor: Assignor,
    members: readonly { readonly memberId: string; readonly metadata: Uint8Array }[],
  ): Promise<{ memberId: string; assignment: Uint8Array }[]> {
    const subscribers = members.map(({ memberId, metadata }) => ({ memberId, ...decodeSubscription(metadata) }));
    const counts = await this.countPartitions([...new Set(subscribers.flatMap(({ topics }) => topics))]);
    this.assignedCounts = counts;
    return Array.from(assignPartitions(assignor, subscribers, counts), ([memberId, partitions]) => {
      return { memberId, assignment: encodeAssignment(partitions) };
    });
  }

  private async heartbeat(): Promise<void> {
    if (this.hasCrashed) return;
    const { generation } = this;
    try {
      await this.commit();
      const { link } = await coordinatorOf(this.admin, this.group);
      const request = { groupId: this.group, generationId: generation, memberId: this.memberId };
      const { errorCode } = await link.call(Apis.Heartbeat, request, 5_000);
      const isExcluded = errorCode !== ErrorCode.NONE && !KEEPS_MEMBERSHIP.has(memberRecovery(errorCode));
      if ((isExcluded || (await this.hasNewPartitions())) && generation === this.generation) this.needsJoin = true;
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
      // Rejoining reports the denial to the caller.
      if (error instanceof DeniedFailure) this.needsJoin = true;
      // Otherwise, the coordinator is not responding. The next heartbeat finds the new
      // coordinator, which reports whether the session has expired.
    }
  }

  /**
   * Returns whether the group's topics have more partitions than this member assigned. Only the
   * group's leader checks this, once per refresh interval.
   */
  private async hasNewPartitions(): Promise<boolean> {
    const { assignedCounts } = this;
    const now = this.admin.runtime.monotonicNs();
    const { metadataRefreshMs = METADATA_REFRESH_MS } = this.options;
    if (assignedCounts === null || now - this.lastRefreshNs < metadataRefreshMs * 1e6) return false;
    const counts = await this.countPartitions([...assignedCounts.keys()]);
    return [...counts].some(([topic, count]) => count !== assignedCounts.get(topic));
  }

  /** Returns the number of partitions by topic; 0 if a topic does not exist. */
  private async countPartitions(topicNames: readonly string[]): Promise<Map<string, number>> {
    this.lastRefreshNs = this.admin.runtime.monotonicNs();
    const { topics } = await this.admin.metadata(topicNames);
    return new Map(topics.map(({ name, partitions }) => [name ?? "", partitions.length]));
  }

  /**
   * Retries the commit until the coordinator accepts the offsets or rejects them permanently.
   * Throws a `Failure` on timeout.
   */
  private async commitAll(): Promise<void> {
    const deadline = this.admin.runtime.wallMs() + this.admin.retryLimitMs;
    for (;;) {
      const isOverdue = this.admin.runtime.wallMs() > deadline;
      try {
        const errorCode = await this.commit();
        if (errorCode === ErrorCode.NONE) return;
        if (isOverdue) throw this.groupFailure(errorCode);
      } catch (error) {
        if (isOverdue || !(error instanceof Failure) || error instanceof DeniedFailure) throw error;
      }
      await this.admin.runtime.pause(RETRY_PAUSE_MS);
    }
  }

  /** Commits new offsets. Returns an error code only if a retry may succeed. */
  private async commit(): Promise<number> {
    if (this.hasCrashed || this.uncommitted().length === 0) return ErrorCode.NONE;
    const { link } = await coordinatorOf(this.admin, this.group);
    // The offsets may have advanced during the coordinator lookup, so they are read again.
    const partitions = this.uncommitted();
    if (this.hasCrashed || partitions.length === 0) return ErrorCode.NONE;
    const request = {
      groupId: this.group,
      generationIdOrMemberEpoch: this.generation,
      memberId: this.memberId,
      topics: [{ name: this.topic, partitions }],
    };
    const { committed } = this;
    const { topics } = await link.call(Apis.OffsetCommit, request, 30_000, LAST_COMMIT_WITH_NAMES);
    let retriableCode: number = ErrorCode.NONE;
    for (const { partitionIndex, errorCode } of topics[0].partitions) {
      const sent = partitions.find((each) => each.partitionIndex === partitionIndex);
      if (errorCode === ErrorCode.NONE) committed.set(partitionIndex, sent?.committedOffset ?? -1);
      else if (errorCode === ErrorCode.REBALANCE_IN_PROGRESS || isRetriable(errorCode)) retriableCode = errorCode;
      else if (deniedRight(errorCode, this.rights) !== undefined) throw this.groupFailure(errorCode);
      // The generation has changed. The partition's next owner will read these records again.
      else this.needsJoin = true;
    }
    return retriableCode;
  }

  private uncommitted(): { partitionIndex: number; committedOffset: number; committedMetadata: string }[] {
    if (this.options.commits === false) return [];
    return [...this.nextOffsets()]
      .filter(([partition, offset]) => offset !== this.committed.get(partition))
      .map(([partitionIndex, committedOffset]) => ({ partitionIndex, committedOffset, committedMetadata: "" }));
  }

  private async leave(): Promise<void> {
    const { link } = await coordinatorOf(this.admin, this.group);
    await link.call(Apis.LeaveGroup, {
      groupId: this.group,
      ...((link.versionOf(Apis.LeaveGroup) ?? 0) >= 3
        ? { members: [{ memberId: this.memberId }] }
        : { memberId: this.memberId }),
    });
  }

  /** Prepares to retry the join. Throws if the error is not recoverable. */
  private async recover(errorCode: number): Promise<void> {
    const recovery = memberRecovery(errorCode);
    if (recovery === "fail") throw this.groupFailure(errorCode);
    if (recovery === "join-as-new") {
      this.memberId = "";
      this.owned = [];
    }
    if (recovery !== "rejoin") await this.admin.runtime.pause(RETRY_PAUSE_MS);
  }

  private groupFailure(errorCode: number): Failure {
    return errorFailure(errorCode, null, `Group ${this.group}`, ...this.rights);
  }

  private get rights(): Right[] {
    return [onGroup("read", this.group), onTopic("read", this.topic)];
  }
}

const COOPERATIVE: Assignor = "cooperative-sticky";
