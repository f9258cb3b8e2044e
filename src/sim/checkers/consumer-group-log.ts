import { decodeRecordKey, decodeRecordValue, recordTypeOf } from "../../core/protocol/coordinator-record.ts";
import { GroupRecords } from "../../core/protocol/group-records.ts";
import type { ConsumerGroupProbe } from "./probes.ts";

/** A change that a record makes to a consumer group. A null value represents a tombstone. */
export type ConsumerChange =
  | { readonly what: "epoch"; readonly epoch: number | null }
  | { readonly what: "assignment epoch"; readonly epoch: number | null }
  | { readonly what: "member"; readonly memberId: string; readonly exists: boolean; readonly instanceId: string | null }
  | { readonly what: "assignment"; readonly memberId: string; readonly value: LoggedAssignment | null };

/** A member's partitions, as "topic id:partition", each with the epoch in which it was assigned. */
export interface LoggedAssignment {
  readonly epoch: number;
  readonly assigned: ReadonlyMap<string, number>;
  readonly revoking: ReadonlyMap<string, number>;
}

const NO_ASSIGNMENT: LoggedAssignment = { epoch: 0, assigned: new Map(), revoking: new Map() };

/**
 * Decodes a `__consumer_offsets` record. Returns null unless the record belongs to a group that
 * uses the consumer protocol.
 */
export function readConsumerChange(
  key: Uint8Array,
  value: Uint8Array | null,
): { readonly group: string; readonly change: ConsumerChange } | null {
  switch (recordTypeOf(key)) {
    case GroupRecords.ConsumerGroupMetadata.type: {
      const { groupId } = decodeRecordKey(GroupRecords.ConsumerGroupMetadata, key);
      const epoch = value && decodeRecordValue(GroupRecords.ConsumerGroupMetadata, value).value.epoch;
      return { group: groupId, change: { what: "epoch", epoch } };
    }
    case GroupRecords.ConsumerGroupTargetAssignmentMetadata.type: {
      const type = GroupRecords.ConsumerGroupTargetAssignmentMetadata;
      const epoch = value && decodeRecordValue(type, value).value.assignmentEpoch;
      return { group: decodeRecordKey(type, key).groupId, change: { what: "assignment epoch", epoch } };
    }
    case GroupRecords.ConsumerGroupMemberMetadata.type: {
      const type = GroupRecords.ConsumerGroupMemberMetadata;
      const { groupId, memberId } = decodeRecordKey(type, key);
      const instanceId = value && decodeRecordValue(type, value).value.instanceId;
      return { group: groupId, change: { what: "member", memberId, exists: value !== null, instanceId } };
    }
    case GroupRecords.ConsumerGroupCurrentMemberAssignment.type: {
      const type = GroupRecords.ConsumerGroupCurrentMemberAssignment;
      const { groupId, memberId } = decodeRecordKey(type, key);
      const read = value && decodeRecordValue(type, value).value;
      const assignment = read && {
        epoch: read.memberEpoch,
        assigned: epochsByPartition(read.assignedPartitions),
        revoking: epochsByPartition(read.partitionsPendingRevocation),
      };
      return { group: groupId, change: { what: "assignment", memberId, value: assignment } };
    }
    default:
      return null;
  }
}

/**
 * The state of a consumer group according to its log, computed independently of the coordinator's
 * replay.
 */
export class LoggedConsumerGroup {
  epoch = 1;
  assignmentEpoch = 1;
  readonly members: Map<string, LoggedAssignment> = new Map();
  /** Latest owner of each partition, and the highest epoch at which the partition was owned. */
  readonly lastOwners: Map<string, { readonly owner: string; readonly epoch: number }> = new Map();
  /** Instance ids of static members, by member id. */
  private readonly instanceIds: Map<string, string> = new Map();

  apply(change: ConsumerChange): void {
    if (change.what === "epoch") this.epoch = change.epoch ?? 1;
    else if (change.what === "assignment epoch") this.assignmentEpoch = change.epoch ?? 1;
    else if (change.what === "assignment") this.assign(change.memberId, change.value ?? NO_ASSIGNMENT);
    else if (!change.exists) this.members.delete(change.memberId);
    else {
      if (change.instanceId !== null) this.instanceIds.set(change.memberId, change.instanceId);
      if (!this.members.has(change.memberId)) this.members.set(change.memberId, NO_ASSIGNMENT);
    }
  }

  private assign(memberId: string, assignment: LoggedAssignment): void {
    this.members.set(memberId, assignment);
    const owner = this.identityOf(memberId);
    for (const [partition, epoch] of assignment.assigned)
      this.lastOwners.set(partition, { owner, epoch: Math.max(epoch, this.lastOwners.get(partition)?.epoch ?? 0) });
  }

  /**
   * Returns the instance id of a static member, or the member id of a dynamic member. A static
   * member's replacement has the same instance id.
   */
  identityOf(memberId: string): string {
    return this.instanceIds.get(memberId) ?? memberId;
  }

  /**
   * Describes why the group has not settled, or returns null if it has. In a settled group, all
   * epochs are equal, and `partitions` are divided among `memberCount` members so that their
   * partition counts differ by at most one. The uniform assignor guarantees this if all members
   * subscribe to the same topics.
   */
  describeUnsettled(memberCount: number, partitions: readonly string[]): string | null {
    const { epoch, assignmentEpoch, members } = this;
    if (members.size !== memberCount) return `it has ${members.size} members instead of ${memberCount}`;
    if (assignmentEpoch !== epoch) return `its assignment is at epoch ${assignmentEpoch} instead of ${epoch}`;
    for (const [memberId, member] of members) {
      if (member.epoch !== epoch) return `${memberId} is at epoch ${member.epoch} instead of ${epoch}`;
      if (member.revoking.size > 0) return `${memberId} has not revoked ${[...member.revoking.keys()].join()}`;
    }
    const shares = Array.from(members.values(), ({ assigned }) => assigned);
    const unowned = partitions.find((partition) => !shares.some((share) => share.has(partition)));
    if (unowned !== undefined) return `${unowned} has no owner`;
    const sizes = shares.map(({ size }) => size);
    return Math.max(...sizes) - Math.min(...sizes) > 1 ? `its members have ${sizes.join(", ")} partitions` : null;
  }

  /**
   * Returns a member other than `memberId` that still owns the partition, or null if there is none.
   */
  otherOwner(partition: string, memberId: string): string | null {
    for (const [id, { assigned, revoking }] of this.members) {
      if (id !== memberId && (assigned.has(partition) || revoking.has(partition))) return id;
    }
    return null;
  }

  /**
   * Describes the first difference between this log and the coordinator's in-memory state. Returns
   * null if they agree.
   */
  describeDifference(group: ConsumerGroupProbe): string | null {
    if (group.epoch !== this.epoch) return `at epoch ${group.epoch}, but the log has ${this.epoch}`;
    if (group.assignmentEpoch !== this.assignmentEpoch) {
      return `with the assignment of epoch ${group.assignmentEpoch}, but the log has ${this.assignmentEpoch}`;
    }
    if (group.members.size !== this.members.size) {
      return `with ${group.members.size} members, but the log has ${this.members.size}`;
    }
    for (const [memberId, logged] of this.members) {
      const member = group.members.get(memberId);
      if (member === undefined) return `without its member ${memberId}`;
      if (member.epoch !== logged.epoch)
        return `with ${memberId} at epoch ${member.epoch}, but the log has ${logged.epoch}`;
      for (const part of ["assigned", "revoking"] as const) {
        const own = Array.from(member[part], ([topicId, epochs]) =>
          [...epochs].map(([i, e]) => `${topicId}:${i}@${e}`),
        );
        const other = Array.from(logged[part], ([partition, epoch]) => `${partition}@${epoch}`);
        if (own.flat().sort().join() !== other.sort().join())
          return `with different partitions of ${memberId} (${part})`;
      }
    }
    return null;
  }
}

function epochsByPartition(
  topics: readonly {
    readonly topicId: string;
    readonly partitions: readonly number[];
    readonly assignmentEpochs: readonly number[] | null;
  }[],
): ReadonlyMap<string, number> {
  return new Map(
    topics.flatMap(({ topicId, partitions, assignmentEpochs }) =>
      partitions.map((index, i) => [`${topicId}:${index}`, assignmentEpochs?.[i] ?? -1] as const),
    ),
  );
}
