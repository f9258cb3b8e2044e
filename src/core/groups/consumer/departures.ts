import type { TopicsImage } from "../../metadata/image.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import type { Group } from "../group.ts";
import type { ConsumerHeartbeatRequest } from "../group-request.ts";
import { Rejection } from "../modern/rejection.ts";
import { ConsumerGroup } from "./group.ts";
import type { HeartbeatResult } from "./heartbeat.ts";
import { leavingMember } from "./identity.ts";
import { type ConsumerMember, LEFT_STATIC_EPOCH } from "./member.ts";
import { GroupPlan } from "./plan.ts";
import { assignmentAfterStaticLeave } from "./reconciliation.ts";

/**
 * Handles the final heartbeat of a departing member. A static member can also leave temporarily.
 */
export function leaveGroup(
  group: Group | undefined,
  request: ConsumerHeartbeatRequest,
  topics: TopicsImage,
  nowMs: number,
): HeartbeatResult | Rejection {
  const { groupId, memberEpoch } = request;
  if (!(group instanceof ConsumerGroup)) {
    const reason = group === undefined ? `Group ${groupId} not found.` : `Group ${groupId} is not a consumer group.`;
    return new Rejection(ErrorCode.GROUP_ID_NOT_FOUND, reason);
  }
  const member = leavingMember(group, request);
  if (member instanceof Rejection) return member;
  const response = { memberId: member.memberId, memberEpoch };
  if (memberEpoch !== LEFT_STATIC_EPOCH) {
    return { plan: planRemoval(group, [member], `${member.memberId} left`, topics, nowMs), response };
  }
  // A static member keeps its partitions until it returns or its session expires.
  const plan = new GroupPlan(group);
  if (member.epoch !== memberEpoch)
    plan.setAssignment({ ...member, ...assignmentAfterStaticLeave(member, memberEpoch) });
  return { plan, response };
}

/** Returns the plan that removes members, so that their partitions can be assigned to others. */
export function planRemoval(
  group: ConsumerGroup,
  members: readonly ConsumerMember[],
  reason: string,
  topics: TopicsImage,
  nowMs: number,
): GroupPlan {
  const plan = new GroupPlan(group);
  plan.removeMembers(members);
  plan.advanceEpoch(reason, plan.hashOf(topics));
  // An empty group gets no heartbeat that would compute a new assignment, so finish the assignment
  // now. The retention period of the group's offsets starts at this time.
  if (plan.members.size === 0) plan.finishAssignment(nowMs);
  return plan;
}
