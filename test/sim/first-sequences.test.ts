import assert from "node:assert/strict";
import { test } from "node:test";
import { Apis } from "../../src/core/protocol/apis.ts";
import { ErrorCode } from "../../src/core/protocol/errors.ts";
import { StoryCluster } from "./story/cluster.ts";
import { topicCreation } from "./story/topics.ts";

const TOPIC = "t";
const PRODUCER = { producerId: 7, producerEpoch: 0 };

function send(cluster: StoryCluster, baseSequence: number, broker = 1): number {
  return cluster.tryWrite("x", { ...PRODUCER, baseSequence, broker }).errorCode;
}

function leaderOf(cluster: StoryCluster, node: number): number {
  return cluster.request(node, Apis.Metadata, 9, { topics: [{ name: TOPIC }] }).topics[0].partitions[0].leaderId;
}

/** Creates a topic, applies a fault to its first leader, and returns the next leader. */
function leaderAfter(cluster: StoryCluster, fault: (leader: number) => void): number {
  cluster.createTopic(TOPIC, { partitions: 1 });
  const first = leaderOf(cluster, 1);
  fault(first);
  const [other] = cluster.ids.filter((id) => id !== first);
  cluster.until(() => leaderOf(cluster, other) !== first, 10_000, "another broker leads");
  return leaderOf(cluster, other);
}

test("batches keep their order if they are in flight while their topic is being created", () => {
  const cluster = new StoryCluster({ nodes: 1 }).boot();
  const errors: number[] = [];
  const sent = 400;
  // The batches are sent so quickly that some arrive before the broker learns of the topic, and
  // some after.
  for (let sequence = 0; sequence < sent; sequence++) {
    cluster.beginWrite("x", { ...PRODUCER, baseSequence: sequence, broker: 1 }, ({ errorCode }) => {
      errors[sequence] = errorCode;
    });
    if (sequence === 20) cluster.call(1, Apis.CreateTopics, 7, topicCreation(TOPIC, [1]), () => {}, "admin");
    cluster.run(0.1);
  }
  cluster.until(
    () => errors.filter((error) => error !== undefined).length === sent,
    5000,
    "all batches got a response",
  );
  assert.equal(errors[0], ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
  assert.equal(
    errors[sent - 1],
    ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER,
    "the topic exists, but the first batch is missing",
  );
  for (let sequence = 0; sequence < 5; sequence++) assert.equal(send(cluster, sequence), ErrorCode.NONE);
});

test("a producer continues its sequence after its topic is deleted and recreated", () => {
  const cluster = new StoryCluster({ nodes: 1 }).boot();
  cluster.createTopic(TOPIC, [1]);
  for (let sequence = 0; sequence < 5; sequence++) assert.equal(send(cluster, sequence), ErrorCode.NONE);
  cluster.deleteTopic();
  assert.equal(send(cluster, 5), ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
  cluster.createTopic(TOPIC, [1]);
  assert.equal(send(cluster, 6), ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER);
  assert.equal(send(cluster, 5), ErrorCode.NONE);
  assert.equal(send(cluster, 6), ErrorCode.NONE);
});

test("a new leader does not append a batch ahead of an earlier one that was sent to the silent old leader", () => {
  const cluster = new StoryCluster().boot();
  // The first batch is stuck at the silent broker, while the second batch reaches the new leader.
  const next = leaderAfter(cluster, (leader) => cluster.pause(leader));
  assert.equal(send(cluster, 1, next), ErrorCode.NOT_LEADER_OR_FOLLOWER, "an earlier batch may be in flight");
  assert.equal(send(cluster, 0, next), ErrorCode.NONE);
  assert.equal(send(cluster, 1, next), ErrorCode.NONE);
});

test("a leader rejects only the first attempt to write a batch from an unknown producer", () => {
  const cluster = new StoryCluster().boot();
  const next = leaderAfter(cluster, (leader) => cluster.kill(leader));
  assert.equal(send(cluster, 500, next), ErrorCode.NOT_LEADER_OR_FOLLOWER);
  assert.equal(send(cluster, 500, next), ErrorCode.NONE);
  assert.equal(send(cluster, 501, next), ErrorCode.NONE);
});

function expireProducers(cluster: StoryCluster): void {
  cluster.skipTime(2 * 86_400_000);
  cluster.run(1000);
}

// librdkafka treats OUT_OF_ORDER_SEQUENCE_NUMBER for its oldest batch as fatal.
test("an expired producer continues if its last batch was rejected once and then appended", () => {
  const cluster = new StoryCluster({ nodes: 1 }).boot();
  assert.equal(send(cluster, 0), ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
  cluster.createTopic(TOPIC, [1]);
  assert.equal(send(cluster, 0), ErrorCode.NONE);
  expireProducers(cluster);
  assert.equal(send(cluster, 1), ErrorCode.NONE);
});

test("an expired producer continues if the new leader had rejected a batch that the old leader appended", () => {
  const cluster = new StoryCluster().boot();
  const next = leaderAfter(cluster, (leader) => {
    for (const follower of cluster.ids.filter((id) => id !== leader))
      assert.equal(send(cluster, 0, follower), ErrorCode.NOT_LEADER_OR_FOLLOWER);
    assert.equal(send(cluster, 0, leader), ErrorCode.NONE);
    expireProducers(cluster);
    cluster.kill(leader);
  });
  assert.equal(send(cluster, 1, next), ErrorCode.NOT_LEADER_OR_FOLLOWER);
  assert.equal(send(cluster, 1, next), ErrorCode.NONE);
});

// After OUT_OF_ORDER_SEQUENCE_NUMBER, librdkafka would send batch 0 again under a new epoch, as a duplicate.
test("batches in flight while a broker becomes the leader can all be retried, but a real gap is still reported", () => {
  const cluster = new StoryCluster().boot();
  const next = leaderAfter(cluster, (leader) => {
    assert.equal(send(cluster, 0, leader), ErrorCode.NONE);
    for (const follower of cluster.ids.filter((id) => id !== leader))
      for (const sequence of [0, 1]) assert.equal(send(cluster, sequence, follower), ErrorCode.NOT_LEADER_OR_FOLLOWER);
    cluster.kill(leader);
  });
  cluster.until(() => leaderOf(cluster, next) === next, 10_000, "the new leader knows");
  for (const sequence of [2, 3]) assert.equal(send(cluster, sequence, next), ErrorCode.NOT_LEADER_OR_FOLLOWER);
  for (const sequence of [2, 3]) assert.equal(send(cluster, sequence, next), ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER);
  for (const sequence of [0, 1, 2, 3]) assert.equal(send(cluster, sequence, next), ErrorCode.NONE);
  assert.equal(send(cluster, 5, next), ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER);
});
