import { repeatedValues } from "../../base/repeats.ts";
import { isInternalTopic } from "../../metadata/coordinator-types.ts";
import { topicNameError } from "../../metadata/topic-names.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import type { StreamsGroupHeartbeatRequest } from "../../protocol/messages/88-streams-group-heartbeat.ts";
import { Rejection } from "../modern/rejection.ts";
import { LEFT_STATIC_EPOCH } from "./static-members.ts";
import { taskId } from "./tasks.ts";
import type { Topology } from "./topology.ts";

// Checks of a heartbeat that do not depend on the group. Their order is Apache Kafka's.

/** Returns why a topology may not use these topics, or null if it may. */
export function topicNamesRejection(names: readonly string[]): Rejection | null {
  const internal = names.filter(isInternalTopic).join();
  if (internal !== "")
    return invalidTopology(`Use of Kafka internal topics ${internal} in a Kafka Streams topology is prohibited.`);
  const invalid = names.filter((name) => topicNameError(name) !== null);
  return invalid.length > 0 ? invalidTopology(`Topic names ${invalid.join()} are not valid topic names.`) : null;
}

/** Returns why a heartbeat is invalid, or null if it is valid. */
export function heartbeatRejection(request: StreamsGroupHeartbeatRequest): Rejection | null {
  const reason = unsupportedReason(request) ?? invalidReason(request) ?? repeatedOffsetReason(request);
  if (reason !== null) return new Rejection(ErrorCode.INVALID_REQUEST, reason);
  const problem = request.topology && topologyProblem(request.topology);
  return problem === null ? null : invalidTopology(problem);
}

function unsupportedReason(request: StreamsGroupHeartbeatRequest): string | null {
  const hasRegex = request.topology?.subtopologies.some(({ sourceTopicRegex }) => sourceTopicRegex.length > 0);
  return hasRegex ? "Regular expressions for source topics are not supported yet." : null;
}

function invalidReason(request: StreamsGroupHeartbeatRequest): string | null {
  const { memberEpoch, topology } = request;
  if (request.memberId.trim() === "") return "MemberId can't be empty.";
  if (request.groupId.trim() === "") return "GroupId can't be empty.";
  if (request.instanceId?.trim() === "") return "InstanceId can't be empty.";
  if (request.rackId?.trim() === "") return "RackId can't be empty.";
  const lists = { Active: request.activeTasks, Standby: request.standbyTasks, Warmup: request.warmupTasks };
  if (memberEpoch === 0) {
    if (request.rebalanceTimeoutMs === -1) return "RebalanceTimeoutMs must be provided in first request.";
    for (const [role, tasks] of Object.entries(lists))
      if (tasks?.length !== 0) return `${role}Tasks must be empty when (re-)joining.`;
    return topology === null ? "Topology must be non-null when (re-)joining." : null;
  }
  if (memberEpoch === LEFT_STATIC_EPOCH && request.instanceId === null) return "InstanceId can't be null.";
  if (memberEpoch < LEFT_STATIC_EPOCH)
    return `MemberEpoch is ${memberEpoch}, but must be greater than or equal to ${LEFT_STATIC_EPOCH}.`;
  if (new Set(Object.values(lists).map((tasks) => tasks === null)).size > 1)
    return "If one task-type is non-null, all must be non-null.";
  return topology === null ? null : "Topology can only be provided when (re-)joining.";
}

function repeatedOffsetReason({ taskOffsets, taskEndOffsets }: StreamsGroupHeartbeatRequest): string | null {
  for (const offsets of [taskOffsets ?? [], taskEndOffsets ?? []]) {
    const [repeated] = repeatedValues(offsets.map(({ subtopologyId, partition }) => taskId(subtopologyId, partition)));
    if (repeated !== undefined) return `Task ${repeated} has more than one offset.`;
  }
  return null;
}

function topologyProblem({ subtopologies }: Topology): string | null {
  const [repeated] = repeatedValues(subtopologies.map(({ subtopologyId }) => subtopologyId));
  if (repeated !== undefined) return `Subtopology ${repeated} occurs more than once.`;
  for (const subtopology of subtopologies) {
    for (const { name, partitions } of subtopology.stateChangelogTopics)
      if (partitions !== 0)
        return `Changelog topic ${name} must have an undefined partition count, but it is set to ${partitions}.`;
    for (const { name, partitions } of subtopology.repartitionSourceTopics)
      if (partitions < 0) return `Repartition topic ${name} has ${partitions} partitions, but must have 0 or more.`;
    for (const group of subtopology.copartitionGroups) {
      for (const list of ["sourceTopics", "repartitionSourceTopics"] as const) {
        const index = group[list].find((each) => subtopology[list][each] === undefined);
        if (index !== undefined)
          return `A copartition group of subtopology ${subtopology.subtopologyId} has the index ${index}, but ${list} has ${subtopology[list].length} elements.`;
      }
    }
  }
  return null;
}

function invalidTopology(message: string): Rejection {
  return new Rejection(ErrorCode.STREAMS_INVALID_TOPOLOGY, message);
}
