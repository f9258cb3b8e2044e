import type { EventFeed } from "../base/events.js";
import { type Uuid, ZERO_UUID } from "../base/uuid.js";
import {
  type CoordinatorRecord,
  type CoordinatorResult,
  EMPTY_RESULT,
  resultOf,
} from "../coordinator/coordinator-result.js";
import type { CoordinatorShard, ReplayedRecord, ShardContext } from "../coordinator/shard.js";
import type { MetadataDelta } from "../metadata/delta.js";
import { decodeRecordKey, decodeRecordValue, recordTypeOf } from "../protocol/coordinator-record.js";
import { ErrorCode } from "../protocol/errors.js";
import { GroupRecords } from "../protocol/group-records.js";
import { ClassicGroup } from "./classic/group.js";
import { ClassicJoin } from "./classic/join.js";
import { classicHeartbeat, classicLeave, type LeaveResult } from "./classic/leave.js";
import { ClassicRebalance, joinErrorResponse } from "./classic/rebalance.js";
import { ClassicSync } from "./classic/sync.js";
import { ConsumerGroups } from "./consumer/consumer-groups.js";
import { ConsumerGroup } from "./consumer/group.js";
import type { Group } from "./group.js";
import type { GroupConfigs } from "./group-configs.js";
import { newGroupRecord, offsetTombstone, restoreGroup } from "./group-records.js";
import type {
  CommitRequest,
  CommitTopicResult,
  ConsumerHeartbeatRequest,
  ConsumerHeartbeatResponse,
  FetchRequest,
  GroupClient,
  HeartbeatBody,
  JoinRequest,
  JoinResponse,
  LeaveRequest,
  Reply,
  SyncRequest,
  SyncResponse,
} from "./group-request.js";
import type { GroupSettings } from "./group-settings.js";
import { commitOffsets, deleteAllOffsets } from "./offsets/commit.js";
import { deleteOffsetsOfTopics, expireOffsets } from "./offsets/expiry.js";
import { GroupOffsets } from "./offsets/group-offsets.js";

/** First version of OffsetCommit with a separate error code for an unknown group. */
const GROUP_NOT_FOUND_VERSION = 9;
const EXPIRY_KEY = "expiry";
/** Number of groups to check for expired offsets per turn of the event loop. */
const GROUPS_PER_SLICE = 500;

/**
 * The groups that are stored in one partition of `__consumer_offsets`, with their offsets (Kafka:
 * GroupCoordinatorShard).
 */
export class GroupShard implements CoordinatorShard {
  /** Groups of all types, keyed by id. */
  readonly groups = new Map<string, Group>();
  readonly offsets = new GroupOffsets();
  private readonly context: ShardContext;
  private readonly settings: GroupSettings;
  private readonly rebalance: ClassicRebalance;
  private readonly joins: ClassicJoin;
  private readonly syncs: ClassicSync;
  private readonly consumers: ConsumerGroups;

  constructor(context: ShardContext, settings: GroupSettings, configs: GroupConfigs, events: EventFeed) {
    this.context = context;
    this.settings = settings;
    this.rebalance = new ClassicRebalance(context, settings, this.groups, events);
    this.joins = new ClassicJoin(context, settings, this.rebalance);
    this.syncs = new ClassicSync(context, this.rebalance);
    this.consumers = new ConsumerGroups(context, settings, configs, this.groups, this.rebalance, events);
  }

  replay(record: ReplayedRecord): void {
    const { key, value, offset, producerId } = record;
    const type = recordTypeOf(key);
    switch (type) {
      case GroupRecords.LegacyOffsetCommit.type: {
        const decoded = decodeRecordKey(GroupRecords.LegacyOffsetCommit, key);
        const legacy = value === null ? null : decodeRecordValue(GroupRecords.LegacyOffsetCommit, value).value;
        const committed = legacy && { ...legacy, leaderEpoch: -1, expireTimestamp: -1, topicId: ZERO_UUID };
        if (committed !== null) this.ensureGroupExists(decoded.group);
        this.offsets.replay(offset, producerId, decoded, committed);
        break;
      }
      case GroupRecords.OffsetCommit.type: {
        const decoded = decodeRecordKey(GroupRecords.OffsetCommit, key);
        const committed = value === null ? null : decodeRecordValue(GroupRecords.OffsetCommit, value).value;
        if (committed !== null) this.ensureGroupExists(decoded.group);
        this.offsets.replay(offset, producerId, decoded, committed);
        break;
      }
      case GroupRecords.GroupMetadata.type: {
        const { group } = decodeRecordKey(GroupRecords.GroupMetadata, key);
        // The tombstone may have been written when the group changed from classic to another type,
        // so remove only a classic group.
        if (value !== null || this.groups.get(group) instanceof ClassicGroup) this.groups.delete(group);
        if (value !== null)
          this.groups.set(group, restoreGroup(group, decodeRecordValue(GroupRecords.GroupMetadata, value).value));
        break;
      }
      default:
        // All other records belong to consumer groups. Share and streams groups are not supported
        // yet.
        this.consumers.replay(type, key, value);
        break;
    }
  }

  replayEndTransaction(producerId: number, _producerEpoch: number, committed: boolean): void {
    this.offsets.replayEndTransaction(producerId, committed);
  }

  onLoaded(): void {
    this.consumers.onLoaded();
    for (const group of this.classicGroups()) {
      this.rebalance.publishState(group, "this broker is the new coordinator");
      for (const member of group.members.values()) this.rebalance.restartSessionTimeout(group, member);
      if (group.members.size > this.settings.maxSize) {
        this.context.commit(this.rebalance.prepareRebalance(group, "the group has more members than group.max.size"));
      }
    }
    this.scheduleExpiry();
  }

  /**
   * Deletes the offsets of deleted topics, and marks the consumer groups whose topics have changed.
   */
  onMetadata(delta: MetadataDelta): void {
    this.consumers.onMetadata(delta);
    if (delta.topics.deleted.size === 0) return;
    const deleted = new Map<string, Uuid>();
    for (const [id, name] of delta.topics.deleted) deleted.set(name, id);
    this.context.commit(resultOf(deleteOffsetsOfTopics(deleted, this.offsets), false));
  }

  onUnloaded(): void {
    for (const group of this.classicGroups()) {
      group.transitionTo("Dead", group.stateTimestampMs);
      for (const member of group.members.values()) {
        group.respondToJoin(member, joinErrorResponse(member.memberId, ErrorCode.NOT_COORDINATOR));
        member.respondToSync({ errorCode: ErrorCode.NOT_COORDINATOR });
      }
    }
  }

  join(client: GroupClient, request: JoinRequest, reply: Reply<JoinResponse>): CoordinatorResult {
    const existing = this.groups.get(request.groupId);
    if (existing instanceof ClassicGroup) return this.joins.join(existing, client, request, reply);
    if (existing instanceof ConsumerGroup && !existing.isEmpty) {
      return this.consumers.classic.join(existing, client, request, reply);
    }
    if (request.memberId !== "") {
      reply(joinErrorResponse(request.memberId, ErrorCode.UNKNOWN_MEMBER_ID));
      return EMPTY_RESULT;
    }
    // An empty group of another type becomes a classic group. Its offsets are kept.
    const tombstones = existing?.tombstones() ?? [];
    const group = this.createGroup(request.groupId);
    const result = this.joins.join(group, client, request, reply);
    if (result !== EMPTY_RESULT) return result;
    // Write the new group to the log even if the member has not completed its join.
    const completion = {
      onCommitted: () => {},
      onFailed: (errorCode: number, isLogged: boolean) => {
        reply(joinErrorResponse("", errorCode));
        if (group.generationId > 0 || this.groups.get(request.groupId) !== group) return;
        this.discardGroup(group);
        if (isLogged) this.createGroup(request.groupId);
        else if (existing !== undefined) this.groups.set(request.groupId, existing);
      },
    };
    return { records: [...tombstones, newGroupRecord(group)], shouldReplay: false, isAtomic: true, completion };
  }

  sync(request: SyncRequest, reply: Reply<SyncResponse>): CoordinatorResult {
    const group = this.groups.get(request.groupId);
    if (group instanceof ClassicGroup) return this.syncs.sync(group, request, reply);
    if (group instanceof ConsumerGroup) return this.consumers.classic.sync(group, request, reply);
    reply({ errorCode: ErrorCode.UNKNOWN_MEMBER_ID });
    return EMPTY_RESULT;
  }

  /** Handles Heartbeat. Returns an ErrorCode. */
  heartbeat(request: HeartbeatBody): number {
    const group = this.groups.get(request.groupId);
    if (group instanceof ClassicGroup) return classicHeartbeat(group, request, this.rebalance);
    return group instanceof ConsumerGroup
      ? this.consumers.classic.heartbeat(group, request)
      : ErrorCode.UNKNOWN_MEMBER_ID;
  }

  leave(request: LeaveRequest, results: LeaveResult[]): CoordinatorResult {
    const group = this.groups.get(request.groupId);
    if (group instanceof ClassicGroup) return classicLeave(group, request, this.rebalance, results);
    if (group instanceof ConsumerGroup) return this.consumers.leave(group, request, results);
    for (const { memberId, groupInstanceId } of request.members) {
      results.push({ memberId, groupInstanceId, errorCode: ErrorCode.UNKNOWN_MEMBER_ID });
    }
    return EMPTY_RESULT;
  }

  /** Handles ConsumerGroupHeartbeat (see `ConsumerGroups.heartbeat`). */
  consumerHeartbeat(
    client: GroupClient,
    request: ConsumerHeartbeatRequest,
    setResponse: (response: ConsumerHeartbeatResponse) => void,
  ): CoordinatorResult {
    return this.consumers.heartbeat(client, request, setResponse);
  }

  /**
   * Returns an ErrorCode for the whole OffsetCommit request. If the code is 0, `commit` determines
   * a result for each partition.
   */
  commitError(request: CommitRequest, version: number): number {
    const { groupId, memberId, generationIdOrMemberEpoch } = request;
    const group = this.groups.get(groupId);
    if (group === undefined) {
      // A commit without a generation creates a simple group.
      if (generationIdOrMemberEpoch < 0) return 0;
      return version >= GROUP_NOT_FOUND_VERSION ? ErrorCode.GROUP_ID_NOT_FOUND : ErrorCode.ILLEGAL_GENERATION;
    }
    const error = group.commitError(request, version, false);
    if (error !== 0 || !(group instanceof ClassicGroup)) return error;
    const member = group.members.get(memberId);
    // A commit proves that the member is alive.
    if (member !== undefined && (group.state === "Stable" || group.state === "PreparingRebalance")) {
      this.rebalance.restartSessionTimeout(group, member);
    }
    return 0;
  }

  /**
   * Returns an ErrorCode for the whole TxnOffsetCommit request. Unlike `commitError`, it returns
   * the same code for an unknown group in all versions.
   */
  transactionalCommitError(request: CommitRequest): number {
    const group = this.groups.get(request.groupId);
    if (group === undefined) return request.generationIdOrMemberEpoch < 0 ? 0 : ErrorCode.ILLEGAL_GENERATION;
    return group.commitError(request, 0, true);
  }

  commit(request: CommitRequest, results: CommitTopicResult[]): CoordinatorResult {
    return commitOffsets(request, this.settings.maxOffsetMetadataLength, this.rebalance.nowMs, results);
  }

  /**
   * Returns an ErrorCode for a whole OffsetFetch request, or 0 if there is no error. An unknown
   * group is not an error and simply has no offsets.
   */
  fetchError(request: FetchRequest): number {
    return this.groups.get(request.groupId)?.fetchError(request) ?? 0;
  }

  /** Returns 0 if the group can be deleted, otherwise GROUP_ID_NOT_FOUND or NON_EMPTY_GROUP. */
  deleteError(groupId: string): number {
    const group = this.groups.get(groupId);
    if (group === undefined || group.state === "Dead") return ErrorCode.GROUP_ID_NOT_FOUND;
    return group.isEmpty ? 0 : ErrorCode.NON_EMPTY_GROUP;
  }

  /** Appends to `records` the tombstones for an empty group and its offsets. */
  deleteRecords(groupId: string, records: CoordinatorRecord[]): void {
    deleteAllOffsets(groupId, this.offsets, records);
    this.rebalance.cancelTimers(groupId);
    records.push(...(this.groups.get(groupId)?.tombstones() ?? []));
  }

  /**
   * Returns 0 if the group's offsets can be deleted. Otherwise, returns GROUP_ID_NOT_FOUND, or
   * NON_EMPTY_GROUP if the members' subscriptions are unknown.
   */
  offsetDeleteError(groupId: string): number {
    return this.groups.get(groupId)?.offsetDeleteError() ?? ErrorCode.GROUP_ID_NOT_FOUND;
  }

  /**
   * Returns 0 if the topic's offsets can be deleted, or GROUP_SUBSCRIBED_TO_TOPIC if members
   * subscribe to the topic.
   */
  offsetDeleteTopicError(groupId: string, topic: string): number {
    return this.groups.get(groupId)?.isSubscribedTo(topic) ? ErrorCode.GROUP_SUBSCRIBED_TO_TOPIC : 0;
  }

  offsetDeleteRecord(groupId: string, topic: string, partition: number): CoordinatorRecord | null {
    const { committed } = this.offsets;
    const exists =
      committed.get(groupId, topic, partition) !== undefined || this.offsets.isUnstable(groupId, topic, partition);
    return exists ? offsetTombstone(groupId, topic, partition) : null;
  }

  private createGroup(groupId: string): ClassicGroup {
    const group = new ClassicGroup(groupId, "Empty", this.rebalance.nowMs);
    this.groups.set(groupId, group);
    return group;
  }

  private *classicGroups(): Generator<ClassicGroup, void> {
    for (const group of this.groups.values()) if (group instanceof ClassicGroup) yield group;
  }

  /**
   * Removes a group whose creation could not be written to the log. Its waiting members must
   * rejoin.
   */
  private discardGroup(group: ClassicGroup): void {
    for (const memberId of [...group.members.keys()]) {
      this.rebalance.cancelSessionTimeout(group.groupId, memberId);
      group.remove(memberId);
    }
    this.rebalance.cancelTimers(group.groupId);
    this.groups.delete(group.groupId);
  }

  /** Creates a simple group if offsets are replayed for a group that does not exist. */
  private ensureGroupExists(groupId: string): void {
    if (!this.groups.has(groupId)) this.createGroup(groupId);
  }

  /**
   * Deletes all expired offsets and groups now. Always returns true, because another call would
   * find nothing left to delete.
   */
  expireNow(): boolean {
    for (const result of this.deleteExpired()) this.context.commit(result);
    return true;
  }

  private scheduleExpiry(): void {
    this.context.timers.schedule(EXPIRY_KEY, this.settings.offsetsRetentionCheckMs, () => this.expire());
  }

  private expire(): CoordinatorResult {
    this.scheduleExpiry();
    this.context.commitInSlices(this.deleteExpired());
    return EMPTY_RESULT;
  }

  /**
   * Yields the records that delete expired offsets and groups. All records of one group are in the
   * same slice.
   */
  private *deleteExpired(): Generator<CoordinatorResult, void> {
    if (!this.context.isClockTrusted) return;
    let records: CoordinatorRecord[] = [];
    let groupsLeft = GROUPS_PER_SLICE;
    for (const group of this.groups.values()) {
      if (groupsLeft-- === 0) {
        yield resultOf(records, false);
        records = [];
        groupsLeft = GROUPS_PER_SLICE;
      }
      const { nowMs } = this.rebalance;
      const hasNoOffsets = expireOffsets(group, this.offsets, nowMs, this.settings.offsetsRetentionMs, records);
      if (hasNoOffsets && group.isRemovable) {
        this.rebalance.cancelTimers(group.groupId);
        records.push(...group.tombstones());
      }
    }
    yield resultOf(records, false);
  }
}
