import { nameOf } from "../../base/topic-partition.ts";
import { decodeAssignment, decodeSubscription } from "../../client/consumer-protocol.ts";
import { ProtocolError } from "../../protocol/protocol-error.ts";
import type { ClassicGroup } from "./group.ts";
import type { ClassicMember } from "./member.ts";

/**
 * Returns whether the member had to give up a partition that nobody has been assigned yet. A
 * cooperative member then starts a second rebalance (KIP-429), but its next incarnation does not
 * know that.
 */
export function owesRebalance(group: ClassicGroup, member: ClassicMember): boolean {
  const metadata = group.isConsumerGroup ? member.metadata(group.protocolName) : null;
  if (metadata === null) return false;
  try {
    const unassigned = new Set(decodeSubscription(metadata).owned.map(nameOf));
    for (const { assignment } of [member, ...group.members.values()]) {
      if (unassigned.size === 0) break;
      for (const partition of decodeAssignment(assignment)) unassigned.delete(nameOf(partition));
    }
    return unassigned.size > 0;
  } catch (error) {
    // Members can send any metadata.
    if (!(error instanceof ProtocolError)) throw error;
    return false;
  }
}
