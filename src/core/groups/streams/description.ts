import type { TopicsImage } from "../../metadata/image.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import type { StreamsGroupDescribeResponse } from "../../protocol/messages/89-streams-group-describe.ts";
import type { Input } from "../../protocol/schema.ts";
import type { Group } from "../group.ts";
import { Rejection } from "../modern/rejection.ts";
import { configureTopology } from "./configured-topology.ts";
import { StreamsGroup } from "./group.ts";
import { listTasks } from "./tasks.ts";
import type { InternalTopic } from "./topology.ts";

export type DescribedStreamsGroup = NonNullable<Input<typeof StreamsGroupDescribeResponse>["groups"]>[number];

export function describeStreamsGroup(
  group: Group | undefined,
  groupId: string,
  image: TopicsImage,
): DescribedStreamsGroup {
  if (!(group instanceof StreamsGroup)) {
    const errorMessage = `Group ${groupId} ${group === undefined ? "not found" : "is not a streams group"}.`;
    return { groupId, errorCode: ErrorCode.GROUP_ID_NOT_FOUND, errorMessage };
  }
  const configured = configureTopology(group.topology, image);
  const counts = configured instanceof Rejection ? null : configured.partitionCounts;
  const withCount = (topic: InternalTopic) => ({ ...topic, partitions: counts?.get(topic.name) ?? topic.partitions });
  const subtopologies = group.topology.subtopologies.map((each) => ({
    ...each,
    stateChangelogTopics: each.stateChangelogTopics.map(withCount),
    repartitionSourceTopics: each.repartitionSourceTopics.map(withCount),
  }));
  return {
    groupId,
    groupState: group.state,
    groupEpoch: group.epoch,
    assignmentEpoch: group.assignmentEpoch,
    assignorName: "sticky",
    topology: { epoch: group.topology.epoch, subtopologies },
    members: Array.from(group.members.values(), ({ memberId, epoch, metadata, assigned }) => ({
      ...metadata,
      ...group.offsets.get(memberId),
      memberId,
      memberEpoch: epoch,
      assignment: listTasks(assigned),
      targetAssignment: listTasks(group.targetOf(memberId)),
    })),
  };
}
