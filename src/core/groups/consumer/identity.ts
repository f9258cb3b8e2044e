import { ErrorCode } from "../../protocol/errors.ts";
import type { ConsumerHeartbeatRequest } from "../group-request.ts";
import { isSubset, type Partitions } from "../modern/partitions.ts";
import { Rejection } from "../modern/rejection.ts";
import type { ConsumerGroup } from "./group.ts";
import { type ConsumerMember, LEFT_STATIC_EPOCH } from "./member.ts";

/** The member that sent a heartbeat. */
export interface Sender {
  /** Current state of the member; null if the member is joining. */
  readonly existing: ConsumerMember | null;
  /** Static member that this member replaces under a new member id; null if there is none. */
  readonly replaced: ConsumerMember | null;
}

/**
 * Returns the sender of a heartbeat, or the reason to reject it. For members that leave, see
 * `leavingMember`.
 */
export function identifySender(
  group: ConsumerGroup,
  request: ConsumerHeartbeatRequest,
  owned: Partitions | null,
): Sender | Rejection {
  const { memberId, memberEpoch, instanceId } = request;
  if (instanceId !== null && memberEpoch !== 0) {
    const rejection = instanceIdRejection(group, memberId, instanceId);
    if (rejection !== null) return rejection;
  }
  const existing = group.members.get(memberId) ?? null;
  if (memberEpoch === 0)
    return instanceId === null ? { existing, replaced: null } : staticSender(group, request, existing);
  if (existing === null) return unknownMember(group, memberId);
  return epochRejection(existing, memberEpoch, owned) ?? { existing, replaced: null };
}

/** Returns the member that is leaving. A static member may be leaving only temporarily. */
export function leavingMember(group: ConsumerGroup, request: ConsumerHeartbeatRequest): ConsumerMember | Rejection {
  const { memberId, instanceId } = request;
  const rejection = instanceId === null ? null : instanceIdRejection(group, memberId, instanceId);
  return rejection ?? group.members.get(memberId) ?? unknownMember(group, memberId);
}

function staticSender(
  group: ConsumerGroup,
  { memberId, instanceId }: ConsumerHeartbeatRequest,
  existing: ConsumerMember | null,
): Sender | Rejection {
  const owner = group.members.get(group.staticMembers.get(instanceId ?? "") ?? "");
  // A member that missed a response or was fenced rejoins under the same id.
  if (owner === undefined || owner === existing) return { existing, replaced: null };
  if (owner.epoch === LEFT_STATIC_EPOCH) return { existing: null, replaced: owner };
  return new Rejection(
    ErrorCode.UNRELEASED_INSTANCE_ID,
    `Static member ${memberId} with instance id ${instanceId} cannot join the group because the instance id is owned by ${owner.memberId} member.`,
  );
}

function instanceIdRejection(group: ConsumerGroup, memberId: string, instanceId: string): Rejection | null {
  const owner = group.staticMembers.get(instanceId);
  if (owner === undefined) return new Rejection(ErrorCode.UNKNOWN_MEMBER_ID, `Instance id ${instanceId} is unknown.`);
  if (owner === memberId) return null;
  return new Rejection(
    ErrorCode.FENCED_INSTANCE_ID,
    `Static member ${memberId} with instance id ${instanceId} was fenced by member ${owner}.`,
  );
}

function unknownMember({ groupId }: ConsumerGroup, memberId: string): Rejection {
  return new Rejection(ErrorCode.UNKNOWN_MEMBER_ID, `Member ${memberId} is not a member of group ${groupId}.`);
}

/**
 * Returns an error if the member's epoch is wrong. A member that missed a response still has the
 * previous epoch. That epoch is accepted if the member reports only partitions that are assigned to
 * it.
 */
function epochRejection(
  { epoch, previousEpoch, assigned }: ConsumerMember,
  sentEpoch: number,
  owned: Partitions | null,
): Rejection | null {
  if (sentEpoch === epoch) return null;
  if (sentEpoch < epoch && sentEpoch === previousEpoch && owned !== null && isSubset(owned, assigned)) return null;
  const relation = sentEpoch > epoch ? "greater" : "smaller";
  return new Rejection(
    ErrorCode.FENCED_MEMBER_EPOCH,
    `The consumer group member has a ${relation} member epoch (${sentEpoch}) than the one known by the group coordinator (${epoch}). The member must abandon all its partitions and rejoin.`,
  );
}
