import assert from "node:assert/strict";
import { test } from "node:test";
import type { StoryCluster } from "../story/cluster.ts";
import { consume, undoCluster, undoNewest, withTopic } from "./undo-steps.ts";

/** Delays a node's syncs below a directory, so that a response that does not wait for them overtakes them. */
function slowDown(cluster: StoryCluster, id: number, directory: string): void {
  const untilUs = (cluster.nowMs + 2000) * 1000;
  cluster.disk(id).behaviour.gray = { operations: ["sync"], directory, extraUs: 100_000, untilUs };
}

for (const [role, slow] of Object.entries({ leader: 1, follower: 3 }))
  test(`a slow ${role} has an acknowledged DeleteRecords on disk when the power fails`, () => {
    const cluster = withTopic(undoCluster(), 10);
    slowDown(cluster, slow, "/data");
    cluster.deleteRecords(7);
    cluster.cutPower();
    cluster.run(2000);
    // Alone, the replica cannot learn the start from another one.
    cluster.start(slow);
    const log = () => cluster.node(slow).logs?.log("t", 0);
    cluster.until(() => log() !== undefined, 5000, "the log is loaded");
    assert.equal(log()?.logStartOffset, 7);
  });

test("records stay deleted after a power failure, and can still be restored", async () => {
  const cluster = undoCluster({ "min.insync.replicas": "1" }, 1);
  cluster.createTopic("t", [1]);
  cluster.fill(10);
  const before = consume(cluster);
  cluster.deleteRecords(3);
  const kept = cluster.files(1, "/data").find((name) => name.endsWith("-delete"));
  assert.ok(kept !== undefined);
  slowDown(cluster, 1, `/data/${kept}`);
  cluster.deleteRecords(7);
  cluster.cutPower();
  cluster.run(2000);
  cluster.restart(1);
  assert.deepEqual(consume(cluster), before.slice(7));
  await undoNewest(cluster);
  assert.deepEqual(consume(cluster, "t-restored"), before.slice(0, 7));
});
