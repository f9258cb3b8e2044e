import assert from "node:assert/strict";
import { test } from "node:test";
import { Apis } from "../../src/core/protocol/apis.ts";
import { errorName } from "../../src/core/protocol/errors.ts";
import { productionParts, runScenario, scenarioFromSeed } from "../../src/sim/index.ts";
import { sampleSize } from "../support/variants.ts";
import { StoryCluster } from "./story/cluster.ts";

function startCluster(isStrict: boolean): StoryCluster {
  return new StoryCluster({ properties: { "holdfast.strict": String(isStrict) } }).boot();
}

function answersAboutOrders(cluster: StoryCluster): string[] {
  const request = { topics: [{ name: "orders" }], allowAutoTopicCreation: false };
  const answers = cluster.running().map((id) => cluster.request(id, Apis.Metadata, 9, request).topics[0].errorCode);
  return [...new Set(answers.map(errorName))];
}

test("by default, every broker knows a topic as soon as its creation is acknowledged", () => {
  const cluster = startCluster(false);
  cluster.createTopic("orders", { partitions: 3, replicationFactor: 3 });
  assert.deepEqual(answersAboutOrders(cluster), ["NONE"]);
});

test("strict brokers learn of a new topic, and of its deletion, 200 to 400 ms after the client", () => {
  const cluster = startCluster(true);
  cluster.createTopic("orders", { partitions: 3, replicationFactor: 3 });
  cluster.run(150);
  assert.deepEqual(answersAboutOrders(cluster), ["UNKNOWN_TOPIC_OR_PARTITION"]);
  cluster.run(260);
  assert.deepEqual(answersAboutOrders(cluster), ["NONE"]);

  cluster.deleteTopic("orders");
  assert.deepEqual(answersAboutOrders(cluster), ["NONE"]);
  cluster.run(410);
  assert.deepEqual(answersAboutOrders(cluster), ["UNKNOWN_TOPIC_OR_PARTITION"]);
});

test("a controller that takes over knows the changes that its broker has delayed", () => {
  const cluster = startCluster(true);
  cluster.createTopic("orders", { partitions: 3, replicationFactor: 3 });
  cluster.kill(cluster.node(1).raft?.leaderId as number);
  cluster.until(() => cluster.running().some((id) => cluster.node(id).status.isActiveController), 5000, "an election");
  assert.equal(
    errorName(cluster.tryCreateTopic("orders", { partitions: 1, replicationFactor: 1 }).errorCode),
    "TOPIC_ALREADY_EXISTS",
  );
});

for (let seed = 1; seed <= sampleSize(1, 100); seed++) {
  test(`seed ${seed}: all invariants hold on strict brokers`, () => {
    const scenario = { ...scenarioFromSeed(seed), isStrict: true };
    assert.equal(runScenario(scenario, productionParts(), { verbose: false }).violation, null);
  });
}
