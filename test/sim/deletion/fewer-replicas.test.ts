import assert from "node:assert/strict";
import { test } from "node:test";
import { startMoves } from "../../../src/admin/reassignments/execution.ts";
import { SeededRandom } from "../../../src/core/base/random.ts";
import { DiskDamage } from "../../../src/sim/disk/damage.ts";
import { StoryCluster } from "../story/cluster.ts";

test("the replication factor is not lowered onto a replica with a bad batch until it is repaired", async () => {
  const cluster = new StoryCluster().boot();
  cluster.createTopic("t", [1, 3], { "min.insync.replicas": "1" });
  cluster.fill(5);
  cluster.shutdown(3);
  new DiskDamage(cluster.disk(1), new SeededRandom(1)).flip(cluster.log(1).segments.first.path, 2500);
  cluster.shutdown(1);
  cluster.restart(1);
  assert.notEqual(cluster.read(0, { broker: 1 }).errorCode, 0);
  const shrink = () =>
    cluster.admin((admin) => startMoves(admin, [{ topic: "t", partition: 0, before: [1, 3], after: [1] }], null));
  await assert.rejects(shrink(), /t-0 would keep only damaged replicas\. On broker 1, offset 2: /);
  cluster.restart(3);
  cluster.until(() => cluster.log(1).holes.all.length === 0, 10_000, "the batch is repaired");
  await shrink();
  cluster.until(() => cluster.partition().replicas.length === 1, 5000, "the move ends");
  cluster.assertReadable();
});
