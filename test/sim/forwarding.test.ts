import assert from "node:assert/strict";
import { test } from "node:test";
import { Apis } from "../../src/core/protocol/apis.ts";
import { errorName } from "../../src/core/protocol/errors.ts";
import { startCluster } from "./silence-stories.ts";
import type { StoryCluster } from "./story/cluster.ts";

const BROKER = 4;

/** A change that fails if it is applied twice. */
interface Change {
  send(cluster: StoryCluster, done: (errorCode: number) => void): void;
  isApplied(cluster: StoryCluster, id: number): boolean;
}

const CHANGES: Record<string, Change> = {
  CreateTopics: {
    send(cluster, done) {
      const topics = [{ name: "new", numPartitions: 1, replicationFactor: 1 }];
      cluster.call(BROKER, Apis.CreateTopics, 7, { topics, timeoutMs: 9000 }, (r) => done(r.topics[0].errorCode));
    },
    isApplied: (cluster, id) => cluster.topic("new", id) !== undefined,
  },
  DeleteTopics: {
    send(cluster, done) {
      const body = { topics: [{ name: "orders" }], timeoutMs: 9000 };
      cluster.call(BROKER, Apis.DeleteTopics, 6, body, (r) => done(r.responses[0].errorCode));
    },
    isApplied: (cluster, id) => cluster.topic("orders", id) === undefined,
  },
  CreatePartitions: {
    send(cluster, done) {
      const body = { topics: [{ name: "orders", count: 2, assignments: null }], timeoutMs: 9000 };
      cluster.call(BROKER, Apis.CreatePartitions, 3, body, (r) => done(r.results[0].errorCode));
    },
    isApplied: (cluster, id) => cluster.topic("orders", id)?.partitions.length === 2,
  },
};

type Fault = (cluster: StoryCluster, controller: number) => void;

/** Sends a change, and injects `fault` after `delayMs`. Returns the response, and whether the change was applied. */
function outcomeOf(change: Change, delayMs: number, fault: Fault): string {
  const cluster = startCluster({ nodes: 6, controllers: 3 }, 1);
  cluster.run(500);
  const controller = cluster.node(BROKER).raft?.leaderId as number;
  const errors: string[] = [];
  change.send(cluster, (errorCode) => errors.push(errorName(errorCode)));
  cluster.run(delayMs);
  fault(cluster, controller);
  cluster.until(() => errors.length > 0, 9500, "the broker responds");
  cluster.run(500);
  return `${errors[0]}, ${change.isApplied(cluster, BROKER) ? "applied" : "not applied"}`;
}

/** Returns the distinct outcomes of a fault at each stage of the request. */
function outcomesOf(change: Change, fault: Fault): string[] {
  const delays = [0, 0.15, 0.3, 0.6, 0.9, 1.2, 1.6, 2];
  return [...new Set(delays.map((delayMs) => outcomeOf(change, delayMs, fault)))].sort();
}

for (const [name, change] of Object.entries(CHANGES)) {
  test(`${name} succeeds if the connection to the controller breaks at any moment`, () => {
    assert.deepEqual(
      outcomesOf(change, (cluster, controller) => cluster.reset(BROKER, controller)),
      ["NONE, applied"],
    );
  });

  test(`${name} goes to the next controller only if the dead one did not apply it`, () => {
    const outcomes = outcomesOf(change, (cluster, controller) => cluster.kill(controller));
    assert.deepEqual(outcomes, ["NONE, applied", "REQUEST_TIMED_OUT, applied"]);
  });
}

test("a change succeeds if the controller is paused before it reads the request, and resumes later", () => {
  const pause: Fault = (cluster, controller) => {
    cluster.pause(controller);
    cluster.run(3000);
    cluster.resume(controller);
  };
  assert.equal(outcomeOf(CHANGES.CreateTopics, 0, pause), "NONE, applied");
});

test("a change that a resigning controller has already replicated is not applied again", () => {
  const deafen: Fault = (cluster, controller) => {
    for (const id of [1, 2, 3]) if (id !== controller) cluster.cut(id, controller);
  };
  assert.equal(outcomeOf(CHANGES.CreateTopics, 0, deafen), "REQUEST_TIMED_OUT, applied");
});
