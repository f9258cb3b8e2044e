import type { CoordinatorRecord } from "../../coordinator/coordinator-result.ts";
import type { TopicsImage } from "../../metadata/image.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import { ClassicGroup } from "../classic/group.ts";
import { ClassicMember } from "../classic/member.ts";
import type { GroupSettings } from "../group-settings.ts";
import { FIRST_EPOCH } from "../modern/group.ts";
import { metadataHash } from "../modern/metadata-hash.ts";
import { NO_PARTITIONS, type PartitionsWithEpochs } from "../modern/partitions.ts";
import { Rejection } from "../modern/rejection.ts";
import { partitionsById, readAssignment, readSubscription, writeAssignment } from "./embedded-protocol.ts";
import { CONSUMER_PROTOCOL, ConsumerGroup } from "./group.ts";
import { type ConsumerMember, MemberState, newMember } from "./member.ts";
import type { GroupPlan } from "./plan.ts";
import { currentAssignmentRecord, groupEpochRecord, memberRecord, targetEpochRecord, targetRecord } from "./records.ts";

/** A consumer group, and the records that convert an existing group to it. */
export interface ConvertedGroup {
  readonly group: ConsumerGroup;
  readonly records: readonly CoordinatorRecord[];
}

/**
 * Converts a non-empty classic group to a consumer group when a member joins with the consumer
 * protocol. The members keep their partitions. The generation's assignment becomes the target
 * assignment, which all members have already reached.
 */
export function toConsumerGroup(
  classic: ClassicGroup,
  settings: GroupSettings,
  topics: TopicsImage,
): ConvertedGroup | Rejection {
  const { groupId } = classic;
  // A group in its first rebalance has generation 0. That cannot be used as the epoch, because
  // epoch 0 means that a client wants to join.
  const epoch = Math.max(classic.generationId, FIRST_EPOCH);
  const members = convertMembers(classic, epoch, settings, topics);
  if (members instanceof Rejection) return members;
  const group = new ConsumerGroup(groupId);
  for (const member of members) {
    group.setMember(member);
    if (member.assigned.size > 0) group.targets.set(member.memberId, member.assigned);
  }
  group.epoch = epoch;
  group.assignmentEpoch = epoch;
  group.metadataHash = metadataHash(group.subscribedTopics, topics);
  return {
    group,
    records: [
      ...classic.tombstones(),
      ...members.map((member) => memberRecord(groupId, member)),
      groupEpochRecord(groupId, epoch, group.metadataHash),
      ...Array.from(group.targets, ([memberId, target]) => targetRecord(groupId, memberId, target)),
      targetEpochRecord(groupId, epoch, 0),
      ...members.map((member) => currentAssignmentRecord(groupId, member)),
    ],
  };
}

/**
 * Returns the members of the new consumer group. If the group cannot be converted, returns the
 * reason.
 */
function convertMembers(
  classic: ClassicGroup,
  epoch: number,
  { migrationPolicy, consumerMaxSize }: GroupSettings,
  topics: TopicsImage,
): ConsumerMember[] | Rejection {
  const reject = (reason: string) =>
    new Rejection(
      ErrorCode.GROUP_ID_NOT_FOUND,
      `Cannot upgrade classic group ${classic.groupId} to consumer group because ${reason}.`,
    );
  if (migrationPolicy !== "upgrade" && migrationPolicy !== "bidirectional") return reject("online upgrade is disabled");
  if (!classic.isConsumerGroup) return reject("the group does not use the consumer embedded protocol");
  if (classic.members.size > consumerMaxSize) return reject("the group exceeds the consumer group maximum size");
  const members: ConsumerMember[] = [];
  const taken = new Set<string>();
  for (const member of classic.members.values()) {
    const subscription = readSubscription(member.protocols[0].metadata);
    const assignment = readAssignment(member.assignment);
    if (subscription === null || assignment === null) return reject("it contains members that cannot be parsed");
    if ((assignment.userData?.length ?? 0) > 0) {
      return reject(
        "an unsupported custom assignor is in use. Please refer to the documentation or switch to a default assignor before re-attempting the upgrade",
      );
    }
    members.push({
      ...newMember(member.memberId),
      instanceId: member.instanceId,
      rackId: subscription.rackId,
      clientId: member.clientId,
      clientHost: member.clientHost,
      topics: [...new Set(subscription.topics)].sort(),
      rebalanceTimeoutMs: member.rebalanceTimeoutMs,
      classic: { sessionTimeoutMs: member.sessionTimeoutMs, protocols: member.protocols },
      epoch,
      previousEpoch: epoch,
      state: MemberState.stable,
      assigned: claimPartitions(partitionsById(assignment.assignedPartitions, topics), epoch, taken),
      revoking: NO_PARTITIONS,
    });
  }
  return members;
}

/**
 * Returns the partitions that are not in `taken`, and adds them to `taken`. A faulty assignor may
 * have assigned a partition to several members, in which case only the first member keeps it.
 */
function claimPartitions(
  partitions: ReadonlyMap<string, ReadonlySet<number>>,
  epoch: number,
  taken: Set<string>,
): PartitionsWithEpochs {
  const held = new Map<string, Map<number, number>>();
  for (const [topicId, indexes] of partitions) {
    const free = [...indexes].filter((index) => !taken.has(`${topicId}-${index}`));
    for (const index of free) taken.add(`${topicId}-${index}`);
    if (free.length > 0) held.set(topicId, new Map(free.map((index) => [index, epoch])));
  }
  return held;
}

/**
 * Returns a stable classic group built from the plan's members and their target assignments. Some
 * members may not have received their assignments yet.
 */
export function toClassicGroup(
  plan: GroupPlan,
  generationId: number,
  topics: TopicsImage,
  nowMs: number,
): ClassicGroup {
  const group = new ClassicGroup(plan.group.groupId, "Stable", nowMs);
  group.generationId = generationId;
  for (const { classic, ...member } of plan.members.values()) {
    if (classic === null) continue;
    const classicMember = new ClassicMember(
      member.memberId,
      member.instanceId,
      member.clientId,
      member.clientHost,
      CONSUMER_PROTOCOL,
      member.rebalanceTimeoutMs,
      classic.sessionTimeoutMs,
      classic.protocols,
      writeAssignment(plan.targetOf(member.memberId), classic.protocols[0].metadata, topics),
    );
    group.add(classicMember, null);
  }
  group.protocolName = group.chooseProtocol();
  group.subscribedTopics = group.readSubscriptions();
  return group;
}
