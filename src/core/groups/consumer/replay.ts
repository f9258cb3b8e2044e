import { decodeRecordKey, decodeRecordValue } from "../../protocol/coordinator-record.ts";
import { GroupRecords } from "../../protocol/group-records.ts";
import { copyProtocols } from "../classic/member.ts";
import type { GroupManager } from "../group-manager.ts";
import { type PartitionsWithEpochs, toPartitions } from "../modern/partitions.ts";
import type { ConsumerGroup } from "./group.ts";
import { type ConsumerMember, type CurrentAssignment, type MemberState, NO_ASSIGNMENT, newMember } from "./member.ts";

export const CONSUMER_RECORDS: GroupManager["recordTypes"] = [
  GroupRecords.ConsumerGroupMetadata,
  GroupRecords.ConsumerGroupPartitionMetadata,
  GroupRecords.ConsumerGroupMemberMetadata,
  GroupRecords.ConsumerGroupTargetAssignmentMetadata,
  GroupRecords.ConsumerGroupTargetAssignmentMember,
  GroupRecords.ConsumerGroupCurrentMemberAssignment,
  GroupRecords.ConsumerGroupRegularExpression,
];

/** The store of consumer groups that replayed records are applied to. */
export interface ConsumerGroupStore {
  /**
   * Returns the group, creating it if it does not exist. For a tombstone, returns null instead of
   * creating the group.
   */
  getOrCreateGroup(groupId: string, isTombstone: boolean): ConsumerGroup | null;
  deleteConsumerGroup(groupId: string): void;
  /** Called when a member's assignment or state has changed. */
  onAssignment(group: ConsumerGroup, memberId: string): void;
  onMemberRemoved(groupId: string, memberId: string): void;
}

/**
 * Applies a consumer group record. After compaction, any of a group's or member's records can come
 * first, so each record creates the group and member if they do not exist.
 */
export function replayConsumerRecord(
  store: ConsumerGroupStore,
  type: number,
  key: Uint8Array,
  value: Uint8Array | null,
): void {
  const isTombstone = value === null;
  switch (type) {
    case GroupRecords.ConsumerGroupMetadata.type: {
      const { groupId } = decodeRecordKey(GroupRecords.ConsumerGroupMetadata, key);
      if (isTombstone) {
        store.deleteConsumerGroup(groupId);
        return;
      }
      const { epoch, metadataHash } = decodeRecordValue(GroupRecords.ConsumerGroupMetadata, value).value;
      const group = store.getOrCreateGroup(groupId, false) as ConsumerGroup;
      group.epoch = epoch;
      group.metadataHash = metadataHash;
      return;
    }
    case GroupRecords.ConsumerGroupMemberMetadata.type: {
      const { groupId, memberId } = decodeRecordKey(GroupRecords.ConsumerGroupMemberMetadata, key);
      const group = store.getOrCreateGroup(groupId, isTombstone);
      if (!isTombstone) group?.setMember({ ...getOrCreateMember(group, memberId), ...decodeMemberMetadata(value) });
      else {
        group?.removeMember(memberId);
        store.onMemberRemoved(groupId, memberId);
      }
      return;
    }
    case GroupRecords.ConsumerGroupTargetAssignmentMetadata.type: {
      const { groupId } = decodeRecordKey(GroupRecords.ConsumerGroupTargetAssignmentMetadata, key);
      const group = store.getOrCreateGroup(groupId, isTombstone);
      if (group === null || isTombstone) return;
      const target = decodeRecordValue(GroupRecords.ConsumerGroupTargetAssignmentMetadata, value).value;
      group.assignmentEpoch = target.assignmentEpoch;
      group.assignmentTimestampMs = target.assignmentTimestamp;
      return;
    }
    case GroupRecords.ConsumerGroupTargetAssignmentMember.type: {
      const { groupId, memberId } = decodeRecordKey(GroupRecords.ConsumerGroupTargetAssignmentMember, key);
      const group = store.getOrCreateGroup(groupId, isTombstone);
      const target = isTombstone
        ? null
        : toPartitions(
            decodeRecordValue(GroupRecords.ConsumerGroupTargetAssignmentMember, value).value.topicPartitions,
          );
      if (target === null || target.size === 0) group?.targets.delete(memberId);
      else group?.targets.set(memberId, target);
      return;
    }
    case GroupRecords.ConsumerGroupCurrentMemberAssignment.type: {
      const { groupId, memberId } = decodeRecordKey(GroupRecords.ConsumerGroupCurrentMemberAssignment, key);
      const group = store.getOrCreateGroup(groupId, isTombstone);
      if (group === null || (isTombstone && !group.members.has(memberId))) return;
      group.setMember({
        ...getOrCreateMember(group, memberId),
        ...(isTombstone ? NO_ASSIGNMENT : decodeCurrentAssignment(value)),
      });
      store.onAssignment(group, memberId);
      return;
    }
    case GroupRecords.ConsumerGroupRegularExpression.type: {
      const { groupId, regularExpression } = decodeRecordKey(GroupRecords.ConsumerGroupRegularExpression, key);
      const group = store.getOrCreateGroup(groupId, isTombstone);
      const resolved = isTombstone ? null : decodeRecordValue(GroupRecords.ConsumerGroupRegularExpression, value).value;
      group?.setRegex(regularExpression, resolved && { topics: resolved.topics, version: resolved.version });
      return;
    }
    default:
      // Before Apache Kafka 4.1, records of type 4 contained the topics' partitions. The metadata
      // hash has replaced these records.
      return;
  }
}

function getOrCreateMember(group: ConsumerGroup, memberId: string): ConsumerMember {
  return group.members.get(memberId) ?? newMember(memberId);
}

function decodeMemberMetadata(bytes: Uint8Array): Omit<ConsumerMember, "memberId" | keyof CurrentAssignment> {
  const { value } = decodeRecordValue(GroupRecords.ConsumerGroupMemberMetadata, bytes);
  const classic = value.classicMemberMetadata;
  return {
    instanceId: value.instanceId,
    rackId: value.rackId,
    clientId: value.clientId,
    clientHost: value.clientHost,
    topics: value.subscribedTopicNames,
    regex: value.subscribedTopicRegex ?? "",
    rebalanceTimeoutMs: value.rebalanceTimeoutMs,
    assignor: value.serverAssignor,
    classic: classic && {
      sessionTimeoutMs: classic.sessionTimeoutMs,
      protocols: copyProtocols(classic.supportedProtocols),
    },
  };
}

function decodeCurrentAssignment(bytes: Uint8Array): CurrentAssignment {
  const { value } = decodeRecordValue(GroupRecords.ConsumerGroupCurrentMemberAssignment, bytes);
  const { memberEpoch: epoch } = value;
  return {
    epoch,
    previousEpoch: value.previousMemberEpoch,
    state: value.state as MemberState,
    assigned: toPartitionsWithEpochs(value.assignedPartitions, epoch),
    revoking: toPartitionsWithEpochs(value.partitionsPendingRevocation, epoch),
  };
}

/**
 * Returns the partitions, each with the epoch in which it was assigned. Records from before Apache
 * Kafka 4.3 lack these epochs, so the member's epoch is used instead.
 */
function toPartitionsWithEpochs(
  topics: readonly {
    readonly topicId: string;
    readonly partitions: readonly number[];
    readonly assignmentEpochs: readonly number[] | null;
  }[],
  memberEpoch: number,
): PartitionsWithEpochs {
  return new Map(
    topics.map(({ topicId, partitions, assignmentEpochs }) => [
      topicId,
      new Map(partitions.map((index, i) => [index, assignmentEpochs?.[i] ?? memberEpoch])),
    ]),
  );
}
