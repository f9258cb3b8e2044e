import { type CoordinatorRecord, record, tombstone } from "../../coordinator/coordinator-result.ts";
import { GroupRecords } from "../../protocol/group-records.ts";
import { listPartitions, type Partitions } from "../modern/partitions.ts";
import type { ShareMember } from "./member.ts";
import type { StateTopics, TopicsById } from "./state-topics.ts";

const VERSION = 0;
/** The only member state in a share group. */
const STABLE = 0;

/** A member's record types, in the order in which Apache Kafka's coordinator requires their tombstones. */
const MEMBER_RECORDS = [
  GroupRecords.ShareGroupCurrentMemberAssignment,
  GroupRecords.ShareGroupTargetAssignmentMember,
  GroupRecords.ShareGroupMemberMetadata,
] as const;

export function groupEpochRecord(groupId: string, epoch: number, metadataHash: string): CoordinatorRecord {
  return record(GroupRecords.ShareGroupMetadata, { groupId }, VERSION, { epoch, metadataHash });
}

export function memberRecord(groupId: string, member: ShareMember): CoordinatorRecord {
  const { memberId, rackId, clientId, clientHost, topics } = member;
  const value = { rackId, clientId, clientHost, subscribedTopicNames: [...topics] };
  return record(GroupRecords.ShareGroupMemberMetadata, { groupId, memberId }, VERSION, value);
}

export function targetEpochRecord(groupId: string, assignmentEpoch: number, timestampMs: number): CoordinatorRecord {
  const value = { assignmentEpoch, assignmentTimestamp: timestampMs };
  return record(GroupRecords.ShareGroupTargetAssignmentMetadata, { groupId }, VERSION, value);
}

export function targetRecord(groupId: string, memberId: string, target: Partitions): CoordinatorRecord {
  const topicPartitions = listPartitions(target);
  return record(GroupRecords.ShareGroupTargetAssignmentMember, { groupId, memberId }, VERSION, { topicPartitions });
}

export function currentAssignmentRecord(groupId: string, member: ShareMember): CoordinatorRecord {
  return record(GroupRecords.ShareGroupCurrentMemberAssignment, { groupId, memberId: member.memberId }, VERSION, {
    memberEpoch: member.epoch,
    previousMemberEpoch: member.previousEpoch,
    state: STABLE,
    assignedPartitions: listPartitions(member.assigned),
  });
}

export function stateTopicsRecord(groupId: string, state: StateTopics): CoordinatorRecord {
  const list = (topics: TopicsById) => [...topics.values()];
  return record(GroupRecords.ShareGroupStatePartitionMetadata, { groupId }, VERSION, {
    initializingTopics: list(state.initializing),
    initializedTopics: list(state.initialized),
    deletingTopics: list(state.deleting),
  });
}

export function memberTombstones(groupId: string, memberId: string): CoordinatorRecord[] {
  return MEMBER_RECORDS.map((type) => tombstone(type, { groupId, memberId }));
}

/** Returns the records that remove a group, in the order that Apache Kafka's coordinator requires. */
export function groupTombstones(groupId: string, memberIds: readonly string[]): CoordinatorRecord[] {
  const [current, targets, members] = MEMBER_RECORDS.map((type) =>
    memberIds.map((memberId) => tombstone(type, { groupId, memberId })),
  );
  return [
    ...current,
    ...targets,
    tombstone(GroupRecords.ShareGroupTargetAssignmentMetadata, { groupId }),
    ...members,
    tombstone(GroupRecords.ShareGroupStatePartitionMetadata, { groupId }),
    tombstone(GroupRecords.ShareGroupMetadata, { groupId }),
  ];
}
