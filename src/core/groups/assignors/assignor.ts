import type { Uuid } from "../../base/uuid.ts";
import type { Partitions } from "../modern/partitions.ts";

/** The information that assignors need about a member. */
export interface AssignorMember {
  readonly memberId: string;
  readonly instanceId: string | null;
  /**
   * Ids of the existing topics that the member subscribes to. Members with the same topics share
   * one array.
   */
  readonly topics: readonly Uuid[];
  /** The member's partitions in the previous target assignment. */
  readonly target: Partitions;
}

/** A member's partitions while the assignor is still changing them. */
export type MemberAssignment = Map<Uuid, Set<number>>;

/**
 * Assigns the partitions of all subscribed topics to the members (Kafka:
 * ConsumerGroupPartitionAssignor). Returns the new target assignment by member id.
 * `partitionCounts` contains the number of partitions of each subscribed topic, by topic id.
 */
export type Assignor = (
  members: readonly AssignorMember[],
  partitionCounts: ReadonlyMap<Uuid, number>,
) => Map<string, MemberAssignment>;

export function addPartition(assigned: MemberAssignment, topicId: Uuid, index: number): void {
  const indexes = assigned.get(topicId);
  if (indexes === undefined) assigned.set(topicId, new Set([index]));
  else indexes.add(index);
}

export function subscribersByTopic(members: readonly AssignorMember[]): Map<Uuid, AssignorMember[]> {
  const subscribers = new Map<Uuid, AssignorMember[]>();
  for (const member of members) {
    for (const topicId of member.topics) {
      const existing = subscribers.get(topicId);
      if (existing === undefined) subscribers.set(topicId, [member]);
      else existing.push(member);
    }
  }
  return subscribers;
}
