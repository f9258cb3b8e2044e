import type { TopicsImage } from "../../metadata/image.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import type { ConsumerGroupDescribeResponse } from "../../protocol/messages/69-consumer-group-describe.ts";
import type { ElementOf, Input } from "../../protocol/schema.ts";
import type { Group } from "../group.ts";
import { listPartitions, type Partitions } from "../modern/partitions.ts";
import { preferredAssignor } from "./assignors.ts";
import { ConsumerGroup } from "./group.ts";
import type { ConsumerMember } from "./member.ts";

export type DescribedConsumerGroup = ElementOf<Input<typeof ConsumerGroupDescribeResponse>["groups"]>;

/** Values of `memberType` in ConsumerGroupDescribe, which indicate the member's protocol. */
const CLASSIC_MEMBER = 0;
const CONSUMER_MEMBER = 1;

export function describeConsumerGroup(
  group: Group | undefined,
  groupId: string,
  defaultAssignor: string,
  topics: TopicsImage,
): DescribedConsumerGroup {
  if (!(group instanceof ConsumerGroup)) {
    const errorMessage = `Group ${groupId} ${group === undefined ? "not found" : "is not a consumer group"}.`;
    return { groupId, errorCode: ErrorCode.GROUP_ID_NOT_FOUND, errorMessage };
  }
  const named = (partitions: Partitions) => ({ topicPartitions: withNames(partitions, topics) });
  return {
    groupId,
    groupState: group.state,
    groupEpoch: group.epoch,
    assignmentEpoch: group.assignmentEpoch,
    assignorName: preferredAssignor(group.members.values(), defaultAssignor),
    members: Array.from(group.members.values(), (member) => ({
      memberId: member.memberId,
      instanceId: member.instanceId,
      rackId: member.rackId,
      memberEpoch: member.epoch,
      clientId: member.clientId,
      clientHost: member.clientHost,
      subscribedTopicNames: [...member.topics],
      subscribedTopicRegex: member.regex,
      assignment: named(allPartitions(member)),
      targetAssignment: named(group.targetOf(member.memberId)),
      memberType: member.classic === null ? CONSUMER_MEMBER : CLASSIC_MEMBER,
    })),
  };
}

/** Returns all partitions of a member, including those that it must still revoke. */
function allPartitions({ assigned, revoking }: ConsumerMember): Partitions {
  const all = new Map<string, Set<number>>();
  for (const held of [assigned, revoking]) {
    for (const [topicId, epochs] of held) all.set(topicId, new Set([...(all.get(topicId) ?? []), ...epochs.keys()]));
  }
  return all;
}

/**
 * Returns partitions with topic names. Omits deleted topics, because their names are no longer
 * known.
 */
function withNames(partitions: Partitions, { byId }: TopicsImage) {
  return listPartitions(partitions).flatMap((topic) => {
    const topicName = byId.get(topic.topicId)?.name;
    return topicName === undefined ? [] : { ...topic, topicName };
  });
}
