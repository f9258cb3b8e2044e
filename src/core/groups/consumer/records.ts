import { type CoordinatorRecord, record, tombstone } from "../../coordinator/coordinator-result.ts";
import { GroupRecords } from "../../protocol/group-records.ts";
import { listPartitions, type Partitions, type PartitionsWithEpochs } from "../modern/partitions.ts";
import type { ConsumerMember } from "./member.ts";

const VERSION = 0;

export function groupEpochRecord(groupId: string, epoch: number, metadataHash: string): CoordinatorRecord {
  return record(GroupRecords.ConsumerGroupMetadata, { groupId }, VERSION, { epoch, metadataHash });
}

export function memberRecord(groupId: string, member: ConsumerMember): CoordinatorRecord {
  const { memberId, topics, regex, assignor, classic } = member;
  return record(GroupRecords.ConsumerGroupMemberMetadata, { groupId, memberId }, VERSION, {
    instanceId: member.instanceId,
    rackId: member.rackId,
    clientId: member.clientId,
    clientHost: member.clientHost,
    subscribedTopicNames: [...topics],
    subscribedTopicRegex: regex,
    rebalanceTimeoutMs: member.rebalanceTimeoutMs,
    serverAssignor: assignor,
    classicMemberMetadata: classic && {
      sessionTimeoutMs: classic.sessionTimeoutMs,
      supportedProtocols: [...classic.protocols],
    },
  });
}

export function targetEpochRecord(groupId: string, assignmentEpoch: number, timestampMs: number): CoordinatorRecord {
  return record(GroupRecords.ConsumerGroupTargetAssignmentMetadata, { groupId }, VERSION, {
    assignmentEpoch,
    assignmentTimestamp: timestampMs,
  });
}

export function targetRecord(groupId: string, memberId: string, target: Partitions): CoordinatorRecord {
  const topicPartitions = listPartitions(target);
  return record(GroupRecords.ConsumerGroupTargetAssignmentMember, { groupId, memberId }, VERSION, { topicPartitions });
}

export function currentAssignmentRecord(groupId: string, member: ConsumerMember): CoordinatorRecord {
  const { memberId, epoch, previousEpoch, state, assigned, revoking } = member;
  return record(GroupRecords.ConsumerGroupCurrentMemberAssignment, { groupId, memberId }, VERSION, {
    memberEpoch: epoch,
    previousMemberEpoch: previousEpoch,
    state,
    assignedPartitions: listWithEpochs(assigned),
    partitionsPendingRevocation: listWithEpochs(revoking),
  });
}

function listWithEpochs(held: PartitionsWithEpochs) {
  return Array.from(held, ([topicId, epochs]) => {
    const partitions = [...epochs.keys()].sort((a, b) => a - b);
    return { topicId, partitions, assignmentEpochs: partitions.map((index) => epochs.get(index) as number) };
  });
}

export function regexRecord(
  groupId: string,
  regularExpression: string,
  topics: readonly string[],
  version: number,
  timestampMs: number,
): CoordinatorRecord {
  const value = { topics: [...topics], version, timestamp: timestampMs };
  return record(GroupRecords.ConsumerGroupRegularExpression, { groupId, regularExpression }, VERSION, value);
}

export function regexTombstone(groupId: string, regularExpression: string): CoordinatorRecord {
  return tombstone(GroupRecords.ConsumerGroupRegularExpression, { groupId, regularExpression });
}

/**
 * Returns the records that remove a member, in the order that Apache Kafka's coordinator requires
 * when it loads them.
 */
export function memberTombstones(groupId: string, memberId: string): CoordinatorRecord[] {
  const key = { groupId, memberId };
  return [
    tombstone(GroupRecords.ConsumerGroupCurrentMemberAssignment, key),
    tombstone(GroupRecords.ConsumerGroupTargetAssignmentMember, key),
    tombstone(GroupRecords.ConsumerGroupMemberMetadata, key),
  ];
}

/**
 * Returns the records that remove a group, in the order that Apache Kafka's coordinator requires
 * when it loads them.
 */
export function groupTombstones(
  groupId: string,
  memberIds: readonly string[],
  regexes: readonly string[],
): CoordinatorRecord[] {
  const tombstonesOfMembers = (
    type: Parameters<typeof tombstone<typeof GroupRecords.ConsumerGroupMemberMetadata.key>>[0],
  ) => memberIds.map((memberId) => tombstone(type, { groupId, memberId }));
  return [
    ...tombstonesOfMembers(GroupRecords.ConsumerGroupCurrentMemberAssignment),
    ...tombstonesOfMembers(GroupRecords.ConsumerGroupTargetAssignmentMember),
    tombstone(GroupRecords.ConsumerGroupTargetAssignmentMetadata, { groupId }),
    ...tombstonesOfMembers(GroupRecords.ConsumerGroupMemberMetadata),
    ...regexes.map((regex) => regexTombstone(groupId, regex)),
    tombstone(GroupRecords.ConsumerGroupMetadata, { groupId }),
  ];
}
