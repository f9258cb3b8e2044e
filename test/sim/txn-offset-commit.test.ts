import assert from "node:assert/strict";
import { test } from "node:test";
import { Apis, type RequestOf } from "../../src/core/protocol/apis.ts";
import { errorName } from "../../src/core/protocol/errors.ts";
import { StoryCluster } from "./story/cluster.ts";

const PROPERTIES = {
  "offsets.topic.replication.factor": "1",
  "offsets.topic.num.partitions": "1",
  "transaction.state.log.replication.factor": "1",
  "transaction.state.log.min.isr": "1",
  "transaction.state.log.num.partitions": "1",
};

function withTransaction() {
  const cluster = new StoryCluster({ nodes: 1, properties: PROPERTIES }).open();
  for (const keyType of [0, 1]) cluster.request(1, Apis.FindCoordinator, 3, { key: "x", keyType });
  cluster.run(1000);
  const transactionalId = "x";
  const { producerId, producerEpoch } = cluster.request(1, Apis.InitProducerId, 5, {
    transactionalId,
    transactionTimeoutMs: 60_000,
  });
  const producer = { transactionalId, producerId, producerEpoch };
  const commit = (version: number, fields: Partial<RequestOf<typeof Apis.TxnOffsetCommit>>, id?: string) => {
    const topicId = id ?? cluster.node(1).image?.topics.byName.get("t")?.id;
    const topics = [{ name: "t", topicId, partitions: [{ partitionIndex: 0, committedOffset: 5 }] }];
    const [topic] = cluster.request(1, Apis.TxnOffsetCommit, version, {
      ...producer,
      groupId: "g",
      topics,
      ...fields,
    }).topics;
    if (version >= 6) assert.equal(topic.topicId, topicId);
    return errorName(topic.partitions[0].errorCode);
  };
  return { cluster, producer, commit };
}

test("TxnOffsetCommit 6 commits offsets by topic id", () => {
  const { cluster, producer, commit } = withTransaction();
  assert.deepEqual([commit(6, {}, "6Vh0P7GgQ0y1bGd0Lk9pzA"), commit(6, {})], ["UNKNOWN_TOPIC_ID", "NONE"]);
  assert.equal(cluster.request(1, Apis.EndTxn, 5, { ...producer, committed: true }).errorCode, 0);
  cluster.run(200);
  const [topic] = cluster.request(1, Apis.OffsetFetch, 7, { groupId: "g", topics: null }).topics;
  assert.deepEqual([topic.name, topic.partitions[0].committedOffset], ["t", 5]);
});

test("only TxnOffsetCommit 6 tells an unknown group and a stale member epoch from an illegal generation", () => {
  const { cluster, commit } = withTransaction();
  const errors = () => [5, 6].map((version) => commit(version, { memberId: "m", generationId: 77 }));
  assert.deepEqual(errors(), ["ILLEGAL_GENERATION", "GROUP_ID_NOT_FOUND"]);
  const member = { memberId: "m", rebalanceTimeoutMs: 60_000, subscribedTopicNames: ["t"], topicPartitions: [] };
  assert.equal(cluster.request(1, Apis.ConsumerGroupHeartbeat, 1, { groupId: "g", ...member }).errorCode, 0);
  assert.deepEqual(errors(), ["ILLEGAL_GENERATION", "STALE_MEMBER_EPOCH"]);
});
