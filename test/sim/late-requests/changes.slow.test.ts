import assert from "node:assert/strict";
import { test } from "node:test";
import { Apis } from "../../../src/core/protocol/apis.ts";
import { errorName } from "../../../src/core/protocol/errors.ts";
import type { StoryCluster } from "../story/cluster.ts";
import { topicCreation } from "../story/topics.ts";
import { create, deliver, keep, lateCluster, lead, remove, testRule } from "./late-requests.ts";

testRule("age", "a forwarded deletion that has timed out spares a new topic with the same name", "kept", () => {
  const cluster = lateCluster();
  create(cluster, "orders", [2, 3, 4]);
  const deletion = keep(cluster, Apis.Envelope, () => {
    const { responses } = cluster.request(2, Apis.DeleteTopics, 6, { topics: [{ name: "orders" }], timeoutMs: 2000 });
    assert.equal(errorName(responses[0].errorCode), "REQUEST_TIMED_OUT");
  });
  remove(cluster, "orders");
  create(cluster, "orders", [2, 3, 4]);
  deliver(cluster, deletion);
  return cluster.topic("orders") === undefined ? "deleted" : "kept";
});

testRule("age", "a broker does not forward a change again after its client has given up", "-1", () => {
  const cluster = lateCluster();
  create(cluster, "orders", [2, 3, 4]);
  const resource = { resourceType: 2, resourceName: "orders" };
  const retain = (broker: number, value: string) => {
    const resources = [{ ...resource, configs: [{ name: "retention.ms", configOperation: 0, value }] }];
    return cluster.tryRequest(broker, Apis.IncrementalAlterConfigs, 1, { resources }, 15_000);
  };
  const change = keep(cluster, Apis.Envelope, () => assert.equal(retain(2, "1000"), "timeout"));
  retain(3, "-1");
  deliver(cluster, change);
  const resources = [{ ...resource, configurationKeys: ["retention.ms"] }];
  return cluster.request(3, Apis.DescribeConfigs, 4, { resources }).results[0].configs[0].value;
});

test("a forwarded change that is late succeeds if its client still waits", () => {
  const cluster = lateCluster();
  const body = topicCreation("orders", { partitions: 1 }, {}, 30_000);
  cluster.pause(1);
  cluster.later(12_000_000, () => cluster.resume(1));
  assert.equal(errorName(cluster.request(2, Apis.CreateTopics, 7, body, 30_000).topics[0].errorCode), "NONE");
});

testRule("order", "a late heartbeat from a broker's start does not fence it", 0, () => {
  const cluster = lateCluster();
  cluster.shutdown(2);
  cluster.shutdown(3);
  cluster.shutdown(4);
  const heartbeat = keep(cluster, Apis.BrokerHeartbeat, () => cluster.start(4));
  heartbeat.disconnectSender();
  cluster.untilReady();
  create(cluster, "orders", [4]);
  deliver(cluster, heartbeat);
  return cluster.topic("orders")?.partitions[0].leaderEpoch;
});

/** Deletes the offsets of a share group, sets them to 7, and returns them after the deletion's first request has arrived. */
function shareOffsetAfterLateDeletion(meanwhile: (cluster: StoryCluster) => void): number {
  const cluster = lateCluster();
  create(cluster, "jobs", [2, 3, 4]);
  cluster.request(2, Apis.FindCoordinator, 3, { key: "g", keyType: 0 });
  lead(cluster, "__consumer_offsets", 2);
  const coordinator = () => cluster.leaderOf("__consumer_offsets");
  const setOffset = (startOffset: number): void => {
    const topics = [{ topicName: "jobs", partitions: [{ partitionIndex: 0, startOffset }] }];
    const { responses } = cluster.request(coordinator(), Apis.AlterShareGroupOffsets, 0, { groupId: "g", topics });
    assert.equal(responses[0].partitions[0].errorCode, 0);
  };
  setOffset(3);
  lead(cluster, "__share_group_state", 3);
  const body = { groupId: "g", topics: [{ topicName: "jobs" }] };
  const deletion = keep(cluster, Apis.DeleteShareGroupState, () =>
    cluster.call(2, Apis.DeleteShareGroupOffsets, 0, body, () => {}, "first attempt"),
  );
  meanwhile(cluster);
  deletion.disconnectSender();
  cluster.run(300);
  cluster.request(coordinator(), Apis.DeleteShareGroupOffsets, 0, body);
  setOffset(7);
  deliver(cluster, deletion);
  const groups = [{ groupId: "g", topics: [{ topicName: "jobs", partitions: [0] }] }];
  const [group] = cluster.request(coordinator(), Apis.DescribeShareGroupOffsets, 0, { groups }).groups;
  return group.topics[0].partitions[0].startOffset;
}

testRule("order", "a late deletion of a share group's offsets spares its new ones", 7, () =>
  shareOffsetAfterLateDeletion(() => {}),
);

testRule("leaders", "a former coordinator's deletion of a share group's offsets spares its new ones", 7, () =>
  shareOffsetAfterLateDeletion((cluster) => lead(cluster, "__consumer_offsets", 4)),
);
