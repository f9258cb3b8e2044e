import type { Uuid } from "../../base/uuid.ts";
import { hasPartition } from "../modern/partitions.ts";
import { type AssignorMember, addPartition, type MemberAssignment, subscribersByTopic } from "./assignor.ts";

/** A partition, and how many more members it needs. */
interface Places {
  readonly topicId: Uuid;
  readonly index: number;
  free: number;
}

/**
 * The assignor of share groups (Kafka: SimpleAssignor). With P partitions and M members, each
 * partition goes to ⌈M/P⌉ members, and the members' numbers of partitions differ by at most one. If
 * the members subscribe to different topics, this holds for each topic separately. Members keep
 * their partitions where the balance allows it.
 */
export function assignSimple(
  members: readonly AssignorMember[],
  partitions: ReadonlyMap<Uuid, Iterable<number>>,
): Map<string, MemberAssignment> {
  const targets = new Map(members.map(({ memberId }): [string, MemberAssignment] => [memberId, new Map()]));
  const subscribers = subscribersByTopic(members);
  const placesOf = (topicId: Uuid): Places[] =>
    Array.from(partitions.get(topicId) ?? [], (index) => ({ topicId, index, free: 0 }));
  if ([...subscribers.values()].every(({ length }) => length === members.length)) {
    spread(members, [...subscribers.keys()].flatMap(placesOf), targets);
    return targets;
  }
  const topicCount = ({ memberId }: AssignorMember) => targets.get(memberId)?.size ?? 0;
  for (const [topicId, some] of subscribers) {
    spread(
      some.sort((a, b) => topicCount(a) - topicCount(b)),
      placesOf(topicId),
      targets,
    );
  }
  return targets;
}

function spread(members: readonly AssignorMember[], all: Places[], targets: Map<string, MemberAssignment>): void {
  if (all.length === 0) return;
  const sharers = Math.ceil(members.length / all.length);
  const byTopic = new Map<Uuid, Map<number, Places>>();
  for (const places of all) {
    places.free = sharers;
    byTopic.set(places.topicId, (byTopic.get(places.topicId) ?? new Map()).set(places.index, places));
  }
  const minimum = Math.floor((all.length * sharers) / members.length);
  /** Number of members that may still get one partition more than `minimum`. */
  let extras = (all.length * sharers) % members.length;
  const loads = members.map(() => 0);
  const give = (member: number, places: Places | undefined): void => {
    const target = targets.get(members[member].memberId) as MemberAssignment;
    if (places === undefined || places.free === 0 || hasPartition(target, places.topicId, places.index)) return;
    addPartition(target, places.topicId, places.index);
    places.free--;
    if (++loads[member] > minimum) extras--;
  };
  const hasRoom = (member: number, limit: number) => loads[member] < limit && (loads[member] < minimum || extras > 0);

  for (const limit of [minimum, minimum + 1]) {
    members.forEach(({ target }, member) => {
      for (const [topicId, indexes] of target)
        for (const index of indexes.keys()) if (hasRoom(member, limit)) give(member, byTopic.get(topicId)?.get(index));
    });
  }
  for (const limit of [minimum, minimum + 1]) {
    let open = members.map((_, member) => member).filter((member) => hasRoom(member, limit));
    for (const places of all) {
      for (let i = 0; i < open.length && places.free > 0; i++) if (hasRoom(open[i], limit)) give(open[i], places);
      if (open.length > 0 && !hasRoom(open[0], limit)) open = open.filter((member) => hasRoom(member, limit));
    }
  }
}
