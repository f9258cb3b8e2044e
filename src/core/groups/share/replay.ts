import { decodeRecordKey, decodeRecordValue } from "../../protocol/coordinator-record.ts";
import { GroupRecords } from "../../protocol/group-records.ts";
import type { GroupManager } from "../group-manager.ts";
import { toPartitions } from "../modern/partitions.ts";
import type { ShareGroup } from "./group.ts";
import { NO_ASSIGNMENT, newMember, type ShareMember } from "./member.ts";
import { NO_STATE, type StateTopic } from "./state-topics.ts";

const {
  ShareGroupMemberMetadata: MEMBER,
  ShareGroupMetadata: GROUP,
  ShareGroupTargetAssignmentMetadata: TARGET_EPOCH,
  ShareGroupTargetAssignmentMember: TARGET,
  ShareGroupCurrentMemberAssignment: CURRENT,
  ShareGroupStatePartitionMetadata: STATE_TOPICS,
} = GroupRecords;

export const SHARE_RECORDS: GroupManager["recordTypes"] = [MEMBER, GROUP, TARGET_EPOCH, TARGET, CURRENT, STATE_TOPICS];

/** The store of share groups that replayed records are applied to. */
export interface ShareGroupStore {
  /** Returns the group, creating it if it does not exist. For a tombstone, returns null instead of creating it. */
  getOrCreateGroup(groupId: string, isTombstone: boolean): ShareGroup | null;
  deleteShareGroup(groupId: string): void;
  onMemberRemoved(groupId: string, memberId: string): void;
}

/**
 * Applies a share group record. After compaction, any of a group's or member's records can come
 * first, so each record creates the group and member if they do not exist.
 */
export function replayShareRecord(
  store: ShareGroupStore,
  type: number,
  key: Uint8Array,
  value: Uint8Array | null,
): void {
  const isTombstone = value === null;
  switch (type) {
    case GROUP.type: {
      const { groupId } = decodeRecordKey(GROUP, key);
      if (isTombstone) store.deleteShareGroup(groupId);
      else {
        const { epoch, metadataHash } = decodeRecordValue(GROUP, value).value;
        Object.assign(store.getOrCreateGroup(groupId, false) as ShareGroup, { epoch, metadataHash });
      }
      return;
    }
    case MEMBER.type: {
      const { groupId, memberId } = decodeRecordKey(MEMBER, key);
      const group = store.getOrCreateGroup(groupId, isTombstone);
      if (isTombstone) {
        group?.members.delete(memberId);
        store.onMemberRemoved(groupId, memberId);
        return;
      }
      const { rackId, clientId, clientHost, subscribedTopicNames } = decodeRecordValue(MEMBER, value).value;
      updateMember(group, memberId, { rackId, clientId, clientHost, topics: [...subscribedTopicNames].sort() });
      return;
    }
    case TARGET_EPOCH.type: {
      const group = store.getOrCreateGroup(decodeRecordKey(TARGET_EPOCH, key).groupId, isTombstone);
      if (group === null || isTombstone) return;
      const target = decodeRecordValue(TARGET_EPOCH, value).value;
      group.assignmentEpoch = target.assignmentEpoch;
      group.assignmentTimestampMs = target.assignmentTimestamp;
      return;
    }
    case TARGET.type: {
      const { groupId, memberId } = decodeRecordKey(TARGET, key);
      const group = store.getOrCreateGroup(groupId, isTombstone);
      const target = toPartitions(isTombstone ? [] : decodeRecordValue(TARGET, value).value.topicPartitions);
      if (target.size === 0) group?.targets.delete(memberId);
      else group?.targets.set(memberId, target);
      return;
    }
    case CURRENT.type: {
      const { groupId, memberId } = decodeRecordKey(CURRENT, key);
      const group = store.getOrCreateGroup(groupId, isTombstone);
      if (!isTombstone) {
        const { memberEpoch, previousMemberEpoch, assignedPartitions } = decodeRecordValue(CURRENT, value).value;
        const assigned = toPartitions(assignedPartitions);
        updateMember(group, memberId, { epoch: memberEpoch, previousEpoch: previousMemberEpoch, assigned });
      } else if (group?.members.has(memberId)) updateMember(group, memberId, NO_ASSIGNMENT);
      return;
    }
    default: {
      const group = store.getOrCreateGroup(decodeRecordKey(STATE_TOPICS, key).groupId, isTombstone);
      if (group === null) return;
      group.stateTopics = isTombstone ? NO_STATE : decodeStateTopics(value);
      group.isMetadataStale = true;
    }
  }
}

function updateMember(group: ShareGroup | null, memberId: string, fields: Partial<ShareMember>): void {
  group?.members.set(memberId, { ...(group.members.get(memberId) ?? newMember(memberId)), ...fields });
}

function decodeStateTopics(bytes: Uint8Array): ShareGroup["stateTopics"] {
  const { initializingTopics, initializedTopics, deletingTopics } = decodeRecordValue(STATE_TOPICS, bytes).value;
  const byId = (topics: readonly StateTopic[]) => new Map(topics.map((topic) => [topic.topicId, topic]));
  return {
    initializing: byId(initializingTopics),
    initialized: byId(initializedTopics),
    deleting: byId(deletingTopics.map((topic) => ({ ...topic, partitions: [] }))),
  };
}
