import { type Assignor, type AssignorMember, type MemberAssignment, subscribersByTopic } from "./assignor.ts";

/**
 * Assigns each subscriber of a topic a contiguous range of the topic's partitions (Kafka:
 * RangeAssignor). The first ranges may be one partition longer. If topics have the same number of
 * partitions, a member gets the same partition numbers in each, so that it can join the topics by
 * key.
 */
export const assignRanges: Assignor = (members, partitionCounts) => {
  const assignment = new Map<string, MemberAssignment>();
  for (const { memberId } of members) assignment.set(memberId, new Map());
  // Sorting the members once also sorts the subscribers of each topic.
  const subscribers = subscribersByTopic([...members].sort(compareMembers));
  for (const [topicId, subscribed] of subscribers) {
    const count = partitionCounts.get(topicId) ?? 0;
    let next = 0;
    subscribed.forEach(({ memberId }, i) => {
      const length = Math.floor(count / subscribed.length) + (i < count % subscribed.length ? 1 : 0);
      if (length > 0) assignment.get(memberId)?.set(topicId, new Set(Array.from({ length }, (_, k) => next + k)));
      next += length;
    });
  }
  return assignment;
};

/**
 * Sorts static members first, by instance id, so that they keep their partitions when their member
 * ids change.
 */
function compareMembers(a: AssignorMember, b: AssignorMember): number {
  if ((a.instanceId === null) !== (b.instanceId === null)) return a.instanceId === null ? 1 : -1;
  const [left, right] = [a.instanceId ?? a.memberId, b.instanceId ?? b.memberId];
  return left < right ? -1 : left > right ? 1 : 0;
}
