import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom } from "../../../src/core/base/random.ts";
import { Apis } from "../../../src/core/protocol/apis.ts";
import { DiskDamage } from "../../../src/sim/disk/damage.ts";
import type { StoryCluster } from "../story/cluster.ts";
import { incidentCluster } from "./incidents.ts";

function newProducerId(cluster: StoryCluster): number {
  const body = { transactionalId: null, transactionTimeoutMs: 0, producerId: -1, producerEpoch: -1 };
  const { errorCode, producerId } = cluster.request(1, Apis.InitProducerId, 4, body);
  assert.equal(errorCode, 0);
  return producerId;
}

for (const nodes of [1, 3])
  test(`${nodes} nodes that start from copies of their directories give no producer an id twice`, () => {
    const cluster = incidentCluster({ nodes });
    const stop = (): void => {
      for (const id of cluster.ids) cluster.kill(id);
    };
    const start = (): number => {
      cluster.boot(60_000);
      return newProducerId(cluster);
    };
    stop();
    const copies = cluster.ids.map((id) => cluster.disk(id).copyFiles());
    const ids = [start()];
    assert.ok(ids[0] < 1000, "an ordinary restart skips no ids");
    for (let restores = 0; restores < 2; restores++) {
      stop();
      for (const id of cluster.ids)
        new DiskDamage(cluster.disk(id), new SeededRandom(1)).restoreCopy("/data", copies[id - 1]);
      ids.push(start());
    }
    assert.equal(new Set(ids).size, 3, ids.join());
  });

const METADATA = "/data/__cluster_metadata-0";

/** Returns a killed node with ten records, whose metadata log is from before `meanwhile`. */
function withEarlierMetadata(isCopy: boolean, meanwhile: (cluster: StoryCluster) => void): StoryCluster {
  const cluster = incidentCluster({ nodes: 1, properties: { "min.insync.replicas": "1" } });
  cluster.createTopic("t", [1]);
  cluster.fill(10);
  const disk = cluster.disk(1);
  const earlier = disk.copyFiles();
  meanwhile(cluster);
  cluster.kill(1);
  const later = disk.copyFiles();
  const damage = new DiskDamage(disk, new SeededRandom(1));
  if (isCopy) {
    damage.restoreCopy("/data", earlier);
    damage.restoreCopy("/data", later);
  }
  assert.ok(damage.restoreCopy(METADATA, earlier));
  return cluster;
}

test("a copy of an idle single node starts, although its metadata log was copied first", () => {
  const cluster = withEarlierMetadata(true, (each) => each.run(4000));
  for (const end of [11, 12]) {
    cluster.restart(1);
    cluster.fill(1);
    assert.deepEqual([cluster.offsetFor(-2), cluster.offsetFor(-1)], [0, end]);
    cluster.kill(1);
  }
});

test("a single node refuses a short metadata log that no copy of a running node explains", () => {
  const inPlace = withEarlierMetadata(false, (each) => each.run(4000));
  const ofEarlierRun = withEarlierMetadata(true, (each) => {
    each.kill(1);
    each.restart(1);
  });
  for (const cluster of [inPlace, ofEarlierRun])
    assert.throws(() => cluster.restart(1), /No other controller has a copy/);
});
