import assert from "node:assert/strict";
import { test } from "node:test";
import { Apis } from "../../src/core/protocol/apis.js";
import { OperatedCluster } from "./operated-cluster.js";

function leaderSeenBy(cluster: OperatedCluster, broker: number): number {
  const { topics } = cluster.request(broker, Apis.Metadata, 12, { topics: [{ name: "t" }] });
  return topics[0].partitions[0].leaderId;
}

test("a leader that was replaced while it was cut off does not lead again when the other nodes die", () => {
  const cluster = new OperatedCluster().open([2, 1, 3]);
  const heals = [1, 3].flatMap((other) => [cluster.cut(2, other), cluster.cut(other, 2)]);
  cluster.run(15_000);
  assert.equal(cluster.produce(10), "NONE");
  for (const id of [1, 3]) cluster.kill(id);
  for (const heal of heals) heal();
  cluster.run(4000);
  assert.equal(leaderSeenBy(cluster, 2), -1);
});

test("a leader whose peers die while it is in contact with them still serves readers", () => {
  const cluster = new OperatedCluster().open([2, 1, 3]);
  for (const id of [1, 3]) cluster.kill(id);
  cluster.run(20_000);
  assert.equal(leaderSeenBy(cluster, 2), 2);
});
