import { nameOf, type TopicPartition } from "../base/topic-partition.ts";
import type { Subscription } from "./consumer-protocol.ts";

/**
 * Partition assignment strategies, in the order in which a member offers them. Apache Kafka's
 * clients use the same names, except for the last one, which comes from kafkajs.
 */
export const ASSIGNORS = ["range", "roundrobin", "cooperative-sticky", "RoundRobinAssigner"] as const;
export type Assignor = (typeof ASSIGNORS)[number];

export interface Subscriber extends Subscription {
  readonly memberId: string;
}

/**
 * Returns the partitions of each member, by member id. `counts` maps each existing topic to its
 * partition count.
 */
export function assignPartitions(
  assignor: Assignor,
  members: readonly Subscriber[],
  counts: ReadonlyMap<string, number>,
): Map<string, TopicPartition[]> {
  const sorted = [...members].sort((a, b) => (a.memberId < b.memberId ? -1 : 1));
  switch (assignor) {
    case "range":
      return assignByRange(sorted, counts);
    case "roundrobin":
    case "RoundRobinAssigner":
      return assignRoundRobin(sorted, counts);
    case "cooperative-sticky":
      return assignSticky(sorted, counts);
  }
}

function emptyAssignment(members: readonly Subscriber[]): Map<string, TopicPartition[]> {
  return new Map(members.map(({ memberId }) => [memberId, []]));
}

/** Assigns each subscriber of a topic a range of its partitions, like Kafka's range assignor. */
function assignByRange(
  members: readonly Subscriber[],
  counts: ReadonlyMap<string, number>,
): Map<string, TopicPartition[]> {
  const assignment = emptyAssignment(members);
  for (const [topic, count] of counts) {
    const subscribers = members.filter(({ topics }) => topics.includes(topic));
    const share = Math.floor(count / subscribers.length);
    const remainder = count % subscribers.length;
    let partition = 0;
    subscribers.forEach(({ memberId }, index) => {
      const end = partition + share + (index < remainder ? 1 : 0);
      for (; partition < end; partition++) assignment.get(memberId)?.push({ topic, partition });
    });
  }
  return assignment;
}

/**
 * Assigns all partitions of all topics to the members in turn, skipping members that do not
 * subscribe to the topic.
 */
function assignRoundRobin(
  members: readonly Subscriber[],
  counts: ReadonlyMap<string, number>,
): Map<string, TopicPartition[]> {
  const assignment = emptyAssignment(members);
  let turn = 0;
  for (const each of allPartitions(counts)) {
    if (!members.some(({ topics }) => topics.includes(each.topic))) continue;
    while (!members[turn % members.length].topics.includes(each.topic)) turn++;
    assignment.get(members[turn++ % members.length].memberId)?.push(each);
  }
  return assignment;
}

/** Balances the partitions with as few moves as possible. */
function assignSticky(
  members: readonly Subscriber[],
  counts: ReadonlyMap<string, number>,
): Map<string, TopicPartition[]> {
  const assignment = emptyAssignment(members);
  const owners = currentOwners(members, counts);
  const all = allPartitions(counts);
  const share = Math.floor(all.length / members.length);
  let remainder = all.length % members.length;
  const unassigned: TopicPartition[] = [];
  for (const each of all) {
    const own = assignment.get(owners.get(nameOf(each)) ?? "");
    if (own !== undefined && (own.length < share || (own.length === share && remainder > 0))) {
      if (own.length === share) remainder--;
      own.push(each);
    } else unassigned.push(each);
  }
  for (const each of unassigned) {
    const subscribers = members.filter(({ topics }) => topics.includes(each.topic)).map(({ memberId }) => memberId);
    if (subscribers.length === 0) continue;
    const least = subscribers.reduce((a, b) => (assignedCount(assignment, b) < assignedCount(assignment, a) ? b : a));
    assignment.get(least)?.push(each);
  }
  return withoutOwnedPartitions(assignment, owners);
}

/**
 * Removes from `assignment` the partitions that another member still owns. They become free once
 * their owners have revoked them and rejoined (KIP-429).
 */
export function withoutOwnedPartitions(
  assignment: ReadonlyMap<string, readonly TopicPartition[]>,
  owners: ReadonlyMap<string, string>,
): Map<string, TopicPartition[]> {
  return new Map(
    Array.from(assignment, ([memberId, partitions]) => [
      memberId,
      partitions.filter((each) => (owners.get(nameOf(each)) ?? memberId) === memberId),
    ]),
  );
}

function assignedCount(assignment: ReadonlyMap<string, TopicPartition[]>, memberId: string): number {
  return assignment.get(memberId)?.length ?? 0;
}

/**
 * Returns the owner of each partition; the claim from the newest generation wins. Members that no
 * longer subscribe to the topic are ignored.
 */
export function currentOwners(
  members: readonly Subscriber[],
  counts: ReadonlyMap<string, number>,
): Map<string, string> {
  const owners = new Map<string, string>();
  const generations = new Map<string, number>();
  for (const { memberId, topics, owned, generation } of members) {
    for (const each of owned) {
      const name = nameOf(each);
      const isValid = each.partition < (counts.get(each.topic) ?? 0) && topics.includes(each.topic);
      if (!isValid || generation <= (generations.get(name) ?? -2)) continue;
      generations.set(name, generation);
      owners.set(name, memberId);
    }
  }
  return owners;
}

/** Returns all partitions of the topics in `counts`, ordered by topic. */
export function allPartitions(counts: ReadonlyMap<string, number>): TopicPartition[] {
  const topics = [...counts].sort(([a], [b]) => (a < b ? -1 : 1));
  return topics.flatMap(([topic, count]) => Array.from({ length: count }, (_, partition) => ({ topic, partition })));
}
