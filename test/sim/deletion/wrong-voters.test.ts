import assert from "node:assert/strict";
import { test } from "node:test";
import { StoryCluster } from "../story/cluster.ts";

const VOTERS = "controller.quorum.voters";
const THREE_VOTERS = "1@10.0.0.1:9093,2@10.0.0.2:9093,3@10.0.0.3:9093";

/** Returns a running cluster of three nodes, with a fourth machine that is idle. */
function threeNodes(): StoryCluster {
  const cluster = new StoryCluster({ nodes: 4, properties: { [VOTERS]: THREE_VOTERS } });
  for (const id of [1, 2, 3]) cluster.start(id);
  untilReady(cluster, [1, 2, 3]);
  return cluster;
}

function untilReady(cluster: StoryCluster, ids: readonly number[]): void {
  cluster.until(() => ids.every((id) => cluster.node(id).status.ready), 30_000, `nodes ${ids} are ready`);
}

/** Stops node 3, and copies its disk to the fourth machine. */
function copyNode3(cluster: StoryCluster): void {
  cluster.shutdown(3);
  cluster.kill(3);
  cluster.disk(4).replaceFiles(cluster.disk(3).copyFiles());
}

test("a voter that is configured as the only one stops, and the others keep running", () => {
  const cluster = threeNodes();
  cluster.kill(3);
  for (let attempt = 1; attempt <= 2; attempt++) {
    cluster.start(3, { [VOTERS]: "3@10.0.0.3:9093" });
    cluster.run(5000);
    assert.match(cluster.stopReason(3) ?? "", /controller.quorum.voters has 1 of the 3 voters/);
    cluster.kill(3);
  }
  assert.deepEqual(cluster.running(), [1, 2]);
  cluster.start(3);
  untilReady(cluster, [1, 2, 3]);
});

test("a new disk that takes itself for the only voter never stops the majority, even after its config is corrected", () => {
  const cluster = threeNodes();
  cluster.kill(3);
  cluster.disk(3).replaceFiles(cluster.disk(4).copyFiles());
  for (let start = 1; start <= 8; start++) {
    if (start > 1) cluster.kill(3);
    cluster.start(3, { [VOTERS]: "3@10.0.0.3:9093" });
    cluster.run(3000);
    assert.deepEqual(cluster.running(), [1, 2, 3]);
  }
  assert.match(cluster.transcript(2000), /This node is its own only voter/);
  for (const id of [1, 2]) cluster.kill(id);
  for (const id of [1, 2]) cluster.start(id);
  untilReady(cluster, [1, 2]);
  cluster.kill(3);
  cluster.start(3);
  cluster.run(5000);
  assert.match(cluster.stopReason(3) ?? "", /has 3 voters, but this node has run as the only one/);
  cluster.kill(3);
  cluster.disk(3).replaceFiles(cluster.disk(4).copyFiles());
  cluster.start(3);
  untilReady(cluster, [1, 2, 3]);
});

test("a copy with the original's voters stops while the original runs", () => {
  const cluster = threeNodes();
  copyNode3(cluster);
  cluster.start(3);
  cluster.start(4, { "node.id": "3" });
  cluster.run(5000);
  assert.match(cluster.stopReason(4) ?? "", /is a copy, and another process has this node's address .* 10.0.0.3:9093/);
  untilReady(cluster, [1, 2, 3]);
});

test("a copy with the original's voters does not take the place of a stopped node, and can be shut down", () => {
  const cluster = threeNodes();
  copyNode3(cluster);
  for (let attempt = 1; attempt <= 2; attempt++) {
    cluster.start(4, { "node.id": "3" });
    cluster.run(20_000);
    const registration = cluster.node(1).image?.cluster.brokers.get(3);
    assert.doesNotMatch(JSON.stringify(registration), /10\.0\.0\.4/);
    assert.equal(registration?.fenced, true);
    assert.match(cluster.transcript(), /joins the quorum only once its own address/);
    assert.equal(cluster.shutdown(4), "The node was shut down.");
    cluster.kill(4);
  }
});

test("a node that has moved to another machine joins once the voters have its new address", () => {
  const cluster = threeNodes();
  copyNode3(cluster);
  cluster.properties = { ...cluster.properties, [VOTERS]: THREE_VOTERS.replace("10.0.0.3", "10.0.0.4") };
  for (const id of [1, 2]) {
    cluster.shutdown(id);
    cluster.kill(id);
    cluster.start(id);
  }
  cluster.start(4, { "node.id": "3" });
  untilReady(cluster, [1, 2, 4]);
});
