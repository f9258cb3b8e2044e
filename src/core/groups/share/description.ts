import type { TopicsImage } from "../../metadata/image.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import type { ShareGroupDescribeResponse } from "../../protocol/messages/77-share-group-describe.ts";
import type { Input } from "../../protocol/schema.ts";
import type { Group } from "../group.ts";
import { listPartitions } from "../modern/partitions.ts";
import { ShareGroup } from "./group.ts";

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
