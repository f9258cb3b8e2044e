import assert from "node:assert/strict";
import { test } from "node:test";
import { Apis } from "../../../src/core/protocol/apis.ts";
import { ErrorCode } from "../../../src/core/protocol/errors.ts";
import { Resource, setConfigs } from "./conversations/configs.ts";
import { produce } from "./conversations/records.ts";
import { isAccepted } from "./input-target.ts";
import { start } from "./run.ts";

// Inputs that a sample of seeds may lack. Every wait throws if a node stops or contains an error.

test("a seed with three nodes gets no extreme that only the first node accepts", () => {
  assert.deepEqual([isAccepted({ "broker.id": "1" }, 1), isAccepted({ "broker.id": "1" }, 3)], [true, false]);
});

test("a default replication factor beyond 16 bits only keeps topics from being created", () => {
  const c = start(3, { "default.replication.factor": "2147483647" });
  assert.ok(c.call(c.broker, Apis.Metadata, { topics: [{ name: "new" }] }, { patienceMs: 5000 }));
  const response = c.call(c.broker, Apis.CreateTopics, {
    topics: [{ name: "new", numPartitions: 1, replicationFactor: -1 }],
  });
  assert.equal(response?.topics[0].errorCode, ErrorCode.INVALID_REPLICATION_FACTOR);
});

test("huge ranges and a transaction marker in the share state do not stop its upload", () => {
  const c = start();
  const { topicId } = c.topic("tiered");
  const state = (lastOffset: number) => ({
    groupId: "g",
    topics: [{ topicId, partitions: [{ stateBatches: [{ lastOffset, deliveryState: 2 }], partition: 0 }] }],
  });
  c.call(c.broker, Apis.InitializeShareGroupState, state(0));
  const write = (lastOffset: number) =>
    c.call(c.broker, Apis.WriteShareGroupState, state(lastOffset))?.results[0].partitions[0].errorCode;
  assert.deepEqual([write(2 ** 40), write(2 ** 53)], [ErrorCode.NONE, ErrorCode.OFFSET_OUT_OF_RANGE]);
  const response = c.call(c.broker, Apis.WriteTxnMarkers, {
    markers: [{ topics: [{ name: "__share_group_state", partitionIndexes: [0] }] }],
  });
  assert.equal(response?.markers[0].topics[0].partitions[0].errorCode, ErrorCode.NONE);
  c.target.wait(5000);
});

test("a client with the longest id joins a group", () => {
  const c = start();
  c.clientId = "x".repeat(32_767);
  const join = { groupId: "g", sessionTimeoutMs: 6000, protocolType: "connect", protocols: [{ name: "p" }] };
  assert.equal(c.call(c.broker, Apis.JoinGroup, join, { upTo: 0 })?.errorCode, ErrorCode.NONE);
});

test("offsets beyond the end of the log get no dead letters", () => {
  const c = start();
  const topic = c.topic("plain");
  const { topicId } = topic;
  produce(c, topic);
  setConfigs(c, Resource.group, "g", { "errors.deadletterqueue.topic.name": "dlq.letters" });
  const stateBatches = [{ lastOffset: 1000, deliveryState: 3 }];
  const state = { groupId: "g", topics: [{ topicId, partitions: [{ partition: 0, stateBatches }] }] };
  c.call(c.broker, Apis.InitializeShareGroupState, state);
  c.call(c.broker, Apis.WriteShareGroupState, state);
  c.call(c.broker, Apis.ShareFetch, {
    groupId: "g",
    memberId: topicId,
    maxRecords: 1,
    topics: [{ topicId, partitions: [{}] }],
  });
  c.target.wait(1000);
  assert.equal(c.cluster.node(1).replicas?.partition("dlq.letters", 0)?.log?.appendEndOffset, 2);
});

test("the highest delivery count stays the highest", () => {
  const c = start();
  const topic = c.topic("plain");
  produce(c, topic);
  const partitions = [{ partition: 0, partitionIndex: 0, stateBatches: [{ deliveryCount: 32_767 }] }];
  const state = { groupId: "g", topics: [{ ...topic, partitions }] };
  c.call(c.broker, Apis.InitializeShareGroupState, state);
  c.call(c.broker, Apis.WriteShareGroupState, state);
  const response = c.call(c.broker, Apis.ShareFetch, {
    ...state,
    memberId: topic.topicId,
    maxRecords: 1,
    minBytes: 1,
    maxWaitMs: 100,
  });
  assert.equal(response?.responses[0].partitions[0].acquiredRecords[0].deliveryCount, 32_767);
});
