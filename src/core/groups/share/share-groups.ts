import { type CoordinatorResult, EMPTY_RESULT, resultOf } from "../../coordinator/coordinator-result.ts";
import type { ShardContext } from "../../coordinator/shard.ts";
import type { MetadataDelta } from "../../metadata/delta.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import type {
  ShareGroupHeartbeatRequest,
  ShareGroupHeartbeatResponse,
} from "../../protocol/messages/76-share-group-heartbeat.ts";
import type { Input } from "../../protocol/schema.ts";
import type { GroupHost, GroupManager } from "../group-manager.ts";
import type { GroupClient } from "../group-request.ts";
import { modernMemberBytes } from "../modern/content-bytes.ts";
import { topicChanges } from "../modern/metadata-hash.ts";
import { listPartitions } from "../modern/partitions.ts";
import { Rejection } from "../modern/rejection.ts";
import { shareGroupConfig } from "./config.ts";
import { ShareGroup } from "./group.ts";
import { LEAVE_EPOCH, planHeartbeat, removalRecords, senderRejection } from "./heartbeat.ts";
import { stateTopicsRecord } from "./records.ts";
import { replayShareRecord, SHARE_RECORDS, type ShareGroupStore } from "./replay.ts";
import { listedTopicIds, type StateTopic, type StateTopics, withoutTopics } from "./state-topics.ts";

export type ShareHeartbeatResponse = Input<typeof ShareGroupHeartbeatResponse>;

/** A request to give partitions new state in the share coordinator. */
export interface Initialization {
  readonly stateEpoch: number;
  /** The partitions, and their start offsets in the same order; −1 leaves the choice to the first fetch. */
  readonly topics: readonly (StateTopic & { readonly startOffsets: readonly number[] })[];
}

/** The result of a heartbeat. The response and the initialization must wait until `result` is committed. */
export interface HeartbeatOutcome {
  readonly result: CoordinatorResult;
  readonly response: ShareHeartbeatResponse;
  readonly initialization: Initialization | null;
}

/** Manages the share groups of a shard: their heartbeats, session timeouts and records. */
export class ShareGroups implements GroupManager<ShareGroup>, ShareGroupStore {
  readonly type = "share";
  readonly recordTypes = SHARE_RECORDS;
  private readonly host: GroupHost;
  private readonly context: ShardContext;
  /** The share groups among the shard's groups. */
  private readonly own = new Map<string, ShareGroup>();

  constructor(host: GroupHost) {
    this.host = host;
    this.context = host.context;
  }

  /** Returns the group. If it does not exist and `creates` is set, returns a new group that has no records yet. */
  find(groupId: string, creates: boolean): ShareGroup | Rejection {
    const group = this.host.groups.get(groupId);
    if (group instanceof ShareGroup) return group;
    if (group === undefined && creates) return new ShareGroup(groupId);
    const message =
      group === undefined ? `Share group ${groupId} not found.` : `Group ${groupId} is not a share group.`;
    return new Rejection(ErrorCode.GROUP_ID_NOT_FOUND, message);
  }

  heartbeat(client: GroupClient, request: ShareGroupHeartbeatRequest): HeartbeatOutcome {
    const { groupId, memberId, memberEpoch } = request;
    const { image, ports } = this.context;
    const group = this.find(groupId, memberEpoch === 0);
    if (group instanceof Rejection) return rejected(group);
    const config = shareGroupConfig(this.host.configs, groupId, image);
    const rejection = senderRejection(group, request, config.maxSize);
    if (rejection !== null) return rejected(rejection);
    if (memberEpoch === LEAVE_EPOCH) {
      const result = this.remove(group, [memberId], `${memberId} left`);
      return { result, response: { memberId, memberEpoch }, initialization: null };
    }

    const plan = planHeartbeat(group, client, request, config, image.topics, ports.clock.wallMs());
    const { member, uninitialized } = plan;
    const noRoom =
      this.host.admitGroup(groupId, group.addedBytes(uninitialized)) ??
      (memberEpoch === 0 ? this.host.admitMember(groupId, memberId, modernMemberBytes(member)) : null);
    if (noRoom !== null) return rejected(noRoom);
    this.restartSessionTimeout(groupId, memberId, config.sessionTimeoutMs);
    const includesAssignment = plan.hasNewAssignment || request.subscribedTopicNames !== null;
    const response = {
      memberId,
      memberEpoch: member.epoch,
      heartbeatIntervalMs: config.heartbeatIntervalMs,
      assignment: includesAssignment ? { topicPartitions: listPartitions(member.assigned) } : null,
    };
    const topics = uninitialized.map((topic) => {
      // Partitions that are added to a topic start at 0, or their first records would be skipped.
      const startOffset = group.stateTopics.initialized.has(topic.topicId) ? 0 : -1;
      return { ...topic, startOffsets: topic.partitions.map(() => startOffset) };
    });
    const initialization = topics.length === 0 ? null : { stateEpoch: plan.groupEpoch, topics };
    const cause = group.members.has(memberId) ? null : `${memberId} joined`;
    return { result: this.published(resultOf(plan.records), groupId, cause), response, initialization };
  }

  /** Returns the result that removes all members of a group, after a restore or a skip of time. */
  removeAllMembers(groupId: string, cause: string): CoordinatorResult {
    const group = this.own.get(groupId);
    return group === undefined || group.isEmpty ? EMPTY_RESULT : this.remove(group, [...group.members.keys()], cause);
  }

  /** Returns the result that changes a group's list of state. It is empty if the group no longer exists. */
  changeStateTopics(groupId: string, change: (state: StateTopics) => StateTopics): CoordinatorResult {
    const group = this.own.get(groupId);
    return group === undefined ? EMPTY_RESULT : resultOf([stateTopicsRecord(groupId, change(group.stateTopics))]);
  }

  replay(type: number, key: Uint8Array, value: Uint8Array | null): void {
    replayShareRecord(this, type, key, value);
  }

  onLoaded(): void {
    for (const { groupId, members } of this.own.values()) {
      const { sessionTimeoutMs } = shareGroupConfig(this.host.configs, groupId, this.context.image);
      for (const memberId of members.keys()) this.restartSessionTimeout(groupId, memberId, sessionTimeoutMs);
    }
    this.forgetDeletedTopics();
  }

  onMetadata(delta: MetadataDelta): void {
    if (this.own.size === 0 || topicChanges(delta).changed.size === 0) return;
    for (const group of this.own.values()) group.isMetadataStale = true;
    if (delta.topics.deleted.size > 0) this.forgetDeletedTopics();
  }

  getOrCreateGroup(groupId: string, isTombstone: boolean): ShareGroup | null {
    const existing = this.host.groups.get(groupId);
    if (existing instanceof ShareGroup) return existing;
    if (isTombstone) return null;
    const group = new ShareGroup(groupId);
    this.host.groups.set(groupId, group);
    this.own.set(groupId, group);
    return group;
  }

  deleteShareGroup(groupId: string): void {
    this.own.delete(groupId);
    if (this.host.groups.get(groupId) instanceof ShareGroup) this.host.groups.delete(groupId);
  }

  onMemberRemoved(groupId: string, memberId: string): void {
    this.context.timers.cancel(sessionKey(groupId, memberId));
  }

  /** Removes deleted topics from the groups' lists. The share coordinator deletes their state itself. */
  private forgetDeletedTopics(): void {
    const { byId } = this.context.image.topics;
    for (const { groupId, stateTopics } of this.own.values()) {
      const deleted = [...listedTopicIds(stateTopics)].filter((id) => byId.get(id) === undefined);
      if (deleted.length === 0) continue;
      this.context.commit(this.changeStateTopics(groupId, (state) => withoutTopics(state, deleted)));
    }
  }

  private restartSessionTimeout(groupId: string, memberId: string, timeoutMs: number): void {
    this.context.timers.schedule(sessionKey(groupId, memberId), timeoutMs, () => {
      const group = this.own.get(groupId);
      if (!group?.members.has(memberId)) return EMPTY_RESULT;
      // If the removal cannot be written, it is retried. A successful removal cancels this timer.
      this.restartSessionTimeout(groupId, memberId, timeoutMs);
      this.host.memberTimeouts.report(groupId, memberId);
      return this.remove(group, [memberId], `the session of ${memberId} expired`);
    });
  }

  private remove(group: ShareGroup, memberIds: readonly string[], cause: string): CoordinatorResult {
    const records = removalRecords(group, memberIds, this.context.image.topics);
    return this.published(resultOf(records), group.groupId, cause);
  }

  /** Returns a result that publishes the group's state once it is committed, unless `cause` is null. */
  private published(result: CoordinatorResult, groupId: string, cause: string | null): CoordinatorResult {
    if (cause === null) return result;
    const { events } = this.host;
    const onCommitted = () => {
      const group = this.own.get(groupId);
      if (group === undefined || !events.active) return;
      const detail = { group: groupId, state: group.state, generation: group.epoch, members: group.members.size };
      events.emit({ kind: "group", cause, detail });
    };
    return { ...result, completion: { onCommitted, onFailed: () => {} } };
  }
}

function rejected({ errorCode, errorMessage }: Rejection): HeartbeatOutcome {
  return { result: EMPTY_RESULT, response: { errorCode, errorMessage }, initialization: null };
}

function sessionKey(groupId: string, memberId: string): string {
  return `share-session\0${groupId}\0${memberId}`;
}
