import assert from "node:assert/strict";
import { test } from "node:test";
import { ErrorCode } from "../../protocol/errors.ts";
import { TestCluster, testUuid } from "../controller.test.support.ts";

function createCluster(): TestCluster {
  const created = new TestCluster();
  for (const id of [1, 2, 3, 4, 5]) created.join(id);
  created.createTopicWithReplicas("t", [1, 2, 3]);
  return created;
}

function reassign(c: TestCluster, replicas: number[] | null, allowReplicationFactorChange = true): number {
  const topics = [{ name: "t", partitions: [{ partitionIndex: 0, replicas }] }];
  const reply = c.send(45, 1, { timeoutMs: 1, allowReplicationFactorChange, topics });
  return (reply as { responses: { partitions: { errorCode: number }[] }[] }).responses[0].partitions[0].errorCode;
}

function listReassignments(c: TestCluster): unknown {
  return (c.send(46, 0, { timeoutMs: 1, topics: null }) as { topics: unknown }).topics;
}

function assignment(c: TestCluster): string {
  const { replicas, addingReplicas, removingReplicas, isr, leader } = c.partition("t");
  return `${replicas} +${addingReplicas} -${removingReplicas} | isr ${isr} | ${leader}`;
}

test("a reassignment removes the old replicas only once the new replicas are in sync", () => {
  const c = createCluster();
  assert.equal(reassign(c, [3, 4, 5]), ErrorCode.NONE);
  assert.equal(assignment(c), "3,4,5,1,2 +4,5 -1,2 | isr 1,2,3 | 1");
  assert.deepEqual(listReassignments(c), [
    {
      name: "t",
      partitions: [{ partitionIndex: 0, replicas: [3, 4, 5, 1, 2], addingReplicas: [4, 5], removingReplicas: [1, 2] }],
    },
  ]);
  c.alterPartition("t", 0, [1, 2, 3, 4]);
  assert.equal(assignment(c), "3,4,5,1,2 +4,5 -1,2 | isr 1,2,3,4 | 1");
  const { leaderEpoch } = c.partition("t");
  assert.equal(c.alterPartition("t", 0, [1, 2, 3, 4, 5]).errorCode, ErrorCode.NEW_LEADER_ELECTED);
  assert.equal(assignment(c), "3,4,5 + - | isr 3,4,5 | 3");
  assert.equal(c.partition("t").leaderEpoch, leaderEpoch + 1);
  assert.deepEqual(listReassignments(c), []);
});

test("a cancelled reassignment leaves the partition unchanged", () => {
  const c = createCluster();
  reassign(c, [4, 5, 1]);
  c.alterPartition("t", 0, [1, 2, 3, 4]);
  assert.equal(reassign(c, null), ErrorCode.NONE);
  assert.equal(assignment(c), "1,2,3 + - | isr 1,2,3 | 1");
  assert.equal(reassign(c, null), ErrorCode.NO_REASSIGNMENT_IN_PROGRESS);
});

test("an invalid reassignment is rejected with a specific error code and changes nothing", () => {
  const c = createCluster();
  assert.equal(reassign(c, []), ErrorCode.INVALID_REPLICA_ASSIGNMENT);
  assert.equal(reassign(c, [1, 1]), ErrorCode.INVALID_REPLICA_ASSIGNMENT);
  assert.equal(reassign(c, [1, 9]), ErrorCode.INVALID_REPLICA_ASSIGNMENT);
  assert.equal(reassign(c, [1, 2], false), ErrorCode.INVALID_REPLICATION_FACTOR);
  const topics = [{ name: "none", partitions: [{ partitionIndex: 0, replicas: [1] }] }];
  const reply = c.send(45, 1, { timeoutMs: 1, allowReplicationFactorChange: true, topics });
  const [{ partitions }] = (reply as { responses: { partitions: { errorCode: number }[] }[] }).responses;
  assert.equal(partitions[0].errorCode, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
  assert.equal(assignment(c), "1,2,3 + - | isr 1,2,3 | 1");
});

test("a reassignment that only removes replicas completes immediately if all remaining replicas are in sync", () => {
  const c = createCluster();
  assert.equal(reassign(c, [2, 3]), ErrorCode.NONE);
  assert.equal(assignment(c), "2,3 + - | isr 2,3 | 2");
});

test("a replica that was moved away is not eligible to lead when it returns empty", () => {
  const c = createCluster();
  c.setConfig(2, "t", "min.insync.replicas", "2");
  c.alterPartition("t", 0, [1]);
  reassign(c, [4, 2, 3]);
  c.alterPartition("t", 0, [1, 4]);
  assert.deepEqual(c.partition("t").elr, [2, 3]);
  reassign(c, [4, 2, 3, 1]);
  assert.deepEqual(c.partition("t").elr, [2, 3]);
});

test("a reassignment back to the original replicas ends the running one", () => {
  const c = createCluster();
  reassign(c, [1, 2, 4]);
  reassign(c, [1, 2, 3]);
  assert.equal(assignment(c), "1,2,3 + - | isr 1,2,3 | 1");
});

test("a reassignment that replaces another keeps its replicas and waits for all new ones", () => {
  const c = createCluster();
  reassign(c, [1, 2, 4]);
  reassign(c, [1, 2, 3, 4, 5]);
  c.alterPartition("t", 0, [1, 2, 3, 5]);
  assert.equal(assignment(c), "1,2,3,4,5 +4,5 - | isr 1,2,3,5 | 1");
});

test("cancelling a reassignment that replaced another restores the original replicas", () => {
  const c = createCluster();
  reassign(c, [1, 2, 4]);
  reassign(c, [1, 2, 5]);
  reassign(c, null);
  assert.equal(assignment(c), "1,2,3 + - | isr 1,2,3 | 1");
});

test("a reassignment is not cancelled while a new replica has one of only min.insync.replicas copies", () => {
  const c = createCluster();
  c.setConfig(2, "t", "min.insync.replicas", "2");
  reassign(c, [1, 4, 5]);
  c.alterPartition("t", 0, [1, 4]);
  assert.equal(reassign(c, null), ErrorCode.INVALID_REPLICA_ASSIGNMENT);
  assert.equal(assignment(c), "1,4,5,2,3 +4,5 -2,3 | isr 1,4 | 1");
  c.alterPartition("t", 0, [1, 4, 2]);
  assert.equal(reassign(c, null), ErrorCode.NONE);
});

test("a reassignment does not end while an old replica has one of only min.insync.replicas copies", () => {
  const c = createCluster();
  c.setConfig(2, "t", "min.insync.replicas", "2");
  c.alterPartition("t", 0, [1, 2]);
  reassign(c, [4, 2, 3]);
  c.alterPartition("t", 0, [1, 4]);
  assert.match(assignment(c), /\+4 -1/);
  c.alterPartition("t", 0, [1, 4, 3]);
  assert.equal(assignment(c), "4,2,3 + - | isr 4,3 | 4");
});

test("a cordoned broker can keep its replicas, but no manual assignment gives it a new one", () => {
  const c = createCluster();
  for (const id of [3, 4]) c.heartbeat(id, { cordonedLogDirs: [testUuid("directory", id)] });
  const created = c.createTopic("u", { assignments: [{ partitionIndex: 0, brokerIds: [1, 4] }] });
  assert.equal(created.errorCode, ErrorCode.INVALID_REPLICA_ASSIGNMENT);
  assert.match(created.errorMessage ?? "", /broker 4, but all its log directories are cordoned/);
  const topics = [{ name: "t", count: 2, assignments: [{ brokerIds: [1, 2, 3] }] }];
  const grown = c.send(37, 3, { topics, timeoutMs: 1, validateOnly: false }) as { results: { errorCode: number }[] };
  assert.equal(grown.results[0].errorCode, ErrorCode.INVALID_REPLICA_ASSIGNMENT);
  assert.equal(reassign(c, [1, 2, 4]), ErrorCode.INVALID_REPLICA_ASSIGNMENT);
  assert.equal(reassign(c, [1, 3, 5]), ErrorCode.NONE);
});
