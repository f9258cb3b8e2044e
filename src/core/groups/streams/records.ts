import { type CoordinatorRecord, record, tombstone } from "../../coordinator/coordinator-result.ts";
import { GroupRecords } from "../../protocol/group-records.ts";
import type { StreamsMember } from "./member.ts";
import { type HeldTasks, listTaskSet, listTasks, type Tasks, taskId } from "./tasks.ts";
import type { Topology } from "./topology.ts";

const VERSION = 0;
export const STANDBY_REPLICAS_KEY = "num.standby.replicas";
export const TAGS_KEY = "rack.aware.assignment.tags";

/** A member's record types, in the order in which Apache Kafka's coordinator requires their tombstones. */
const MEMBER_RECORDS = [
  GroupRecords.StreamsGroupCurrentMemberAssignment,
  GroupRecords.StreamsGroupTargetAssignmentMember,
  GroupRecords.StreamsGroupMemberMetadata,
] as const;

/** What a target assignment depends on, apart from the members. */
export interface AssignmentInputs {
  readonly metadataHash: string;
  readonly validatedTopologyEpoch: number;
  readonly standbyReplicas: number | null;
  /** Value of `streams.rack.aware.assignment.tags`. */
  readonly tags: string;
}

export function groupEpochRecord(groupId: string, epoch: number, inputs: AssignmentInputs): CoordinatorRecord {
  const { metadataHash, validatedTopologyEpoch, standbyReplicas, tags } = inputs;
  const lastAssignmentConfigs =
    standbyReplicas === null ? [] : [{ key: STANDBY_REPLICAS_KEY, value: String(standbyReplicas) }];
  if (tags !== "") lastAssignmentConfigs.push({ key: TAGS_KEY, value: tags });
  const value = { epoch, metadataHash, validatedTopologyEpoch, lastAssignmentConfigs };
  return record(GroupRecords.StreamsGroupMetadata, { groupId }, VERSION, value);
}

export function topologyRecord(groupId: string, topology: Topology): CoordinatorRecord {
  return record(GroupRecords.StreamsGroupTopology, { groupId }, VERSION, topology);
}

export function memberRecord(groupId: string, { memberId, metadata }: StreamsMember): CoordinatorRecord {
  return record(GroupRecords.StreamsGroupMemberMetadata, { groupId, memberId }, VERSION, metadata);
}

export function targetEpochRecord(groupId: string, assignmentEpoch: number, timestampMs: number): CoordinatorRecord {
  const value = { assignmentEpoch, assignmentTimestamp: timestampMs };
  return record(GroupRecords.StreamsGroupTargetAssignmentMetadata, { groupId }, VERSION, value);
}

export function targetRecord(groupId: string, memberId: string, target: Tasks): CoordinatorRecord {
  return record(GroupRecords.StreamsGroupTargetAssignmentMember, { groupId, memberId }, VERSION, listTasks(target));
}

export function currentAssignmentRecord(groupId: string, member: StreamsMember): CoordinatorRecord {
  const { memberId, epoch, previousEpoch, state, assigned, revoking } = member;
  return record(GroupRecords.StreamsGroupCurrentMemberAssignment, { groupId, memberId }, VERSION, {
    memberEpoch: epoch,
    previousMemberEpoch: previousEpoch,
    state,
    activeTasks: listWithEpochs(assigned),
    standbyTasks: listTaskSet(assigned.standby),
    activeTasksPendingRevocation: listWithEpochs(revoking),
    standbyTasksPendingRevocation: listTaskSet(revoking.standby),
  });
}

function listWithEpochs({ active }: HeldTasks) {
  return listTaskSet(active).map(({ subtopologyId, partitions }) => {
    const assignmentEpochs = partitions.map((index) => active.get(taskId(subtopologyId, index)) as number);
    return { subtopologyId, partitions, assignmentEpochs };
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
    tombstone(GroupRecords.StreamsGroupTargetAssignmentMetadata, { groupId }),
    ...members,
    tombstone(GroupRecords.StreamsGroupMetadata, { groupId }),
    tombstone(GroupRecords.StreamsGroupTopology, { groupId }),
  ];
}
