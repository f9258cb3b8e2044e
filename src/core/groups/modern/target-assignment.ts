import type { Uuid } from "../../base/uuid.js";
import type { TopicsImage } from "../../metadata/image.js";
import type { Assignor, AssignorMember } from "../assignors/assignor.js";
import { assignRanges } from "../assignors/range.js";
import { assignUniformly } from "../assignors/uniform.js";
import type { ConsumerMember } from "../consumer/member.js";
import type { Partitions } from "./partitions.js";

/** Assignors, keyed by the names that consumers use in `group.remote.assignor`. */
export const ASSIGNORS: ReadonlyMap<string, Assignor> = new Map([
  ["uniform", assignUniformly],
  ["range", assignRanges],
]);

/** Returns the assignor that most members prefer, or the default if no member has a preference. */
export function preferredAssignor(members: Iterable<ConsumerMember>, defaultAssignor: string): string {
  const votes = new Map<string, number>();
  let chosen = defaultAssignor;
  let most = 0;
  for (const { assignor } of members) {
    if (assignor === null) continue;
    const count = (votes.get(assignor) ?? 0) + 1;
    votes.set(assignor, count);
    if (count <= most) continue;
    chosen = assignor;
    most = count;
  }
  return chosen;
}

/** Computes a new target assignment. Returns the partitions of each member, by member id. */
export function computeTargets(
  assignor: string,
  members: Iterable<ConsumerMember>,
  topicsOf: (member: ConsumerMember) => readonly string[],
  targetOf: (memberId: string) => Partitions,
  image: TopicsImage,
): ReadonlyMap<string, Partitions> {
  const partitionCounts = new Map<Uuid, number>();
  const idsByTopics = new Map<string, readonly Uuid[]>();
  const idsOf = (topics: readonly string[]) => {
    const key = topics.join();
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
  const assign = ASSIGNORS.get(assignor) ?? assignUniformly;
  return assign(subscribed, partitionCounts);
}
