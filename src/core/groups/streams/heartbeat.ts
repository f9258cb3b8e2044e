import type { CoordinatorRecord } from "../../coordinator/coordinator-result.ts";
import type { TopicsImage } from "../../metadata/image.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import type { StreamsGroupHeartbeatRequest } from "../../protocol/messages/88-streams-group-heartbeat.ts";
import type { GroupClient } from "../group-request.ts";
import { metadataHash } from "../modern/metadata-hash.ts";
import { Rejection } from "../modern/rejection.ts";
import type { StreamsGroupConfig } from "./config.ts";
import { type ConfiguredTopology, configureTopology } from "./configured-topology.ts";
import type { StreamsGroup } from "./group.ts";
import { newMember, type StreamsMember } from "./member.ts";
import { reconcile } from "./reconciliation.ts";
import {
  type AssignmentInputs,
  currentAssignmentRecord,
  groupEpochRecord,
  memberRecord,
  memberTombstones,
  targetEpochRecord,
  targetRecord,
  topologyRecord,
} from "./records.ts";
import { instanceRejection, LEFT_STATIC_EPOCH, needsNewAssignment } from "./static-members.ts";
import { type Status, StatusCode } from "./status.ts";
import { type AssignorMember, assignTasks } from "./sticky-assignor.ts";
import { haveSameTasks, isSubset, NO_TASKS, type TaskId, type Tasks, toTaskSet } from "./tasks.ts";
import { type InternalTopic, isSameTopology, NO_TOPOLOGY, type Topology, topicsOf } from "./topology.ts";

/** What a heartbeat depends on, apart from the group and the request. */
export interface Circumstances {
  readonly config: StreamsGroupConfig;
  readonly image: TopicsImage;
  readonly nowMs: number;
  /** Whether the group is still waiting for more members before its first assignment. */
  readonly isInitialDelay: boolean;
}

/** What a heartbeat changes. The group itself changes only when the records are replayed. */
export interface HeartbeatPlan {
  readonly records: readonly CoordinatorRecord[];
  /** Reason for increasing the group epoch; null if it stays the same. */
  readonly reason: string | null;
  readonly topology: Topology;
  /** The member after the heartbeat. */
  readonly member: StreamsMember;
  /** Whether the member joins, or its tasks have changed. */
  readonly hasNewTasks: boolean;
  /** Whether the member's endpoint has changed. */
  readonly hasNewEndpoint: boolean;
  /** Whether the member reports other tasks than it is assigned, perhaps because it missed a response. */
  readonly reportsOtherTasks: boolean;
  readonly status: readonly Status[];
  readonly missingTopics: readonly InternalTopic[];
}

/**
 * Plans the heartbeat of a member that joins or stays: updates the member, raises the group epoch
 * if the assignment must change, computes a new target assignment, and moves the member one step
 * towards it.
 */
export function planHeartbeat(
  group: StreamsGroup,
  client: GroupClient,
  request: StreamsGroupHeartbeatRequest,
  circumstances: Circumstances,
): HeartbeatPlan | Rejection {
  const { groupId } = group;
  const { memberId, activeTasks, standbyTasks } = request;
  const { config, image, nowMs } = circumstances;
  const owned = activeTasks && { active: toTaskSet(activeTasks), standby: toTaskSet(standbyTasks ?? []) };
  const rejection =
    instanceRejection(group, request) ??
    senderRejection(group, request, owned, config.maxSize) ??
    topologyRejection(group, request);
  if (rejection !== null) return rejection;
  const topology = group.topology === NO_TOPOLOGY ? (request.topology ?? NO_TOPOLOGY) : group.topology;
  const configured = configureTopology(topology, image);
  if (configured instanceof Rejection) return configured;
  const unknownTask = configured.problem === null ? taskRejection(request, configured) : null;
  if (unknownTask !== null) return unknownTask;

  const records: CoordinatorRecord[] = [];
  const owner = group.staticMember(request.instanceId, memberId);
  /** The static member that has left, and whose place the sender takes. */
  const predecessor = request.memberEpoch === 0 && owner?.epoch === LEFT_STATIC_EPOCH ? owner : undefined;
  const formerId = predecessor?.memberId ?? memberId;
  const before = predecessor
    ? { ...predecessor, memberId, epoch: 0, previousEpoch: 0 }
    : (group.members.get(memberId) ?? newMember(memberId));
  const updated = updatedMember(before, client, request);
  let target = group.targetOf(formerId);
  if (formerId !== memberId) records.push(...memberTombstones(groupId, formerId));
  if (updated !== before || formerId !== memberId) records.push(memberRecord(groupId, updated));
  if (topology !== group.topology) records.push(topologyRecord(groupId, topology));
  const inputs = assignmentInputs(topology, configured, circumstances);
  const change = group.members.has(memberId) ? "changed its settings" : "joined";
  // A member that takes over another's place gives up its own, whose tasks then need a new owner.
  const isMerged = formerId !== memberId && group.members.has(memberId);
  const isChanged = isMerged || (updated !== before && (owner === undefined || needsNewAssignment(before, updated)));
  const reason = isChanged ? `${memberId} ${change}` : changedInput(group, inputs);
  const epoch = reason === null ? group.epoch : group.epoch + 1;
  if (reason !== null) records.push(groupEpochRecord(groupId, epoch, inputs));

  let { assignmentEpoch } = group;
  const delay = assignmentEpoch < epoch ? delayOf(group, circumstances) : null;
  if (assignmentEpoch < epoch && delay === null) {
    const members = assignorMembers(group);
    if (formerId !== memberId) members.delete(formerId);
    const taskOffsets = request.taskOffsets ?? members.get(memberId)?.taskOffsets;
    members.set(memberId, { memberId, processId: updated.metadata.processId, previous: target, taskOffsets });
    const targets = computeTargets(members, topology, configured, config);
    records.push(...targetRecords(group, targets, epoch, nowMs));
    target = targets.get(memberId) ?? NO_TASKS;
    assignmentEpoch = epoch;
  } else if (formerId !== memberId) records.push(targetRecord(groupId, memberId, target));

  const isFree = (task: TaskId, role: keyof Tasks) => group.isFree(task, role, updated.metadata.processId);
  const current = reconcile(updated, { assignmentEpoch, target, isFree }, owned);
  const member = { ...updated, ...current };
  if (current !== updated || predecessor) records.push(currentAssignmentRecord(groupId, member));
  return {
    records,
    reason,
    topology,
    member,
    hasNewTasks: request.memberEpoch === 0 || !haveSameTasks(before.assigned, member.assigned),
    hasNewEndpoint: JSON.stringify(before.metadata.userEndpoint) !== JSON.stringify(member.metadata.userEndpoint),
    reportsOtherTasks: owned !== null && !haveSameTasks(owned, member.assigned),
    status: [staleTopologyStatus(member, topology), delay, configured.problem].filter((each) => each !== null),
    missingTopics: configured.missingTopics,
  };
}

/** Returns the records of a target assignment that was delayed, unless a heartbeat must raise the epoch first. */
export function delayedAssignmentRecords(group: StreamsGroup, circumstances: Circumstances): CoordinatorRecord[] {
  const { topology } = group;
  const configured = configureTopology(topology, circumstances.image);
  if (group.isEmpty || group.assignmentEpoch >= group.epoch || configured instanceof Rejection) return [];
  if (changedInput(group, assignmentInputs(topology, configured, circumstances)) !== null) return [];
  const targets = computeTargets(assignorMembers(group), topology, configured, circumstances.config);
  return targetRecords(group, targets, group.epoch, circumstances.nowMs);
}

/** Returns the records that remove members. The next heartbeat reassigns their tasks. */
export function removalRecords(group: StreamsGroup, memberIds: readonly string[], nowMs: number): CoordinatorRecord[] {
  const { groupId } = group;
  const records = memberIds.flatMap((memberId) => memberTombstones(groupId, memberId));
  records.push(groupEpochRecord(groupId, group.epoch + 1, group));
  // The retention period of an empty group's offsets starts at this time.
  if (memberIds.length === group.members.size) records.push(targetEpochRecord(groupId, group.epoch + 1, nowMs));
  return records;
}

export function unknownMember({ groupId }: StreamsGroup, memberId: string): Rejection {
  return new Rejection(ErrorCode.UNKNOWN_MEMBER_ID, `Member ${memberId} is not a member of group ${groupId}.`);
}

function senderRejection(
  group: StreamsGroup,
  { memberId, memberEpoch, instanceId }: StreamsGroupHeartbeatRequest,
  owned: Tasks | null,
  maxSize: number,
): Rejection | null {
  const member = group.members.get(memberId);
  if (member === undefined) {
    if (memberEpoch !== 0) return unknownMember(group, memberId);
    if (group.members.size < maxSize || group.staticMember(instanceId, memberId)) return null;
    const message = `The streams group has reached its maximum capacity of ${maxSize} members.`;
    return new Rejection(ErrorCode.GROUP_MAX_SIZE_REACHED, message);
  }
  if (memberEpoch === 0 || memberEpoch === member.epoch) return null;
  // The previous epoch is accepted, because the response with the current one may have been lost.
  if (memberEpoch === member.previousEpoch && owned !== null && isSubset(owned, member.assigned)) return null;
  const relation = memberEpoch > member.epoch ? "greater" : "smaller";
  return new Rejection(
    ErrorCode.FENCED_MEMBER_EPOCH,
    `The streams group member has a ${relation} member epoch (${memberEpoch}) than the one known by the group coordinator (${member.epoch}). The member must abandon all its partitions and rejoin.`,
  );
}

/** A group keeps its first topology. A member with an older one may join, and gets a status. */
function topologyRejection(group: StreamsGroup, { topology }: StreamsGroupHeartbeatRequest): Rejection | null {
  if (topology === null || group.topology === NO_TOPOLOGY) return null;
  if (topology.epoch < group.topology.epoch || isSameTopology(topology, group.topology)) return null;
  return new Rejection(ErrorCode.INVALID_REQUEST, "Topology updates are not supported yet.");
}

function taskRejection(request: StreamsGroupHeartbeatRequest, { taskCounts }: ConfiguredTopology): Rejection | null {
  const lists = [request.activeTasks, request.standbyTasks, request.warmupTasks];
  for (const { subtopologyId, partitions } of lists.flatMap((tasks) => tasks ?? [])) {
    const count = taskCounts.get(subtopologyId);
    if (count === undefined)
      return new Rejection(ErrorCode.INVALID_REQUEST, `Subtopology ${subtopologyId} does not exist in the topology.`);
    const index = partitions.find((each) => each < 0 || each >= count);
    if (index === undefined) continue;
    const message = `Task ${index} for subtopology ${subtopologyId} is invalid. Number of tasks for this subtopology: ${count}`;
    return new Rejection(ErrorCode.INVALID_REQUEST, message);
  }
  return null;
}

/** Applies a request's fields, of which null ones mean no change. Returns `before` itself if nothing changes. */
function updatedMember(
  before: StreamsMember,
  client: GroupClient,
  request: StreamsGroupHeartbeatRequest,
): StreamsMember {
  const known = before.metadata;
  const metadata = {
    ...known,
    instanceId: request.instanceId ?? known.instanceId,
    rackId: request.rackId ?? known.rackId,
    clientId: client.clientId,
    clientHost: client.clientHost,
    rebalanceTimeoutMs: request.rebalanceTimeoutMs === -1 ? known.rebalanceTimeoutMs : request.rebalanceTimeoutMs,
    topologyEpoch: request.topology?.epoch ?? known.topologyEpoch,
    processId: request.processId ?? known.processId,
    userEndpoint: request.userEndpoint ?? (request.memberEpoch === 0 ? null : known.userEndpoint),
    clientTags: request.clientTags?.toSorted((a, b) => (a.key < b.key ? -1 : 1)) ?? known.clientTags,
  };
  return JSON.stringify(metadata) === JSON.stringify(known) ? before : { ...before, metadata };
}

function assignmentInputs(
  topology: Topology,
  { problem }: ConfiguredTopology,
  { image, config }: Circumstances,
): AssignmentInputs {
  return {
    metadataHash: metadataHash(topicsOf(topology), image),
    validatedTopologyEpoch: problem === null ? topology.epoch : -1,
    standbyReplicas: config.standbyReplicas,
    tags: config.tags.join(),
  };
}

/** Returns what has changed since the group epoch was raised, or null if nothing has. */
function changedInput(group: AssignmentInputs, now: AssignmentInputs): string | null {
  if (now.metadataHash !== group.metadataHash || now.validatedTopologyEpoch !== group.validatedTopologyEpoch)
    return "the partitions of its topics changed";
  if (now.tags !== group.tags) return "its required client tags changed";
  return now.standbyReplicas === group.standbyReplicas ? null : "its number of standby replicas changed";
}

/** Returns why a new target assignment must wait, or null if it is due. */
function delayOf(group: StreamsGroup, { config, nowMs, isInitialDelay }: Circumstances): Status | null {
  // `sinceMs` can be negative, because the previous coordinator's clock may have been ahead.
  const sinceMs = nowMs - group.assignmentTimestampMs;
  const isTooSoon = !group.isEmpty && sinceMs >= 0 && sinceMs < config.assignmentIntervalMs;
  if (!isInitialDelay && !isTooSoon) return null;
  const cause = isInitialDelay ? "initial rebalance delay" : "assignment interval";
  return {
    statusCode: StatusCode.assignmentDelayed,
    statusDetail: `Assignment delayed due to the configured ${cause}.`,
  };
}

function staleTopologyStatus({ metadata: { topologyEpoch } }: StreamsMember, { epoch }: Topology): Status | null {
  if (topologyEpoch >= epoch) return null;
  const statusDetail = `The member's topology epoch ${topologyEpoch} is behind the group's topology epoch ${epoch}.`;
  return { statusCode: StatusCode.staleTopology, statusDetail };
}

function assignorMembers(group: StreamsGroup): Map<string, AssignorMember> {
  const members = new Map<string, AssignorMember>();
  for (const { memberId, metadata } of group.members.values()) {
    const taskOffsets = group.offsets.get(memberId)?.taskOffsets;
    members.set(memberId, { memberId, processId: metadata.processId, previous: group.targetOf(memberId), taskOffsets });
  }
  return members;
}

function computeTargets(
  members: ReadonlyMap<string, AssignorMember>,
  { subtopologies }: Topology,
  { taskCounts }: ConfiguredTopology,
  { standbyReplicas }: StreamsGroupConfig,
): Map<string, Tasks> {
  return assignTasks(
    [...members.values()],
    subtopologies.map(({ subtopologyId, stateChangelogTopics }) => ({
      subtopologyId,
      taskCount: taskCounts.get(subtopologyId) ?? 0,
      isStateful: stateChangelogTopics.length > 0,
    })),
    standbyReplicas,
  );
}

function targetRecords(group: StreamsGroup, targets: Map<string, Tasks>, epoch: number, nowMs: number) {
  const changed = [...targets].filter(
    ([id, tasks]) => !group.targets.has(id) || !haveSameTasks(tasks, group.targetOf(id)),
  );
  const records = changed.map(([memberId, tasks]) => targetRecord(group.groupId, memberId, tasks));
  return [...records, targetEpochRecord(group.groupId, epoch, nowMs)];
}
