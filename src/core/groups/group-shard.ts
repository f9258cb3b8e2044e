import { assert } from "../base/assert.ts";
import type { EventFeed } from "../base/events.ts";
import { type Uuid, ZERO_UUID } from "../base/uuid.ts";
import { ENTRY_BYTES, type StateAdmission, type Tally, textSize } from "../config/memory/state-kinds.ts";
import {
  type CoordinatorRecord,
  type CoordinatorResult,
  EMPTY_RESULT,
  resultOf,
} from "../coordinator/coordinator-result.ts";
import type { CoordinatorShard, ReplayedRecord, ShardContext } from "../coordinator/shard.ts";
import type { MetadataDelta } from "../metadata/delta.ts";
import { changedNotes } from "../metadata/undo-notes.ts";
import { decodeRecordKey, decodeRecordValue, recordTypeOf } from "../protocol/coordinator-record.ts";
import { ErrorCode } from "../protocol/errors.ts";
import { KeptOffset } from "../protocol/group-records/kept-offset.ts";
import { GroupRecords } from "../protocol/group-records.ts";
import { ClassicGroups } from "./classic/classic-groups.ts";
import type { LeaveResult } from "./classic/leave.ts";
import { memberBytes } from "./classic/member.ts";
import { joinErrorResponse } from "./classic/rebalance.ts";
import type { Group } from "./group.ts";
import type { GroupConfigs } from "./group-configs.ts";
import type { GroupHost, GroupManager, GroupType } from "./group-manager.ts";
import { offsetTombstone } from "./group-records.ts";
import type {
  CommitRequest,
  CommitTopicResult,
  FetchRequest,
  GroupClient,
  HeartbeatBody,
  JoinRequest,
  JoinResponse,
  LeaveRequest,
  Reply,
  SyncRequest,
  SyncResponse,
} from "./group-request.ts";
import type { GroupSettings } from "./group-settings.ts";
import type { MemberTimeouts } from "./member-timeouts.ts";
import { Rejection } from "./modern/rejection.ts";
import { addedBytes, commitOffsets, deleteAllOffsets } from "./offsets/commit.ts";
import { expireOffsets } from "./offsets/expiry.ts";
import { GroupOffsets } from "./offsets/group-offsets.ts";
import { KeptOffsets } from "./offsets/kept-offsets.ts";
import { replacingTopics } from "./offsets/replacing-topics.ts";

/** First version of OffsetCommit with a separate error code for an unknown group. */
const GROUP_NOT_FOUND_VERSION = 9;
const EXPIRY_KEY = "expiry";
/** Number of groups to check for expired offsets per turn of the event loop. */
const GROUPS_PER_SLICE = 500;
const RECORDS_PER_SLICE = 2000;

/**
 * The groups that are stored in one partition of `__consumer_offsets`, with their offsets (Kafka:
 * GroupCoordinatorShard).
 */
export class GroupShard implements CoordinatorShard, GroupHost {
  readonly groups = new Map<string, Group>();
  readonly offsets = new GroupOffsets();
  private readonly keptOffsets: KeptOffsets;
  private readonly admission: StateAdmission;
  readonly context: ShardContext;
  readonly settings: GroupSettings;
  readonly configs: GroupConfigs;
  readonly events: EventFeed;
  readonly memberTimeouts: MemberTimeouts;
  private readonly managers = new Map<GroupType, GroupManager>();
  private readonly byType = new Map<string, GroupManager>();
  private readonly byRecordType = new Map<number, GroupManager>();
  /** Manager of the groups that JoinGroup and OffsetCommit create. */
  private readonly classic: ClassicGroups;

  constructor(
    context: ShardContext,
    settings: GroupSettings,
    configs: GroupConfigs,
    events: EventFeed,
    memberTimeouts: MemberTimeouts,
    types: readonly GroupType[],
    admission: StateAdmission,
  ) {
    this.admission = admission;
    this.keptOffsets = new KeptOffsets(this.offsets, context);
    this.context = context;
    this.settings = settings;
    this.configs = configs;
    this.events = events;
    this.memberTimeouts = memberTimeouts;
    this.classic = this.manager(ClassicGroups);
    for (const manager of types.map((type) => this.manager(type))) {
      this.byType.set(manager.type, manager);
      for (const { type } of manager.recordTypes) {
        assert(!this.byRecordType.has(type), "a record type must belong to only one group type");
        this.byRecordType.set(type, manager);
      }
    }
  }

  manager<M extends GroupManager>(type: GroupType<M>): M {
    // Managers are created on demand, because one manager's constructor may need another manager.
    if (!this.managers.has(type)) this.managers.set(type, new type(this));
    return this.managers.get(type) as M;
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
      case KeptOffset.type:
        this.keptOffsets.replay(key, value);
        break;
      default:
        // Records of unsupported group types are skipped, because Apache Kafka may have written the log.
        this.byRecordType.get(type)?.replay(type, key, value);
    }
  }

  replayEndTransaction(producerId: number, _producerEpoch: number, committed: boolean): void {
    this.offsets.replayEndTransaction(producerId, committed);
  }

  onLoaded(): void {
    for (const manager of this.byType.values()) manager.onLoaded?.();
    this.scheduleExpiry();
    // A topic may have been deleted or restored while no broker had this shard.
    for (const topic of replacingTopics(this.context.image).values()) this.removeConsumersOf(topic);
    this.keptOffsets.catchUp();
  }

  /** Notifies the managers, and deletes the offsets of deleted topics, or keeps them for an undo. */
  onMetadata(delta: MetadataDelta): void {
    for (const manager of this.byType.values()) manager.onMetadata?.(delta);
    const { context, keptOffsets } = this;
    keptOffsets.followTopics(delta);
    const notes = changedNotes(delta);
    if (notes.length === 0) return;
    for (const [topicId, topic] of replacingTopics(context.image))
      if (delta.topics.changed.get(topicId)?.isNew) this.removeConsumersOf(topic);
    keptOffsets.followNotes(notes.map(({ subject }) => subject));
  }

  /** Makes the members of a topic's groups join again, so that they fetch the committed offsets instead of committing theirs. */
  private removeConsumersOf(topic: string): void {
    for (const group of [...this.groups.values()]) {
      if (group.isEmpty || !group.isSubscribedTo(topic)) continue;
      const result = this.managerOf(group)?.removeMembers?.(group, `${topic} was replaced by a restored topic`);
      if (result !== undefined) this.context.commit(result);
    }
  }

  /** Returns the records for the kept offsets that a topic that is being restored lacks. Adds its groups to `groups`. */
  restoreOffsets(topicId: Uuid, groups: Set<string>): CoordinatorResult {
    return resultOf(this.keptOffsets.restore(topicId, groups), false);
  }

  weighGroups(tally: Tally): void {
    for (const { groupId, storedBytes = 0 } of this.groups.values()) tally(groupId, groupBytes(groupId) + storedBytes);
    this.offsets.weigh(tally);
    this.keptOffsets.weigh(tally);
  }

  weighMembers(tally: Tally): void {
    for (const { groupId, membersBytes } of this.groups.values()) tally(groupId, membersBytes);
  }

  admitGroup(groupId: string, bytes: number): Rejection | null {
    const exists = this.groups.has(groupId);
    return rejectionFor(this.admission.admit("groups", bytes + (exists ? 0 : groupBytes(groupId)), exists));
  }

  admitMember(groupId: string, memberId: string, bytes: number): Rejection | null {
    if (this.groups.get(groupId)?.members.has(memberId)) return null;
    return this.admitGroup(groupId, 0) ?? rejectionFor(this.admission.admit("members", bytes));
  }

  /** Returns an ErrorCode for a whole commit, which is 0 if the heap has room for it. */
  admitCommit(request: CommitRequest): number {
    const bytes = addedBytes(request, this.settings.maxOffsetMetadataLength, this.offsets);
    return this.admitGroup(request.groupId, bytes) === null ? 0 : ErrorCode.INVALID_COMMIT_OFFSET_SIZE;
  }

  onUnloaded(): void {
    for (const manager of this.byType.values()) manager.onUnloaded?.();
  }

  join(client: GroupClient, request: JoinRequest, reply: Reply<JoinResponse>): CoordinatorResult {
    const rejection = this.admitMember(
      request.groupId,
      request.memberId,
      memberBytes(client.clientId, request.protocols),
    );
    if (rejection !== null) {
      reply(joinErrorResponse("", rejection.errorCode));
      return EMPTY_RESULT;
    }
    const group = this.groups.get(request.groupId);
    if (group === undefined || group.isReplaceable) return this.classic.join(group, client, request, reply);
    const protocol = this.managerOf(group)?.classicProtocol;
    if (protocol) return protocol.join(group, client, request, reply);
    reply(joinErrorResponse(request.memberId, ErrorCode.INCONSISTENT_GROUP_PROTOCOL));
    return EMPTY_RESULT;
  }

  sync(request: SyncRequest, reply: Reply<SyncResponse>): CoordinatorResult {
    const group = this.groups.get(request.groupId);
    const protocol = group && this.managerOf(group)?.classicProtocol;
    if (protocol) return protocol.sync(group, request, reply);
    reply({ errorCode: ErrorCode.UNKNOWN_MEMBER_ID });
    return EMPTY_RESULT;
  }

  /** Handles Heartbeat. Returns an ErrorCode. */
  heartbeat(request: HeartbeatBody): number {
    const group = this.groups.get(request.groupId);
    const protocol = group && this.managerOf(group)?.classicProtocol;
    return protocol ? protocol.heartbeat(group, request) : ErrorCode.UNKNOWN_MEMBER_ID;
  }

  leave(request: LeaveRequest, results: LeaveResult[]): CoordinatorResult {
    const group = this.groups.get(request.groupId);
    const protocol = group && this.managerOf(group)?.classicProtocol;
    if (protocol) return protocol.leave(group, request, results);
    for (const { memberId, groupInstanceId } of request.members) {
      results.push({ memberId, groupInstanceId, errorCode: ErrorCode.UNKNOWN_MEMBER_ID });
    }
    return EMPTY_RESULT;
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
    if (error === 0) this.managerOf(group)?.onCommit?.(group, memberId);
    return error;
  }

  /** Returns an ErrorCode for the whole TxnOffsetCommit request, as its latest version defines it. */
  transactionalCommitError(request: CommitRequest): number {
    const group = this.groups.get(request.groupId);
    if (group === undefined) return request.generationIdOrMemberEpoch < 0 ? 0 : ErrorCode.GROUP_ID_NOT_FOUND;
    return group.commitError(request, 0, true);
  }

  commit(request: CommitRequest, results: CommitTopicResult[]): CoordinatorResult {
    return commitOffsets(request, this.settings, this.nowMs, results);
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
    for (const manager of this.byType.values()) manager.onDelete?.(groupId);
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

  private managerOf(group: Group): GroupManager | undefined {
    return this.byType.get(group.type);
  }

  private get nowMs(): number {
    return this.context.ports.clock.wallMs();
  }

  /** Creates a simple group if offsets are replayed for a group that does not exist. */
  private ensureGroupExists(groupId: string): void {
    if (!this.groups.has(groupId)) this.classic.createGroup(groupId);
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
    const limits = this.context.retention;
    if (limits === null) return;
    this.keptOffsets.catchUp();
    const retentionMs = Math.max(this.settings.offsetsRetentionMs, limits.offsetsRetentionMs);
    let records: CoordinatorRecord[] = [];
    let groupsLeft = GROUPS_PER_SLICE;
    for (const group of this.groups.values()) {
      const hasNoOffsets = expireOffsets(group, this.offsets, limits.nowMs, retentionMs, records);
      if (hasNoOffsets && group.isRemovable) {
        for (const manager of this.byType.values()) manager.onDelete?.(group.groupId);
        records.push(...group.tombstones());
      }
      if (--groupsLeft > 0 && records.length < RECORDS_PER_SLICE) continue;
      yield resultOf(records, false);
      records = [];
      groupsLeft = GROUPS_PER_SLICE;
    }
    yield resultOf(records, false);
  }
}

function groupBytes(groupId: string): number {
  return ENTRY_BYTES.group + textSize(groupId);
}

function rejectionFor(reason: string | null): Rejection | null {
  return reason === null ? null : new Rejection(ErrorCode.GROUP_MAX_SIZE_REACHED, reason);
}
