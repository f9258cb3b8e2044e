import assert from "node:assert/strict";
import { test } from "node:test";
import { clusterStatus } from "../../src/admin/status.ts";
import { Apis } from "../../src/core/protocol/apis.ts";
import { DiskDamage } from "../../src/sim/disk/damage.ts";
import { StoryCluster } from "./story/cluster.ts";
import { topicCreation } from "./story/topics.ts";

/** Lets nodes 2 and 3 continue without what 1 and 2 have committed. Then node 1 tries to return. */
function revertAndReturn(cluster: StoryCluster): void {
  const snapshot = cluster.disk(2).root.clone();
  cluster.kill(3);
  cluster.run(2000);
  cluster.createTopic("lost", { partitions: 1, replicationFactor: 2 });
  cluster.setConfigs({ "retention.ms": "999999999" });
  for (const id of cluster.running()) cluster.kill(id, true);
  new DiskDamage(cluster.disk(2), cluster.simulation.random.fork()).rollBack("/data", snapshot);
  for (const id of [2, 3]) cluster.start(id);
  cluster.run(20_000);
  cluster.start(1);
  cluster.until(() => cluster.stopReason(1) !== null, 10_000, "node 1 exits");
}

async function divergedNodes(cluster: StoryCluster): Promise<(number | null)[]> {
  const { findings } = await cluster.admin(clusterStatus);
  return findings.filter(({ cause }) => cause === "history-diverged").map(({ node }) => node);
}

test("status reports the loss once the complete node has tried to return, and does not advise starting it", async () => {
  const cluster = new StoryCluster().open([1]);
  revertAndReturn(cluster);
  const { health } = await cluster.admin(clusterStatus);
  assert.match(health, /^Node 1 has committed metadata that the quorum lacks.* has lost acknowledged changes/);
  assert.match(health, /no leader: t-0\. See what `holdfast recover --without 1` would lose/);
  cluster.kill(2);
  cluster.run(5000);
  assert.match((await cluster.admin(clusterStatus)).health, /Start the missing controllers except node 1;/);
});

test("the report outlasts restarts of the other nodes, and ends when the node joins with a new disk", async () => {
  const cluster = new StoryCluster().open();
  revertAndReturn(cluster);
  for (const id of [2, 3]) {
    cluster.kill(id);
    cluster.start(id);
    cluster.run(10_000);
  }
  assert.deepEqual(await divergedNodes(cluster), [1]);
  cluster.disk(1).wipe();
  cluster.start(1);
  cluster.run(20_000);
  assert.deepEqual(await divergedNodes(cluster), []);
});

test("a voter file from before a truncation does not make its node vote for a log that lacks what it committed", () => {
  const cluster = new StoryCluster().open();
  const victim = cluster.node(1).raft?.leaderId as number;
  const [complete, lagging] = cluster.ids.filter((id) => id !== victim);
  const heal = cluster.isolate(victim);
  cluster.call(victim, Apis.CreateTopics, 7, topicCreation("uncommitted", { partitions: 1 }), () => {});
  cluster.run(5000);
  const older = cluster.disk(victim).root.clone();
  heal();
  cluster.run(10_000);
  cluster.shutdown(lagging);
  cluster.run(2000);
  cluster.createTopic("committed", { partitions: 1, replicationFactor: 2 });
  for (const id of [complete, victim]) cluster.shutdown(id);

  const damage = new DiskDamage(cluster.disk(victim), cluster.simulation.random.fork());
  assert.notEqual(damage.rollBack("/data/holdfast.voter", older), null);
  // After a power loss, the epoch checkpoint may not show the truncation either.
  damage.remove("/data/__cluster_metadata-0/leader-epoch-checkpoint");
  for (const id of [victim, lagging]) cluster.start(id);
  cluster.run(10_000);
  cluster.start(complete);
  cluster.untilReady(20_000);
  for (const id of cluster.ids) assert.ok(cluster.topic("committed", id), `node ${id} has the topic`);
});
