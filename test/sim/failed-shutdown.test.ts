import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom } from "../../src/core/base/random.ts";
import { DiskDamage } from "../../src/sim/disk/damage.ts";
import { StoryCluster } from "./story/cluster.ts";

test("a node whose metadata directory fails while it shuts down still knows the logs in its other directory", () => {
  const properties = { "log.dirs": "/data,/more", "cordoned.log.dirs": "/data" };
  const cluster = new StoryCluster({ properties }).open([1, 2, 3], { "internal.segment.bytes": "4000" });
  cluster.fill(20);
  cluster.run(6000);
  const damage = new DiskDamage(cluster.disk(1), new SeededRandom(1));
  for (const id of [3, 2]) cluster.shutdown(id);
  cluster.beginShutdown(1);
  damage.remove("/data/__cluster_metadata-0");
  cluster.until(() => cluster.stopReason(1) !== null, 15_000, "node 1 stops");
  assert.match(cluster.stopReason(1) ?? "", /__cluster_metadata-0/);
  cluster.run(100);
  cluster.kill(1);

  // Without its inventory, the node would take this loss for a deletion, which the other replicas would follow.
  assert.notEqual(damage.remove(`/more/t-0/${"0".repeat(20)}.log`), null);
  cluster.boot(30_000);
  cluster.untilInSync();
  cluster.electPreferred();
  cluster.untilLeader(1);
  cluster.run(2000);
  cluster.assertReadable();
});
