import assert from "node:assert/strict";
import { test } from "node:test";
import { restoredRecords } from "../../../src/backup/restored-records.ts";
import { formatNode } from "../../../src/core/server/format.ts";
import { StoryCluster } from "../story/cluster.ts";
import { filled, retentionCluster } from "./aged-topic.ts";

/** Returns a cluster that has not run yet. These nodes have the metadata of a backup with the topic `t`. */
function restoredOn(ids: readonly number[], seed: number): StoryCluster {
  const { image } = filled(retentionCluster(), {}, 0).node(1);
  assert.ok(image !== null);
  const cluster = new StoryCluster({ seed });
  const options = { directories: ["/data"], metadataDirectory: "/data", release: "test", ignoreFormatted: false };
  for (const nodeId of ids) {
    const backup = { clusterId: cluster.clusterId, timestamp: 0, restored: [...restoredRecords(image)] };
    cluster.prepare(nodeId, (ports) => formatNode({ ...options, ...backup, nodeId }, ports));
  }
  return cluster;
}

// With seed 1, the new directories would get the ids of those in the backup.
for (const seed of [2, 3, 4]) {
  test(`a restored node that has never run does not found an empty cluster with a new disk (seed ${seed})`, () => {
    const cluster = restoredOn([2, 3], seed);
    cluster.start(1);
    cluster.run(1500);
    cluster.start(3);
    cluster.run(6000);
    assert.equal(cluster.node(1).image, null, "only node 2 can tell whether the restored cluster has run");
    cluster.start(2);
    cluster.untilReady(20_000);
    for (const id of cluster.ids) assert.ok(cluster.node(id).image?.topics.byName.has("t"), `node ${id}`);
  });
}

test("two of three restored nodes can start", () => {
  const cluster = restoredOn([1, 2, 3], 2);
  for (const id of [2, 3]) cluster.start(id);
  cluster.until(() => cluster.node(2).image?.topics.byName.has("t") === true, 20_000, "the topic is back");
});
