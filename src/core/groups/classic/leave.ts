import { type CoordinatorResult, EMPTY_RESULT } from "../../coordinator/coordinator-result.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import type { HeartbeatBody, LeaveRequest } from "../group-request.ts";
import type { ClassicGroup } from "./group.ts";
import type { ClassicMember } from "./member.ts";
import type { ClassicRebalance } from "./rebalance.ts";

export interface LeaveResult {
  readonly memberId: string;
  readonly groupInstanceId: string | null;
  readonly errorCode: number;
}

/** Handles Heartbeat for classic groups. Returns an ErrorCode. */
export function classicHeartbeat(group: ClassicGroup, request: HeartbeatBody, rebalance: ClassicRebalance): number {
  if (group.state === "Dead") return ErrorCode.COORDINATOR_NOT_AVAILABLE;
  const error = group.memberError(request.memberId, request.groupInstanceId);
  if (error !== 0) return error;
  if (request.generationId !== group.generationId) return ErrorCode.ILLEGAL_GENERATION;
  if (group.state === "Empty") return ErrorCode.UNKNOWN_MEMBER_ID;
  rebalance.restartSessionTimeout(group, group.members.get(request.memberId) as ClassicMember);
  return group.state === "PreparingRebalance" ? ErrorCode.REBALANCE_IN_PROGRESS : ErrorCode.NONE;
}

/** Handles LeaveGroup for classic groups. Adds the result for each member to `results`. */
export function classicLeave(
  group: ClassicGroup,
  request: LeaveRequest,
  rebalance: ClassicRebalance,
  results: LeaveResult[],
): CoordinatorResult {
  let removedCount = 0;
  for (const { memberId, groupInstanceId } of request.members) {
    const errorCode = leaveMember(group, memberId, groupInstanceId, rebalance);
    if (errorCode === 0) removedCount++;
    results.push({ memberId, groupInstanceId, errorCode });
  }
  return removedCount === 0 ? EMPTY_RESULT : afterRemoval(group, leaveReason(removedCount), rebalance);
}

/** Removes all members, as if they had left. */
export function removeClassicMembers(
  group: ClassicGroup,
  reason: string,
  rebalance: ClassicRebalance,
): CoordinatorResult {
  for (const memberId of [...group.members.keys()]) remove(group, memberId, rebalance);
  return afterRemoval(group, reason, rebalance);
}

function afterRemoval(group: ClassicGroup, reason: string, rebalance: ClassicRebalance): CoordinatorResult {
  switch (group.state) {
    case "Stable":
    case "CompletingRebalance":
      return rebalance.rebalanceOrCompleteJoin(group, reason);
    case "PreparingRebalance":
      return rebalance.completeIfAllJoined(group);
    default:
      return EMPTY_RESULT;
  }
}

/** Returns the reason for a rebalance after `count` members have left. */
export function leaveReason(count: number): string {
  return count === 1 ? "a member left" : `${count} members left`;
}

function leaveMember(
  group: ClassicGroup,
  memberId: string,
  instanceId: string | null,
  rebalance: ClassicRebalance,
): number {
  if (memberId === "") {
    // Administrators remove static members by instance id, because they do not know the current
    // member id.
    const currentId = instanceId === null ? undefined : group.staticMembers.get(instanceId);
    if (currentId === undefined) return ErrorCode.UNKNOWN_MEMBER_ID;
    remove(group, currentId, rebalance);
    return 0;
  }
  if (group.pendingJoins.has(memberId)) {
    group.remove(memberId);
    rebalance.cancelSessionTimeout(group.groupId, memberId);
    return 0;
  }
  const error = group.memberError(memberId, instanceId);
  if (error === 0) remove(group, memberId, rebalance);
  return error;
}

function remove(group: ClassicGroup, memberId: string, rebalance: ClassicRebalance): void {
  rebalance.cancelSessionTimeout(group.groupId, memberId);
  group.remove(memberId);
}
