import assert from "node:assert/strict";
import { test } from "node:test";
import { StoryCluster } from "./story/cluster.ts";

test("after an unclean election, a returning replica sets aside records above its stored high watermark", () => {
  const cluster = new StoryCluster({ nodes: 3, controllers: 1 }).boot();
  cluster.createTopic("t", [2, 3], { "min.insync.replicas": "1", "unclean.leader.election.enable": "true" });
  const produce = (broker: number): number => cluster.write(Uint8Array.of(broker), { broker });
  assert.equal(produce(2), 0);
  cluster.shutdown(3);
  assert.equal(produce(2), 1);
  cluster.kill(2);
  cluster.start(3);
  cluster.until(() => cluster.node(3).partitions()[0]?.isLeader === true, 20_000, "broker 3 leads");
  cluster.run(1000);
  assert.equal(produce(3), 1);
  cluster.start(2);
  cluster.until(() => cluster.node(2).logs?.setAsideData.length === 1, 5000, "broker 2 sets its record aside");
  const [{ fromOffset, toOffset }] = cluster.node(2).logs?.setAsideData ?? [];
  assert.deepEqual([fromOffset, toOffset], [1, 2]);
});
