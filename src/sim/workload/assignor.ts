import { assignPartitions, currentOwners, withoutOwnedPartitions } from "../../core/client/assignors.ts";
import { decodeSubscription, encodeAssignment } from "../../core/client/consumer-protocol.ts";

/**
 * Assigns partitions round-robin to the members, sorted by id. If `cooperative` is true, partitions
 * that another member still owns are left out. `stamp` makes the assignment unique.
 */
export function assign(
  counts: ReadonlyMap<string, number>,
  members: readonly { readonly memberId: string; readonly metadata: Uint8Array }[],
  cooperative: boolean,
  stamp: string,
): { memberId: string; assignment: Uint8Array }[] {
  const subscribers = members.map(({ memberId, metadata }) => ({ memberId, ...decodeSubscription(metadata) }));
  const all = assignPartitions("roundrobin", subscribers, counts);
  const given = cooperative ? withoutOwnedPartitions(all, currentOwners(subscribers, counts)) : all;
  const userData = Uint8Array.from(stamp, (character) => character.charCodeAt(0));
  return Array.from(given, ([memberId, partitions]) => {
    return { memberId, assignment: encodeAssignment(partitions, userData) };
  });
}
