import assert from "node:assert/strict";
import { test } from "node:test";
import { Apis } from "../../src/core/protocol/apis.ts";
import { StoryCluster } from "./story/cluster.ts";
import { NOT_DURABLE } from "./story/options.ts";
import { ALL_BROKERS } from "./story/topics.ts";

function assertSyncs(cluster: StoryCluster, expected: boolean): void {
  for (const id of cluster.ids) assert.equal(cluster.node(id).acksAfterSync, expected, `node ${id}`);
}

test("a new cluster without settings survives power losses, and its nodes know that they lost nothing", () => {
  const cluster = new StoryCluster().open();
  assertSyncs(cluster, true);
  for (let round = 0; round < 2; round++) {
    cluster.untilInSync();
    assert.equal(cluster.offer(), "NONE");
    cluster.cutPower();
    cluster.startAll();
    for (const id of cluster.ids) assert.notEqual(cluster.node(id).logs?.brokerEpochs.previous, -1);
    cluster.untilReady(20_000);
    cluster.run(3000);
    assert.equal(cluster.node(2).logs?.log("t", 0)?.highWatermark, cluster.acknowledged);
  }
  assert.doesNotMatch(cluster.transcript(2000), /differs from this node's configuration/);
});

test("a new cluster with temporary data does not wait for fsync", () => {
  assertSyncs(new StoryCluster({ properties: { "holdfast.sync": "false" } }).open(), false);
});

/** Writes records, cuts the power of all nodes, and asserts that the records are still there. */
function assertSurvivesPowerLoss(cluster: StoryCluster): void {
  cluster.untilInSync();
  cluster.run(100);
  const before = cluster.read().values;
  const written = ["a", "b", "c", "d"];
  for (const value of written) cluster.write(value);
  cluster.cutPower();
  cluster.boot(20_000).until(() => cluster.leaderOf() > 0, 20_000, "the partition has a leader");
  cluster.untilInSync();
  cluster.run(100);
  assert.deepEqual(cluster.read().values, [...before, ...written]);
}

function restartEach(cluster: StoryCluster): void {
  for (const id of cluster.ids) {
    cluster.shutdown(id);
    cluster.restart(id);
    cluster.untilInSync();
  }
}

// The slower the load, the earlier in it the metadata arrives.
for (const loadStepMs of [0.1, 1, 10, 100]) {
  test(`a rolling restart keeps fsync if each step of loading takes ${loadStepMs} ms`, () => {
    const cluster = new StoryCluster({ loadStepMs }).open();
    cluster.write("first");
    restartEach(cluster);
    assertSurvivesPowerLoss(cluster);
  });

  test(`a replayed "write" turns nothing off if each step of loading takes ${loadStepMs} ms`, () => {
    const cluster = new StoryCluster({ loadStepMs, properties: NOT_DURABLE }).open();
    cluster.write("first");
    cluster.setConfigs({ "holdfast.ack.after": "fsync" }, ALL_BROKERS);
    cluster.properties = { "holdfast.ack.after": "fsync" };
    restartEach(cluster);
    assertSurvivesPowerLoss(cluster);
    assert.doesNotMatch(cluster.transcript(2000), /differs from this node's configuration.*cluster\W+write/);
  });
}

test("a starting node syncs until it knows that its cluster does not, and warns once if its file disagrees", () => {
  const cluster = new StoryCluster({ properties: NOT_DURABLE }).open();
  cluster.shutdown(1);
  const heal = cluster.isolate(1);
  cluster.start(1, { "holdfast.ack.after": "fsync" });
  cluster.run(3000);
  assert.equal(cluster.node(1).acksAfterSync, true);
  heal();
  cluster.untilReady(20_000);
  assertSyncs(cluster, false);
  assert.equal(cluster.transcript(2000).match(/differs from this node's configuration/g)?.length, 1);
});

test("deleting the saved setting keeps fsync", () => {
  const cluster = new StoryCluster().open();
  cluster.setConfigs({ "holdfast.ack.after": null }, ALL_BROKERS);
  assertSurvivesPowerLoss(cluster);
});

test("a client that replaces all of the cluster's configs keeps fsync", () => {
  const cluster = new StoryCluster().open();
  const configs = [
    { name: "log.retention.ms", value: "86400000" },
    { name: "min.insync.replicas", value: "2" },
  ];
  const resources = [{ resourceType: 4, resourceName: "", configs }];
  assert.equal(cluster.request(1, Apis.AlterConfigs, 2, { resources }).responses[0].errorCode, 0);
  assertSurvivesPowerLoss(cluster);
});

test("a node stops before it acknowledges a record that it should have synced", () => {
  const cluster = new StoryCluster().open([1]);
  cluster.node(1).logs?.setFlushAfterWrite(false);
  assert.throws(() => cluster.write("unsynced"), /must be synced before it is acknowledged/);
});

for (const saved of ["write", "fsync", null])
  test(`a cluster whose saved setting is ${saved} acknowledges after ${saved ?? "fsync"} while each disk is replaced`, () => {
    const cluster = new StoryCluster({ properties: { "holdfast.ack.after": saved ?? "fsync" } }).open();
    if (saved === null) cluster.setConfigs({ "holdfast.ack.after": null }, ALL_BROKERS);
    cluster.properties = {};
    for (const id of cluster.ids) {
      cluster.shutdown(id);
      cluster.disk(id).wipe();
      cluster.format(id, new Map());
      cluster.start(id);
      cluster.until(() => cluster.stopObstacles(id) === "", 30_000, "the node has caught up");
      assertSyncs(cluster, saved !== "write");
    }
  });

test("a node that has written without fsync does not vouch for its data after a power loss", () => {
  const cluster = new StoryCluster({ properties: NOT_DURABLE }).open();
  cluster.offer();
  cluster.setConfigs({ "holdfast.ack.after": "fsync" }, ALL_BROKERS);
  cluster.kill(1, true);
  cluster.start(1);
  assert.equal(cluster.node(1).logs?.brokerEpochs.previous, -1);
});
