import type { Uuid } from "../../base/uuid.ts";
import type { TopicsImage } from "../../metadata/image.ts";
import type { Assignor, AssignorMember } from "../assignors/assignor.ts";
import type { Partitions } from "./partitions.ts";
import { listKey } from "./topic-lists.ts";

/** Computes a new target assignment. Returns the partitions of each member, by member id. */
export function computeTargets<Member extends Pick<AssignorMember, "memberId" | "instanceId">>(
  assign: Assignor,
  members: Iterable<Member>,
  topicsOf: (member: Member) => readonly string[],
  targetOf: (memberId: string) => Partitions,
  image: TopicsImage,
): ReadonlyMap<string, Partitions> {
  const partitionCounts = new Map<Uuid, number>();
  const idsByTopics = new Map<string, readonly Uuid[]>();
  const idsOf = (topics: readonly string[]) => {
    const key = listKey(topics);
    let ids = idsByTopics.get(key);
    if (ids === undefined) {
      const existing = topics.flatMap((name) => image.byName.get(name) ?? []);
      for (const { id, partitions } of existing) partitionCounts.set(id, partitions.length);
      ids = existing.map(({ id }) => id);
      idsByTopics.set(key, ids);
    }
    return ids;
  };
  const subscribed = Array.from(members, (member): AssignorMember => {
    const { memberId, instanceId } = member;
    return { memberId, instanceId, topics: idsOf(topicsOf(member)), target: targetOf(memberId) };
  });
  return assign(subscribed, partitionCounts);
}
