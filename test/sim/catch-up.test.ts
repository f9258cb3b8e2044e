import assert from "node:assert/strict";
import { test } from "node:test";
import { CatchUpCheck } from "../../src/core/server/health/catch-up.ts";
import { StoryCluster } from "./story/cluster.ts";
import { NOT_DURABLE } from "./story/options.ts";

const properties = { "replica.fetch.max.bytes": "1" };

function untilCaughtUp(cluster: StoryCluster, id: number, check = new CatchUpCheck(cluster.node(id))): CatchUpCheck {
  cluster.until(() => check.obstacle() === null, 30_000, `node ${id} has caught up`);
  return check;
}

test("a broker on a new disk has caught up only when it has all records, although it is ready before", () => {
  const cluster = new StoryCluster({ properties }).open();
  for (let i = 0; i < 50; i++) cluster.offer(10);
  cluster.kill(3);
  cluster.disk(3).wipe();
  cluster.disk(3).behaviour.writeUs = 30_000;
  cluster.start(3);
  const check = new CatchUpCheck(cluster.node(3));
  cluster.until(() => check.obstacle() === "1 replica out of sync, such as t-0", 30_000, "only the replica is behind");
  assert.equal(cluster.node(3).unreadiness, null);
  untilCaughtUp(cluster, 3, check);
  assert.equal(cluster.node(3).logs?.log("t", 0)?.logEndOffset, 50);
});

test("a node catches up while a peer is down, and stays caught up without a quorum", () => {
  const cluster = new StoryCluster().open();
  cluster.shutdown(1);
  cluster.offer(10);
  cluster.kill(2);
  cluster.start(1);
  const check = untilCaughtUp(cluster, 1);
  cluster.start(2);
  cluster.untilInSync();
  for (const id of [2, 3]) cluster.cut(id, 1);
  cluster.until(() => cluster.node(1).unreadiness === "cut-off", 30_000, "node 1 is cut off");
  assert.equal(check.obstacle(), null);
});

test("brokers and controllers that start together after a power loss all catch up", () => {
  for (const options of [{ nodes: 1 }, { nodes: 3 }, { nodes: 4, controllers: 1 }]) {
    const cluster = new StoryCluster({ ...options, properties: NOT_DURABLE }).open();
    cluster.offer(10);
    for (const id of cluster.ids) cluster.kill(id, true);
    cluster.startAll();
    for (const id of cluster.ids) untilCaughtUp(cluster, id);
  }
});

test("a partition without a leader counts only once its leader is back", () => {
  const cluster = new StoryCluster({ properties }).open([2, 3], { "min.insync.replicas": "1" });
  cluster.shutdown(3);
  for (let i = 0; i < 20; i++) cluster.offer(10);
  cluster.shutdown(2);
  cluster.start(3);
  const check = untilCaughtUp(cluster, 3);
  assert.equal(cluster.partition().leader, -1);
  cluster.disk(3).behaviour.writeUs = 30_000;
  cluster.start(2);
  cluster.until(() => check.obstacle() === "1 replica out of sync, such as t-0", 30_000, "the replica counts");
  untilCaughtUp(cluster, 3, check);
});
