import assert from "node:assert/strict";
import { test } from "node:test";
import { ErrorCode } from "../../protocol/errors.ts";
import { controllerRequest, HANDLERS, TestCluster } from "../controller.test.support.ts";

function createCluster(): TestCluster {
  const created = new TestCluster();
  for (const id of [1, 2, 3]) created.join(id);
  return created;
}

function create(name: string, numPartitions = 1): object {
  const topics = [{ name, numPartitions, replicationFactor: 1, assignments: [], configs: [] }];
  return { topics, timeoutMs: 1000, validateOnly: false };
}

function codeOf(reply: unknown): number {
  return (reply as { topics: { errorCode: number }[] }).topics[0].errorCode;
}

test("responses are sent in order, once their records are committed", () => {
  const c = createCluster();
  c.autoCommit = false;
  const replies: string[] = [];
  for (const name of ["a", "b"]) c.controller.handle(controllerRequest(19, 7, create(name)), () => replies.push(name));
  const firstEnd = c.log.logEndOffset - 3;
  assert.deepEqual(replies, []);
  c.controller.onCommitted(firstEnd);
  assert.deepEqual(replies, ["a"]);
  c.controller.onCommitted(firstEnd + 2);
  assert.deepEqual(replies, ["a", "b"]);
});

test("a response that depends on uncommitted records waits until they are committed", () => {
  const c = createCluster();
  c.autoCommit = false;
  c.controller.handle(controllerRequest(19, 7, create("a")), () => {});
  let reply: unknown = null;
  c.controller.handle(controllerRequest(19, 7, create("a")), (response) => {
    reply = response;
  });
  assert.equal(reply, null);
  c.commit();
  assert.equal(codeOf(reply), ErrorCode.TOPIC_ALREADY_EXISTS);
});

test("a resigning controller responds with NOT_CONTROLLER and drops uncommitted records", () => {
  const c = createCluster();
  c.autoCommit = false;
  let reply: unknown = null;
  c.controller.handle(controllerRequest(19, 7, create("a")), (response) => {
    reply = response;
  });
  c.failOver();
  assert.equal(codeOf(reply), ErrorCode.NOT_CONTROLLER);
  assert.equal(c.controller.state?.topicsByName.has("a"), false);
  c.controller.resign();
  assert.equal(codeOf(c.send(19, 7, create("b"))), ErrorCode.NOT_CONTROLLER);
});

test("a controller that has lost leadership without noticing responds with NOT_CONTROLLER and changes nothing", () => {
  const c = createCluster();
  c.log.leaderEpoch++;
  assert.equal(codeOf(c.send(19, 7, create("a"))), ErrorCode.NOT_CONTROLLER);
  assert.equal(c.controller.state?.topicsByName.has("a"), false);
});

test("a request times out if its records are not committed in time", () => {
  const c = createCluster();
  c.autoCommit = false;
  let reply: unknown = null;
  c.controller.handle(controllerRequest(19, 7, create("a")), (response) => {
    reply = response;
  });
  c.ports.nowMs += 29_999;
  c.controller.tick();
  assert.equal(reply, null);
  c.ports.nowMs += 1;
  c.controller.tick();
  assert.equal(codeOf(reply), ErrorCode.REQUEST_TIMED_OUT);
});

test("an idle controller writes a NoOp record every half second, but a busy controller does not", () => {
  const c = createCluster();
  const noOps = () => c.log.records.filter((record) => record.kind === "NoOpRecord").length;
  for (let i = 0; i < 20; i++) {
    c.ports.nowMs += 100;
    c.controller.tick();
  }
  assert.equal(noOps(), 4);
  for (let i = 0; i < 20; i++) {
    c.ports.nowMs += 100;
    c.createTopic(`t${i}`);
    c.controller.tick();
  }
  assert.equal(noOps(), 4);
});

test("a request that would write more than 20,000 records is rejected as a whole", () => {
  const c = createCluster();
  for (const name of ["a", "b", "c"]) c.createTopic(name);
  const topics = ["a", "b", "c"].map((name) => ({ name, count: 9_000, assignments: null }));
  const before = c.log.logEndOffset;
  const reply = c.send(37, 3, { topics, timeoutMs: 1, validateOnly: false }) as { results: { errorCode: number }[] };
  assert.deepEqual(
    reply.results.map((result) => result.errorCode),
    [ErrorCode.POLICY_VIOLATION, ErrorCode.POLICY_VIOLATION, ErrorCode.POLICY_VIOLATION],
  );
  assert.equal(c.log.logEndOffset, before);
});

test("every controller API has an error response for a node that is not the controller", () => {
  const c = createCluster();
  c.controller.resign();
  const empty = { topics: [], topicNames: [], resources: [], topicPartitions: [], featureUpdates: [], directories: [] };
  for (const apiKey of HANDLERS.keys()) assert.notEqual(c.send(apiKey, 1, empty), null);
});

test("later requests wait while a large batch is written over several turns of the event loop", () => {
  const c = createCluster();
  c.autoCommit = false;
  const batches = c.log.batches.length;
  const replies: string[] = [];
  const sendCreate = (name: string, numPartitions: number): void => {
    const request = controllerRequest(19, 7, create(name, numPartitions));
    c.controller.handle(request, (reply) => replies.push(`${name} ${codeOf(reply)}`));
  };
  sendCreate("large", 3000);
  sendCreate("large", 1);
  sendCreate("small", 1);
  c.controller.fenceDead(1);
  c.controller.tick();
  assert.equal(c.log.batches.length, batches, "no other decision in between");
  let turns = 0;
  while (c.ports.turn() > 0) turns++;
  assert.ok(turns >= 10, `${turns} turns`);
  c.commit();
  assert.deepEqual(replies, ["large 0", `large ${ErrorCode.TOPIC_ALREADY_EXISTS}`, "small 0"]);
  assert.equal(c.log.batches[batches].records.length, 3001);
  assert.equal(c.topic("large").partitions.length, 3000);
  assert.ok(c.topic("large").partitions.every(({ leader, isr }) => leader !== 1 && !isr.includes(1)));
});

test("a request queued behind a long-running request fails when the controller loses leadership", () => {
  const c = createCluster();
  const errors: number[] = [];
  for (const [name, numPartitions] of [
    ["large", 3000],
    ["small", 1],
  ] as const) {
    c.controller.handle(controllerRequest(19, 7, create(name, numPartitions)), (reply) => errors.push(codeOf(reply)));
  }
  c.ports.turn();
  c.failOver();
  assert.deepEqual(errors, [ErrorCode.NOT_CONTROLLER, ErrorCode.NOT_CONTROLLER]);
  while (c.ports.turn() > 0);
  assert.equal(c.controller.state?.topicsByName.size, 0);
  assert.equal(c.createTopic("small").errorCode, 0);
});
