import { Apis } from "../../../../src/core/protocol/apis.ts";
import { ConsumerProtocolAssignment } from "../../../../src/core/protocol/consumer-protocol/assignment.ts";
import { ConsumerProtocolSubscription } from "../../../../src/core/protocol/consumer-protocol/subscription.ts";
import { ErrorCode } from "../../../../src/core/protocol/errors.ts";
import type { CallOptions, Client } from "../client.ts";
import { embedded } from "../raw-encoder.ts";
import { configureGroup } from "./configs.ts";

interface Member {
  readonly groupId: string;
  readonly memberId?: string;
}

function commitAndFetch(c: Client, member: Member, memberEpoch: number | undefined, options: CallOptions = {}): void {
  const topics = [
    { ...c.topic(), partitions: [{ committedOffset: 2, committedMetadata: "m" }], partitionIndexes: [0] },
  ];
  c.call(c.groupCoordinator, Apis.OffsetCommit, { ...member, generationIdOrMemberEpoch: memberEpoch, topics }, options);
  c.call(c.groupCoordinator, Apis.OffsetFetch, { ...member, topics, groups: [{ ...member, memberEpoch, topics }] });
}

export function simpleConsumer(c: Client): void {
  const groupId = c.name("simple");
  c.call(c.broker, Apis.FindCoordinator, { key: groupId, coordinatorKeys: [groupId] });
  commitAndFetch(c, { groupId }, -1);
  c.call(c.groupCoordinator, Apis.OffsetDelete, { groupId, topics: [{ ...c.topic(), partitions: [{}] }] });
  if (c.random.chance(0.5)) c.call(c.groupCoordinator, Apis.DeleteGroups, { groupsNames: [groupId] });
}

/** Uses the same group ids as `consumerGroup`, so that groups are converted in both directions. */
export function classicGroup(c: Client): void {
  const [groupId, protocolName, { name }, to] = [c.name("group"), c.name("range", 1), c.topic(), c.groupCoordinator];
  const groupInstanceId = c.random.chance(0.3) ? c.name("instance", 2) : null;
  const partitions = [{ topic: name, partitions: [0] }];
  const metadata = embedded(ConsumerProtocolSubscription, c.random.below(4), {
    topics: [name],
    ownedPartitions: partitions,
  });
  const group = { groupId, groupInstanceId, protocolType: "consumer", protocolName };
  const join = {
    ...group,
    sessionTimeoutMs: 6000,
    rebalanceTimeoutMs: 100,
    protocols: [{ name: protocolName, metadata }],
  };
  let joined = c.call(to, Apis.JoinGroup, join);
  if (joined?.errorCode === ErrorCode.MEMBER_ID_REQUIRED)
    joined = c.call(to, Apis.JoinGroup, { ...join, memberId: joined.memberId });
  if (joined === null) return;
  const { memberId, generationId } = joined;
  const member = { ...group, memberId, generationId };
  const assignment = embedded(ConsumerProtocolAssignment, c.random.below(4), { assignedPartitions: partitions });
  c.call(to, Apis.SyncGroup, { ...member, assignments: [{ memberId, assignment }] });
  c.call(to, Apis.Heartbeat, member);
  commitAndFetch(c, member, generationId);
  c.call(to, Apis.DescribeGroups, { groups: [groupId] });
  if (c.random.chance(0.3)) c.call(to, Apis.JoinGroup, { ...join, memberId });
  if (c.random.chance(0.6)) c.call(to, Apis.LeaveGroup, { ...member, members: [member] });
}

export function consumerGroup(c: Client): void {
  const to = c.groupCoordinator;
  const instanceId = c.random.chance(0.3) ? c.name("instance", 2) : null;
  const member = { groupId: c.name("group"), memberId: c.name("member"), instanceId };
  configureGroup(c, member.groupId, "consumer.");
  let response = c.call(to, Apis.ConsumerGroupHeartbeat, {
    ...member,
    rebalanceTimeoutMs: 1000,
    subscribedTopicNames: [c.topic().name],
    subscribedTopicRegex: c.random.pick([null, "t.*"]),
    serverAssignor: c.random.pick([null, "range", "uniform"]),
    topicPartitions: [],
  });
  for (let i = 0; i < 2; i++) {
    const state = { memberEpoch: response?.memberEpoch, topicPartitions: response?.assignment?.topicPartitions };
    response = c.call(to, Apis.ConsumerGroupHeartbeat, { ...member, ...state });
  }
  commitAndFetch(c, member, response?.memberEpoch, { from: 9 });
  c.call(to, Apis.ConsumerGroupDescribe, { groupIds: [member.groupId] });
  if (c.random.chance(0.6))
    c.call(to, Apis.ConsumerGroupHeartbeat, { ...member, memberEpoch: instanceId === null ? -1 : -2 });
}

export function streamsGroup(c: Client): void {
  const to = c.groupCoordinator;
  const member = { groupId: c.name("streams"), memberId: c.name("member") };
  const subtopologyId = c.name("first", 1);
  configureGroup(c, member.groupId, "streams.");
  const subtopologies = [
    { subtopologyId, sourceTopics: ["plain"], repartitionSinkTopics: ["repartition"] },
    {
      subtopologyId: "second",
      sourceTopics: ["compacted"],
      repartitionSourceTopics: [{ name: "repartition" }],
      stateChangelogTopics: [{ name: "changelog", topicConfigs: [{ key: "cleanup.policy", value: "compact" }] }],
      copartitionGroups: [{ sourceTopics: [0], repartitionSourceTopics: [0] }],
    },
  ];
  const tasks = { activeTasks: [], standbyTasks: [], warmupTasks: [] };
  let response = c.call(to, Apis.StreamsGroupHeartbeat, {
    ...member,
    ...tasks,
    rebalanceTimeoutMs: 1000,
    topology: { subtopologies },
    processId: c.name("process"),
    userEndpoint: { host: "host", port: 80 },
    clientTags: [{ key: "zone", value: "a" }],
  });
  for (let i = 0; i < 2; i++) {
    const taskOffsets = [{ subtopologyId, offset: 1 }];
    const state = {
      memberEpoch: response?.memberEpoch,
      activeTasks: response?.activeTasks ?? [],
      taskOffsets,
      taskEndOffsets: taskOffsets,
    };
    response = c.call(to, Apis.StreamsGroupHeartbeat, { ...member, ...tasks, ...state });
  }
  commitAndFetch(c, member, response?.memberEpoch, { from: 9 });
  c.call(to, Apis.StreamsGroupDescribe, { groupIds: [member.groupId] });
  c.call(to, Apis.StreamsGroupTopologyDescriptionUpdate, member);
  if (c.random.chance(0.6)) c.call(to, Apis.StreamsGroupHeartbeat, { ...member, memberEpoch: -1 });
}
