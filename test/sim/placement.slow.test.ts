import assert from "node:assert/strict";
import { test } from "node:test";
import { coordinatorOf } from "../../src/admin/groups/groups.ts";
import { Apis } from "../../src/core/protocol/apis.ts";
import { productionParts, runScenario, scenarioFromSeed } from "../../src/sim/index.ts";
import { sampleSize } from "../support/variants.ts";
import { StoryCluster } from "./story/cluster.ts";

/** Kills a broker, and returns the replicas and leaders of a topic from before that, and of one from `delayMs` later. */
async function layoutAfterKill(seed: number, victim: number, delayMs: number): Promise<string[]> {
  const cluster = new StoryCluster({
    seed,
    properties: { "holdfast.placement": "7", "offsets.topic.num.partitions": "2" },
  }).boot();
  cluster.createTopic("orders", { partitions: 3, replicationFactor: 3 });
  cluster.kill(victim);
  cluster.run(delayMs);
  await cluster.admin((admin) => coordinatorOf(admin, `group-${seed}`));
  cluster.run(3000);
  const request = { topics: [{ name: "orders" }, { name: "__consumer_offsets" }], allowAutoTopicCreation: false };
  return cluster
    .request(cluster.running()[0], Apis.Metadata, 9, request)
    .topics.flatMap(({ partitions }) => partitions.map(({ replicaNodes, leaderId }) => `${replicaNodes}: ${leaderId}`));
}

for (const victim of [1, 2, 3]) {
  test(`after broker ${victim} has died, replicas and leaders depend neither on the seed nor on the timing`, async () => {
    const layout = await layoutAfterKill(1, victim, 0);
    assert.equal(layout.length, 5);
    assert.deepEqual(await layoutAfterKill(2, victim, 3000), layout);
  });
}

for (let seed = 1; seed <= sampleSize(1, 100); seed++) {
  test(`seed ${seed}: all invariants hold with a placement`, () => {
    const scenario = { ...scenarioFromSeed(seed), placement: seed };
    assert.equal(runScenario(scenario, productionParts(), { verbose: false }).violation, null);
  });
}
