import type { TopicsImage } from "../../metadata/image.js";
import { ErrorCode } from "../../protocol/errors.js";
import type { ShareGroupDescribeResponse } from "../../protocol/messages/77-share-group-describe.js";
import type { Input } from "../../protocol/schema.js";
import type { Group } from "../group.js";
import { listPartitions } from "../modern/partitions.js";
import { ShareGroup } from "./group.js";

export type DescribedShareGroup = NonNullable<Input<typeof ShareGroupDescribeResponse>["groups"]>[number];

export function describeShareGroup(
  group: Group | undefined,
  groupId: string,
  { byId }: TopicsImage,
): DescribedShareGroup {
  if (!(group instanceof ShareGroup)) {
    const errorMessage = `Group ${groupId} ${group === undefined ? "not found" : "is not a share group"}.`;
    return { groupId, errorCode: ErrorCode.GROUP_ID_NOT_FOUND, errorMessage };
  }
  return {
    groupId,
    groupState: group.state,
    groupEpoch: group.epoch,
    assignmentEpoch: group.assignmentEpoch,
    assignorName: "simple",
    members: Array.from(group.members.values(), ({ memberId, rackId, epoch, clientId, clientHost, ...member }) => {
      const topicPartitions = listPartitions(member.assigned).flatMap((topic) => {
        const topicName = byId.get(topic.topicId)?.name;
        return topicName === undefined ? [] : { ...topic, topicName };
      });
      const subscription = { subscribedTopicNames: [...member.topics], assignment: { topicPartitions } };
      return { memberId, rackId, memberEpoch: epoch, clientId, clientHost, ...subscription };
    }),
  };
}
