import { ErrorCode } from "../protocol/errors.ts";

/**
 * How a member of a consumer group continues after an error from the coordinator:
 *
 * - find-coordinator: another broker coordinates the group
 * - retry: the coordinator is not ready yet
 * - rejoin: the group has started another generation
 * - join-as-new: the group no longer has this member
 * - fail: retrying does not help
 */
export type MemberRecovery = "find-coordinator" | "retry" | "rejoin" | "join-as-new" | "fail";

export function memberRecovery(errorCode: number): MemberRecovery {
  switch (errorCode) {
    case ErrorCode.NOT_COORDINATOR:
    case ErrorCode.COORDINATOR_NOT_AVAILABLE:
    case ErrorCode.REQUEST_TIMED_OUT:
      return "find-coordinator";
    case ErrorCode.COORDINATOR_LOAD_IN_PROGRESS:
    // The coordinator's metadata can lag behind, so the topic may exist after all.
    case ErrorCode.UNKNOWN_TOPIC_OR_PARTITION:
      return "retry";
    case ErrorCode.REBALANCE_IN_PROGRESS:
    case ErrorCode.ILLEGAL_GENERATION:
      return "rejoin";
    case ErrorCode.UNKNOWN_MEMBER_ID:
    case ErrorCode.GROUP_ID_NOT_FOUND:
      return "join-as-new";
    default:
      return "fail";
  }
}
