import assert from "node:assert/strict";
import { test } from "node:test";
import { Apis } from "../../protocol/apis.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import { FrontBench } from "../front/front.test.support.ts";

test("a request with a timeout of 0 fails with REQUEST_TIMED_OUT and changes nothing", () => {
  const bench = new FrontBench();
  bench.cluster.join(1);
  bench.cluster.createTopicWithReplicas("a", [1]);
  const client = bench.connect();
  const topics = [{ name: "b", numPartitions: 1, replicationFactor: 1 }];
  client.send(Apis.CreateTopics, 7, { topics, timeoutMs: 0 });
  bench.forwardCalls();
  const created = client.receive(Apis.CreateTopics, 7);
  assert.deepEqual([created.topics[0].name, created.topics[0].errorCode], ["b", ErrorCode.REQUEST_TIMED_OUT]);
  assert.equal(bench.cluster.image.topics.byName.has("b"), false);
  client.send(Apis.DeleteTopics, 6, { topics: [{ name: "a" }], timeoutMs: -1 });
  bench.forwardCalls();
  assert.equal(client.receive(Apis.DeleteTopics, 6).responses[0].errorCode, ErrorCode.REQUEST_TIMED_OUT);
  assert.equal(bench.cluster.image.topics.byName.has("a"), true);
  // Read-only requests ignore the timeout.
  client.send(Apis.ListPartitionReassignments, 0, { timeoutMs: 0, topics: null });
  bench.forwardCalls();
  assert.equal(client.receive(Apis.ListPartitionReassignments, 0).errorCode, ErrorCode.NONE);
});

test("with delete.topic.enable=false, DeleteTopics fails with an error that matches the request version", () => {
  const bench = new FrontBench({ "delete.topic.enable": "false" });
  bench.cluster.join(1);
  bench.cluster.createTopicWithReplicas("a", [1]);
  const client = bench.connect();
  client.send(Apis.DeleteTopics, 6, { topics: [{ name: "a" }], timeoutMs: 1000 });
  bench.forwardCalls();
  const [answer] = client.receive(Apis.DeleteTopics, 6).responses;
  assert.deepEqual([answer.name, answer.errorCode], ["a", ErrorCode.TOPIC_DELETION_DISABLED]);
  const older = bench.connect("controller").call(Apis.DeleteTopics, 2, { topicNames: ["a"], timeoutMs: 1000 });
  assert.equal(older.responses[0].errorCode, ErrorCode.INVALID_REQUEST);
  assert.equal(bench.cluster.image.topics.byName.has("a"), true);
});
