import assert from "node:assert/strict";
import { test } from "node:test";
import { Apis } from "../../../src/core/protocol/apis.ts";
import { StoryCluster } from "../story/cluster.ts";

const SMALL_SEGMENTS = { "internal.segment.bytes": "10000" };

function withRecords(): StoryCluster {
  const cluster = new StoryCluster().boot();
  cluster.createTopic("t", [1, 2, 3], SMALL_SEGMENTS);
  cluster.fill(25);
  cluster.deleteRecords(3);
  cluster.run(6500);
  return cluster;
}

function reassign(cluster: StoryCluster, replicas: number[]): void {
  const topics = [{ name: "t", partitions: [{ partitionIndex: 0, replicas }] }];
  cluster.call(1, Apis.AlterPartitionReassignments, 0, { topics, timeoutMs: 5000 }, () => {});
}

function logOfNode3(cluster: StoryCluster): object | undefined {
  return cluster.node(3).logs?.log("t", 0);
}

/** Starts node 3, and returns how often it has found damage once it is in sync. */
function findingsAfterStart(cluster: StoryCluster): number {
  cluster.restart(3);
  cluster.until(() => cluster.partition().isr.includes(3), 20_000, "node 3 is in sync");
  assert.equal(cluster.log(3).logEndOffset, cluster.log().logEndOffset);
  const { holesFound, logsDamaged } = cluster.log(3).context.repairStats;
  return holesFound + logsDamaged;
}

for (const isPowerLost of [false, true]) {
  const crash = isPowerLost ? "a power loss" : "a kill";

  test(`a replica that is moved away just before ${crash}, and back after it, is not reported as damaged`, () => {
    const cluster = withRecords();
    reassign(cluster, [1, 2]);
    cluster.run(50);
    cluster.kill(3, isPowerLost);
    cluster.run(3000);
    reassign(cluster, [1, 2, 3]);
    assert.equal(findingsAfterStart(cluster), 0);
  });

  test(`a replica that is moved away and back just before ${crash} is not reported as damaged`, () => {
    for (const delayMs of [0, 1, 3, 6, 12, 24]) {
      const cluster = withRecords();
      reassign(cluster, [1, 2]);
      cluster.until(() => logOfNode3(cluster) === undefined, 1000, "node 3 gives up its log");
      Object.assign(cluster.disk(3).behaviour, { syncUs: 3000 });
      reassign(cluster, [1, 2, 3]);
      while (logOfNode3(cluster) === undefined) cluster.simulation.step();
      cluster.run(delayMs);
      cluster.kill(3, isPowerLost);
      assert.equal(findingsAfterStart(cluster), 0, `${delayMs} ms after its return`);
    }
  });
}
