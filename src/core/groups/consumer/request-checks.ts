import { ErrorCode } from "../../protocol/errors.ts";
import type { ConsumerHeartbeatRequest } from "../group-request.ts";
import { Rejection } from "../modern/rejection.ts";
import { LEFT_STATIC_EPOCH } from "./member.ts";

/**
 * Validates a heartbeat without looking at the group's state. Returns an error, or null if the
 * heartbeat is valid.
 */
export function heartbeatRejection(request: ConsumerHeartbeatRequest, assignors: readonly string[]): Rejection | null {
  const reason = invalidReason(request);
  if (reason !== null) return new Rejection(ErrorCode.INVALID_REQUEST, reason);
  const { serverAssignor } = request;
  if (serverAssignor === null || assignors.includes(serverAssignor)) return null;
  return new Rejection(
    ErrorCode.UNSUPPORTED_ASSIGNOR,
    `ServerAssignor ${serverAssignor} is not supported. Supported assignors: ${assignors.join(", ")}.`,
  );
}

function invalidReason(request: ConsumerHeartbeatRequest): string | null {
  const { memberEpoch, instanceId, topicPartitions } = request;
  if (request.memberId === "") return "MemberId can't be empty.";
  if (request.groupId === "") return "GroupId can't be empty.";
  if (instanceId === "") return "InstanceId can't be empty.";
  if (request.rackId === "") return "RackId can't be empty.";
  if (memberEpoch === 0) {
    if (request.rebalanceTimeoutMs === -1) return "RebalanceTimeoutMs must be provided in first request.";
    if (topicPartitions === null || topicPartitions.length > 0) {
      return "TopicPartitions must be empty when (re-)joining.";
    }
    if (request.subscribedTopicNames === null && request.subscribedTopicRegex === null) {
      return "Either SubscribedTopicNames or SubscribedTopicRegex must be non-null when (re-)joining.";
    }
  }
  if (memberEpoch === LEFT_STATIC_EPOCH && instanceId === null) return "InstanceId can't be null.";
  return memberEpoch < LEFT_STATIC_EPOCH ? "MemberEpoch is invalid." : null;
}
