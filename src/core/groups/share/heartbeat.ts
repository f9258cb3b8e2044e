import type { Uuid } from "../../base/uuid.ts";
import type { CoordinatorRecord } from "../../coordinator/coordinator-result.ts";
import type { TopicsImage } from "../../metadata/image.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import type { ShareGroupHeartbeatRequest } from "../../protocol/messages/76-share-group-heartbeat.ts";
import { assignSimple } from "../assignors/simple.ts";
import type { GroupClient } from "../group-request.ts";
import { metadataHash } from "../modern/metadata-hash.ts";
import { haveSamePartitions, type Partitions } from "../modern/partitions.ts";
import { Rejection } from "../modern/rejection.ts";
import type { ShareGroupConfig } from "./config.ts";
import type { ShareGroup } from "./group.ts";
import { newMember, type ShareMember } from "./member.ts";
import {
  currentAssignmentRecord,
  groupEpochRecord,
  memberRecord,
  memberTombstones,
  stateTopicsRecord,
  targetEpochRecord,
  targetRecord,
} from "./records.ts";
import { otherPartitions, type StateTopic, withInitializing } from "./state-topics.ts";

export const LEAVE_EPOCH = -1;

/** What a heartbeat changes. The group itself changes only when the records are replayed. */
export interface HeartbeatPlan {
  readonly records: readonly CoordinatorRecord[];
  readonly groupEpoch: number;
  /** The member after the heartbeat. */
  readonly member: ShareMember;
  readonly hasNewAssignment: boolean;
  /** Subscribed partitions that need state in the share coordinator before they can be assigned. */
  readonly uninitialized: readonly StateTopic[];
}

/** Returns why a heartbeat is invalid regardless of the group, or null if it is valid. */
export function heartbeatRejection(request: ShareGroupHeartbeatRequest): Rejection | null {
  const invalid = (message: string) => new Rejection(ErrorCode.INVALID_REQUEST, message);
  if (request.groupId.trim() === "") return invalid("GroupId can't be empty.");
  if (request.rackId?.trim() === "") return invalid("RackId can't be empty.");
  if (request.memberEpoch === 0 && !request.subscribedTopicNames?.length)
    return invalid("SubscribedTopicNames must be set in first request.");
  return request.memberEpoch < LEAVE_EPOCH ? invalid("MemberEpoch is invalid.") : null;
}

/** Returns why the group does not accept the sender of a heartbeat, or null if it does. */
export function senderRejection(
  { groupId, members }: ShareGroup,
  { memberId, memberEpoch }: ShareGroupHeartbeatRequest,
  maxSize: number,
): Rejection | null {
  const member = members.get(memberId);
  if (member === undefined) {
    if (memberEpoch !== LEAVE_EPOCH && members.size >= maxSize) {
      const message = `The share group has reached its maximum capacity of ${maxSize} members.`;
      return new Rejection(ErrorCode.GROUP_MAX_SIZE_REACHED, message);
    }
    if (memberEpoch === 0) return null;
    return new Rejection(ErrorCode.UNKNOWN_MEMBER_ID, `Member ${memberId} is not a member of group ${groupId}.`);
  }
  // The previous epoch is accepted, because the response with the current one may have been lost.
  if (memberEpoch <= 0 || memberEpoch === member.epoch || memberEpoch === member.previousEpoch) return null;
  const relation = memberEpoch > member.epoch ? "greater" : "smaller";
  return new Rejection(
    ErrorCode.FENCED_MEMBER_EPOCH,
    `The share group member has a ${relation} member epoch (${memberEpoch}) than the one known by the group coordinator (${member.epoch}). The member must abandon all its partitions and rejoin.`,
  );
}

/**
 * Plans the heartbeat of a member that joins or stays (Kafka:
 * GroupMetadataManager.shareGroupHeartbeat): updates the member, raises the group epoch if the
 * assignment must change, computes a new target assignment, and gives the member its part of it.
 */
export function planHeartbeat(
  group: ShareGroup,
  client: GroupClient,
  request: ShareGroupHeartbeatRequest,
  config: ShareGroupConfig,
  image: TopicsImage,
  nowMs: number,
): HeartbeatPlan {
  const { groupId } = group;
  const { memberId } = request;
  const records: CoordinatorRecord[] = [];
  const before = group.members.get(memberId) ?? newMember(memberId);
  const topics = request.subscribedTopicNames ? [...new Set(request.subscribedTopicNames)].sort() : before.topics;
  const hasNewTopics = topics.length !== before.topics.length || topics.some((name, i) => name !== before.topics[i]);
  const { clientId, clientHost } = client;
  const updated = { ...before, rackId: request.rackId ?? before.rackId, clientId, clientHost, topics };
  if (hasNewTopics || (["rackId", "clientId", "clientHost"] as const).some((key) => updated[key] !== before[key]))
    records.push(memberRecord(groupId, updated));
  const members = hasNewTopics ? new Map(group.members).set(memberId, updated) : group.members;

  let { epoch, assignmentEpoch } = group;
  let uninitialized: StateTopic[] = [];
  if (hasNewTopics || group.isMetadataStale) {
    const subscribed = subscribedTopics(members.values());
    const hash = metadataHash(subscribed, image);
    const isOutdated = assignmentEpoch === epoch && !targetsMatchState(group, subscribed, image);
    if (hasNewTopics || hash !== group.metadataHash || isOutdated)
      records.push(groupEpochRecord(groupId, ++epoch, hash));
    uninitialized = uninitializedPartitions(group, subscribed, image);
    const { stateTopics } = group;
    const isListed = ({ topicId, partitions }: StateTopic) =>
      stateTopics.initializing.get(topicId)?.partitions.length === partitions.length;
    if (!uninitialized.every(isListed))
      records.push(stateTopicsRecord(groupId, withInitializing(stateTopics, uninitialized)));
    // The records may fail to be written, so only a heartbeat that finds nothing to do ends the checks.
    group.isMetadataStale = records.length > 0 || uninitialized.length > 0;
  }

  let target = group.targetOf(memberId);
  const sinceMs = nowMs - group.assignmentTimestampMs;
  if (assignmentEpoch < epoch && (sinceMs >= config.assignmentIntervalMs || sinceMs < 0)) {
    for (const [id, partitions] of computeTargets(group, members.values(), image)) {
      if (id === memberId) target = partitions;
      if (!haveSamePartitions(partitions, group.targetOf(id))) records.push(targetRecord(groupId, id, partitions));
    }
    assignmentEpoch = epoch;
    records.push(targetEpochRecord(groupId, epoch, nowMs));
  }

  let member = updated;
  if (member.epoch !== assignmentEpoch || hasNewTopics || hasDeletedTopic(member, image)) {
    // An older target may contain topics that have been deleted or given up since.
    const assigned = new Map([...target].filter(([id]) => topics.includes(image.byId.get(id)?.name ?? "")));
    const previousEpoch = member.epoch === assignmentEpoch ? member.previousEpoch : member.epoch;
    member = { ...member, epoch: assignmentEpoch, previousEpoch, assigned };
    records.push(currentAssignmentRecord(groupId, member));
  }
  const hasNewAssignment = !haveSamePartitions(member.assigned, before.assigned);
  return { records, groupEpoch: epoch, member, hasNewAssignment, uninitialized };
}

/** Returns the records that remove members. The next heartbeat reassigns their partitions. */
export function removalRecords(
  group: ShareGroup,
  memberIds: readonly string[],
  image: TopicsImage,
): CoordinatorRecord[] {
  const others = [...group.members.values()].filter(({ memberId }) => !memberIds.includes(memberId));
  const hash = metadataHash(subscribedTopics(others), image);
  const tombstones = memberIds.flatMap((memberId) => memberTombstones(group.groupId, memberId));
  const records = [...tombstones, groupEpochRecord(group.groupId, group.epoch + 1, hash)];
  if (others.length === 0) records.push(targetEpochRecord(group.groupId, group.epoch + 1, 0));
  return records;
}

function hasDeletedTopic({ assigned }: ShareMember, image: TopicsImage): boolean {
  for (const topicId of assigned.keys()) if (image.byId.get(topicId) === undefined) return true;
  return false;
}

function subscribedTopics(members: Iterable<ShareMember>): Set<string> {
  const names = new Set<string>();
  for (const { topics } of members) for (const name of topics) names.add(name);
  return names;
}

function uninitializedPartitions(group: ShareGroup, subscribed: Iterable<string>, image: TopicsImage): StateTopic[] {
  return [...subscribed].flatMap((topicName) => {
    const topic = image.byName.get(topicName);
    if (topic === undefined) return [];
    const partitions = otherPartitions(topic.partitions.length, group.initializedPartitions(topic.id));
    return partitions.length === 0 ? [] : { topicId: topic.id, topicName, partitions };
  });
}

/** Returns whether the target assignment has all initialized partitions of the subscribed topics, and no others. */
function targetsMatchState(group: ShareGroup, subscribed: Iterable<string>, image: TopicsImage): boolean {
  const assigned = new Map<Uuid, Set<number>>();
  for (const target of group.targets.values()) {
    for (const [topicId, indexes] of target) {
      const all = assigned.get(topicId) ?? new Set();
      for (const index of indexes.keys()) all.add(index);
      assigned.set(topicId, all);
    }
  }
  return [...subscribed].every((name) => {
    const topicId = image.byName.get(name)?.id ?? "";
    return group.initializedPartitions(topicId).length === (assigned.get(topicId)?.size ?? 0);
  });
}

function computeTargets(
  group: ShareGroup,
  members: Iterable<ShareMember>,
  image: TopicsImage,
): ReadonlyMap<string, Partitions> {
  const subscribers = Array.from(members, ({ memberId, topics }) => ({
    memberId,
    instanceId: null,
    topics: topics.flatMap((name) => image.byName.get(name)?.id ?? []),
    target: group.targetOf(memberId),
  }));
  const { initialized } = group.stateTopics;
  return assignSimple(subscribers, new Map(Array.from(initialized, ([id, { partitions }]) => [id, partitions])));
}
