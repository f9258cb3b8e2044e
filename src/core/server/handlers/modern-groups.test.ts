import assert from "node:assert/strict";
import { test } from "node:test";
import { StatusCode } from "../../groups/streams/status.ts";
import { type Api, Apis, type ResponseOf } from "../../protocol/apis.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import type { Input } from "../../protocol/schema.ts";
import { FrontBench } from "../front/front.test.support.ts";

/** Returns a broker with the topics "a" and "b" that coordinates all groups. */
function withCoordinator(properties: Record<string, string> = {}) {
  const onePartition = { "offsets.topic.num.partitions": "1", "share.coordinator.state.topic.num.partitions": "1" };
  const bench = new FrontBench({ ...onePartition, ...properties });
  bench.startReplicas();
  for (const name of ["__consumer_offsets", "__share_group_state", "a", "b"])
    bench.cluster.createTopicWithReplicas(name, [1]);
  bench.testPorts.settle();
  const client = bench.connect();
  const call = <A extends Api>(api: A, version: number, body: Input<A["request"]>): ResponseOf<A> => {
    client.send(api, version, body);
    bench.testPorts.settle();
    bench.forwardCalls();
    bench.testPorts.advance(100);
    return client.receive(api, version);
  };
  return { bench, call };
}

/** Returns a function that sends JoinGroup, with an empty subscription, to a group of the consumer protocol. */
function withConsumerGroup() {
  const { call } = withCoordinator();
  const member = { memberId: "m", rebalanceTimeoutMs: 60_000, subscribedTopicNames: ["a"], topicPartitions: [] };
  assert.equal(call(Apis.ConsumerGroupHeartbeat, 1, { groupId: "g", ...member }).errorCode, ErrorCode.NONE);
  return (memberId: string, protocolType: string) => {
    const protocols = [{ name: "range", metadata: new Uint8Array(0) }];
    return call(Apis.JoinGroup, 9, { groupId: "g", sessionTimeoutMs: 30_000, memberId, protocolType, protocols });
  };
}

test("a consumer group gives a classic member its id before it reads the subscription", () => {
  const join = withConsumerGroup();
  const { errorCode, memberId } = join("", "consumer");
  assert.equal(errorCode, ErrorCode.MEMBER_ID_REQUIRED);
  assert.equal(join(memberId, "consumer").errorCode, ErrorCode.INCONSISTENT_GROUP_PROTOCOL);
});

test("a consumer group rejects a classic member without repeating its id", () => {
  const join = withConsumerGroup();
  const { errorCode, memberId } = join("known", "connect");
  assert.deepEqual([errorCode, memberId], [ErrorCode.INCONSISTENT_GROUP_PROTOCOL, ""]);
});

test("a share group member loses a deleted topic without waiting for the next assignment", () => {
  const { bench, call } = withCoordinator({ "group.share.assignment.interval.ms": "10000" });
  let memberEpoch = 0;
  const heartbeat = () => {
    const subscribedTopicNames = memberEpoch === 0 ? ["a", "b"] : null;
    const response = call(Apis.ShareGroupHeartbeat, 1, {
      groupId: "g",
      memberId: "m",
      memberEpoch,
      subscribedTopicNames,
    });
    memberEpoch = response.memberEpoch;
    return response.assignment?.topicPartitions.map(({ topicId }) => topicId);
  };
  heartbeat();
  bench.testPorts.advance(10_000);
  assert.equal(heartbeat()?.length, 2);
  const epochBefore = memberEpoch;
  call(Apis.DeleteTopics, 6, { topics: [{ name: "a" }], timeoutMs: 1000 });
  assert.deepEqual([heartbeat(), memberEpoch], [[bench.cluster.topic("b").id], epochBefore]);
});

test("a streams group reports its delayed assignment before its missing topics", () => {
  const { call } = withCoordinator({ "group.streams.initial.rebalance.delay.ms": "5000" });
  const subtopologies = [{ subtopologyId: "0", sourceTopics: ["a"], stateChangelogTopics: [{ name: "changelog" }] }];
  const { status } = call(Apis.StreamsGroupHeartbeat, 0, {
    ...{ groupId: "g", memberId: "m", processId: "p", rebalanceTimeoutMs: 60_000, topology: { subtopologies } },
    ...{ activeTasks: [], standbyTasks: [], warmupTasks: [] },
  });
  assert.deepEqual(
    status?.map(({ statusCode }) => statusCode),
    [StatusCode.assignmentDelayed, StatusCode.missingInternalTopics],
  );
});

test("DeleteGroups 3 deletes an empty group, and reports the others", () => {
  const { call } = withCoordinator();
  const topics = [{ name: "a", partitions: [{ partitionIndex: 0, committedOffset: 1 }] }];
  call(Apis.OffsetCommit, 9, { groupId: "empty", topics });
  assert.deepEqual(call(Apis.DeleteGroups, 3, { groupsNames: ["empty", "unknown"] }).results, [
    { groupId: "empty", errorCode: ErrorCode.NONE, errorMessage: null },
    { groupId: "unknown", errorCode: ErrorCode.GROUP_ID_NOT_FOUND, errorMessage: null },
  ]);
});

test("a streams client of Kafka 4.4 joins with its task offsets, and is not asked for a description", () => {
  const { call } = withCoordinator({ "group.streams.initial.rebalance.delay.ms": "0" });
  const taskOffsets = [{ subtopologyId: "0", partition: 0, offset: 4 }];
  const join = (version: number) =>
    call(Apis.StreamsGroupHeartbeat, version, {
      ...{ groupId: "g", memberId: "m", processId: "p", rebalanceTimeoutMs: 60_000 },
      ...{ activeTasks: [], standbyTasks: [], warmupTasks: [], taskOffsets, taskEndOffsets: taskOffsets },
      topology: { subtopologies: [{ subtopologyId: "0", sourceTopics: ["a"] }] },
    });
  const { activeTasks, topologyDescriptionRequired, taskOffsetIntervalMs } = join(1);
  assert.deepEqual(activeTasks, [{ subtopologyId: "0", partitions: [0] }]);
  assert.deepEqual([topologyDescriptionRequired, taskOffsetIntervalMs], [false, 60_000]);

  const described = [false, true].map((includeTopologyDescription) => {
    const [group] = call(Apis.StreamsGroupDescribe, 1, { groupIds: ["g"], includeTopologyDescription }).groups;
    return `${group.assignorName} ${group.topologyDescriptionStatus}`;
  });
  assert.deepEqual(described, ["sticky 0", "sticky 1"]);
  const update = call(Apis.StreamsGroupTopologyDescriptionUpdate, 0, { groupId: "g", memberId: "m" });
  assert.equal(update.errorCode, ErrorCode.UNSUPPORTED_VERSION);
});
