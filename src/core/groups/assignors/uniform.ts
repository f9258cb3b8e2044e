import type { Uuid } from "../../base/uuid.ts";
import { hasPartition } from "../modern/partitions.ts";
import { cached } from "../modern/topic-lists.ts";
import {
  type Assignor,
  type AssignorMember,
  addPartition,
  type MemberAssignment,
  subscribersByTopic,
} from "./assignor.ts";
import { LoadOrder } from "./load-order.ts";

/**
 * Assigns about the same number of partitions to each member, and moves as few partitions as
 * possible (Kafka: UniformAssignor).
 */
export const assignUniformly: Assignor = (members, partitionCounts) => {
  const haveSameTopics = members.every(({ topics }) => topics === members[0].topics);
  return haveSameTopics ? assignSameTopics(members, partitionCounts) : assignDifferentTopics(members, partitionCounts);
};

type Partition = readonly [topicId: Uuid, index: number];

/**
 * Assigns partitions when all members subscribe to the same topics. Their partition counts then
 * differ by at most 1, and each member keeps as many of its partitions as possible.
 */
function assignSameTopics(
  members: readonly AssignorMember[],
  partitionCounts: ReadonlyMap<Uuid, number>,
): Map<string, MemberAssignment> {
  const assignment = new Map<string, MemberAssignment>();
  if (members.length === 0) return assignment;
  const { topics } = members[0];
  let total = 0;
  for (const topicId of topics) total += partitionCounts.get(topicId) ?? 0;
  const quota = Math.floor(total / members.length);
  // Some members get one partition more than the quota. Prefer members that are already above it.
  let spare = total % members.length;
  const membersWithRoom: { readonly assigned: MemberAssignment; readonly room: number }[] = [];
  const kept: MemberAssignment = new Map();
  for (const { memberId, target } of members) {
    const keepable = [...keepablePartitions(target, topics, partitionCounts)];
    let count = Math.min(keepable.length, quota);
    if (keepable.length > quota && spare > 0) {
      count++;
      spare--;
    }
    const assigned: MemberAssignment = new Map();
    for (const [topicId, index] of keepable.slice(0, count)) {
      addPartition(assigned, topicId, index);
      addPartition(kept, topicId, index);
    }
    assignment.set(memberId, assigned);
    if (count <= quota) membersWithRoom.push({ assigned, room: quota - count });
  }
  const free = unassignedPartitions(kept, topics, partitionCounts);
  for (const { assigned, room: left } of membersWithRoom) {
    let room = left;
    if (spare > 0) {
      spare--;
      room++;
    }
    for (; room > 0; room--) {
      const { value } = free.next();
      if (value !== undefined) addPartition(assigned, value[0], value[1]);
    }
  }
  return assignment;
}

const positionsIn = cached((topics: readonly Uuid[]) => new Map(topics.map((topicId, at) => [topicId, at])));

/** Yields the partitions in `target` that still exist and belong to subscribed topics, in order. */
function* keepablePartitions(
  target: AssignorMember["target"],
  topics: readonly Uuid[],
  partitionCounts: ReadonlyMap<Uuid, number>,
): Generator<Partition, undefined> {
  const positions = positionsIn(topics);
  const kept = [...target.keys()].filter((topicId) => positions.has(topicId));
  for (const topicId of kept.sort((a, b) => (positions.get(a) as number) - (positions.get(b) as number))) {
    const count = partitionCounts.get(topicId) ?? 0;
    for (const index of [...(target.get(topicId)?.keys() ?? [])].sort((a, b) => a - b)) {
      if (index < count) yield [topicId, index];
    }
  }
}

/** Yields the partitions of `topics` that are not in `taken`. */
function* unassignedPartitions(
  taken: MemberAssignment,
  topics: Iterable<Uuid>,
  partitionCounts: ReadonlyMap<Uuid, number>,
): Generator<Partition, undefined> {
  for (const topicId of topics) {
    const count = partitionCounts.get(topicId) ?? 0;
    for (let index = 0; index < count; index++) if (!hasPartition(taken, topicId, index)) yield [topicId, index];
  }
}

/** A member with its partitions in the new assignment. */
interface AssignedMember {
  /**
   * Partition numbers by topic id. When partitions move to another member, the last partition in
   * the list moves first.
   */
  readonly assigned: Map<Uuid, number[]>;
}

/**
 * Maximum number of balancing rounds over all topics. After that many rounds, the assignment is
 * balanced well enough.
 */
const MAX_ROUNDS = 16;

/**
 * Assigns partitions when the members subscribe to different topics. Their partition counts can
 * then differ by more than 1. Members keep their partitions, and the remaining partitions go to the
 * least loaded subscribers. Then, topic by topic, partitions move from the most to the least loaded
 * subscribers until no move improves the balance.
 */
function assignDifferentTopics(
  members: readonly AssignorMember[],
  partitionCounts: ReadonlyMap<Uuid, number>,
): Map<string, MemberAssignment> {
  const holders = new Map<string, AssignedMember>();
  const loads = new Map<AssignedMember, number>();
  const kept: MemberAssignment = new Map();
  for (const { memberId, target, topics } of members) {
    const holder: AssignedMember = { assigned: new Map() };
    let load = 0;
    for (const [topicId, index] of keepablePartitions(target, topics, partitionCounts)) {
      addToMember(holder, topicId, index);
      addPartition(kept, topicId, index);
      load++;
    }
    holders.set(memberId, holder);
    loads.set(holder, load);
  }
  const subscribers = new Map<Uuid, AssignedMember[]>();
  for (const [topicId, subscribed] of subscribersByTopic(members)) {
    subscribers.set(
      topicId,
      subscribed.map(({ memberId }) => holders.get(memberId) as AssignedMember),
    );
  }
  // Start with the topics that have the most partitions per subscriber, because they leave the
  // least choice.
  const perSubscriber = (topicId: Uuid) =>
    (partitionCounts.get(topicId) ?? 0) / (subscribers.get(topicId)?.length ?? 1);
  const topics = [...subscribers.keys()].sort((a, b) => perSubscriber(b) - perSubscriber(a));
  for (const topicId of topics) {
    const order = new LoadOrder(subscribers.get(topicId) as AssignedMember[], loads);
    for (const [, index] of unassignedPartitions(kept, [topicId], partitionCounts)) {
      const least = order.leastLoaded() as AssignedMember;
      addToMember(least, topicId, index);
      order.changeLoad(least, 1);
    }
  }
  for (let round = 0; round < MAX_ROUNDS; round++) {
    let hasMoved = false;
    for (const topicId of topics)
      if (balance(topicId, subscribers.get(topicId) as AssignedMember[], loads)) hasMoved = true;
    if (!hasMoved) break;
  }
  return new Map(
    Array.from(holders, ([memberId, { assigned }]) => [
      memberId,
      new Map(Array.from(assigned, ([topicId, indexes]) => [topicId, new Set(indexes)])),
    ]),
  );
}

function addToMember({ assigned }: AssignedMember, topicId: Uuid, index: number): void {
  const indexes = assigned.get(topicId);
  if (indexes === undefined) assigned.set(topicId, [index]);
  else indexes.push(index);
}

/**
 * Moves partitions of a topic from their most loaded owners to the least loaded subscribers until
 * their loads differ by at most 1. Returns whether any partition moved.
 */
function balance(topicId: Uuid, subscribers: readonly AssignedMember[], loads: Map<AssignedMember, number>): boolean {
  const all = new LoadOrder(subscribers, loads);
  const holdersOfTopic = new LoadOrder(
    subscribers.filter(({ assigned }) => assigned.has(topicId)),
    loads,
  );
  let hasMoved = false;
  for (;;) {
    const from = holdersOfTopic.mostLoaded();
    const to = all.leastLoaded();
    if (from === null || to === null || (loads.get(from) ?? 0) - (loads.get(to) ?? 0) <= 1) return hasMoved;
    const indexes = from.assigned.get(topicId) as number[];
    holdersOfTopic.remove(from);
    holdersOfTopic.remove(to);
    addToMember(to, topicId, indexes.pop() as number);
    if (indexes.length === 0) from.assigned.delete(topicId);
    all.changeLoad(from, -1);
    all.changeLoad(to, 1);
    if (indexes.length > 0) holdersOfTopic.add(from);
    holdersOfTopic.add(to);
    hasMoved = true;
  }
}
