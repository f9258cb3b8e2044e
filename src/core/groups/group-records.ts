import { assert } from "../base/assert.ts";
import { EMPTY_BYTES } from "../base/bytes.ts";
import { type CoordinatorRecord, record, tombstone } from "../coordinator/coordinator-result.ts";
import type { GroupMetadataValue } from "../protocol/group-records/02-group-metadata.ts";
import { GroupRecords } from "../protocol/group-records.ts";
import { ClassicGroup } from "./classic/group.ts";
import { ClassicMember } from "./classic/member.ts";
import type { CommittedOffset } from "./offsets/table.ts";

const GROUP_METADATA_VERSION = 3;
/** The first version of an offset record that has the topic's id. */
const TOPIC_ID_OFFSET_VERSION = 4;
/** The only version of an offset record that has an expiry time. */
const EXPIRING_OFFSET_VERSION = 1;

/**
 * Returns the record that contains a group's durable state. `assignments` contains the members'
 * assignments by member id.
 */
export function groupRecord(group: ClassicGroup, assignments: ReadonlyMap<string, Uint8Array>): CoordinatorRecord {
  const members = Array.from(group.members.values(), (member) => {
    const subscription = member.metadata(group.protocolName);
    assert(subscription !== null, "all members of a written generation must support its protocol");
    return {
      memberId: member.memberId,
      groupInstanceId: member.instanceId,
      clientId: member.clientId,
      clientHost: member.clientHost,
      rebalanceTimeout: member.rebalanceTimeoutMs,
      sessionTimeout: member.sessionTimeoutMs,
      subscription,
      assignment: assignments.get(member.memberId) ?? EMPTY_BYTES,
    };
  });
  return record(GroupRecords.GroupMetadata, { group: group.groupId }, GROUP_METADATA_VERSION, {
    protocolType: group.protocolType ?? "",
    generation: group.generationId,
    protocol: group.protocolName,
    leader: group.leaderId,
    currentStateTimestamp: group.stateTimestampMs,
    members,
  });
}

/** Returns the record for a new group without members. */
export function newGroupRecord(group: ClassicGroup): CoordinatorRecord {
  return record(GroupRecords.GroupMetadata, { group: group.groupId }, GROUP_METADATA_VERSION, {
    protocolType: "",
    generation: 0,
    protocol: null,
    leader: null,
    currentStateTimestamp: group.stateTimestampMs,
    members: [],
  });
}

/** Restores a group from its record. The group is Stable if it has members, and Empty otherwise. */
export function restoreGroup(groupId: string, value: GroupMetadataValue): ClassicGroup {
  const group = new ClassicGroup(groupId, value.members.length > 0 ? "Stable" : "Empty", value.currentStateTimestamp);
  group.generationId = value.generation;
  group.leaderId = value.leader;
  group.protocolName = value.protocol;
  for (const member of value.members) {
    const { memberId, groupInstanceId, clientId, clientHost, sessionTimeout } = member;
    const rebalanceTimeout = member.rebalanceTimeout === -1 ? sessionTimeout : member.rebalanceTimeout;
    // Copy the metadata, because the record's bytes are a view of a whole batch.
    const protocols = [{ name: value.protocol ?? "", metadata: member.subscription.slice() }];
    group.add(
      new ClassicMember(
        memberId,
        groupInstanceId,
        clientId,
        clientHost,
        value.protocolType,
        rebalanceTimeout,
        sessionTimeout,
        protocols,
        member.assignment.slice(),
      ),
      null,
    );
  }
  group.protocolType = value.protocolType === "" ? null : value.protocolType;
  group.subscribedTopics = group.readSubscriptions();
  return group;
}

export function offsetRecord(
  groupId: string,
  topic: string,
  partition: number,
  committed: CommittedOffset,
  usualVersion: number = TOPIC_ID_OFFSET_VERSION,
): CoordinatorRecord {
  const version = committed.expireTimestampMs >= 0 ? EXPIRING_OFFSET_VERSION : usualVersion;
  return record(GroupRecords.OffsetCommit, { group: groupId, topic, partition }, version, {
    offset: committed.offset,
    leaderEpoch: committed.leaderEpoch,
    metadata: committed.metadata,
    commitTimestamp: committed.commitTimestampMs,
    expireTimestamp: committed.expireTimestampMs,
    topicId: committed.topicId,
  });
}

export function offsetTombstone(groupId: string, topic: string, partition: number): CoordinatorRecord {
  return tombstone(GroupRecords.OffsetCommit, { group: groupId, topic, partition });
}
