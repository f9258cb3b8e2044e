import { decodeRecordKey, decodeRecordValue } from "../../protocol/coordinator-record.ts";
import { GroupRecords } from "../../protocol/group-records.ts";
import type { GroupManager } from "../group-manager.ts";
import type { StreamsGroup } from "./group.ts";
import { type CurrentAssignment, NO_ASSIGNMENT, newMember, type StreamsMember } from "./member.ts";
import { STANDBY_REPLICAS_KEY, TAGS_KEY } from "./records.ts";
import { type HeldTasks, type ListedTasks, taskId, toTaskSet } from "./tasks.ts";
import { NO_TOPOLOGY } from "./topology.ts";

const {
  StreamsGroupMetadata: GROUP,
  StreamsGroupTopology: TOPOLOGY,
  StreamsGroupMemberMetadata: MEMBER,
  StreamsGroupTargetAssignmentMetadata: TARGET_EPOCH,
  StreamsGroupTargetAssignmentMember: TARGET,
  StreamsGroupCurrentMemberAssignment: CURRENT,
} = GroupRecords;

export const STREAMS_RECORDS: GroupManager["recordTypes"] = [GROUP, TOPOLOGY, MEMBER, TARGET_EPOCH, TARGET, CURRENT];

/** The store of streams groups that replayed records are applied to. */
export interface StreamsGroupStore {
  /** Returns the group, creating it if it does not exist. For a tombstone, returns null instead of creating it. */
  getOrCreateGroup(groupId: string, isTombstone: boolean): StreamsGroup | null;
  deleteStreamsGroup(groupId: string): void;
  /** Called when a member's assignment or state has changed. */
  onAssignment(groupId: string, member: StreamsMember): void;
  onMemberRemoved(groupId: string, memberId: string): void;
}

/** Applies a streams group record. After compaction, any record of a group or member can be its first. */
export function replayStreamsRecord(
  store: StreamsGroupStore,
  type: number,
  key: Uint8Array,
  value: Uint8Array | null,
): void {
  const isTombstone = value === null;
  switch (type) {
    case GROUP.type: {
      const { groupId } = decodeRecordKey(GROUP, key);
      if (isTombstone) {
        store.deleteStreamsGroup(groupId);
        return;
      }
      const stored = decodeRecordValue(GROUP, value).value;
      const standbys = stored.lastAssignmentConfigs?.find((config) => config.key === STANDBY_REPLICAS_KEY);
      const group = store.getOrCreateGroup(groupId, false) as StreamsGroup;
      group.epoch = stored.epoch;
      group.metadataHash = stored.metadataHash;
      group.validatedTopologyEpoch = stored.validatedTopologyEpoch;
      group.standbyReplicas = standbys === undefined ? null : Number(standbys.value);
      group.tags = stored.lastAssignmentConfigs?.find((config) => config.key === TAGS_KEY)?.value ?? "";
      return;
    }
    case TOPOLOGY.type: {
      const group = store.getOrCreateGroup(decodeRecordKey(TOPOLOGY, key).groupId, isTombstone);
      if (group !== null) group.topology = isTombstone ? NO_TOPOLOGY : decodeRecordValue(TOPOLOGY, value).value;
      return;
    }
    case MEMBER.type: {
      const { groupId, memberId } = decodeRecordKey(MEMBER, key);
      const group = store.getOrCreateGroup(groupId, isTombstone);
      if (group === null) return;
      if (isTombstone) {
        group.removeMember(memberId);
        store.onMemberRemoved(groupId, memberId);
      } else group.setMember({ ...memberOf(group, memberId), metadata: decodeRecordValue(MEMBER, value).value });
      return;
    }
    case TARGET_EPOCH.type: {
      const group = store.getOrCreateGroup(decodeRecordKey(TARGET_EPOCH, key).groupId, isTombstone);
      if (group === null || isTombstone) return;
      const { assignmentEpoch, assignmentTimestamp } = decodeRecordValue(TARGET_EPOCH, value).value;
      group.assignmentEpoch = assignmentEpoch;
      group.assignmentTimestampMs = assignmentTimestamp;
      return;
    }
    case TARGET.type: {
      const { groupId, memberId } = decodeRecordKey(TARGET, key);
      const group = store.getOrCreateGroup(groupId, isTombstone);
      if (isTombstone) group?.targets.delete(memberId);
      else {
        const { activeTasks, standbyTasks } = decodeRecordValue(TARGET, value).value;
        group?.targets.set(memberId, { active: toTaskSet(activeTasks), standby: toTaskSet(standbyTasks) });
      }
      return;
    }
    default: {
      const { groupId, memberId } = decodeRecordKey(CURRENT, key);
      const group = store.getOrCreateGroup(groupId, isTombstone);
      if (group === null || (isTombstone && !group.members.has(memberId))) return;
      const member = { ...memberOf(group, memberId), ...(isTombstone ? NO_ASSIGNMENT : decodeAssignment(value)) };
      group.setMember(member);
      store.onAssignment(groupId, member);
    }
  }
}

function memberOf(group: StreamsGroup, memberId: string): StreamsMember {
  return group.members.get(memberId) ?? newMember(memberId);
}

type StoredTasks = readonly (ListedTasks & { readonly assignmentEpochs: readonly number[] | null })[];

function decodeAssignment(bytes: Uint8Array): CurrentAssignment {
  const { value } = decodeRecordValue(CURRENT, bytes);
  const { memberEpoch: epoch, previousMemberEpoch: previousEpoch, state } = value;
  // Records from before Apache Kafka 4.2 lack the tasks' epochs.
  const held = (active: StoredTasks, standby: StoredTasks): HeldTasks => ({
    active: new Map(
      active.flatMap(({ subtopologyId, partitions, assignmentEpochs }) =>
        partitions.map((index, i) => [taskId(subtopologyId, index), assignmentEpochs?.[i] ?? epoch]),
      ),
    ),
    standby: toTaskSet(standby),
  });
  const assigned = held(value.activeTasks, value.standbyTasks);
  const revoking = held(value.activeTasksPendingRevocation, value.standbyTasksPendingRevocation);
  return { epoch, previousEpoch, state, assigned, revoking };
}
