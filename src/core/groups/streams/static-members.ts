import { ErrorCode } from "../../protocol/errors.ts";
import type { StreamsGroupHeartbeatRequest } from "../../protocol/messages/88-streams-group-heartbeat.ts";
import { Rejection } from "../modern/rejection.ts";
import type { StreamsGroup } from "./group.ts";
import { MemberState, type StreamsMember } from "./member.ts";
import { NO_TASKS } from "./tasks.ts";

// A static member has an instance id. It keeps its tasks while it restarts, until its session times out.

/** Epoch of a static member that has left, and is expected back. */
export const LEFT_STATIC_EPOCH = -2;

/** Returns why the sender may not use its instance id, or null if it may or has none. */
export function instanceRejection(
  group: StreamsGroup,
  { instanceId, memberId, memberEpoch }: StreamsGroupHeartbeatRequest,
): Rejection | null {
  const owner = group.staticMember(instanceId, memberId);
  if (instanceId === null || owner?.memberId === memberId) return null;
  if (owner === undefined)
    return memberEpoch === 0
      ? null
      : new Rejection(ErrorCode.UNKNOWN_MEMBER_ID, `Instance id ${instanceId} is unknown.`);
  if (memberEpoch === 0 && owner.epoch === LEFT_STATIC_EPOCH) return null;
  const errorCode = memberEpoch === 0 ? ErrorCode.UNRELEASED_INSTANCE_ID : ErrorCode.FENCED_INSTANCE_ID;
  return new Rejection(errorCode, `Instance id ${instanceId} belongs to the member ${owner.memberId}.`);
}

/** Returns a static member after it has left. Its successor starts at epoch 0, so its tasks get that epoch. */
export function afterLeaving(member: StreamsMember): StreamsMember {
  const { state, assigned } = member;
  return {
    ...member,
    epoch: LEFT_STATIC_EPOCH,
    state: state === MemberState.unrevoked ? MemberState.stable : state,
    assigned: { ...assigned, active: new Map(Array.from(assigned.active.keys(), (task) => [task, 0])) },
    revoking: NO_TASKS,
  };
}

/** Returns whether a static member has changed in a way that can change the assignment. */
export function needsNewAssignment(before: StreamsMember, after: StreamsMember): boolean {
  const inputsOf = ({ metadata: { topologyEpoch, rackId, clientTags, processId } }: StreamsMember): string =>
    JSON.stringify([topologyEpoch, rackId, clientTags, processId]);
  return inputsOf(before) !== inputsOf(after);
}
