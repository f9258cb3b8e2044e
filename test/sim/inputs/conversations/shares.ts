import { randomUuid } from "../../../../src/core/base/uuid.ts";
import { Apis } from "../../../../src/core/protocol/apis.ts";
import type { Client } from "../client.ts";
import { configureGroup, Resource, setConfigs } from "./configs.ts";
import { produce } from "./records.ts";

export function shareGroup(c: Client): void {
  const [groupId, topic, to] = [c.name("share"), c.topic(), c.groupCoordinator];
  const { name: topicName, topicId, leader } = topic;
  const member = { groupId, memberId: randomUuid(c.random) };
  setConfigs(c, Resource.group, groupId, {
    "share.auto.offset.reset": c.random.pick(["earliest", "earliest", "by_duration:PT1H", "by_duration:P99999999999D"]),
    "errors.deadletterqueue.topic.name": "dlq.letters",
    "errors.deadletterqueue.copy.record.enable": "true",
  });
  configureGroup(c, groupId, "share.");
  const joined = c.call(to, Apis.ShareGroupHeartbeat, { ...member, subscribedTopicNames: [topicName] });
  produce(c, topic);
  c.call(to, Apis.ShareGroupHeartbeat, { ...member, memberEpoch: joined?.memberEpoch });
  const fetch = {
    ...member,
    maxWaitMs: 20,
    minBytes: 1,
    maxRecords: 4,
    batchSize: 2,
    shareAcquireMode: c.random.below(2),
  };
  let topics = [{ topicId, partitions: [{}] }];
  for (const shareSessionEpoch of [0, 1]) {
    const response = c.call(leader, Apis.ShareFetch, { ...fetch, shareSessionEpoch, topics });
    const acquired = response?.responses[0]?.partitions[0]?.acquiredRecords.slice(0, 3) ?? [];
    const acknowledgementBatches = acquired.map((range) => ({ ...range, acknowledgeTypes: [c.random.below(4)] }));
    topics = [{ topicId, partitions: [{ acknowledgementBatches }] }];
  }
  c.call(leader, Apis.ShareAcknowledge, { ...member, shareSessionEpoch: c.random.pick([2, -1]), topics });
  c.call(to, Apis.ShareGroupDescribe, { groupIds: [groupId] });
  c.call(to, Apis.DescribeShareGroupOffsets, { groups: [{ groupId, topics: [{ topicName, partitions: [0] }] }] });
  if (c.random.chance(0.2)) return;
  c.call(to, Apis.ShareGroupHeartbeat, { ...member, memberEpoch: -1 });
  c.call(to, Apis.AlterShareGroupOffsets, { groupId, topics: [{ topicName, partitions: [{ startOffset: 1 }] }] });
  if (c.random.chance(0.4)) c.call(to, Apis.DeleteShareGroupOffsets, { groupId, topics: [{ topicName }] });
  if (c.random.chance(0.2)) c.call(to, Apis.DeleteGroups, { groupsNames: [groupId] });
}

/** Writes state as a partition's leader would. Some of it belongs to the groups of `shareGroup`, which then load it. */
export function shareState(c: Client): void {
  const [groupId, { topicId }, to] = [c.name("share", 6), c.topic(), c.topic("__share_group_state").leader];
  c.call(c.broker, Apis.FindCoordinator, { keyType: 2, coordinatorKeys: [`${groupId}:${topicId}:0`] }, { from: 6 });
  const stateBatches = [0, 2].map((deliveryState, i) => ({
    firstOffset: 2 * i,
    lastOffset: 2 * i + 1,
    deliveryState,
    deliveryCount: 1,
  }));
  const body = { groupId, topics: [{ topicId, partitions: [{ partition: 0, stateEpoch: 2, stateBatches }] }] };
  c.call(to, Apis.InitializeShareGroupState, body);
  c.call(to, Apis.WriteShareGroupState, body);
  c.call(to, Apis.WriteShareGroupState, body);
  c.call(to, Apis.ReadShareGroupState, body);
  c.call(to, Apis.ReadShareGroupStateSummary, body);
  if (c.random.chance(0.4)) c.call(to, Apis.DeleteShareGroupState, body);
}
