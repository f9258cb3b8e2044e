import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom } from "../../../src/core/base/random.ts";
import { Apis } from "../../../src/core/protocol/apis.ts";
import { DiskDamage } from "../../../src/sim/disk/damage.ts";
import { START_WALL_MS } from "../../../src/sim/kernel/simulation.ts";
import type { StoryCluster } from "../story/cluster.ts";
import { topicCreation } from "../story/topics.ts";
import { incidentCluster, untilIsr } from "./incidents.ts";

const UNCLEAN = { "unclean.leader.election.enable": "true" };
const DAY_MS = 86_400_000;

/** Starts nodes 1 and 3, which both lack records that node 2 has. Node 1 becomes the active controller. */
function withoutCompleteReplica(ofNode1: Record<string, string>, ofNode3: Record<string, string>): StoryCluster {
  const cluster = incidentCluster({ properties: { "unclean.leader.election.interval.ms": "1000" } });
  cluster.createTopic("t", [1, 2, 3]);
  cluster.fill(5);
  cluster.kill(3);
  untilIsr(cluster, 2);
  cluster.fill(5);
  for (const id of [1, 2]) cluster.kill(id);
  new DiskDamage(cluster.disk(1), new SeededRandom(1)).remove("/data/t-0");
  cluster.start(1, ofNode1);
  cluster.start(3, ofNode3);
  cluster.run(30_000);
  return cluster;
}

test("the active controller's own file does not allow an unclean election", () => {
  const cluster = withoutCompleteReplica(UNCLEAN, {});
  assert.equal(cluster.partition().leader, -1);
  cluster.start(2);
  untilIsr(cluster, 3);
  cluster.assertReadable();
});

test("the files of a majority of the controllers allow an unclean election", () => {
  assert.equal(withoutCompleteReplica(UNCLEAN, UNCLEAN).partition().leader, 3);
});

test("a topic gets the replication factor of the majority's files, whichever controller is active", () => {
  const cluster = incidentCluster();
  const active = (): number => cluster.running().find((id) => cluster.node(id).raft?.isLeader) ?? -1;
  const wrong = cluster.ids.find((id) => id !== active()) ?? -1;
  cluster.kill(wrong);
  cluster.start(wrong, { "default.replication.factor": "1" });
  for (let round = 0; active() !== wrong; round++) {
    assert.ok(round < 20, "the node with the wrong file becomes the active controller");
    cluster.untilReady(30_000);
    const id = active();
    if (id === wrong) break;
    cluster.kill(id);
    cluster.until(() => active() > 0, 30_000, "another controller is active");
    cluster.start(id);
  }
  cluster.untilReady(30_000);
  const { topics } = cluster.request(wrong, Apis.CreateTopics, 7, topicCreation("t", { partitions: 1 }));
  assert.equal(topics[0].replicationFactor, 3);
});

for (const behind of [1, 2]) {
  test(`records survive that node ${behind} stamps with a clock that is behind, while node 3 is down`, () => {
    const cluster = incidentCluster();
    const other = 3 - behind;
    const configs = { "message.timestamp.type": "LogAppendTime", "min.insync.replicas": "1" };
    cluster.createTopic("t", [behind], configs);
    cluster.run(1000);
    for (const id of cluster.ids) cluster.kill(id);
    cluster.nodes[behind - 1].machine.wallOffsetMs -= 30 * DAY_MS;
    for (const id of [behind, other]) cluster.start(id);
    const leads = (): boolean => cluster.leads(behind);
    cluster.until(() => leads() && cluster.node(behind).status.ready, 30_000, "the node leads");
    cluster.run(5);
    cluster.fill(1);
    assert.ok(cluster.log().activeSegment.retentionTimestamp() > START_WALL_MS - DAY_MS);
    cluster.run(10_000);
    cluster.fill(1);
    cluster.start(3);
    cluster.run(20_000);
    cluster.assertReadable();
  });
}
